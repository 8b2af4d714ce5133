// The body of a snapshot record: metadata, followed by the state (docs/formats/segment.md). Pure.
#pragma once

#include <optional>

#include "core/lib/base/bytes.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::storage {

struct SnapshotBody {
    consensus::SnapshotMark mark;  ///< without `last`, which the record's header holds
    bool discard_log{false};
};

/// Encodes the metadata.
[[nodiscard]] Bytes encode_snapshot_head(const consensus::SnapshotMark& mark, bool discard_log);
/// Empty if the bytes are malformed.
[[nodiscard]] std::optional<SnapshotBody> decode_snapshot_head(ByteSpan head, consensus::Position last);

}  // namespace conductor::storage
