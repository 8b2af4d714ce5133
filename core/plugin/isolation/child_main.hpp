// A plugin's own process. It loads the library and runs its instances with the host that the daemon uses. Log
// lines and metrics go to the daemon, and HTTP requests go straight to their endpoints.
#pragma once

#include <span>

namespace conductor::plugin::isolation {

/// Serves the descriptors of process.hpp until the daemon ends. `arguments` are those of main().
[[noreturn]] void run_child(std::span<char*> arguments);

}  // namespace conductor::plugin::isolation
