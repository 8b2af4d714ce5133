#include "core/conductor/control/node_liveness.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

bool failure_is_confirmed(Instant now, const NodeLiveness::Facts& facts) {
    const auto& s = facts.situation;
    // If a call to a stopped node has failed, that node cannot be started, and a transfer discards nothing.
    // The question for op-node's status waits behind others, so it can time out although every call is
    // answered. Only one for the engine's head, or for the sequencer's state, shows that a single call fails.
    const bool fails_single_calls = s.node.engine_silent || s.sequencer.silent();
    const bool call_failed =
        facts.start_failed || (fails_single_calls && s.node.silent_since <= now - facts.node_limit);
    const bool cannot_start = call_failed && s.sequencer.active() != Active::yes;
    return s.node.refuses || (s.node_down() && !facts.builds_unreached) || cannot_start;
}

// The health checks ask only op-node, and wait long for it. A node that does not answer its conductor may still
// build, so it must also have offered no block for longer than the usual block time.
std::optional<Instant> time_of_death(const NodeLiveness::Facts& facts, bool confirmed) {
    const auto& s = facts.situation;
    if (!s.node.silent_since || !facts.idle_since) return std::nullopt;
    const auto late_at =
        std::max(*facts.idle_since + silence_limit * 9 / 8, facts.spared_until.value_or(Instant::min()));
    if (confirmed) return late_at;
    // A stalled seal may outlast the stop, and its commit would then be refused.
    if (s.protections.guards_commits) return std::nullopt;
    // A transfer discards the block in progress. If load makes each leader silent, a heavy block would never be
    // finished.
    if (facts.was_handed_block) return std::nullopt;
    // A node whose answers all come late is silent all the time, also right after it has confirmed its start.
    if (!facts.has_produced && s.sequencing() && (s.node_is_slow || s.engine_is_slow)) return std::nullopt;
    return std::max(late_at, *s.node.silent_since + silence_limit);
}

}  // namespace

NodeLiveness::NodeLiveness(Instant now, const Facts& facts)
    : confirmed_{failure_is_confirmed(now, facts)},
      dead_at_{time_of_death(facts, confirmed_)},
      dead_{dead_at_ && *dead_at_ <= now} {}

}  // namespace conductor::control
