// Stories in which L1 overrules the log, or a node wrongly believes that it does.
#pragma once

#include "scene.hpp"
#include "stories.hpp"

namespace conductor::sim::hosts {

/// L1 drops the newest `depth` blocks of the sequencer's node. That node notices it at its next block. The
/// others do so within a second if `all_notice`, and otherwise only when they restart or sequence.
void reorganise_l1(const Hosts& hosts, std::uint64_t depth, bool all_notice = true);
/// The sequencing window expires: all nodes derive `length` blocks in place of the newest `depth`.
void expire_window(const Hosts& hosts, std::uint64_t depth, std::uint64_t length);

void l1_reorganised(World& world, Twists& twists);
void window_expired(World& world, Twists& twists);
void block_invalidated(World& world, Twists& twists);
void confused_node(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
