#include "core/conductor/control/pending_calls.hpp"

#include <algorithm>

#include "core/lib/base/check.hpp"

namespace conductor::control {

void PendingCalls::issue(Instant now, Task task, Duration limit) {
    const auto target = target_of(task);
    if (target == CallTarget::node && has<AskActive>()) abandon(target);
    CONDUCTOR_CHECK(!busy(target));
    last_ = last_.next();
    issued_.push_back({last_, task, limit});
    slots_[index(target)] = InFlight{last_, std::move(task), now, now + limit};
}

void PendingCalls::abandon(CallTarget target) {
    const auto slot = std::exchange(slots_[index(target)], std::nullopt);
    if (!slot) return;
    // A call from the current step has not been made yet, so it is simply removed.
    const auto is_this_call = [&](const Action& action) { return action.call == slot->call; };
    if (std::erase_if(issued_, is_this_call) == 0) abandoned_.push_back(slot->call);
}

std::optional<PendingCalls::Ended> PendingCalls::answered(Instant now, Call call) {
    for (auto& slot : slots_) {
        if (!slot || slot->call != call) continue;
        Ended ended{std::move(slot->task), now - slot->issued_at};
        slot.reset();
        return ended;
    }
    return std::nullopt;
}

std::optional<Task> PendingCalls::expire(Instant now, CallTarget target) {
    const auto& slot = slots_[index(target)];
    if (!slot || now < slot->deadline) return std::nullopt;
    auto task = slot->task;
    abandon(target);
    return task;
}

void PendingCalls::shorten(CallTarget target, Instant deadline) {
    if (auto& slot = slots_[index(target)]) slot->deadline = std::min(slot->deadline, deadline);
}

std::optional<Instant> PendingCalls::deadline(CallTarget target) const {
    const auto& slot = slots_[index(target)];
    return slot ? std::optional{slot->deadline} : std::nullopt;
}

}  // namespace conductor::control
