// The commits that a member is offered, and the callers that are not its node
// (docs/design/control-loop.md#a-block-that-the-log-does-not-link).
#include <utility>

#include "core/conductor/member/member.hpp"

namespace conductor::member {

namespace {

// A node that has just gone back in a reorganisation may offer a block on a parent that it has dropped.
constexpr Duration stray_after = std::chrono::seconds{10};
// op-node repeats a commit after a second, and the answer of this member's node may take ten.
constexpr Duration stray_ends_after = std::chrono::seconds{12};

}  // namespace

CommitJudge::Dependencies Member::judge_dependencies() {
    auto& log = ports_.raft;
    return {[&log] { return log.logged_chain(); },
            std::bind_front(&RaftPort::refusal, &log),
            std::bind_front(&RaftPort::append, &log),
            [this](bool rival) {
                loop_.commit_offered();
                watch_.offered(rival);
            },
            [this](const control::Head& offered, const std::optional<control::Head>& newest) {
                return loop_.admits(raft().term(), offered, newest);
            },
            [this](BlockNumber number, const std::function<void(control::Answer)>& done) {
                // A neighbour's engine would vouch for the neighbour's blocks. An engine may also misreport its
                // chain, so it still vouches while this member's own sequencer runs.
                const bool sequences = loop_.policy().situation().sequencer.active() == control::Active::yes;
                if (has_foreign_node() || (chain_.has_other_engine() && !sequences))
                    return done(control::Failed{control::FailureKind::not_found, {}});
                ports_.node.read_block(number, done);
            },
            [this](const std::string& caller) {
                const bool goes_on = denied_ && now() < denied_->last + stray_ends_after;
                denied_ = {caller, goes_on ? denied_->first : now(), now()};
            }};
}

void Member::commit(payload::Envelope envelope, std::string caller, control::CommitDone done) {
    ports_.clock.post(
        [this, envelope = std::move(envelope), caller = std::move(caller), done = std::move(done)] {
            const auto ended = [this, done](const Result<void, control::CommitError>& stored) {
                if (!stored && !stored.error().of_other_chain) note_refusal({stored.error().text});
                done(stored);
            };
            if (settings_.refuse_rivals) return judge_.commit(envelope, caller, ended);
            loop_.commit_offered();
            ports_.raft.append(envelope, ended);
        });
}

std::string Member::stray_caller() const {
    const bool lasts = denied_ && denied_->last >= denied_->first + stray_after;
    return lasts && now() < denied_->last + stray_ends_after ? denied_->caller : "";
}

}  // namespace conductor::member
