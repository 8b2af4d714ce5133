// The state table as a function from the situation to an action (docs/design/control-loop.md#state-table).
// Three letters such as T-F-T stand for leader, healthy and active. succession.hpp decides whether a leader
// hands over, and the policy carries the action out. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/conductor/control/situation.hpp"

namespace conductor::control {

struct LoopRules {
    bool go_table{false};                                  ///< an unhealthy leader acts as op-conductor does
    bool hold_partial{true};                               ///< `rollup-boost.hold-partial`
    Duration startup_grace_span{std::chrono::seconds{3}};  ///< `control.startup-grace`
};

enum class LoopAction : std::uint8_t {
    follow,        ///< F-?-F: keep the node at the replicated head
    ask_active,    ///< F-?-unknown: ask the node
    wait,          ///< neither start nor stop the node, for the reason in Choice::reason
    stop,          ///< F-?-T
    start,         ///< T-?-F
    sequence,      ///< T-?-T: nothing
    stop_sibling,  ///< T-?-T after a conflicting payload: stop, then start on the head
    hand_over,     ///< T-?-?: stop and transfer leadership
};

struct Choice {
    LoopAction action{};
    std::optional<WaitReason> reason{};   ///< of `wait`
    std::optional<Instant> recheck_at{};  ///< when the choice may change without an event
};

/// The value for Situation::node_hold.
[[nodiscard]] std::optional<WaitReason> node_hold_of(const Situation& situation);

/// The action for this situation, unless the member is idle.
[[nodiscard]] Choice next_action(Instant now, const Situation& situation, const LoopRules& rules);

}  // namespace conductor::control
