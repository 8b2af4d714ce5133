// The evidence that a leader's blocks reach no other node
// (docs/design/control-loop.md#evidence-of-lost-gossip). All its times derive from GossipPeers::timeout. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

/// What the driver says of its node's gossip network.
struct GossipPeers {
    std::string own_id{};  ///< empty if it is unknown
    /// Within this time the node drops a peer whose packets vanish. Without it a connection proves nothing.
    std::optional<Duration> timeout{};
    std::vector<std::string> connected{};
};

enum class GossipLoss : std::uint8_t {
    unproven,
    throughout,  ///< no block of this leader has reached another node
    ended,       ///< its earlier blocks have
};

class GossipEvidence {
public:
    /// A member's time as the producing leader.
    struct Turn {
        Instant began;
        BlockNumber stored;
        Duration block_timeout;  ///< `control.block-timeout`, or zero
    };

    void peers_seen(Instant asked_at, const GossipPeers& peers);
    void block_stored(std::uint64_t timestamp_s, std::chrono::nanoseconds wall);

    /// The longest pause before the next peers_seen(). Empty if the driver reports no timeout.
    [[nodiscard]] std::optional<Duration> look_period() const;
    /// Unknown unless the node has listed its peers after `since`.
    [[nodiscard]] peer_status::Tristate has_peers(std::optional<Instant> since) const;
    /// Sets View::link_proof, and the link of each row.
    void add_to(peer_status::View& peers) const;

    /// For so long the other nodes must have lacked gossip. Zero if nothing can prove a loss.
    [[nodiscard]] static Duration limit(Duration block_timeout, const peer_status::View& peers);
    /// `peers` has passed add_to().
    [[nodiscard]] static GossipLoss judge(Instant now, const Turn& turn, const peer_status::View& peers);

private:
    Duration timeout_{};
    std::optional<Instant> listed_at_;
    bool has_peers_{false};
    std::map<std::string, peer_status::NodeLink> links_;  ///< by peer id
};

}  // namespace conductor::control
