#include "core/raft/transport/dial.hpp"

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"

namespace conductor::transport {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// Links dial every few seconds and a lookup can hang for 30 s, so a member with a silent name server occupies
// about 20 lookups. A separate, larger budget keeps the names of other members and of the node resolvable.
constinit LookupBudget lookups{64};

asio::awaitable<void> look_up(HostPort place, Callee callee, Result<Endpoints>& found) {
    found = co_await resolve_with_budget(lookups, place.host, place.port, callee);
}

// PeerLink infers from one timeout that a firewall has forgotten the idle connections too, but a busy host
// hides that timeout. The next election would then wait for each of them. The kernel's probes depend on neither
// process, and with this interval they end such a connection after 33 s instead of 150 s.
void probe_quickly(tcp::socket& socket) {
    error_code ignored;  // the connection also works without these options
    socket.set_option(asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPINTVL>{2}, ignored);
    socket.set_option(asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPCNT>{9}, ignored);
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

    const auto port = text::to_integer<std::uint16_t>(digits).value_or(0);
    if (port == 0) return std::nullopt;
    return HostPort{std::string{host}, port};
}

asio::awaitable<Result<tcp::socket>> dial(std::string address, Duration limit, Callee callee) {
    const auto until = now() + limit;
    auto place = split_address(address);
    if (!place) co_return error_code{asio::error::invalid_argument};
    Result<Endpoints> found;
    const auto in_time = co_await within(limit, look_up(std::move(*place), callee, found));
    if (!in_time) co_return in_time.error();
    if (!found) co_return found.error();
    auto socket = co_await connect_any(std::move(*found), until - now());
    if (!socket) co_return socket.error().code;
    probe_quickly(*socket);
    co_return std::move(*socket);
}

}  // namespace conductor::transport
