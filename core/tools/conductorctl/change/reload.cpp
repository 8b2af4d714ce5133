// `reload`. It concerns one daemon and needs no cluster, so it does not use the frame of change.hpp.
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/member_query.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

constexpr int exit_no_daemon = 3;

void print_instances(const Context& context, const std::string& title, const Response& plugins) {
    if (context.json() || !plugins || !json::View::parse(*plugins).is_array()) return;
    Table table{{"plugin", "instance", "state"}};
    for (const auto& row : json::View::parse(*plugins).elements())
        table.add({row["id"].string().value_or(""), row["instance"].string().value_or(""),
                   row["state"].string().value_or("")});
    context.out << title << ":\n" << table.text(context.color) << '\n';
}

std::string reload_outcomes(const std::string& network_line, const json::View& result) {
    if (!result.is_object())
        throw CommandError{"the response is not a list of instances: " + std::string{result.raw()}};
    Table table{{"instance", "outcome"}};
    bool changed = false;
    for (const auto& [key, outcome] :
         {std::pair{"added", "added"}, std::pair{"removed", "removed"}, std::pair{"reloaded", "reloaded"},
          std::pair{"kept", "kept"}, std::pair{"applied", "option of the program, applied"},
          std::pair{"needsRestart", "needs a restart"},
          std::pair{"options", "option of the program, needs a restart"}}) {
        for (const auto& name : result[key].elements()) {
            table.add({name.string().value_or(""), outcome});
            changed = true;
        }
    }
    if (!result["kept"].elements().empty()) return table.text() + '\n';
    return changed ? table.text() + '\n' + network_line + "Done: the configuration was read again.\n"
                   : network_line + "Done: the configuration is unchanged.\n";
}

Session reload_session(const Context& context) {
    try {
        return Session{context};
    } catch (const CommandError& error) {
        throw CommandError{error.what(), error.fix, context.has("--rpc") ? exit_no_daemon : error.code};
    }
}

}  // namespace

int reload(const Context& context) {
    auto session = reload_session(context);
    auto daemon = session.first_contact().conductor;
    if (context.has("ID") || (!session.file().path.empty() && !context.has("--rpc"))) {
        session.connect();
        daemon = session.contact(session.chosen_id()).conductor;
    }
    const auto failure = [&](const Response& response) {
        const auto error = session.explain(daemon, "conductor_reload", response);
        const bool responded = response.error().kind == http::RpcFailure::Kind::remote ||
                               cluster_view::is_lockout(response.error());
        return CommandError{error.what(), error.fix, responded ? exit_failed : exit_no_daemon};
    };

    const auto before = session.call(daemon, "conductor_plugins");
    if (!before) throw failure(before);
    print_instances(context, "Before", before);
    auto network = session.option_of(daemon, "network");
    if (network.empty()) network = session.network();
    const auto network_line = context.network_line(network);
    const auto plan = "Plan: reload the configuration of " + daemon.shown() + ".\n";
    if (context.has("--dry-run")) {
        // Like conductor_reload, this method exists only with rpc.enable-admin.
        if (const auto admin = session.call(daemon, "conductor_effectiveConfig"); !admin) throw failure(admin);
        context.out << (context.json() ? "{\"result\":\"planned\"}\n"
                                       : network_line + plan + "Dry run: nothing was changed.\n");
        return exit_ok;
    }
    // A script that captures the output is not asked, even if it was started from a terminal.
    if (context.terminal) context.confirm(plan, network);
    const auto result = session.call(daemon, "conductor_reload", "[]", Session::change_timeout);
    if (!result) throw failure(result);
    print_instances(context, "After", session.call(daemon, "conductor_plugins"));
    context.out << (context.json() ? *result + '\n'
                                   : reload_outcomes(network_line, json::View::parse(*result)));
    std::vector<std::string> kept;
    for (const auto& name : json::View::parse(*result)["kept"].elements())
        kept.push_back(name.string().value_or(""));
    if (kept.empty()) return exit_ok;
    return context.report(CommandError{
        "the new settings of " + text::join(kept) +
            " do not work and were not applied; the next start may fail on them",
        "Correct them, and reload again. This shows the error: " + command_for("plugin try", kept.front())});
}

}  // namespace conductor::conductorctl
