#include "tests/support/websocket_client.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace conductor::test {

WebSocketClient::WebSocketClient(std::uint16_t port, Mode mode)
    : socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)}, mode_{mode} {
    const timeval limit{5, 0};
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
        ::setsockopt(socket_, SOL_SOCKET, option, &limit, sizeof limit);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return;
    std::string request =
        "GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n";
    request +=
        mode == Mode::discard_compressed ? "Sec-WebSocket-Extensions: permessage-deflate\r\n\r\n" : "\r\n";
    ::send(socket_, request.data(), request.size(), MSG_NOSIGNAL);
    std::string response;
    for (char byte = 0; !response.ends_with("\r\n\r\n"); response += byte)
        if (receive(&byte, 1, 0) == 0) return;
    open_ = response.starts_with("HTTP/1.1 101");
}

WebSocketClient::~WebSocketClient() {
    ::close(socket_);
}

std::size_t WebSocketClient::receive(char* space, std::size_t size, int flags) {
    const auto got = ::recv(socket_, space, size, flags);
    if (got > 0) return static_cast<std::size_t>(got);
    if (got == 0 || errno != EAGAIN) open_ = false;
    return 0;
}

bool WebSocketClient::fill(std::string& buffer, std::size_t size) {
    const auto had = buffer.size();
    if (had >= size) return true;
    buffer.resize(size);
    buffer.resize(had + receive(buffer.data() + had, size - had, MSG_DONTWAIT));
    return buffer.size() == size;
}

// Returns false until the frame is complete.
bool WebSocketClient::read_frame() {
    if (!fill(header_, 2)) return false;
    std::size_t size = static_cast<unsigned char>(header_[1]);
    if (size < 126) return fill(payload_, size);
    if (!fill(header_, size == 126 ? 4 : 10)) return false;
    size = 0;
    for (const char byte : header_.substr(2)) size = size << 8U | static_cast<unsigned char>(byte);
    if (mode_ == Mode::read) return fill(payload_, size);
    discarded_ += receive(nullptr, size - discarded_, MSG_DONTWAIT | MSG_TRUNC);
    return discarded_ == size;
}

void WebSocketClient::read_available(const std::function<void(const std::string&)>& on_message) {
    constexpr unsigned close_frame = 0x88;
    constexpr unsigned ping_frame = 0x89;
    while (open_ && read_frame()) {
        const unsigned first = static_cast<unsigned char>(header_[0]);
        if (first == close_frame) {
            open_ = false;
        } else if (first == ping_frame) {
            const auto pong =
                std::string{'\x8a', static_cast<char>(0x80U | payload_.size()), 0, 0, 0, 0} + payload_;
            ::send(socket_, pong.data(), pong.size(), MSG_NOSIGNAL);
        } else {
            message_ += payload_;
            if ((first & 0x80U) != 0) on_message(std::exchange(message_, {}));
        }
        header_.clear();
        payload_.clear();
        discarded_ = 0;
    }
}

}  // namespace conductor::test
