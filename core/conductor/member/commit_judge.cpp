#include "core/conductor/member/commit_judge.hpp"

namespace conductor::member {

namespace {

constexpr const char* contested = "another member may have published a block of this number";
constexpr const char* foreign =
    "this conductor's node lacks the parent of this block: check that the caller has its own conductor's URL";

}  // namespace

void CommitJudge::judge(const payload::Envelope& envelope, const control::CommitDone& done,
                        const Checked& checked) {
    const control::Head block{envelope.number, envelope.hash};
    const auto chain = deps_.logged_chain();
    const auto descent = control::judge_commit({block, envelope.parent}, chain);
    const bool unproven = descent == control::Descent::skips && chain.head != checked.newest;
    // A follower notes a rival too, because such a node must not be given leadership.
    if (!unproven) deps_.offered(descent == control::Descent::rival);
    if (const auto error = deps_.refusal(envelope)) return done(*error);
    if (descent == control::Descent::rival) return done(control::CommitError{control::conflict_error});
    const bool unlinked = unproven || (!chain.head && envelope.number != BlockNumber{});
    if (unlinked && !checked.parent) return check_parent(envelope, done);
    if (unproven && chain.head)
        return deps_.check_skip(*chain.head, [this, envelope, done, newest = chain.head](bool allowed) {
            if (allowed) return judge(envelope, done, {true, newest});  // the log may have grown meanwhile
            deps_.offered(true);
            done(control::CommitError{control::conflict_error});
        });
    if (!deps_.admits(block, chain.head)) return done(control::CommitError{contested});
    deps_.append(envelope, done);
}

// Nothing links such a block to the log, so it may be one of another chain, whose node has a wrong URL. The
// refusal counts as no rival, because that would stop this member's own sequencer.
void CommitJudge::check_parent(const payload::Envelope& envelope, const control::CommitDone& done) {
    const BlockNumber parent{envelope.number.value() - 1};
    deps_.read_block(parent, [this, envelope, done](const control::Answer& block) {
        if (control::lacks_parent({{envelope.number, envelope.hash}, envelope.parent}, block))
            return done(deps_.refusal(envelope).value_or(control::CommitError{foreign}));
        judge(envelope, done, {true, std::nullopt});
    });
}

}  // namespace conductor::member
