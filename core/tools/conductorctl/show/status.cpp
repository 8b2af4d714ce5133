#include "core/tools/conductorctl/show/status.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <ostream>
#include <set>
#include <thread>

#include "core/lib/runtime/clock.hpp"
#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/cluster_view/status_table.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/show/overview.hpp"

namespace conductor::conductorctl {
namespace {

using cluster_view::Problem;

std::optional<json::Object> block_json(const std::optional<cluster_view::Block>& block) {
    if (!block) return std::nullopt;
    return json::Object{}.add("number", block->number).add("hash", block->hash);
}

json::Object member_json(const Cluster& cluster, const Member& member) {
    const auto report = member.report.value_or(Report{});
    const auto if_known = [&](bool value) { return member.report ? std::optional{value} : std::nullopt; };
    return json::Object{}
        .add("id", member.id)
        .add("role", role_of(member))
        .add("voter", member.voter)
        .add("health", unless_empty(report.health.text()))
        .add("healthReason", unless_empty(report.health_reason))
        .add("paused", if_known(report.paused))
        .add("overridden", if_known(report.overridden))
        .add("sequencing", report.sequencing)
        .add("head", block_json(report.head))
        .add("storedHead", block_json(report.stored_head))
        .add("lag", cluster.lag(member))
        .add("term", report.term)
        .add("version", unless_empty(report.version))
        .add("address", unless_empty(member.address))
        .add("rpc", unless_empty(member.rpc))
        .add("error", unless_empty(member.error))
        .add("forked", if_known(cluster.forked(member)))
        .add("drained", if_known(is_drained(member)))
        .add("overrideUntilMs", report.own_override.until_ms)
        .add("witness", if_known(report.witness))
        .add("raftLag", cluster.raft_contact(member).lag)
        .add("lastContactMs", cluster.raft_contact(member).age_ms)
        .add("pauseReason", member.report && member.report->pause ? member.report->pause->reason : "")
        .add("node", unless_empty(report.node ? report.node->name : ""));
}

const char* severity_of(const Problem& problem) {
    return problem.critical ? "critical" : "warning";
}

// Each member keeps its own entry, because scripts look for it.
json::Object problem_json(const Context& context, const Problem& problem, const std::vector<Problem>& all) {
    std::vector<std::string> members;
    for (const auto* alike : alike_of(problem, all))
        if (!alike->member.empty()) members.push_back(alike->member);
    const auto& advice = problem.advice;
    return json::Object{}
        .add("severity", severity_of(problem))
        .add("code", name_of(problem.code))
        .add("member", unless_empty(problem.member))
        .add("text", problem.text)
        .add("fix", context.ready_to_paste(problem.fix))
        .add("advice", json::Object{}
                           .add("action", name_of(advice.action))
                           .add("members", advice.members)
                           .add("command", advice.command))
        .add("members", members)
        .add("effectOf", unless_empty(std::string{problem.effect_of ? name_of(*problem.effect_of) : ""}));
}

// That is no problem, because the chain is sound meanwhile.
std::string held_back_text(const Context& context, const cluster_view::Cluster& cluster) {
    const auto* leader = cluster.leader();
    std::string text;
    for (const auto& member : cluster.members) {
        if (leader == nullptr || !member.report ||
            member.report->rank.priority <= leader->report->rank.priority)
            continue;
        const auto wait_ms = member.report->rank.relapse_wait_ms.value_or(0);
        if (wait_ms > 0)
            text += '\n' + wrapped(cluster_view::printable(member.id) +
                                       " has a higher priority, but has failed as leader. " +
                                       "It gets leadership back in " + std::to_string(wait_ms / 1000 + 1) +
                                       " s at the earliest, or by a transfer.",
                                   0, context.line_width());
    }
    return text;
}

std::string status_text(const Context& context, const Session& session) {
    if (context.json()) return status_json(session) + '\n';
    const auto& cluster = session.cluster();
    const auto problems = problems_of(session);
    const auto state = chain_state(cluster, problems);
    const auto reorganisation = recent_reorganisation(cluster);
    const auto network = cluster.network();
    const auto nodes = cluster.nodes();
    const auto head =
        context.paint(wrapped(production_text(cluster, state), 0, context.line_width()),
                      state == cluster_view::ChainState::running ? Color::green : Color::red) +
        (reorganisation.empty() ? "" : '\n' + wrapped(reorganisation, 0, context.line_width())) +
        held_back_text(context, cluster) +
        (network.empty() ? "" : "\nNetwork: " + cluster_view::printable(network)) +
        (nodes.empty() ? ""
                       : '\n' + wrapped("Nodes: " + cluster_view::printable(nodes), 0, context.line_width())) +
        "\n\n" + member_table(context, cluster) + '\n';
    if (!problems.empty() || cluster.leader() == nullptr) return head + problem_list(context, problems);
    const auto sequencers = static_cast<std::size_t>(std::ranges::count_if(
        cluster.members, [](const Member& member) { return member.voter && !member.is_witness(); }));
    const auto spare = std::min(cluster.voters() - cluster.quorum(), sequencers - 1);
    return head + context.paint("OK", Color::green) + "  " +
           wrapped(cluster_view::printable(cluster.leader()->id) + " leads. The cluster survives the loss of " +
                       std::to_string(spare) + " of " + std::to_string(cluster.voters()) + " voters.",
                   4, context.line_width()) +
           '\n';
}

// Ends by a signal, or when the reader closes the pipe. No terminal mode is changed, so none must be restored.
int watch_status(const Context& context, const std::function<std::string()>& fresh_text) {
    const bool redraw = context.terminal && !context.json();
    if (redraw) context.out << "\x1b[2J";
    while (context.out) {
        const auto next = std::chrono::steady_clock::now() + context.duration("--interval");
        auto frame = fresh_text();
        const auto time = std::chrono::floor<std::chrono::milliseconds>(wall_clock().time_since_epoch());
        if (!context.json())
            frame.insert(0, cluster_view::utc_text(time.count()).substr(0, 19) + " UTC\n\n").append("\n");
        if (redraw) {
            // Overwriting line by line does not flicker as clearing the screen does.
            for (auto at = frame.find('\n'); at != std::string::npos; at = frame.find('\n', at + 4))
                frame.insert(at, "\x1b[K");
            frame.insert(0, "\x1b[H").append("\x1b[J");
        }
        context.out << frame << std::flush;
        std::this_thread::sleep_until(next);
    }
    return exit_ok;
}

}  // namespace

Color health_color(const std::string& health) {
    if (health == "healthy") return Color::green;
    return health == "unhealthy" || health == "unreachable" ? Color::red : Color::yellow;
}

std::optional<std::string> unless_empty(const std::string& text) {
    return text.empty() ? std::nullopt : std::optional{text};
}

std::vector<Problem> problems_of(const Session& session) {
    auto problems = diagnose(session.cluster());
    const auto& file = session.file();
    for (const auto& member : session.cluster().members) {
        if (file.path.empty() || !member.listed) continue;
        const auto add = [&](const std::string& difference, const std::string& command) {
            const cluster_view::Advice advice{.action = cluster_view::Action::decide,
                                              .remark = "Update the file. If the file is right: " + command};
            problems.push_back(
                {.code = cluster_view::Code::cluster_file_outdated,
                 .member = member.id,
                 .text = cluster_view::printable(member.id + difference + " in " + file.path + "."),
                 .fix = to_text(advice),
                 .advice = advice});
        };
        const auto* wanted = file.find(member.id);
        if (wanted == nullptr) {
            add(" is a member, but is missing", command_for("member remove", member.id));
        } else if (wanted->voter != member.voter) {
            add(member.voter ? " is a voter, but a nonvoter" : " is a nonvoter, but a voter",
                "conductorctl member sync");
        } else if (!wanted->raft_address.empty() && wanted->raft_address != member.address) {
            add(" has the Raft address " + member.address + ", but " + wanted->raft_address,
                "conductorctl member sync");
        }
    }
    return problems;
}

// Address, version and term give way first, unless the versions differ. If that is not enough, the table is
// split.
std::string member_table(const Context& context, const Cluster& cluster) {
    constexpr std::size_t usual_width = 80;
    constexpr std::size_t optional_columns = 3;
    constexpr std::array colors{Color::none, Color::bold, Color::green, Color::yellow, Color::red};
    const auto width = context.line_width() == std::string::npos ? usual_width : context.line_width();
    Table table{cluster_view::status_headings()};
    std::set<std::string> versions;
    for (const auto& member : cluster.members) {
        std::vector<std::string> texts;
        std::vector<Color> tints;
        for (auto& cell : status_row(cluster, member)) {
            texts.push_back(std::move(cell.text));
            tints.push_back(colors.at(static_cast<std::size_t>(cell.tone)));
        }
        table.add(std::move(texts), std::move(tints));
        if (member.report) versions.insert(member.report->version);
    }
    auto narrow = table;
    for (auto spare = versions.size() > 1 ? 1 : optional_columns; spare > 0 && narrow.width() > width; --spare)
        narrow.drop_last_column();
    return (narrow.width() <= width ? narrow : table).text(context.color, width);
}

// A fix is not wrapped, so that its command can be copied.
std::string problem_list(const Context& context, const std::vector<Problem>& problems) {
    constexpr std::size_t indent = 10;
    std::string out;
    for (const auto& problem : folded(problems)) {
        out +=
            problem.critical ? context.paint("CRITICAL", Color::red) : context.paint("WARNING ", Color::yellow);
        out += "  " + wrapped(problem.text, indent, context.line_width()) + '\n';
        out += std::string(indent, ' ') + "-> " +
               context.paint(context.ready_to_paste(problem.fix), Color::cyan) + '\n';
        out += std::string(indent, ' ') + "Code: " + std::string{name_of(problem.code)} + '\n';
    }
    return out;
}

int status_code(const Session& session) {
    const auto problems = problems_of(session);
    // A member that refuses this caller may well lead.
    if (lacks_leader(session.cluster(), problems) && session.cluster().first_locked() == nullptr)
        return exit_no_leader;
    return problems.empty() ? exit_ok : exit_degraded;
}

std::string status_json(const Session& session) {
    const auto& cluster = session.cluster();
    json::Array members, problems;
    for (const auto& member : cluster.members) members.add(member_json(cluster, member));
    const auto found = problems_of(session);
    for (const auto& problem : found) problems.add(problem_json(session.context(), problem, found));
    using cluster_view::ChainState;
    const std::map<ChainState, std::string> chains{{ChainState::running, "running"},
                                                   {ChainState::unpublished, "running"},
                                                   {ChainState::stopped, "stopped"},
                                                   {ChainState::unknown, "unknown"}};
    const std::map<int, std::string> states{
        {exit_ok, "ok"}, {exit_degraded, "degraded"}, {exit_no_leader, "no_leader"}};
    return json::Object{}
        .add("state", states.at(status_code(session)))
        .add("leader", unless_empty(cluster.leader() != nullptr ? cluster.leader()->id : ""))
        .add("configurationVersion", cluster.version)
        .add("members", members)
        .add("problems", problems)
        .add("critical", !found.empty() && found.front().critical)
        .add("chain", chains.at(chain_state(cluster, found)))
        .add("newestBlockAgeMs", newest_block_age_ms(cluster))
        .add("severity", found.empty() ? "ok" : severity_of(found.front()))
        .add("blockTimeMs", cluster.block_time_ms())
        .add("reorganisation", unless_empty(recent_reorganisation(cluster)))
        .add("network", unless_empty(cluster.network()))
        .text();
}

int show_status(const Context& context) {
    if (auto chains = chains_of_overview(context); !chains.empty()) {
        if (context.has("--watch"))
            return watch_status(context, [&] { return survey_chains(context, chains).text; });
        const auto overview = survey_chains(context, chains);
        context.out << overview.text;
        return overview.code;
    }
    Session session{context};
    if (context.has("--watch"))
        return watch_status(context, [&] {
            session.refresh();
            return status_text(context, session) + problems_of_instances(context);
        });
    try {
        session.connect();
    } catch (const CommandError&) {
        // A single silent address may be the wrong one. Several silent members are a cluster that is down.
        if (session.cluster().members.size() < 2) {
            context.out << problems_of_instances(context);
            throw;
        }
    }
    context.out << status_text(context, session) << std::flush << problems_of_instances(context);
    return status_code(session);
}

}  // namespace conductor::conductorctl
