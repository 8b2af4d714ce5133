#include "core/raft/transport/unidentified_peers.hpp"

#include <algorithm>

namespace conductor::transport {

using consensus::Connection;

std::optional<Connection> UnidentifiedPeers::enter(Connection id) {
    held_.emplace(id, 0);
    if (held_.size() <= limits_.sockets) return std::nullopt;
    return held_.begin()->first;
}

std::optional<Connection> UnidentifiedPeers::holds(Connection id, std::size_t bytes) {
    const auto place = held_.find(id);
    if (place == held_.end()) return std::nullopt;
    bytes_ = bytes_ - place->second + bytes;
    place->second = bytes;
    if (bytes_ <= limits_.bytes) return std::nullopt;
    return std::ranges::max_element(held_, {}, [](const auto& held) { return held.second; })->first;
}

void UnidentifiedPeers::leave(Connection id) {
    const auto place = held_.find(id);
    if (place == held_.end()) return;
    bytes_ -= place->second;
    held_.erase(place);
}

}  // namespace conductor::transport
