// The environment of the control loop: a thread with a clock and one alarm, ports for calls to the node and to
// Raft, the health checks, and an observer for log and metrics. The daemon implements them with Asio, plugins
// and Raft; tests use virtual time. No method may block: slow work runs on another thread and posts its result.
// Core thread, unless stated otherwise.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/control/health_status.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

/// The core thread.
class CoreLoop {
public:
    virtual ~CoreLoop() = default;
    [[nodiscard]] virtual Instant now() const = 0;
    /// Wall time since the Unix epoch; may step in either direction.
    [[nodiscard]] virtual std::chrono::nanoseconds wall() const = 0;
    /// Queues `work` for the core thread, in order of the calls. Any thread.
    virtual void post(std::function<void()> work) = 0;
    /// Runs `work` on the core thread at `when`, or at once if that has passed. Replaces the previous alarm.
    virtual void wake_at(Instant when, std::function<void()> work) = 0;
    virtual void cancel_alarm() = 0;
};

/// Makes the calls to the node, or those to Raft. At most one call is in flight, apart from abandoned ones.
class CallPort {
public:
    virtual ~CallPort() = default;
    /// Begins the call. `done` receives the result that action.hpp names for the task, or Failed. It runs once
    /// on the core thread, possibly before this returns.
    virtual void make(const Action& action, std::function<void(Answer)> done) = 0;
    /// Cancels the call as soon as possible; its result will be ignored. The call may have ended already.
    virtual void abandon(Call call) = 0;
};

/// One check of the sequencer's health.
class HealthCheck {
public:
    virtual ~HealthCheck() = default;
    /// Runs the check for at most `limit`. `done` runs once on the core thread, possibly before this returns.
    /// Its argument is empty if the previous run has not ended yet.
    virtual void judge(Duration limit, std::function<void(std::optional<Finding>)> done) = 0;
};

/// Whether this member should become leader (docs/design/control-loop.md#leader-that-is-paused-or-not-ready).
struct Eligibility {
    bool eligible{true};
    bool other_eligible{false};  ///< another member is known to be eligible
    std::string why;             ///< empty while eligible
    friend bool operator==(const Eligibility&, const Eligibility&) = default;
};

/// Receives the log lines and counts of the loop. It must not block or call the loop.
class ControlObserver {
public:
    virtual ~ControlObserver() = default;
    virtual void write_log(const Line& line) = 0;
    virtual void count(const Count& count) = 0;
    /// A round of health checks has ended with this status (healthchecks_count).
    virtual void round_ended(const HealthStatus& health) = 0;
    /// A check has answered (health_check_*).
    virtual void check_ended(const CheckSettings&, Duration /*took*/, const Finding&) {}
    /// A turn has ended, `took` after the one before it (loop_execution_time).
    virtual void turn_ended(Duration /*took*/) {}
};

}  // namespace conductor::control
