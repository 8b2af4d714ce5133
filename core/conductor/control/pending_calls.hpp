// The calls of the control loop that are in flight (docs/design/control-loop.md#state-table). Invariants: each
// CallTarget has at most one, each has a deadline, and a call that was abandoned is never answered. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/action.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

class PendingCalls {
public:
    struct Ended {
        Task task;
        Duration took;
    };

    /// Its target must be free. Only AskActive may be in flight there, which any other call replaces.
    void issue(Instant now, Task task, Duration limit) {
        const auto target = target_of(task);
        if (target == CallTarget::node && has<AskActive>()) abandon(target);
        CONDUCTOR_CHECK(!busy(target));
        last_ = last_.next();
        issued_.push_back({last_, task, limit});
        slots_[index(target)] = InFlight{last_, std::move(task), now, now + limit};
    }
    void abandon(CallTarget target) {
        const auto slot = std::exchange(slots_[index(target)], std::nullopt);
        if (!slot) return;
        // A call from the current step has not been made yet, so it is simply removed.
        const auto is_this_call = [&](const Action& action) { return action.call == slot->call; };
        if (std::erase_if(issued_, is_this_call) == 0) abandoned_.push_back(slot->call);
    }
    /// Empty if that call was abandoned.
    [[nodiscard]] std::optional<Ended> answered(Instant now, Call call) {
        for (auto& slot : slots_) {
            if (!slot || slot->call != call) continue;
            Ended ended{std::move(slot->task), now - slot->issued_at};
            slot.reset();
            return ended;
        }
        return std::nullopt;
    }
    /// Abandons the call if its deadline has come, and returns it.
    [[nodiscard]] std::optional<Task> expire(Instant now, CallTarget target) {
        const auto& slot = slots_[index(target)];
        if (!slot || now < slot->deadline) return std::nullopt;
        auto task = slot->task;
        abandon(target);
        return task;
    }
    /// The call that is in flight, if any, gets at most until `deadline`.
    void shorten(CallTarget target, Instant deadline) {
        if (auto& slot = slots_[index(target)]) slot->deadline = std::min(slot->deadline, deadline);
    }

    /// For Decision::actions and Decision::abandon. Call both at the end of each step.
    [[nodiscard]] std::vector<Action> take_issued() { return std::exchange(issued_, {}); }
    [[nodiscard]] std::vector<Call> take_abandoned() { return std::exchange(abandoned_, {}); }

    [[nodiscard]] bool busy(CallTarget target) const { return slots_[index(target)].has_value(); }
    template <class Kind>
    [[nodiscard]] bool has() const {
        const auto& slot = slots_[index(target_of(Kind{}))];
        return slot && std::holds_alternative<Kind>(slot->task);
    }
    [[nodiscard]] std::optional<Instant> deadline(CallTarget target) const {
        const auto& slot = slots_[index(target)];
        return slot ? std::optional{slot->deadline} : std::nullopt;
    }
    /// Its target must be busy.
    [[nodiscard]] Instant issued_at(CallTarget target) const { return slots_[index(target)].value().issued_at; }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    struct InFlight {
        Call call;
        Task task;
        Instant issued_at;
        Instant deadline;
    };
    static std::size_t index(CallTarget target) { return static_cast<std::size_t>(target); }

    std::array<std::optional<InFlight>, 2> slots_;
    Call last_;
    std::vector<Action> issued_;
    std::vector<Call> abandoned_;
};

}  // namespace conductor::control
