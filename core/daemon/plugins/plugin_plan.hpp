// Resolves the configured plugins to libraries and validated options, and compares two such plans. Running
// instances are not touched, so a bad configuration is rejected before anything changes. Blocks on the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/conductor/config/settings.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/crash.hpp"
#include "core/plugin/registry.hpp"

namespace conductor::daemon {

using opstack::Problems;

struct ResolvedPlugin {
    opstack::PluginRequest request;
    plugin::LoadedPlugin loaded;   ///< empty if the library is accepted but not loaded until a restart
    plugin::OptionValues options;  ///< empty if the library is not loaded

    [[nodiscard]] const std::string& name() const { return request.instance.name; }
};

struct PluginPlan {
    std::vector<ResolvedPlugin> plugins;  ///< in the order of opstack::plugin_requests()
    plugin::HttpEndpoints endpoints;
    bool gate_missing{false};                        ///< a gate is left out because it crashes
    std::vector<config::PluginInstance> profiles{};  ///< tables of the profile plugins, only for comparison

    /// The instance with the kind and name of `other`, or null.
    [[nodiscard]] const ResolvedPlugin* find(const ResolvedPlugin& other) const;
};

/// For the start: loads the libraries and logs which plugins are left out. On failure it returns all problems.
[[nodiscard]] Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings,
                                                           const plugin::CrashMarks& crashes);
/// For a reload: reuses the libraries of `running` and loads no third-party library. A new third-party library
/// is checked on disk, but its options can only be validated at the next start.
[[nodiscard]] Result<PluginPlan, Problems> resolve_for_reload(const config::Settings& settings,
                                                              const PluginPlan& running);

/// How the configuration of one instance has changed.
enum class Difference : std::uint8_t {
    none,
    live,     ///< only in secrets or in options marked LIVE
    restart,  ///< anything else
};
[[nodiscard]] Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated);

/// The instances that were added, removed or reordered, or that use a changed endpoint, and the ids of
/// profile plugins whose table has changed.
[[nodiscard]] std::vector<std::string> instances_needing_restart(const PluginPlan& previous,
                                                                 const PluginPlan& updated);

}  // namespace conductor::daemon
