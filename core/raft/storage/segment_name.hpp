// The file names in `segments/`. A segment's name has its id and the log index at its creation, so recovery
// does not depend on the segment's header. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/ordinal.hpp"
#include "core/raft/storage/record.hpp"

namespace conductor::storage {

/// The upper 32 bits count the segments. The lower 32 are random, so that a command cannot contain bytes that
/// pass as a record of the segment that stores it.
[[nodiscard]] inline SegmentId next_segment_id(std::uint64_t ordinal, std::uint32_t random_bits) noexcept {
    return SegmentId{(ordinal << 32U) | random_bits};
}
[[nodiscard]] inline std::uint64_t ordinal_of(SegmentId id) noexcept {
    return id.value() >> 32U;
}

struct SegmentName {
    SegmentId id;
    LogIndex first;  ///< the next log index when the segment was created
    friend auto operator<=>(const SegmentName&, const SegmentName&) = default;
};

[[nodiscard]] std::string to_file_name(const SegmentName& name);
[[nodiscard]] std::optional<SegmentName> parse_segment_name(std::string_view file);
/// A recycled spare keeps its old id, so that the id is not reused.
[[nodiscard]] std::string spare_file_name(SegmentId id);
[[nodiscard]] std::optional<SegmentId> parse_spare_name(std::string_view file);
[[nodiscard]] std::string unfinished_file_name(SegmentId id);  ///< a spare that is not full of zeros yet
[[nodiscard]] bool is_unfinished_name(std::string_view file);

}  // namespace conductor::storage
