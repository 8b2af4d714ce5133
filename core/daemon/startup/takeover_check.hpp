// Foresees whether this process could take over op-conductor's directory (docs/migration.md). It takes no lock
// and changes nothing, so op-conductor may still run. Blocks on the disk.
#pragma once

#include <string>
#include <vector>

#include "core/raft/storage/log_store.hpp"

namespace conductor::daemon {

/// A file of op-conductor that this process could not read, lock or delete, with the remedy. Empty if there is
/// none.
[[nodiscard]] std::string takeover_permission_problem(const std::string& directory,
                                                      bool sees_read_only = false);
/// For `--check-config`: returns what would refuse the start, and prints what a start would do.
[[nodiscard]] std::vector<std::string> foresee_takeover(const storage::StoreOptions& options, bool as_service);

}  // namespace conductor::daemon
