#include "core/raft/node/disk_worker.hpp"

#include <catch2/catch.hpp>
#include <future>

#include "tests/unit/raft/node/memory_store.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using conductor::test::MemoryDisk;
using namespace std::chrono_literals;

namespace {

storage::StoreWrite entry_at(std::uint64_t index) {
    consensus::Entry entry;
    entry.position = {Term{1}, LogIndex{index}};
    entry.type = consensus::EntryType::noop;
    storage::StoreWrite write;
    write.entries.push_back(wire::encode_entry(entry));
    return write;
}

/// A disk thread that blocks in a job until release(), so that later calls queue up.
class BlockedWorker {
public:
    BlockedWorker() {
        worker.run([this](auto&) -> DiskWorker::Completion {
            held_.get_future().wait();
            return {};
        });
    }
    void release() { held_.set_value(); }
    void write(storage::StoreWrite data) {
        worker.write(std::move(data), [](const auto& result) { CHECK(result.has_value()); });
    }
    /// Queues a job that records in `seen` how many entries are on disk when it runs.
    void enqueue_job(std::function<void()> also = [] {}) {
        worker.run([this, also = std::move(also)](auto&) -> DiskWorker::Completion {
            also();
            seen.push_back(disk.entries());
            return {};
        });
    }
    /// Waits until the queue is empty.
    void drain() {
        REQUIRE(worker.stop(10s));
        core.run();
    }

    boost::asio::io_context core;
    MemoryDisk disk;
    std::vector<std::size_t> seen;  ///< only the disk thread uses it until drain() returns
    DiskWorker worker{core, disk.open()};

private:
    std::promise<void> held_;
};

}  // namespace

TEST_CASE("entries wait for one job at most, and a job for one batch", "[raft_node][disk]") {
    BlockedWorker blocked;
    blocked.enqueue_job([&] { blocked.write(entry_at(3)); });
    blocked.enqueue_job([&] { blocked.write(entry_at(4)); });
    blocked.enqueue_job();
    blocked.write(entry_at(1));
    blocked.write(entry_at(2));
    blocked.release();
    blocked.drain();
    CHECK(blocked.seen == std::vector<std::size_t>{2, 3, 4});
}

TEST_CASE("a write that removes entries, and later writes, wait for earlier reads", "[raft_node][disk]") {
    BlockedWorker blocked;
    blocked.write(entry_at(1));
    blocked.enqueue_job();
    blocked.write(entry_at(2));
    blocked.enqueue_job();
    auto cut = entry_at(2);
    cut.truncate = LogIndex{1};
    blocked.write(std::move(cut));
    blocked.write(entry_at(3));
    blocked.enqueue_job();
    blocked.release();
    blocked.drain();
    CHECK(blocked.seen == std::vector<std::size_t>{2, 2, 2});
    CHECK(blocked.disk.entries() == 2);
}

TEST_CASE("no kind of removal overtakes a read", "[raft_node][disk]") {
    storage::StoreWrite removal;
    SECTION("truncation") {
        removal.truncate = LogIndex{1};
    }
    SECTION("compaction") {
        removal.snapshot.emplace().first_kept = LogIndex{2};
    }
    SECTION("a discarded log") {
        removal.discard_log = true;
    }
    BlockedWorker blocked;
    blocked.write(entry_at(1));
    blocked.enqueue_job();
    blocked.write(std::move(removal));
    blocked.release();
    blocked.drain();
    CHECK(blocked.seen == std::vector<std::size_t>{1});
}

TEST_CASE("nothing is written after a failed write", "[raft_node][disk]") {
    BlockedWorker blocked;
    blocked.disk.fail_next(storage::StoreErrc::io);
    blocked.worker.write(entry_at(1), [](const auto& result) { CHECK_FALSE(result.has_value()); });
    blocked.worker.run_in_order([](auto&) { return DiskWorker::Completion{}; });
    blocked.write(entry_at(2));
    blocked.release();
    blocked.drain();
    CHECK(blocked.disk.entries() == 0);
}

TEST_CASE("an abandoned disk thread posts no result", "[raft_node][disk]") {
    BlockedWorker blocked;
    blocked.release();
    std::promise<void> begun;
    std::promise<void> hanging;
    blocked.worker.run([&](auto&) -> DiskWorker::Completion {
        begun.set_value();
        hanging.get_future().wait();
        return [] { FAIL("the callback ran after abandon()"); };
    });
    begun.get_future().wait();
    CHECK_FALSE(blocked.worker.stop(10ms));
    blocked.worker.abandon();
    hanging.set_value();
    CHECK(blocked.disk.closes());
    CHECK(blocked.core.poll() == 0);
}
