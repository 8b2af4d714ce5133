// The members that an operator has drained within the last ten minutes. The operator may restart their
// conductor, their node or their host, so their warnings reach neither an observer nor an alert. Pure.
#pragma once

#include <set>

#include "core/lib/base/clock.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

class Maintenance {
public:
    /// Call it with each survey. Returns the ids of these members.
    [[nodiscard]] std::set<std::string> look(Instant now, const Cluster& cluster);

private:
    std::map<std::string, Instant> drained_;  ///< by member; it stays while the member is down
};

}  // namespace conductor::cluster_view
