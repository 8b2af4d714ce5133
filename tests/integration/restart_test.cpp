// The effect of a conductor's restart on its sequencer.

#include <catch2/catch.hpp>

#include "tests/integration/conductord.hpp"
#include "tests/support/simnode_process.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

TEST_CASE("a killed leader that comes back leaves its sequencer running", "[integration][control]") {
    const TempDir work{"conductord-restart"};
    SimnodeProcess node{
        {conductord_program().parent_path() / "simnode", work.path(), "node", {"--block-time-ms=50"}}};
    node.start();
    REQUIRE(node.serves());
    node.sim("sim_peerCount", "[1]");

    const std::map<std::string, std::string> variables{
        {"OP_CONDUCTOR_NODE_RPC", node.cl_url()},
        {"OP_CONDUCTOR_EXECUTION_RPC", node.el_url()},
        // No matter how busy the machine is, the grace must outlast the election.
        {"OP_CONDUCTOR_CONTROL_STARTUP_GRACE", "60s"},
    };
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", variables, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    node.sim("sim_conductor", "[\"http://127.0.0.1:" + std::to_string(daemon.port()) + "\"]");
    CHECK(result_of(rpc_call(*daemon.client(), "conductor_resume")) == "null");
    REQUIRE(eventually(time_limit, [&] { return node.head_number() > 3; }));

    const auto failed_before = node.count("commits_failed");
    daemon.process().kill_hard();
    REQUIRE(eventually(time_limit, [&] { return node.count("commits_failed") > failed_before; }));
    const auto head = node.head_number();
    daemon.start();
    REQUIRE(daemon.leads());

    CHECK(eventually(time_limit, [&] { return node.head_number() > head + 3; }));
    CHECK(daemon.process().output().find("stopping sequencer") == std::string::npos);
    CHECK(daemon.stop() == 0);
}

TEST_CASE("a process that waits for the lock does not stop the lock holder's sequencer",
          "[integration][control][S-70]") {
    const TempDir work{"conductord-waits"};
    SimnodeProcess node{
        {conductord_program().parent_path() / "simnode", work.path(), "node", {"--block-time-ms=50"}}};
    node.start();
    REQUIRE(node.serves());
    node.sim("sim_peerCount", "[1]");

    std::map<std::string, std::string> variables{{"OP_CONDUCTOR_NODE_RPC", node.cl_url()},
                                                 {"OP_CONDUCTOR_EXECUTION_RPC", node.el_url()}};
    ConductorDaemon holder{{conductord_program(), work.path(), "seq-1", variables, {}}};
    holder.start();
    REQUIRE(holder.leads());
    node.sim("sim_conductor", "[\"http://127.0.0.1:" + std::to_string(holder.port()) + "\"]");
    CHECK(result_of(rpc_call(*holder.client(), "conductor_resume")) == "null");
    REQUIRE(eventually(time_limit, [&] { return node.head_number() > 3; }));

    const TempDir elsewhere{"conductord-waits-log"};
    variables["OP_CONDUCTOR_RAFT_STORAGE_DIR"] = (work.path() / "data").string();
    variables["OP_CONDUCTOR_CONTROL_STARTUP_GRACE"] = "100ms";
    ConductorDaemon waiting{{conductord_program(), elsewhere.path(), "seq-1", variables, {}}};
    waiting.start();
    REQUIRE(waiting.process().line_with("health monitor started", time_limit).has_value());
    CHECK_FALSE(waiting.process().line_with("stopping sequencer", 3s).has_value());
    CHECK(waiting.process().line_with("held by another process", time_limit).has_value());

    CHECK(waiting.stop() == 0);
    CHECK(node.flag("active"));
    CHECK(holder.stop() == 0);
}

TEST_CASE("a process that waited for the lock does not restore an override that has ended",
          "[integration][orders][S-70]") {
    const TempDir work{"conductord-orders"};
    ConductorDaemon holder{{conductord_program(), work.path(), "seq-1", {}, {}}};
    holder.start();
    REQUIRE(holder.leads());
    CHECK(result_of(rpc_call(*holder.client(), "conductor_overrideLeader", "[true]")) == "null");

    const TempDir elsewhere{"conductord-orders-log"};
    ConductorDaemon waiting{{conductord_program(),
                             elsewhere.path(),
                             "seq-1",
                             {{"OP_CONDUCTOR_RAFT_STORAGE_DIR", (work.path() / "data").string()}},
                             {}}};
    waiting.start();
    REQUIRE(waiting.process().line_with("held by another process", time_limit).has_value());
    const auto overridden = [&] {
        return result_of(rpc_call(*waiting.client(), "conductor_leaderOverridden"));
    };
    REQUIRE(waiting.serves());
    CHECK(overridden() == "true");  // peers must see it at once, so that they start no sequencer

    CHECK(result_of(rpc_call(*holder.client(), "conductor_overrideLeader", "[false]")) == "null");
    CHECK(holder.stop() == 0);
    REQUIRE(waiting.process().line_with("OpConductor started", time_limit).has_value());
    CHECK(overridden() == "false");
    CHECK(waiting.stop() == 0);
}
