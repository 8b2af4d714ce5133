#include "core/conductor/control/gossip_evidence.hpp"

#include <algorithm>
#include <utility>

namespace conductor::control {

namespace {

using peer_status::Continuation;

struct GossipTimes {
    Duration timeout;
    /// Between two questions for the peers. A mute leader stays for up to this long after the proof.
    Duration look{timeout / 8};
    /// A connection that is listed for so long has carried packets, even if the first look came late.
    Duration proof{timeout + look};
    /// In a longer pause between two looks, a connection may have ended and begun again.
    Duration longest_pause{3 * look};
    /// A node need not publish an older block, so missing gossip says nothing then.
    Duration published_age{proof + look};
};

// A node can fetch from another what that one has from its log. It is then never ahead of that one.
bool is_second_hand(const peer_status::Status& status, BlockNumber stored, const peer_status::View& peers) {
    if (status.continuation != Continuation::ready || !status.head) return false;
    const auto number = status.head->number;
    return number.next() < stored && std::ranges::any_of(
                                         peers.rows,
                                         [&](const auto& other) {
                                             return other.status.gossip_missing && other.status.head &&
                                                    other.status.head->number >= number;
                                         });
}

}  // namespace

void GossipEvidence::peers_seen(Instant asked_at, const GossipPeers& peers) {
    const auto before = std::exchange(links_, {});
    timeout_ = peers.timeout.value_or(Duration::zero());
    listed_at_ = peers.timeout ? std::optional{asked_at} : std::nullopt;
    has_peers_ = !peers.connected.empty();
    if (!peers.timeout) return;
    for (const auto& id : peers.connected) {
        const bool lasts =
            before.contains(id) && asked_at - before.at(id).until < GossipTimes{timeout_}.longest_pause;
        links_[id] = {lasts ? before.at(id).from : asked_at, asked_at};
    }
}

void GossipEvidence::block_stored(std::uint64_t timestamp_s, std::chrono::nanoseconds wall) {
    const auto oldest = std::chrono::floor<std::chrono::seconds>(wall - GossipTimes{timeout_}.published_age);
    if (std::cmp_less(timestamp_s, oldest.count())) links_.clear();
}

std::optional<Duration> GossipEvidence::look_period() const {
    return timeout_ == Duration::zero() ? std::nullopt : std::optional{GossipTimes{timeout_}.look};
}

peer_status::Tristate GossipEvidence::has_peers(std::optional<Instant> since) const {
    return listed_at_ > since ? peer_status::tristate(has_peers_) : peer_status::Tristate::unknown;
}

void GossipEvidence::add_to(peer_status::View& peers) const {
    peers.link_proof = GossipTimes{timeout_}.proof;
    for (auto& row : peers.rows)
        if (links_.contains(row.status.peer_id)) row.node_link = links_.at(row.status.peer_id);
}

Duration GossipEvidence::limit(Duration block_timeout, const peer_status::View& peers) {
    return block_timeout == Duration::zero() ? peers.link_proof : block_timeout;
}

// One node may be deaf itself, so it takes two. And one of them must take the blocks from its log, because a
// node that imports nothing looks like lost gossip too.
//
// Standbys that are cut off lack gossip as well, and a transfer to them would cut the users off. So without a
// block timeout only those count to which this leader's node has been connected throughout.
GossipLoss GossipEvidence::judge(Instant now, const Turn& turn, const peer_status::View& peers) {
    const auto needed = limit(turn.block_timeout, peers);
    std::size_t fed = 0, behind = 0;
    bool worked = false;
    for (const auto& row : peers.rows) {
        const auto& status = row.status;
        const auto led_for = now - row.age.value_or(Duration::zero()) - turn.began;
        worked = worked || (status.gossip_missing && *status.gossip_missing + needed < led_for);
        const auto missing = std::min(status.gossip_missing.value_or(led_for), led_for);
        const auto since = turn.began + led_for - missing;
        const auto& link = row.node_link;
        const bool linked = link && status.head && link->until - std::max(link->from, since) >= needed;
        // A drained member's node may be restarting, and its conductor does not feed it.
        const bool counts = !row.was_drained && (linked || turn.block_timeout != Duration::zero());
        // A poll that comes a little early must not cost another interval.
        if (status.gossip_missing && missing >= needed * 9 / 10)
            fed += counts ? 1 : 0;
        else if (status.continuation == Continuation::behind || is_second_hand(status, turn.stored, peers))
            behind += counts ? 1 : 0;
        else if (status.head && status.continuation != Continuation::cannot)
            return GossipLoss::unproven;
    }
    if (fed == 0 || fed + behind < 2) return GossipLoss::unproven;
    return worked ? GossipLoss::ended : GossipLoss::throughout;
}

}  // namespace conductor::control
