// A member passes another one's report on only to a caller that the other one would accept itself. Pure; any
// thread.
#pragma once

#include "core/lib/auth/reader.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// `report` is JSON. Only a member learns the marks of the accepted credentials.
[[nodiscard]] std::string report_for(const auth::Reader& reader, std::string_view report);
/// The same for a JSON array of reports, without those of the members that would refuse the reader.
[[nodiscard]] std::string reports_for(const auth::Reader& reader, std::string_view reports);

/// The ids of the members other than `self` that would refuse the reader.
[[nodiscard]] std::vector<std::string> refusing(const auth::Reader& reader, const Cluster& cluster,
                                                const std::string& self);
/// The cluster as it looks to a caller whom these members refuse.
[[nodiscard]] Cluster without_reports_of(const std::vector<std::string>& ids, Cluster cluster);

}  // namespace conductor::cluster_view
