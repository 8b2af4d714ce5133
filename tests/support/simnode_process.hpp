// One simnode (tests/simnode: consensus node and execution engine in one) as a child process on loopback, with
// ports of its own that it keeps when it is started again. Blocking; one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "tests/support/daemon_process.hpp"
#include "tests/support/http_client.hpp"
#include "tests/support/port.hpp"

namespace conductor::test {

struct SimnodeSetup {
    std::filesystem::path program;       ///< the path of simnode
    std::filesystem::path work;          ///< the directory for its output file
    std::string id{"node-1"};            ///< names that file
    std::vector<std::string> arguments;  ///< flags other than ports, `--block-time-ms=100`
};

class SimnodeProcess {
public:
    explicit SimnodeProcess(SimnodeSetup setup);

    /// Starts or restarts the process with genesis as its head, and returns at once.
    void start();
    /// Waits until it listens. False if the process exits first or `limit` passes.
    [[nodiscard]] bool serves(std::chrono::milliseconds limit = time_limit);
    [[nodiscard]] DaemonProcess& process() { return *process_; }
    /// SIGKILL.
    void kill() { process_->kill_hard(); }
    /// Sends SIGTERM. Returns the exit code, or nothing if the process still runs after `limit`.
    [[nodiscard]] std::optional<int> stop(std::chrono::milliseconds limit = time_limit);

    // Valid after serves().
    [[nodiscard]] std::string cl_url() const { return url(cl_.number()); }
    [[nodiscard]] std::string el_url() const { return url(el_.number()); }
    [[nodiscard]] std::string control_url() const { return url(control_.number()); }
    [[nodiscard]] std::uint16_t cl_port() const noexcept { return cl_.number(); }
    [[nodiscard]] std::uint16_t el_port() const noexcept { return el_.number(); }

    /// One call with params as JSON text, on a connection of its own: the whole body, empty without an answer.
    [[nodiscard]] std::string cl(std::string_view method, std::string_view params = "[]") const;
    [[nodiscard]] std::string el(std::string_view method, std::string_view params = "[]") const;
    [[nodiscard]] std::string control(std::string_view method, std::string_view params = "[]") const;
    /// A `sim_*` command that must succeed: its result as JSON text. Throws with the whole answer otherwise.
    std::string sim(std::string_view verb, std::string_view params = "[]") const;

    // Values of `sim_status`.
    [[nodiscard]] std::uint64_t count(std::string_view member) const;
    [[nodiscard]] bool flag(std::string_view member) const;
    [[nodiscard]] std::uint64_t head_number() const { return count("number"); }
    [[nodiscard]] std::string head_hash() const;

private:
    [[nodiscard]] static std::string url(std::uint16_t port);

    SimnodeSetup setup_;
    std::optional<DaemonProcess> process_;
    HeldPort cl_, el_, control_;
};

/// The `result` of a response as JSON text; empty if it has none.
[[nodiscard]] std::string result_of(const std::string& answer);

/// Polls every 5 ms. Returns whether `holds` became true within `limit`.
template <class Condition>
[[nodiscard]] bool eventually(std::chrono::milliseconds limit, Condition holds) {
    const auto until = std::chrono::steady_clock::now() + limit;
    while (!holds()) {
        if (std::chrono::steady_clock::now() >= until) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds{5});
    }
    return true;
}

}  // namespace conductor::test
