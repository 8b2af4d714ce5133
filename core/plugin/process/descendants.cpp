#include "core/plugin/process/descendants.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

namespace conductor::plugin {

std::vector<pid_t> descendants_of(pid_t ancestor, std::size_t most) {
    std::vector<pid_t> found;
    const auto add_children = [&](pid_t parent) {
        std::error_code error;
        for (std::filesystem::directory_iterator thread{"/proc/" + std::to_string(parent) + "/task", error},
             end;
             !error && thread != end; thread.increment(error)) {
            std::ifstream children{thread->path() / "children"};
            for (pid_t child = 0; found.size() < most && children >> child;) found.push_back(child);
        }
    };
    add_children(ancestor);
    for (std::size_t next = 0; next < found.size() && found.size() < most; ++next) add_children(found[next]);
    return found;
}

pid_t fork_below_reaper(int signal) {
    ::prctl(PR_SET_PDEATHSIG, signal);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    ::signal(SIGCHLD, SIG_DFL);
    const pid_t child = ::fork();
    if (child == 0) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    return child;
}

Reaped reap_ended(pid_t awaited) {
    Reaped out;
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG | __WALL)) > 0)
        if (ended == awaited) out.status = status;
    out.none_left = ended < 0;
    return out;
}

void end_descendants() {
    using namespace std::chrono_literals;
    const auto until = std::chrono::steady_clock::now() + 2s;
    while (!reap_ended().none_left && std::chrono::steady_clock::now() < until) {
        for (const auto pid : descendants_of(::getpid(), SIZE_MAX)) ::kill(pid, SIGKILL);
        std::this_thread::sleep_for(1ms);
    }
}

}  // namespace conductor::plugin
