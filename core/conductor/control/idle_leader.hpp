// Whether a leader that may not produce blocks transfers leadership: one that is paused or not ready, or a
// witness (docs/design/control-loop.md#leader-that-is-paused-or-not-ready). One object serves one term.
// Invariant: a member that an operator has paused tries at most once in a term. Pure.
#pragma once

#include <optional>
#include <string>

#include "core/conductor/control/leader_choice.hpp"

namespace conductor::control {

class IdleLeader {
public:
    struct Step {
        Successors successors{};  ///< empty: no transfer now
        bool repeats{false};      ///< it will try again if this transfer fails
        std::optional<Line> line{};
        bool needs_answers{false};  ///< the node and the other members must be asked anew
        std::optional<Instant> recheck_at{};
    };

    /// `elected_idle`: the member is paused or not ready at its election. `handed_at`: when a transfer elected
    /// it, unless it is drained.
    explicit IdleLeader(bool elected_idle, std::optional<Instant> handed_at = {})
        : idle_since_election_{elected_idle}, handed_at_{handed_at} {}

    /// A leader that is paused later keeps leadership, because that pause may be meant for its sequencer.
    void became_eligible() { idle_since_election_ = false; }
    /// `may_transfer`: the rate limit allows it. The caller must carry the transfer out.
    [[nodiscard]] Step next(const LeaderInputs& in, bool may_transfer);
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    [[nodiscard]] bool should_give_way(const LeaderInputs& in) const;

    bool idle_since_election_;
    std::optional<Instant> handed_at_;  ///< empty once the wait for a script is over
    bool has_asked_{false};
    bool has_tried_{false};
    bool has_warned_{false};
};

}  // namespace conductor::control
