#include "core/plugin/isolation/init_process.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

#include "core/plugin/isolation/process.hpp"
#include "core/plugin/process/descendants.hpp"

namespace conductor::plugin::isolation {
namespace {

/// Returns the status of `child`, or that of a killed process after `end_signal`.
int reap_until_end_of(pid_t child) {
    sigset_t awaited;
    ::sigemptyset(&awaited);
    ::sigaddset(&awaited, SIGCHLD);
    ::sigaddset(&awaited, end_signal);
    for (bool told_to_end = false; !told_to_end;) {
        told_to_end = ::sigwaitinfo(&awaited, nullptr) == end_signal;
        if (const auto status = reap_ended(child).status) return *status;
    }
    ::kill(child, SIGKILL);
    return W_EXITCODE(0, SIGKILL);
}

[[noreturn]] void exit_as(int status) {
    if (WIFSIGNALED(status)) {
        ::prctl(PR_SET_DUMPABLE, 0);  // its core file would replace that of the plugin
        ::signal(WTERMSIG(status), SIG_DFL);
        sigset_t fatal;
        ::sigemptyset(&fatal);
        ::sigaddset(&fatal, WTERMSIG(status));
        ::sigprocmask(SIG_UNBLOCK, &fatal, nullptr);
        ::raise(WTERMSIG(status));
    }
    ::_exit(WEXITSTATUS(status));
}

}  // namespace

void fork_below_init(char* name) {
    const pid_t child = fork_below_reaper(end_signal);
    if (child == 0) return;
    if (child < 0) {
        std::perror("fork");
        ::_exit(1);
    }
    std::strncpy(name, "conductor-init", child_name.size());
    ::prctl(PR_SET_NAME, name);
    for (const int fd : {channel_fd, library_fd}) ::close(fd);
    const int status = reap_until_end_of(child);
    end_descendants();
    exit_as(status);
}

}  // namespace conductor::plugin::isolation
