// Stories in which a command meets a member that has just started or is still catching up
// (tests/sim/README.md#passing-states).
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void command_in_passing_state(World& world, Twists& twists);
void override_after_power_cut(World& world, Twists& twists);
void override_while_log_opens(World& world, Twists& twists);
void override_meets_majority(World& world, Twists& twists);
void rolling_restart(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
