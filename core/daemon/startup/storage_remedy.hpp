// What an operator must do if the daemon may not write to its data directory. Blocks on the disk; any thread.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace conductor::daemon {

/// The advice if the file system of `directory` is itself read-only, as after an I/O error. Empty if only this
/// process's mount of it is, as in systemd's sandbox, or if that is unknown. `directory` need not exist.
[[nodiscard]] std::optional<std::string> read_only_volume_advice(const std::filesystem::path& directory);

}  // namespace conductor::daemon
