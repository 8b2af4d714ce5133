// A TCP proxy between simulated hosts that cuts or forgets their connections, separately for each direction. It
// identifies the sender of a Raft connection by the address at the start of each request
// (docs/formats/wire.md). It has its own thread; any thread may call it. A proxy hides TCP, so tests of
// distance, loss or bandwidth use tests/rig/links.py.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace conductor::test {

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

    /// Silently holds all bytes and closes of that direction, also on existing connections.
    void cut(const std::string& from, const std::string& to);
    /// Cuts both directions between this host and all others.
    void cut_off(const std::string& host);
    /// Ends all cuts and delivers the held bytes.
    void heal();
    /// Opens or closes the host's proxy ports. A closed port refuses connections.
    void open(const std::string& host, bool open);
    /// Simulates a power cut: the host's connections end without notice to the peers, whose further bytes are
    /// lost. New connections work.
    void forget_connections_of(const std::string& host);

private:
    struct Port;
    struct Pipe;
    struct Connection;

    void run();
    void wake();
    [[nodiscard]] std::uint16_t add(Port port);
    void accept(Port& port);
    void receive(Connection& connection, Pipe& pipe);
    void deliver(Connection& connection, Pipe& pipe);
    void identify_sender(Connection& connection, const std::string& first);
    [[nodiscard]] bool is_cut(const Pipe& pipe) const;
    [[nodiscard]] bool can_deliver(const Pipe& pipe) const;

    std::mutex mutex_;  ///< guards all members below
    std::vector<std::unique_ptr<Port>> ports_;
    std::vector<std::unique_ptr<Connection>> connections_;
    std::set<std::pair<std::string, std::string>> cuts_;
    bool ending_{false};
    int wake_[2]{-1, -1};
    std::thread thread_;
};

}  // namespace conductor::test
