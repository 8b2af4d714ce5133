// A leader with a hanging disk, during a leadership transfer, or after a pause of its process.
#include <thread>

#include "tests/unit/raft/node/cluster.hpp"
#include "tests/unit/raft/node/scripted_cluster.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

consensus::Entry entry_at(std::uint64_t index, Bytes ssz) {
    consensus::Entry entry;
    entry.position = {Term{1}, LogIndex{index}};
    entry.data = std::move(ssz);
    return entry;
}

/// Entries from the leader of term 1, the first of which names the members.
consensus::Received from_leader(std::vector<consensus::Entry> rest, std::uint64_t commit) {
    auto first = entry_at(1, {});
    first.type = consensus::EntryType::configuration;
    first.configuration = std::make_shared<consensus::Configuration>(ScriptedCluster::members());
    consensus::AppendRequest append;
    append.term = Term{1};
    append.first = LogIndex{1};
    append.count = rest.size() + 1;
    append.entries = std::move(rest);
    append.entries.insert(append.entries.begin(), std::move(first));
    append.commit = LogIndex{commit};
    return {consensus::Exchange{1}, {ServerId{"b"}, "b:50050"}, std::move(append)};
}

/// The immediate result. An accepted transfer is answered later.
std::string transferred(ScriptedCluster& cluster, const std::string& to) {
    const auto answer = std::make_shared<std::string>("no answer");
    cluster.raft_node->transfer(
        ServerId{to}, [answer](const auto& result) { *answer = result ? "ok" : result.error().text; });
    return *answer;
}

}  // namespace

TEST_CASE("a write that hangs ends leadership even while the followers keep committing", "[raft_node]") {
    MemoryDisk disk;
    Options options;
    options.stall_timeout = 200ms;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    REQUIRE(cluster.committed(block(1)) == "ok");

    disk.hang();
    std::uint64_t number = 1;
    CHECK(cluster.until([&] { return cluster.committed(block(++number)) != "ok"; }));
    CHECK_FALSE(cluster.raft_node->holds_lease());
    CHECK(cluster.raft_node->not_ready() == "store is mute");
    CHECK(cluster.role_changes == std::vector<std::string>{"elected", "stepped down"});
    disk.resume();
}

TEST_CASE("a stall ends when a slow disk is as fast as before", "[raft_node]") {
    MemoryDisk disk;
    Options options;
    options.stall_timeout = 600ms;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    disk.slow_down(150ms);
    disk.hang();
    (void)cluster.committed(block(1));
    REQUIRE(cluster.until([&] { return cluster.raft_node->not_ready() == "store is mute"; }));
    disk.resume();
    CHECK(cluster.until([&] { return cluster.raft_node->not_ready() != "store is mute"; }));
}

TEST_CASE("the bytes that wait for a slow disk are limited, even if the followers commit them", "[raft_node]") {
    MemoryDisk disk;
    Options options;
    options.stall_timeout = 60s;
    options.pending_bytes = 100'000;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    REQUIRE(cluster.committed(block(1)) == "ok");

    disk.hang();
    std::uint64_t number = 1;
    std::string last = "ok";
    while (last == "ok" && number < 30) last = cluster.committed(padded_block(++number, 10'000));
    CHECK(last == "timed out enqueuing operation");
    disk.resume();
    CHECK(cluster.until([&] { return cluster.committed(padded_block(number, 10'000)) == "ok"; }));
}

TEST_CASE("commits rejected during a transfer do not count towards the queue limit", "[raft_node]") {
    MemoryDisk disk;
    Options options;
    options.pending_bytes = 100'000;
    ScriptedCluster cluster{disk, options};
    cluster.lead();
    cluster.lagging = {ServerId{"b"}};
    REQUIRE(cluster.committed(block(1)) == "ok");

    CHECK(transferred(cluster, "b") == "no answer");  // it lacks an entry
    for (std::uint64_t number = 2; number < 30; ++number)
        REQUIRE(cluster.committed(padded_block(number, 10'000)) == "leadership transfer in progress");
    CHECK_FALSE(cluster.handed_over());
    std::string after = "leadership transfer in progress";
    while (after == "leadership transfer in progress") after = cluster.committed(padded_block(2, 10'000));
    CHECK(after == "ok");
}

TEST_CASE("after TimeoutNow a leader reports the transfer until it is deposed", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk};
    cluster.lead();
    REQUIRE(cluster.committed(block(1)) == "ok");
    CHECK(transferred(cluster, "b") == "no answer");
    REQUIRE(cluster.until([&] { return cluster.handed_over(); }));
    CHECK_FALSE(cluster.raft_node->holds_lease());
    CHECK(cluster.committed(block(2)) == "leadership transfer in progress");
    CHECK(transferred(cluster, "b") == "leadership transfer in progress");
}

TEST_CASE("a leader that holds the lease confirms its head without a round trip", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk};
    cluster.lead();
    REQUIRE(cluster.committed(block(1)) == "ok");
    const auto head = std::make_shared<std::optional<BlockNumber>>();
    cluster.raft_node->confirm([head](const auto& confirmed) {
        if (confirmed && confirmed->head) *head = confirmed->head->number;
    });
    CHECK(*head == BlockNumber{1});
}

// A starting op-node calls conductor_leader. If the result were false, leadership would be transferred.
TEST_CASE("a confirmed leader holds the lease, also after a failed transfer", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk};
    cluster.lead();
    transferred(cluster, "b");
    REQUIRE(cluster.until([&] { return cluster.handed_over(); }));
    std::optional<bool> leads;
    cluster.raft_node->confirm([&](const auto& confirmed_head) {
        CHECK(confirmed_head.has_value());
        leads = cluster.raft_node->holds_lease();
    });
    REQUIRE(cluster.until([&] { return leads.has_value(); }));
    CHECK(leads.value());
}

TEST_CASE("leadership that ends while its first entries are applied is not announced", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk, {}, 2s};
    cluster.raft_node->receive(from_leader({entry_at(2, block(1).ssz)}, 1));
    cluster.lagging = {ServerId{"b"}, ServerId{"c"}};
    REQUIRE(cluster.until([&] { return cluster.raft_node->is_raft_leader(); }));
    cluster.until([] { return false; }, 300ms);  // heartbeats are answered, and the disk is done

    // This process pauses twice, and hears nothing new between. So the second pause ends its office.
    std::this_thread::sleep_for(400ms);
    cluster.on_applied = [] { std::this_thread::sleep_for(4100ms); };  // two leases
    cluster.lagging.clear();
    REQUIRE(cluster.until([&] { return !cluster.role_changes.empty(); }));
    CHECK(cluster.role_changes == std::vector<std::string>{"stepped down"});
}

TEST_CASE("a commit fails when leadership ends before it was announced", "[raft_node]") {
    MemoryDisk disk;
    ScriptedCluster cluster{disk};
    cluster.lagging = {ServerId{"b"}, ServerId{"c"}};
    cluster.raft_node->bootstrap(ScriptedCluster::members(), [](auto) {});
    REQUIRE(cluster.until([&] { return cluster.raft_node->is_raft_leader(); }));
    CHECK(cluster.committed(block(1)) == "leadership lost while committing log");
    CHECK(cluster.role_changes.empty());
}

TEST_CASE("a message of many entries does not stay in memory for the few that are kept", "[raft_node][cache]") {
    MemoryDisk disk;
    Options options;
    options.cache_bytes = 30'000;
    ScriptedCluster cluster{disk, options};
    std::vector<std::uint8_t> bytes;
    const auto size = padded_block(1, 10'000).ssz.size();
    for (std::uint64_t number = 1; number <= 32; ++number) {
        const auto ssz = padded_block(number, 10'000).ssz;
        bytes.insert(bytes.end(), ssz.span().begin(), ssz.span().end());
    }
    auto owner = std::make_shared<const std::vector<std::uint8_t>>(std::move(bytes));
    const std::weak_ptr<const void> message{owner};
    std::vector<consensus::Entry> entries;
    for (std::uint64_t i = 0; i < 32; ++i)
        entries.push_back(entry_at(i + 2, {owner, ByteSpan{*owner}.subspan(i * size, size)}));
    owner.reset();
    cluster.raft_node->receive(from_leader(std::exchange(entries, {}), 33));
    REQUIRE(cluster.until([&] { return cluster.raft_node->applied_index() == LogIndex{33}; }));
    CHECK(cluster.until([&] { return message.expired(); }, 2s));
    CHECK(cluster.raft_node->head().head()->number == BlockNumber{32});
}
