// Opens the store on a separate thread, because recovery reads files and another process may hold the
// directory's lock. Retries for `storage.lock-wait`, and logs the holder of the lock at once. Takes over
// op-conductor's files. Refuses the directory of another member, and writes this member's id into a directory
// that has none.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <thread>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/storage/log_store.hpp"

namespace conductor::daemon {

class StoreOpener {
public:
    using Opened = Result<std::unique_ptr<storage::LogStore>, storage::StoreError>;

    /// `done` runs once, on the core thread. `files` must outlive the store.
    StoreOpener(boost::asio::io_context& core, storage::FileSystem& files, storage::StoreOptions options,
                ServerId member, Duration lock_wait, std::function<void(Opened)> done);
    /// Waits for the current attempt.
    ~StoreOpener();
    /// Valid once `done` has received a store.
    [[nodiscard]] const consensus::Identity& identity() const { return identity_; }
    /// Stops retrying. Returns false if the current attempt hangs beyond `limit`; the destructor would then
    /// block.
    [[nodiscard]] bool stop(std::chrono::milliseconds limit);
    /// After a failed start and stop(): removes the directories that this start created, unless they hold a
    /// block or state that another member relies on. Start scripts take an existing directory for a finished
    /// bootstrap.
    void remove_unused_directory();

private:
    [[nodiscard]] Opened open(Duration lock_wait);
    [[nodiscard]] Opened try_open();
    [[nodiscard]] Result<void, storage::StoreError> take_over();
    [[nodiscard]] Opened identify(Opened store);
    [[nodiscard]] bool is_unused() const;

    storage::FileSystem& files_;
    storage::StoreOptions options_;
    consensus::Identity identity_;
    std::vector<std::filesystem::path> created_;  // innermost first
    std::atomic<bool> stopping_{false};
    std::promise<void> ended_;
    std::thread thread_;
};

}  // namespace conductor::daemon
