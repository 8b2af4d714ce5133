// Derives the schedule and the thresholds of a health check from its `[[health]]` table. Pure.
#pragma once

#include "core/conductor/control/health_scheduler.hpp"
#include "core/config/settings.hpp"
#include "core/plugin/loading/registry.hpp"

namespace conductor::daemon {

/// A value from the file takes precedence over the plugin's default, which takes precedence over `values`. A
/// bundled check reports op-conductor's error texts without a reason, so that existing alerts still match.
[[nodiscard]] control::CheckPlan plan_of(const config::PluginInstance& instance,
                                         const plugin::LoadedPlugin& loaded, const config::Resolved& values);

}  // namespace conductor::daemon
