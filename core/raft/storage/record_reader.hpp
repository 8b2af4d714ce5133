// Reads records from segments and verifies their checksums and identity. Keeps up to 8 files open. Disk thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/record.hpp"
#include "core/raft/storage/segment_name.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

/// The location of a record and the header fields to expect there.
struct RecordPlace {
    SegmentName segment;
    std::uint64_t offset{0};
    RecordKind kind{};
    consensus::Position position;
    std::uint32_t body_bytes{0};
};

struct StoredRecord {
    RecordHeader header;
    Bytes body;  ///< only the first bytes after read_prefix()
};

class RecordReader {
public:
    RecordReader(FileSystem& files, std::string directory) : files_{files}, directory_{std::move(directory)} {}

    /// Fails with `corrupt_record`, also for a read error of the disk, or with `not_now`.
    [[nodiscard]] Result<StoredRecord, StoreError> read(const RecordPlace& place);
    /// Reads and verifies at most prefix_bytes of the body.
    [[nodiscard]] Result<StoredRecord, StoreError> read_prefix(const RecordPlace& place);
    /// Reads `body_bytes` of the body and verifies only the header.
    [[nodiscard]] Result<StoredRecord, StoreError> fetch(const RecordPlace& place, std::size_t body_bytes);
    void forget(SegmentId segment);
    [[nodiscard]] std::string path_of(const SegmentName& segment) const {
        return directory_ + "/" + to_file_name(segment);
    }

private:
    struct OpenSegment {
        SegmentId id;
        std::unique_ptr<File> file;
    };
    [[nodiscard]] FileResult<File*> open(const SegmentName& segment);

    FileSystem& files_;
    std::string directory_;
    std::vector<OpenSegment> open_;  // most recently used last
};

}  // namespace conductor::storage
