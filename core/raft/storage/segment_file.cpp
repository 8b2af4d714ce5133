#include "core/raft/storage/segment_file.hpp"

#include "core/lib/base/check.hpp"
#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/little_endian.hpp"

namespace conductor::storage {

namespace {

using HeaderBlock = std::array<std::uint8_t, block_bytes>;
constexpr std::size_t preamble_crc_at = 32;
constexpr std::array<std::uint8_t, block_bytes> block_zeros{};

HeaderBlock encode_segment_header(const SegmentName& name) {
    HeaderBlock block{};
    put_preamble(block, segment_magic);
    put(block.data() + 16, name.id.value());
    put(block.data() + 24, name.first.value());
    put(block.data() + preamble_crc_at, crc32c(ByteSpan{block}.first(preamble_crc_at)));
    return block;
}

}  // namespace

bool is_segment_header(ByteSpan bytes, const SegmentName& name) {
    const auto expected = encode_segment_header(name);
    return as_text(bytes).starts_with(as_text(ByteSpan{expected}.first(preamble_crc_at + 4)));
}

FileResult<std::uint64_t> SegmentFile::append(std::vector<ByteSpan> records) {
    std::uint64_t bytes = 0;
    for (const auto piece : records) bytes += piece.size();
    const auto padded = aligned(bytes, block_bytes);
    // Pad to whole blocks, so that the kernel need not read the last page before writing it.
    if (padded > bytes) records.push_back(ByteSpan{block_zeros}.first(padded - bytes));

    auto offset = place_.end;
    auto written = padded;
    HeaderBlock header;  // outlives the write
    if (place_.header_due) {
        CONDUCTOR_CHECK(place_.end == block_bytes);
        header = encode_segment_header(name_);
        records.insert(records.begin(), ByteSpan{header});
        offset = 0;
        written += block_bytes;
    }
    if (const auto done = write_all(*file_, offset, records); !done) return done.error();
    if (const auto done = file_->sync(); !done) return done.error();
    place_.header_due = false;
    place_.end += padded;
    return written;
}

FileResult<void> SegmentFile::rewrite_header() {
    const auto header = encode_segment_header(name_);
    if (const auto done = write_all(*file_, 0, ByteSpan{header}); !done) return done.error();
    if (const auto done = file_->sync(); !done) return done.error();
    place_.header_due = false;
    return {};
}

}  // namespace conductor::storage
