// Stories of an override in clusters of every shape, and of the ways in which its report can get lost.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void override_anywhere(World& world, Twists& twists);
void override_repeated(World& world, Twists& twists);
void override_stands_still(World& world, Twists& twists);
void override_replaces_a_block(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
