#include "core/daemon/plugins/plugin_plan.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "core/conductor/config/load.hpp"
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
    /// `crashes` is set at the start, `running` at a reload.
    PlanBuilder(const config::Settings& settings, const plugin::CrashMarks* crashes, const PluginPlan* running)
        : registry_{plugin::registry_settings(settings.values)}, crashes_{crashes}, running_{running} {}

    Result<PluginPlan, Problems> plan(const config::Settings& settings) {
        auto requests = opstack::plugin_requests(settings);
        if (!requests) return requests.error();
        out_.profiles = settings.plugins.profiles;
        out_.endpoints = opstack::endpoints_of_flags(settings);
        for (const auto& table : settings.plugins.endpoints) out_.endpoints[table.name] = endpoint_of(table);
        if (!problems_.empty()) return problems_;
        for (const auto& [name, endpoint] : out_.endpoints) endpoints_.push_back(name);
        if (running_ == nullptr) load_bundled(*requests);
        for (const auto& request : *requests) add(request);
        if (!problems_.empty()) return problems_;
        return std::move(out_);
    }

private:
    plugin::HttpEndpoint endpoint_of(const config::Endpoint& table) {
        plugin::HttpEndpoint endpoint{.url = table.url, .ca = table.ca};
        if (table.timeout) endpoint.timeout = *table.timeout;
        if (table.token_file.empty()) return endpoint;
        const auto token = config::read_token(table.token_file);
        if (token.empty())
            problems_.push_back(plugin::to_prefix(table.place) + "endpoint \"" + table.name +
                                "\": token_file " + table.token_file + " cannot be read or is empty");
        endpoint.fields.emplace_back("Authorization", "Bearer " + token);
        return endpoint;
    }

    /// Adds the plugin to the plan, leaves it out, or records why it cannot be used.
    void add(const opstack::PluginRequest& request) {
        if (!names_.insert(request.instance.name).second)
            problems_.push_back(plugin::to_prefix(request.instance.place) + request.subject +
                                ": the name is taken by another instance");
        if (hung_) return;
        if (running_ != nullptr)
            for (const auto& earlier : running_->plugins)
                if (earlier.request.instance.plugin == request.instance.plugin &&
                    earlier.request.kind == request.kind)
                    return add_loaded(request, earlier.loaded);
        const auto lookup = lookup_of(request);
        const auto found = registry_.find(lookup);
        if (!found) return problems_.push_back(found.error().text);
        if (!found->bundled) {
            // A reload loads only bundled libraries.
            if (running_ != nullptr) return out_.plugins.push_back({request, {}, {}});
            // Checked before loading, because the library's constructors may cause the crash.
            if (crashes_->excluded(request.instance.plugin)) return leave_out(request);
        }
        const auto loaded = plugin::Registry::load_in_time(lookup, *found, hung_);
        if (!loaded) return problems_.push_back(loaded.error().text);
        add_loaded(request, *loaded);
    }

    void add_loaded(const opstack::PluginRequest& request, const plugin::LoadedPlugin& loaded) {
        auto options = plugin::check_options(request.subject, request.instance.place, *loaded.descriptor,
                                             request.instance.options.entries, endpoints_);
        if (options) return out_.plugins.push_back({request, loaded, std::move(*options)});
        for (const auto& problem : options.error()) problems_.push_back(problem);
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
        if (request.kind == CONDUCTOR_HEALTH_CHECK && request.instance.role == "gate") out_.gate_missing = true;
    }

    const plugin::Registry registry_;
    const plugin::CrashMarks* crashes_;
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
    return PlanBuilder{settings, &crashes, nullptr}.plan(settings);
}

Result<PluginPlan, Problems> resolve_for_reload(const config::Settings& settings, const PluginPlan& running) {
    return PlanBuilder{settings, nullptr, &running}.plan(settings);
}

Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated) {
    if (!same_instance(previous.request.instance, updated.request.instance) ||
        updated.loaded.descriptor == nullptr)
        return Difference::restart;
    auto out = Difference::none;
    for (const auto& spec : updated.loaded.descriptor->options) {
        if (std::ranges::equal(previous.options.of(spec.key), updated.options.of(spec.key))) continue;
        if (!spec.live && !spec.secret) return Difference::restart;
        out = Difference::live;
    }
    return out;
}

std::vector<std::string> instances_needing_restart(const PluginPlan& previous, const PluginPlan& updated) {
    std::set<std::string> out;
    std::vector<std::string> old_order;
    std::vector<std::string> new_order;
    for (const auto& resolved : previous.plugins) {
        if (updated.find(resolved) == nullptr)
            out.insert(resolved.name());
        else
            old_order.push_back(resolved.name());
    }
    for (const auto& resolved : updated.plugins) {
        if (previous.find(resolved) == nullptr)
            out.insert(resolved.name());
        else
            new_order.push_back(resolved.name());
    }
    for (std::size_t i = 0; i < old_order.size(); ++i)
        if (old_order[i] != new_order[i]) out.insert(old_order[i]);

    for (const auto& [name, after] : updated.endpoints) {
        const auto& before = previous.endpoints.contains(name) ? previous.endpoints.at(name) : after;
        if (before.url == after.url && before.timeout == after.timeout && before.ca == after.ca) continue;
        for (const auto& [request, loaded, options] : updated.plugins)
            if (loaded.descriptor != nullptr && options.names_endpoint(*loaded.descriptor, name))
                out.insert(request.instance.name);
    }
    add_changed_profiles(previous, updated, out);
    add_changed_profiles(updated, previous, out);
    return {out.begin(), out.end()};
}

}  // namespace conductor::daemon
