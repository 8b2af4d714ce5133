// The page at /status: the status table, the problems and the last failover as one self-contained HTML
// document. Every text from a member is escaped. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// `self` is the id of the member that serves the page.
[[nodiscard]] std::string status_page(const Cluster& cluster, std::string_view self, std::int64_t unix_ms);

}  // namespace conductor::cluster_view
