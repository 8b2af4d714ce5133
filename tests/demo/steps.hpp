// The demo's output: one line for each step with the elapsed seconds, and quotes from conductord's log. One
// thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "tests/support/conductor_daemon.hpp"
#include "tests/support/simnode_process.hpp"

namespace conductor::demo {

/// A failed step. Ends the demo with exit code 1.
struct Failed {
    std::string why;
};

class Stopwatch {
public:
    [[nodiscard]] double seconds() const;
    [[nodiscard]] double ms() const { return 1000 * seconds(); }

private:
    std::chrono::steady_clock::time_point start_{std::chrono::steady_clock::now()};
};

void title(const std::string& text);
/// For %llu.
constexpr unsigned long long printable(std::uint64_t number) {
    return number;
}
[[gnu::format(printf, 1, 2)]] void step(const char* format, ...);
/// Prints a line of another program's output.
void quote(const std::string& line);
/// The first line of its log that contains `text`, without its date. Throws Failed if it is not there within
/// `limit`.
void quote_log(test::ConductorDaemon& daemon, const std::string& text, std::chrono::milliseconds limit);

/// Makes Ctrl-C and SIGTERM end the demo at its next step, with the usual clean-up.
void end_on_signals();
/// Throws Failed after such a signal.
void check_signals();

/// Waits at most 30 s for `holds`, then throws Failed.
template <class Condition>
void await(const char* what, Condition holds) {
    const bool came = test::eventually(std::chrono::seconds{30}, [&] {
        check_signals();
        return holds();
    });
    if (!came) throw Failed{std::string{"timeout while waiting for "} + what};
}

/// Starts the daemon, waits until it leads, and prints the time.
void start(test::ConductorDaemon& daemon, const char* what);
/// Sends SIGTERM and prints the time until the exit.
void stop(test::ConductorDaemon& daemon);

}  // namespace conductor::demo
