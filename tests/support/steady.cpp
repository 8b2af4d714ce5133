#include "tests/support/steady.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <ctime>
#include <stdexcept>
#include <system_error>
#include <thread>

#include "tests/support/daemon_process.hpp"

namespace conductor::test {
namespace {

using namespace std::chrono_literals;

struct Stalls {
    std::chrono::milliseconds machine{0};
    std::chrono::milliseconds disk{0};
};

/// Measures the stalls from its construction until finish().
class StallMeter {
public:
    using Clock = std::chrono::steady_clock;

    StallMeter() : file_{::open((work_.path() / "probe").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)} {
        if (file_ < 0) throw std::system_error{errno, std::generic_category(), "cannot create the disk probe"};
        sleeper_ = std::thread{[this, since = Clock::now()] { watch_machine(since); }};
        computer_ = std::thread{[this] { watch_cores(); }};
        flusher_ = std::thread{[this] { watch_disk(); }};
    }
    ~StallMeter() {
        join();
        ::close(file_);
    }
    StallMeter(const StallMeter&) = delete;
    StallMeter& operator=(const StallMeter&) = delete;

    /// Waits for a stall that is still in progress, so that it counts.
    void finish() { join(); }

    /// The longest stalls shortly before a case has noticed a disruption. Call finish() first.
    [[nodiscard]] Stalls before(Clock::time_point noticed) const {
        return {std::max(longest(machine_, noticed), longest(cores_, noticed)), longest(disk_, noticed)};
    }

private:
    struct Stall {
        Clock::time_point began, ended;
    };

    static void note(std::vector<Stall>& stalls, Clock::duration took) {
        if (const auto now = Clock::now(); took >= 10ms) stalls.push_back({now - took, now});
    }

    static std::chrono::milliseconds longest(const std::vector<Stall>& stalls, Clock::time_point noticed) {
        constexpr auto shortly = 15s;  // two patient election timeouts, and the case's wait until it looks
        Clock::duration most{0};
        for (const auto& stall : stalls)
            if (stall.ended + shortly >= noticed)
                most = std::max(most, std::min(stall.ended, noticed) - stall.began);
        return std::chrono::duration_cast<std::chrono::milliseconds>(most);
    }

    void watch_machine(Clock::time_point since) {
        constexpr auto nap = 5ms;
        do {
            std::this_thread::sleep_for(nap);
            const auto now = Clock::now();
            note(machine_, now - since - nap);
            since = now;
        } while (!ending_.load());
    }

    static std::chrono::nanoseconds thread_time() {
        timespec used{};
        ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
        return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
    }

    // The scheduler favours a thread that mostly sleeps, so that one does not notice a shortage of cores.
    void watch_cores() {
        constexpr auto work = 30ms;  // about what a large block takes
        for (auto next = Clock::now() + 1s; !ending_.load(); std::this_thread::sleep_for(50ms)) {
            const auto since = Clock::now();
            if (since < next) continue;
            for (const auto until = thread_time() + work; thread_time() < until;) {
            }
            note(cores_, Clock::now() - since - work);
            next = Clock::now() + 1s;
        }
    }

    void watch_disk() {
        while (!ending_.load()) {
            const auto since = Clock::now();
            if (::pwrite(file_, "x", 1, 0) == 1 && ::fsync(file_) == 0) note(disk_, Clock::now() - since);
            std::this_thread::sleep_for(50ms);
        }
    }

    void join() {
        ending_.store(true);
        for (auto* thread : {&sleeper_, &computer_, &flusher_})
            if (thread->joinable()) thread->join();
    }

    TempDir work_{"stall-meter"};
    int file_;
    std::vector<Stall> machine_, cores_, disk_;  ///< each thread writes one
    std::atomic<bool> ending_{false};
    std::thread sleeper_, computer_, flusher_;
};

std::string describe(const Steady& steady, const Stalls& stalls, std::chrono::milliseconds needed) {
    auto text = "the machine stalled for " + std::to_string(stalls.machine.count()) + " ms and the disk for " +
                std::to_string(stalls.disk.count()) + " ms; " + std::to_string(needed.count()) +
                " ms can explain the election or gap at";
    for (const auto& disruption : steady.disruptions()) text.append(" ").append(disruption);
    return text;
}

}  // namespace

void Steady::expect(bool holds, const std::string& detail, std::source_location where) {
    if (holds) return;
    if (disruptions_.empty()) noticed_ = std::chrono::steady_clock::now();
    const auto place =
        std::filesystem::path{where.file_name()}.filename().string() + ":" + std::to_string(where.line()) + ":";
    if (std::ranges::any_of(disruptions_, [&](const auto& known) { return known.starts_with(place); })) return;
    disruptions_.push_back(detail.empty() ? place : place + " " + detail.substr(0, detail.find('\n')));
}

void Steady::expect_within(std::chrono::nanoseconds gap, std::chrono::milliseconds limit,
                           std::source_location where) {
    const auto took = std::chrono::ceil<std::chrono::milliseconds>(gap);
    excess_ = std::max(excess_, took - limit);
    expect(took <= limit,
           std::to_string(took.count()) + " ms, and the test allows " + std::to_string(limit.count()), where);
}

void run_steady(std::chrono::milliseconds stall, const std::function<void(Steady&)>& attempt,
                std::ostream& out) {
    constexpr int most_repeats = 2;
    for (int repeats = 0;; ++repeats) {
        Steady steady;
        StallMeter meter;
        attempt(steady);
        meter.finish();
        if (steady.disruptions().empty()) return;
        const auto stalls = meter.before(steady.noticed());
        const auto needed = std::max(stall, steady.excess());
        const auto text = describe(steady, stalls, needed);
        if (std::max(stalls.machine, stalls.disk) < needed) throw std::runtime_error{"no long stall: " + text};
        if (repeats == most_repeats) throw std::runtime_error{"every attempt has failed: " + text};
        out << "repeated: " << text << std::endl;
    }
}

}  // namespace conductor::test
