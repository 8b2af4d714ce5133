// Implements the control loop's event loop with the io_context of the core thread and one timer.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <boost/asio/post.hpp>
#include "core/conductor/control/loop_interfaces.hpp"
#include "core/daemon/rules/node_ports.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::daemon {

class AsioLoop final : public control::CoreLoop {
public:
    explicit AsioLoop(boost::asio::io_context& core) : core_{core}, alarm_{core} {}

    [[nodiscard]] Instant now() const override { return conductor::now(); }
    [[nodiscard]] std::chrono::nanoseconds wall() const override { return wall_clock().time_since_epoch(); }
    void post(std::function<void()> work) override { boost::asio::post(core_, std::move(work)); }
    void wake_at(Instant when, std::function<void()> work) override {
        alarm_.expires_after(std::clamp(when - now(), Duration::zero(), longest_wait));
        alarm_.async_wait([work = std::move(work)](const auto& error) {
            if (!error) work();
        });
    }
    void cancel_alarm() override { alarm_.cancel(); }

private:
    /// A timer far in the future would overflow the clock. If woken early, the control loop sets it again.
    static constexpr Duration longest_wait = std::chrono::hours{1};

    boost::asio::io_context& core_;
    boost::asio::steady_timer alarm_;
};

/// Each action has a timer of its own.
class AsioClock final : public Clock {
public:
    explicit AsioClock(boost::asio::io_context& core) : core_{core} {}

    [[nodiscard]] Instant now() const override { return conductor::now(); }
    void after(Duration delay, std::function<void()> action) override {
        const auto timer = std::make_shared<boost::asio::steady_timer>(core_, delay);
        timer->async_wait([this, timer, action = std::move(action)](const auto& error) {
            if (!error && !stopped_) action();
        });
    }
    /// Drops all actions from now on.
    void stop() { stopped_ = true; }

private:
    boost::asio::io_context& core_;
    bool stopped_{false};
};

}  // namespace conductor::daemon
