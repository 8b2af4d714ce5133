// The safety rules that one node can check after every step (docs/design/raft.md#invariants). They are checked
// in release builds too; the cost is proportional to the entries of the step. Pure.
#pragma once

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

/// Records the state before a step.
class Invariants {
public:
    explicit Invariants(const Raft::State& before);
    /// Aborts by CONDUCTOR_CHECK when the step broke a rule.
    void check(const Raft::State& after) const;

private:
    HardState hard_state_;
    Role role_;
    LogIndex commit_;
    Position last_;
    WriteTicket ticket_;
};

}  // namespace conductor::consensus
