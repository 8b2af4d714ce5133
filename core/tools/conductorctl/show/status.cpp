#include "core/tools/conductorctl/show/status.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <ostream>
#include <thread>

#include "core/lib/runtime/clock.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

using cluster_view::Problem;

std::size_t line_width(const Context& context) {
    winsize size{};
    const bool known = context.terminal && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    return known ? size.ws_col - 1U : std::string::npos;
}

/// For the columns id, role, health, paused, sequencing, head and lag.
std::vector<Color> row_colors(const Cluster& cluster, const Member& member) {
    if (!member.report) return {Color::red, Color::red};
    const auto& report = *member.report;
    const auto when = [](bool condition, Color color) { return condition ? color : Color::none; };
    return {when(report.leader, Color::bold),
            report.overridden ? Color::yellow : when(report.leader, Color::bold),
            health_color(report.health),
            when(report.paused, Color::yellow),
            when(report.sequencing == true, report.leader ? Color::green : Color::red),
            Color::none,
            cluster.forked(member) ? Color::red
                                   : when(cluster.lag(member) > cluster_view::tolerated_lag, Color::yellow)};
}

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
        .add("health", unless_empty(report.health))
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
        .add("overrideUntilMs", report.override_until_ms);
}

json::Object problem_json(const Problem& problem) {
    const auto& advice = problem.advice;
    return json::Object{}
        .add("severity", problem.critical ? "critical" : "warning")
        .add("code", problem.code)
        .add("member", unless_empty(problem.member))
        .add("text", problem.text)
        .add("fix", problem.fix)
        .add("advice", json::Object{}
                           .add("action", name_of(advice.action))
                           .add("members", advice.members)
                           .add("command", advice.command));
}

int status_code(const Session& session) {
    const auto problems = problems_of(session);
    const bool out_of_sight = std::ranges::count(problems, "leader_unreachable", &Problem::code) > 0;
    if (session.cluster().leaders().empty() && !out_of_sight && session.cluster().first_locked() == nullptr)
        return exit_no_leader;
    return problems.empty() ? exit_ok : exit_degraded;
}

std::string status_text(const Context& context, const Session& session) {
    if (context.json()) return status_json(session) + '\n';
    const auto& cluster = session.cluster();
    const auto table = member_table(context, cluster) + '\n';
    const auto problems = problems_of(session);
    if (!problems.empty() || cluster.leader() == nullptr) return table + problem_list(context, problems);
    const auto spare = cluster.voters() - std::min(cluster.voters(), cluster.quorum());
    const auto age = newest_block_age_ms(cluster);
    return table + context.paint("OK", Color::green) + "  " + cluster_view::printable(cluster.leader()->id) +
           " leads. The cluster survives the loss of " + std::to_string(spare) + " of " +
           std::to_string(cluster.voters()) + " voters." +
           (age ? " Newest block: " + cluster_view::span_text(*age) + " ago.\n" : "\n");
}

// Ends by a signal, or when the reader closes the pipe. No terminal mode is changed, so none must be restored.
int watch_status(const Context& context, Session& session) {
    const bool redraw = context.terminal && !context.json();
    if (redraw) context.out << "\x1b[2J";
    while (context.out) {
        const auto next = std::chrono::steady_clock::now() + context.duration("--interval");
        session.refresh();
        const auto time = std::chrono::floor<std::chrono::milliseconds>(wall_clock().time_since_epoch());
        auto frame = status_text(context, session);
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
                {.code = "cluster_file_outdated",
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

std::string member_table(const Context& context, const Cluster& cluster) {
    const auto rows = status_table(cluster);
    Table table{rows.front()};
    for (std::size_t i = 1; i < rows.size(); ++i)
        table.add(rows[i], row_colors(cluster, cluster.members[i - 1]));
    return table.text(context.color);
}

// A fix is not wrapped, so that its command can be copied.
std::string problem_list(const Context& context, const std::vector<Problem>& problems) {
    constexpr std::size_t indent = 10;
    std::string out;
    for (const auto& problem : problems) {
        out +=
            problem.critical ? context.paint("CRITICAL", Color::red) : context.paint("WARNING ", Color::yellow);
        out += "  " + wrapped(problem.text, indent, line_width(context)) + '\n';
        out += std::string(indent, ' ') + "-> " +
               context.paint(context.ready_to_paste(problem.fix), Color::cyan) + '\n';
    }
    return out;
}

std::string status_json(const Session& session) {
    const auto& cluster = session.cluster();
    json::Array members, problems;
    for (const auto& member : cluster.members) members.add(member_json(cluster, member));
    const auto found = problems_of(session);
    for (const auto& problem : found) problems.add(problem_json(problem));
    using cluster_view::ChainState;
    const std::map<ChainState, std::string> chains{
        {ChainState::running, "running"}, {ChainState::stopped, "stopped"}, {ChainState::unknown, "unknown"}};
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
        .text();
}

int show_status(const Context& context) {
    Session session{context};
    if (context.has("--watch")) return watch_status(context, session);
    try {
        session.connect();
    } catch (const CommandError&) {
        // A single silent address may be the wrong one. Several silent members are a cluster that is down.
        if (session.cluster().members.size() < 2) throw;
    }
    context.out << status_text(context, session);
    return status_code(session);
}

}  // namespace conductor::conductorctl
