// Calls a health check plugin for the control loop and validates its finding. Thresholds and the combination of
// several checks are in core/conductor/control. Core thread; calls back through Post.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/conductor/control/loop_interfaces.hpp"
#include "core/plugin/kinds/instance.hpp"

namespace conductor::plugin {

class HealthCheck final : public control::HealthCheck {
public:
    /// `instance` must be open and must outlive every call.
    explicit HealthCheck(Instance& instance) : instance_{instance} {}

    /// If the plugin times out, throws, fails or returns an invalid verdict, the status is unknown, `reason` is
    /// empty and `detail` has the cause.
    void judge(Duration limit, std::function<void(std::optional<control::Finding>)> done) override;
    /// A held check is skipped. A reload holds it while the instance is being replaced.
    void hold(bool held) { held_ = held; }

private:
    Instance& instance_;
    bool held_{false};
};

}  // namespace conductor::plugin
