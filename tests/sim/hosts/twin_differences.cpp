#include "twin_differences.hpp"

#include <algorithm>
#include <map>

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

// A smaller difference is not worth another rule in the control loop.
constexpr Duration small_difference = 10s;
// A leader waits so long on purpose, because a refused commit would fork the chain or cost the node.
constexpr Duration stop_timeout = 10s;
// An election, the long block timeout, and the wait for a stop.
constexpr Duration wasted_turn = 3s + 23s + stop_timeout;

bool has(const Script& script, Backdrop::Kind kind) {
    return std::ranges::count(script.backgrounds, kind, &Backdrop::kind) > 0;
}

bool has(const Script& script, Blow::Kind kind) {
    return std::ranges::count(script.faults, kind, &Blow::kind) > 0;
}

bool has_standby_without_l1(const Script& script) {
    return std::ranges::any_of(script.conditions, keeps_from_building);
}

// On every standby that could take over.
bool fails_gate_on_standby(const Script& script) {
    const auto no_reserves =
        std::ranges::count(script.conditions, Condition::Kind::no_reserve, &Condition::kind);
    const auto wrong_urls = std::ranges::count(script.conditions, Condition::Kind::wrong_url, &Condition::kind);
    return has(script, Backdrop::Kind::common_gate) ||
           (std::ranges::any_of(script.conditions, fails_a_gate) && no_reserves + wrong_urls > 1);
}

bool blocks_the_stop(const Backdrop& port) {
    return port.is_of_port() && port.kind != Backdrop::Kind::slow_port && !port.of_engine;
}

bool is_bad_port(const Backdrop& port) {
    return port.is_of_port() && (port.kind != Backdrop::Kind::slow_port || port.delay > 1s);
}

Duration slowest_call(const Script& script) {
    Duration slowest{};
    for (const auto& port : script.backgrounds)
        if (port.kind == Backdrop::Kind::slow_port) slowest = std::max(slowest, port.delay);
    return slowest;
}

// A successor reads its node's head after each posted block, and its leader has first waited for a report. So
// the difference grows with the delay of a port, from `small_difference` at 4 s. Under a common gate
// op-conductor moves leadership in a circle, and may spare the only fast node, so a whole start counts.
Duration allowance_for_ports(const Script& script) {
    const auto call = slowest_call(script);
    return std::max(small_difference, has(script, Backdrop::Kind::common_gate) ? 4 * call + 3s : call * 5 / 2);
}

// Each of these costs Base's node with either program, if it meets the sequencer while that builds a block.
std::size_t lasting_blows(const Script& script) {
    using enum Blow::Kind;
    return static_cast<std::size_t>(std::ranges::count_if(script.faults, [](const Blow& blow) {
        return blow.kind == conductor_killed || blow.kind == conductor_frozen || blow.kind == node_frozen ||
               blow.kind == engine_frozen;
    }));
}

// docs/failover.md promises the publication of a block if the engine returns within 5 s, and a standby tells
// its head. A conductor that loses leadership in a stall cannot acknowledge the block that it has stored.
bool may_lose_publication(const Script& script) {
    const auto hidden = std::ranges::fold_left(script.conditions, 0, [](int sum, const Condition& one) {
        return sum + (!hides_head(one) ? 0 : one.reach == Condition::Reach::standbys ? 2 : 1);
    });
    const bool lacks_gossip = has(script, Backdrop::Kind::no_peers) || has(script, Backdrop::Kind::late_gossip);
    const auto is_long = [](const Blow& blow) { return blow.passes() && blow.lasts > 5s; };
    return std::ranges::any_of(script.faults, is_long) || has(script, Blow::Kind::conductor_stalls) ||
           hidden + (lacks_gossip ? 1 : 0) > 1;
}

}  // namespace

std::string listed_difference(Script script, const Figures& own, const Figures& twin) {
    for (const auto& condition : script.conditions)
        if (condition.kind == Condition::Kind::slow_node)
            script.backgrounds.push_back({.kind = Backdrop::Kind::slow_port, .delay = condition.delay});
    using enum Backdrop::Kind;
    using enum Blow::Kind;
    const bool unstoppable = std::ranges::any_of(script.backgrounds, blocks_the_stop);
    if (script.node == NodeKind::kona && (unstoppable || has(script, conductor_frozen)))
        return "listed: kona-node cannot be stopped";
    if (own.replaced > twin.replaced) return {};
    if (misses_more(own, twin) && !(may_lose_publication(script) && own.unpublished == twin.unpublished + 1))
        return {};
    if (own.rival_left && (unstoppable || has(script, conductor_restarted)))
        return "listed: a conflicting block is refused";
    if (own.stuck > std::max(twin.stuck, lasting_blows(script))) return {};
    if ((has(script, peers_lost) || has(script, signer_down)) && slowest_call(script) > 4s)
        return "listed: lost peers beside a very slow port";
    const bool is_mute_beside_gate =
        (has(script, common_gate) || std::ranges::any_of(script.conditions, fails_a_gate)) &&
        (has(script, no_peers) || has(script, peers_lost) || has(script, signer_down));
    // The standby must report its peers. For a dead signer it must have heard a block within 2 s.
    const bool lacks_evidence = std::ranges::any_of(script.conditions, answers_as_last_release) ||
                                (has(script, signer_down) && slowest_call(script) > 1s);
    if (is_mute_beside_gate && fails_gate_on_standby(script) && lacks_evidence)
        return "listed: a mute leader without evidence";

    // op-conductor mostly sits such a stall out. A failover can then meet any port that keeps a node from
    // starting.
    const bool fails_over_early = script.node == NodeKind::op_node && has(script, conductor_stalls);
    if (fails_over_early && std::ranges::any_of(script.backgrounds, is_bad_port))
        return "listed: a short stall";

    // Under such a gate the two programs move leadership at other moments, and either may have the last node
    // that can be started.
    if (own.stopped && has(script, flapping_gate) && std::ranges::any_of(script.backgrounds, is_bad_port))
        return "listed: no node can be started";
    // A call that meets a pause of 5 s then exceeds the timeout of either program.
    if (own.stopped && has(script, pauses) && slowest_call(script) > 5s)
        return "listed: no node can be started";

    const bool waits_for_stop = script.node != NodeKind::op_node;
    const bool frozen_then_election = (has(script, node_frozen) || has(script, engine_frozen)) &&
                                      (has(script, conductor_killed) || has(script, host_killed));
    if (waits_for_stop && frozen_then_election && own.gap < wasted_turn && own.lag <= twin.lag + wasted_turn)
        return "listed: a frozen node is elected";
    // A slow import must not reach such a standby at all.
    const bool only_slow_import =
        has(script, slow_import) && !has(script, engine_frozen) && !has(script, node_frozen);
    if (has_standby_without_l1(script) && !only_slow_import && own.gap < twin.gap + wasted_turn &&
        own.lag <= twin.lag + wasted_turn)
        return "listed: a standby without L1";
    const bool stalls = has(script, node_stalls) || has(script, engine_stalls);
    const bool freezes = has(script, node_frozen) || has(script, engine_frozen) || has(script, pauses);
    // Leadership goes to a node whose stop still waits for a stalled seal, or for a commit that has failed.
    const bool leads_while_stopping = (has(script, transfer) && (stalls || freezes)) ||
                                      (has(script, conductor_restarted) && fails_gate_on_standby(script));
    const bool unanswered = unstoppable || (waits_for_stop && leads_while_stopping);
    // If every port hangs, the last sequencer builds until its leader gives up on the stop. op-conductor waits
    // longer for that, so its chain stops later.
    const bool wait_counts = waits_for_stop || (own.stopped && twin.stopped);
    // Users ask for a missing block every two block times.
    const auto bound = allowance_for_ports(script) + (unanswered && wait_counts ? stop_timeout : 0s) +
                       (misses_more(own, twin) ? 2 * script.slot_time : 0s);
    if (own.gap >= twin.gap + bound || own.lag >= twin.lag + bound) return {};
    if (own.stuck > twin.stuck) return "listed: a fault during a block";
    if (misses_more(own, twin)) return "listed: an unpublished block";
    if (is_mute_beside_gate) return "listed: lost peers beside a failing gate";
    if (unanswered) return "listed: an unanswered stop";
    if (std::ranges::any_of(script.backgrounds, is_bad_port)) return "listed: a slow or failing port";
    // The limit does not hold up a leader whose node is gone.
    const bool loses_node = std::ranges::any_of(script.faults, [&](const Blow& blow) {
        return blow.kind == node_killed && blow.on_leader && blow.at == script.faults.front().at;
    });
    if (has(script, flapping_gate) && !loses_node) return "listed: the rate limit";
    if ((!waits_for_stop && stalls) || has(script, engine_restarts)) return "listed: a false suspicion";
    if (fails_over_early) return "listed: a short stall";
    const bool coincide = script.faults.size() == 2 && script.faults.front().at == script.faults.back().at;
    if (coincide && has(script, slow_block)) return "listed: a slow block after a failover";
    if (has(script, no_peers) && has(script, conductor_restarted)) return "listed: a short stall";
    return {};
}

unsigned counted_with(const std::string& kind) {
    static const std::map<std::string, unsigned> counts{
        {"listed: a conflicting block is refused", 155},
        {"listed: a false suspicion", 5},
        {"listed: a fault during a block", 28},
        {"listed: a frozen node is elected", 1},
        {"listed: a mute leader without evidence", 3},
        {"listed: a short stall", 25},
        {"listed: a slow or failing port", 182},
        {"listed: a standby without L1", 26},
        {"listed: an unanswered stop", 46},
        {"listed: an unpublished block", 4},
        {"listed: kona-node cannot be stopped", 34},
        {"listed: lost peers beside a failing gate", 6},
        {"listed: lost peers beside a very slow port", 135},
        {"listed: no node can be started", 20},
        {"listed: the rate limit", 6},
    };
    return counts.contains(kind) ? counts.at(kind) : 0;
}

}  // namespace conductor::sim::hosts
