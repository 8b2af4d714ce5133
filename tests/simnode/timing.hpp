// The wall clock in milliseconds, and a plain wait.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/lib/runtime/clock.hpp"

namespace conductor::simnode {

inline std::uint64_t unix_ms() {
    const auto since = wall_clock().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

inline boost::asio::awaitable<void> sleep(Duration time) {
    boost::asio::steady_timer timer{co_await boost::asio::this_coro::executor, time};
    co_await timer.async_wait(boost::asio::use_awaitable);
}

}  // namespace conductor::simnode
