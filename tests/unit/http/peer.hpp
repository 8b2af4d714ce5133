// A scripted TCP server on the loopback interface. It accepts connections one after another and runs the next
// script on each.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace conductor::test {

/// One accepted connection. Its functions block; a wait for input ends after 5 s.
class PeerConnection {
public:
    explicit PeerConnection(int socket) : socket_{socket} {}
    ~PeerConnection();
    PeerConnection(const PeerConnection&) = delete;
    PeerConnection& operator=(const PeerConnection&) = delete;

    /// The next request, head and body by its Content-Length; empty when the client closed.
    std::string read_request();
    /// Sends the bytes. Returns false if the client has closed.
    bool send(std::string_view bytes) const;
    /// Waits for the start of another request without reading it.
    void wait_for_bytes() const;
    /// Waits until the client closes.
    void wait_for_close();
    /// Closes so that the client sees a reset.
    void reset();

private:
    int socket_;
    std::string unread_;
};

using Script = std::function<void(PeerConnection&)>;

class Peer {
public:
    /// Listens on `port` (0: any free one) and runs one script per connection. Later ones get no response.
    explicit Peer(std::vector<Script> scripts, std::uint16_t port = 0);
    ~Peer();
    Peer(const Peer&) = delete;
    Peer& operator=(const Peer&) = delete;

    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
    [[nodiscard]] int accepted() const noexcept { return accepted_; }

private:
    int listener_;
    std::uint16_t port_;
    std::atomic<int> accepted_{0};
    std::atomic<bool> stopping_{false};
    std::thread thread_;
};

/// A port whose accept queue is full: a connection to it neither succeeds nor fails.
class BlackHole {
public:
    BlackHole();
    ~BlackHole();
    BlackHole(const BlackHole&) = delete;
    BlackHole& operator=(const BlackHole&) = delete;
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

private:
    std::uint16_t port_{0};
    std::vector<int> sockets_;
};

/// A 200 response with Content-Length.
std::string ok(std::string_view body);

}  // namespace conductor::test
