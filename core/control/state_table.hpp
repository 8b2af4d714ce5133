// The state table of op-conductor (conductor.md 5.3) as one function of what is known: which row applies. It is
// changed only by the rules of ours that 5.3.4 lists, and each of them can be switched off (1.6.6). Choosing a
// row does nothing; policy obeys it. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/clock.hpp"
#include "core/control/describe.hpp"
#include "core/control/health_status.hpp"
#include "core/peer_status/table.hpp"

namespace conductor::control {

/// Whether the node produces blocks, as far as we know. After a start or stop whose outcome is unknown, and
/// before the first answer, it is unknown.
using Active = peer_status::Tristate;

/// If the node sequences: how it came to do so.
enum class StartedBy : std::uint8_t {
    unknown,  ///< it has not been seen stopped since this process began
    loop,     ///< this member has led unpaused since it last saw the node stopped
    other,    ///< an operator, or the node itself
};

struct LoopRules {
    bool startup_grace{true};                 ///< 2.5.2: no stop before a leader is known or the grace is over
    bool hold_partial{true};                  ///< P-13, `rollup-boost.hold-partial`
    bool start_when_nobody_takes_over{true};  ///< the same leader, after a transfer has failed
    Duration startup_grace_span{std::chrono::seconds{3}};  ///< `control.startup-grace`
    Duration recovery_grace{std::chrono::seconds{30}};     ///< `control.recovery-grace`
    Duration recovery_settle{std::chrono::seconds{3}};  ///< before another's health ends the wait: 3 intervals
    Duration progress_span{std::chrono::seconds{10}};   ///< 5 block times, of 2 s if nobody says
    Duration fault_cooldown_span{std::chrono::seconds{60}};  ///< where the verdict names none
};

/// Everything a row may depend on.
struct Situation {
    bool leads{false};         ///< by consensus, never set by hand (P-7)
    bool leader_known{false};  ///< somebody, maybe us, has led since our start
    Term term;
    HealthStatus verdict;
    Active active{Active::unknown};
    StartedBy started_by{StartedBy::unknown};
    Instant active_since{};                 ///< when the node was first seen sequencing
    bool node_silent{false};                ///< the node does not respond, so `active` may be out of date
    bool in_cluster{true};                  ///< the Raft configuration lists this member
    bool hears_leader{false};               ///< a leader is known now
    std::optional<Instant> leader_contact;  ///< last message from the leader; empty if not reported
    /// The triple at the entry of the last row that succeeded and saw a difference (5.1.3).
    LoopState prev;
    bool paused{false};
    bool ready{true};        ///< the node has answered the probe of 2.2, and the log is ours
    bool overridden{false};  ///< shown to others; never decides here (I-6)
    bool stopping{false};
    Instant born{};  ///< the node is ruled from here since then

    bool sibling{false};          ///< a payload beside the head was refused (P-51)
    bool fell_idle{false};        ///< the node stopped producing: not by our hand (P-4), or for a sibling
    bool transfer_failed{false};  ///< since we lead and are unhealthy
    bool wait_is_over{false};     ///< the wait row of this spell was left
    std::optional<Instant> waiting_since;
    std::optional<Instant> progress_at;  ///< the replicated head last moved
    std::optional<Instant> fault_transfer_at;
    /// Leadership was handed on a moment ago and came back with no block made (pace).
    std::optional<Instant> stays_until;

    peer_status::View peers;

    /// The node has confirmed that it sequences, and still responds.
    [[nodiscard]] bool sequencing() const { return active == Active::yes && !node_silent; }

    [[nodiscard]] LoopState loop_state() const {
        // Unknown counts as producing where that leads to a stop, as idle where it leads to a start: both
        // calls are harmless on a node that is already there.
        const bool presumed = !(leads && verdict.healthy);
        return {leads, verdict.healthy, active == Active::yes || (active == Active::unknown && presumed)};
    }
};

enum class LoopAction : std::uint8_t {
    follow,         ///< F-T-F: nothing
    follow_sick,    ///< F-F-F: say so
    ask_active,     ///< F-?-unknown: is it producing?
    grace,          ///< F-?-T soon after our start: not yet
    leave_running,  ///< F-?-T, not started by the loop, and there is no cluster or no leader: nothing
    stop,           ///< F-?-T
    sequence,       ///< T-T-T: nothing
    stop_sibling,   ///< T-T-T, or the wait, with a refused sibling of the head: stop, then start on the head
    start,          ///< T-T-F
    start_stalled,  ///< T-F-F: the whole chain is stalled, being unhealthy is expected
    transfer,       ///< T-F-F otherwise
    wait,           ///< T-F-T after such a start: until health returns
    hold_partial,   ///< T-F-T from T-T-T without a builder, and nobody better is known
    hold_fault,     ///< T-F-?: checks could not look, and a transfer for such a reason was a moment ago
    hold_lead,      ///< T-F-?: handed on a moment ago, and it came back
    hand_over,      ///< T-F-T otherwise: stop and transfer
};
[[nodiscard]] const char* name_of(LoopAction action) noexcept;

struct Choice {
    LoopAction action{};
    std::optional<Instant> look_again{};  ///< the choice may change by time alone
    bool ends_wait{false};                ///< the wait row would apply, had it not been waited long enough
    bool as_before{false};                ///< the row changes nothing about how the leader is judged (P-13)
};

/// Which row of the table applies. `situation.paused` and `.ready` are the caller's business: then no row does.
[[nodiscard]] Choice next_action(Instant now, const Situation& situation, const LoopRules& rules);

}  // namespace conductor::control
