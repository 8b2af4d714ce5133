// `conductor-init`, the parent of a plugin's process. It runs no plugin code. It adopts and reaps the orphans
// of whatever the plugin starts, and kills them all when the plugin's process or the daemon has ended.
#pragma once

#include <csignal>

namespace conductor::plugin::isolation {

/// Tells it to end. Service managers and terminals do not send this signal.
inline constexpr int end_signal = SIGSTKFLT;

/// Forks, and returns only in the new process. The old one becomes `conductor-init`, and writes that over
/// `name`, which is its argv[0]. In the end it exits as the new process has. Call while all signals are blocked
/// and there is no other thread.
void fork_below_init(char* name);

}  // namespace conductor::plugin::isolation
