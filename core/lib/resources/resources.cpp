#include "core/lib/resources/resources.hpp"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <mutex>
#include <thread>
#include <vector>

namespace conductor {
namespace {

constexpr rlim_t most_spares = 48;

std::atomic<std::chrono::steady_clock::time_point> last_shortage{std::chrono::steady_clock::time_point::min()};

struct Spares {
    std::mutex mutex;
    std::vector<int> held;

    /// The lowest numbers stay, because only they help if the limit is lowered.
    void close_above(std::size_t count) {
        for (; held.size() > count; held.pop_back()) ::close(held.back());
    }
    bool open_up_to(std::size_t count) {
        while (held.size() < count) {
            const int descriptor = ::open("/", O_PATH | O_CLOEXEC);
            if (descriptor < 0) return errno != EMFILE && errno != ENFILE;
            held.push_back(descriptor);
        }
        return true;
    }
};

// Never destroyed, because abandoned threads use it at any later time.
Spares& spares() {
    static auto& all = *new Spares;
    return all;
}

}  // namespace

std::size_t allow_more_descriptors() {
    constexpr rlim_t enough = 65536;
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    const rlimit raised{std::max(limit.rlim_cur, std::min(limit.rlim_max, enough)), limit.rlim_max};
    return ::setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

bool keep_spare_descriptors() {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    auto& all = spares();
    const std::scoped_lock lock{all.mutex};
    // The first limit counts, so that a lowered one does not look sufficient.
    static const auto wanted = std::clamp<rlim_t>(limit.rlim_cur / 16, 1, most_spares);
    const bool has_room = all.open_up_to(all.held.empty() ? 2 * wanted : wanted + 1);
    all.close_above(has_room ? wanted : 0);
    return has_room;
}

bool free_spare_descriptors(int error) {
    if (error != EMFILE && error != ENFILE) return false;
    const std::scoped_lock lock{spares().mutex};
    spares().close_above(0);
    return true;
}

bool has_free_tasks(std::size_t count) try {
    std::promise<void> all_started;  // its destructor ends the threads
    const auto ended = all_started.get_future().share();
    for (std::size_t i = 0; i < count; ++i)
        std::thread{[ended] { ended.wait(); }}.detach();  // tidy: it owns all that it uses
    return true;
} catch (const std::system_error&) {
    last_shortage = std::chrono::steady_clock::now();
    return false;
}

bool tasks_ran_out_since(std::chrono::steady_clock::time_point time) {
    return last_shortage.load() >= time;
}

}  // namespace conductor
