// Resolves the configured plugins to libraries and validated options, and compares two such plans. Running
// instances are not touched, so a bad configuration is rejected before anything changes. Blocks on the disk.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/control/health_scheduler.hpp"
#include "core/config/settings.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/loading/registry.hpp"
#include "core/plugin/process/crash.hpp"

namespace conductor::daemon {

using opstack::Problems;

[[nodiscard]] inline bool is_advice(const opstack::PluginRequest& request) {
    return request.kind == CONDUCTOR_HEALTH_CHECK && request.instance.role == "advice";
}

/// The chain does not depend on advice or on an observer, so it must not decide whether a member starts.
[[nodiscard]] inline bool is_dispensable(const opstack::PluginRequest& request) {
    return is_advice(request) || request.kind == CONDUCTOR_OBSERVER;
}

[[nodiscard]] plugin::LibraryRequest lookup_of(const opstack::PluginRequest& request);

struct ResolvedPlugin {
    opstack::PluginRequest request;
    plugin::LoadedPlugin loaded;
    plugin::OptionValues options;
    control::CheckPlan check{};  ///< only for a health check
    bool file_changed{false};    ///< its library is in the daemon, so the new file waits for a restart
    bool awaits_load{false};     ///< no process has loaded its library yet, so `options` is empty

    [[nodiscard]] const std::string& name() const { return request.instance.name; }
};

struct PluginPlan {
    std::vector<ResolvedPlugin> plugins;  ///< in the order of opstack::plugin_requests()
    plugin::HttpEndpoints endpoints;
    std::set<std::string> endpoint_tables{};         ///< the names of those that the file defines
    config::Resolved values{};                       ///< the options that it was made from
    std::vector<config::PluginInstance> profiles{};  ///< tables of the profile plugins, only for comparison
    /// Those of the flags, which the daemon calls too, and those of fixed plugins. Only a restart moves them.
    std::set<std::string> fixed_endpoints{};
    std::map<std::string, std::string> left_out{};  ///< the ids of plugins that crash the daemon, by instance
    std::map<std::string, std::string> missing{};   ///< why a dispensable instance is left out, by its name
    std::vector<std::string> secrets{};             ///< see plugin::configured_secrets()

    /// Goes on without this dispensable instance, and logs that.
    void do_without(const std::string& name, const std::string& why);
    /// The instance with the kind and name of `other`, or null.
    [[nodiscard]] const ResolvedPlugin* find(const ResolvedPlugin& other) const;
};

/// Unlike its path, this link leads to the running executable even after a package has replaced it.
inline constexpr const char* running_executable = "/proc/self/exe";

struct PlanContext {
    plugin::CrashMarks crashes{};
    const PluginPlan* running{nullptr};  ///< for a reload
    /// For the start, which a bug in a check or an observer must not prevent. Its library may then crash or
    /// hang.
    bool patient{false};
    const char* child_program{running_executable};  ///< null: every library is loaded into this process
};

/// Loads the libraries that are new or have changed. On failure it returns all problems.
[[nodiscard]] Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings,
                                                           const PlanContext& context);
[[nodiscard]] std::filesystem::path crash_marks_file(const config::Settings& settings);

/// How long a healthy leader may commit nothing. Zero if the bundled gate for the head's age sees to that.
[[nodiscard]] Duration stall_limit(const PluginPlan& plan);

/// How the configuration of one instance has changed.
enum class Difference : std::uint8_t {
    none,
    live,     ///< a new instance can take over
    restart,  ///< of the driver or the strategy, unless only in secrets or in options marked LIVE
};
[[nodiscard]] Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated);

/// The endpoints that `previous` has too, and whose URL, timeout or TLS files have changed.
[[nodiscard]] std::set<std::string> moved_endpoints(const PluginPlan& previous, const PluginPlan& updated);

/// The fixed instances that were added or removed, those that use a fixed endpoint that has moved, and the ids
/// of profile plugins whose table has changed.
[[nodiscard]] std::vector<std::string> instances_needing_restart(const PluginPlan& previous,
                                                                 const PluginPlan& updated);

}  // namespace conductor::daemon
