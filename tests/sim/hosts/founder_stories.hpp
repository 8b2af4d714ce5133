// Stories about `raft.bootstrap` and `paused`, as op-conductor's runbook uses them.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void founder_storm(World& world, Twists& twists);
void founder_emptied(World& world, Twists& twists);
void founder_emptied_apart(World& world, Twists& twists);
void flag_on_all(World& world, Twists& twists);
void founded_anew(World& world, Twists& twists);
void called_by_mistake(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
