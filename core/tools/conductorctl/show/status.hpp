// Renders the state of a cluster. `status` prints it, and every change prints it before and after.
#pragma once

#include <string>
#include <vector>

#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"

namespace conductor::conductorctl {

/// The diagnosis of the cluster, then the differences between the cluster and the cluster file.
[[nodiscard]] std::vector<cluster_view::Problem> problems_of(const Session& session);
[[nodiscard]] std::string member_table(const Context& context, const Cluster& cluster);
[[nodiscard]] std::string problem_list(const Context& context,
                                       const std::vector<cluster_view::Problem>& problems);
/// The exit code of `status`.
[[nodiscard]] int status_code(const Session& session);
/// The shape is documented in docs/formats/conductorctl.md#json.
[[nodiscard]] std::string status_json(const Session& session);

[[nodiscard]] Color health_color(const std::string& health);
/// JSON has `null` for a text that is unknown.
[[nodiscard]] std::optional<std::string> unless_empty(const std::string& text);

}  // namespace conductor::conductorctl
