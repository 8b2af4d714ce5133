// One conductord on loopback, started with the runbook's variables. It keeps its ports and its data directory
// across restarts. Blocking; one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/daemon_process.hpp"
#include "tests/support/http_client.hpp"
#include "tests/support/port.hpp"

namespace conductor::test {

struct DaemonSetup {
    std::filesystem::path program;  ///< the path of conductord
    std::filesystem::path work;     ///< the directory for its data and its log
    std::string id{"seq-1"};
    std::map<std::string, std::string> environment;  ///< more variables, or other values
    std::vector<std::string> arguments;
    bool founds_at_once{false};  ///< a founder does not listen for an earlier cluster at its first start
};

class ConductorDaemon {
public:
    explicit ConductorDaemon(DaemonSetup setup);

    /// Takes effect at the next start().
    void set(const std::string& variable, const std::string& value) { setup_.environment[variable] = value; }
    /// Starts or restarts the process, and returns at once.
    void start();
    /// Waits until the RPC port is bound. False if the process exits first or `limit` passes.
    [[nodiscard]] bool serves(std::chrono::milliseconds limit = time_limit);
    /// Waits until `conductor_leader` returns true.
    [[nodiscard]] bool leads(std::chrono::milliseconds limit = time_limit);

    /// Stays the same across restarts. Empty if the Raft port is not open within `limit`.
    [[nodiscard]] std::string raft_address(std::chrono::milliseconds limit = time_limit);

    [[nodiscard]] DaemonProcess& process() { return *process_; }
    /// The RPC port.
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
    [[nodiscard]] std::uint16_t raft_port() const noexcept { return raft_.number(); }
    /// A new connection, after serves().
    [[nodiscard]] std::unique_ptr<HttpClient> client(std::chrono::milliseconds limit = time_limit) const;
    /// The directory of its Raft log.
    [[nodiscard]] std::filesystem::path store() const { return setup_.work / "data" / setup_.id; }

    /// Sends SIGTERM. Returns the exit code, or nothing if the process still runs after `limit`.
    [[nodiscard]] std::optional<int> stop(std::chrono::milliseconds limit = time_limit);

private:
    DaemonSetup setup_;
    std::optional<DaemonProcess> process_;
    HeldPort rpc_, raft_;
    std::uint16_t port_{rpc_.number()};  ///< serves() replaces it with the port from the log
    std::string raft_address_;
};

}  // namespace conductor::test
