#include "core/daemon/cluster/link_watch.hpp"

#include <algorithm>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/raft/transport/dial.hpp"

namespace conductor::daemon {

namespace {

constexpr Duration check_period = std::chrono::seconds{3};
constexpr Duration connect_limit = std::chrono::seconds{1};
constexpr unsigned failures_that_count = 2;

}  // namespace

void LinkWatch::check(const std::vector<consensus::Server>& servers, const ServerId& leader) {
    const auto self = std::ranges::find(servers, self_, &consensus::Server::id);
    const bool follows =
        self != servers.end() && self->suffrage == consensus::Suffrage::voter && leader != self_;
    auto before = std::exchange(links_, {});
    for (const auto& server : servers) {
        if (server.id == self_) continue;
        auto& link = links_[server.id] = before[server.id];
        if (!link || link->address != server.address) link = std::make_shared<Link>(Link{server.address});
        const bool connect =
            connects_ && follows && server.id != leader && server.suffrage == consensus::Suffrage::voter;
        if (!connect) link->failures = 0;
        if (now() < link->due) continue;
        link->due = Instant::max();
        tasks_.spawn(core_.get_executor(), try_link(link, connect));
    }
}

boost::asio::awaitable<void> LinkWatch::try_link(std::shared_ptr<Link> link, bool connect) {
    if (connect) {
        const auto socket = co_await transport::dial(link->address, connect_limit, Callee::member);
        link->failures = socket ? 0 : std::min(link->failures + 1, failures_that_count);
    } else if (const auto place = transport::split_address(link->address)) {
        (void)co_await resolve(place->host, place->port, Callee::member);
    }
    link->due = link->failures > 0 ? now() : now() + check_period;
}

void LinkWatch::check_own_address(const std::string& listen_host, const std::string& advertised) {
    if (connects_ && is_loopback_host(listen_host) && !advertised.empty() && !is_loopback_address(advertised))
        tasks_.spawn(core_.get_executor(), await_proxy(advertised));
}

// Only a refusal counts. Behind NAT, a host often has no route to its own public address.
boost::asio::awaitable<void> LinkWatch::await_proxy(std::string advertised) {
    while (true) {
        const auto socket = co_await transport::dial(advertised, connect_limit);
        lacks_proxy_ = !socket && socket.error() == boost::asio::error::connection_refused;
        if (!lacks_proxy_) co_return;
        co_await pause_for(check_period);
    }
}

std::vector<std::string> LinkWatch::unreachable() const {
    std::vector<std::string> ids;
    for (const auto& [id, link] : links_)
        if (link->failures == failures_that_count) ids.push_back(id.text());
    if (lacks_proxy_) ids.push_back(self_.text());
    return ids;
}

}  // namespace conductor::daemon
