// Runs code that may hang, crash or exit in a child process, and returns its output and how it ended. If
// the caller has other threads, the code may take no lock but those of malloc and the loader. Blocks until the
// child and all processes that it has started have ended.
#pragma once

#include <chrono>
#include <functional>
#include <string>

namespace conductor::plugin {

struct ChildResult {
    std::string written;  ///< at most 4 MiB
    std::string failure;  ///< how it ended, for a person; empty: it returned
    std::size_t left{0};  ///< processes that it had started and that still ran when it ended
};

/// Runs `work` in a fork of this process, with the end of a pipe to write to. Killed after `limit`, or when it
/// has more than 256 descendants.
[[nodiscard]] ChildResult in_child(const std::function<void(int out)>& work, std::chrono::milliseconds limit);

/// Stops early if the reader closes the pipe.
void write_all(int fd, const std::string& text);

}  // namespace conductor::plugin
