// The durable state of one member, in one locked directory: log entries, term and vote, and the newest
// snapshot. Data survives a crash once write() has returned, and reads return only data that was written.
// Segment files hold entries and snapshots, a two-slot file holds the vote, and LevelDB holds an index that can
// be rebuilt (docs/design/storage.md).
//
// Not thread-safe; the disk thread owns it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/consensus/types.hpp"
#include "core/raft/storage/store_error.hpp"
#include "core/raft/wire/entry.hpp"

namespace conductor::storage {

class FileSystem;

struct StoreOptions {
    std::string directory;  ///< `<raft.storage.dir>/<server id>`; created if missing
    std::uint64_t segment_bytes{64ULL << 20U};
    std::uint64_t retain_bytes{1ULL << 30U};  ///< limits the number of spares
    bool background_spares{true};             ///< false in tests and the simulator: no thread
    /// False if no commit waits, because a spare is filled with zeros, which doubles the writes.
    bool makes_spares{true};
};

/// A consensus::Write with encoded entries and the snapshot's state.
struct StoreWrite {
    std::optional<consensus::HardState> hard_state;
    std::optional<consensus::SnapshotMark> snapshot;
    Bytes snapshot_payload;
    bool discard_log{false};
    std::optional<LogIndex> truncate;  ///< index 1 also discards the snapshot
    std::vector<wire::EncodedEntry> entries;
};

struct StoreStats {
    std::uint64_t flushes{0};
    std::uint64_t bytes_written{0};
    std::uint64_t bytes_on_disk{0};  ///< of segment files, spares included
    std::uint64_t segments{0};
    std::optional<std::uint64_t> free_bytes{};  ///< on the volume; empty if the directory is closed
    std::uint64_t spares{0};                    ///< segment files ready for use
    std::uint64_t spare_failures{0};  ///< failures to create a spare or write the index, as on a full disk
};

class LogStore {
public:
    /// Locks the directory and recovers the log. A foreign or newer directory is left unchanged.
    [[nodiscard]] static Result<std::unique_ptr<LogStore>, StoreError> open(FileSystem& files,
                                                                            StoreOptions options);
    virtual ~LogStore() = default;

    /// The state that open() found. Later writes do not update it.
    [[nodiscard]] virtual const consensus::StoredState& recovered() const = 0;
    /// The state in the newest snapshot; empty if there is no snapshot or it has no bytes. A corrupt snapshot
    /// is repaired from the log if possible. Otherwise the errors are those of read().
    [[nodiscard]] virtual Result<Bytes, StoreError> snapshot_payload() = 0;

    /// Makes the batch durable, in order, with one flush; a hard state adds two. After an error the batch may
    /// or may not be on disk: the caller must not acknowledge it, and all later writes fail.
    [[nodiscard]] virtual Result<void, StoreError> write(std::span<const StoreWrite> batch) = 0;
    /// Call this after a write was acknowledged. It frees the page cache of large records, so that the next
    /// write reuses those pages (docs/design/storage.md#page-cache).
    virtual void trim_page_cache() {}

    /// Reads an entry and verifies checksums, index and term. `index` must be in the log. Fails with
    /// `corrupt_record`, also for a read error of the disk, or with `not_now`.
    [[nodiscard]] virtual Result<consensus::Entry, StoreError> read(LogIndex index) = 0;
    /// At most the first `bytes` of the entry's data.
    [[nodiscard]] virtual Result<Bytes, StoreError> read_data_prefix(LogIndex index, std::size_t bytes) = 0;

    /// Call this after 1 s without a write. It appends a seal that marks the last batch as durable, and does
    /// the maintenance that must not delay commits.
    [[nodiscard]] virtual Result<void, StoreError> idle() = 0;
    /// A small flushed write that changes no data. Its duration shows whether a stall is over.
    [[nodiscard]] virtual Result<void, StoreError> probe() = 0;
    /// Also measures the free space, with a system call.
    [[nodiscard]] virtual StoreStats stats() const = 0;
    /// The volume is nearly full if the log still has entries below this index: a snapshot should drop them.
    [[nodiscard]] virtual LogIndex compact_below() const { return {}; }
};

}  // namespace conductor::storage
