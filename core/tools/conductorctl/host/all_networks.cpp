// `--all-networks`: each command runs as for one chain, and this file joins what they print.
#include <map>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/cluster/chain_runs.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

using OneChain = int (*)(const Context&);

void print_as_json(const Context& context, const ChainRuns& runs) {
    json::Array networks;
    for (const auto& run : runs) {
        const auto printed = run.out.str();
        json::Object entry;
        entry.add("name", run.name).add("exitCode", run.code);
        entry.add("error", unless_empty(run.error ? run.error->what() : ""));
        entry.add("fix", unless_empty(run.error ? run.context.ready_to_paste(run.error->fix) : ""));
        networks.add(entry.raw("result", printed.empty() ? "null" : text::trim(printed)));
    }
    context.out << json::Object{}.add("networks", networks).text() << '\n';
}

std::string failure_text(const std::string& error, const std::string& fix) {
    return "  Failed: " + cluster_view::printable(error) + (fix.empty() ? "" : "\n  -> " + fix) + '\n';
}

/// From the JSON of a change, whose text would have two tables for each chain.
std::string change_text(const ChainRun& run) {
    const auto printed = run.out.str();
    const auto change = json::View::parse(printed);
    const auto text_at = [&](const char* key) { return change[key].string().value_or(""); };
    std::string out;
    for (const auto& step : change["steps"].elements())
        if (text_at("result") == "planned") out += "  - " + step["text"].string().value_or("") + '\n';
    for (const auto& note : change["notes"].elements())
        out += "  Note: " + cluster_view::printable(note.string().value_or("")) + '\n';
    const auto goal = run.context.ready_to_paste(text_at("goal")) + '\n';
    if (text_at("result") == "unchanged") out += "  Nothing to do: " + goal;
    if (text_at("result") == "taken back") out += "  The drain was taken back.\n";
    if (text_at("result") == "done") out += "  Done: " + goal;
    return text_at("result") == "failed" ? out + failure_text(text_at("error"), text_at("fix")) : out;
}

std::string text_of(const ChainRuns& runs, bool are_changes) {
    std::string out;
    for (const auto& run : runs) {
        out += run.context.network_line(run.name) + (are_changes ? change_text(run) : run.out.str());
        if (run.error) out += failure_text(run.error->what(), run.context.ready_to_paste(run.error->fix));
        out += '\n';
    }
    return out;
}

/// Prints the outcome of each chain, and returns `code`.
int conclude(const Context& context, const ChainRuns& runs, bool are_changes, int code,
             const std::string& last_line) {
    std::vector<std::string> failed;
    for (const auto& run : runs)
        if (run.code != exit_ok) failed.push_back(run.name);
    if (context.json()) {
        print_as_json(context, runs);
    } else {
        context.out << text_of(runs, are_changes)
                    << (failed.empty() ? "" : "Look at " + text::join(failed) + ".\n") << last_line;
    }
    return code;
}

int inspect_all(const Context& context, OneChain command) {
    auto runs = all_networks(context);
    const auto code = run_on_each(context, runs, [&](ChainRun& run) { return command(run.context); }).code;
    return conclude(context, runs, false, code, code == exit_ok ? "No chain has a problem.\n" : "");
}

using OneRun = std::function<int(ChainRun&)>;

int run_changes(const Context& context, ChainRuns& runs, const OneRun& command, bool dry) {
    const auto run_one = [&](ChainRun& run) {
        run.context.format = Format::json;
        run.context.values["--yes"] = {};
        run.context.values.erase("--dry-run");
        if (dry) run.context.values["--dry-run"] = {};
        const auto& chain = *run.local;
        if (chain.unit && !chain.unit->runs)
            throw CommandError{chain.place.unit() + " is enabled, but does not run",
                               "sudo systemctl start " + chain.place.unit()};
        // The default port may be that of another chain.
        if (chain.daemon.settings.raft.server_id.empty())
            throw CommandError{"the member of " + chain.place.unit() +
                               " is unknown, because neither its files " +
                               "nor its variables have raft.server.id"};
        return command(run);
    };
    return runs.empty() ? exit_ok : run_on_each(context, runs, run_one).code;
}

void confirm_plan(const Context& context, const ChainRuns& runs) {
    const auto plan = "Plan:\n\n" + text_of(runs, true);
    if (!context.json()) context.out << plan << std::flush;
    context.confirm(context.json() ? plan : "", "");
}

// A chain that cannot be changed must not keep the others without their standby.
int change_each(const Context& context, OneChain command) {
    auto runs = all_networks(context);
    const auto run_one = [&](ChainRun& run) { return command(run.context); };
    if (const auto code = run_changes(context, runs, run_one, true); context.has("--dry-run"))
        return conclude(context, runs, true, code, "Nothing was changed.\n");
    confirm_plan(context, runs);
    const auto code = run_changes(context, runs, run_one, false);
    return conclude(context, runs, true, code,
                    code == exit_ok ? "Done on every chain.\n" : "Repeat the command to complete it.\n");
}

ChainRuns running_chains(const Context& context) {
    auto runs = all_networks(context);
    runs.remove_if([&](const ChainRun& run) {
        const auto unit = run.local->unit.value_or(UnitState{true, true});
        const auto name = run.local->place.unit();
        if (!unit.runs)
            context.warn(name + " is stopped and has nothing to drain, but it returns after a reboot");
        if (!unit.enabled) context.warn(name + " is not enabled, so it does not return after a reboot");
        return !unit.runs;
    });
    return runs;
}

std::string advice_to_leave_out(const ChainRuns& runs) {
    std::string flags;
    for (const auto& run : runs)
        if (run.code != exit_ok) flags += " --except " + cluster_view::shell_word(run.name);
    return flags.empty() ? ""
                         : "To stop this host in any case, which may halt those chains, add:" + flags + '\n';
}

/// Returns the chains on which that has failed.
std::vector<std::string> take_holds_back(const Context& context, ChainRuns& runs,
                                         const std::map<std::string, bool>& added) {
    ChainRuns undone;
    for (auto& run : runs) {
        if (!added.at(run.name)) continue;
        undone.emplace_back(run.context, run.name).local = run.local;
        if (run.code == exit_ok) run.out.str(R"({"result":"taken back"})");
    }
    run_changes(context, undone, [](ChainRun& run) { return take_hold_back(run.context); }, false);
    std::vector<std::string> failed;
    for (const auto& run : undone)
        if (run.code != exit_ok) failed.push_back(run.name);
    return failed;
}

// A host is drained in order to stop it, which is of no use while one chain needs it. Two hosts that are half
// drained would also keep each other from finishing.
int drain_host(const Context& context) {
    auto runs = running_chains(context);
    std::map<std::string, bool> added;
    for (const auto& run : runs) added[run.name] = false;
    const auto run_one = [&](ChainRun& run) { return add_hold(run.context, added.at(run.name)); };
    if (const auto code = run_changes(context, runs, run_one, true);
        context.has("--dry-run") || code != exit_ok)
        return conclude(context, runs, true, code, "Nothing was changed.\n" + advice_to_leave_out(runs));
    confirm_plan(context, runs);
    const auto code = run_changes(context, runs, run_one, false);
    if (code == exit_ok)
        return conclude(context, runs, true, code,
                        "Done on every chain. Afterwards: conductorctl undrain --all-networks\n");
    if (const auto left = take_holds_back(context, runs, added); !left.empty())
        context.warn(text::join(left) +
                     " could not be undrained again; run: conductorctl undrain --all-networks");
    return conclude(context, runs, true, code, "Do not stop this host.\n" + advice_to_leave_out(runs));
}

}  // namespace

int run_on_all_networks(const Context& context) {
    if (context.command == "status") return show_status(context);
    if (context.command == "doctor") return inspect_all(context, run_doctor);
    if (context.command == "check") return inspect_all(context, check_configuration);
    if (context.command == "drain") return drain_host(context);
    if (context.command == "undrain") return change_each(context, undrain);
    if (context.command == "member replace") return change_each(context, member_replace);
    throw CommandError{
        "--all-networks is for status, doctor, check, drain, undrain and member replace", {}, exit_usage};
}

}  // namespace conductor::conductorctl
