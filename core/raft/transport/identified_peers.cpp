#include "core/raft/transport/identified_peers.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

namespace conductor::transport {

using consensus::Connection;

namespace {

constexpr std::chrono::seconds stalled_after{1};

}  // namespace

std::optional<Connection> IdentifiedPeers::enter(Connection id, Instant now) {
    std::optional<Connection> surplus;
    if (!held_.empty() && held_.size() >= max_sockets_) {
        const auto worth = [](const auto& entry) {
            return std::tuple{entry.second.proven, entry.second.heard};
        };
        surplus = std::ranges::min_element(held_, {}, worth)->first;
    }
    held_.emplace(id, Held{0, now, now, false});
    return surplus;
}

void IdentifiedPeers::prove(Connection id) {
    if (const auto place = held_.find(id); place != held_.end()) place->second.proven = true;
}

std::optional<Connection> IdentifiedPeers::holds(Connection id, std::size_t bytes, Instant now) {
    const auto place = held_.find(id);
    if (place == held_.end()) return std::nullopt;
    auto& held = place->second;
    if (held.bytes == 0) held.begun = now;
    held.heard = now;
    held.bytes = bytes;
    if (bytes == 0 || within_budget()) return std::nullopt;
    // The age of the message comes last. It finds a sender that avoids a stall with a byte now and then.
    const auto worth = [now](const auto& entry) {
        const Held& other = entry.second;
        return std::tuple{other.bytes == 0, now - other.heard < stalled_after, other.proven, other.begun};
    };
    return std::ranges::min_element(held_, {}, worth)->first;
}

void IdentifiedPeers::completed(Connection id, std::size_t bytes, Instant now) {
    if (const auto place = held_.find(id); place != held_.end())
        place->second = {bytes, now, now, place->second.proven};
}

bool IdentifiedPeers::within_budget() const {
    std::size_t total = 0;
    std::size_t largest = 0;
    for (const auto& [id, held] : held_) {
        total += held.bytes;
        largest = std::max(largest, held.bytes);
    }
    return total - largest <= shared_bytes_;
}

}  // namespace conductor::transport
