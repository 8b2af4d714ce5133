// Writes a segment: a header block, then batches. Each batch starts on a 4 KiB boundary and is flushed before
// the next, so no acknowledged sector is written twice (docs/formats/segment.md). Disk thread.
#pragma once

#include <memory>
#include <vector>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/format.hpp"
#include "core/raft/storage/segment_name.hpp"

namespace conductor::storage {

/// The alignment of batches and the size of the header.
inline constexpr std::uint64_t block_bytes = 4096;
inline constexpr FileMagic segment_magic{'C', 'N', 'D', 'S', 'E', 'G', 'M', '\n'};

/// Whether `bytes` start with the intact header of `name`.
[[nodiscard]] bool is_segment_header(ByteSpan bytes, const SegmentName& name);

class SegmentFile {
public:
    struct Place {
        std::uint64_t end{block_bytes};  ///< where the next batch goes
        std::uint64_t capacity{0};       ///< file size
        bool header_due{true};           ///< the header is written with the first batch
    };

    SegmentFile(const SegmentName& name, std::unique_ptr<File> file, Place place)
        : name_{name}, file_{std::move(file)}, place_{place} {}

    [[nodiscard]] const SegmentName& name() const noexcept { return name_; }
    [[nodiscard]] std::uint64_t end() const noexcept { return place_.end; }
    [[nodiscard]] std::uint64_t room() const noexcept {
        return place_.capacity > place_.end ? place_.capacity - place_.end : 0;
    }

    /// Writes `records` as one batch with one call and one flush. Returns the bytes written.
    [[nodiscard]] FileResult<std::uint64_t> append(std::vector<ByteSpan> records);
    /// Rewrites and flushes the header. Also serves as a probe of the disk.
    [[nodiscard]] FileResult<void> rewrite_header();
    void evict(std::uint64_t offset, std::uint64_t bytes) { file_->evict(offset, bytes); }

private:
    SegmentName name_;
    std::unique_ptr<File> file_;
    Place place_;
};

}  // namespace conductor::storage
