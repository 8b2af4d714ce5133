#include "core/plugin/process/process_guard.hpp"

#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <atomic>
#include <cstdlib>

#include "core/plugin/process/crash_report.hpp"

namespace conductor::plugin {
namespace {

constexpr std::array watched{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTERM, SIGINT, SIGHUP, SIGPIPE};

struct Guard {
    std::array<struct sigaction, watched.size()> handlers{};
    int sentinel{-1};  ///< a low-numbered descriptor with a unique inode
    ino_t sentinel_inode{0};
    std::function<void(const std::string&)> warn;
};

// Never freed, because an abandoned worker may still read it.
std::atomic<const Guard*> guard{nullptr};

ino_t inode_of(int fd) {
    struct stat st{};
    return ::fstat(fd, &st) == 0 ? st.st_ino : 0;
}

std::string name_of_signal(int number) {
    const char* name = ::sigabbrev_np(number);
    return std::string{"SIG"} + (name == nullptr ? std::to_string(number) : name);
}

}  // namespace

void arm_process_guard(std::function<void(const std::string&)> warn) {
    auto* created = new Guard;
    for (std::size_t i = 0; i < watched.size(); ++i)
        (void)::sigaction(watched[i], nullptr, &created->handlers[i]);
    const auto* before = guard.load();
    created->sentinel = before != nullptr ? before->sentinel : ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    created->sentinel_inode = inode_of(created->sentinel);
    created->warn = std::move(warn);
    guard = created;
}

void verify_descriptors(const CrashLabel& label, const char* call_name) {
    const auto* armed = guard.load();
    if (armed == nullptr) return;
    if (armed->sentinel >= 0 && inode_of(armed->sentinel) != armed->sentinel_inode) {
        // Every worker notices the damage, so the plugin of this thread may not be the cause.
        const auto [suspect, suspect_call] = CrashScope::suspect(label, call_name);
        write_crash_report(*suspect, "closed descriptors of the daemon", suspect_call, "exiting");
        ::signal(SIGABRT, SIG_DFL);  // the report is already written
        std::abort();
    }
}

void restore_handlers(const CrashLabel& label, const char* call_name) {
    const auto* armed = guard.load();
    if (armed == nullptr || !armed->warn) return;
    for (std::size_t i = 0; i < watched.size(); ++i) {
        struct sigaction current{};
        if (::sigaction(watched[i], nullptr, &current) != 0) continue;
        if (current.sa_sigaction == armed->handlers[i].sa_sigaction) continue;
        ::sigaction(watched[i], &armed->handlers[i], nullptr);
        armed->warn(label.line() + "replaced the handler of " + name_of_signal(watched[i]) + " in " +
                    call_name + ", which is now restored");
    }
}

}  // namespace conductor::plugin
