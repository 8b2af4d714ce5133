// A TCP proxy between simulated hosts that delays, throttles, holds or drops traffic, separately for each
// direction. It identifies the sender of a Raft connection by the address at the start of each request
// (docs/formats/wire.md). It has its own thread; any thread may call it.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace conductor::test {

/// The faults of one direction between two hosts.
struct LinkFaults {
    bool cut{false};  ///< silently holds all bytes and closes until the fault is removed
    std::chrono::milliseconds delay{0};
    std::size_t bytes_per_second{0};  ///< 0: no limit
    /// A larger read stalls its connection permanently, like a path MTU black hole. 0: no limit.
    std::size_t largest_piece{0};
};

class Network {
public:
    Network();
    ~Network();
    Network(const Network&) = delete;
    Network& operator=(const Network&) = delete;

    /// Opens a proxy port through which `from` reaches the port `target` of `to`.
    [[nodiscard]] std::uint16_t proxy_port(const std::string& from, const std::string& to,
                                           std::uint16_t target);
    /// Opens a proxy port through which all hosts reach the Raft port of `to`. A sender is identified by its
    /// own such port, which it advertises.
    [[nodiscard]] std::uint16_t raft_proxy_port(const std::string& to, std::uint16_t target);

    /// Also applies to existing connections.
    void set(const std::string& from, const std::string& to, const LinkFaults& faults);
    /// Cuts both directions between this host and all others.
    void cut_off(const std::string& host);
    /// Removes all faults and delivers the held bytes.
    void heal();
    /// Opens or closes the host's proxy ports. A closed port refuses connections.
    void open(const std::string& host, bool open);
    /// Simulates a power cut: the host's connections end without notice to the peers, whose further bytes are
    /// lost. New connections work.
    void forget_connections_of(const std::string& host);

    /// Bytes that have arrived at `to` from `from`.
    [[nodiscard]] std::uint64_t arrived(const std::string& from, const std::string& to);

private:
    struct Port;
    struct Pipe;
    struct Connection;
    using Clock = std::chrono::steady_clock;

    void run();
    void wake();
    [[nodiscard]] std::uint16_t add(Port port);
    void accept(Port& port);
    void receive(Connection& connection, Pipe& pipe);
    void deliver(Connection& connection, Pipe& pipe, Clock::time_point now);
    void identify_sender(Connection& connection, const std::string& first);
    [[nodiscard]] const LinkFaults& faults_of(const Pipe& pipe) const;
    [[nodiscard]] std::optional<Clock::time_point> due(const Pipe& pipe) const;

    std::mutex mutex_;  ///< guards all members below
    std::vector<std::unique_ptr<Port>> ports_;
    std::vector<std::unique_ptr<Connection>> connections_;
    std::map<std::pair<std::string, std::string>, LinkFaults> faults_;
    std::map<std::pair<std::string, std::string>, std::uint64_t> arrived_;
    bool ending_{false};
    int wake_[2]{-1, -1};
    std::thread thread_;
};

}  // namespace conductor::test
