#include "core/raft/node/outbox.hpp"

#include <catch2/catch.hpp>

#include "tests/unit/raft/node/memory_store.hpp"
#include "tests/unit/raft/node/one_node.hpp"
#include "tests/unit/raft/node/recording_links.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

const ServerId follower{"b"};

wire::EncodedEntry noop_at(std::uint64_t index) {
    consensus::Entry entry;
    entry.position = {Term{2}, LogIndex{index}};
    entry.type = consensus::EntryType::noop;
    return wire::encode_entry(entry);
}

/// An outbox over a disk that holds entries 1 to 4, the last two of which are in memory too.
struct OutboxFixture {
    OutboxFixture() {
        storage::StoreWrite write;
        for (std::uint64_t index = 1; index <= 4; ++index) write.entries.push_back(noop_at(index));
        for (std::uint64_t index = 3; index <= 4; ++index) cache.put(noop_at(index));
        bool written = false;
        worker.write(std::move(write), [&written](const auto&) { written = true; });
        REQUIRE(until([&] { return written; }));
    }
    ~OutboxFixture() {
        disk.resume();
        (void)worker.stop(5s);
        core.restart();
        core.poll();
    }

    template <class Condition>
    bool until(Condition condition) {
        const auto end = std::chrono::steady_clock::now() + 10s;
        while (!condition() && std::chrono::steady_clock::now() < end) {
            core.restart();
            core.run_one_for(5ms);
        }
        return condition();
    }
    /// From now on the disk thread hangs in a write.
    void hang() {
        disk.hang();
        worker.write({}, [](const auto&) {});
        REQUIRE(until([&] { return disk.hangs(); }));
    }
    void append(std::uint64_t exchange, std::uint64_t first, std::uint64_t count) {
        consensus::AppendRequest request;
        request.first = LogIndex{first};
        request.count = count;
        outbox.post({follower, consensus::Exchange{exchange}, request});
    }
    std::vector<std::uint64_t> posted() const {
        std::vector<std::uint64_t> exchanges;
        for (const auto& outgoing : links.posted) exchanges.push_back(outgoing.exchange.value());
        return exchanges;
    }

    boost::asio::io_context core;
    MemoryDisk disk;
    EntryCache cache{1 << 20};
    chain_log::HeadState head;
    RecordingLinks links;
    DiskWorker worker{core, disk.open()};
    std::vector<std::uint64_t> lost;
    std::optional<LogIndex> unreadable;
    Outbox outbox{{core, cache, head, worker, links},
                  {[this](const consensus::Unanswered& dropped) { lost.push_back(dropped.exchange.value()); },
                   [this](LogIndex index, const auto&) { unreadable = index; }}};
};

}  // namespace

TEST_CASE("cached entries and heartbeats do not wait for the disk", "[raft_node][outbox]") {
    OutboxFixture fixture;
    fixture.hang();
    fixture.append(1, 3, 2);
    CHECK(fixture.posted() == std::vector<std::uint64_t>{1});
    CHECK(fixture.links.bodies.front().entries.size() == 2);
    fixture.append(2, 1, 3);
    consensus::AppendRequest beat;
    beat.heartbeat = true;
    fixture.outbox.post({follower, consensus::Exchange{3}, beat});
    fixture.outbox.post({follower, consensus::Exchange{4}, consensus::VoteReply{}});
    CHECK(fixture.posted() == std::vector<std::uint64_t>{1, 3, 4});
}

TEST_CASE("appends keep their order while earlier entries are read from disk", "[raft_node][outbox]") {
    OutboxFixture fixture;
    fixture.hang();
    fixture.append(1, 1, 3);
    fixture.append(2, 4, 1);
    fixture.append(3, 5, 0);
    CHECK(fixture.links.posted.empty());
    fixture.disk.resume();
    REQUIRE(fixture.until([&] { return fixture.links.posted.size() == 3; }));
    CHECK(fixture.posted() == std::vector<std::uint64_t>{1, 2, 3});
    std::vector<std::uint64_t> indices;
    for (const auto& body : fixture.links.bodies)
        for (const auto& entry : body.entries) indices.push_back(entry.facts.position.index.value());
    CHECK(indices == std::vector<std::uint64_t>{1, 2, 3, 4});
}

TEST_CASE("an unreadable entry is reported, and the member's queued requests are dropped",
          "[raft_node][outbox][corrupt]") {
    OutboxFixture fixture;
    fixture.disk.corrupt(LogIndex{2});
    fixture.hang();
    fixture.append(1, 1, 3);
    fixture.append(2, 4, 1);
    fixture.disk.resume();
    REQUIRE(fixture.until([&] { return fixture.lost.size() == 2; }));
    CHECK(fixture.unreadable == LogIndex{2});
    CHECK(fixture.links.posted.empty());
    fixture.append(3, 4, 1);
    CHECK(fixture.posted() == std::vector<std::uint64_t>{3});
}

TEST_CASE("a transient read error drops only the request", "[raft_node][outbox]") {
    OutboxFixture fixture;
    fixture.disk.refuse_reads(1);
    fixture.append(1, 1, 3);
    REQUIRE(fixture.until([&] { return fixture.lost.size() == 1; }));
    CHECK_FALSE(fixture.unreadable.has_value());
    fixture.append(2, 1, 3);
    REQUIRE(fixture.until([&] { return fixture.links.posted.size() == 1; }));
    CHECK(fixture.posted() == std::vector<std::uint64_t>{2});
}

TEST_CASE("the queue of a member is limited, and forgotten requests are not sent", "[raft_node][outbox]") {
    OutboxFixture fixture;
    fixture.hang();
    for (std::uint64_t exchange = 1; exchange <= 10; ++exchange) fixture.append(exchange, 1, 1);
    REQUIRE(fixture.until([&] { return fixture.lost.size() == 4; }));
    CHECK(fixture.lost == std::vector<std::uint64_t>{7, 8, 9, 10});
    fixture.outbox.forget(follower);
    fixture.append(11, 2, 1);
    fixture.disk.resume();
    REQUIRE(fixture.until([&] { return !fixture.links.posted.empty(); }));
    CHECK(fixture.posted() == std::vector<std::uint64_t>{11});
}

TEST_CASE("a snapshot is sent with its own or a later state, or is dropped", "[raft_node][outbox]") {
    OutboxFixture fixture;
    storage::StoreWrite write;
    write.snapshot = consensus::SnapshotMark{{Term{2}, LogIndex{2}}, {}, LogIndex{1}, LogIndex{1}};
    write.snapshot_payload = Bytes::copy_of("the head");
    fixture.worker.write(std::move(write), [](const auto&) {});
    fixture.outbox.snapshot_written({Term{2}, LogIndex{2}});
    consensus::SnapshotRequest request;
    request.last = {Term{2}, LogIndex{2}};
    fixture.outbox.post({follower, consensus::Exchange{1}, request});
    REQUIRE(fixture.until([&] { return fixture.links.posted.size() == 1; }));
    CHECK(fixture.links.bodies.front().payload == Bytes::copy_of("the head"));

    fixture.disk.corrupt_snapshot();
    fixture.outbox.post({follower, consensus::Exchange{2}, request});
    REQUIRE(fixture.until([&] { return fixture.lost.size() == 1; }));
    REQUIRE(fixture.head.apply(LogIndex{5}, block(7).ssz).has_value());
    fixture.outbox.post({follower, consensus::Exchange{3}, request});
    REQUIRE(fixture.until([&] { return fixture.links.posted.size() == 2; }));
    CHECK(fixture.links.bodies.back().payload == block(7).ssz);  // the state in memory serves as well

    fixture.outbox.snapshot_written({Term{2}, LogIndex{4}});
    fixture.outbox.post({follower, consensus::Exchange{4}, request});
    REQUIRE(fixture.until([&] { return fixture.lost.size() == 2; }));
    CHECK(fixture.links.posted.size() == 2);
}
