// The state table as a function from the situation to an action (docs/design/control-loop.md#state-table). It
// is op-conductor's table with the additions that the page lists. Three letters such as T-F-T stand for leader,
// healthy and active. The policy carries the action out. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/block_watch.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/control/health_status.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

/// Whether the node sequences. It is unknown before the first response, and after a start or stop without one.
using Active = peer_status::Tristate;

/// If the node sequences: how it came to do so.
enum class StartedBy : std::uint8_t {
    unknown,  ///< it has not been seen stopped since this process began
    loop,     ///< this member has led unpaused since it last saw the node stopped
    other,    ///< an operator, or the node itself
};

struct LoopRules {
    bool startup_grace{true};                ///< no stop until a leader is known or the grace period ends
    bool hold_partial{true};                 ///< `rollup-boost.hold-partial`
    bool start_after_failed_transfer{true};  ///< start on a stalled chain after a failed transfer
    Duration startup_grace_span{std::chrono::seconds{3}};    ///< `control.startup-grace`
    Duration recovery_grace{std::chrono::seconds{30}};       ///< `control.recovery-grace`
    Duration recovery_settle{std::chrono::seconds{3}};       ///< 3 check intervals; see waiting()
    Duration progress_span{std::chrono::seconds{10}};        ///< 5 block times, by default of 2 s
    Duration fault_cooldown_span{std::chrono::seconds{60}};  ///< if the health status has none
};

/// The inputs of the state table.
struct Situation {
    bool leads{false};         ///< as Raft reports it; the loop never assumes it
    bool leader_known{false};  ///< a leader has been known at some time since the start
    Term term;
    HealthStatus health;
    Active active{Active::unknown};
    StartedBy started_by{StartedBy::unknown};
    Instant active_since{};                 ///< when the node was first seen sequencing
    bool node_silent{false};                ///< the node does not respond, so `active` may be out of date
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

    bool sibling{false};          ///< a conflicting payload at the head was refused
    bool needs_restart{false};    ///< the node stopped by itself, or was stopped for `sibling`
    bool transfer_failed{false};  ///< a transfer has failed since this leader became unhealthy
    bool wait_is_over{false};     ///< the wait for health has ended without success
    std::optional<Instant> waiting_since;
    std::optional<Instant> progress_at;  ///< the replicated head last moved
    std::optional<Instant> fault_transfer_at;
    std::optional<Instant> rebuilding_until;  ///< until then a reorganisation explains an old head
    /// The end of the rate limit on transfers, if it applies (transfer_rate_limit.hpp).
    std::optional<Instant> transfer_held_until;

    Overdue overdue{Overdue::nothing};  ///< by `control.block-timeout`, and a member can take over
    bool all_gave_up{false};            ///< every member that could lead has had its turn at a stalled chain

    Standing node;  ///< stays as it is under `compat=go`
    peer_status::View peers;

    /// The node has confirmed that it sequences, and still responds.
    [[nodiscard]] bool sequencing() const { return active == Active::yes && !node_silent; }

    [[nodiscard]] LoopState loop_state() const {
        // Unknown counts as active if that leads to a stop, and as stopped if that leads to a start. Both calls
        // are harmless if the node is in that state already.
        const bool presumed = !(leads && health.healthy);
        return {leads, health.healthy, active == Active::yes || (active == Active::unknown && presumed)};
    }
};

enum class LoopAction : std::uint8_t {
    follow,            ///< F-T-F: nothing
    follow_unhealthy,  ///< F-F-F: log it
    ask_active,        ///< F-?-unknown: ask the node
    grace,             ///< F-?-T in the startup grace period: nothing
    leave_running,     ///< F-?-T, not started by the loop, and there is no cluster or no leader: nothing
    stop,              ///< F-?-T
    sequence,          ///< T-T-T: nothing
    stop_sibling,      ///< T-T-T or `wait`, after a conflicting payload: stop, then start on the head
    start,             ///< T-T-F
    start_stalled,     ///< T-F-F: the whole chain is stalled, being unhealthy is expected
    transfer,          ///< T-F-F otherwise
    wait,              ///< T-F-T after such a start: until health returns
    hold_partial,      ///< T-F-T after T-T-T: only the builder is missing, and no healthy voter is known
    hold_fault,        ///< T-F-?: checks give no result, and that caused a transfer recently
    hold_leadership,   ///< T-F-?: the rate limit on transfers applies
    hand_over,         ///< T-F-T otherwise, or the node keeps offering rivals: stop and transfer
    give_up,           ///< T-?-?: blocks are overdue: the same, hardly waiting for the stop
};

struct Choice {
    LoopAction action{};
    std::optional<Instant> recheck_at{};  ///< when the choice may change without an event
    bool ends_wait{false};                ///< the wait for health has run out
    bool keeps_prev{false};               ///< the action does not change `prev`
};

/// The action for this situation. The caller must check `paused` and `ready` first.
[[nodiscard]] Choice next_action(Instant now, const Situation& situation, const LoopRules& rules);

}  // namespace conductor::control
