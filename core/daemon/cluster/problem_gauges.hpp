// Exports each diagnosis of the cluster as metrics, for the alerts (docs/monitoring.md#alerts-on-problems).
// Core thread.
#pragma once

#include "core/conductor/metrics/metrics.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/maintenance.hpp"

namespace conductor::daemon {

class ProblemGauges {
public:
    /// `metrics` outlives this object.
    ProblemGauges(metrics::Metrics& metrics, std::string self);

    /// `asked_at` is when the survey began.
    void show(Instant asked_at, const cluster_view::Cluster& cluster,
              const std::vector<cluster_view::Problem>& problems);

private:
    metrics::Metrics& metrics_;
    std::string self_;
    cluster_view::Maintenance maintenance_;
};

}  // namespace conductor::daemon
