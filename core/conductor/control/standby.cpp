#include "core/conductor/control/standby.hpp"

#include <algorithm>

namespace conductor::control {

bool may_feed(const StandbyInputs& inputs, std::optional<BlockNumber> node_head) {
    const auto& s = inputs.situation;
    const bool enabled = inputs.settings.added.feeds_standby && inputs.settings.depth > 1;
    const bool takes_blocks =
        !s.sequencer.silent() && s.node.may_lead() && !inputs.at_head.drops_posted(inputs.now);
    // op-node would take the blocks of a dropped branch again, and then stay on it.
    const bool below_dropped_block = std::ranges::any_of(s.peers.rows, [&](const auto& row) {
        return row.status.first_left && node_head < row.status.first_left->number;
    });
    return enabled && !s.overridden && takes_blocks && !below_dropped_block;
}

bool head_is_published(const Situation& situation) {
    return situation.head && any_node_has(situation.peers, *situation.head, false);
}

void report_rank(const StandbyInputs& inputs, const Feed& feed, peer_status::Status& status) {
    using enum peer_status::Continuation;
    const auto& s = inputs.situation;
    if (!inputs.settings.added.reports_rank) return;
    status.successors = known_successors(s.peers);
    if (inputs.settings.witness) return;
    status.priority = inputs.settings.priority;
    status.drops_head = inputs.at_head.drops_head();
    if (!s.leads) status.gossip_missing = feed.gossip_missing(inputs.now);

    const bool lacks_head = status.drops_head || (s.head && feed.node_head() < s.head->number);
    const bool beyond_repair = lacks_head && inputs.at_head.drops_posted(inputs.now);
    const bool unusable = s.sequencer.refuses() || !s.node.may_lead() || beyond_repair;
    // Silence excludes no member. It may be the only one that is left, and merely slow.
    const bool doubtful = s.sequencer.active() == Active::unknown || s.sequencer.silent() || s.node.headless;
    const auto by_blocks = feed.continuation(inputs.now, head_is_published(s));
    status.continuation = unusable ? cannot : std::min(by_blocks, doubtful ? behind : ready);
}

}  // namespace conductor::control
