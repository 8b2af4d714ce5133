#include "tests/integration/raft_client.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <vector>

namespace conductor::test {

int dial(const std::string& address) {
    sockaddr_in there{};
    there.sin_family = AF_INET;
    there.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(address.rfind(':') + 1))));
    there.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const timeval waits{0, 200'000};
    ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &waits, sizeof waits);
    if (::connect(socket, reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0) return socket;
    ::close(socket);
    return -1;
}

bool send_all(int socket, const std::string& bytes) {
    return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
}

std::string bytes_of(const consensus::Sender& from, const consensus::Message& message) {
    const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&message);
    const auto payload = snapshot != nullptr ? snapshot->payload : Bytes{};
    std::string bytes;
    for (const auto& piece : wire::encode(wire::request_of(from, message, payload.size())))
        bytes += as_text(piece.span());
    return bytes + std::string{as_text(payload.span())};
}

std::optional<wire::Reply> answer_on(int socket, wire::Rpc asked, std::chrono::milliseconds limit) {
    const timeval waits{limit.count() / 1000, limit.count() % 1000 * 1000};
    ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &waits, sizeof waits);
    wire::ReplyDecoder decoder;
    std::vector<std::uint8_t> received;
    std::uint8_t bytes[512];
    for (ssize_t got = 0; (got = ::recv(socket, bytes, sizeof bytes, 0)) > 0;) {
        received.insert(received.end(), bytes, bytes + got);
        auto framed = decoder.advance(asked, Bytes::copy_of(ByteSpan{received}));
        if (!framed) return std::nullopt;
        if (*framed) return std::move((*framed)->message);
    }
    return std::nullopt;
}

}  // namespace conductor::test
