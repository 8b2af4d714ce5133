// Recovers the log after a crash (docs/design/storage.md#recovery). list_segments() only reads, so that a
// rejected directory stays unchanged. recover() repairs torn writes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/consensus/types.hpp"
#include "core/raft/storage/file.hpp"
#include "core/raft/storage/leveldb_index.hpp"
#include "core/raft/storage/log_view.hpp"
#include "core/raft/storage/segment_file.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

/// A segment that is part of the log.
struct SegmentState {
    SegmentName name;
    std::uint64_t bytes{0};  ///< of the file
    LogIndex max_index;      ///< highest index in it that may be part of the log; 0 if none
};

/// The files in `segments/`, classified by name.
struct Inventory {
    std::vector<SegmentState> segments;  ///< oldest first
    std::vector<SegmentId> spares;
    std::vector<std::string> unfinished;
    std::uint64_t next_ordinal{1};
};

/// The first bytes of the entries' data, by segment and offset of the record.
using DataPrefixes = std::map<std::pair<SegmentId, std::uint64_t>, Bytes>;

struct Recovered {
    LogView view;
    std::vector<SegmentState> segments;
    SegmentTable tail_table;
    DataPrefixes data_prefixes;
    std::optional<SegmentFile::Place> tail;  ///< of the last segment, if there is one
};

/// Lists the files and rejects a newer format. A missing directory counts as empty.
[[nodiscard]] Result<Inventory, StoreError> list_segments(FileSystem& files, const std::string& directory);

/// Loads or scans each segment's table, erases a torn batch, and flushes the result. Fails with
/// `corrupt_record` if there is a gap between the snapshot and the log.
[[nodiscard]] Result<Recovered, StoreError> recover(FileSystem& files, const std::string& directory,
                                                    const Inventory& inventory, LeveldbIndex& index,
                                                    std::uint64_t segment_bytes);

}  // namespace conductor::storage
