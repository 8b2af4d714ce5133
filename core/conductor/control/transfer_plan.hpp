// How a leader's verdict becomes a transfer of leadership, and how the log explains it
// (docs/design/control-loop.md#transfer-of-leadership). HandOverRun carries it out. No state. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/conductor/control/handover.hpp"
#include "core/conductor/control/leader_choice.hpp"

namespace conductor::control {

struct TransferPlan {
    HandOverRequest request;
    Duration stop_wait{};
    bool gives_up{false};  ///< it counts as a block timeout, which lowers the member's rank
    std::vector<Line> lines;
};

/// `began_in` is the state in which the action began.
[[nodiscard]] TransferPlan plan_transfer(const LeaderInputs& in, const LeaderChoice& choice,
                                         const LoopState& began_in);

/// Whether a leader that shuts down only stops its sequencer, and does not hand over to these `successors`.
[[nodiscard]] bool leaves_choice_to_election(const LeaderInputs& in, const LeaderChoice& choice,
                                             const Successors& successors);

/// How long a transfer waits for the node's stop. `overdue`: the node has had its time.
[[nodiscard]] Duration stop_wait(const Situation& situation, bool overdue = false);
/// How long a planned transfer waits for the next commit; empty if none is to be expected.
[[nodiscard]] std::optional<Duration> commit_wait(const PolicySettings& settings, const Situation& situation,
                                                  const BlockWatch& watch);
/// The same for an operator's transfer while no flashblocks are relayed; empty unless a seal is near.
[[nodiscard]] std::optional<Duration> seal_wait(Instant now, const BlockWatch& watch);

}  // namespace conductor::control
