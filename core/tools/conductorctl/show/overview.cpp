#include "core/tools/conductorctl/show/overview.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/show/status.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

// A node that is ahead of every log may have built blocks that do not count, so stored blocks come first.
std::optional<std::uint64_t> newest_block_of(const Cluster& cluster) {
    std::optional<std::uint64_t> stored, built;
    for (const auto& member : cluster.members) {
        if (!member.report || member.foreign) continue;
        if (const auto& block = member.report->stored_head)
            stored = std::max(stored.value_or(0), block->number);
        if (const auto& block = member.report->head) built = std::max(built.value_or(0), block->number);
    }
    return stored ? stored : built;
}

/// What is kept of a chain's session, whose connections must not stay open beside those of all others.
struct Line {
    Line() = default;
    explicit Line(const Session& session)
        : block{newest_block_of(session.cluster())}, status{status_json(session)} {
        const auto& cluster = session.cluster();
        if (cluster.leader() != nullptr) leader = cluster.leader()->id;
        if (const auto age_ms = newest_block_age_ms(cluster)) age = cluster_view::span_text(*age_ms);
        const auto problems = folded(problems_of(session));
        state = {"OK", Color::green};
        if (problems.empty()) return;
        const auto& worst = problems.front();
        state = {worst.critical ? "CRITICAL" : "WARNING", worst.critical ? Color::red : Color::yellow};
        problem = std::string{name_of(worst.code)} + (worst.member.empty() ? "" : " (" + worst.member + ")");
    }

    std::optional<std::uint64_t> block;
    std::string status{"null"};
    std::string leader{"-"};
    std::string age{"-"};
    std::pair<std::string, Color> state{"ERROR", Color::red};
    std::string problem{"-"};
};

Overview survey(const Context& context, ChainRuns& chains, bool only_problems) {
    std::map<const ChainRun*, Line> lines;
    for (const auto& chain : chains) lines[&chain] = {};
    const std::function read_status = [&](ChainRun& chain) {
        Session session{chain.context};
        session.refresh();
        lines.at(&chain) = Line{session};
        return status_code(session);
    };
    const auto& worst = run_on_each(context, chains, read_status);
    json::Array networks;
    Table table{{"network", "leader", "block", "age", "state", "problem"}};
    for (const auto& chain : chains) {
        if (only_problems && chain.code == exit_ok) continue;
        const auto& line = lines.at(&chain);
        const std::string error = chain.error ? chain.error->what() : "";
        json::Object entry;
        entry.add("name", chain.name).add("exitCode", chain.code).add("newestBlock", line.block);
        networks.add(entry.add("error", unless_empty(error)).raw("status", line.status));
        table.add({chain.name, line.leader, line.block ? std::to_string(*line.block) : "-", line.age,
                   line.state.first, chain.error ? error : line.problem},
                  {Color::none, Color::none, Color::none, Color::none, line.state.second});
    }
    if (context.json()) return {json::Object{}.add("networks", networks).text() + '\n', worst.code};
    const auto details = "\n-> " + worst.context.ready_to_paste("conductorctl status") + '\n';
    return {table.text(context.color) + (worst.code == exit_ok ? "" : details), worst.code};
}

/// None if an option or a variable selects a chain.
ChainRuns unselected_instances(const Context& context) {
    if (selects_chain(context)) return {};
    auto chains = chains_of_host(context);
    std::erase_if(chains,
                  [](const ChainRun& chain) { return chain.context.packaged_chain().instance.empty(); });
    return chains;
}

}  // namespace

ChainRuns chains_of_overview(const Context& context) {
    if (context.has("--all-networks")) return all_networks(context);
    if (!context.has("--network") && !context.has("--rpc") && !cluster_file_path(context).empty())
        return read_networks(context).size() > 1 ? chains_of_file(context) : ChainRuns{};
    auto instances = unselected_instances(context);
    if (instances.empty()) return {};
    const auto plain = context.local_daemon();
    if (!plain.settings.raft.server_id.empty() || !plain.rpc_source.empty()) return {};
    return instances;
}

Overview survey_chains(const Context& context, ChainRuns& chains) {
    return survey(context, chains, false);
}

std::string problems_of_instances(const Context& context) {
    auto instances = context.json() ? ChainRuns{} : unselected_instances(context);
    if (instances.empty()) return {};
    const auto found = survey(context, instances, true);
    return found.code == exit_ok ? "" : "\nOther chains on this host have problems:\n" + found.text;
}

}  // namespace conductor::conductorctl
