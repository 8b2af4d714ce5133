#include "core/tools/conductorctl/plugins/trial.hpp"

#include <algorithm>
#include <cstdlib>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/loading/secret_values.hpp"
#include "core/plugin/process/child.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::chrono::seconds trial_open_limit{5};

/// The others may be unset on a host without a daemon.
plugin::HttpEndpoints needed_endpoints(plugin::HttpEndpoints endpoints, const plugin::OptionValues& options,
                                       const plugin::Descriptor& descriptor) {
    std::erase_if(endpoints, [&](const auto& one) { return !options.names_endpoint(descriptor, one.first); });
    for (const auto& [name, endpoint] : endpoints)
        if (endpoint.url.empty())
            throw CommandError{"the endpoint " + name + " has no URL; set " +
                               (name == "node" ? "OP_CONDUCTOR_NODE_RPC" : "OP_CONDUCTOR_EXECUTION_RPC") +
                               ", or name the daemon's environment file in CONDUCTORCTL_ENV_FILE"};
    return endpoints;
}

plugin::LoadedPlugin load_plugin(const plugin::Rehearsal& rehearsal, const ChosenLibrary& chosen,
                                 const std::string& id) {
    const auto library = load_for_rehearsal(rehearsal, chosen);
    if (!library) throw CommandError{"plugin \"" + id + "\" cannot be loaded: " + library.error().text};
    const auto descriptor = std::ranges::find((*library)->plugins, id, &plugin::Descriptor::id);
    if (descriptor == (*library)->plugins.end())
        throw CommandError{"its library has changed while it was read"};
    return {*library, &*descriptor, chosen.bundled};
}

void run_instance(const Trial& trial, const plugin::Rehearsal& rehearsal, const Trial::Work& work,
                  const Trial::Tell& tell) {
    const auto& variables = trial.daemon.variables;
    for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
    const auto secrets = plugin::configured_secrets(trial.daemon.settings, variables);
    const auto loaded = load_plugin(rehearsal, trial.library, trial.id);
    const auto endpoints = opstack::endpoints_of(trial.daemon.settings);
    if (!endpoints) throw CommandError{text::join(endpoints.error(), "; ")};
    std::vector<std::string> names;
    for (const auto& [name, endpoint] : *endpoints) names.push_back(name);
    auto given = options_from_set(*loaded.library, *loaded.descriptor, trial.context.list("--set"));
    for (const auto& entry : trial.table.options.entries)
        if (std::ranges::count(given, entry.key, &config::TomlEntry::key) == 0) given.push_back(entry);
    const auto with_instance = [&](const std::function<void(plugin::Instance&)>& use) {
        auto options = plugin::check_options("--set", {}, *loaded.descriptor, given, names, variables);
        if (!options) throw CommandError{text::join(options.error(), "; ")};
        const auto needed = needed_endpoints(*endpoints, *options, *loaded.descriptor);
        const plugin::Ports ports{.http = value_or_fail(plugin::BlockingHttp::make(needed))};
        ports.secrets->set(secrets);
        // Without an event loop, a callback runs on the thread that has ended the call.
        plugin::Instance instance{{trial.table.name, loaded, std::move(*options)},
                                  ports,
                                  std::make_shared<plugin::TimerThread>(),
                                  [](const std::function<void()>& callback) { callback(); }};
        const auto opened = outcome_of<Result<void, plugin::CallError>>(
            [&](const auto& done) { instance.open(trial_open_limit, done); });
        if (!opened) throw CommandError{"it does not start: " + opened.error().text};
        use(instance);
        (void)outcome_of<bool>([&](const auto& done) { instance.close(trial_open_limit, done); });
    };
    with_instance([&](plugin::Instance& instance) { work(instance, tell, with_instance); });
}

}  // namespace

// The child writes one JSON object on each line. The last one has the key `error`.
TrialResult Trial::run(const Work& work, std::chrono::seconds limit) const {
    const plugin::Rehearsal rehearsal{daemon.settings.values, daemon.settings.plugins};
    const auto in_child = [&](int out) {
        const auto write = [out](const json::Object& line) { plugin::write_all(out, line.text() + '\n'); };
        try {
            run_instance(*this, rehearsal, work, [&](const TrialRow& row) {
                write(json::Object{}
                          .add("verdict", row.verdict)
                          .add("reason", row.reason)
                          .add("detail", row.detail));
            });
            write(json::Object{}.add("error", ""));
        } catch (const CommandError& error) {
            write(json::Object{}.add("error", error.what()));
        }
    };
    const auto end = plugin::in_child(in_child, limit);
    TrialResult result{{}, "the plugin " + end.failure};
    for (const auto line : text::split(end.written, '\n')) {
        const auto fields = json::View::parse(line);
        const auto field = [&](const char* key) { return fields[key].string().value_or(""); };
        if (fields["error"].exists()) result.error = field("error");
        if (fields["verdict"].exists())
            result.rows.push_back({field("verdict"), field("reason"), field("detail")});
    }
    return result;
}

}  // namespace conductor::conductorctl
