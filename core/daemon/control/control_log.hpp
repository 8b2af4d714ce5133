// Writes the lines of the control loop to the log, and passes its counts on to the metrics. Core thread.
#pragma once

#include <map>
#include <string>

#include "core/conductor/control/loop_interfaces.hpp"
#include "core/conductor/metrics/metrics.hpp"

namespace conductor::daemon {

class ControlLog final : public control::ControlObserver {
public:
    /// `compat` is `log.compat`: keep op-conductor's lines and levels for ordinary events.
    ControlLog(bool compat, metrics::Metrics& metrics) : compat_{compat}, metrics_{metrics} {}

    void write_log(const control::Line& line) override;
    void count(const control::Count& counted) override;
    void round_ended(const control::HealthStatus& health) override;
    void check_ended(const control::CheckSettings& settings, Duration took,
                     const control::Finding& found) override;
    void turn_ended(Duration took) override { metrics_.loop_time.observe(took); }

private:
    bool compat_;
    metrics::Metrics& metrics_;
    std::map<std::string, control::RepeatFilter> repeats_;  ///< by check
    bool was_healthy_{false};
};

}  // namespace conductor::daemon
