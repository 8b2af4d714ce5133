#include "core/daemon/shortage_watch.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include "core/lib/resources/resources.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

void ShortageWatch::watch() {
    look();
    // The kernel gives orphans to the main thread. Each other thread waits for its own children.
    while (::getpid() == 1 && ::waitpid(-1, nullptr, WNOHANG | __WNOTHREAD) > 0) {
    }
    timer_.expires_after(std::chrono::seconds{1});
    timer_.async_wait([this](const auto& error) {
        if (!error) watch();
    });
}

const std::string& ShortageWatch::look() {
    std::string found = has_free_tasks(1) ? "" : "tasks";
    if (!keep_spare_descriptors()) found += found.empty() ? "descriptors" : " and descriptors";
    if (!found.empty() && found != exhausted_)
        logging::error("a limit of the process is exhausted", {{"limit", found}, {"event", "limit_exhausted"}});
    exhausted_ = std::move(found);
    return exhausted_;
}

}  // namespace conductor::daemon
