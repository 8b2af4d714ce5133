// What the control loop has been told, and the inputs of the state table. Only Policy writes it. The parts of
// the policy and the rest of the member get it as a constant. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/describe.hpp"
#include "core/conductor/control/health_status.hpp"
#include "core/conductor/control/protections.hpp"
#include "core/conductor/control/sequencer_state.hpp"
#include "core/conductor/control/succession.hpp"
#include "core/conductor/peer_status/wait_reason.hpp"

namespace conductor::control {

using peer_status::WaitReason;

/// Whether the node is on the chain of its cluster.
enum class NodeChain : std::uint8_t {
    accepted,  ///< also if that cannot be decided
    awaited,   ///< further answers may show that it is foreign
    disputed,  ///< only on a leader: it acts on the node, but does not trust what the node shows
    foreign,
};

struct Situation {
    // Raft.
    bool leads{false};  ///< as Raft reports it; the loop never assumes it
    Term term;
    bool hears_leader{false};                      ///< a leader is known now
    bool leader_known{false};                      ///< a leader has been known at some time since the start
    std::optional<Instant> leader_contact;         ///< last message from the leader; empty if not reported
    bool in_cluster{true};                         ///< the Raft configuration lists this member
    std::optional<Head> head;                      ///< the replicated head, as applied here
    std::optional<std::vector<Contact>> contacts;  ///< empty if not reported
    peer_status::View peers;

    // The node.
    bool witness{false};          ///< there is none
    bool confirmed{true};         ///< the node has used a conductor, and the store is open
    bool lacks_conductor{false};  ///< it used one, and now says that it does not
    Instant grace_from{};         ///< start of the startup grace period
    HealthStatus health;
    bool health_is_new{false};  ///< the present step has brought the result of a round of checks
    SequencerState sequencer{Active::unknown};
    Standing node;               ///< stays as it is without AddedRules::judges_ancestry
    bool node_is_slow{false};    ///< it has answered the last query, but only after `silence_limit`
    bool engine_is_slow{false};  ///< the same, for the last head that it has told
    Protections protections;
    bool sibling{false};  ///< it must be repaired: it has offered a conflicting block, or has lost blocks
    std::string node_misconfigured{};  ///< why only an operator can make it tell whether it sequences
    NodeChain node_chain{NodeChain::accepted};
    /// `other_chain` or `no_conductor`, once the loop owes such a node no stop. It changes only between two
    /// actions, so that it cuts no stop short.
    std::optional<WaitReason> node_hold{};

    // The operator.
    bool paused{false};
    bool founder{false};     ///< of the cluster, until its first resume, or until the chain runs without it
    bool overridden{false};  ///< no row of the state table depends on it
    bool stopping{false};

    // For the state table.
    /// The state in which the last successful action began, updated only if it changed. Logged as `prev_state`.
    LoopState prev;
    bool prev_presumed{false};  ///< `prev.active` is a guess until the node responds
    bool has_successor{false};  ///< this leader should transfer leadership now
    bool awaits_turn{false};    ///< it may have to pass leadership on, and learns that in a moment
    bool may_hand_over{true};   ///< the rate limit allows that now

    [[nodiscard]] bool ready() const { return confirmed && node_hold != WaitReason::no_conductor; }
    [[nodiscard]] bool keeps_off() const { return node_hold == WaitReason::other_chain; }
    /// Why the loop starts, stops and posts nothing; empty if the state table applies.
    [[nodiscard]] std::optional<WaitReason> idle_because() const {
        if (paused) return WaitReason::paused;
        if (witness) return WaitReason::witness;
        return confirmed ? node_hold : WaitReason::starting;
    }
    [[nodiscard]] bool is_idle() const { return idle_because().has_value(); }
    [[nodiscard]] bool acts_as_leader() const { return leads && !is_idle(); }
    /// The node has confirmed that it sequences, and still responds.
    [[nodiscard]] bool sequencing() const { return sequencer.active() == Active::yes && !sequencer.silent(); }
    /// The sequencer may be running because of this conductor, which must then stop it on any chain.
    [[nodiscard]] bool owes_stop() const {
        return sequencer.started_here() || (overridden && sequencer.active() != Active::no);
    }
    /// This process does not know yet whether the node sequences, and no query has failed.
    [[nodiscard]] bool awaits_first_answer() const {
        return prev_presumed && sequencer.active() == Active::unknown && !sequencer.silent();
    }
    /// A health check cannot reach the node.
    [[nodiscard]] bool node_down() const { return !health.healthy && health.fault == FaultClass::node_down; }
    /// The node keeps offering a conflicting block, and only its restart ends that.
    [[nodiscard]] bool stuck() const { return protections.guards_commits && node.offers_rival; }
    /// A node that is not ready may have no conductor, so its commits tell nothing.
    [[nodiscard]] bool spares_polls() const { return protections.spares_polls && ready(); }

    /// As leader, this member would make the log follow L1.
    [[nodiscard]] bool overrules_log() const {
        const auto own = node.abandoned ? OwnNode::left_for_abandoned : OwnNode::left;
        return node.first_left && head && protocol_overrules(peers, *node.first_left, *head, own);
    }

    [[nodiscard]] LoopState loop_state() const {
        // Unknown counts as active if that leads to a stop, and as stopped if that leads to a start. Both calls
        // are harmless if the node is in that state already.
        const auto active = sequencer.active();
        const bool presumed = !(leads && health.healthy);
        return {leads, health.healthy, active == Active::yes || (active == Active::unknown && presumed)};
    }
};

}  // namespace conductor::control
