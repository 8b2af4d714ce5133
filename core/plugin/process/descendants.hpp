// The processes that a process has started, directly or not. A subreaper adopts the orphans among them, so none
// escapes by a double fork or by setsid(). Reads /proc. Any thread.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <vector>

namespace conductor::plugin {

/// Parents come before their children, and zombies count. The search stops when it has found `most`.
[[nodiscard]] std::vector<pid_t> descendants_of(pid_t ancestor, std::size_t most);

/// Makes this process a subreaper that gets `signal` when its parent ends, and forks as fork() does. The child
/// is killed when this process ends.
[[nodiscard]] pid_t fork_below_reaper(int signal);

struct Reaped {
    std::optional<int> status;  ///< of the awaited child, if it has ended
    bool none_left{false};
};
/// Reaps the children and orphans that have ended, and does not wait.
Reaped reap_ended(pid_t awaited = 0);

/// Kills and reaps all descendants of this process, which should be a subreaper. It gives up after 2 s, because
/// a process may hang in the kernel or belong to another user.
void end_descendants();

}  // namespace conductor::plugin
