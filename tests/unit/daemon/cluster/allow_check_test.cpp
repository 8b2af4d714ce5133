// The warnings about members that `raft.allow-cidr` excludes.
#include "core/daemon/cluster/allow_check.hpp"

#include <boost/asio/co_spawn.hpp>
#include <catch2/catch.hpp>

#include "core/lib/runtime/logging.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;

namespace {

consensus::Server server_at(const std::string& id, const std::string& address) {
    return {ServerId{id}, address, consensus::Suffrage::voter};
}

/// The warnings after the check has seen each of `memberships`.
std::vector<std::string> warnings_for(const std::vector<std::string>& networks,
                                      const std::vector<std::vector<consensus::Server>>& memberships) {
    const logging::Capture capture;
    config::RaftSettings raft;
    raft.server_id = "seq-1";
    raft.allow_cidr = networks;
    boost::asio::io_context core;
    AllowCheck check{core, raft};
    for (const auto& servers : memberships) {
        check.set_members(servers);
        core.restart();
        core.run_for(10s);  // ends when all are checked
    }
    boost::asio::co_spawn(core, check.stop(), [](const std::exception_ptr&) {});
    core.restart();
    core.run_for(10s);
    return capture.lines();
}

}  // namespace

TEST_CASE("a member whose address lies outside raft.allow-cidr gets one warning with its id",
          "[daemon][log][S-69]") {
    const std::vector<consensus::Server> members{
        server_at("seq-1", "192.168.0.1:50050"),  // this node itself
        server_at("seq-2", "10.0.0.2:50050"), server_at("seq-3", "192.168.0.3:50050"),
        server_at("seq-4", "localhost:50050"), server_at("seq-5", "nowhere")};
    const auto lines = warnings_for({"10.0.0.0/8", "127.0.0.0/8", "::1"}, {members, members});
    REQUIRE(lines.size() == 1);
    CHECK(lines.front().find("lvl=warn") != std::string::npos);
    CHECK(lines.front().find("id=seq-3 addr=192.168.0.3:50050 event=member_not_allowed") != std::string::npos);
    CHECK(warnings_for({}, {members}).empty());
}

TEST_CASE("a member that is added later or changes its address is checked too", "[daemon][log]") {
    const auto lines = warnings_for(
        {"10.0.0.0/8"}, {{server_at("seq-2", "10.0.0.2:50050")},
                         {server_at("seq-2", "192.168.0.2:50050")},
                         {server_at("seq-2", "192.168.0.2:50050"), server_at("seq-3", "[fd00::3]:1")}});
    REQUIRE(lines.size() == 2);
    CHECK(lines[0].find("id=seq-2") != std::string::npos);
    CHECK(lines[1].find("id=seq-3") != std::string::npos);
}
