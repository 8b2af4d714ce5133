#include "twin_script.hpp"

#include <array>

#include "core/lib/base/go_duration.hpp"
#include "core/raft/consensus/random.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr std::array node_names{"op-node", "kona-node", "Base's node"};
constexpr std::array spread_names{"everywhere",         "on the first host",  "on the other hosts",
                                  "on the second host", "with the sequencer", "host by host"};
constexpr std::array background_names{"slow port",     "failing port", "hanging port", "heavy blocks",
                                      "pauses",        "no peers",     "late gossip",  "distance",
                                      "flapping gate", "common gate"};
constexpr std::array fault_names{
    "conductor killed",  "conductor frozen", "conductor restarted", "node killed",         "node frozen",
    "engine killed",     "engine frozen",    "host killed",         "builds nothing",      "peers lost",
    "transfer",          "node stalls",      "engine stalls",       "slow block",          "conductor stalls",
    "refused transfers", "engine restarts",  "slow import",         "dies after a commit", "signer down",
    "procedure"};

// The twins may have different leaders until both have got over a fault, and the next one would hit different
// hosts.
constexpr Duration time_to_get_over = 35s;

template <class Value>
Value one_of(consensus::Random& random, std::initializer_list<Value> values) {
    return values.begin()[random.next() % values.size()];
}

Backdrop draw_background(consensus::Random& random, Duration first_fault, bool slowest_ports) {
    using enum Backdrop::Kind;
    Backdrop out{one_of(random, {slow_port, slow_port, slow_port, failing_port, failing_port, hanging_port,
                                 heavy_blocks, pauses, no_peers, late_gossip, distance, flapping_gate})};
    out.from = random.between(0s, 4s);
    if (out.is_of_port()) {
        out.spread = static_cast<Spread>(random.next() % spread_names.size());
        out.of_engine = random.next() % 2 == 0;
        out.delay = slowest_ports ? one_of<Duration>(random, {5500ms, 6s, 7500ms, 9s})
                                  : one_of<Duration>(random, {50ms, 200ms, 1500ms, 4s});
    }
    if (out.kind == no_peers || out.kind == late_gossip) out.spread = Spread::second_host;
    if (out.kind == flapping_gate) {
        out.spread = Spread::with_the_sequencer;
        out.until = first_fault - random.between(1s, 3s);
    }
    return out;
}

Blow draw_fault(consensus::Random& random, Duration at) {
    using enum Blow::Kind;
    Blow out{static_cast<Blow::Kind>(random.next() % static_cast<std::size_t>(conductor_stalls))};
    if (random.next() % 5 == 0) out.kind = one_of(random, {engine_stalls, slow_block});
    out.on_leader = out.kind == transfer || out.kind == slow_block || random.next() % 5 != 0;
    out.at = at;
    out.lasts = std::chrono::floor<std::chrono::milliseconds>(random.between(500ms, 10s));
    return out;
}

// Most of these stalls end between the lease and op-conductor's election timeout.
Blow as_minor_fault(Blow fault) {
    const bool stalls = fault.lasts / 1ms % 2 == 0;
    fault.kind = stalls ? Blow::Kind::conductor_stalls : Blow::Kind::refused_transfers;
    if (stalls) fault.lasts = std::chrono::floor<std::chrono::milliseconds>(500ms + fault.lasts / 12);
    fault.on_leader = true;
    return fault;
}

// The procedures are written for op-node.
Blow as_further_fault(consensus::Random& random, Blow fault, NodeKind node) {
    using enum Blow::Kind;
    fault.kind = one_of(random, {engine_restarts, slow_import, dies_after_commit, signer_down,
                                 node == NodeKind::op_node ? procedure : signer_down});
    fault.procedure = static_cast<Procedure>(random.next() % procedure_names.size());
    fault.on_leader = true;
    return fault;
}

}  // namespace

Script draw_script(std::uint64_t seed, const std::set<unsigned>& skipped, bool plain) {
    using enum NodeKind;
    consensus::Random random{seed}, further{~seed};
    Script out{one_of(random, {op_node, op_node, kona, base}), one_of<Duration>(random, {2s, 200ms})};
    // op-conductor waits 10 s for a node. A further draw would change the scripts of the seeds that tests name.
    const bool slowest_ports = seed % 4 == 2;
    auto at = random.between(12s, 18s);
    for (auto left = random.next() % 4; left > 0; --left) {
        const auto background = draw_background(random, at, slowest_ports);
        if (!skipped.contains(out.events++)) out.backgrounds.push_back(background);
    }
    for (auto left = one_of(random, {0, 1, 1, 1, 1, 2, 2, 2}); left > 0; --left) {
        auto fault = draw_fault(random, at);
        if (seed % 10 == 7 && out.faults.empty()) fault = as_minor_fault(fault);
        if (!plain && further.next() % 3 == 0) fault = as_further_fault(further, fault, out.node);
        if (!skipped.contains(out.events++)) out.faults.push_back(fault);
        if (random.next() % 3 != 0) at += time_to_get_over + random.between(0s, 2s);
    }
    if (seed % 25 == 24 && !skipped.contains(out.events++))
        out.backgrounds.push_back({Backdrop::Kind::common_gate, Spread::all});
    for (const auto& condition : plain ? Conditions{} : draw_conditions(seed))
        if (!skipped.contains(out.events++)) out.conditions.push_back(condition);
    return out;
}

std::string to_text(const Blow& fault) {
    return (fault.kind == Blow::Kind::procedure ? procedure_names.at(std::to_underlying(fault.procedure))
                                                : fault_names.at(std::to_underlying(fault.kind))) +
           (fault.passes() ? " for " + go_duration(fault.lasts) : "") +
           (fault.on_leader ? "" : " on a standby") + " at " + std::to_string(fault.at / 1s) + "s";
}

std::string to_text(const Script& script) {
    auto out = node_names.at(static_cast<std::size_t>(script.node)) + (", " + go_duration(script.slot_time));
    for (const auto& background : script.backgrounds) {
        out.append("; ").append(background_names.at(static_cast<std::size_t>(background.kind)));
        if (background.kind == Backdrop::Kind::slow_port) out += " (" + go_duration(background.delay) + ")";
        if (background.is_of_port())
            out.append(background.of_engine ? " of the engine " : " of the node ")
                .append(spread_names.at(static_cast<std::size_t>(background.spread)));
    }
    for (const auto& condition : script.conditions) out += "; " + to_text(condition);
    for (const auto& fault : script.faults) out += "; " + to_text(fault);
    return out;
}

}  // namespace conductor::sim::hosts
