#include "core/daemon/cluster/raft_port.hpp"

#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/errno_text.hpp"
#include "core/lib/runtime/listener.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/dial_errors.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr auto resolve_limit = 10s;
constexpr auto own_name_limit = 500ms;  // the member can start without the result
constexpr auto name_wait = 60s;
constexpr auto port_wait = 65s;  // a closed connection keeps its port for 60 s (TIME_WAIT)

const char* const no_transport = "failed to create raft tcp transport: ";
const char* const not_advertisable = "local bind address is not advertisable";

std::string join(const asio::ip::address& address, std::uint16_t port) {
    const auto host = address.is_v6() ? "[" + address.to_string() + "]" : address.to_string();
    return host + ":" + std::to_string(port);
}

// within() cannot return a Result.
asio::awaitable<void> resolve_into(Result<Endpoints>& out, std::string host, std::uint16_t port) {
    out = co_await resolve(std::move(host), port);
}

asio::awaitable<Result<asio::ip::address>> look_up(std::string host, std::uint16_t port, Duration limit) {
    Result<Endpoints> resolved;
    auto resolving = resolve_into(resolved, std::move(host), port);
    const auto in_time = co_await within(limit, std::move(resolving));
    if (!in_time) co_return in_time.error();
    if (!resolved) co_return resolved.error();
    if (resolved->empty()) co_return make_error_code(asio::error::host_not_found);
    co_return preferred(*resolved).address();
}

// The name of a pod may appear in DNS only after its start.
asio::awaitable<Result<asio::ip::address>> look_up_when_known(std::string host, std::uint16_t port,
                                                              bool waits) {
    const auto deadline = std::chrono::steady_clock::now() + name_wait;
    auto found = co_await look_up(host, port, resolve_limit);
    if (found || !waits) co_return found;
    logging::warn("the name in consensus.addr does not resolve, retrying for a minute",
                  {{"name", host}, {"event", "own_name_unresolved"}});
    while (!found && std::chrono::steady_clock::now() < deadline) {
        co_await pause_for(250ms);
        found = co_await look_up(host, port, resolve_limit);
    }
    co_return found;
}

// A vote is recorded for an address. Debian's /etc/hosts resolves each host's own name to loopback, which would
// give all members the same address. Use the name in that case.
std::string header_address(const std::string& configured, const asio::ip::address& resolved,
                           std::uint16_t port) {
    const auto place = transport::split_address(configured);
    boost::system::error_code is_name;
    if (place) static_cast<void>(asio::ip::make_address(place->host, is_name));
    if (is_name && resolved.is_loopback()) return configured;
    return join(resolved, port);
}

asio::awaitable<bool> has_listener(asio::ip::address address, std::uint16_t port) {
    if (address.is_unspecified()) address = asio::ip::address_v4::loopback();
    auto place = join(address, port);
    const auto socket = co_await transport::dial(std::move(place), 1s);
    boost::system::error_code ignored;
    // A socket that gets the target port as its own connects to itself.
    co_return socket.has_value() && socket->local_endpoint(ignored).port() != port;
}

// Linux takes the ports of outgoing connections from a range that includes 50050. Such a connection may end
// soon, so retry. If another server listens on the port, fail at once.
asio::awaitable<Result<void>> listen_when_free(raft_node::RaftLinks& links, asio::ip::address address,
                                               std::uint16_t port) {
    auto listening = links.listen(address.to_string(), port);
    const auto in_use = [&] { return !listening && listening.error() == asio::error::address_in_use; };
    if (!in_use()) co_return listening;
    const bool other_server = co_await has_listener(address, port);
    if (other_server) co_return listening;
    logging::warn("an outgoing connection occupies the Raft port, retrying for a minute",
                  {{"port", port},
                   {"hint", "reserve it in net.ipv4.ip_local_reserved_ports"},
                   {"event", "raft_port_busy"}});
    const auto deadline = std::chrono::steady_clock::now() + port_wait;
    while (in_use() && std::chrono::steady_clock::now() < deadline) {
        co_await pause_for(250ms);
        listening = links.listen(address.to_string(), port);
    }
    co_return listening;
}

// Only the other members need this address, and they look it up themselves. So a name that does not resolve yet
// must not keep this member from voting. op-conductor refuses to start.
asio::awaitable<Result<RaftAddress, ErrorText>> advertised_address(std::string advertised, bool compat_go) {
    using Outcome = Result<RaftAddress, ErrorText>;
    const auto error_prefix = "failed to resolve advertised TCP address \"" + advertised + "\": ";
    const auto place = transport::split_address(advertised);
    if (!place) co_return Outcome{ErrorText{error_prefix + transport::fault_of(advertised)}};
    const auto found = co_await look_up(place->host, place->port, compat_go ? resolve_limit : own_name_limit);
    RaftAddress address;
    address.configured = address.header = advertised;
    if (!found) {
        const auto error = transport::dial_error_text(advertised, found.error());
        if (compat_go) co_return Outcome{ErrorText{error_prefix + error}};
        logging::warn("the name in consensus.advertised does not resolve, other members may not reach this one",
                      {{"name", place->host}, {"err", error}, {"event", "own_name_unresolved"}});
        co_return Outcome{std::move(address)};
    }
    if (found->is_unspecified())
        co_return Outcome{ErrorText{std::string{no_transport} + not_advertisable +
                                    ": consensus.advertised is " + advertised}};
    address.header = header_address(advertised, *found, place->port);
    const auto zone = found->is_v6() && found->to_v6().scope_id() != 0
                          ? std::to_string(found->to_v6().scope_id())
                          : std::string{};
    logging::info("Resolved advertising address", {{"adAddr", join(*found, place->port)},
                                                   {"adIP", found->to_string()},
                                                   {"adPort", place->port},
                                                   {"adZone", zone}});
    co_return Outcome{std::move(address)};
}

}  // namespace

asio::awaitable<Result<RaftAddress, ErrorText>> open_raft_port(config::ConsensusSettings consensus,
                                                               bool compat_go, raft_node::RaftLinks& links) {
    using Outcome = Result<RaftAddress, ErrorText>;
    RaftAddress address;
    if (consensus.advertised.empty()) {
        logging::warn("No advertised address specified. Advertising local address.");
    } else {
        auto advertising = advertised_address(consensus.advertised, compat_go);
        auto advertised = co_await std::move(advertising);
        if (!advertised) co_return advertised;
        address = std::move(*advertised);
    }

    const auto listen_address = consensus.addr + ":" + std::to_string(consensus.port);
    logging::info("Binding raft server to network transport", {{"listenAddr", listen_address}});
    const auto host = co_await look_up_when_known(consensus.addr, consensus.port, !compat_go);
    if (!host)
        co_return Outcome{ErrorText{
            no_transport + ("listen tcp: " + transport::dial_error_text(listen_address, host.error()))}};
    const bool wildcard = host->is_unspecified();
    if (wildcard && consensus.advertised.empty() && compat_go)
        co_return Outcome{ErrorText{std::string{no_transport} + not_advertisable}};

    std::string name;
    Result<asio::ip::address> address_of_name = make_error_code(asio::error::host_not_found);
    if (wildcard && consensus.advertised.empty()) {
        boost::system::error_code name_error;
        name = asio::ip::host_name(name_error);
        if (!name_error && !name.empty())
            address_of_name = co_await look_up(name, consensus.port, resolve_limit);
        if (!address_of_name)
            co_return Outcome{ErrorText{std::string{no_transport} + not_advertisable +
                                        ", and the host's name does not resolve: set consensus.advertised"}};
    }

    // Do not suspend between a successful listen and introduce(): every response needs this member's address.
    const auto listening = co_await listen_when_free(links, *host, consensus.port);
    if (!listening) {
        const auto* hint =
            listening.error() == boost::system::errc::address_not_available ? advertise_hint : "";
        co_return Outcome{
            ErrorText{no_transport +
                      ("listen tcp " + listen_address + ": bind: " + errno_text(listening.error())) + hint}};
    }
    if (address_of_name) {
        address.configured = name + ":" + std::to_string(links.port());
        address.header = header_address(address.configured, *address_of_name, links.port());
        logging::warn("Listening on every address of this host, advertising its name",
                      {{"advertised", address.configured}});
    } else if (address.configured.empty()) {
        address.configured = address.header = join(*host, links.port());
    }
    links.introduce(address.header);
    logging::info("Raft server network transport is up", {{"addr", address.header}});
    co_return Outcome{std::move(address)};
}

}  // namespace conductor::daemon
