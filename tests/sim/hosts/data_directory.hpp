// What a member has on disk. It is a value, so a story can copy and restore it. A run is too short for a
// snapshot; snapshots and damaged files are the business of tests/sim/cluster.
#pragma once

#include <optional>
#include <vector>

#include "core/conductor/control/orders.hpp"
#include "core/lib/raft/consensus/cluster_id.hpp"
#include "core/lib/raft/consensus/types.hpp"

namespace conductor::sim::hosts {

struct DataDirectory {
    std::optional<consensus::Identity> identity{};
    consensus::HardState hard_state{};
    std::vector<consensus::Entry> log{};  ///< from index 1
    control::SavedOrders orders{};
    std::vector<peer_status::SeenOverride> seen_overrides{};
    bool started_by_hand{false};
    bool unstored{false};
};

}  // namespace conductor::sim::hosts
