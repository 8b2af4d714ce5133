// One life of a plugin's process, as the daemon sees it: its start and its end. The daemon's own child is the
// process of init_process.hpp. That ends when the thread that has started it ends. Only that thread uses this
// class.
#pragma once

#include <sys/types.h>

#include <set>
#include <vector>

#include "core/plugin/loading/library_copy.hpp"

namespace conductor::plugin::isolation {

/// The daemon's executable is a plugin's process if this is its `argv[0]`. The library's path follows, and
/// for a bundled library one more word.
inline constexpr std::string_view child_name = "conductor-child";
/// Apart from the standard streams, the process inherits only these.
inline constexpr int channel_fd = 3;
inline constexpr int library_fd = 4;

inline constexpr std::size_t descriptor_limit = 512;

struct Launch {
    std::string program;
    SharedCopy library;
    std::set<std::string> secret_variables;  ///< are left out of its environment
    bool bundled{false};
    bool gates{false};  ///< it runs gates, and nothing else
};

class Process {
public:
    [[nodiscard]] static Result<Process, ErrorText> start(const Launch& launch);

    /// A socket for messages.
    [[nodiscard]] int channel() const { return channel_.get(); }
    /// Its standard output and standard error.
    [[nodiscard]] int output() const { return output_.get(); }

    [[nodiscard]] pid_t init() const { return pid_; }
    [[nodiscard]] bool has_ended() const;
    /// Kills it and the programs that it has started, waits for it, and tells how it has ended. Call once.
    [[nodiscard]] std::string end() const;

private:
    pid_t pid_{0};
    OwnedFd channel_;
    OwnedFd output_;
};

}  // namespace conductor::plugin::isolation
