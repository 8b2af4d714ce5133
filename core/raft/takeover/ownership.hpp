// Which program owns a member's directory, and the steps that change it
// (docs/formats/takeover.md#conversion). One file decides. While raft-log.db is a database, op-conductor's
// store counts, and the folder `conversion` is waste. While it is a notice, conductord's files count, inside or
// outside of that folder, and op-conductor's are waste. So a single rename completes either direction. Blocks;
// throws as failure.hpp says.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/raft/takeover/takeover.hpp"

namespace conductor::takeover {

inline constexpr const char* snapshots_folder = "snapshots";
/// Where a file grows until it replaces one of op-conductor's.
inline constexpr const char* draft_file = "raft-next.tmp";

[[nodiscard]] std::string path_in(const std::string& directory, std::string_view name);
/// Empty if the directory does not exist.
[[nodiscard]] std::vector<std::string> names_in(FileSystem& files, const std::string& directory);
void write_flushed(FileSystem& files, const std::string& path, ByteSpan content);
/// Moves these files and folders, as far as they exist, and flushes that. A repeat completes an interrupted
/// call.
void move_all(FileSystem& files, const std::vector<std::string>& names, const std::string& from,
              const std::string& to);
/// Does nothing if there is no such file or folder.
void remove_tree(FileSystem& files, const std::string& path);

/// Renames the draft, after all that the directory holds is on disk.
void commit_draft(FileSystem& files, const std::string& directory, const char* name);
/// Atomically replaces that file by a text on which op-conductor fails to start.
void put_notice(FileSystem& files, const std::string& directory, const char* name);
/// Puts the owner's files in their places, and deletes the waste. The caller holds the directory's lock.
void tidy(FileSystem& files, const std::string& directory);
/// Runs `work`, which writes about `bytes`, and tidies afterwards, also after a failure.
void convert(FileSystem& files, const std::string& directory, std::uint64_t bytes,
             const std::function<void()>& work);

}  // namespace conductor::takeover
