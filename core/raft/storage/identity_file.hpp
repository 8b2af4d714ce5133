// The file `identity`: to which member and cluster a data directory belongs (docs/formats/identity.md). The
// caller holds the directory's lock. Every call blocks.
#pragma once

#include <optional>
#include <string>

#include "core/lib/base/result.hpp"
#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/storage/file.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

/// No value if the directory has no such file: it is new, or version 0.1 wrote it. Fails with `foreign` if the
/// file names another member than `member`, or is damaged.
[[nodiscard]] Result<std::optional<consensus::Identity>, StoreError> read_identity(FileSystem& files,
                                                                                   const std::string& directory,
                                                                                   const ServerId& member);
/// Replaces the file atomically, and returns when it is on disk.
[[nodiscard]] Result<void, StoreError> write_identity(FileSystem& files, const std::string& directory,
                                                      const consensus::Identity& identity);

}  // namespace conductor::storage
