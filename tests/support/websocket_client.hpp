// A small WebSocket client on loopback, for tests and the benchmark. It reads without blocking and responds
// to pings. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace conductor::test {

class WebSocketClient {
public:
    enum class Mode : std::uint8_t {
        read,
        discard,             ///< the kernel drops payloads of more than 125 bytes without a copy
        discard_compressed,  ///< the same, and asks for permessage-deflate
    };

    /// Blocks for the handshake, at most 5 s. If that fails, open() is false.
    WebSocketClient(std::uint16_t port, Mode mode);
    ~WebSocketClient();
    WebSocketClient(const WebSocketClient&) = delete;
    WebSocketClient& operator=(const WebSocketClient&) = delete;

    [[nodiscard]] bool open() const { return open_; }
    [[nodiscard]] int descriptor() const { return socket_; }
    /// Reads all that has arrived and calls `on_message` for each complete message.
    void read_available(const std::function<void(const std::string&)>& on_message);

private:
    [[nodiscard]] std::size_t receive(char* space, std::size_t size, int flags);
    [[nodiscard]] bool fill(std::string& buffer, std::size_t size);
    [[nodiscard]] bool read_frame();

    int socket_;
    Mode mode_;
    bool open_{false};
    std::string header_;
    std::string payload_;
    std::size_t discarded_{0};
    std::string message_;
};

}  // namespace conductor::test
