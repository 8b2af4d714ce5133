// A TCP connection to an address as configurations hold it, `host:port` or `[v6]:port`: resolved at every dial,
// with TCP_NODELAY and a keep-alive of 15 s, as Go does (raft-wire 1.5).
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/clock.hpp"
#include "core/base/result.hpp"
#include "core/runtime/connect.hpp"

namespace conductor::transport {

struct HostPort {
    std::string host;  ///< without brackets
    std::uint16_t port{0};
};
/// Nothing unless there are a host and a port of 1 to 65535.
[[nodiscard]] std::optional<HostPort> split_address(std::string_view address);

/// Tries what the name resolves to in turn, at most `limit` altogether; look-up and addresses share it.
///   errors  invalid_argument: no address; what the resolver said; connection_refused where every address of
///           the name refused, else what another connect said; timed_out
[[nodiscard]] boost::asio::awaitable<Result<boost::asio::ip::tcp::socket>> dial(std::string address,
                                                                                Duration limit);
/// The same for addresses that are known, at least one. One that swallows packets costs the next one 300 ms,
/// and is tried again, for an equal share of the time that is left, once every other has failed.
[[nodiscard]] boost::asio::awaitable<Result<boost::asio::ip::tcp::socket>> dial(Endpoints endpoints,
                                                                                Duration limit);

}  // namespace conductor::transport
