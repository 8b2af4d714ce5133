// How the starts of one term have ended, and whether the next one may skip the checks of the other members
// (docs/design/control-loop.md#starting-the-sequencer). Invariant: a waiver ends with the next successful start
// or with the term. One that lasted longer would let a later start fork the chain. Pure.
#pragma once

#include <optional>

#include "core/conductor/control/sequencer_start.hpp"

namespace conductor::control {

class StartRecord {
public:
    void failed(Instant now, const StartFailure& failure) {
        failure_ = failure;
        if (!failing_since_) failing_since_ = now;
    }
    void succeeded() { *this = {}; }
    void set_waiver(bool waived) { waived_ = waived; }
    /// The failure was about another head.
    void head_moved() { failure_.reset(); }
    /// No member has taken over, so this member's own node gets another try.
    void transfer_failed() {
        if (failure_ && !failure_->hold) failure_.reset();
    }

    /// Empty if the last start has succeeded, or its failure no longer counts.
    [[nodiscard]] const std::optional<StartFailure>& failure() const { return failure_; }
    [[nodiscard]] bool waived() const { return waived_; }
    /// Another attempt on this node would end in the same way.
    [[nodiscard]] bool rules_out_node() const {
        using enum WaitReason;
        if (!failure_) return false;
        const auto why = failure_->why;
        const bool on_other_branch = why == fork || why == left;
        return block_not_taken(why) || on_other_branch || why == payload_unavailable;
    }
    /// The obstacle is not the node's, so it would hold back the next leader too.
    [[nodiscard]] bool holds_back_any_leader() const {
        if (!failure_ || rules_out_node()) return false;
        return failure_->why != WaitReason::head_unreadable && failure_->why != WaitReason::start_failed;
    }
    /// Starts have been failing for `limit`, or the failure needs an operator.
    [[nodiscard]] bool wedged(Instant now, Duration limit) const {
        return (failing_since_ && now - *failing_since_ > limit) || (failure_ && failure_->alarm);
    }

private:
    std::optional<StartFailure> failure_;
    std::optional<Instant> failing_since_;  ///< the first failure since the last success
    bool waived_{false};
};

}  // namespace conductor::control
