// The networks from which the Raft port accepts connections (`raft.allow-cidr`). A value; any thread.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <string>
#include <vector>

#include "core/lib/base/ip_network.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::transport {

class AllowList {
public:
    /// Admits all addresses.
    AllowList() = default;
    /// Each text is `10.0.0.0/8`, `fd00::/8` or a single address. An empty list admits all addresses. The error
    /// names the invalid text.
    [[nodiscard]] static Result<AllowList, ErrorText> parse(const std::vector<std::string>& networks);

    /// An IPv4 address that arrived on an IPv6 socket counts as IPv4.
    [[nodiscard]] bool admits(const boost::asio::ip::address& address) const;

private:
    std::vector<IpNetwork> networks_;
};

}  // namespace conductor::transport
