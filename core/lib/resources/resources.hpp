// The process's limits of descriptors and of tasks (docs/design/load.md#exhausted-limits). Any thread.
#pragma once

#include <cerrno>
#include <chrono>
#include <cstddef>

namespace conductor {

/// Raises the soft limit, as Go's runtime does, and returns it.
std::size_t allow_more_descriptors();

/// Holds spare descriptors open, if there is room for twice as many. Returns false while it has none because
/// they were needed. Only the daemon calls this.
bool keep_spare_descriptors();

/// If `error` says that no descriptor is left, closes the spare ones and returns true: the caller should try
/// once more.
bool free_spare_descriptors(int error);

/// Calls `open`, which returns a descriptor or -1, and calls it again after free_spare_descriptors().
template <class Open>
[[nodiscard]] int open_or_use_spare(Open open) {
    const int descriptor = open();
    return descriptor < 0 && free_spare_descriptors(errno) ? open() : descriptor;
}

/// Whether `count` further threads can run at once. It tries, because several limits apply: that of the user,
/// and those of all control groups above the process. It does not wait for the threads.
[[nodiscard]] bool has_free_tasks(std::size_t count);
/// Whether a call of has_free_tasks() has failed since that time.
[[nodiscard]] bool tasks_ran_out_since(std::chrono::steady_clock::time_point time);

}  // namespace conductor
