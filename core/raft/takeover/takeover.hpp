// Converts a member's directory between op-conductor's BoltDB files and conductord's store, so that either
// program continues as the same member (docs/formats/takeover.md). After a crash at any point exactly one
// store counts. Every call blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/raft/storage/log_store.hpp"
#include "core/raft/takeover/failure.hpp"

namespace conductor::takeover {

enum class Owner : std::uint8_t {
    op_conductor,  ///< it holds op-conductor's BoltDB store, and no other
    conductord,    ///< it has the notice in place of op-conductor's log
    unmarked,      ///< any other directory, or none; LogStore::open() judges it
};

[[nodiscard]] Result<Owner, StoreError> owner_of(FileSystem& files, const std::string& directory);
/// Fails with `locked` while an op-conductor uses its store there. Changes nothing.
[[nodiscard]] Result<void, StoreError> check_op_conductor_stopped(FileSystem& files,
                                                                  const std::string& directory);
/// Fails with `no_space`, and names the bytes, unless the volume has that many.
[[nodiscard]] Result<void, StoreError> check_space(FileSystem& files, const std::string& directory,
                                                   std::uint64_t bytes);
/// The free space that take_over() needs. It takes no lock, so a running op-conductor's files may look damaged.
[[nodiscard]] Result<std::uint64_t, StoreError> space_to_take_over(FileSystem& files,
                                                                   const storage::StoreOptions& options);

/// Deletes the waste of an interrupted conversion, and puts the owner's files in their places.
[[nodiscard]] Result<void, StoreError> finish_conversion(FileSystem& files, const std::string& directory);

/// Puts a notice in place of op-conductor's databases, which would otherwise start empty and vote a second
/// time. The caller has opened conductord's store in this directory.
[[nodiscard]] Result<void, StoreError> keep_op_conductor_out(FileSystem& files, const std::string& directory);

/// Gets the bytes of entries that are copied, and their total. If it returns false, the takeover fails.
using Progress = std::function<bool(std::uint64_t copied, std::uint64_t total)>;
/// Call it before LogStore::open(). Returns whether the directory was op-conductor's. A refusal leaves
/// op-conductor's files as they were.
[[nodiscard]] Result<bool, StoreError> take_over(FileSystem& files, const storage::StoreOptions& options,
                                                 const ServerId& member, const Progress& progress);

/// What op-conductor could not represent safely; empty if there is nothing.
[[nodiscard]] std::string why_not_revert(const consensus::StoredState& stored);
[[nodiscard]] std::uint64_t space_to_revert(storage::LogStore& store);
struct Reversion {
    std::string directory;
    std::string address;                   ///< the member's, for a vote that it has given to itself
    std::vector<std::string> own_files{};  ///< further names in the directory that go with conductord's store
};
/// `store` holds the directory's lock. It has no thread and is unchanged since it opened, and must not be used
/// afterwards. The caller has asked why_not_revert().
[[nodiscard]] Result<void, StoreError> revert(FileSystem& files, storage::LogStore& store,
                                              const Reversion& reversion);

}  // namespace conductor::takeover
