#include "core/lib/runtime/public_access.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>

#include "core/lib/base/ip_network.hpp"
#include "core/lib/runtime/listener.hpp"

namespace conductor {

namespace ip = boost::asio::ip;

namespace {

// Connecting a UDP socket only looks up the route. getifaddrs() needs a netlink socket, which the systemd unit
// forbids.
std::optional<ip::address> source_of_route(const ip::address& to, bool from_itself) {
    const ip::udp::endpoint target{to, 9};
    const int socket = ::socket(target.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (socket < 0) return std::nullopt;
    ip::udp::endpoint source{to, 0};
    auto size = static_cast<socklen_t>(source.size());
    const bool found = (!from_itself || ::bind(socket, source.data(), size) == 0) &&
                       ::connect(socket, target.data(), size) == 0 &&
                       ::getsockname(socket, source.data(), &size) == 0;
    ::close(socket);
    return found ? std::optional{source.address()} : std::nullopt;
}

}  // namespace

bool in_private_range(const ip::address& address) {
    static const std::array ranges{IpNetwork::parse("127.0.0.0/8"),   IpNetwork::parse("10.0.0.0/8"),
                                   IpNetwork::parse("172.16.0.0/12"), IpNetwork::parse("192.168.0.0/16"),
                                   IpNetwork::parse("100.64.0.0/10"), IpNetwork::parse("169.254.0.0/16"),
                                   IpNetwork::parse("198.18.0.0/15"), IpNetwork::parse("240.0.0.0/4"),
                                   IpNetwork::parse("::1"),           IpNetwork::parse("fc00::/7"),
                                   IpNetwork::parse("fe80::/10"),     IpNetwork::parse("fec0::/10")};
    const auto plain = unmap_ipv4(address);
    return plain.is_unspecified() || std::ranges::any_of(ranges, [&](const auto& range) {
               return range && (plain.is_v4() ? range->contains(plain.to_v4().to_bytes())
                                              : range->contains(plain.to_v6().to_bytes()));
           });
}

// A bind alone proves nothing, because `ip_nonlocal_bind` allows any address. IPv4 has no route from a foreign
// address. IPv6 has, but it chooses the target as the source if it can.
bool is_own_address(const ip::address& address) {
    const auto plain = unmap_ipv4(address);
    return plain.is_loopback() || plain.is_unspecified() || source_of_route(plain, plain.is_v4()) == plain;
}

std::optional<ip::address> source_towards(const ip::address& to) {
    return source_of_route(unmap_ipv4(to), false);
}

bool PublicAccess::is_stranger(const ip::address& caller) const {
    return !in_private_range(caller) && std::ranges::count(members, unmap_ipv4(caller)) == 0 &&
           !is_own_address(caller);
}

}  // namespace conductor
