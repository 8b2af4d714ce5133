// Writes the lines of the control loop to the log, and passes its counts on to the metrics. Core thread.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/control/loop_interfaces.hpp"

namespace conductor::daemon {

/// Callbacks that record the metrics of the control loop.
struct ControlFigures {
    std::function<void(const control::Count&)> count = [](const auto&) {};
    std::function<void(const control::HealthStatus&)> round_ended = [](const auto&) {};
    std::function<void(std::size_t, Duration, const control::Finding&)> check_ended = [](std::size_t, Duration,
                                                                                         const auto&) {};
    std::function<void(Duration)> turned = [](Duration) {};
};

class ControlLog final : public control::ControlObserver {
public:
    /// `compat` is `log.compat`: log every healthy round as op-conductor does, not only the first. `checks` has
    /// the names of the health checks in configured order. Failures of a named check are logged here; a check
    /// that logs its own has an empty name.
    explicit ControlLog(bool compat, ControlFigures figures = {}, const std::vector<std::string>& checks = {});

    /// `listener` receives every line, regardless of the log level.
    void on_line(std::function<void(const control::Line&)> listener) { listener_ = std::move(listener); }

    void say(const control::Line& line) override;
    void count(const control::Count& count) override { figures_.count(count); }
    void round_ended(const control::HealthStatus& verdict) override;
    void check_ended(std::size_t check, Duration took, const control::Finding& found) override;
    void turned(Duration took) override { figures_.turned(took); }

private:
    bool compat_;
    ControlFigures figures_;
    std::function<void(const control::Line&)> listener_;
    struct Foreign {
        std::string name;
        control::RepeatFilter repeats;
    };
    std::vector<Foreign> checks_;
    bool was_healthy_{false};
};

}  // namespace conductor::daemon
