// The calls of the control loop that are in flight (docs/design/control-loop.md#state-table). Invariants: each
// CallTarget has at most one, each has a deadline, and a call that was abandoned is never answered. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/action.hpp"

namespace conductor::control {

class PendingCalls {
public:
    struct Ended {
        Task task;
        Duration took;
    };

    /// Its target must be free. Only AskActive may be in flight there, which any other call replaces.
    void issue(Instant now, Task task, Duration limit);
    void abandon(CallTarget target);
    /// Empty if that call was abandoned.
    [[nodiscard]] std::optional<Ended> answered(Instant now, Call call);
    /// Abandons the call if its deadline has come, and returns it.
    [[nodiscard]] std::optional<Task> expire(Instant now, CallTarget target);
    /// The call that is in flight, if any, gets at most until `deadline`.
    void shorten(CallTarget target, Instant deadline);

    /// For Decision::actions and Decision::abandon. Call both at the end of each step.
    [[nodiscard]] std::vector<Action> take_issued() { return std::exchange(issued_, {}); }
    [[nodiscard]] std::vector<Call> take_abandoned() { return std::exchange(abandoned_, {}); }

    [[nodiscard]] bool busy(CallTarget target) const { return slots_[index(target)].has_value(); }
    template <class Kind>
    [[nodiscard]] bool has() const {
        const auto& slot = slots_[index(target_of(Kind{}))];
        return slot && std::holds_alternative<Kind>(slot->task);
    }
    [[nodiscard]] std::optional<Instant> deadline(CallTarget target) const;
    /// See Policy::fingerprint().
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
