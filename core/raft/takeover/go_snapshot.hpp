// The snapshots of hashicorp/raft's file store (docs/formats/takeover.md#files). Blocks; throws as
// failure.hpp says.
#pragma once

#include <optional>
#include <string>

#include "core/raft/consensus/types.hpp"
#include "core/raft/takeover/failure.hpp"

namespace conductor::takeover {

struct Snapshot {
    consensus::SnapshotMark mark;
    Bytes payload;
};

/// The newest finished one in the member's directory. An older one is no substitute, because the log may no
/// longer reach down to it.
[[nodiscard]] std::optional<Snapshot> read_go_snapshot(FileSystem& files, const std::string& directory);
/// Flushes everything but `directory` itself.
void write_go_snapshot(FileSystem& files, const std::string& directory, const Snapshot& snapshot);

}  // namespace conductor::takeover
