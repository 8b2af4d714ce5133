// `--all-networks`: `doctor`, `check`, `drain` and `undrain` run as for one chain, and this file joins what
// they print.
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/cluster/chain_runs.hpp"
#include "core/tools/conductorctl/commands.hpp"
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

// A host is drained in order to stop it, which is of no use while one chain needs it. But a chain that cannot
// be undrained must not keep the others without their standby.
int change_all(const Context& context, OneChain command, bool all_or_none) {
    auto runs = all_networks(context);
    const auto run_all = [&](bool dry) {
        return run_on_each(context, runs,
                           [&](ChainRun& run) {
                               run.context.format = Format::json;
                               run.context.values["--yes"] = {};
                               run.context.values.erase("--dry-run");
                               if (dry) run.context.values["--dry-run"] = {};
                               return command(run.context);
                           })
            .code;
    };
    if (const auto code = run_all(true); context.has("--dry-run") || (all_or_none && code != exit_ok))
        return conclude(context, runs, true, code, "Nothing was changed.\n");
    const auto plan = "Plan:\n\n" + text_of(runs, true);
    if (!context.json()) context.out << plan << std::flush;
    context.confirm(context.json() ? plan : "", "");
    const auto code = run_all(false);
    return conclude(context, runs, true, code,
                    code == exit_ok ? "Done on every chain.\n" : "Repeat the command to complete it.\n");
}

}  // namespace

int run_on_all_networks(const Context& context) {
    if (context.command == "status") return show_status(context);
    if (context.command == "doctor") return inspect_all(context, run_doctor);
    if (context.command == "check") return inspect_all(context, check_configuration);
    if (context.command == "drain") return change_all(context, drain, true);
    if (context.command == "undrain") return change_all(context, undrain, false);
    throw CommandError{"--all-networks is for status, doctor, check, drain and undrain", {}, exit_usage};
}

}  // namespace conductor::conductorctl
