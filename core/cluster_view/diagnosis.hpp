// Finds the problems of a cluster in its members' reports, each with the command that fixes it. Pure; any
// thread.
#pragma once

#include "core/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

struct Problem {
    bool critical{false};  ///< the chain has stopped or may fork
    std::string code{};    ///< stable, for programs; docs/monitoring.md lists the codes
    std::string member{};  ///< empty: the whole cluster
    std::string text{};
    std::string fix{};
};

/// Critical problems first. Empty: the chain runs, and every voter could take over.
[[nodiscard]] std::vector<Problem> diagnose(const Cluster& cluster);

}  // namespace conductor::cluster_view
