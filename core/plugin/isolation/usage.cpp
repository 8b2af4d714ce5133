#include "core/plugin/isolation/usage.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/plugin/process/descendants.hpp"

namespace conductor::plugin::isolation {
namespace {

constexpr std::size_t memory_limit_kib = std::size_t{256} << 10U;
constexpr std::size_t task_limit = 256;
// The bundled plugins run the operator's programs, up to 64 at once, and these may be large.
constexpr std::size_t bundled_task_limit = 1024;
// A process with a language's runtime and a few programs stays below this.
constexpr std::size_t ordinary_tasks = 24;

std::string proc_file(pid_t pid, const char* name) {
    return "/proc/" + std::to_string(pid) + "/" + name;
}

std::size_t number_in(std::string_view field) {
    return text::to_integer<std::size_t>(text::trim(field, " \tkB")).value_or(0);
}

std::size_t descriptors_of(pid_t pid) {
    std::error_code error;
    std::size_t open = 0;
    for (std::filesystem::directory_iterator at{proc_file(pid, "fd"), error}, last; !error && at != last;
         at.increment(error))
        ++open;
    return open;
}

/// Leaves out the pages of files, and of the library's copy. A page that a fork shares counts once.
std::size_t own_memory_kib(pid_t pid, const LibraryCopy& library) {
    struct stat copy{};
    ::fstat(library.fd.get(), &copy);
    std::size_t sum = 0;
    std::size_t share = 0;
    bool in_memory_only = false;
    std::ifstream mappings{proc_file(pid, "smaps")};
    for (std::string key, rest; mappings >> key && std::getline(mappings, rest);) {
        if (!key.ends_with(':')) {
            std::string skipped;
            std::string name;
            ino_t inode = 0;
            std::istringstream{rest} >> skipped >> skipped >> skipped >> inode >> name;
            in_memory_only = inode != copy.st_ino &&
                             std::ranges::any_of(std::array{"/dev/zero", "/dev/shm/", "/SYSV", "/memfd:"},
                                                 [&](const char* start) { return name.starts_with(start); });
        }
        if (key == "Pss:") share = number_in(rest);
        if (key == "Anonymous:") sum += in_memory_only ? share : std::min(share, number_in(rest));
        if (key == "SwapPss:") sum += number_in(rest);
    }
    return sum;
}

}  // namespace

UsageMeter::UsageMeter(pid_t init, const Launch& launch) : init_{init}, launch_{launch} {}

Usage UsageMeter::measure() {
    const auto most_tasks = launch_.bundled ? bundled_task_limit : task_limit;
    const auto processes = descendants_of(init_, most_tasks + 1);
    Usage usage;
    const auto passed = [&usage](std::string_view start, std::size_t number, std::string_view end) {
        usage.excess = text::concat(start, std::to_string(number), end);
        return usage;
    };
    std::size_t tasks = processes.size();
    std::size_t resident_kib = 0;
    for (const auto pid : processes) {
        std::ifstream status{proc_file(pid, "status")};
        for (std::string key, rest; std::getline(status, key, ':') && std::getline(status, rest);) {
            if (key == "Threads" && number_in(rest) > 0) tasks += number_in(rest) - 1;
            if (key == "VmRSS" || key == "VmSwap") resident_kib += number_in(rest);
            if (pid == processes.front() &&
                ((key == "State" && rest.starts_with("\tt")) || (key == "CoreDumping" && number_in(rest) == 1)))
                usage.held = true;
        }
    }
    // The service may have fewer tasks than the limit allows. Advice must not keep the last ones from the
    // gates.
    const bool grows = tasks > std::max(ordinary_tasks, std::exchange(tasks_before_, tasks));
    if (!launch_.gates && grows && !has_free_tasks(tasks_of_a_script))
        return passed("had ", tasks,
                      " threads and processes when the daemon's task limit (TasksMax) was reached");
    if (tasks > most_tasks) return passed("had more than ", most_tasks, " threads and processes");
    if (launch_.bundled) return usage;

    std::size_t descriptors = 0;
    std::size_t memory_kib = 0;
    for (const auto pid : processes) {
        descriptors += descriptors_of(pid);
        if (resident_kib > memory_limit_kib) memory_kib += own_memory_kib(pid, *launch_.library);
    }
    if (descriptors > descriptor_limit) return passed("had more than ", descriptor_limit, " open descriptors");
    // Twice in a row, because a process that is being spawned shows its parent's memory for a moment.
    const bool too_large = memory_kib > memory_limit_kib;
    if (std::exchange(was_too_large_, too_large) && too_large)
        return passed("used more than ", memory_limit_kib >> 10U, " MiB of memory");
    return usage;
}

}  // namespace conductor::plugin::isolation
