// A simnode whose blocks reach no other node: its signer fails, its links are cut, or it lacks a fork.
#include "tests/simnode/timing.hpp"
#include "tests/unit/simnode/running_node.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// A committing sequencer and its peer, which list each other as connected.
struct ConnectedPair {
    TempDir work{"simnode-publishing"};
    simnode::test::ConductorDouble conductor{simnode::test::ConductorDouble::Role::leader};
    RunningNode node{work, "a", {"--keepalive-ms=3000"}};
    RunningNode peer{work, "b"};

    ConnectedPair() {
        node.sim("sim_peers", "[[\"" + peer.control_url() + "\"]]");
        peer.sim("sim_peers", "[[\"" + node.control_url() + "\"]]");
        node.use(conductor);
        REQUIRE(eventually(time_limit, [&] { return lists_peer(); }));
    }
    void build(std::uint64_t blocks) const {
        REQUIRE(result_of(node.sequence()) == "null");
        REQUIRE(node.reaches(blocks));
    }
    [[nodiscard]] bool lists_peer() const {
        const auto self = result_of(peer.cl("opp2p_self"));
        const auto id = self.substr(self.find(':') + 1, self.find(',') - self.find(':') - 1);
        return node.cl("opp2p_peers", "[true]").find(id + ":{") != std::string::npos;
    }
};

}  // namespace

TEST_CASE_METHOD(ConnectedPair, "a node whose signer fails commits, publishes nothing and keeps its peers",
                 "[simnode][publishing]") {
    node.sim("sim_signerFails", "[true]");
    build(4);
    CHECK(node.count("commits_failed") == 0);
    CHECK(node.count("unpublished") >= 4);
    CHECK(peer.head_number() == 0);
    CHECK(lists_peer());

    node.sim("sim_signerFails", "[false]");
    CHECK(peer.reaches(5));
}

TEST_CASE_METHOD(ConnectedPair, "a node publishes no old block while it catches up", "[simnode][publishing]") {
    node.sim("sim_publishLimit", "[60000]");
    node.sim("sim_slots", "[" + std::to_string(simnode::unix_ms() - 600'000) + "]");
    build(4);
    CHECK(node.count("unpublished") >= 4);
    CHECK(peer.head_number() == 0);
}

TEST_CASE_METHOD(ConnectedPair, "a cut link leaves the list at once, and a silent one after the keepalive",
                 "[simnode][publishing]") {
    const std::string state = GENERATE("cut", "silent");
    const auto before = simnode::unix_ms();
    node.sim("sim_link", "[\"" + state + "\",\"" + peer.control_url() + "\"]");
    if (state == "cut") CHECK_FALSE(lists_peer());
    REQUIRE(eventually(time_limit, [&] { return !lists_peer(); }));
    if (state == "silent") CHECK(simnode::unix_ms() >= before + 2999);
    build(2);
    CHECK(peer.head_number() == 0);

    node.sim("sim_link", R"(["up"])");
    CHECK(peer.reaches(3));
    CHECK(eventually(time_limit, [&] { return lists_peer(); }));
}

TEST_CASE_METHOD(ConnectedPair, "a dead op-node leaves the list of its peer", "[simnode][publishing]") {
    peer.sim("sim_program", R"(["cl","dead"])");
    CHECK(eventually(time_limit, [&] {
        return node.cl("opp2p_peers", "[true]").find(R"("peers":{})") != std::string::npos;
    }));
}

TEST_CASE_METHOD(ConnectedPair, "from a fork on, a node refuses the blocks of the other side",
                 "[simnode][publishing]") {
    // Block 10 is the first one with the fork's time.
    const auto fork_s = simnode::unix_ms() / 1000 - 5;
    node.sim("sim_slots", "[" + std::to_string((fork_s - 1) * 1000) + "]");
    const auto& upgraded = GENERATE(false, true) ? node : peer;
    upgraded.sim("sim_forkTime", R"(["karst",)" + std::to_string(fork_s) + "]");
    CHECK(upgraded.cl("optimism_rollupConfig").find("\"karst_time\":" + std::to_string(fork_s)) !=
          std::string::npos);
    build(12);
    REQUIRE(eventually(time_limit, [&] { return peer.count("gossip_refused") >= 3; }));
    CHECK(result_of(peer.cl("admin_postUnsafePayload", "[" + node.sim("sim_payload", "[10]") + "]")) == "null");
    CHECK(peer.head_number() == 9);

    peer.sim("sim_forkTime", R"(["karst",)" + (&upgraded == &node ? std::to_string(fork_s) : "null") + "]");
    CHECK(peer.reaches(12));
}

TEST_CASE_METHOD(ConnectedPair, "after a restart without the conductor's flags a node commits nothing",
                 "[simnode][publishing]") {
    node.sim("sim_conductorFlags", "[false]");
    node.sim("sim_conductor", R"([""])");
    CHECK(result_of(node.cl("admin_conductorEnabled")) == "true");
    node.sim("sim_restart", "[0]");
    CHECK(result_of(node.cl("admin_conductorEnabled")) == "false");
    build(2);
    CHECK(peer.reaches(2));
}
