// What `recover` writes to make a survivor the only voter of a new cluster
// (docs/design/identity.md#after-recover). Pure.
#pragma once

#include <cstdint>

#include "core/lib/base/result.hpp"
#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::consensus {

/// What the survivor's directory holds.
struct Survivor {
    Identity identity;
    HardState hard_state;
    Position last;
    Configuration configuration;  ///< the newest one in the log
};

/// Three writes, each on disk before the next. After a crash in between, the recovery can be repeated.
struct SurvivorWrites {
    /// First, so that the survivor never leads alone under the id of the old cluster.
    Identity identity;
    /// Second: the entry, with `hard_state`.
    Entry entry;
    HardState hard_state;
    /// Third. It releases a held vote, which must not count in the old configuration.
    HardState released;
};

/// `address` is the survivor's Raft address, and `random` becomes the id of the new cluster.
[[nodiscard]] Result<SurvivorWrites, ErrorText> plan_sole_survivor(const Survivor& survivor,
                                                                   const std::string& address,
                                                                   std::uint64_t random);

}  // namespace conductor::consensus
