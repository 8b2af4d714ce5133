// The stories of faults that leave every conductor alive, and of a cluster with a witness. Each has a limit for
// the time without blocks.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void silent_fault(World& world, Twists& twists);
void common_stall(World& world, Twists& twists);
void slow_commits(World& world, Twists& twists);
void with_witness(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
