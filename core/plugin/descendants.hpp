// The processes that a process has started, directly or not. A subreaper adopts the orphans among them, so none
// escapes by a double fork or by setsid(). Reads /proc. Any thread.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <vector>

namespace conductor::plugin {

/// Parents come before their children, and zombies count. The search stops when it has found `most`.
[[nodiscard]] std::vector<pid_t> descendants_of(pid_t ancestor, std::size_t most);

/// Kills and reaps all descendants of this process, which should be a subreaper. It gives up after 2 s, because
/// a process may hang in the kernel or belong to another user.
void end_descendants();

}  // namespace conductor::plugin
