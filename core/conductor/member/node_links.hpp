// Remembers to which other nodes this member's node has been connected without a break. That is the evidence by
// which a leader blames itself for lost gossip (docs/design/control-loop.md#block-timeout). Pure.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::member {

class NodeLinks {
public:
    /// The node has listed these peer ids, in answer to a question of `asked_at`.
    void seen(Instant asked_at, const std::vector<std::string>& connected) {
        // In a longer pause a connection may have ended and begun again.
        if (asked_at - seen_at_ > std::chrono::seconds{15}) since_.clear();
        seen_at_ = asked_at;
        std::erase_if(since_, [&](const auto& link) { return std::ranges::count(connected, link.first) == 0; });
        for (const auto& id : connected) since_.emplace(id, asked_at);
    }
    /// The time so far proves nothing.
    void begin_anew() { since_.clear(); }

    [[nodiscard]] std::optional<peer_status::NodeLink> to(const std::string& peer_id) const {
        const auto link = since_.find(peer_id);
        if (link == since_.end()) return std::nullopt;
        return peer_status::NodeLink{link->second, seen_at_};
    }

private:
    std::map<std::string, Instant> since_;
    Instant seen_at_{};
};

}  // namespace conductor::member
