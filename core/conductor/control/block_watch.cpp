#include "core/conductor/control/block_watch.hpp"

#include <utility>

namespace conductor::control {

namespace {

// A member whose sequencer fails unnoticed by its checks would otherwise outrank its successor again at once.
constexpr Duration distrust_span = std::chrono::minutes{5};
// Heavy blocks recur, such as the first one of each epoch. Each would cost a round of short turns again.
constexpr Duration slowness_lasts = std::chrono::minutes{10};
// libp2p drops a connection whose packets vanish after 40 s: it pings after 30 s of silence, and waits 10 s.
constexpr Duration link_is_proven_after = std::chrono::seconds{45};

}  // namespace

void BlockWatch::expect(Instant now, bool blocks) {
    if (blocks == expected_since_.has_value()) return;
    expected_since_ = blocks ? std::optional{now} : std::nullopt;
    worked_at_ = now;
    begun_anew_ = false;
    if (blocks) block_begun_at_ = now;
}

// Each member times the reigns itself, so the turns need no report. One that ends at once was no turn.
void BlockWatch::leader_changed(Instant now, bool was_led) {
    const auto reign = now - std::exchange(block_begun_at_, now);
    if (was_led && reign >= timeout_ * 3 / 4) vain_turns_ = reign >= long_turn_ * 3 / 4 ? 1 : vain_turns_ + 1;
    if (now - stored_at_ >= long_turn_) slow_until_ = {};
}

void BlockWatch::begin_anew(Instant now) {
    if (!begun_anew_) worked_at_ = block_begun_at_ = now;
    begun_anew_ = true;
}

// The node may have stood still too, and the end of the turn would discard its heavy block. But a turn that
// began anew would let a short stall keep a dead sequencer for much longer.
bool BlockWatch::stalled(Instant now, Duration late) {
    // The stall may have begun a second before the timer was due, and the node repeats a failed commit after
    // another.
    if (!std::exchange(begun_anew_, true)) late += std::chrono::seconds{2};
    worked_at_ = std::min(now, worked_at_ + late);
    block_begun_at_ = std::min(now, block_begun_at_ + late);
    return expected_since_ && now > next_block_at() + std::chrono::seconds{1};
}

void BlockWatch::block_stored(Instant now, BlockNumber number, std::uint64_t timestamp_s, bool own) {
    block_time_.block_stored(number.value(), timestamp_s);
    const auto took = now - std::exchange(block_begun_at_, now);
    if (vain_turns_ > 0 && took > timeout_ && took <= long_turn_) slow_until_ = now + slowness_lasts;
    vain_turns_ = 0;
    stored_ = number;
    begun_anew_ = false;
    stored_at_ = worked_at_ = now;
    if (own) distrusted_until_ = {};
}

void BlockWatch::give_up(Instant now, Term term) {
    gave_up_in_ = term;
    distrusted_until_ = now + distrust_span;
    worked_at_ = now;
    begun_anew_ = false;
}

// If no leader's blocks arrive, as when all signers have failed, another round of turns would not help.
void BlockWatch::gossip_stays_away(Instant now) {
    if (now < distrusted_until_) distrusted_until_ = now + distrust_span;
}

Duration BlockWatch::gossip_limit() const {
    return timeout_ == Duration::zero() ? link_is_proven_after : timeout_;
}

Duration BlockWatch::limit(Fitness fitness) const {
    // No gate watches the head's age. The turn is then as long as if one did: that gate would fail when the
    // head is `stall_limit_` old, and a leader that begins with such a head would never be healthy.
    if (timeout_ == Duration::zero() && fitness == Fitness::healthy && stall_limit_ != Duration::zero()) {
        const auto fresh_for = stall_limit_ - (worked_at_ - stored_at_);
        return fresh_for > Duration::zero() ? std::max(fresh_for, turn_) : long_turn_;
    }
    // op-conductor gives up a leader whose head grows too old, and lets the next one build for ever.
    if (timeout_ == Duration::zero()) return fitness == Fitness::aged ? turn_ : long_turn_;
    // The end of a turn discards the block in progress, so short turns alone would stop a chain whose nodes are
    // all slow. As many turns are long as is possible if no member is to wait for two of them. The first goes
    // to a node that has not been tried, because op-node stays busy with a discarded block.
    const bool tries_long = vain_turns_ >= std::max<std::size_t>(others_, 1);
    if (tries_long || worked_at_ < slow_until_) return long_turn_;
    // The timeout fits a sequencer that is running. After a common fault, the first block may be slow.
    return worked_at_ >= distrusted_until_ ? timeout_ : turn_;
}

std::optional<Instant> BlockWatch::deadline(Fitness fitness) const {
    const bool unlimited = timeout_ == Duration::zero() && stall_limit_ == Duration::zero();
    if (!expected_since_ || (fitness == Fitness::healthy && unlimited)) return std::nullopt;
    return worked_at_ + limit(fitness);
}

// op-node publishes no old block, so an unhealthy leader's gossip may be fine. A link does not count while the
// blocks are old, so the rule that needs links holds for such a leader too.
Overdue BlockWatch::overdue(Instant now, Fitness fitness, const peer_status::View& peers) const {
    if (const auto due = deadline(fitness); due && now >= *due) return Overdue::commit;
    return fitness == Fitness::healthy || timeout_ == Duration::zero() ? gossip_lost(now, peers)
                                                                       : Overdue::nothing;
}

// One node may be deaf itself, so it takes two. And one of them must take the blocks from its log, because a
// node that imports nothing looks like lost gossip too.
//
// Standbys that are cut off lack gossip as well, and a transfer to them would cut the users off. So without a
// timeout only those count to which this leader's node has been connected throughout.
Overdue BlockWatch::gossip_lost(Instant now, const peer_status::View& peers) const {
    if (!expected_since_) return Overdue::nothing;
    std::size_t fed = 0, behind = 0;
    bool worked = false;
    // A node can fetch from another what that one has from its log. It is then never ahead of that one.
    const auto second_hand = [&](const peer_status::Head& head) {
        return head.number.next() < stored_ && std::ranges::any_of(
                                                   peers.rows,
                                                   [&](const auto& other) {
                                                       return other.status.gossip_missing &&
                                                              other.status.head &&
                                                              other.status.head->number >= head.number;
                                                   });
    };
    for (const auto& row : peers.rows) {
        const auto& status = row.status;
        const auto led_for = now - row.age.value_or(Duration::zero()) - *expected_since_;
        worked = worked || (status.gossip_missing && *status.gossip_missing + gossip_limit() < led_for);
        const auto missing = std::min(status.gossip_missing.value_or(led_for), led_for);
        const auto since = *expected_since_ + led_for - missing;
        const auto& link = row.node_link;
        const bool counts =
            timeout_ != Duration::zero() ||
            (link && status.head && link->until - std::max(link->from, since) >= link_is_proven_after);
        // A poll that comes a little early must not cost another interval.
        if (status.gossip_missing && missing >= gossip_limit() * 9 / 10)
            fed += counts ? 1 : 0;
        else if (status.continuation == peer_status::Continuation::behind ||
                 (status.continuation == peer_status::Continuation::ready && status.head &&
                  second_hand(*status.head)))
            behind += counts ? 1 : 0;
        else if (status.head && status.continuation != peer_status::Continuation::cannot)
            return Overdue::nothing;
    }
    if (fed == 0 || fed + behind < 2) return Overdue::nothing;
    return worked ? Overdue::gossip_ended : Overdue::gossip;
}

}  // namespace conductor::control
