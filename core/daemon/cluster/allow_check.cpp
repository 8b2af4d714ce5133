#include "core/daemon/cluster/allow_check.hpp"

#include <algorithm>

#include "core/daemon/startup/part_options.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/raft/transport/dial.hpp"

namespace conductor::daemon {

AllowCheck::AllowCheck(boost::asio::io_context& core, const config::RaftSettings& raft)
    : core_{core}, self_{raft.server_id}, allowed_{link_options(raft).inbound.allowed} {}

void AllowCheck::set_members(const std::vector<consensus::Server>& servers) {
    for (const auto& server : servers) {
        const auto same = [&](const auto& old) { return old.id == server.id && old.address == server.address; };
        if (server.id != self_ && std::ranges::none_of(known_, same))
            tasks_.spawn(core_.get_executor(), check(server));
    }
    known_ = servers;
}

// Skips a name that does not resolve: the transport logs that when it dials the member.
boost::asio::awaitable<void> AllowCheck::check(consensus::Server server) {
    const auto place = transport::split_address(server.address);
    if (!place) co_return;
    const auto found = co_await resolve(place->host, place->port);
    const auto admitted = [this](const auto& endpoint) { return allowed_.admits(endpoint.address()); };
    if (!found || std::ranges::any_of(*found, admitted)) co_return;
    logging::warn("a member's address is outside raft.allow-cidr, its connections are refused",
                  {{"id", server.id}, {"addr", server.address}, {"event", "member_not_allowed"}});
}

}  // namespace conductor::daemon
