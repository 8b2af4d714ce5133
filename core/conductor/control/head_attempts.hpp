// What has been tried on the present replicated head (docs/design/control-loop.md#repairing-the-nodes-head). It
// outlasts a term. Invariant: one object serves one head, so nothing in it outlasts the next block. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/sequencer_start.hpp"

namespace conductor::control {

class HeadAttempts {
public:
    /// A node that drops posted blocks gets another try after `pause`, because the reason may pass.
    HeadAttempts(BlockNumber head, Duration pause) : pause_{pause}, offered_{head} {}

    /// Returns whether the node has offered no block as high before.
    [[nodiscard]] bool block_offered(BlockNumber number) {
        return std::exchange(offered_, std::max(offered_, number)) < number;
    }
    void started(const Started& started) { started_ = !started.already; }
    void conflicting_block_refused(Instant now) {
        if (!std::exchange(started_, false)) return;
        ++futile_starts_;
        futile_at_ = now;
    }
    /// Keeps the failure only if it shows that the node does not take the blocks up to the head.
    void start_failed(Instant now, const StartFailure& failure) {
        const bool dropped = failure.why == WaitReason::left && drops_posted(now);
        if (dropped || block_not_taken(failure.why)) refusal_ = failure;
    }

    /// One conflicting block after a start may be a crash of the node. After two it drops what it is given, for
    /// a reason that its driver does not show.
    [[nodiscard]] bool drops_posted(Instant now) const {
        return futile_starts_ >= 2 && now < futile_at_ + pause_;
    }
    /// As in peer_status::Status.
    [[nodiscard]] bool drops_head() const { return refusal_ && refusal_->why == WaitReason::left; }
    /// The members keep trying in turn. Meanwhile a node that drops the head has it again for a moment, and a
    /// new leader has not failed yet. The operator must get the same diagnosis at every moment.
    [[nodiscard]] std::optional<StartFailure> refusal(bool node_lacks_head) const {
        return drops_head() || node_lacks_head ? refusal_ : std::nullopt;
    }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    Duration pause_;
    BlockNumber offered_;        ///< the highest; never below the head
    bool started_{false};        ///< and the node has offered no conflicting block since
    unsigned futile_starts_{0};  ///< each was followed by a conflicting block
    Instant futile_at_{};
    std::optional<StartFailure> refusal_;
};

}  // namespace conductor::control
