// Resolves the configured plugins to libraries and validated options, and compares two such plans. Running
// instances are not touched, so a bad configuration is rejected before anything changes. Blocks on the disk.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/config/settings.hpp"
#include "core/conductor/control/health_scheduler.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/crash.hpp"
#include "core/plugin/registry.hpp"

namespace conductor::daemon {

using opstack::Problems;

struct ResolvedPlugin {
    opstack::PluginRequest request;
    plugin::LoadedPlugin loaded;
    plugin::OptionValues options;
    control::CheckPlan check{};  ///< only for a health check

    [[nodiscard]] const std::string& name() const { return request.instance.name; }
};

struct PluginPlan {
    std::vector<ResolvedPlugin> plugins;  ///< in the order of opstack::plugin_requests()
    plugin::HttpEndpoints endpoints;
    bool gate_missing{false};                        ///< a gate is left out because it crashes
    std::vector<config::PluginInstance> profiles{};  ///< tables of the profile plugins, only for comparison
    /// Those of the flags, which the daemon calls too, and those of fixed plugins. Only a restart moves them.
    std::set<std::string> fixed_endpoints{};
    std::vector<std::string> left_out{};  ///< instances whose plugin crashes

    /// The instance with the kind and name of `other`, or null.
    [[nodiscard]] const ResolvedPlugin* find(const ResolvedPlugin& other) const;
};

/// For the start: loads the libraries and logs which plugins are left out. On failure it returns all problems.
[[nodiscard]] Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings,
                                                           const plugin::CrashMarks& crashes);
/// For a reload. A running instance keeps its library, and a new third-party library is tried in a child first.
[[nodiscard]] Result<PluginPlan, Problems> resolve_for_reload(const config::Settings& settings,
                                                              const PluginPlan& running,
                                                              const plugin::CrashMarks& crashes = {});
[[nodiscard]] std::filesystem::path crash_marks_file(const config::Settings& settings);

/// How the configuration of one instance has changed.
enum class Difference : std::uint8_t {
    none,
    live,     ///< only in secrets or in options marked LIVE
    restart,  ///< anything else
};
[[nodiscard]] Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated);

/// The endpoints that `previous` has too, and whose URL, timeout or authority has changed.
[[nodiscard]] std::set<std::string> moved_endpoints(const PluginPlan& previous, const PluginPlan& updated);

/// The fixed instances that were added or removed, those that use a fixed endpoint that has moved, and the ids
/// of profile plugins whose table has changed.
[[nodiscard]] std::vector<std::string> instances_needing_restart(const PluginPlan& previous,
                                                                 const PluginPlan& updated);

}  // namespace conductor::daemon
