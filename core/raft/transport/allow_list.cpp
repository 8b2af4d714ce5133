#include "core/raft/transport/allow_list.hpp"

#include <algorithm>

#include "core/lib/runtime/listener.hpp"

namespace conductor::transport {

namespace ip = boost::asio::ip;

Result<AllowList, ErrorText> AllowList::parse(const std::vector<std::string>& networks) {
    AllowList list;
    for (const auto& text : networks) {
        const auto network = IpNetwork::parse(text);
        if (!network) return ErrorText{"'" + text + "' is not a network such as 10.0.0.0/8"};
        list.networks_.push_back(*network);
    }
    return list;
}

bool AllowList::admits(const ip::address& address) const {
    if (networks_.empty()) return true;
    const auto from = unmap_ipv4(address);
    return std::ranges::any_of(networks_, [&](const IpNetwork& network) {
        return from.is_v4() ? network.contains(from.to_v4().to_bytes())
                            : network.contains(from.to_v6().to_bytes());
    });
}

}  // namespace conductor::transport
