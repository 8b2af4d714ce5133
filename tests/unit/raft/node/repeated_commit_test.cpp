// A node repeats the commit of the block that is the replicated head already.
#include "tests/unit/raft/node/scripted_cluster.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

/// A leader whose head is block 5.
struct LeaderWithHead {
    LeaderWithHead() {
        cluster.lead();
        REQUIRE(cluster.committed(block(4)) == "ok");
        REQUIRE(cluster.committed(block(5)) == "ok");
        last_ = log().raft().last().index;
    }
    [[nodiscard]] ChainLog& log() { return *cluster.raft_node; }
    [[nodiscard]] std::uint64_t new_entries() { return log().raft().last().index.value() - last_.value(); }
    /// No follower has responded when this returns.
    [[nodiscard]] Outcome offer(const payload::Envelope& envelope) {
        Outcome outcome;
        log().append(envelope, outcome.done());
        return outcome;
    }

    MemoryDisk disk;
    ScriptedCluster cluster{disk};

private:
    LogIndex last_;
};

}  // namespace

TEST_CASE("a repeated head is acknowledged after a round of heartbeats, without an entry",
          "[raft_node][repeat]") {
    LeaderWithHead leader;
    leader.cluster.lagging = {ServerId{"b"}, ServerId{"c"}};
    const auto repeat = leader.offer(block(5));
    REQUIRE(leader.new_entries() == 0);
    CHECK_FALSE(repeat.arrived());
    REQUIRE(leader.cluster.until([&] { return repeat.arrived(); }));
    CHECK(repeat.good());
}

TEST_CASE("a deposed leader does not acknowledge a repeated head", "[raft_node][repeat]") {
    LeaderWithHead leader;
    const auto repeat = leader.offer(block(5));
    consensus::AppendRequest heartbeat;
    heartbeat.term = leader.log().raft().term().next();
    heartbeat.heartbeat = true;
    leader.log().receive({consensus::Exchange{1}, {ServerId{"b"}, "b:50050"}, heartbeat});
    REQUIRE(repeat.arrived());
    REQUIRE_FALSE(repeat.good());
    CHECK(repeat.error().text == "leadership lost while committing log");
    CHECK(leader.cluster.committed(block(5)) == "node is not the leader");
}

TEST_CASE("a repeated head is refused during a leadership transfer", "[raft_node][repeat]") {
    LeaderWithHead leader;
    leader.log().transfer(ServerId{"b"}, [](const auto&) {});
    const auto repeat = leader.offer(block(5));
    REQUIRE(repeat.arrived());
    REQUIRE_FALSE(repeat.good());
    CHECK(repeat.error().text == "leadership transfer in progress");
}

TEST_CASE("a repeated head is stored again behind a pending reset", "[raft_node][repeat]") {
    LeaderWithHead leader;
    leader.log().reset_head(block(4), [](const auto&) {});
    CHECK(leader.cluster.committed(block(5)) == "ok");
    CHECK(leader.new_entries() == 2);
    CHECK(leader.log().head_position()->number == BlockNumber{5});
}

TEST_CASE("a payload that only claims the hash of the head is no repeat", "[raft_node][repeat]") {
    LeaderWithHead leader;
    auto other = block(5);
    SECTION("another field") {
        std::vector<std::uint8_t> ssz{other.ssz.span().begin(), other.ssz.span().end()};
        ssz[68] ^= 1;  // of the fee recipient
        other.ssz = Bytes::adopt(std::move(ssz));
    }
    SECTION("an unknown key") {
        other.unknown_keys = Bytes::copy_of(byte_view(R"({"slot":"0x1"})"));
    }
    (void)leader.offer(other);
    CHECK(leader.new_entries() == 1);
}

TEST_CASE("the head of an earlier term is repeated without an entry", "[raft_node][repeat]") {
    MemoryDisk disk;
    {
        Node first{disk};
        first.bootstrap();
        REQUIRE(first.committed(block(5)) == "ok");
    }
    Node node{disk};
    REQUIRE(node.until([&] { return node.raft_node->holds_lease() && node.head() == 5; }));
    const auto entries = disk.entries();
    CHECK(node.committed(block(5)) == "ok");
    CHECK(disk.entries() == entries);
}
