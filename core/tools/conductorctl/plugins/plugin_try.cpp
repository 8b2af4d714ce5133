// `plugin try`: runs a health check once, or gives an observer a test event. It does so in a child process,
// with the endpoints of the local daemon.
#include <algorithm>
#include <future>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/child.hpp"
#include "core/plugin/health_check.hpp"
#include "core/plugin/observer.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"
#include "core/tools/conductorctl/show/status.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::chrono::seconds trial_open_limit{5};

/// Begins a call of the plugin, and returns what its callback gets.
template <class Outcome, class Begin>
Outcome outcome_of(Begin begin) {
    const auto promise = std::make_shared<std::promise<Outcome>>();
    begin([promise](Outcome outcome) { promise->set_value(std::move(outcome)); });
    return promise->get_future().get();
}

/// The table of that name in the local configuration, or one that names only the plugin.
config::PluginInstance table_for(const std::string& word, const config::Settings& settings) {
    if (const auto requests = opstack::plugin_requests(settings))
        for (const auto& request : *requests)
            if (request.instance.name == word) return request.instance;
    config::PluginInstance table;
    table.name = "try";
    table.plugin = word;
    return table;
}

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

control::Finding send_test_event(plugin::Instance& instance, Duration limit, const config::Settings& settings) {
    const auto& self = settings.raft.server_id;
    const auto unix_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    const auto event =
        plugin::completed({.unix_ms = unix_ms,
                           .kind = "test",
                           .member = self,
                           .line = "This is a test event" + (self.empty() ? "" : " from " + self) + "."},
                          self, settings.network.profile);
    const auto told = outcome_of<Result<conductor_status, plugin::CallError>>(
        [&](const auto& done) { plugin::observe(instance, event, limit, done); });
    if (!told) return {control::CheckStatus::unknown, {}, {}, told.error().text};
    return {control::CheckStatus::healthy, {}, {}, "it has taken the test event"};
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

control::Finding run_once(const Context& context, const plugin::Rehearsal& rehearsal,
                          const ChosenLibrary& chosen, const plugin::Note& note,
                          const config::PluginInstance& table, const config::Settings& settings) {
    const auto variables = config::process_environment();  // the secrets are about to be removed from it
    const auto loaded = load_plugin(rehearsal, chosen, note.id);
    const auto endpoints = opstack::endpoints_of(settings);
    if (!endpoints) throw CommandError{text::join(endpoints.error(), "; ")};
    std::vector<std::string> names;
    for (const auto& [name, endpoint] : *endpoints) names.push_back(name);
    auto given = options_from_set(*loaded.library, *loaded.descriptor, context.list("--set"));
    for (const auto& entry : table.options.entries)
        if (std::ranges::count(given, entry.key, &config::TomlEntry::key) == 0) given.push_back(entry);
    auto options = plugin::check_options("--set", {}, *loaded.descriptor, given, names, variables);
    if (!options) throw CommandError{text::join(options.error(), "; ")};
    const auto needed = needed_endpoints(*endpoints, *options, *loaded.descriptor);

    // Without an event loop, a callback runs on the thread that has ended the call.
    plugin::Instance instance{{table.name, loaded, std::move(*options)},
                              {.http = value_or_fail(plugin::BlockingHttp::make(needed))},
                              std::make_shared<plugin::TimerThread>(),
                              [](const std::function<void()>& callback) { callback(); }};
    const auto opened = outcome_of<Result<void, plugin::CallError>>(
        [&](const auto& done) { instance.open(trial_open_limit, done); });
    if (!opened) throw CommandError{"it does not start: " + opened.error().text};
    const bool observes = note.kind == CONDUCTOR_OBSERVER;
    const auto limit = table.timeout.value_or(loaded.descriptor->timeout_or(
        observes ? plugin::observer_timeout : settings.values.duration("healthcheck.timeout")));
    plugin::HealthCheck check{instance};
    const auto found =
        observes
            ? std::optional{send_test_event(instance, limit, settings)}
            : outcome_of<std::optional<control::Finding>>([&](const auto& done) { check.judge(limit, done); });
    (void)outcome_of<bool>([&](const auto& done) { instance.close(trial_open_limit, done); });
    return found.value_or(control::Finding{});
}

std::string finding_json(const std::string& id, const control::Finding& found) {
    return json::Object{}
        .add("plugin", id)
        .add("verdict", unless_empty(std::string{to_text(found.status)}))
        .add("reason", unless_empty(found.reason))
        .add("detail", unless_empty(found.detail))
        .text();
}

}  // namespace

int plugin_try(const Context& context) {
    const auto settings = context.local_daemon().settings;
    const auto configured = table_for(context.value("PLUGIN"), settings);
    const auto chosen = choose(context, configured.plugin);
    // An observer acts on the world, so it is not tried merely because it shares a library with a check.
    const bool has_checks = std::ranges::count(chosen.notes, CONDUCTOR_HEALTH_CHECK, &plugin::Note::kind) != 0;
    Table table{{"plugin", "result", "reason"}};
    json::Array rows;
    std::vector<std::string> verdicts;
    for (const auto& note : chosen.notes) {
        if (note.kind != (has_checks ? CONDUCTOR_HEALTH_CHECK : CONDUCTOR_OBSERVER)) continue;
        const plugin::Rehearsal rehearsal{settings.values, settings.plugins};
        const auto work = [&](int out) {
            try {
                plugin::write_all(out, finding_json(note.id, run_once(context, rehearsal, chosen, note,
                                                                      configured, settings)));
            } catch (const CommandError& error) {
                plugin::write_all(out, json::Object{}.add("error", error.what()).text());
            }
        };
        const auto end = plugin::in_child(work, std::chrono::seconds{90});
        const auto result = json::View::parse(end.written);
        if (!result["plugin"].exists())
            throw CommandError{
                note.id + ": " + result["error"].string().value_or("the plugin " + end.failure),
                "conductorctl plugin inspect --options " + cluster_view::shell_word(configured.plugin)};
        auto reason = result["reason"].string().value_or("");
        if (const auto detail = result["detail"].string()) reason += (reason.empty() ? "" : ": ") + *detail;
        const auto& verdict = verdicts.emplace_back(result["verdict"].string().value_or("no result"));
        table.add({note.id, verdict, reason}, {Color::none, health_color(verdict)});
        rows.raw(end.written);
    }
    if (verdicts.empty()) throw CommandError{context.value("PLUGIN") + " is not a health check or an observer"};
    const auto refused = refusal(context, chosen);
    if (context.json()) {
        context.out << json::Object{}.add("checks", rows).add("refused", refused).text() << '\n';
    } else {
        context.out << table.text(context.color);
        if (!refused.empty())
            context.out << "\nthe daemon would not load it from this path: " << refused << '\n';
    }
    if (std::ranges::count(verdicts, "no result") != 0) return exit_failed;
    return std::ranges::count(verdicts, "healthy") == std::ssize(verdicts) ? exit_ok : exit_degraded;
}

}  // namespace conductor::conductorctl
