// Opens an outgoing TCP connection to one of the addresses of a host, for the HTTP client, the Raft
// transport and the relay.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/lib/base/clock.hpp"
#include "core/lib/runtime/resolver.hpp"

namespace conductor {

/// Sets TCP_NODELAY and a keep-alive interval of 15 s, as Go does.
void tune(boost::asio::ip::tcp::socket& socket);

struct ConnectError {
    boost::system::error_code code;  ///< `connection_refused` only if every address refused; may be `timed_out`
    boost::asio::ip::tcp::endpoint endpoint;  ///< the address that failed with `code`
};

/// Tries `endpoints` (at least one) in order, within `limit` in total. If there are several, each gets 300 ms
/// at first, as in Go, so that an address that drops packets does not delay an election. If none connects,
/// those that timed out are tried again, each with an equal share of the remaining time.
[[nodiscard]] boost::asio::awaitable<Result<boost::asio::ip::tcp::socket, ConnectError>> connect_any(
    Endpoints endpoints, Duration limit);

}  // namespace conductor
