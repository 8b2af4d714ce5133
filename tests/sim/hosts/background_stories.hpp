// Every fault on every background that a sound chain lives with, judged by what the users of the chain see
// (tests/sim/README.md#pairs).
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void fault_on_a_background(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
