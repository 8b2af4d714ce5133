// Writes the lines of the control loop to the log, and passes its counts on to the metrics. Core thread.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "core/conductor/control/health_scheduler.hpp"
#include "core/conductor/control/loop_interfaces.hpp"
#include "core/conductor/metrics/metrics.hpp"

namespace conductor::daemon {

class ControlLog final : public control::ControlObserver {
public:
    /// `compat` is `log.compat`: log every healthy round as op-conductor does, not only the first.
    ControlLog(bool compat, metrics::Metrics& metrics, std::vector<control::CheckPlan> checks = {})
        : compat_{compat}, metrics_{metrics}, checks_{std::move(checks)}, repeats_(checks_.size()) {}

    void write_log(const control::Line& line) override;
    void count(const control::Count& counted) override;
    void round_ended(const control::HealthStatus& health) override;
    void check_ended(std::size_t check, Duration took, const control::Finding& found) override;
    void turn_ended(Duration took) override { metrics_.loop_time.observe(took); }

private:
    bool compat_;
    metrics::Metrics& metrics_;
    std::vector<control::CheckPlan> checks_;
    std::vector<control::RepeatFilter> repeats_;  ///< one for each check
    bool was_healthy_{false};
};

}  // namespace conductor::daemon
