// Keeps the log within its volume (docs/design/storage.md#small-volumes). The capacity of a volume is its free
// space plus the size of the log's own files. The log leaves an eighth of it unused.
#pragma once

#include <cstdint>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/log_store.hpp"

namespace conductor::storage {

struct VolumeFit {
    StoreOptions options;       ///< with smaller segments and fewer spares if the volume is small
    std::uint64_t capacity{0};  ///< 0 if unknown
    std::uint64_t wanted{0};    ///< the size that the configured retention can reach
    bool too_small{false};
};

/// Measures the volume of `options.directory`, which need not exist yet. Changes nothing.
[[nodiscard]] VolumeFit fit_to_volume(FileSystem& files, const StoreOptions& options);

/// The size above which the segments in use must be compacted. It leaves room for four more files of
/// `file_bytes`: two spares, the next segment and a snapshot.
[[nodiscard]] std::uint64_t log_limit(std::uint64_t capacity, std::uint64_t file_bytes);

}  // namespace conductor::storage
