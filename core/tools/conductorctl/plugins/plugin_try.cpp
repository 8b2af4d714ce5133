// `plugin try`: runs a health check, gives an observer a test event, or tries a driver on its node.
#include <algorithm>
#include <ostream>
#include <thread>

#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/plugin/kinds/health_check.hpp"
#include "core/plugin/kinds/observer.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/driver_trial.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::chrono::seconds one_run_limit{90};
constexpr std::chrono::seconds longest_pause_between_runs{60};
constexpr std::int64_t most_runs = 1000;

/// The table of that name in the local configuration, or one that names only the plugin. There is only one
/// driver, so its id and the word `driver` name its table too.
config::PluginInstance table_for(const std::string& word, const config::Settings& settings) {
    if (const auto requests = opstack::plugin_requests(settings)) {
        for (const auto& request : *requests)
            if (request.instance.name == word) return request.instance;
        for (const auto& request : *requests)
            if (request.kind == CONDUCTOR_SEQUENCER_DRIVER &&
                (word == "driver" || word == request.instance.plugin))
                return request.instance;
    }
    config::PluginInstance table;
    table.name = "try";
    table.plugin = word;
    return table;
}

TrialRow send_test_event(const Trial& trial, plugin::Instance& instance) {
    const auto& settings = trial.daemon.settings;
    const auto limit = trial.table.timeout.value_or(instance.descriptor().timeout_or(plugin::observer_timeout));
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
    if (!told) return {{}, {}, told.error().text};
    return {"healthy",
            {},
            *told == CONDUCTOR_ALREADY ? "it has skipped the test event" : "it has taken the test event"};
}

TrialRow judge_once(const Trial& trial, plugin::Instance& instance) {
    const auto limit = trial.table.timeout.value_or(
        instance.descriptor().timeout_or(trial.daemon.settings.values.duration("healthcheck.timeout")));
    plugin::HealthCheck check{instance};
    const auto found = outcome_of<std::optional<control::Finding>>([&](const auto& done) {
                           check.judge(limit, done);
                       }).value_or(control::Finding{});
    return {std::string{to_text(found.status)}, found.reason, found.detail};
}

/// One instance makes all runs, at the interval that it has in the daemon.
TrialResult try_repeatedly(const Trial& trial, TrialRow (*once)(const Trial&, plugin::Instance&),
                           std::int64_t runs) {
    const auto work = [&](plugin::Instance& instance, const Trial::Tell& tell, const Trial::WithAnother&) {
        const auto usual = std::max<Duration>(trial.daemon.settings.health.interval, std::chrono::seconds{1});
        const auto interval = trial.table.interval.value_or(instance.descriptor().interval_or(usual));
        for (std::int64_t run = 1; run <= runs; ++run) {
            const auto next =
                std::chrono::steady_clock::now() + std::min<Duration>(interval, longest_pause_between_runs);
            tell(once(trial, instance));
            if (run < runs) std::this_thread::sleep_until(next);
        }
    };
    return trial.run(work, runs * one_run_limit);
}

/// An observer acts on the world, so it is not tried merely because it shares a library with a check.
std::string kind_to_try(const Context& context, const ChosenLibrary& chosen) {
    const auto has = [&](const char* kind) {
        return std::ranges::count(chosen.notes, kind, &plugin::Note::kind) != 0;
    };
    if (context.has("--rehearse") && !has(CONDUCTOR_SEQUENCER_DRIVER))
        throw CommandError{
            "--rehearse is for a driver, and " + context.value("PLUGIN") + " is none", {}, exit_usage};
    for (const auto* kind : {CONDUCTOR_HEALTH_CHECK, CONDUCTOR_OBSERVER})
        if (has(kind) && !context.has("--rehearse")) return kind;
    if (has(CONDUCTOR_SEQUENCER_DRIVER)) return CONDUCTOR_SEQUENCER_DRIVER;
    throw CommandError{context.value("PLUGIN") + " is not a health check or an observer, and no driver"};
}

}  // namespace

int plugin_try(const Context& context) {
    const auto daemon = context.local_daemon();
    const auto configured = table_for(context.value("PLUGIN"), daemon.settings);
    const auto chosen = choose(context, configured.plugin);
    const auto kind = kind_to_try(context, chosen);
    const auto runs =
        context.has("--repeat") ? text::to_integer<std::int64_t>(context.value("--repeat")).value_or(0) : 1;
    if (runs < 1 || runs > most_runs || (runs > 1 && kind == CONDUCTOR_SEQUENCER_DRIVER))
        throw CommandError{"--repeat takes 1 to 1000 runs of a check or an observer", {}, exit_usage};

    Table table{{"plugin", "result", "reason"}};
    json::Array rows;
    std::vector<std::string> verdicts;
    for (const auto& note : chosen.notes) {
        if (note.kind != kind) continue;
        const auto& driver = daemon.settings.plugins.driver;
        const Trial trial{context, daemon, chosen, note.id,
                          driver && driver->plugin == note.id ? *driver : configured};
        auto result =
            kind == CONDUCTOR_SEQUENCER_DRIVER
                ? try_driver(trial)
                : try_repeatedly(trial, kind == CONDUCTOR_OBSERVER ? send_test_event : judge_once, runs);
        if (result.rows.empty())
            throw CommandError{note.id + ": " + result.error, "conductorctl plugin inspect --options " +
                                                                  cluster_view::shell_word(configured.plugin)};
        if (!result.error.empty()) result.rows.push_back({{}, {}, result.error});
        for (const auto& row : result.rows) {
            const auto& verdict = verdicts.emplace_back(row.verdict.empty() ? "no result" : row.verdict);
            const auto* between = row.reason.empty() || row.detail.empty() ? "" : ": ";
            const auto color = verdict == rule_kept     ? Color::green
                               : verdict == rule_broken ? Color::red
                                                        : health_color(verdict);
            table.add({note.id, verdict, row.reason + between + row.detail}, {Color::none, color});
            rows.add(json::Object{}
                         .add("plugin", note.id)
                         .add("verdict", unless_empty(row.verdict))
                         .add("reason", unless_empty(row.reason))
                         .add("detail", unless_empty(row.detail)));
        }
    }
    const auto refused = refusal(context, chosen);
    if (context.json()) {
        context.out << json::Object{}.add("checks", rows).add("refused", refused).text() << '\n';
    } else {
        context.out << table.text(context.color);
        if (!refused.empty())
            context.out << "\nthe daemon would not load it from this path: " << refused << '\n';
    }
    if (std::ranges::count(verdicts, "no result") != 0) return exit_failed;
    const auto is_good = [](const std::string& verdict) {
        return verdict == "healthy" || verdict == rule_kept || verdict == rule_not_checked;
    };
    return std::ranges::all_of(verdicts, is_good) ? exit_ok : exit_degraded;
}

}  // namespace conductor::conductorctl
