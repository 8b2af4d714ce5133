// `raft.allow-cidr`: whose connections are looked at at all. Values; any thread.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <string>
#include <vector>

#include "core/base/ip_network.hpp"
#include "core/base/result.hpp"

namespace conductor::transport {

class AllowList {
public:
    /// Everybody.
    AllowList() = default;
    /// `10.0.0.0/8`, `fd00::/8`, or a single address; none: everybody.
    ///   errors  naming the text that is no network
    [[nodiscard]] static Result<AllowList, ErrorText> parse(const std::vector<std::string>& networks);

    /// An IPv4 address that arrived on an IPv6 socket counts as IPv4.
    [[nodiscard]] bool admits(const boost::asio::ip::address& address) const;

private:
    std::vector<IpNetwork> networks_;
};

}  // namespace conductor::transport
