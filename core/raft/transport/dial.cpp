#include "core/raft/transport/dial.hpp"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <charconv>

#include "core/runtime/clock.hpp"
#include "core/runtime/deadline.hpp"
#include "core/runtime/listener.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr int keep_alive_s = 15;
constexpr Duration moment = std::chrono::milliseconds{300};

// Lanes dial every few seconds and a lookup may hang for half a minute: some twenty for each member whose name
// server is silent. They must keep neither the others' names waiting nor the way to the node.
constinit Lookups lookups{64};

// No aggregates: one could be made from an error, and Result could not tell them apart.
struct Found {
    Found() = default;
    error_code error;
    Endpoints endpoints;
};
struct Attempt {
    Attempt() = default;
    error_code error;
    std::optional<tcp::socket> socket;
};

asio::awaitable<Found> look_up(HostPort place) {
    Found found;
    auto endpoints = co_await resolve_among(lookups, place.host, place.port);
    if (endpoints) found.endpoints = std::move(*endpoints);
    if (!endpoints) found.error = endpoints.error();
    co_return found;
}

asio::awaitable<Attempt> connect(tcp::endpoint endpoint) {
    Attempt attempt;
    tcp::socket socket{co_await asio::this_coro::executor};
    open_caller(socket, endpoint);
    const auto [error] = co_await socket.async_connect(endpoint, asio::as_tuple(asio::use_awaitable));
    attempt.error = error;
    if (error) co_return attempt;
    tune(socket);
    attempt.socket = std::move(socket);
    co_return attempt;
}

}  // namespace

std::optional<HostPort> split_address(std::string_view address) {
    const auto colon = address.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    auto host = address.substr(0, colon);
    const auto digits = address.substr(colon + 1);
    const auto bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    if (bracketed) host = host.substr(1, host.size() - 2);
    if (host.empty() || (!bracketed && host.find_first_of(":[]") != std::string_view::npos))
        return std::nullopt;

    std::uint16_t port = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
    if (error != std::errc{} || end != digits.data() + digits.size() || port == 0) return std::nullopt;
    return HostPort{std::string{host}, port};
}

void tune(tcp::socket& socket) {
    using Idle = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPIDLE>;
    using Interval = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPINTVL>;
    error_code ignored;  // a connection without them works too
    socket.set_option(tcp::no_delay{true}, ignored);
    socket.set_option(asio::socket_base::keep_alive{true}, ignored);
    socket.set_option(Idle{keep_alive_s}, ignored);
    socket.set_option(Interval{keep_alive_s}, ignored);
}

asio::awaitable<Result<tcp::socket>> dial(std::string address, Duration limit) {
    const auto until = now() + limit;
    auto place = split_address(address);
    if (!place) co_return error_code{asio::error::invalid_argument};
    const auto found = co_await within(limit, look_up(std::move(*place)));
    if (!found) co_return found.error();
    if (found->error) co_return found->error;
    co_return co_await dial(found->endpoints, until - now());
}

// An address that swallows packets must not cost the one behind it more than an election can wait: while there
// is another, each is given a moment only, as Go does, and those that were silent are asked again with
// timeout.
asio::awaitable<Result<tcp::socket>> dial(Endpoints endpoints, Duration limit) {
    const auto until = now() + limit;
    error_code failure;
    auto most = endpoints.size() > 1 ? moment : limit;
    while (true) {
        Endpoints silent;
        auto left = static_cast<std::int64_t>(endpoints.size());
        for (const auto& endpoint : endpoints) {
            const auto share = std::min(most, Duration{(until - now()) / left--});
            auto tried = co_await within(share, connect(endpoint));
            if (tried && tried->socket) co_return std::move(*tried->socket);
            if (!tried) silent.push_back(endpoint);
            // Refused means refused everywhere: another failure says more, and less for certain.
            if (!failure || failure == asio::error::connection_refused)
                failure = tried ? tried->error : tried.error();
        }
        if (silent.empty() || now() >= until) co_return failure;
        endpoints = std::move(silent);
        most = limit;
    }
}

}  // namespace conductor::transport
