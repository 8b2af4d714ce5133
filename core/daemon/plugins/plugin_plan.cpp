#include "core/daemon/plugins/plugin_plan.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/daemon/plugins/check_plan.hpp"
#include "core/daemon/plugins/plugin_log.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/plugin/isolation/isolated_library.hpp"
#include "core/plugin/loading/secret_values.hpp"
#include "core/plugin/process/withheld_variables.hpp"
#include "core/plugin/services/blocking_http.hpp"

namespace conductor::daemon {

namespace {

using plugin::is_ours;

/// These bundled plugins get a process too, so that the programs that they start are counted and ended.
bool starts_programs(std::string_view id) {
    return id == "io.conductord.exec" || id == "io.conductord.program";
}

/// The control loop needs a driver and a strategy at every moment, so these run in the daemon.
bool can_be_isolated(const opstack::PluginRequest& request) {
    return request.kind == CONDUCTOR_HEALTH_CHECK || request.kind == CONDUCTOR_OBSERVER;
}

bool is_gate(const opstack::PluginRequest& request) {
    return request.kind == CONDUCTOR_HEALTH_CHECK && !is_advice(request);
}

/// Resolves each requested plugin and collects all problems.
class PlanBuilder {
public:
    PlanBuilder(const config::Settings& settings, const PlanContext& context)
        : settings_{settings}, registry_{plugin::registry_settings(settings.values)}, context_{context} {}

    Result<PluginPlan, Problems> plan() {
        auto requests = opstack::plugin_requests(settings_);
        if (!requests) return requests.error();
        out_.profiles = settings_.plugins.profiles;
        add_endpoints();
        out_.values = settings_.values;
        out_.secrets = plugin::configured_secrets(settings_);
        if (context_.running == nullptr) prepare_start(*requests);
        for (const auto& name : opstack::advice_in_place_of_gates(settings_))
            logging::warn(
                "a check with role=advice replaces a default check, so that fault causes no failover; to keep "
                "the default check, add a [[health]] table for it",
                {{"check", name}, {"event", "gate_replaced"}});
        for (const auto& request : *requests) add_if_possible(request);
        // The start tolerates an unusable endpoint only at the cost of an instance that `status` then names.
        for (const auto& [name, why] : unusable_)
            if ((!context_.patient || out_.missing.empty()) && std::ranges::count(problems_, why) == 0)
                problems_.push_back(why);
        if (!problems_.empty()) return problems_;
        return std::move(out_);
    }

private:
    void add_endpoints() {
        out_.endpoints = opstack::endpoints_of_flags(settings_);
        for (const auto& [name, endpoint] : out_.endpoints) out_.fixed_endpoints.insert(name);
        for (const auto& table : settings_.plugins.endpoints) {
            const auto endpoint = opstack::endpoint_of(table);
            const auto fault =
                endpoint ? plugin::BlockingHttp::fault_of(table.name, *endpoint) : endpoint.error().text;
            out_.endpoints[table.name] = fault.empty() ? *endpoint : plugin::HttpEndpoint{};
            if (fault.empty()) out_.endpoint_tables.insert(table.name);
            if (!fault.empty()) unusable_.emplace(table.name, fault);
        }
        for (const auto& [name, endpoint] : out_.endpoints) endpoints_.push_back(name);
        std::erase_if(out_.endpoints, [](const auto& named) { return named.second.url.empty(); });
    }

    // A package can change a library, and no reload need follow. All members would then fail their next start.
    void add_if_possible(const opstack::PluginRequest& request) {
        const auto earlier_problems = std::ssize(problems_), earlier_plugins = std::ssize(out_.plugins);
        add(request);
        if (!context_.patient || !is_dispensable(request) || hung_ || std::ssize(problems_) == earlier_problems)
            return;
        const auto own = problems_.begin() + earlier_problems;
        out_.do_without(request.instance.name, text::join(Problems{own, problems_.end()}, "; "));
        problems_.erase(own, problems_.end());
        out_.plugins.erase(out_.plugins.begin() + earlier_plugins, out_.plugins.end());
    }

    /// Adds the plugin to the plan, leaves it out, or records why it cannot be used.
    void add(const opstack::PluginRequest& request) {
        if (const auto [owner, is_new] = names_.emplace(request.instance.name, request.instance.place); !is_new)
            problems_.push_back(plugin::to_prefix(request.instance.place) + request.subject +
                                ": the name is taken by another instance" +
                                (owner->second.file.empty() ? "" : ", see " + to_string(owner->second)));
        if (hung_) return;
        const auto& id = request.instance.plugin;
        // The bundled libraries belong to the running executable, also after a package has replaced them.
        const auto* earlier = running_with(request);
        if (earlier != nullptr && is_ours(earlier->bundled, id)) {
            if (!earlier->remote) return add_loaded(request, *earlier);
            const auto& copy = earlier->library->copy;
            const auto notes = plugin::read_notes(copy->path());
            return notes ? add_isolated(request, {copy, *notes}, true) : add_loaded(request, *earlier);
        }
        const auto found = registry_.find(lookup_of(request));
        if (!found) return not_found(request, found.error().text);
        for (const auto& file : registry_.hidden_by(*found))
            logging::warn(
                "a library is not loaded, because an earlier one has the same plugin",
                {{"path", file.string()}, {"loaded", found->file.string()}, {"event", "plugin_hidden"}});
        const bool ours = is_ours(found->bundled, id);
        if (ours && !starts_programs(id)) return add_to_daemon(request, *found);
        const bool banned = has_crashed_daemon(*found);
        if (banned && !can_be_isolated(request)) return leave_out(request);
        if (context_.child_program == nullptr ||
            (in_daemon_.contains(found->file) && !banned && !is_advice(request)))
            return add_to_daemon(request, *found);

        const auto checked = plugin::Registry::copy(lookup_of(request), *found);
        if (!checked) return problems_.push_back(checked.error().text);
        if (earlier != nullptr && !earlier->remote) {
            const auto& library = *earlier->library;
            return add_loaded(
                request, *earlier,
                !library.copy->same_as(*checked->copy) || any_replaced(library.linked, library.path));
        }
        // A new driver or strategy waits for a restart. Its process only describes it, and ends with this plan.
        add_isolated(request, *checked, ours);
    }

    // A reload still refuses a new mistake, because its operator sees that at once.
    void not_found(const opstack::PluginRequest& request, const std::string& why) {
        const auto& name = request.instance.name;
        if (request.if_installed && !registry_.has(request.instance.plugin)) return;
        const bool known = context_.running && context_.running->missing.contains(name);
        known&& is_dispensable(request) ? out_.do_without(name, why) : problems_.push_back(why);
    }

    void add_to_daemon(const opstack::PluginRequest& request, const plugin::Installed& found) {
        const auto loaded = plugin::Registry::load_in_time(lookup_of(request), found, hung_);
        if (!loaded) return problems_.push_back(loaded.error().text);
        add_loaded(request, *loaded);
    }

    // The gates of a library have a process of their own, because a bug in anything else must not fail them.
    void add_isolated(const opstack::PluginRequest& request, const plugin::CheckedCopy& checked, bool bundled) {
        const auto& id = request.instance.plugin;
        const auto refusal =
            plugin::to_prefix(request.instance.plugin_place) + "plugin \"" + id + "\" cannot be loaded: ";
        const bool gates = is_gate(request);
        const std::pair key{checked.copy->original, gates};
        if (!isolated_.contains(key))
            isolated_.emplace(key, process_for({context_.child_program, checked.copy,
                                                plugin::secret_variables(settings_.plugins), bundled, gates},
                                               checked.notes));
        const auto& isolated = isolated_.at(key);
        const auto& library = *isolated.library;
        if (!library.copy->same_as(*checked.copy))
            return problems_.push_back(refusal + "it has changed while it was read");
        const plugin::LoadedPlugin loaded{&library,
                                          &*std::ranges::find(library.plugins, id, &plugin::Descriptor::id),
                                          bundled, isolated.remote};
        if (isolated.loaded) return add_loaded(request, loaded);
        const auto text = refusal + (isolated.refusal.empty() ? isolated.remote->failure() : isolated.refusal);
        if (!context_.patient || (gates && !isolated.refusal.empty())) return problems_.push_back(text);
        logging::error("plugin left out", {{"err", text}, {"event", "plugin_left_out"}});
        out_.plugins.push_back(
            {request, loaded, {}, plan_of(request.instance, loaded, settings_.values), false, true});
    }

    // A process that fails is not used again, so that corrected options need not wait for its pause.
    [[nodiscard]] plugin::isolation::Isolated process_for(const plugin::isolation::Launch& launch,
                                                          const std::vector<plugin::Note>& notes) const {
        if (context_.running != nullptr)
            for (const auto& earlier : context_.running->plugins)
                if (const auto& loaded = earlier.loaded;
                    loaded.remote && !earlier.awaits_load && is_gate(earlier.request) == launch.gates &&
                    loaded.remote->failure().empty() && loaded.library->copy->same_as(*launch.library) &&
                    !loaded.remote->is_outdated())
                    return {loaded.library, loaded.remote};
        return plugin::isolation::isolate(launch, notes, std::make_shared<PluginLogWriter>());
    }

    [[nodiscard]] const plugin::LoadedPlugin* running_with(const opstack::PluginRequest& request) const {
        if (context_.running != nullptr)
            for (const auto& earlier : context_.running->plugins)
                if (earlier.request.instance.plugin == request.instance.plugin &&
                    earlier.request.kind == request.kind &&
                    (earlier.loaded.bundled ? earlier.request.instance.sha256 == request.instance.sha256
                                            : is_advice(earlier.request) == is_advice(request)))
                    return &earlier.loaded;
        return nullptr;
    }

    [[nodiscard]] bool has_crashed_daemon(const plugin::Installed& found) const {
        struct stat file{};
        return ::stat(found.file.c_str(), &file) == 0 &&
               context_.crashes.excluded(found.note.id, file.st_ctime);
    }

    void add_loaded(const opstack::PluginRequest& request, const plugin::LoadedPlugin& loaded,
                    bool file_changed = false) {
        auto given = request.instance.options.entries;
        for (const auto& entry : request.if_declared)
            if (request.instance.options.find(entry.key) == nullptr &&
                std::ranges::count(loaded.descriptor->options, entry.key, &plugin::OptionSpec::key) != 0)
                given.push_back(entry);
        auto options = plugin::check_options(request.subject, request.instance.place, *loaded.descriptor, given,
                                             endpoints_);
        if (!options) {
            for (const auto& problem : options.error()) problems_.push_back(problem);
            return;
        }
        if (const auto& copy = *loaded.library->copy;
            !copy.not_copied.empty() && uncopied_.insert(copy.original).second)
            logging::warn(
                "a library is loaded from its file, so replace it with install and not with cp",
                {{"path", copy.original.string()}, {"err", copy.not_copied}, {"event", "plugin_not_copied"}});
        for (const auto& name : endpoints_) {
            if (!options->names_endpoint(*loaded.descriptor, name)) continue;
            if (request.fixed) out_.fixed_endpoints.insert(name);
            if (unusable_.contains(name))
                problems_.push_back(unusable_.at(name));
            else if (!out_.endpoints.contains(name))
                problems_.push_back(text::concat(
                    plugin::to_prefix(request.instance.place), request.subject, " uses the endpoint ", name,
                    ", so flag ", name == "node" ? "node.rpc" : "execution.rpc", " is required"));
        }
        out_.plugins.push_back({request, loaded, std::move(*options),
                                plan_of(request.instance, loaded, settings_.values), file_changed});
    }

    // Bundled libraries are loaded before any third-party code runs. add() reports their errors.
    void prepare_start(const std::vector<opstack::PluginRequest>& requests) {
        for (const auto& request : requests) {
            const auto lookup = lookup_of(request);
            const auto found = registry_.find(lookup);
            if (!found || hung_ || starts_programs(found->note.id)) continue;
            if (is_ours(found->bundled, found->note.id))
                (void)plugin::Registry::load_in_time(lookup, *found, hung_);
            else if (!can_be_isolated(request) && !has_crashed_daemon(*found))
                in_daemon_.insert(found->file);
        }
    }

    // The daemon starts without the plugin, because refusing would leave the sequencer without a conductor for
    // ten minutes. Only the driver is indispensable.
    void leave_out(const opstack::PluginRequest& request) {
        const auto text = plugin::to_prefix(request.instance.plugin_place) + request.subject + ": plugin \"" +
                          request.instance.plugin + "\" crashed the daemon twice within ten minutes";
        if (request.kind == CONDUCTOR_SEQUENCER_DRIVER)
            return problems_.push_back(text + ", and the daemon cannot start without its driver");
        logging::error("plugin left out", {{"err", text + " and is left out"}, {"event", "plugin_left_out"}});
        out_.left_out.emplace(request.instance.name, request.instance.plugin);
    }

    const config::Settings& settings_;
    const plugin::Registry registry_;
    const PlanContext& context_;
    std::set<std::filesystem::path> in_daemon_;  ///< third-party libraries whose driver or strategy is in use
    /// By file, and by whether the process runs gates.
    std::map<std::pair<std::filesystem::path, bool>, plugin::isolation::Isolated> isolated_;
    std::set<std::filesystem::path> uncopied_;
    PluginPlan out_;
    Problems problems_;
    std::vector<std::string> endpoints_;
    std::map<std::string, std::string> unusable_;  ///< why, by the name of the endpoint
    /// Unique across kinds, because logs and metrics identify instances by name.
    std::map<std::string, config::Place> names_;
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

plugin::LibraryRequest lookup_of(const opstack::PluginRequest& request) {
    const auto& wanted = request.instance;
    return {wanted.plugin, request.kind, request.subject, wanted.plugin_place,
            wanted.sha256.value_or(std::string{})};
}

void PluginPlan::do_without(const std::string& name, const std::string& why) {
    logging::error("plugin left out", {{"err", why}, {"event", "plugin_left_out"}});
    missing.emplace(name, why);
}

const ResolvedPlugin* PluginPlan::find(const ResolvedPlugin& other) const {
    for (const auto& resolved : plugins)
        if (resolved.request.kind == other.request.kind && resolved.name() == other.name()) return &resolved;
    return nullptr;
}

Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings, const PlanContext& context) try {
    return PlanBuilder{settings, context}.plan();
} catch (const std::system_error& error) {
    return Problems{std::string{"no thread can be started for a plugin: "} + error.what()};
}

std::filesystem::path crash_marks_file(const config::Settings& settings) {
    return std::filesystem::path{settings.raft.storage_dir} / "plugin-crashes";
}

Duration stall_limit(const PluginPlan& plan) {
    const bool watched = std::ranges::any_of(plan.plugins, [](const ResolvedPlugin& resolved) {
        return is_gate(resolved.request) && resolved.request.instance.plugin == opstack::sync_id;
    });
    return watched ? Duration::zero() : plan.values.duration("healthcheck.unsafe-interval");
}

Difference difference_of(const ResolvedPlugin& previous, const ResolvedPlugin& updated) {
    const auto& before = previous.request.instance;
    const auto& after = updated.request.instance;
    const bool changes_rank = (previous.request.fixed || updated.request.fixed) &&
                              (before.plugin != after.plugin || before.role != after.role);
    if (updated.file_changed || changes_rank) return Difference::restart;
    const auto any_change = can_be_isolated(updated.request) ? Difference::live : Difference::restart;
    if (!same_instance(before, after) || previous.loaded.library != updated.loaded.library) return any_change;
    auto out = Difference::none;
    for (const auto& spec : updated.loaded.descriptor->options) {
        if (std::ranges::equal(previous.options.of(spec.key), updated.options.of(spec.key))) continue;
        if (!spec.live && !spec.secret) return any_change;
        out = Difference::live;
    }
    return out;
}

std::set<std::string> moved_endpoints(const PluginPlan& previous, const PluginPlan& updated) {
    std::set<std::string> out;
    for (const auto& [name, after] : updated.endpoints) {
        const auto& before = previous.endpoints.contains(name) ? previous.endpoints.at(name) : after;
        if (before.url != after.url || before.timeout != after.timeout || before.ca != after.ca ||
            before.cert != after.cert || before.key != after.key)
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
