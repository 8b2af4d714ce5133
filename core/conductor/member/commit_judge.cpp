#include "core/conductor/member/commit_judge.hpp"

namespace conductor::member {

namespace {

constexpr const char* contested = "another member may have published a block of this number";

}  // namespace

void CommitJudge::commit(const payload::Envelope& envelope, const control::CommitDone& done,
                         const std::optional<control::Head>& checked) {
    const control::Head block{envelope.number, envelope.hash};
    const auto chain = deps_.logged_chain();
    const auto descent = control::judge_commit({block, envelope.parent}, chain);
    const bool unproven = descent == control::Descent::skips && chain.head != checked;
    // A follower notes a rival too, because such a node must not be given leadership.
    if (!unproven) deps_.offered(descent == control::Descent::rival);
    if (const auto error = deps_.refusal(envelope)) return done(*error);
    if (descent == control::Descent::rival) return done(control::CommitError{control::conflict_error});
    if (unproven && chain.head)
        return deps_.check_skip(*chain.head, [this, envelope, done, newest = chain.head](bool allowed) {
            if (allowed) return commit(envelope, done, newest);  // the log may have grown meanwhile
            deps_.offered(true);
            done(control::CommitError{control::conflict_error});
        });
    if (!deps_.admits(block, chain.head)) return done(control::CommitError{contested});
    deps_.append(envelope, done);
}

}  // namespace conductor::member
