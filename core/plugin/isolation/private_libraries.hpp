// The libraries that the daemon's package brings along, such as its C++ library. A package of another release
// replaces or deletes them, but a plugin's process runs the executable of this daemon, and needs these very
// files. So the daemon holds them open, and has them preloaded once their paths lead elsewhere.
#pragma once

#include <optional>
#include <string>

namespace conductor::plugin::isolation {

/// Call it once, before the process starts a thread.
void hold_private_libraries();

/// The entry `LD_PRELOAD=…` for the environment of a plugin's process. Empty while all files are in place. Any
/// thread.
[[nodiscard]] std::optional<std::string> preload_of_replaced_libraries();

/// In a plugin's process, before it starts a thread: the programs that the plugin starts must not inherit that.
void restore_preload();

}  // namespace conductor::plugin::isolation
