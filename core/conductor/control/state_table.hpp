// The state table as a function from the situation to an action (docs/design/control-loop.md#state-table).
// Three letters such as T-F-T stand for leader, healthy and active. succession.hpp decides whether a leader
// hands over, and the policy carries the action out. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/control/health_status.hpp"
#include "core/conductor/control/sequencer_state.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

struct LoopRules {
    bool go_table{false};                                  ///< an unhealthy leader acts as op-conductor does
    bool hold_partial{true};                               ///< `rollup-boost.hold-partial`
    Duration startup_grace_span{std::chrono::seconds{3}};  ///< `control.startup-grace`
};

/// The inputs of the state table.
struct Situation {
    bool leads{false};         ///< as Raft reports it; the loop never assumes it
    bool leader_known{false};  ///< a leader has been known at some time since the start
    Term term;
    HealthStatus health;
    SequencerState sequencer{Active::unknown};
    bool in_cluster{true};                  ///< the Raft configuration lists this member
    bool hears_leader{false};               ///< a leader is known now
    std::optional<Instant> leader_contact;  ///< last message from the leader; empty if not reported
    /// The state in which the last successful action began, updated only if it changed. Logged as `prev_state`.
    LoopState prev;
    bool paused{false};
    bool ready{true};        ///< op-node uses a conductor, and the store is open
    bool overridden{false};  ///< only reported; no rule depends on it
    bool stopping{false};
    Instant grace_from{};  ///< start of the startup grace period

    bool sibling{false};        ///< a conflicting payload at the head was refused
    bool stuck{false};          ///< the node keeps offering one, and only its restart ends that
    bool has_successor{false};  ///< this leader should hand over now
    bool may_hand_over{true};   ///< the pace of transfers allows one now

    Standing node;  ///< stays as it is under `compat=go`
    peer_status::View peers;

    /// The node has confirmed that it sequences, and still responds.
    [[nodiscard]] bool sequencing() const { return sequencer.active() == Active::yes && !sequencer.silent(); }

    [[nodiscard]] LoopState loop_state() const {
        // Unknown counts as active if that leads to a stop, and as stopped if that leads to a start. Both calls
        // are harmless if the node is in that state already.
        const auto active = sequencer.active();
        const bool presumed = !(leads && health.healthy);
        return {leads, health.healthy, active == Active::yes || (active == Active::unknown && presumed)};
    }
};

enum class LoopAction : std::uint8_t {
    follow,         ///< F-?-F: keep the node at the replicated head
    ask_active,     ///< F-?-unknown: ask the node
    leave_running,  ///< nothing, although the node may sequence
    stop,           ///< F-?-T
    start,          ///< T-?-F
    sequence,       ///< T-?-T: nothing
    stop_sibling,   ///< T-?-T after a conflicting payload: stop, then start on the head
    hand_over,      ///< T-?-?: stop and transfer leadership
};

struct Choice {
    LoopAction action{};
    std::optional<Instant> recheck_at{};  ///< when the choice may change without an event
};

/// The action for this situation. The caller must check `paused` and `ready` first.
[[nodiscard]] Choice next_action(Instant now, const Situation& situation, const LoopRules& rules);

}  // namespace conductor::control
