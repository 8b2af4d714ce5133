// Starts a thread that the daemon needs for its start (docs/design/load.md#exhausted-limits). Any thread.
#pragma once

#include <chrono>
#include <system_error>
#include <thread>

namespace conductor {

/// Plugins already run while the log is opened. One that leaks tasks holds the last ones until its supervisor
/// ends it, so this waits up to 10 s for a free task. Then it throws as std::thread does.
template <class Work>
[[nodiscard]] std::thread start_needed_thread(const Work& work) {
    for (int tries = 1;; ++tries) {
        try {
            return std::thread{work};
        } catch (const std::system_error&) {
            if (tries == 500) throw;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
    }
}

}  // namespace conductor
