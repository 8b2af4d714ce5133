// When the control loop may repeat a failed action, and which failures it logs
// (docs/design/control-loop.md#retries). Invariant: only reset() shortens the backoff, so a cause that flaps
// and calls end_wait() cannot make a busy loop. Pure.
#pragma once

#include <optional>
#include <string>

#include "core/conductor/control/backoff.hpp"
#include "core/conductor/control/describe.hpp"

namespace conductor::control {

class Retries {
public:
    explicit Retries(BackoffSettings settings) : backoff_{settings} {}

    void back_off(Instant now, Urgency urgency) { next_try_ = now + backoff_.next(urgency); }
    void wait_until(Instant when) { next_try_ = when; }
    /// The obstacle may be gone. If it is not, the backoff goes on from its present length.
    void end_wait() { next_try_.reset(); }
    /// After a success or a change of state, because a failed action may work now.
    void reset() {
        backoff_.reset();
        next_try_.reset();
        errors_.reset();
    }
    /// Empty if that error was just logged. `began_in` is the state in which the action began.
    [[nodiscard]] std::optional<Line> failure_line(Instant now, const std::string& error, const char* event,
                                                   const LoopState& began_in) {
        const auto repeated = errors_.pass(now, error);
        if (!repeated) return std::nullopt;
        Line line{Level::error,
                  "failed to execute step, queueing another one to retry",
                  event,
                  {{"err", error}, {"status", to_text(began_in)}}};
        if (*repeated > 0) line.fields.push_back({"repeated", *repeated});
        return line;
    }

    [[nodiscard]] bool waits(Instant now) const { return next_try_ > now; }
    [[nodiscard]] std::optional<Instant> next_try() const { return next_try_; }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    Backoff backoff_;
    std::optional<Instant> next_try_;
    RepeatFilter errors_;
};

}  // namespace conductor::control
