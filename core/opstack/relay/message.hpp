// Outgoing WebSocket frames. Beast would frame and compress a message once for each connection; here all
// clients share one frame. That is possible because a server does not mask its frames, and because the relay
// negotiates `server_no_context_takeover` (RFC 7692). One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace conductor::relay {

/// Bytes as they are sent.
using Frame = std::shared_ptr<const std::string>;

enum class Opcode : std::uint8_t { text = 1, binary = 2, close = 8, ping = 9 };

/// `payload` has at most 125 bytes. A WebSocket client must send its frames `masked`.
[[nodiscard]] std::string control_frame(Opcode opcode, std::string_view payload, bool masked);

class Message {
public:
    Message(std::string_view payload, Opcode opcode);

    [[nodiscard]] std::string_view payload() const;
    /// The frame for a client with this deflate window (9 to 15 bits; 0: no compression). Each form is made
    /// when the first client needs it. A message that does not shrink is sent uncompressed.
    [[nodiscard]] const Frame& frame(int window_bits);

private:
    Opcode opcode_;
    std::size_t size_;
    Frame plain_;
    std::map<int, Frame> compressed_;
};

}  // namespace conductor::relay
