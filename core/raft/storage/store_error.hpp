// The errors of the store, and their translation from failed file operations. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/raft/storage/file.hpp"

namespace conductor::storage {

enum class StoreErrc : std::uint8_t {
    corrupt_record = 1,  ///< wrong checksum or index; refetch the entry before campaigning
    not_now,             ///< a read lacked a descriptor or memory; retry
    no_space,            ///< ENOSPC or EDQUOT; the batch must not be acknowledged
    io,                  ///< any other error of a file operation or of LevelDB; fatal
    locked,              ///< another process holds the directory
    foreign,             ///< not this member's directory, or op-conductor ran there after conductord
    newer_format,        ///< written by a later version of this program; nothing was changed
    log_lost,            ///< segments with acknowledged entries are missing
    vote_lost,           ///< both vote slots are damaged, or there are segments without a vote file
    not_permitted,       ///< the directory cannot be made, read or written
};

struct StoreError {
    StoreErrc code{StoreErrc::io};
    std::string place;  ///< path of the file or directory
    std::string text;   ///< for the operator: the file, the cause and, if known, the remedy
};

/// no_space, not_permitted or io, by errno.
[[nodiscard]] StoreError store_error(const FileError& error);
/// Whether the process lacked descriptors or memory, so that a retry may succeed.
[[nodiscard]] bool is_transient(const FileError& error);
/// The store has lost data for good. The text asks the operator to replace the member.
[[nodiscard]] StoreError data_lost(StoreErrc code, const std::string& path, const std::string& cause);
[[nodiscard]] StoreError newer_format(const std::string& path);

}  // namespace conductor::storage
