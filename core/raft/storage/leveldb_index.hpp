// The record table of each complete segment and the first bytes of its entries, so that a start need not read
// the log (docs/formats/index.md). The index is only a cache: what is missing or damaged is read from the
// segment. Tables never change and segment ids are never reused, so a readable table is never stale. Not
// thread-safe.
#pragma once

#include <leveldb/db.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/storage/leveldb_env.hpp"
#include "core/raft/storage/segment_scan.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

/// The records of one segment, as scan_segment() would find them; snapshots without their marks.
using SegmentTable = std::vector<LocatedRecord>;

class LeveldbIndex {
public:
    /// Recreates the index if LevelDB cannot open it.
    [[nodiscard]] static Result<std::unique_ptr<LeveldbIndex>, StoreError> open(FileSystem& files,
                                                                                std::string directory);
    ~LeveldbIndex() { env_.run_background(); }  // LevelDB's destructor would wait for ever for scheduled work
    LeveldbIndex(const LeveldbIndex&) = delete;
    LeveldbIndex& operator=(const LeveldbIndex&) = delete;

    /// The records lack their data prefixes if those are damaged, or if a version before 0.12 wrote the table.
    [[nodiscard]] std::optional<SegmentTable> find(SegmentId segment);
    [[nodiscard]] Result<void, StoreError> put(SegmentId segment, const SegmentTable& table);
    /// The newest segment that has a readable table.
    [[nodiscard]] std::optional<SegmentId> newest() const;
    [[nodiscard]] Result<void, StoreError> forget(const std::vector<SegmentId>& segments);
    /// Forgets every table of a segment that is not in `present`.
    [[nodiscard]] Result<void, StoreError> keep_only(const std::vector<SegmentId>& present);
    /// Deletes all files and creates an empty index.
    [[nodiscard]] Result<void, StoreError> reset();

private:
    LeveldbIndex(FileSystem& files, std::string directory);
    [[nodiscard]] leveldb::Status open_database();
    [[nodiscard]] StoreError error_of(const leveldb::Status& status);
    [[nodiscard]] Result<void, StoreError> outcome(const leveldb::Status& status);

    FileSystem& files_;
    std::string directory_;
    LeveldbEnv env_{files_};
    std::unique_ptr<leveldb::DB> db_;
};

[[nodiscard]] std::string encode_table(const SegmentTable& table);
/// Empty if the table is damaged or belongs to another segment.
[[nodiscard]] std::optional<SegmentTable> decode_table(ByteSpan bytes, SegmentId segment);

}  // namespace conductor::storage
