// A segment as it is written: a header block, then batches, each on 4 KiB of its own and flushed before the
// next begins, so that no acknowledged sector is ever written again (docs/formats/segment.md). Reading it
// after a crash is segment_scan. Owned by the disk thread.
#pragma once

#include <memory>
#include <vector>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/format.hpp"
#include "core/raft/storage/segment_name.hpp"

namespace conductor::storage {

/// Batches start at multiples of this, and the header takes as much.
inline constexpr std::uint64_t block_bytes = 4096;

using HeaderBlock = std::array<std::uint8_t, block_bytes>;
[[nodiscard]] HeaderBlock encode_segment_header(const SegmentName& name);
/// Whether these bytes, the file's first ones, are the header of `name` as we write it.
[[nodiscard]] bool is_segment_header(ByteSpan bytes, const SegmentName& name);
[[nodiscard]] Preamble segment_preamble(ByteSpan bytes);

class SegmentFile {
public:
    struct Place {
        std::uint64_t end{block_bytes};  ///< where the next batch goes
        std::uint64_t capacity{0};       ///< of the file; a batch that does not fit goes elsewhere
        bool header_due{true};           ///< it goes out with the first batch
    };

    SegmentFile(const SegmentName& name, std::unique_ptr<File> file, Place place)
        : name_{name}, file_{std::move(file)}, place_{place} {}

    [[nodiscard]] const SegmentName& name() const noexcept { return name_; }
    [[nodiscard]] std::uint64_t end() const noexcept { return place_.end; }
    [[nodiscard]] std::uint64_t room() const noexcept {
        return place_.capacity > place_.end ? place_.capacity - place_.end : 0;
    }
    [[nodiscard]] const std::string& path() const { return file_->path(); }

    /// Writes `records` as one batch with one call and one flush. Returns the bytes written.
    [[nodiscard]] FileResult<std::uint64_t> append(std::vector<ByteSpan> records);
    /// Writes the header again, as it is, and flushes: changes nothing, and shows whether the disk works.
    [[nodiscard]] FileResult<void> touch();

private:
    SegmentName name_;
    std::unique_ptr<File> file_;
    Place place_;
};

}  // namespace conductor::storage
