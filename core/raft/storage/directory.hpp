// Checks that a member's data directory belongs to conductord, and locks it against other processes.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::storage {

/// op-conductor's store, which raft/takeover converts.
inline constexpr const char* go_log_file = "raft-log.db";
inline constexpr const char* go_vote_file = "raft-stable.db";
/// Those that Base's branches offer as raft.storage.backend and raft.backend.
inline constexpr std::array<const char*, 5> other_go_stores{"raft-wal", "mdb", "pebble", "badger", "leveldb"};
/// Holds conductord's files during such a conversion.
inline constexpr const char* conversion_folder = "conversion";

/// Fails with `foreign` if the directory has only op-conductor's files, if op-conductor ran there after
/// conductord, or if a conversion is unfinished. Changes nothing.
[[nodiscard]] Result<void, StoreError> refuse_foreign(FileSystem& files, const std::string& directory);

/// Creates the directory and locks it for the lifetime of the returned file. The error `locked` names the
/// process that holds the lock.
[[nodiscard]] Result<std::unique_ptr<File>, StoreError> lock_directory(FileSystem& files,
                                                                       const std::string& directory);
/// True if the lock file names this process as the holder.
[[nodiscard]] bool lock_names_this_process(FileSystem& files, const std::string& directory);

/// Writes the process id into the lock file, for the error message of a second process.
[[nodiscard]] Result<void, StoreError> write_pid(File& lock, std::uint64_t owner);

}  // namespace conductor::storage
