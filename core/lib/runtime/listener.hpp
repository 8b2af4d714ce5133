// Opens sockets as Go's net.Listen does, so that every client that reached op-conductor also reaches
// conductord. No function here blocks.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/lib/runtime/resolver.hpp"

namespace conductor {

/// The first IPv4 address, or else the first address. `endpoints` must not be empty.
[[nodiscard]] boost::asio::ip::tcp::endpoint preferred(const Endpoints& endpoints);

/// Binds and listens. Either wildcard address covers both IPv4 and IPv6. Closes the acceptor on failure.
[[nodiscard]] boost::system::error_code listen_at(boost::asio::ip::tcp::acceptor& acceptor,
                                                  boost::asio::ip::tcp::endpoint endpoint);

/// Opens an outgoing socket with SO_REUSEADDR. Linux gives it any local port from 32768 up, possibly the port
/// on which a restarting conductor must listen. If opening fails, the following connect reports the error.
void open_outgoing(boost::asio::ip::tcp::socket& socket, const boost::asio::ip::tcp::endpoint& to);

/// Converts an IPv4-mapped IPv6 address, as a dual-stack socket reports it, to IPv4.
[[nodiscard]] boost::asio::ip::address unmap_ipv4(const boost::asio::ip::address& address);

}  // namespace conductor
