// Measures a plugin's process together with everything that it has started, and compares that with the limits
// (docs/plugins.md#isolation). A limit of the kernel would only make the plugin's calls fail, and would count
// address space that is never used. Reads /proc. One thread.
#pragma once

#include <sys/types.h>

#include <string>

#include "core/plugin/isolation/process.hpp"

namespace conductor::plugin::isolation {

/// With fewer free tasks than this, the programs of a check may fail.
inline constexpr std::size_t tasks_of_a_script = 8;

struct Usage {
    std::string excess{};  ///< the limit that is passed, such as `used more than 256 MiB of memory`
    bool held{false};      ///< a debugger has stopped it, or the kernel writes its core file
};

class UsageMeter {
public:
    /// `init` is the parent of the plugin's process.
    UsageMeter(pid_t init, const Launch& launch);

    [[nodiscard]] Usage measure();

private:
    pid_t init_;
    const Launch& launch_;
    std::size_t tasks_before_{0};
    bool was_too_large_{false};
};

}  // namespace conductor::plugin::isolation
