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
class Queue {
public:
    Queue() {
        worker.run([this](auto&) -> DiskWorker::Completion {
            held_.get_future().wait();
            return {};
        });
    }
    void release() { held_.set_value(); }
    void write(storage::StoreWrite what) {
        worker.write(std::move(what), [](const auto& result) { CHECK(result.has_value()); });
    }
    /// A job that notes how many entries were on disk when its turn came.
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
    std::vector<std::size_t> seen;  ///< of the disk thread until drain()
    DiskWorker worker{core, disk.open()};

private:
    std::promise<void> held_;
};

}  // namespace

TEST_CASE("entries wait for one job at most, and a job for one batch", "[raft_node][disk]") {
    Queue queue;
    queue.enqueue_job([&] { queue.write(entry_at(3)); });
    queue.enqueue_job([&] { queue.write(entry_at(4)); });
    queue.enqueue_job();
    queue.write(entry_at(1));
    queue.write(entry_at(2));
    queue.release();
    queue.drain();
    CHECK(queue.seen == std::vector<std::size_t>{2, 3, 4});
}

TEST_CASE("a write that removes entries, and later writes, wait for earlier reads", "[raft_node][disk]") {
    Queue queue;
    queue.write(entry_at(1));
    queue.enqueue_job();
    queue.write(entry_at(2));
    queue.enqueue_job();
    auto cut = entry_at(2);
    cut.truncate = LogIndex{1};
    queue.write(std::move(cut));
    queue.write(entry_at(3));
    queue.enqueue_job();
    queue.release();
    queue.drain();
    CHECK(queue.seen == std::vector<std::size_t>{2, 2, 2});
    CHECK(queue.disk.entries() == 2);
}

TEST_CASE("an abandoned disk thread posts no result", "[raft_node][disk]") {
    Queue queue;
    queue.release();
    std::promise<void> begun;
    std::promise<void> hanging;
    queue.worker.run([&](auto&) -> DiskWorker::Completion {
        begun.set_value();
        hanging.get_future().wait();
        return [] { FAIL("the callback ran after abandon()"); };
    });
    begun.get_future().wait();
    CHECK_FALSE(queue.worker.stop(10ms));
    queue.worker.abandon();
    hanging.set_value();
    CHECK(queue.disk.closes());
    CHECK(queue.core.poll() == 0);
}
