#include "core/plugin/process/child.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

#include "core/plugin/process/descendants.hpp"
#include "core/plugin/process/ordinary_signals.hpp"

namespace conductor::plugin {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t written_limit = std::size_t{4} << 20U;
constexpr int returned = 87;  // a library that calls exit() is unlikely to use this code
constexpr std::size_t most_descendants = 256;

/// The keeper writes this into memory that it shares with the caller.
struct Ending {
    enum class Cause { not_started, by_itself, hung, too_many, interrupted } cause;
    int status;
    std::size_t left;
};

std::string describe_exit(const Ending& ending, std::chrono::milliseconds limit) {
    using enum Ending::Cause;
    const int status = ending.status;
    if (ending.cause == not_started) return "cannot start a process";
    if (ending.cause == hung) return "hung: killed after " + std::to_string(limit.count() / 1000) + " s";
    if (ending.cause == too_many)
        return "had more than " + std::to_string(most_descendants) + " processes at once";
    if (ending.cause == interrupted) return "was interrupted";
    if (WIFSIGNALED(status)) {
        const char* name = ::sigabbrev_np(WTERMSIG(status));
        return std::string{"died of SIG"} + (name == nullptr ? std::to_string(WTERMSIG(status)) : name);
    }
    if (WEXITSTATUS(status) != returned)
        return "ended the process with code " + std::to_string(WEXITSTATUS(status));
    return {};
}

/// Waits 10 ms for one of the blocked `signals`. True if it is one that ends a program.
bool is_interrupted(const sigset_t& signals) {
    const timespec pause{0, 10'000'000};
    const int number = ::sigtimedwait(&signals, nullptr, &pause);
    return number > 0 && number != SIGCHLD;
}

/// Reaps `child` and the orphans that end before it.
Ending::Cause watch(pid_t child, int& status, Clock::time_point until, const sigset_t& signals) {
    using enum Ending::Cause;
    while (true) {
        if (const auto ended = reap_ended(child).status) {
            status = *ended;
            return by_itself;
        }
        if (Clock::now() >= until) return hung;
        if (descendants_of(::getpid(), most_descendants + 2).size() > most_descendants + 1) return too_many;
        if (is_interrupted(signals)) return interrupted;
    }
}

/// A process that was just killed needs a moment to end, so it gets up to 0.3 s.
std::size_t count_survivors() {
    for (int waited = 0; waited < 300; ++waited) {
        if (reap_ended().none_left || descendants_of(::getpid(), most_descendants).size() == most_descendants)
            break;
        ::usleep(1000);
    }
    return descendants_of(::getpid(), SIZE_MAX).size();
}

/// The keeper stands between the caller and the child, adopts the child's orphans, and ends them. The caller
/// cannot do that itself, because it may have other children, such as those of a script that ends with `exec`.
[[noreturn]] void run_keeper(const std::function<void()>& work, Clock::time_point until, Ending& ending) {
    sigset_t signals;
    ::sigemptyset(&signals);
    for (const int number : {SIGCHLD, SIGTERM, SIGINT, SIGQUIT}) ::sigaddset(&signals, number);
    // The daemon and `nohup` ignore SIGHUP, but a blocked signal would arrive nevertheless.
    struct sigaction hangup{};
    if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
        ::sigaddset(&signals, SIGHUP);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    const pid_t child = fork_below_reaper(SIGTERM);
    if (child == 0) {
        use_ordinary_signals({});
        work();
        ::_exit(returned);
    }
    if (child > 0) {
        ending.cause = Ending::Cause::interrupted;  // stays if the keeper is killed
        ending.cause = watch(child, ending.status, until, signals);
        if (ending.cause == Ending::Cause::by_itself)
            ending.left = count_survivors();
        else
            ::kill(child, SIGKILL);
        end_descendants();
    }
    ::_exit(0);
}

/// Reads until the keeper has ended. A process that the keeper could not kill may hold the pipe open for
/// longer.
std::string read_until_end(int pipe, pid_t keeper) {
    std::string written;
    std::array<char, 4096> bytes{};
    bool ended = false;
    while (!ended || written.size() < written_limit) {
        ended = ended || ::waitpid(keeper, nullptr, WNOHANG) != 0;
        pollfd ready{pipe, POLLIN, 0};
        if (::poll(&ready, 1, ended ? 0 : 100) <= 0) {
            if (ended) break;
            continue;
        }
        const auto got = ::read(pipe, bytes.data(), bytes.size());
        if (got <= 0) break;
        written.append(bytes.data(), std::min(static_cast<std::size_t>(got), written_limit - written.size()));
    }
    if (!ended) ::waitpid(keeper, nullptr, 0);
    return written;
}

}  // namespace

void write_all(int fd, const std::string& text) {
    std::size_t done = 0;
    while (done < text.size()) {
        const auto wrote = ::write(fd, text.data() + done, text.size() - done);
        if (wrote <= 0) return;
        done += static_cast<std::size_t>(wrote);
    }
}

ChildResult in_child(const std::function<void(int out)>& work, std::chrono::milliseconds limit) {
    void* const shared =
        ::mmap(nullptr, sizeof(Ending), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED) return {{}, "cannot map memory"};
    const auto unmap = [](Ending* mapped) { ::munmap(mapped, sizeof(Ending)); };
    const std::unique_ptr<Ending, decltype(unmap)> ending{new (shared) Ending{}, unmap};
    std::array<int, 2> pipe{};
    if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return {{}, "cannot make a pipe"};
    std::fflush(nullptr);
    const pid_t keeper = ::fork();
    if (keeper == 0) {
        ::close(pipe[0]);
        run_keeper([&] { work(pipe[1]); }, Clock::now() + limit, *ending);
    }
    ::close(pipe[1]);
    auto written = keeper > 0 ? read_until_end(pipe[0], keeper) : std::string{};
    ::close(pipe[0]);
    return {std::move(written), describe_exit(*ending, limit), ending->left};
}

}  // namespace conductor::plugin
