// The node loop with the conductor's state machine, on real threads and a disk that hangs or fails on command.
#include "core/conductor/chain_log/chain_log.hpp"

#include <thread>

#include "tests/unit/raft/node/one_node.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

TEST_CASE("a bootstrapped voter leads in term 2 and commits", "[raft_node][C-84]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();

    CHECK(node.elected == std::vector{Term{2}});
    CHECK(node.committed(block(100)) == "ok");
    CHECK(node.head() == 100);
    CHECK(node.raft_node->membership().servers.size() == 1);
    CHECK(node.raft_node->leader().id == ServerId{"a"});
    CHECK(node.raft_node->not_ready().empty());
}

TEST_CASE("before it is bootstrapped a node refuses commits as a follower does", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk};
    REQUIRE(node.until([&] { return node.ready; }));
    CHECK(node.committed(block(100)) == "node is not the leader");
    CHECK(disk.entries() == 0);
}

TEST_CASE("a second bootstrap is refused and harmless", "[raft_node][C-85]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    std::optional<consensus::RejectReason> refusal;
    node.raft_node->bootstrap({{{ServerId{"a"}, "10.0.0.1:50050", consensus::Suffrage::voter}}},
                              [&](auto why) { refusal = why; });
    CHECK(node.until([&] { return refusal.has_value(); }));
    CHECK(refusal == consensus::RejectReason::already_bootstrapped);
    CHECK(node.committed(block(1)) == "ok");
}

TEST_CASE("nothing is acknowledged before it is on disk", "[raft_node][durability]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");

    disk.hang();
    const auto outcome = node.commit(block(2));
    REQUIRE(node.until([&] { return disk.hangs(); }));
    CHECK_FALSE(node.until([&] { return outcome.arrived(); }, 100ms));
    CHECK(node.head() == 1);

    disk.resume();
    REQUIRE(node.until([&] { return outcome.arrived(); }));
    CHECK(outcome.good());
    CHECK(node.head() == 2);
}

TEST_CASE("commits that queue up during a slow write become one batch", "[raft_node][durability]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");

    disk.hang();
    std::vector<Outcome> outcomes;
    for (std::uint64_t i = 0; i < 20; ++i) outcomes.push_back(node.commit(block(2 + i)));
    REQUIRE(node.until([&] { return disk.hangs(); }));
    (void)node.until([] { return false; }, 50ms);
    const auto before = disk.batches();
    disk.resume();

    REQUIRE(
        node.until([&] { return std::ranges::all_of(outcomes, [](const auto& o) { return o.arrived(); }); }));
    CHECK(disk.batches() <= before + 2);
    CHECK(node.head() == 21);
}

TEST_CASE("after a failed write the node steps down and rejects all commits", "[raft_node][S-68]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");  // this term's no-op is on disk too

    disk.fail_next(storage::StoreErrc::io);
    const auto outcome = node.commit(block(2));
    REQUIRE(node.until([&] { return outcome.arrived(); }));

    REQUIRE_FALSE(outcome.good());
    CHECK(outcome.error().outcome_unknown);
    REQUIRE(node.failure.has_value());
    CHECK(node.failure->code == storage::StoreErrc::io);
    CHECK(node.step_downs == 1);  // or the sequencer would go on without a conductor
    CHECK_FALSE(node.raft_node->holds_lease());
    CHECK(node.raft_node->not_ready() == "store is mute");
    CHECK(node.committed(block(3)) == "raft is already shutdown");
    CHECK(disk.entries() == 3);  // bootstrap, no-op and the first block: nothing was written after the failure
}

TEST_CASE("a node whose store fails during loading stays in the state starting", "[raft_node]") {
    MemoryDisk disk;
    storage::StoreWrite write;
    write.snapshot = consensus::SnapshotMark{{Term{2}, LogIndex{2}}, {}, LogIndex{1}, LogIndex{1}};
    write.snapshot_payload = Bytes::copy_of("no block");
    REQUIRE(disk.open()->write({&write, 1}).has_value());

    Node node{disk};
    REQUIRE(node.until([&] { return node.failure.has_value(); }));
    CHECK(node.step_downs == 0);
    CHECK(node.raft_node->not_ready() == "starting");
}

TEST_CASE("a write that hangs ends leadership, and a quick probe restores it", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk, 200ms};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");

    disk.hang();
    const auto outcome = node.commit(block(2));
    REQUIRE(node.until([&] { return !node.raft_node->holds_lease(); }, 1s));
    CHECK(node.step_downs == 1);
    CHECK(node.raft_node->not_ready() == "store is mute");
    CHECK_FALSE(node.failure.has_value());
    CHECK(node.committed(block(3)) == "node is not the leader");

    disk.resume();
    REQUIRE(node.until([&] { return node.raft_node->holds_lease(); }, 10s));
    CHECK(node.raft_node->not_ready().empty());
    CHECK(node.committed(block(4)) == "ok");
}

TEST_CASE("a sibling of the newest payload is refused, applied or in flight", "[raft_node][S-67]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(5)) == "ok");
    CHECK(node.committed(sibling_of(block(5))) == "conflicting payload at head");
    CHECK(node.committed(block(5)) == "ok");  // the same one again is a retry

    disk.hang();
    const auto first = node.commit(block(6));
    REQUIRE(node.until([&] { return disk.hangs(); }));
    const auto sibling = node.commit(sibling_of(block(6)));
    REQUIRE(node.until([&] { return sibling.arrived(); }));
    REQUIRE_FALSE(sibling.good());
    CHECK(sibling.error().text == "conflicting payload at head");
    disk.resume();
    REQUIRE(node.until([&] { return first.arrived(); }));
    CHECK(first.good());
    CHECK(node.siblings == 2);
}

TEST_CASE("a payload that comes again while it is in flight waits with the first and is not written twice",
          "[raft_node][S-67]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(5)) == "ok");
    const auto entries = disk.entries();
    disk.hang();
    const auto first = node.commit(block(6));
    REQUIRE(node.until([&] { return disk.hangs(); }));
    const auto other = node.commit(block(7));
    const auto again = node.commit(block(6));
    CHECK_FALSE(node.until([&] { return first.arrived() || again.arrived(); }, 100ms));
    disk.resume();
    REQUIRE(node.until([&] { return first.arrived() && other.arrived() && again.arrived(); }));
    CHECK(first.good());
    CHECK(other.good());
    CHECK(again.good());
    CHECK(disk.entries() == entries + 2);
    CHECK(node.head() == 7);
}

TEST_CASE("a different payload with the hash of one in flight gets its own entry", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(5)) == "ok");
    const auto entries = disk.entries();
    disk.hang();
    const auto one = block(6);
    std::vector<std::uint8_t> ssz{one.ssz.span().begin(), one.ssz.span().end()};
    ssz[64] ^= 1;  // of the fee recipient
    const auto other = payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
    REQUIRE(other.has_value());
    REQUIRE(other->hash == one.hash);
    const auto first = node.commit(one);
    const auto second = node.commit(*other);
    REQUIRE(node.until([&] { return disk.hangs(); }));
    disk.resume();
    REQUIRE(node.until([&] { return first.arrived() && second.arrived(); }));
    CHECK(disk.entries() == entries + 2);
}

TEST_CASE("a repeated commit fails together with the first", "[raft_node][S-67]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(5)) == "ok");
    disk.hang();
    const auto first = node.commit(block(6));
    REQUIRE(node.until([&] { return disk.hangs(); }));
    const auto again = node.commit(block(6));
    disk.fail_next(storage::StoreErrc::io);
    disk.resume();
    REQUIRE(node.until([&] { return first.arrived() && again.arrived(); }));
    CHECK_FALSE(first.good());
    CHECK_FALSE(again.good());
    CHECK(again.error().outcome_unknown);
}

TEST_CASE("below the head only a stored block is acknowledged, and the head stays", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(9)) == "ok");
    CHECK(node.committed(block(7)) == "conflicting payload at head");  // the log cannot show it
    CHECK(node.committed(block(8)) == "ok");                           // its parent
    CHECK(node.committed(sibling_of(block(8))) == "conflicting payload at head");
    CHECK(node.head() == 9);
}

TEST_CASE("a restart restores the head by reading one payload", "[raft_node][recovery]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        for (std::uint64_t number = 1; number <= 50; ++number) REQUIRE(node.committed(block(number)) == "ok");
        REQUIRE(node.committed(block(7)) == "ok");  // not newer: must not become head later
    }
    Node node{disk};
    REQUIRE(node.until([&] { return node.raft_node->holds_lease() && node.head() == 50; }));
    CHECK(disk.bodies_read() == 1);
    CHECK(node.raft_node->former_head(BlockNumber{30}).has_value());
    CHECK(node.committed(sibling_of(block(50))) == "conflicting payload at head");
    CHECK(node.committed(block(51)) == "ok");
}

TEST_CASE("no payload of the log is visible before the load has ended", "[raft_node][recovery]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        REQUIRE(node.committed(block(1)) == "ok");
    }
    Node node{disk};
    std::this_thread::sleep_for(200ms);  // the disk thread loads the log, but the core thread does not run
    REQUIRE_FALSE(node.raft_node->is_running());
    CHECK_FALSE(node.raft_node->logged_chain().head.has_value());
    CHECK(node.until([&] { return node.raft_node->logged_chain().head.has_value(); }));
}

TEST_CASE("a replay skips an entry that does not decode", "[raft_node][recovery]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        REQUIRE(node.committed(block(1)) == "ok");
        REQUIRE(node.committed(block(2)) == "ok");
    }
    auto damaged = block(2).ssz;
    disk.overwrite(LogIndex{4}, damaged.slice(0, damaged.size() - 1));  // number and hash are still readable
    Node node{disk};
    REQUIRE(node.until([&] { return node.head() == 1; }));
    CHECK(node.committed(block(2)) == "ok");
    CHECK(node.head() == 2);
}

TEST_CASE("a replay retries after a transient read error", "[raft_node][recovery]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        REQUIRE(node.committed(block(1)) == "ok");
    }
    disk.refuse_reads(3);
    Node node{disk};
    CHECK(node.until([&] { return node.head() == 1; }));
    CHECK(node.unreadable.empty());
    CHECK_FALSE(node.failure.has_value());
}

TEST_CASE("stop fails waiting commits with an unknown outcome", "[raft_node]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        REQUIRE(node.committed(block(1)) == "ok");  // nothing else is on its way to the disk when it hangs
        disk.hang();
        const auto outcome = node.commit(block(2));
        REQUIRE(node.until([&] { return disk.hangs(); }));
        node.raft_node->stop(50ms);
        REQUIRE(outcome.arrived());
        CHECK(outcome.error().outcome_unknown);
        CHECK(node.committed(block(3)) == "raft is already shutdown");
    }
    disk.resume();
    CHECK(disk.closes());
}

TEST_CASE("with give-up-unreadable a sole voter leads without its unreadable newest block",
          "[raft_node][corrupt]") {
    MemoryDisk disk;
    LogIndex newest;
    {
        Node node{disk};
        node.bootstrap();
        for (std::uint64_t number = 1; number <= 3; ++number) REQUIRE(node.committed(block(number)) == "ok");
        newest = node.raft_node->raft().last().index;
    }
    disk.corrupt(newest);
    {
        Node node{disk};
        REQUIRE(node.until([&] { return !node.unreadable.empty(); }));
        CHECK_FALSE(node.until([&] { return node.raft_node->holds_lease(); }, 500ms));
    }
    {
        Node node{disk, 2000ms, true};
        REQUIRE(node.until([&] { return node.raft_node->holds_lease() && node.head() == 2; }));
        CHECK(node.unreadable == std::set{newest});
        CHECK(node.committed(block(4)) == "ok");
    }
    Node node{disk};  // a snapshot now covers the unreadable entry
    CHECK(node.until([&] { return node.raft_node->holds_lease() && node.head() == 4; }));
    CHECK(node.unreadable.empty());
}

TEST_CASE("a sole voter with a corrupt snapshot keeps its log and leads only with give-up-unreadable",
          "[raft_node][corrupt]") {
    MemoryDisk disk;
    {
        Node node{disk};
        node.bootstrap();
        REQUIRE(node.committed(block(1)) == "ok");
        disk.corrupt(node.raft_node->raft().last().index);
    }
    {
        Node node{disk, 2000ms, true};  // ends with a snapshot of its own
        REQUIRE(node.until([&] { return node.raft_node->holds_lease(); }));
        REQUIRE(node.committed(block(2)) == "ok");
        REQUIRE(node.until([&] { return node.raft_node->raft().snapshot().has_value(); }));
        REQUIRE(node.committed(block(3)) == "ok");
    }
    disk.corrupt_snapshot();
    const auto entries = disk.entries();
    {
        Node node{disk};
        REQUIRE(node.until([&] { return node.ready; }));
        CHECK_FALSE(node.until([&] { return node.raft_node->holds_lease(); }, 500ms));
        CHECK(node.raft_node->not_ready() == "log is damaged");
        CHECK(node.unreadable.size() == 1);
        CHECK_FALSE(node.failure.has_value());
        CHECK(disk.entries() == entries);
    }
    {
        Node node{disk, 2000ms, true};
        REQUIRE(node.until([&] { return node.raft_node->holds_lease() && node.head() == 3; }));
    }
    Node node{disk};
    CHECK(node.until([&] { return node.raft_node->holds_lease() && node.head() == 3; }));
    CHECK(node.unreadable.empty());
}

TEST_CASE("a snapshot of no bytes is installed, survives a restart, and means no head", "[raft_node]") {
    MemoryDisk disk;
    {
        Node node{disk};
        REQUIRE(node.until([&] { return node.ready; }));
        consensus::SnapshotRequest request;
        request.term = Term{3};
        request.last = {Term{3}, LogIndex{9}};
        request.configuration.servers = {{ServerId{"a"}, "10.0.0.1:50050", consensus::Suffrage::voter}};
        request.configuration_index = LogIndex{8};
        node.raft_node->receive({consensus::Exchange{1}, {ServerId{"b"}, "10.0.0.2:50050"}, request, {}});
        CHECK(node.raft_node->applied_index() == LogIndex{9});
    }
    Node node{disk};
    REQUIRE(node.until([&] { return node.raft_node->holds_lease(); }));
    CHECK_FALSE(node.raft_node->head_position());
    CHECK(node.committed(block(1)) == "ok");
    CHECK(node.head() == 1);
}
