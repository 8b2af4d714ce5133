// What a member has on disk. It is a value, so a story can copy and restore it. A run is too short for a
// snapshot; snapshots and damaged files are the business of tests/sim/cluster.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::sim::hosts {

struct DataDirectory {
    std::optional<consensus::Identity> identity{};
    consensus::HardState hard_state{};
    std::vector<consensus::Entry> log{};         ///< from index 1
    std::map<std::string, std::string> files{};  ///< the saved state of its member
};

}  // namespace conductor::sim::hosts
