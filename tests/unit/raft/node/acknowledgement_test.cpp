// The moments at which the node loop acknowledges, applies and confirms. The simulators run their own copies of
// this code (tests/sim/README.md#real-code-and-copies), so only these tests guard it.
#include <future>
#include <thread>

#include "tests/unit/raft/node/scripted_cluster.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

/// The test plays its leader. Entry 1 names the members, and entry n has block n.
struct Follower : ScriptedCluster {
    explicit Follower(MemoryDisk& disk) : ScriptedCluster{disk, patient()} {}

    consensus::Exchange send(consensus::Message message) {
        sent_ = sent_.next();
        raft_node->receive({sent_, {ServerId{"b"}, "b:50050"}, std::move(message)});
        return sent_;
    }
    /// Sends the entries from `first` to `last`. The entry before them has term 1.
    consensus::Exchange append(std::uint64_t first, std::uint64_t last, std::uint64_t commit,
                               Term term = Term{1}) {
        consensus::AppendRequest request;
        request.term = term;
        if (first > 1) request.prev = {Term{1}, LogIndex{first - 1}};
        request.first = LogIndex{first};
        request.count = last + 1 - first;
        request.commit = LogIndex{commit};
        for (auto index = first; index <= last; ++index) {
            auto& entry = request.entries.emplace_back();
            entry.position = {term, LogIndex{index}};
            if (index == 1) {
                entry.type = consensus::EntryType::configuration;
                entry.configuration = std::make_shared<consensus::Configuration>(members());
            } else {
                entry.data = block(index).ssz;
            }
        }
        return send(std::move(request));
    }
    consensus::Exchange snapshot(std::uint64_t last, Bytes state) {
        return send(consensus::SnapshotRequest{
            Term{2}, {Term{2}, LogIndex{last}}, members(), LogIndex{1}, std::move(state)});
    }
    void await(consensus::Exchange request) {
        REQUIRE(until([&] { return replies.contains(request); }));
    }
    [[nodiscard]] std::uint64_t head() const {
        return raft_node->head_position() ? raft_node->head_position()->number.value() : 0;
    }

private:
    static Options patient() {
        Options options;
        options.raft.heartbeat_timeout = 1h;
        options.stall_timeout = 1h;
        return options;
    }

    consensus::Exchange sent_;
};

/// Holds back all later work of the disk thread until the result is set or destroyed.
std::promise<void> block_disk(ChainLog& log) {
    std::promise<void> gate;
    log.run_before_later_writes([opened = gate.get_future().share()] { opened.wait(); });
    return gate;
}

/// Leaves the blocks 2 and 3 on the disk.
void store_blocks(MemoryDisk& disk) {
    Follower follower{disk};
    follower.await(follower.append(1, 3, 0));
}

/// Will hold the number of the confirmed head, or the error.
std::shared_ptr<std::string> confirmation(ChainLog& log) {
    auto answer = std::make_shared<std::string>();
    log.confirm([answer](const auto& confirmed) {
        if (!confirmed) {
            *answer = confirmed.error().text;
        } else {
            *answer = confirmed->head ? std::to_string(confirmed->head->number.value()) : "no head";
        }
    });
    return answer;
}

consensus::Received from_next_leader(const ChainLog& log) {
    consensus::AppendRequest heartbeat;
    heartbeat.term = log.raft().term().next();
    heartbeat.heartbeat = true;
    return {consensus::Exchange{1}, {ServerId{"b"}, "b:50050"}, heartbeat};
}

}  // namespace

TEST_CASE("a follower acknowledges each append only after its own flush", "[raft_node][durability]") {
    MemoryDisk disk;
    Follower follower{disk};
    const auto first = follower.append(1, 2, 0);
    auto gate = block_disk(*follower.raft_node);
    const auto second = follower.append(3, 3, 0);
    follower.await(first);
    CHECK_FALSE(follower.replies.contains(second));
    gate.set_value();
    follower.await(second);
}

TEST_CASE("a sole voter acknowledges each commit only after its own flush", "[raft_node][durability]") {
    MemoryDisk disk;
    Node node{disk, 1h};
    node.bootstrap();
    const Outcome first;
    const Outcome second;
    node.raft_node->append(block(1), first.done());
    auto gate = block_disk(*node.raft_node);
    node.raft_node->append(block(2), second.done());
    REQUIRE(node.until([&] { return first.good(); }));
    CHECK_FALSE(second.arrived());
    gate.set_value();
    CHECK(node.until([&] { return second.good(); }));
}

TEST_CASE("no write overtakes work that must precede it", "[raft_node][durability]") {
    MemoryDisk disk;
    std::size_t entries = 1;
    Follower follower{disk};
    auto gate = block_disk(*follower.raft_node);
    follower.raft_node->run_before_later_writes([&] { entries = disk.entries(); });
    const auto append = follower.append(1, 2, 0);
    gate.set_value();
    follower.await(append);
    CHECK(entries == 0);
}

TEST_CASE("a vote is on disk when it is sent", "[raft_node][durability]") {
    MemoryDisk disk;
    store_blocks(disk);
    Follower follower{disk};
    follower.await(
        follower.send(consensus::VoteRequest{consensus::Ballot::vote, Term{5}, {Term{1}, LogIndex{3}}, true}));
    CHECK(disk.open()->recovered().hard_state.vote_term == Term{5});
}

TEST_CASE("a follower applies only committed entries, and removes those that a leader replaces",
          "[raft_node][durability]") {
    MemoryDisk disk;
    Follower follower{disk};
    follower.await(follower.append(1, 5, 2));
    CHECK(follower.head() == 2);
    CHECK_FALSE(follower.raft_node->former_head(BlockNumber{3}));
    follower.await(follower.append(3, 3, 2, Term{2}));
    CHECK(disk.entries() == 3);
    CHECK(follower.raft_node->logged_chain().head.value().number == BlockNumber{3});
}

TEST_CASE("a snapshot replaces a log that does not lead to it, unless it is invalid",
          "[raft_node][durability]") {
    MemoryDisk disk;
    {
        Follower follower{disk};
        follower.await(follower.append(1, 5, 0));
        follower.await(follower.append(6, 6, 0, Term{2}));
        const auto invalid = follower.snapshot(3, Bytes::copy_of("no block"));
        follower.await(invalid);
        CHECK(std::holds_alternative<consensus::ErrorReply>(follower.replies.at(invalid)));
        follower.await(follower.snapshot(3, block(3).ssz));
        CHECK(follower.raft_node->logged_chain().head.value().number == BlockNumber{3});
        CHECK(disk.entries() == 0);
    }
    const Follower restarted{disk};
    CHECK(restarted.head() == 3);
    CHECK(restarted.raft_node->applied_index() == LogIndex{3});
}

TEST_CASE("a snapshot ends a replay that reads or waits for an older entry", "[raft_node][recovery]") {
    const bool unreadable = GENERATE(false, true);
    MemoryDisk disk;
    store_blocks(disk);
    if (unreadable) disk.corrupt(LogIndex{3});
    Follower follower{disk};
    follower.append(4, 3, 3);
    if (unreadable)
        REQUIRE(follower.until([&] { return follower.raft_node->raft().unreadable().has_value(); }));
    follower.await(follower.snapshot(9, block(9).ssz));
    CHECK(follower.raft_node->applied_index() == LogIndex{9});

    consensus::AppendRequest next{Term{2}, false, {Term{2}, LogIndex{9}}, LogIndex{10}, 1, {{}}, LogIndex{10}};
    next.entries.front().position = {Term{2}, LogIndex{10}};
    next.entries.front().data = block(10).ssz;
    follower.await(follower.send(next));
    CHECK(follower.head() == 10);
}

TEST_CASE("a refetched entry is stored and applied without a further commit", "[raft_node][corrupt]") {
    MemoryDisk disk;
    store_blocks(disk);
    disk.corrupt(LogIndex{3});
    if (GENERATE(false, true)) disk.report_corruption_at_start();
    Follower follower{disk};
    follower.append(4, 3, 3);
    REQUIRE(follower.until([&] { return follower.raft_node->raft().unreadable().has_value(); }));
    follower.await(follower.append(3, 3, 3));
    CHECK(follower.until([&] { return follower.head() == 3; }));
}

TEST_CASE("a member that has lost its snapshot remembers its term and what it has acknowledged",
          "[raft_node][corrupt]") {
    MemoryDisk disk;
    store_blocks(disk);
    storage::StoreWrite write;
    write.snapshot =
        consensus::SnapshotMark{{Term{1}, LogIndex{2}}, ScriptedCluster::members(), LogIndex{1}, LogIndex{1}};
    write.snapshot_payload = block(2).ssz;
    REQUIRE(disk.open()->write({&write, 1}).has_value());
    disk.corrupt_snapshot();

    Follower follower{disk};
    const auto stored = disk.open()->recovered().hard_state;
    CHECK(stored.term == Term{1});
    CHECK(stored.acked_end == consensus::Position{Term{1}, LogIndex{3}});
    CHECK_FALSE(follower.raft_node->logged_chain().head);
    follower.await(follower.append(1, 2, 0));
    CHECK(disk.entries() == 2);
    follower.await(follower.append(3, 3, 0));
    CHECK(disk.entries() == 3);
}

TEST_CASE("a restarted leader confirms its head only after the replay", "[raft_node][recovery]") {
    MemoryDisk disk;
    store_blocks(disk);
    disk.refuse_reads(1'000'000);
    ScriptedCluster cluster{disk};
    REQUIRE(cluster.until([&] { return cluster.raft_node->holds_lease(); }));
    const auto answer = confirmation(*cluster.raft_node);
    CHECK_FALSE(cluster.until([&] { return !answer->empty(); }, 300ms));

    SECTION("the disk recovers") {
        disk.refuse_reads(0);
        REQUIRE(cluster.until([&] { return !answer->empty(); }));
        CHECK(*answer == "3");
    }
    SECTION("the entry is corrupt, so no caller may wait for it") {
        const Outcome commit;
        cluster.raft_node->append(block(4), commit.done());
        const auto& raft = cluster.raft_node->raft();
        REQUIRE(cluster.until([&] { return raft.commit_index() == raft.last().index; }));
        disk.corrupt(LogIndex{3});
        disk.refuse_reads(0);
        REQUIRE(cluster.until([&] { return raft.unreadable().has_value(); }));
        cluster.raft_node->receive(from_next_leader(*cluster.raft_node));
        CHECK(*answer == "leadership lost while committing log");
        CHECK(commit.arrived());
    }
    SECTION("the node stops") {
        cluster.raft_node->stop(2s);
        CHECK(*answer == "raft is already shutdown");
    }
}

TEST_CASE("a lease ends by the clock, also if the loop does not run", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk, {}, 500ms};
    cluster.lead();
    std::this_thread::sleep_for(500ms);
    CHECK_FALSE(cluster.raft_node->holds_lease());
}

TEST_CASE("a leader reconnects for a stuck entry, but not while the entry is being delivered", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk};
    cluster.lead();
    cluster.lagging = {ServerId{"b"}, ServerId{"c"}};
    cluster.links.delivering = true;
    const auto began = std::chrono::steady_clock::now();
    cluster.raft_node->append(block(1), [](const auto&) {});
    REQUIRE(cluster.until([&] { return !cluster.links.reopened.empty(); }));
    CHECK(std::chrono::steady_clock::now() - began > 4s);  // the grace period alone is 2 s
}

TEST_CASE("a member that is barred before its log is read does not campaign", "[raft_node]") {
    MemoryDisk disk;
    Node{disk}.bootstrap();
    Node node{disk};
    node.raft_node->set_campaign_bar({true});
    REQUIRE(node.until([&] { return node.ready; }));
    CHECK_FALSE(node.until([&] { return node.raft_node->is_raft_leader(); }, 300ms));
}

TEST_CASE("a node's head is not stored beside a block that is still in flight", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk, 1h};
    node.bootstrap();
    auto gate = block_disk(*node.raft_node);
    node.raft_node->append(block(5), [](const auto&) {});
    const Outcome sibling;
    node.raft_node->commit_compared(sibling_of(block(5)), sibling.done());
    node.core.restart();
    node.core.poll();
    REQUIRE(sibling.arrived());
    CHECK(sibling.error().text == control::conflict_error);
}

TEST_CASE("a command that the state machine rejects is not acknowledged", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    auto cut = block(1);
    cut.ssz = cut.ssz.slice(0, 200);
    const Outcome outcome;
    node.raft_node->append(cut, outcome.done());
    REQUIRE(node.until([&] { return outcome.arrived(); }));
    CHECK_FALSE(outcome.good());
}

TEST_CASE("an uncommitted block is offered to the node only while no leader is known",
          "[raft_node][recovery]") {
    MemoryDisk disk;
    store_blocks(disk);
    Follower follower{disk};
    CHECK(follower.raft_node->postable_hash(BlockNumber{3}) == block(3).hash);
    follower.await(follower.append(4, 4, 3));
    REQUIRE(follower.until([&] { return follower.head() == 3; }));
    CHECK_FALSE(follower.raft_node->postable_hash(BlockNumber{4}));
    CHECK_FALSE(follower.raft_node->postable_hash(BlockNumber{1}));  // only its hash is known
}

TEST_CASE("a block that cannot be read for the node is reported", "[raft_node][corrupt]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");
    REQUIRE(node.committed(block(2)) == "ok");
    disk.corrupt(LogIndex{3});
    node.raft_node->payload_json(BlockNumber{1}, [](const auto&) {});
    CHECK(node.until([&] { return node.unreadable.contains(LogIndex{3}); }));
}

TEST_CASE("the lease has ended when a caller learns of the step-down", "[raft_node]") {
    MemoryDisk disk;
    bool leads = true;
    ScriptedCluster cluster{disk};
    cluster.lead();
    cluster.raft_node->append(block(1), [&](const auto&) { leads = cluster.raft_node->holds_lease(); });
    cluster.raft_node->receive(from_next_leader(*cluster.raft_node));
    CHECK_FALSE(leads);
}

TEST_CASE("a full cache keeps the entries that callers wait for", "[raft_node][cache]") {
    MemoryDisk disk;
    Options options;
    options.cache_bytes = 1;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    const Outcome second;
    cluster.raft_node->append(block(1), [](const auto&) {});
    cluster.raft_node->append(block(2), second.done());
    CHECK(cluster.until([&] { return second.good(); }));
}

TEST_CASE("a slow probe does not end a stall, and a failed probe stops the node", "[raft_node]") {
    MemoryDisk disk;
    Node node{disk, 200ms};
    node.bootstrap();
    disk.slow_down(100ms);
    disk.hang();
    (void)node.commit(block(1));
    REQUIRE(node.until([&] { return node.raft_node->not_ready() == "store is mute"; }));
    disk.resume();
    REQUIRE_FALSE(node.until([&] { return node.raft_node->not_ready().empty(); }, 600ms));
    disk.fail_next(storage::StoreErrc::io);
    CHECK(node.until([&] { return node.failure.has_value(); }));
}

TEST_CASE("a block that compaction has removed is not offered to the node", "[raft_node]") {
    MemoryDisk disk;
    Options options;
    options.raft.retain_bytes = options.raft.trailing_payloads = 1;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    for (std::uint64_t number = 1; number <= 4; ++number) REQUIRE(cluster.committed(block(number)) == "ok");
    CHECK_FALSE(cluster.raft_node->postable_hash(BlockNumber{1}));
}

TEST_CASE("a restarted leader sends the snapshot that it has found on disk", "[raft_node][recovery]") {
    MemoryDisk disk;
    {
        Follower follower{disk};
        follower.await(follower.snapshot(9, block(9).ssz));
    }
    ScriptedCluster cluster{disk};
    cluster.empty = {ServerId{"c"}};
    CHECK(cluster.until([&] { return cluster.sent_snapshot; }));
}
