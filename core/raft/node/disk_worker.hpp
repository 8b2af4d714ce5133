// The disk thread. It owns the LogStore and runs calls in order, except that an append waits for at most one
// job. Writes that queue up during a call become one batch with one flush. Results are posted to the core
// thread, which never waits for the disk.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <variant>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/raft/storage/log_store.hpp"

namespace conductor::raft_node {

class DiskWorker {
public:
    using Written = std::function<void(Result<void, storage::StoreError>)>;
    using Completion = std::function<void()>;
    using Job = std::function<Completion(storage::LogStore&)>;

    /// `stored` runs on the core thread with the time that each batch of entries took to write and flush.
    DiskWorker(
        boost::asio::io_context& core, std::unique_ptr<storage::LogStore> store,
        std::function<void(Duration)> stored = [](Duration) {});
    /// Waits for the current call and drops the queue. If the disk hangs, call abandon() first.
    ~DiskWorker();
    DiskWorker(const DiskWorker&) = delete;
    DiskWorker& operator=(const DiskWorker&) = delete;

    /// `done` runs on the core thread once this write and all earlier ones are durable, or one has failed.
    /// After a failure all queued writes and jobs are dropped.
    void write(storage::StoreWrite data, Written done) { enqueue(Pending{std::move(data), std::move(done)}); }
    /// Runs `job` on the disk thread after all earlier writes, and possibly after later appends. The function
    /// that it returns runs on the core thread.
    void run(Job job) { enqueue(QueuedJob{std::move(job), false}); }
    /// As run(), but no later write overtakes it.
    void run_in_order(Job job) { enqueue(QueuedJob{std::move(job), true}); }

    /// How long the current call has been running; zero if there is none.
    [[nodiscard]] Duration busy_for() const;
    [[nodiscard]] bool idle() const;
    /// LogStore::compact_below() as of the last write.
    [[nodiscard]] LogIndex compact_below() const;
    /// Drains the queue and ends the thread. Returns false if that takes longer than `limit`.
    [[nodiscard]] bool stop(std::chrono::milliseconds limit);
    /// Detaches a hanging thread with its store before the process exits. No result is posted afterwards.
    void abandon();

private:
    struct Pending {
        storage::StoreWrite data;
        Written done;
    };
    struct QueuedJob {
        Job job;
        bool in_order;
    };
    using Item = std::variant<Pending, QueuedJob>;
    struct Shared;

    void enqueue(Item item);
    static void work(const std::shared_ptr<Shared>& shared);
    [[nodiscard]] static std::vector<Pending> take_writes(std::deque<Item>& queue);
    /// Returns whether the batch is durable.
    static bool write_batch(Shared& shared, std::vector<Pending> batch);
    static void post(Shared& shared, Completion completion);

    std::shared_ptr<Shared> shared_;
    std::thread thread_;
};

}  // namespace conductor::raft_node
