#include "core/conductor/control/block_watch.hpp"

#include <utility>

#include "core/conductor/control/gossip_evidence.hpp"

namespace conductor::control {

namespace {

// A member whose sequencer fails unnoticed by its checks would otherwise outrank its successor again at once.
constexpr Duration distrust_span = std::chrono::minutes{5};
// Heavy blocks recur, such as the first one of each epoch. Each would cost a round of short turns again.
constexpr Duration slowness_lasts = std::chrono::minutes{10};
// In less time a sound node may not have finished its block.
constexpr Duration shortest_turn = std::chrono::seconds{3};

bool long_turn_is_due(std::size_t vain_turns, std::size_t others) {
    return vain_turns >= std::max<std::size_t>(others, 1);
}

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
    // A crash may end a long turn early. Another one right after it would break the bound of the halt.
    const bool was_long =
        reign >= long_turn_ * 3 / 4 || (long_turn_is_due(vain_turns_, std::max(others_, others_before_)) &&
                                        reign > turn_ + std::chrono::seconds{1});
    // A link may be cut during a long turn, which then looks like a time without a leader.
    if (was_long && (was_led || vain_turns_ > 0))
        vain_turns_ = 1;
    else if (was_led && reign >= timeout_ * 3 / 4)
        ++vain_turns_;
    if (now - stored_at_ >= long_turn_) slow_until_ = {};
}

// A turn that ends with the loss of the quorum counts too, or the next election could repeat it. One that
// may be repeated must not count as a turn in vain, or its repetition would be a long one.
void BlockWatch::term_ended(Instant now, Term term) {
    if (expected_since_ && now >= worked_at_ + shortest_turn)
        turns_.own_turn_ended(term);
    else if (expected_since_ && gave_up_in_ != term)
        block_begun_at_ = now;
    others_before_ = others_;
    expect(now, false);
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
    others_before_ = 0;
    turns_.block_stored(number);
    stored_ = number;
    lasts_until_ = {};
    begun_anew_ = false;
    stored_at_ = worked_at_ = now;
    if (own) distrusted_until_ = {};
}

void BlockWatch::give_up(Instant now, Term term, Overdue why) {
    if (why == Overdue::gossip || why == Overdue::gossip_ended) round_.give_up(now, term);
    turns_.own_turn_ended(term);
    gave_up_in_ = term;
    distrusted_until_ = now + distrust_span;
    worked_at_ = now;
    begun_anew_ = false;
}

// If no leader's blocks arrive, as when all signers have failed, another round of turns would not help. Any
// other distrust ends in time, because some kinds of node never have gossip.
void BlockWatch::note_gossip(Instant now, bool deaf, const peer_status::View& peers) {
    const bool missing = deaf || std::ranges::any_of(peers.rows, [](const peer_status::PeerEntry& row) {
                             return row.status.gossip_missing && !row.was_drained;
                         });
    round_.block_stored(now, missing, std::max(gossip_limit(peers), long_turn_), peers);
    if (deaf && gossip_lost_in() != Term{} && now < distrusted_until_) distrusted_until_ = now + distrust_span;
}

Duration BlockWatch::gossip_limit(const peer_status::View& peers) const {
    return GossipEvidence::limit(timeout_, peers);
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
    const bool tries_long = long_turn_is_due(vain_turns_, std::max(others_, others_before_));
    if (tries_long || worked_at_ < slow_until_) return long_turn_;
    // The timeout fits a sequencer that is running. After a common fault, the first block may be slow.
    return worked_at_ >= distrusted_until_ ? timeout_ : turn_;
}

std::optional<Instant> BlockWatch::deadline(Fitness fitness) const {
    const bool unlimited = timeout_ == Duration::zero() && stall_limit_ == Duration::zero();
    if (!expected_since_ || (fitness == Fitness::healthy && unlimited)) return std::nullopt;
    return std::max(worked_at_ + limit(fitness), lasts_until_);
}

// op-node publishes no old block, so an unhealthy leader's gossip may be fine. A link does not count while the
// blocks are old, so the rule that needs links holds for such a leader too.
Overdue BlockWatch::overdue(Instant now, Fitness fitness, const peer_status::View& peers) const {
    if (const auto due = deadline(fitness); due && now >= *due) return Overdue::commit;
    if (!expected_since_ || (fitness != Fitness::healthy && timeout_ != Duration::zero()))
        return Overdue::nothing;
    const auto loss = GossipEvidence::judge(now, {*expected_since_, stored_, timeout_}, peers);
    if (loss == GossipLoss::unproven) return Overdue::nothing;
    // A standby that has restarted counts its time without gossip anew, which must not begin another round.
    return loss == GossipLoss::ended && gossip_lost_in() == Term{} ? Overdue::gossip_ended : Overdue::gossip;
}

}  // namespace conductor::control
