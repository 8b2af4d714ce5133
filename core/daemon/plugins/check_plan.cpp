#include "core/daemon/plugins/check_plan.hpp"

#include <algorithm>
#include <limits>

#include "core/opstack/bindings/plugin_requests.hpp"

namespace conductor::daemon {

namespace {

constexpr int default_hold_intervals = 3;

control::OnUnknown on_unknown_of(const std::optional<std::string>& choice) {
    if (choice == "healthy") return control::OnUnknown::healthy;
    if (choice == "unhealthy") return control::OnUnknown::unhealthy;
    return control::OnUnknown::hold;
}

std::uint32_t saturated_count(std::uint64_t count) {
    return static_cast<std::uint32_t>(
        std::min<std::uint64_t>(count, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

control::CheckPlan plan_of(const config::PluginInstance& instance, const plugin::LoadedPlugin& loaded,
                           const config::Resolved& values) {
    control::CheckPlan plan;
    plan.interval =
        instance.interval.value_or(loaded.descriptor->interval_or(values.duration("healthcheck.interval")));
    plan.limit =
        instance.timeout.value_or(loaded.descriptor->timeout_or(values.duration("healthcheck.timeout")));
    auto& settings = plan.settings;
    settings.instance = instance.name;
    settings.plugin = instance.plugin;
    settings.role = instance.role == "advice" ? control::CheckRole::advice : control::CheckRole::gate;
    settings.names_reason = !loaded.bundled;
    settings.logs_itself = loaded.bundled && opstack::is_op_conductor_check(loaded.descriptor->id);
    settings.failures_to_unhealthy = saturated_count(
        instance.failures_to_unhealthy.value_or(values.count("healthcheck.failures-to-unhealthy")));
    settings.successes_to_healthy = saturated_count(
        instance.successes_to_healthy.value_or(values.count("healthcheck.successes-to-healthy")));
    settings.on_unknown = on_unknown_of(instance.on_unknown);
    settings.hold_for = instance.hold_for.value_or(default_hold_intervals * plan.interval);
    settings.fault_cooldown = instance.fault_cooldown.value_or(settings.fault_cooldown);
    return plan;
}

}  // namespace conductor::daemon
