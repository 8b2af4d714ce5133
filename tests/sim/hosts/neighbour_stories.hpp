// Two chains share their hosts, and the ports of one lead to the nodes of the other.
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

/// One or two members, in any role and order, restart with the neighbour's node, its engine or both. Both
/// chains must go on, and the neighbour's nodes get no command.
void wrong_ports(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
