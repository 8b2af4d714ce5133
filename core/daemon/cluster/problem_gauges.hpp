// Exports each diagnosis of the cluster as metrics, for the alerts (docs/monitoring.md#alarms).
// Core thread.
#pragma once

#include "core/conductor/metrics/metrics.hpp"
#include "core/tools/cluster_view/alarms.hpp"
#include "core/tools/cluster_view/maintenance.hpp"

namespace conductor::daemon {

class ProblemGauges {
public:
    /// `metrics` outlives this object.
    ProblemGauges(metrics::Metrics& metrics, std::string self, const std::string& network);

    /// `asked_at` is when the survey began.
    void show(Instant asked_at, const cluster_view::Cluster& cluster,
              const std::vector<cluster_view::Problem>& problems);
    /// Otherwise the next survey is due after `cluster_view::look_interval`.
    [[nodiscard]] bool is_calm() const { return alarms_.is_calm(); }

private:
    metrics::Metrics& metrics_;
    std::string self_;
    cluster_view::Maintenance maintenance_;
    cluster_view::Alarms alarms_;
    std::optional<Instant> active_since_;
};

}  // namespace conductor::daemon
