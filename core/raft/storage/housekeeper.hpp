// Maintenance that must not delay commits: prepares and recycles spare segments, indexes complete segments, and
// removes surplus spares. It runs on its own thread or, in tests and the simulator, inside run_pending(). The
// disk thread calls the public methods.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/leveldb_index.hpp"
#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/segment_name.hpp"

namespace conductor::storage {

class Housekeeper {
public:
    /// A segment that the log no longer needs.
    struct Retired {
        SegmentName name;
        std::uint64_t bytes{0};
    };

    /// `spares` were found at the start. `next_ordinal` exceeds the ordinal of every existing file.
    Housekeeper(FileSystem& files, StoreOptions settings, std::unique_ptr<LeveldbIndex> index,
                std::vector<SegmentId> spares, std::uint64_t bytes_on_disk, std::uint64_t next_ordinal);
    ~Housekeeper();
    Housekeeper(const Housekeeper&) = delete;
    Housekeeper& operator=(const Housekeeper&) = delete;

    [[nodiscard]] SegmentId allocate_id();
    /// The path of an unused file of segment_bytes, if one is ready. The caller renames it.
    [[nodiscard]] std::optional<std::string> take_spare();
    void segment_created(std::uint64_t bytes);  ///< the caller created a file because no spare fitted
    /// While `now` is true, filling a spare pauses, for at most one second a piece.
    void set_log_writing(bool now);
    void sealed(SegmentId segment, SegmentTable table);
    void retire(std::vector<Retired> segments);
    /// Waits, for at most ten seconds, until each retired segment is a spare or is removed.
    void await_recycling();
    /// Does all pending work, unless the background thread does it.
    void run_pending();

    /// The first fatal error. A full disk, or a lack of descriptors or memory for a spare, is only counted.
    [[nodiscard]] std::optional<StoreError> failure() const;
    void add_to(StoreStats& stats) const;

private:
    struct Sealed {
        SegmentId segment;
        SegmentTable table;
    };

    void run();
    bool work_once();  // false: nothing was due
    void write_table(const Sealed& job);
    void index_failed(const StoreError& error);
    void recycle(const Retired& segment);
    void remove_surplus();
    [[nodiscard]] bool await_quiet_disk();
    [[nodiscard]] bool spare_due() const;  // with mutex_ held
    void make_spare();
    void fail(StoreError error);
    [[nodiscard]] std::string path_of(const std::string& name) const { return directory_ + "/" + name; }

    FileSystem& files_;
    const StoreOptions settings_;
    const std::string directory_{settings_.directory + "/segments"};
    // Used only by work_once(). Null after the disk was full.
    std::unique_ptr<LeveldbIndex> index_;

    mutable std::mutex mutex_;
    std::condition_variable due_;
    std::condition_variable recycled_;
    std::deque<Sealed> sealed_;
    std::deque<Retired> retired_;
    std::deque<SegmentId> spares_;  // ready, each of segment_bytes; oldest first
    std::uint64_t bytes_on_disk_;
    std::uint64_t next_ordinal_;
    std::uint64_t spare_failures_{0};
    bool spare_wanted_{true};  // false from a failure until the next segment starts
    bool log_writing_{false};
    bool stopping_{false};
    std::optional<StoreError> failure_;

    std::thread thread_;
};

}  // namespace conductor::storage
