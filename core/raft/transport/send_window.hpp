// Asks the kernel about a TCP connection.
#pragma once

#include "core/raft/transport/loss_rule.hpp"

namespace conductor::transport {

/// All zero if the kernel does not tell.
[[nodiscard]] SendWindow send_window_of(int socket);
[[nodiscard]] bool uses_bbr(int socket);

/// Of all that was sent on the connection; zero if the kernel does not tell.
[[nodiscard]] std::uint64_t acknowledged_bytes(int socket);

}  // namespace conductor::transport
