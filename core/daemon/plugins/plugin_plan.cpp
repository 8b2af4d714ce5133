#include "core/daemon/plugins/plugin_plan.hpp"

#include <algorithm>
#include <fstream>
#include <future>
#include <memory>
#include <set>
#include <thread>
#include <utility>

#include "core/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr auto default_timeout = std::chrono::seconds{5};
constexpr auto map_limit = std::chrono::seconds{5};

std::string token_line(const std::string& file) {
    std::ifstream in{file};
    std::string line;
    std::getline(in, line);
    return line;
}

/// The endpoints from the flags and from the file. The file takes precedence.
Result<plugin::HttpEndpoints, Problems> endpoints_of(const config::Settings& settings) {
    plugin::HttpEndpoints out;
    for (const auto& flag : endpoints_of_flags(settings)) out[flag.name] = {flag.url, flag.timeout, {}, {}};
    Problems problems;
    for (const auto& endpoint : settings.plugins.endpoints) {
        plugin::HttpEndpoint there{endpoint.url, endpoint.timeout.value_or(default_timeout), {}, endpoint.ca};
        if (!endpoint.token_file.empty()) {
            const auto token = token_line(endpoint.token_file);
            if (token.empty())
                problems.push_back(plugin::to_prefix(endpoint.place) + "endpoint \"" + endpoint.name +
                                   "\": token_file " + endpoint.token_file + " cannot be read or is empty");
            there.fields.emplace_back("Authorization", "Bearer " + token);
        }
        out[endpoint.name] = std::move(there);
    }
    if (!problems.empty()) return problems;
    return out;
}

plugin::RegistrySettings registry_settings(const config::PluginSettings& plugins) {
    plugin::RegistrySettings out;
    out.directories.assign(plugins.directories.begin(), plugins.directories.end());
    out.executable = plugin::own_executable();
    out.allow = plugins.allow;
    out.trust = plugins.trust == config::PluginTrust::user ? plugin::Trust::user : plugin::Trust::root;
    out.drafts = plugins.drafts;
    return out;
}

plugin::Request lookup_of(const PluginRequest& request) {
    const auto& wanted = request.instance;
    return {wanted.plugin, request.kind, request.subject, wanted.plugin_place,
            wanted.sha256.value_or(std::string{})};
}

/// Resolves each requested plugin and collects all problems.
class PlanBuilder {
public:
    /// `crashes` is set at the start, `known` at a reload.
    PlanBuilder(const config::Settings& settings, const plugin::CrashMarks* crashes, const KnownPlugins* known)
        : registry_{registry_settings(settings.plugins)}, crashes_{crashes}, known_{known} {}

    Result<PluginPlan, Problems> plan(const config::Settings& settings) {
        auto requests = plugin_requests(settings);
        if (!requests) return requests.error();
        auto endpoints = endpoints_of(settings);
        if (!endpoints) return endpoints.error();
        for (const auto& [name, endpoint] : *endpoints) endpoints_.push_back(name);
        out_.endpoints = std::move(*endpoints);
        if (known_ == nullptr) load_bundled(*requests);
        for (auto& request : requests->checks)
            if (auto made = resolve_one(std::move(request))) out_.checks.push_back(std::move(*made));
        out_.driver = resolve_one(std::move(requests->driver));
        if (requests->transfer) out_.transfer = resolve_one(std::move(*requests->transfer));
        if (!problems_.empty()) return problems_;
        return std::move(out_);
    }

private:
    std::optional<ResolvedPlugin> resolve_one(PluginRequest request) {
        if (!names_.insert(request.instance.name).second)
            problems_.push_back(plugin::to_prefix(request.instance.place) + request.subject +
                                ": the name is taken by another instance");
        const auto admitted = library_of(request);
        if (!admitted) return std::nullopt;
        ResolvedPlugin out{std::move(request), *admitted, {}};
        if (admitted->descriptor == nullptr) return out;
        auto options =
            plugin::check_options(out.request.subject, out.request.instance.place, *admitted->descriptor,
                                  out.request.instance.options.entries, endpoints_);
        if (!options) {
            const auto wrong = options.error();  // error() returns a new copy each time
            problems_.insert(problems_.end(), wrong.begin(), wrong.end());
            return std::nullopt;
        }
        out.options = std::move(*options);
        return out;
    }

    // Bundled libraries are loaded before any third-party code runs.
    void load_bundled(const PluginRequests& requests) {
        std::vector<const PluginRequest*> all{&requests.driver};
        for (const auto& check : requests.checks) all.push_back(&check);
        if (requests.transfer) all.push_back(&*requests.transfer);
        for (const auto* request : all) {
            const auto lookup = lookup_of(*request);
            const auto found = registry_.vet(lookup);
            if (found && found->bundled) (void)map(lookup, *found);  // library_of() reports errors later
        }
    }

    /// Empty if the plugin is left out, or if it cannot be loaded, which is recorded in `problems_`.
    std::optional<plugin::Admitted> library_of(const PluginRequest& request) {
        if (hung_) return std::nullopt;
        if (known_ != nullptr) {
            const auto known = known_->find(request.instance.plugin);
            if (known != known_->end() && known->second.descriptor->kind == request.kind) return known->second;
        }
        const auto lookup = lookup_of(request);
        const auto found = registry_.vet(lookup);
        if (found && !found->bundled) {
            if (known_ != nullptr) return plugin::Admitted{};  // a reload loads only bundled libraries
            // Checked before loading, because the library's constructors may cause the crash.
            if (crashes_->excluded(request.instance.plugin)) {
                leave_out(request);
                return std::nullopt;
            }
        }
        auto admitted = found ? map(lookup, *found) : Result<plugin::Admitted, ErrorText>{found.error()};
        if (admitted) return *admitted;
        problems_.push_back(admitted.error().text);
        return std::nullopt;
    }

    // Constructors and describe() may hang, so they run on a separate thread. A hanging library holds the
    // loader's lock, and no other library can be loaded afterwards.
    Result<plugin::Admitted, ErrorText> map(const plugin::Request& request, const plugin::Installed& found) {
        auto work = std::make_shared<std::packaged_task<Result<plugin::Admitted, ErrorText>()>>(
            [request, found] { return plugin::Registry::map(request, found); });
        auto admitted = work->get_future();
        std::thread thread{[work] { (*work)(); }};
        if (admitted.wait_for(map_limit) == std::future_status::ready) {
            thread.join();
            return admitted.get();
        }
        thread.detach();  // tidy: the start is refused, the process leaves by _exit
        hung_ = true;
        return ErrorText{plugin::to_prefix(request.place) + "plugin \"" + request.id +
                         "\" cannot be loaded: its constructors or describe() did not return within 5 s"};
    }

    // The daemon starts without the plugin, because refusing would leave the sequencer without a conductor for
    // ten minutes. Only the driver is indispensable.
    void leave_out(const PluginRequest& request) {
        const auto text = plugin::to_prefix(request.instance.plugin_place) + request.subject + ": plugin \"" +
                          request.instance.plugin +
                          "\" crashed the daemon twice within ten minutes and is left out";
        if (request.kind == CONDUCTOR_SEQUENCER_DRIVER) {
            problems_.push_back(text);
            return;
        }
        logging::error("plugin left out", {{"err", text}, {"event", "plugin_left_out"}});
        if (request.kind == CONDUCTOR_HEALTH_CHECK && request.instance.role == "gate") out_.gate_missing = true;
    }

    const plugin::Registry registry_;
    const plugin::CrashMarks* crashes_;
    const KnownPlugins* known_;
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

/// The checks of `plan` that are in `names`, in the order of `plan`.
std::vector<std::string> common(const PluginPlan& plan, const std::set<std::string>& names) {
    std::vector<std::string> out;
    for (const auto& check : plan.checks)
        if (names.contains(check.request.instance.name)) out.push_back(check.request.instance.name);
    return out;
}

std::set<std::string> names_of(const PluginPlan& plan) {
    std::set<std::string> out;
    for (const auto* one : plan.all()) out.insert(one->request.kind + one->request.instance.name);
    return out;
}

/// True if the URL, timeout or CA of an endpoint that the instance uses has changed.
bool endpoint_changed(const ResolvedPlugin& one, const plugin::HttpEndpoints& was,
                      const plugin::HttpEndpoints& is) {
    if (one.admitted.descriptor == nullptr) return false;
    for (const auto& spec : one.admitted.descriptor->options) {
        const auto values = one.options.values.find(spec.key);
        if (spec.type != plugin::OptionType::endpoint || values == one.options.values.end()) continue;
        for (const auto& value : values->second) {
            const auto& name = std::get<std::string>(value);
            const auto before = was.find(name);
            const auto after = is.find(name);
            if (before == was.end() || after == is.end()) continue;
            const auto& a = before->second;
            const auto& b = after->second;
            if (a.url != b.url || a.timeout != b.timeout || a.ca != b.ca) return true;
        }
    }
    return false;
}

}  // namespace

std::vector<const ResolvedPlugin*> PluginPlan::all() const {
    std::vector<const ResolvedPlugin*> out;
    for (const auto& check : checks) out.push_back(&check);
    if (driver) out.push_back(&*driver);
    if (transfer) out.push_back(&*transfer);
    return out;
}

Result<PluginPlan, Problems> resolve_plugins(const config::Settings& settings,
                                             const plugin::CrashMarks& crashes) {
    return PlanBuilder{settings, &crashes, nullptr}.plan(settings);
}

Result<PluginPlan, Problems> resolve_again(const config::Settings& settings, const KnownPlugins& known) {
    return PlanBuilder{settings, nullptr, &known}.plan(settings);
}

Difference difference_of(const ResolvedPlugin& was, const ResolvedPlugin& is) {
    if (!same_instance(was.request.instance, is.request.instance) || is.admitted.descriptor == nullptr)
        return Difference::restart;
    auto out = Difference::none;
    for (const auto& spec : is.admitted.descriptor->options) {
        const auto before = was.options.values.find(spec.key);
        const auto after = is.options.values.find(spec.key);
        const bool had = before != was.options.values.end();
        const bool has = after != is.options.values.end();
        if (had == has && (!had || before->second == after->second)) continue;
        if (!spec.live && !spec.secret) return Difference::restart;
        out = Difference::live;
    }
    return out;
}

std::vector<std::string> moved(const PluginPlan& was, const PluginPlan& is) {
    std::set<std::string> out;
    const auto before = names_of(was);
    const auto after = names_of(is);
    std::set<std::string> stay;
    for (const auto* plan : {&was, &is}) {
        for (const auto* one : plan->all()) {
            const auto& name = one->request.instance.name;
            const auto key = one->request.kind + name;
            if (!before.contains(key) || !after.contains(key)) {
                out.insert(name);
            } else {
                stay.insert(name);
            }
        }
    }
    const auto old_places = common(was, stay);
    const auto new_places = common(is, stay);
    for (std::size_t i = 0; i < std::min(old_places.size(), new_places.size()); ++i)
        if (old_places[i] != new_places[i]) out.insert({old_places[i], new_places[i]});
    for (const auto* one : is.all())
        if (endpoint_changed(*one, was.endpoints, is.endpoints)) out.insert(one->request.instance.name);
    return {out.begin(), out.end()};
}

}  // namespace conductor::daemon
