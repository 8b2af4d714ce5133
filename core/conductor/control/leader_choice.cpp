#include "core/conductor/control/leader_choice.hpp"

#include <algorithm>
#include <utility>

namespace conductor::control {

namespace {

using peer_status::Continuation;

// Such blocks are lost unless this member stores them.
bool has_blocks_above_log(const LeaderInputs& in) {
    const auto& s = in.situation;
    return s.node.unstored || (s.head && in.node_head > s.head->number);
}

// A node that sequences or has followed L1 is not repaired by posting, so its distance tells nothing.
bool is_beyond_repair_depth(const LeaderInputs& in, Instant elected_at) {
    const auto& s = in.situation;
    if (!in.node_head || !s.head) return false;
    if (s.node.left_since || s.sequencer.active() == Active::yes) return false;
    constexpr Duration usual = std::chrono::seconds{2};
    // Short blocks are small, and quickly posted. A node that still lacks many of them after a while is slow.
    const bool by_time =
        in.settings.depth_by_block_time && in.node_seen_at < elected_at + in.settings.catchup_timeout;
    const auto block_time = by_time ? in.watch.block_time().value_or(usual) : usual;
    // So many blocks come in the usual time.
    const auto factor = static_cast<std::uint64_t>(usual / std::clamp(block_time, usual / 10, usual));
    return in.node_head->value() + in.settings.depth * factor < s.head->number.value();
}

Continuation own_continuation(const LeaderInputs& in, const NodeLiveness& liveness, Instant elected_at) {
    // A stop does not make a node that offers conflicting blocks drop its block.
    if (liveness.dead() || in.situation.node.offers_rival || in.starts.rules_out_node())
        return Continuation::cannot;
    return is_beyond_repair_depth(in, elected_at) || in.situation.node_down() ? Continuation::behind
                                                                              : Continuation::ready;
}

peer_status::Rank own_rank(const LeaderInputs& in, const NodeLiveness& liveness, Instant elected_at) {
    const auto& health = in.situation.health;
    const bool others_have_builders = std::ranges::any_of(in.situation.peers.rows, [](const auto& row) {
        return row.status.builder == peer_status::Tristate::yes;
    });
    const bool lacks_builder = others_have_builders && !in.settings.builder;
    // Only new blocks make a head young again, and a leader without its builder still builds.
    const bool fault_is_excused = health.only_stale || (health.only_partial && in.settings.rules.hold_partial);
    return {.continuation = own_continuation(in, liveness, elected_at),
            .passes = health.healthy || fault_is_excused,
            .complete = health.healthy && !health.degraded && !lacks_builder,
            .priority = in.settings.priority};
}

}  // namespace

bool expects_blocks(const LeaderInputs& in) {
    const auto& s = in.situation;
    if (!s.acts_as_leader() || s.stopping || !s.head) return false;
    // The blocks of an override are published without a commit. A transfer would stop that chain or fork it.
    if (s.overridden) return false;
    // A neighbour's blocks look the same, and would keep this leader for ever. The next one makes its own
    // checks.
    if (s.node_chain == NodeChain::disputed) return true;
    return !has_blocks_above_log(in) && !in.starts.holds_back_any_leader();
}

Successors members_that_follow_l1(const LeaderInputs& in) {
    const auto& s = in.situation;
    const bool resets_log_itself = s.overrules_log() && !in.starts.failure();
    if (!in.settings.added.follows_reorganisations || !s.head || resets_log_itself) return {};
    const auto own = in.node_head && !s.node.forked_at ? OwnNode::keeps : OwnNode::undecided;
    return followers_of_l1(s.peers, *s.head, in.settings.witness ? OwnNode::none : own);
}

LeaderChoice::Review LeaderChoice::review(const LeaderInputs& in, std::vector<ServerId> avoided) {
    const auto& s = in.situation;
    unreached_ = s.node_down();
    builds_unreached_ = builds_unreached_ && unreached_;
    const auto node = liveness(in);
    auto own = own_rank(in, node, elected_at_);
    import_.review(
        s, in.settings.rules, in.node_head, in.node_seen_at,
        expects_blocks(in) && own.continuation == Continuation::ready && in.now >= in.watch.next_block_at());
    if (import_.hangs()) own.continuation = Continuation::behind;
    if (s.health.healthy && health_has_settled(in)) healthy_at_ = in.now;
    const bool fails = !own.passes || node.dead();
    const bool begins_to_fail = fails && !failing_since_;
    failing_since_ = fails ? std::optional{failing_since_.value_or(in.now)} : std::nullopt;

    const auto overdue = what_is_overdue(in);
    verdict_ = {};
    const bool spares = spares_only_copy(in);
    if (overdue != Overdue::nothing || (!spares && may_be_outranked(in, own))) {
        // A turn that is well under way is finished, or it would cost the halt its time twice.
        const bool may_pass_on = in.settings.added.chooses_target && expects_blocks(in) &&
                                 !health_has_settled(in) && !has_produced();
        const LeaderFacts facts{.peers = s.peers,
                                .own = own,
                                .overdue = overdue,
                                .tries_unknown = tries_unknown(in, own),
                                .failed = std::move(avoided),
                                .lacks_builder = !own.passes && s.health.only_partial,
                                .followers_of_l1 = members_that_follow_l1(in),
                                .has_produced = has_produced(),
                                .dead_since = node.dead() ? s.node.silent_since : std::nullopt,
                                .suspected_at = node.suspected() ? node.dead_at() : std::nullopt,
                                .failing_since = failing_since_,
                                .won_at = by_chance_ ? std::optional{elected_at_} : std::nullopt,
                                .gossip_lost_in = in.watch.gossip_lost_in(),
                                .unimported = import_.hangs() ? s.head : std::nullopt,
                                .fails_by_certificate = !own.passes && s.health.only_certificates,
                                .had_turn = in.watch.had_turn(),
                                .turns = in.watch.turns(),
                                .term = may_pass_on ? s.term : Term{},
                                .elected_at = elected_at_,
                                .failing_gates = s.health.failing,
                                .gate_failed_at = s.health.failed_at,
                                .heard_at = s.node.heard_at};
        verdict_ = succession_.decide(in.now, facts);
    }
    return {.needs_reports = begins_to_fail || verdict_.awaits_turn,
            .needs_look = begins_to_fail && ImportWatch::applies(s, in.settings.rules),
            .timed_out = overdue == Overdue::commit,
            .spares_block = spares && verdict_.motive == Motive::none && only_copy_.spare(s.head->number)};
}

// This leader can go on itself, so a better member that the strategy leaves out is no reason to stop.
bool LeaderChoice::strategy_answered(const Answer& answer) {
    if (verdict_.motive != Motive::planned) return false;
    if (const auto* ranked = std::get_if<Ranked>(&answer))
        for (auto& group : verdict_.successors)
            std::erase_if(group,
                          [&](const ServerId& id) { return std::ranges::count(ranked->targets, id) == 0; });
    std::erase_if(verdict_.successors, [](const auto& group) { return group.empty(); });
    if (verdict_.successors.empty()) succession_.reset();
    return !verdict_.successors.empty();
}

Fitness LeaderChoice::fitness(const LeaderInputs& in) const {
    const auto& health = in.situation.health;
    if (health.healthy) return Fitness::healthy;
    const bool aged = health.fault == FaultClass::stale && healthy_at_ >= in.watch.idle_since();
    // A start takes several calls, and op-conductor allows 10 s for each. The short timeout would end it half
    // done.
    const bool in_first_start = in.starting && !in.starts.failure();
    return aged && !in_first_start ? Fitness::aged : Fitness::unhealthy;
}

std::optional<Instant> LeaderChoice::only_copy_protected_until(const LeaderInputs& in) const {
    return only_copy_.protected_until({.situation = in.situation,
                                       .node_head = in.node_head,
                                       .waits_since = has_produced() ? in.watch.idle_since() : std::nullopt,
                                       .node_hangs = in.node_hangs});
}

// A gate that asks the engine fails as soon as that is away.
bool LeaderChoice::spares_only_copy(const LeaderInputs& in) const {
    return in.now < only_copy_protected_until(in) &&
           (!in.situation.health.healthy || liveness(in, std::nullopt).dead());
}

NodeLiveness LeaderChoice::liveness(const LeaderInputs& in) const {
    return liveness(in, only_copy_protected_until(in));
}

NodeLiveness LeaderChoice::liveness(const LeaderInputs& in, std::optional<Instant> spared_until) const {
    return {in.now,
            {.situation = in.situation,
             .idle_since = in.watch.idle_since(),
             .node_limit = in.settings.node_limit,
             .start_failed = in.starts.failure().has_value(),
             .was_handed_block = !by_chance_ && !has_produced(),
             .has_produced = has_produced(),
             .builds_unreached = builds_unreached_,
             .spared_until = spared_until}};
}

// The checks lag, so their first results in a term describe the time before the election.
bool LeaderChoice::health_has_settled(const LeaderInputs& in) const {
    return in.now >= elected_at_ + in.settings.succession.settle;
}

Overdue LeaderChoice::what_is_overdue(const LeaderInputs& in) const {
    const auto& s = in.situation;
    if (const auto overdue = in.watch.overdue(in.now, fitness(in), s.peers); overdue != Overdue::nothing)
        return overdue;
    if (!in.settings.added.replaces_slow_leader || !expects_blocks(in)) return Overdue::nothing;
    // The standbys have the same old head, so no rank shows that they are better than a slow leader.
    const bool too_old = !s.health.healthy && s.health.fault == FaultClass::stale;
    if (!too_old || !lag_.falls_behind()) return Overdue::nothing;
    // A leader that was never healthy probably shares the fault of the last one.
    return healthy_at_ ? Overdue::slowed : Overdue::slow;
}

// Whether a better member is a reason for a transfer while nothing is overdue.
bool LeaderChoice::may_be_outranked(const LeaderInputs& in, const peer_status::Rank& own) const {
    const auto& s = in.situation;
    // op-conductor's table leaves only one question open: how long an unhealthy sequencer may run.
    if (in.settings.rules.go_table)
        return s.sequencer.active() == Active::yes && !s.health.healthy && health_has_settled(in);
    return !has_blocks_above_log(in) || own.continuation != Continuation::ready;
}

// Nothing shows that a member of unknown state is better. If this one was elected in its present state, the
// last leader has probably had the same fault, so leadership moves on only slowly.
bool LeaderChoice::tries_unknown(const LeaderInputs& in, const peer_status::Rank& own) const {
    const auto led_for = in.now - elected_at_;
    if (in.situation.node_down() && !builds_unreached_) return true;
    if (own.continuation == Continuation::behind) return led_for >= in.settings.catchup_timeout;
    return !own.passes && (healthy_at_ || led_for >= in.settings.recovery_grace);
}

}  // namespace conductor::control
