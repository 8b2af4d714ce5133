#include "core/daemon/plugins/plugin_plan.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "core/daemon/plugins/check_plan.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

plugin::LibraryRequest lookup_of(const opstack::PluginRequest& request) {
    const auto& wanted = request.instance;
    return {wanted.plugin, request.kind, request.subject, wanted.plugin_place,
            wanted.sha256.value_or(std::string{})};
}

/// Resolves each requested plugin and collects all problems.
class PlanBuilder {
public:
    /// `running` is null at the start.
    PlanBuilder(const config::Settings& settings, const plugin::CrashMarks& crashes, const PluginPlan* running)
        : settings_{settings},
          registry_{plugin::registry_settings(settings.values)},
          crashes_{crashes},
          running_{running} {}

    Result<PluginPlan, Problems> plan() {
        auto requests = opstack::plugin_requests(settings_);
        if (!requests) return requests.error();
        auto endpoints = opstack::endpoints_of(settings_);
        if (!endpoints) return endpoints.error();
        out_.profiles = settings_.plugins.profiles;
        out_.endpoints = std::move(*endpoints);
        for (const auto& [name, endpoint] : opstack::endpoints_of_flags(settings_))
            out_.fixed_endpoints.insert(name);
        for (const auto& [name, endpoint] : out_.endpoints) endpoints_.push_back(name);
        if (running_ == nullptr) load_bundled(*requests);
        for (const auto& request : *requests) add(request);
        if (!problems_.empty()) return problems_;
        return std::move(out_);
    }

private:
    /// Adds the plugin to the plan, leaves it out, or records why it cannot be used.
    void add(const opstack::PluginRequest& request) {
        if (!names_.insert(request.instance.name).second)
            problems_.push_back(plugin::to_prefix(request.instance.place) + request.subject +
                                ": the name is taken by another instance");
        if (hung_) return;
        if (running_ != nullptr)
            for (const auto& earlier : running_->plugins)
                if (earlier.request.instance.plugin == request.instance.plugin &&
                    earlier.request.kind == request.kind && earlier.name() == request.instance.name)
                    return add_loaded(request, earlier.loaded);
        const auto lookup = lookup_of(request);
        const auto found = registry_.find(lookup);
        if (!found) return problems_.push_back(found.error().text);
        if (!found->bundled) {
            // Checked before loading, because the library's constructors may cause the crash.
            if (crashes_.excluded(request.instance.plugin)) return leave_out(request);
            if (const auto end = running_ == nullptr ? "" : plugin::try_library(found->file); !end.empty())
                return problems_.push_back(plugin::to_prefix(lookup.place) + request.subject + ": plugin \"" +
                                           lookup.id + "\" cannot be loaded: a process that tried it " + end);
        }
        const auto loaded = plugin::Registry::load_in_time(lookup, *found, hung_);
        if (!loaded) return problems_.push_back(loaded.error().text);
        add_loaded(request, *loaded);
    }

    void add_loaded(const opstack::PluginRequest& request, const plugin::LoadedPlugin& loaded) {
        auto options = plugin::check_options(request.subject, request.instance.place, *loaded.descriptor,
                                             request.instance.options.entries, endpoints_);
        if (!options) {
            for (const auto& problem : options.error()) problems_.push_back(problem);
            return;
        }
        for (const auto& name : endpoints_)
            if (request.fixed && options->names_endpoint(*loaded.descriptor, name))
                out_.fixed_endpoints.insert(name);
        out_.plugins.push_back(
            {request, loaded, std::move(*options), plan_of(request.instance, loaded, settings_.values)});
    }

    // Bundled libraries are loaded before any third-party code runs. add() reports their errors.
    void load_bundled(const std::vector<opstack::PluginRequest>& requests) {
        for (const auto& request : requests) {
            const auto lookup = lookup_of(request);
            const auto found = registry_.find(lookup);
            if (found && found->bundled) (void)plugin::Registry::load_in_time(lookup, *found, hung_);
        }
    }

    // The daemon starts without the plugin, because refusing would leave the sequencer without a conductor for
    // ten minutes. Only the driver is indispensable.
    void leave_out(const opstack::PluginRequest& request) {
        const auto text = plugin::to_prefix(request.instance.plugin_place) + request.subject + ": plugin \"" +
                          request.instance.plugin +
                          "\" crashed the daemon twice within ten minutes and is left out";
        if (request.kind == CONDUCTOR_SEQUENCER_DRIVER) return problems_.push_back(text);
        logging::error("plugin left out", {{"err", text}, {"event", "plugin_left_out"}});
        out_.left_out.push_back(request.instance.name);
        if (request.kind == CONDUCTOR_HEALTH_CHECK && request.instance.role == "gate") out_.gate_missing = true;
    }

    const config::Settings& settings_;
    const plugin::Registry registry_;
    const plugin::CrashMarks& crashes_;
    const PluginPlan* running_;
    PluginPlan out_;
    Problems problems_;
    std::vector<std::string> endpoints_;
    std::set<std::string> names_;  ///< unique across kinds, because logs and metrics identify instances by name
    bool hung_{false};
};

bool same_instance(const config::PluginInstance& a, const config::PluginInstance& b) {
    return a.plugin == b.plugin && a.role == b.role && a.interval == b.interval && a.timeout == b.timeout &&
           a.on_unknown == b.on_unknown && a.hold_for == b.hold_for && a.fault_cooldown == b.fault_cooldown &&
           a.failures_to_unhealthy == b.failures_to_unhealthy &&
           a.successes_to_healthy == b.successes_to_healthy && a.sha256 == b.sha256;
}

template <class T>
bool same_scalar(const config::TomlNode& a, const config::TomlNode& b) {
    return a.as<T>() == nullptr || *a.as<T>() == std::get<T>(b.content);
}

/// Compares the values, not their places.
bool same_value(const config::TomlNode& a, const config::TomlNode& b) {
    if (a.content.index() != b.content.index()) return false;
    if (const auto* items = a.as<config::TomlArray>())
        return std::ranges::equal(*items, *b.as<config::TomlArray>(), same_value);
    if (const auto* table = a.as<config::TomlTable>()) {
        const auto& other = *b.as<config::TomlTable>();
        return table->entries.size() == other.entries.size() &&
               std::ranges::all_of(table->entries, [&](const config::TomlEntry& entry) {
                   const auto* same_key = other.find(entry.key);
                   return same_key != nullptr && same_value(entry.node, same_key->node);
               });
    }
    return same_scalar<std::string>(a, b) && same_scalar<std::int64_t>(a, b) && same_scalar<double>(a, b) &&
           same_scalar<bool>(a, b);
}

/// Adds the id of each profile plugin whose table in `one` has no equal in `other`.
void add_changed_profiles(const PluginPlan& one, const PluginPlan& other, std::set<std::string>& ids) {
    for (const auto& table : one.profiles)
        if (std::ranges::none_of(other.profiles, [&](const config::PluginInstance& candidate) {
                return same_instance(table, candidate) &&
                       same_value({{}, table.options}, {{}, candidate.options});
            }))
            ids.insert(table.plugin);
}

}  // namespace

const ResolvedPlugin* PluginPlan::find(const ResolvedPlugin& other) const {
    for (const auto& resolved : plugins)
        if (resolved.request.kind == other.request.kind && resolved.name() == other.name()) return &resolved;
    return nullptr;
}

Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings,
                                             const plugin::CrashMarks& crashes) {
    return PlanBuilder{settings, crashes, nullptr}.plan();
}

Result<PluginPlan, Problems> resolve_for_reload(const config::Settings& settings, const PluginPlan& running,
                                                const plugin::CrashMarks& crashes) {
    return PlanBuilder{settings, crashes, &running}.plan();
}

std::filesystem::path crash_marks_file(const config::Settings& settings) {
    return std::filesystem::path{settings.raft.storage_dir} / "plugin-crashes";
}

Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated) {
    if (!same_instance(previous.request.instance, updated.request.instance)) return Difference::restart;
    auto out = Difference::none;
    for (const auto& spec : updated.loaded.descriptor->options) {
        if (std::ranges::equal(previous.options.of(spec.key), updated.options.of(spec.key))) continue;
        if (!spec.live && !spec.secret) return Difference::restart;
        out = Difference::live;
    }
    return out;
}

std::set<std::string> moved_endpoints(const PluginPlan& previous, const PluginPlan& updated) {
    std::set<std::string> out;
    for (const auto& [name, after] : updated.endpoints) {
        const auto& before = previous.endpoints.contains(name) ? previous.endpoints.at(name) : after;
        if (before.url != after.url || before.timeout != after.timeout || before.ca != after.ca)
            out.insert(name);
    }
    return out;
}

std::vector<std::string> instances_needing_restart(const PluginPlan& previous, const PluginPlan& updated) {
    std::set<std::string> out;
    for (const auto& resolved : previous.plugins)
        if (resolved.request.fixed && updated.find(resolved) == nullptr) out.insert(resolved.name());
    const auto moved = moved_endpoints(previous, updated);
    for (const auto& resolved : updated.plugins) {
        if (resolved.request.fixed && previous.find(resolved) == nullptr) out.insert(resolved.name());
        for (const auto& name : previous.fixed_endpoints)
            if (moved.contains(name) && resolved.options.names_endpoint(*resolved.loaded.descriptor, name))
                out.insert(resolved.name());
    }
    add_changed_profiles(previous, updated, out);
    add_changed_profiles(updated, previous, out);
    return {out.begin(), out.end()};
}

}  // namespace conductor::daemon
