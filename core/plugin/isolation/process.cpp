#include "core/plugin/isolation/process.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstring>

#include "core/plugin/isolation/init_process.hpp"
#include "core/plugin/isolation/private_libraries.hpp"
#include "core/plugin/process/withheld_variables.hpp"

namespace conductor::plugin::isolation {
namespace {

std::vector<char*> child_environment(const Launch& launch, std::optional<std::string>& preload) {
    std::vector<char*> out;
    if (preload) out.push_back(preload->data());
    for (char** variable = environ; *variable != nullptr; ++variable) {
        const std::string name{*variable, std::strcspn(*variable, "=")};
        if (preload && preload->starts_with(name + '=')) continue;
        if (!is_withheld(name) && !launch.secret_variables.contains(name)) out.push_back(*variable);
    }
    out.push_back(nullptr);
    return out;
}

/// Both are -1 after a failure.
std::pair<OwnedFd, OwnedFd> socket_pair() {
    std::array ends{-1, -1};
    (void)::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data());
    return {OwnedFd{ends[0]}, OwnedFd{ends[1]}};
}

/// The descriptors become the child's 1, 2, and so on. Returns an error number. Unlike fork(), this copies no
/// page tables, so it does not stall the commits.
int spawn(pid_t& pid, const Launch& launch, std::initializer_list<int> inherited) {
    std::vector<OwnedFd> sources;  // above every target, so that none is overwritten before its use
    for (const int fd : inherited)
        if (sources.emplace_back(::fcntl(fd, F_DUPFD_CLOEXEC, library_fd + 1)).get() < 0) return EMFILE;
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    int next = STDOUT_FILENO;
    for (const auto& source : sources) ::posix_spawn_file_actions_adddup2(&actions, source.get(), next++);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, next);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/", O_PATH, 0);  // a root may lack /dev/null
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t all;
    ::sigfillset(&all);
    ::posix_spawnattr_setsigmask(&attributes, &all);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    std::string name{child_name};
    auto library = launch.library->original.string();
    std::string bundled{"bundled"};
    const std::array<char*, 4> arguments{name.data(), library.data(), launch.bundled ? bundled.data() : nullptr,
                                         nullptr};
    auto preload = preload_of_replaced_libraries();
    const int error = ::posix_spawn(&pid, launch.program.c_str(), &actions, &attributes, arguments.data(),
                                    child_environment(launch, preload).data());
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    return error;
}

}  // namespace

Result<Process, ErrorText> Process::start(const Launch& launch) {
    auto [channel, its_channel] = socket_pair();
    auto [output, its_output] = socket_pair();
    Process process;
    const int error = spawn(process.pid_, launch,
                            {its_output.get(), its_output.get(), its_channel.get(), launch.library->fd.get()});
    if (error != 0) return ErrorText{"cannot be started: " + std::generic_category().message(error)};
    process.channel_ = std::move(channel);
    process.output_ = std::move(output);
    return process;
}

bool Process::has_ended() const {
    siginfo_t info{};
    return ::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
}

std::string Process::end() const {
    ::kill(pid_, end_signal);
    ::kill(pid_, SIGCONT);
    siginfo_t ignored{};
    while (::waitid(P_PID, static_cast<id_t>(pid_), &ignored, WEXITED | WNOWAIT) != 0 && errno == EINTR) {
    }
    ::kill(-pid_, SIGKILL);  // in case someone has killed conductor-init
    int status = 0;
    ::waitpid(pid_, &status, 0);
    if (!WIFSIGNALED(status)) return "exited with code " + std::to_string(WEXITSTATUS(status));
    const char* name = ::sigabbrev_np(WTERMSIG(status));
    return "died of SIG" + (name == nullptr ? std::to_string(WTERMSIG(status)) : name);
}

}  // namespace conductor::plugin::isolation
