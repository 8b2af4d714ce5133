#include "core/conductor/control/start_record.hpp"

namespace conductor::control {

void StartRecord::failed(Instant now, const StartFailure& failure) {
    failure_ = failure;
    if (!failing_since_) failing_since_ = now;
}

void StartRecord::transfer_failed() {
    if (failure_ && !failure_->hold) failure_.reset();
}

bool StartRecord::rules_out_node() const {
    using enum StartRefusal;
    if (!failure_) return false;
    const auto why = failure_->why;
    const bool on_other_branch = why == fork || why == left;
    return block_not_taken(why) || on_other_branch || why == payload_unavailable;
}

bool StartRecord::holds_back_any_leader() const {
    if (!failure_ || rules_out_node()) return false;
    return failure_->why != StartRefusal::head_unreadable && failure_->why != StartRefusal::start_failed;
}

bool StartRecord::wedged(Instant now, Duration limit) const {
    return (failing_since_ && now - *failing_since_ > limit) || (failure_ && failure_->alarm);
}

}  // namespace conductor::control
