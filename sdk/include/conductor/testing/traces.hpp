// A snapshot of the process state that a plugin must not change: threads, child processes, descriptors, signal
// handlers, umask, working directory, locale, environment and memory. Reads /proc.
#pragma once

#include <malloc.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <clocale>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <mutex>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace conductor {
inline namespace sdk_0_3 {
namespace testing {

[[nodiscard]] inline std::size_t thread_count() {
    namespace fs = std::filesystem;
    std::error_code error;
    return static_cast<std::size_t>(
        std::distance(fs::directory_iterator{"/proc/self/task", error}, fs::directory_iterator{}));
}

/// The children of this process, including those that have ended and that nothing has waited for.
[[nodiscard]] inline std::size_t child_count() {
    siginfo_t any{};
    if (::waitid(P_ALL, 0, &any, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) return 0;  // saves the search
    std::size_t count = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator at{"/proc", error}, end; !error && at != end;
         at.increment(error)) {
        std::string line;
        std::getline(std::ifstream{at->path() / "stat"}, line);
        std::istringstream after_name{line.substr(line.rfind(')') + 1)};  // npos + 1 is 0
        char state = 0;
        pid_t parent = 0;
        if (after_name >> state >> parent && parent == ::getpid()) ++count;
    }
    return count;
}

struct Traces {
    std::size_t threads = 0;
    std::size_t children = 0;
    std::set<std::string> descriptors;  ///< `5 (/dev/null)`
    bool exhausted = false;             ///< no descriptor was free to read /proc
    std::vector<std::uintptr_t> handlers;
    std::vector<std::pair<std::string, std::string>> settings;  ///< process-wide settings by name

    [[nodiscard]] static Traces now() {
        namespace fs = std::filesystem;
        start_sanitizer_thread();
        Traces out;
        std::error_code error;
        out.threads = thread_count();
        out.children = child_count();
        for (fs::directory_iterator at{"/proc/self/fd", error}, end; !error && at != end; at.increment(error)) {
            std::error_code gone;  // the descriptor of this very listing
            const auto target = fs::read_symlink(at->path(), gone).string();
            if (!gone && target.find("/fd") == std::string::npos)
                out.descriptors.insert(at->path().filename().string() + " (" + target + ")");
        }
        out.exhausted = static_cast<bool>(error);
        for (int number = 1; number < NSIG; ++number) {
            struct sigaction action{};
            const bool known = ::sigaction(number, nullptr, &action) == 0;
            out.handlers.push_back(known ? reinterpret_cast<std::uintptr_t>(action.sa_handler) : 0);
        }
        out.settings = {{"umask", umask_now()},
                        {"working directory", fs::current_path(error).string()},
                        {"locale", std::setlocale(LC_ALL, nullptr)},
                        {"environment", environment()}};
        return out;
    }

    /// This state with the threads, descriptors and signal handlers that a language runtime has added in
    /// `warm`. A runtime may add a few more at any time, but fewer than one for every second of the next
    /// `instances`.
    [[nodiscard]] Traces with_runtime(const Traces& warm, std::size_t instances) const {
        constexpr std::size_t few = 8;
        auto out = *this;
        // Go's garbage collector starts up to one thread for each processor.
        out.threads = warm.threads + std::min(instances / 2, few + std::thread::hardware_concurrency());
        out.handlers = warm.handlers;
        out.spare_descriptors_ = opened_in(warm).size() + std::min(instances / 2, few);
        return out;
    }

    /// Describes the differences in `later`; empty if there are none.
    [[nodiscard]] std::string left_by(const Traces& later) const {
        std::string out;
        const auto add = [&out](const std::string& change) { out += (out.empty() ? "" : "; ") + change; };
        if (later.threads > threads)
            add(std::to_string(later.threads - threads) + " threads are still running");
        if (later.children > children)
            add(std::to_string(later.children - children) +
                " child processes are still running or were never waited for");
        if (const auto opened = opened_in(later); opened.size() > spare_descriptors_) {
            const auto listed = std::min<std::size_t>(opened.size(), 5);
            for (std::size_t i = 0; i < listed; ++i) add("descriptor " + opened[i] + " is open");
            if (opened.size() > listed)
                add(std::to_string(opened.size() - listed) + " more descriptors are open");
        }
        if (later.exhausted) add("every descriptor of the process is open");
        for (const auto& descriptor : descriptors)
            if (!later.exhausted && later.descriptors.count(descriptor) == 0)
                add("descriptor " + descriptor + " was closed");
        for (std::size_t i = 0; i < handlers.size(); ++i)
            if (handlers[i] != later.handlers[i])
                add("the handler of signal " + std::to_string(i + 1) + " was changed");
        for (std::size_t i = 0; i < settings.size(); ++i)
            if (settings[i] != later.settings[i]) add("the " + settings[i].first + " was changed");
        return out;
    }

private:
    std::size_t spare_descriptors_ = 0;

    [[nodiscard]] std::vector<std::string> opened_in(const Traces& later) const {
        std::vector<std::string> opened;
        std::set_difference(later.descriptors.begin(), later.descriptors.end(), descriptors.begin(),
                            descriptors.end(), std::back_inserter(opened));
        return opened;
    }
    // TSan starts a thread of its own together with the program's second thread. It must not count as a leak.
    static void start_sanitizer_thread() {
        static std::once_flag once;
        std::call_once(once, [] {
            std::string task;
            std::thread{[&task] { task = "/proc/self/task/" + std::to_string(::gettid()); }}.join();
            // The kernel lists a joined thread for a moment longer.
            for (int waited = 0; waited < 1000 && ::access(task.c_str(), F_OK) == 0; ++waited) ::usleep(1000);
        });
    }
    static std::string umask_now() {  // umask() itself cannot ask without changing it
        std::ifstream in{"/proc/self/status"};
        for (std::string line; std::getline(in, line);)
            if (line.rfind("Umask:", 0) == 0) return line;
        return {};
    }
    static std::string environment() {
        std::string out;
        for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable)
            out.append(*variable).push_back('\n');
        return out;
    }
};

/// Bytes in use on the heap; 0 where a sanitizer keeps its own.
[[nodiscard]] inline std::size_t heap_in_use() {
    const auto heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;  // large blocks have mappings of their own
}

}  // namespace testing
}  // namespace sdk_0_3
}  // namespace conductor
