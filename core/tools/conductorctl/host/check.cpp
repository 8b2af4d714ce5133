// `check`: whether the daemon would start, and whether another chain of this host is in its way.
#include <ostream>

#include "core/lib/base/json_write.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"
#include "core/tools/conductorctl/host/service_check.hpp"

namespace conductor::conductorctl {
namespace {

// Outside a unit the daemon itself gives up root before it runs a plugin.
ProgramResult check_with(const config::Environment& variables) {
    const auto beside = installed("bin/conductord");
    return try_program({std::filesystem::exists(beside) ? beside.string() : "conductord", "--check-config"},
                       variables);
}

}  // namespace

int check_configuration(const Context& context) {
    const auto local = context.local_daemon();
    const LocalChain chain{context.packaged_chain()};
    const bool is_unused =
        !selects_chain(context) && local.settings.raft.server_id.empty() && local.problems.empty();
    if (is_unused && !neighbours_of(chain.place).empty()) return run_on_all_networks(context);
    const auto file = std::filesystem::absolute(context.value("--env-file")).lexically_normal();
    const bool packaged = file == chain.place.env_file() && std::filesystem::exists(file.parent_path());
    const bool as_service = packaged && systemd_runs();
    if (as_service) require_root(context);
    const auto result = as_service ? check_as_service(chain.place) : check_with(local.variables);
    const auto conflicts = packaged && chain.is_configured() ? conflicts_of(chain) : std::vector<std::string>{};
    const bool ok = result.succeeded && conflicts.empty();
    if (context.json()) {
        json::Object out;
        out.add("ok", ok).add("output", result.output).add("conflicts", conflicts);
        context.out << out.text() << '\n';
    } else {
        // The daemon's last words would contradict a conflict.
        if (ok || !result.succeeded) context.out << result.output;
        for (const auto& conflict : conflicts) context.out << "Conflict: " << conflict << ".\n";
    }
    return ok ? exit_ok : exit_failed;
}

}  // namespace conductor::conductorctl
