// Stories of ordinary events in which the chain must go on, and leadership must stay calm. The judge of
// liveness_judge.hpp decides; some also demand a shorter time than its limit.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void far_behind_after_power_cut(World& world, Twists& twists);
void single_link_cut(World& world, Twists& twists);
void builders_down(World& world, Twists& twists);
void standbys_import_nothing(World& world, Twists& twists);
void slow_nodes(World& world, Twists& twists);
void engines_come_back_short(World& world, Twists& twists);
void long_outage(World& world, Twists& twists);
void conductors_stall(World& world, Twists& twists);
void preferred_member(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
