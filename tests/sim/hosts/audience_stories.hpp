// A leader that commits while its blocks reach no other node, and the events that look the same
// (tests/sim/README.md#the-verifier).
#pragma once

#include "stories.hpp"

namespace conductor::sim::hosts {

void signer_fails(World& world, Twists& twists);
void signer_fails_without_evidence(World& world, Twists& twists);
void all_signers_fail(World& world, Twists& twists);
void import_hangs(World& world, Twists& twists);
void sound_signer_is_paused(World& world, Twists& twists);
void standbys_refuse_gossip(World& world, Twists& twists);
void preferred_signer_fails(World& world, Twists& twists);
void standbys_split_off(World& world, Twists& twists);
void standbys_import_slowly(World& world, Twists& twists);
void leader_builds_old_blocks(World& world, Twists& twists);
void fork_missed(World& world, Twists& twists);
void conductor_flags_lost(World& world, Twists& twists);
void preferred_cannot_dial(World& world, Twists& twists);

}  // namespace conductor::sim::hosts
