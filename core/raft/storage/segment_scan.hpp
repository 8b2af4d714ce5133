// Finds the records in the bytes of a segment. A bad record at the end is a torn write and is discarded. If a
// later record shows that it was durable, it is reported as corruption instead. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/raft/storage/record.hpp"
#include "core/raft/storage/segment_name.hpp"
#include "core/raft/storage/snapshot_body.hpp"

namespace conductor::storage {

/// The index keeps this much of each entry's data, which is what the state machine needs at a start. The number
/// is part of the index's format: after a change, the next start reads the prefixes from the segments once.
inline constexpr std::size_t indexed_data_bytes = 552;

struct LocatedRecord {
    RecordHeader header;
    std::uint64_t offset{0};
    bool body_good{true};
    std::optional<SnapshotBody> snapshot{};  ///< of a snapshot record whose head could be read
    Bytes data_prefix{};                     ///< data_prefix_bytes() of verified data, or empty if unknown
};

/// 0 unless the record is an intact entry.
[[nodiscard]] std::size_t data_prefix_bytes(const LocatedRecord& record);

/// A sealed segment has a successor, so all of it was durable.
enum class SegmentRole : std::uint8_t { sealed, tail };

struct SegmentScan {
    bool header_good{false};
    std::vector<LocatedRecord> records;  ///< in order, all with intact headers
    std::uint64_t end{0};                ///< where the next batch goes
    /// Set if corruption extends to the last flush: the log reached at least this index.
    std::optional<LogIndex> lost_up_to;
    std::vector<std::uint64_t> leftovers;  ///< headers of a torn batch; erase them before the next append
};

[[nodiscard]] SegmentScan scan_segment(ByteSpan bytes, const SegmentName& name, SegmentRole role);

/// The metadata in a snapshot record, if its checksum is valid.
[[nodiscard]] std::optional<SnapshotBody> snapshot_of(const RecordHeader& header, ByteSpan body);

}  // namespace conductor::storage
