// Members that are unhealthy while blocks come, and then a real halt (tests/sim/README.md#true-alarms).
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void unhealthy_on_time(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
