// Rehearses the rules of a driver on which one chain depends. It starts and stops the node's sequencer.
#pragma once

#include "core/tools/conductorctl/plugins/blocking_driver.hpp"

namespace conductor::conductorctl {

/// The reasons of the row before the first start, and of the row after the last stop.
inline constexpr const char* rehearsal_may_begin = "the node is stopped, and gets no blocks";
inline constexpr const char* left_stopped = "the node is left stopped";

/// Throws a CommandError, before it changes anything, if the node is in use. `conductor` is the address to
/// which the node commits. `onlooker` is a second instance of the driver; null if it allows only one.
void rehearse_driver(BlockingDriver& driver, BlockingDriver* onlooker, const config::RpcSettings& conductor,
                     const Trial::Tell& tell);

[[nodiscard]] TrialRow leave_stopped(BlockingDriver& driver);

}  // namespace conductor::conductorctl
