// A LogStore in memory that can hang or fail on command. Its data outlives the store object.
#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "core/raft/storage/log_store.hpp"

namespace conductor::test {

/// Shared by the test's thread and the disk thread; every method takes the mutex.
class MemoryDisk {
public:
    ~MemoryDisk();
    void hang();
    void resume();
    /// Every write and probe takes this long from now on.
    void slow_down(std::chrono::milliseconds flush);
    void fail_next(storage::StoreErrc code);
    /// Whether a call hangs at this moment.
    [[nodiscard]] bool hangs() const;
    /// Waits up to 10 s until all stores are closed, including that of an abandoned thread.
    [[nodiscard]] bool closes();
    [[nodiscard]] std::size_t batches() const;
    [[nodiscard]] std::size_t bodies_read() const;
    [[nodiscard]] std::size_t entries() const;
    /// Replaces the data of an entry, as if another program had written it.
    void overwrite(LogIndex index, Bytes data);

    /// Corrupts an entry until it is written again. Its prefix stays readable.
    void corrupt(LogIndex index);
    /// Stores that are opened from now on list the corrupt entries in recovered().
    void report_corruption_at_start();
    /// Corrupts the state of the current snapshot.
    void corrupt_snapshot();
    /// The next `count` reads fail with a transient error.
    void refuse_reads(int count);

    [[nodiscard]] std::unique_ptr<storage::LogStore> open();

private:
    class Store;
    [[nodiscard]] Result<void, storage::StoreError> pass();

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    bool hanging_{false};
    bool waiting_{false};
    std::chrono::milliseconds flush_{0};
    std::optional<storage::StoreErrc> failure_;
    int open_stores_{0};
    std::size_t batches_{0};
    std::size_t bodies_read_{0};
    consensus::HardState hard_;
    std::optional<consensus::SnapshotMark> snapshot_;
    Bytes snapshot_payload_;
    std::map<LogIndex, consensus::Entry> entries_;
    std::set<LogIndex> corrupt_;
    bool reports_corruption_{false};
    bool snapshot_corrupt_{false};
    int transient_failures_{0};
};

}  // namespace conductor::test
