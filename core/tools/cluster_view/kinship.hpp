// Decides which responses of a survey come from one cluster, and whose configuration is believed. Pure; any
// thread.
#pragma once

#include "core/tools/cluster_view/survey.hpp"

namespace conductor::cluster_view {

/// Moves the reports of other clusters to `Member::foreign`, and returns the id of the cluster that remains.
/// That is `expected` if a response has it, or else the cluster of the first contact.
std::string set_strangers_apart(std::vector<Query>& queries, const std::string& expected);

/// The response of the leader, or else the one with the newest configuration. Null if no member responded.
[[nodiscard]] const Query* best_informed(const std::vector<Query>& queries);

}  // namespace conductor::cluster_view
