// Connects to a Raft address, `host:port` or `[v6]:port`. As in hashicorp/raft, the name is resolved again for
// every connection.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/result.hpp"
#include "core/lib/runtime/connect.hpp"

namespace conductor::transport {

struct HostPort {
    std::string host;  ///< without brackets
    std::uint16_t port{0};
};
/// Returns nothing unless the address has a host and a port from 1 to 65535.
[[nodiscard]] std::optional<HostPort> split_address(std::string_view address);

/// Resolves and connects within `limit` in total. Fails with `invalid_argument` for a malformed address, with
/// the resolver's error, with `timed_out`, or with the code of a ConnectError.
[[nodiscard]] boost::asio::awaitable<Result<boost::asio::ip::tcp::socket>> dial(std::string address,
                                                                                Duration limit,
                                                                                Callee callee = Callee::other);

}  // namespace conductor::transport
