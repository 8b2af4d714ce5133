#include "core/raft/node/disk_worker.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/lib/resources/needed_thread.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::raft_node {

// Shared with the thread, so that a thread that hangs in the kernel can be detached.
struct DiskWorker::Shared {
    Shared(boost::asio::io_context& core_context, std::unique_ptr<storage::LogStore> log_store,
           std::function<void(Duration)> on_stored)
        : core{core_context}, store{std::move(log_store)}, stored{std::move(on_stored)} {}

    boost::asio::io_context& core;
    std::unique_ptr<storage::LogStore> store;
    const std::function<void(Duration)> stored;

    std::mutex mutex;  // guards the members below; never held during a disk call
    std::condition_variable changed;
    std::deque<Item> queue;
    bool busy{false};
    bool stopping{false};
    bool drop_queue{false};  // also set when a write fails: the store must not be used again
    bool ended{false};
    bool abandoned{false};  // the core thread may be gone: post nothing
    std::atomic<std::int64_t> began_ns{0};
    std::atomic<std::uint64_t> compact_below{0};
};

DiskWorker::DiskWorker(boost::asio::io_context& core, std::unique_ptr<storage::LogStore> store,
                       std::function<void(Duration)> stored)
    : shared_{std::make_shared<Shared>(core, std::move(store), std::move(stored))},
      thread_{start_needed_thread([shared = shared_] { work(shared); })} {}

DiskWorker::~DiskWorker() {
    if (!thread_.joinable()) return;
    {
        const std::lock_guard lock{shared_->mutex};
        shared_->stopping = true;
        shared_->drop_queue = true;
    }
    shared_->changed.notify_all();
    thread_.join();
}

void DiskWorker::enqueue(Item item) {
    {
        const std::lock_guard lock{shared_->mutex};
        shared_->queue.push_back(std::move(item));
    }
    shared_->changed.notify_one();
}

Duration DiskWorker::busy_for() const {
    const auto began = shared_->began_ns.load(std::memory_order_acquire);
    if (began == 0) return Duration::zero();
    return conductor::now() - Instant{Duration{began}};
}

LogIndex DiskWorker::compact_below() const {
    return LogIndex{shared_->compact_below.load()};
}

bool DiskWorker::idle() const {
    const std::lock_guard lock{shared_->mutex};
    return shared_->queue.empty() && !shared_->busy;
}

bool DiskWorker::stop(std::chrono::milliseconds limit) {
    std::unique_lock lock{shared_->mutex};
    shared_->stopping = true;
    shared_->changed.notify_all();
    if (!shared_->changed.wait_for(lock, limit, [&] { return shared_->ended; })) return false;
    lock.unlock();
    thread_.join();
    return true;
}

void DiskWorker::abandon() {
    {
        const std::lock_guard lock{shared_->mutex};
        shared_->abandoned = true;
        shared_->stopping = true;
        shared_->drop_queue = true;
    }
    shared_->changed.notify_all();
    if (thread_.joinable()) thread_.detach();
}

// Appends overtake queued jobs, so that reads for a lagging follower do not delay the leader's flush. A write
// that removes entries could remove those that a job is about to read, so it and later writes keep their order.
std::vector<DiskWorker::Pending> DiskWorker::take_writes(std::deque<Item>& queue) {
    std::vector<Pending> batch;
    std::deque<Item> jobs;
    while (!queue.empty()) {
        if (auto* pending = std::get_if<Pending>(&queue.front())) {
            const auto& data = pending->data;
            const bool only_appends = !data.snapshot && !data.truncate && !data.discard_log;
            if (!jobs.empty() && !only_appends) break;
            batch.push_back(std::move(*pending));
        } else {
            if (std::get<QueuedJob>(queue.front()).in_order) break;
            jobs.push_back(std::move(queue.front()));
        }
        queue.pop_front();
    }
    queue.insert(queue.begin(), std::make_move_iterator(jobs.begin()), std::make_move_iterator(jobs.end()));
    return batch;
}

void DiskWorker::work(const std::shared_ptr<Shared>& shared) {
    bool jobs_turn = false;
    std::unique_lock lock{shared->mutex};
    while (true) {
        shared->changed.wait(lock, [&] { return shared->stopping || !shared->queue.empty(); });
        if (shared->drop_queue) shared->queue.clear();
        if (shared->queue.empty()) {
            if (shared->stopping) break;
            continue;
        }

        // If both jobs and writes wait, they alternate, so that neither starves.
        std::vector<Pending> batch;
        Job job;
        if (!jobs_turn || std::holds_alternative<Pending>(shared->queue.front()))
            batch = take_writes(shared->queue);
        if (batch.empty()) {
            job = std::move(std::get<QueuedJob>(shared->queue.front()).job);
            shared->queue.pop_front();
        }
        jobs_turn = !job;

        shared->busy = true;
        shared->began_ns.store(conductor::now().time_since_epoch().count(), std::memory_order_release);
        lock.unlock();
        bool succeeded = true;
        if (job) {
            post(*shared, job(*shared->store));
        } else {
            succeeded = write_batch(*shared, std::move(batch));
        }
        shared->began_ns.store(0, std::memory_order_release);
        lock.lock();
        shared->busy = false;
        if (!succeeded) shared->drop_queue = true;
    }
    shared->store.reset();
    shared->ended = true;
    shared->changed.notify_all();
}

bool DiskWorker::write_batch(Shared& shared, std::vector<Pending> batch) {
    std::vector<storage::StoreWrite> writes;
    writes.reserve(batch.size());
    for (auto& pending : batch) writes.push_back(std::move(pending.data));

    const bool entries = std::ranges::any_of(writes, [](const auto& write) { return !write.entries.empty(); });
    const auto began = conductor::now();
    const auto written = shared.store->write(writes);
    const auto took = conductor::now() - began;
    shared.compact_below.store(shared.store->compact_below().value());
    post(shared, [stored = shared.stored, entries, took, written, batch = std::move(batch)] {
        if (entries && written) stored(took);
        for (const auto& pending : batch) pending.done(written);
    });
    if (written) shared.store->trim_page_cache();
    return written.has_value();
}

// Holds the mutex, because `core` may be destroyed as soon as abandon() has returned.
void DiskWorker::post(Shared& shared, Completion completion) {
    const std::lock_guard lock{shared.mutex};
    if (completion && !shared.abandoned) boost::asio::post(shared.core, std::move(completion));
}

}  // namespace conductor::raft_node
