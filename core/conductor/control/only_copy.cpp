#include "core/conductor/control/only_copy.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

// A standby without gossip would lack a published block too.
bool tells_of_gossip(const peer_status::PeerEntry& row) {
    return row.status.head && !row.status.gossip_missing;
}

bool may_take_over_at_once(const peer_status::Candidate& member) {
    using enum peer_status::Continuation;
    const auto state = member.rank.continuation;
    return member.bar == peer_status::Bar::none && (state == ready || state == unknown);
}

}  // namespace

std::optional<Instant> OnlyCopy::protected_until(const Facts& facts) const {
    const auto& s = facts.situation;
    if (!facts.waits_since || !s.sequencing() || s.node_down() || s.protections.guards_commits || !s.head)
        return std::nullopt;
    // Any other silence is op-node's own, unless the engine has only just returned.
    if (!s.node.engine_silent && spared_ != s.head->number) return std::nullopt;
    // If both programs hang, no import has failed, and op-node finishes it before it obeys a stop.
    if (facts.node_hangs && !s.node.refuses) return std::nullopt;
    if (any_node_has(s.peers, *s.head, facts.node_head >= s.head->number)) return std::nullopt;
    // Unless a standby shows the lack, the block may well be published, and a quick failover is worth more.
    if (std::ranges::none_of(s.peers.rows, tells_of_gossip) &&
        std::ranges::any_of(candidates(s.peers), may_take_over_at_once))
        return std::nullopt;
    return *facts.waits_since + longest_wait;
}

}  // namespace conductor::control
