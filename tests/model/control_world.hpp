// The environment of one Policy, for exhaustive search. The node may crash, hang, be behind, ahead or on
// another branch. Leadership and health change, other members respond or are silent, and operators make
// requests. Every timer is a whole number of seconds, so the number of states is finite. The search copies a
// World for each possible turn.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/policy.hpp"

namespace conductor::control::model {

enum class NodeHealth : std::uint8_t { healthy, stale, hard, node_down };
enum class Peers : std::uint8_t { unasked, silent, fine, stalled, overridden };
enum class NodeHead : std::uint8_t { at_head, one_behind, two_behind, ahead, forked };

/// A deliberate fault, which shows that the search can find violations.
enum class Planted : std::uint8_t { none, no_backoff, no_bound, ignores_override, ignores_silence, no_repair };

/// The initial state.
struct InitialState {
    NodeHead node_head{NodeHead::at_head};
    bool producing{false};
    bool paused{false};
    bool empty{false};  ///< nothing was ever committed
    bool postable{true};
    bool fed{false};  ///< the node has stood still for so long that a standby posts to it
    bool go{false};
    Peers peers{Peers::fine};
    Planted planted{Planted::none};
};

/// One thing that may happen next.
struct Turn {
    enum class Kind : std::uint8_t {
        time,           ///< the next deadline comes
        cycle,          ///< a round of health checks ends with an unchanged status
        answer,         ///< the call succeeds
        refuse,         ///< the call fails without effect
        lose_answer,    ///< the call takes effect, but its response is lost
        false_success,  ///< a transfer reports success, but this member still leads
        late_effect,    ///< an abandoned call takes effect
        elect,
        depose,
        health,   ///< becomes `argument`
        peers,    ///< become `argument`
        crash,    ///< the node is gone
        revive,   ///< the node is back, stopped
        block,    ///< the sequencer commits a block
        sibling,  ///< a conflicting payload at the head is refused
        pause,
        resume,
        waive,
        stop,
    };
    Kind kind{};
    CallTarget callee{CallTarget::node};
    std::uint8_t argument{0};
};
[[nodiscard]] std::string to_text(const Turn& turn);

class World {
public:
    explicit World(const InitialState& initial);

    /// All possible next turns. External events use up budget.
    [[nodiscard]] std::vector<Turn> turns() const;
    void take(const Turn& turn);
    /// The first violated invariant on the path to this state; empty if there is none.
    [[nodiscard]] const std::string& violation() const { return violation_; }
    [[nodiscard]] std::string fingerprint() const;
    /// Checks liveness: ends all faults, makes this or another member leader, and answers every call. Returns
    /// an error unless the sequencer reaches the right state within a time limit.
    [[nodiscard]] std::string liveness_error(bool as_leader) const;

    int budget{0};

private:
    void send(const Event& event);
    void check_invariants(const Decision& decision);
    void check_invariants(const Action& action);
    void carry_out(CallTarget callee, bool effect, bool respond);
    [[nodiscard]] Answer perform(const Task& task);
    void see_peers(Peers peers);
    void violate(const std::string& what);
    void forget_failures();
    [[nodiscard]] const Action* pending(CallTarget callee) const;
    [[nodiscard]] Head fsm() const;
    [[nodiscard]] Head el() const;
    [[nodiscard]] bool settled(bool as_leader) const;

    Instant now_{Duration{std::chrono::hours{1}}};
    Policy policy_;
    std::vector<Action> in_flight_;
    std::optional<Task> abandoned_call_;  ///< an abandoned call that may still reach the node

    Term term_{1};
    bool leads_{false};
    bool up_{true};
    bool producing_{false};
    bool paused_{false};
    bool asked_to_resume_{false};
    bool empty_{false};
    bool postable_{true};
    bool go_{false};
    bool stopping_{false};
    bool finished_{false};
    bool waived_{false};
    std::uint64_t fsm_number_{5};
    std::uint64_t el_number_{5};
    bool forked_{false};
    NodeHealth node_health_{NodeHealth::healthy};
    Peers peers_{Peers::unasked};

    std::optional<Term> confirmed_term_;
    std::optional<Head> confirmed_head_;
    int yields_{0};  ///< in this term
    std::optional<Instant> failed_confirm_;
    std::optional<Instant> failed_stop_;
    int at_this_instant_{0};
    std::string violation_;
};

}  // namespace conductor::control::model
