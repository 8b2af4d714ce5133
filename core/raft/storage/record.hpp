// The encoding of a segment's records (docs/formats/segment.md): a header of 88 bytes, with checksums of itself
// and of the body that follows. LogView interprets the records. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/lib/base/bytes.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::storage {

enum class RecordKind : std::uint8_t {
    entry = 1,       ///< position, type; body: the entry as on the wire
    snapshot = 2,    ///< position of the last entry covered; body: snapshot_body
    truncation = 3,  ///< removes position.index and all later entries
    seal = 4,        ///< no body; like every record, it shows that earlier batches were durable
};

/// Segment ids are never reused, so old records in a recycled file are not valid.
using SegmentId = Ordinal<struct SegmentTag>;

struct RecordHeader {
    RecordKind kind{};
    consensus::EntryType type{};  ///< of an entry
    std::uint16_t data_at{0};     ///< where in the body the entry's data, or the snapshot's payload, starts
    SegmentId segment;
    std::uint64_t sequence{0};  ///< numbers all records of the store without gaps
    consensus::Position position;
    consensus::Position previous;    ///< last log entry before this record
    LogIndex durable;                ///< last log index at the flush before this batch
    std::uint64_t durable_bytes{0};  ///< flushed length of this segment at that time; a multiple of 8
    std::uint32_t body_bytes{0};
    std::uint32_t data_bytes{0};
    std::uint32_t prefix_crc{0};  ///< of the body's first prefix_bytes, or all of it
    std::uint32_t body_crc{0};
    friend bool operator==(const RecordHeader&, const RecordHeader&) = default;
};

inline constexpr std::size_t record_header_bytes = 88;
inline constexpr std::uint32_t record_magic = 0x43455243;  ///< "CREC", the first four bytes
/// This much of a body has its own checksum, so the start of a command can be verified without the rest.
inline constexpr std::size_t prefix_bytes = 1024;
inline constexpr std::size_t record_alignment = 8;
/// A longer body is a bug: the limits on messages are far lower.
inline constexpr std::uint64_t max_body_bytes = 1ULL << 31U;

using RecordHeaderBytes = std::array<std::uint8_t, record_header_bytes>;

[[nodiscard]] RecordHeaderBytes encode(const RecordHeader& header);
/// Empty if the bytes are damaged or are not a header of `segment`.
[[nodiscard]] std::optional<RecordHeader> decode_header(ByteSpan bytes, SegmentId segment);

[[nodiscard]] constexpr std::uint64_t aligned(std::uint64_t bytes, std::uint64_t to) noexcept {
    return (bytes + to - 1) / to * to;
}
/// Header, body and padding.
[[nodiscard]] constexpr std::uint64_t record_bytes(std::uint64_t body_bytes) noexcept {
    return record_header_bytes + aligned(body_bytes, record_alignment);
}

}  // namespace conductor::storage
