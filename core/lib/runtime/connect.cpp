#include "core/lib/runtime/connect.hpp"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/listener.hpp"

namespace conductor {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

asio::awaitable<void> connect_one(tcp::socket& socket, tcp::endpoint endpoint, error_code& error) {
    open_outgoing(socket, endpoint);
    const auto [result] = co_await socket.async_connect(endpoint, asio::as_tuple(asio::use_awaitable));
    error = result;
}

}  // namespace

void tune(tcp::socket& socket) {
    using Idle = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPIDLE>;
    using Interval = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPINTVL>;
    constexpr int keep_alive_s = 15;
    error_code ignored;  // the connection also works without these options
    socket.set_option(tcp::no_delay{true}, ignored);
    socket.set_option(asio::socket_base::keep_alive{true}, ignored);
    socket.set_option(Idle{keep_alive_s}, ignored);
    socket.set_option(Interval{keep_alive_s}, ignored);
}

asio::awaitable<Result<tcp::socket, ConnectError>> connect_any(Endpoints endpoints, Duration limit) {
    const auto until = now() + limit;
    const auto executor = co_await asio::this_coro::executor;
    ConnectError failure;
    for (Duration longest = endpoints.size() > 1 ? std::chrono::milliseconds{300} : limit;; longest = limit) {
        Endpoints timed_out;
        auto left = static_cast<std::int64_t>(endpoints.size());
        for (const auto& endpoint : endpoints) {
            const auto share = std::min(longest, Duration{(until - now()) / left--});
            tcp::socket socket{executor};
            error_code error;
            const auto in_time = co_await within(share, connect_one(socket, endpoint, error));
            if (in_time && !error) {
                tune(socket);
                co_return std::move(socket);
            }
            if (!in_time) timed_out.push_back(endpoint);
            // Callers take a refusal as proof that the process is gone, so every other error has priority.
            if (!failure.code || failure.code == asio::error::connection_refused)
                failure = {in_time ? error : in_time.error(), endpoint};
        }
        if (timed_out.empty() || now() >= until) co_return failure;
        endpoints = std::move(timed_out);
    }
}

}  // namespace conductor
