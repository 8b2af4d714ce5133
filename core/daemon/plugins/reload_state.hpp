// What the last reload and the last renewal have left undone, for `conductor_status`, the gauges and
// `systemctl reload` (docs/everyday.md#reload). Core thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/conductor/control/reload.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/report/report.hpp"

namespace conductor::daemon {

class ReloadState {
public:
    explicit ReloadState(metrics::Metrics& metrics);

    /// `only_files`: the configuration was unchanged, and only certificates or credentials were refused.
    void reloaded(const control::ReloadReport& report, bool only_files);
    /// As RenewalWatch::Events::refused. Call it without problems after a renewal.
    void files_judged(const std::vector<std::string>& problems);
    void fill(report::Report& report) const;

private:
    void update_gauges();
    void tell_service_manager(const std::string& refusal);

    metrics::Metrics& metrics_;
    std::string outcome_file_;  ///< empty without a service manager
    std::uint64_t reloads_{0};
    std::string reload_refusal_;
    std::string files_refusal_;
    std::vector<std::string> pending_;
};

}  // namespace conductor::daemon
