// Stories about the choice of the next leader, which must be as good in every setup.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void single_faults(World& world, Twists& twists);
void one_sound_member(World& world, Twists& twists);
void gate_of_load(World& world, Twists& twists);
void common_gate(World& world, Twists& twists);
void preferred_member_relapses(World& world, Twists& twists);
void late_imports(World& world, Twists& twists);
void best_successor_leads(World& world, Twists& twists);
void shallow_reorganisation(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
