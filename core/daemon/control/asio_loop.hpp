// Implements a member's clock with the io_context of the core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <boost/asio/post.hpp>
#include "core/conductor/member/ports.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::daemon {

class AsioLoop final : public member::Clock {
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
    void after(Duration delay, std::function<void()> action) override {
        const auto timer = std::make_shared<boost::asio::steady_timer>(core_, delay);
        timer->async_wait([timer, action = std::move(action)](const auto& error) {
            if (!error) action();
        });
    }

private:
    /// A timer far in the future would overflow the clock. If woken early, the control loop sets it again.
    static constexpr Duration longest_wait = std::chrono::hours{1};

    boost::asio::io_context& core_;
    boost::asio::steady_timer alarm_;
};

}  // namespace conductor::daemon
