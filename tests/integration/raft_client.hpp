// Sends Raft requests in the name of a member. Blocking.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "core/raft/wire/protocol.hpp"

namespace conductor::test {

/// Connects to a Raft port. Returns the socket, or -1.
[[nodiscard]] int dial(const std::string& address);
[[nodiscard]] bool send_all(int socket, const std::string& bytes);
/// The encoded request. That of a snapshot includes its payload.
[[nodiscard]] std::string bytes_of(const consensus::Sender& from, const consensus::Message& message);
/// The next response; empty after a close or a timeout. No other code may read from the connection.
[[nodiscard]] std::optional<wire::Reply> answer_on(int socket, wire::Rpc asked,
                                                   std::chrono::milliseconds limit);

}  // namespace conductor::test
