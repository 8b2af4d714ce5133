// A plugin's own process. It loads the library and runs its instances with the host that the daemon uses. Log
// lines and metrics go to the daemon, and HTTP requests go straight to their endpoints.
#pragma once

#include <filesystem>

namespace conductor::plugin::isolation {

/// Serves the descriptors of process.hpp until the daemon ends. `file` is the origin of the library's copy.
[[noreturn]] void run_child(const std::filesystem::path& file);

}  // namespace conductor::plugin::isolation
