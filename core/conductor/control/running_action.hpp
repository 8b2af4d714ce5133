// The action that the control loop is carrying out (docs/design/control-loop.md#state-table). There is at most
// one, and each holds what only it needs. Pure.
#pragma once

#include <optional>
#include <variant>

#include "core/conductor/control/handover.hpp"

namespace conductor::control {

struct NoAction {};  ///< at most AskActive is in flight
struct Feeding {};   ///< one call of Feed
struct Stopping {};  ///< one StopSequencer
/// The steps of SequencerStart. Only a leader has this action.
struct Starting {
    std::optional<Instant> wait_until{};  ///< set while no call is in flight
};
/// Asks the transfer strategy before a planned transfer. Only a leader has this action.
struct Consulting {};
/// At a shutdown it outlasts leadership, until its stop has ended.
struct Transferring {
    HandOverRun run;
    bool idle{false};  ///< IdleLeader has asked for it, so it stops nothing
};

using RunningAction = std::variant<NoAction, Feeding, Stopping, Starting, Consulting, Transferring>;

}  // namespace conductor::control
