// Wraps a file system and injects faults: any operation can fail once or always, a flush can hang until it is
// released, and a write can be short. Thread-safe if the wrapped file system is.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/storage/file.hpp"

namespace conductor::test {

struct Fault {
    std::string operation;  ///< as FileError names it: write, fdatasync, fsync, open, rename, …; empty: all
    std::string path_part;  ///< only files whose path holds this; empty: all
    int code{0};
    std::size_t after{0};  ///< this many matching operations succeed first
    bool once{true};
};

class FaultyFiles final : public storage::FileSystem {
public:
    explicit FaultyFiles(storage::FileSystem& wrapped) : wrapped_{wrapped} {}

    void plan(Fault fault);
    /// Makes this 4096-byte block unreadable in each file whose path contains `path_part`.
    void make_unreadable(std::string path_part, std::uint64_t block);
    void clear();                                ///< removes all faults and unreadable blocks
    [[nodiscard]] std::size_t injected() const;  ///< the number of injected failures
    void count(std::string operation);           ///< starts to count this operation for counted()
    [[nodiscard]] std::size_t counted() const;
    void write_at_most(std::size_t bytes);  ///< each write call; 0: no limit
    void hang_syncs(const std::string& path_part);
    void release_syncs();
    /// Waits until a flush hangs.
    void await_hanging_sync();

    [[nodiscard]] storage::FileResult<std::unique_ptr<storage::File>> open(const std::string& path,
                                                                           storage::OpenMode mode) override;
    [[nodiscard]] storage::FileResult<void> rename(const std::string& from, const std::string& to) override;
    [[nodiscard]] storage::FileResult<void> unlink(const std::string& path) override;
    [[nodiscard]] storage::FileResult<std::vector<std::string>> list(const std::string& directory) override;
    [[nodiscard]] storage::FileResult<void> make_directory(const std::string& directory) override;
    [[nodiscard]] storage::FileResult<void> remove_directory(const std::string& directory) override;
    [[nodiscard]] storage::FileResult<void> sync_directory(const std::string& directory) override;
    [[nodiscard]] storage::FileResult<std::uint64_t> free_bytes(const std::string& directory) override;
    [[nodiscard]] std::uint64_t owner() const override { return wrapped_.owner(); }
    [[nodiscard]] std::uint32_t entropy() override { return wrapped_.entropy(); }

private:
    class Handle;
    [[nodiscard]] int injected_error(const std::string& operation, const std::string& path);
    [[nodiscard]] bool is_unreadable(const std::string& path, std::uint64_t offset, std::size_t bytes);
    void wait_if_sync_hangs(const std::string& path);

    storage::FileSystem& wrapped_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Fault> faults_;
    std::vector<std::pair<std::string, std::uint64_t>> unreadable_blocks_;
    std::size_t struck_{0};
    std::string counting_;
    std::size_t counted_{0};
    std::size_t write_limit_{0};
    std::string hanging_part_;
    bool hang_{false};
    std::size_t hanging_{0};
};

}  // namespace conductor::test
