// `conductorctl doctor`: collects the facts of all members at once and prints the findings.
#include <algorithm>
#include <array>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/doctor/checks.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"
#include "core/tools/conductorctl/host/service.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl::doctor {

namespace {

using namespace std::chrono_literals;

/// A member responds to `conductor_diagnostics` within 6 s.
constexpr Duration diagnostics_time = 6s;
/// The year 2255. A later time would overflow a Duration.
constexpr std::int64_t latest_unix_ms = 9'000'000'000'000;

// Of three samples, the one with the shortest round trip counts.
boost::asio::awaitable<void> measure_clock(http::JsonRpcClient& rpc, http::RpcCall status, MemberFacts& facts) {
    for (int sample = 0; sample < 3; ++sample) {
        const auto sent = wall_clock().time_since_epoch();
        const auto start = now();
        const auto response = co_await rpc.call(status);
        const auto half = (now() - start) / 2;
        const auto report = response ? cluster_view::read_report(*response) : std::nullopt;
        if (!report || !report->unix_ms) co_return;
        const auto theirs = std::clamp<std::int64_t>(*report->unix_ms, 0, latest_unix_ms);
        const ClockOffset offset{theirs - (sent + half) / 1ms, half / 1ms + 1};
        if (!facts.clock || offset.uncertainty_ms < facts.clock->uncertainty_ms) facts.clock = offset;
    }
}

boost::asio::awaitable<void> fetch_diagnostics(http::JsonRpcClient& rpc, http::RpcCall call,
                                               MemberFacts& facts) {
    const auto response = co_await rpc.call(std::move(call));
    if (!response) {
        if (!is_unknown_method(response)) facts.error = "conductor_diagnostics: " + response.error().message;
        co_return;
    }
    const auto result = json::View::parse(*response);
    if (result["connections"]["links"].is_array() && result["disk"].is_object()) {
        facts.diagnostics = *response;
    } else {
        facts.error = result["connections"]["error"].string().value_or("the response has an unknown shape");
    }
}

boost::asio::awaitable<void> fetch_node_probe(http::JsonRpcClient& rpc, http::RpcCall call,
                                              MemberFacts& facts) {
    const auto response = co_await rpc.call(std::move(call));
    if (response) facts.node_probe = *response;
}

std::map<std::string, MemberFacts> collect(const Session& session, Duration timeout) {
    std::map<std::string, MemberFacts> all;
    boost::asio::io_context io{1};
    http::Client client;
    http::JsonRpcClient rpc{client};
    TaskGroup tasks;
    // One after the other, or two nodes with each other's conductor would both pass. And first, because a probe
    // shows the node's credential to the check `locks`.
    for (const auto& member : session.cluster().members) {
        if (!member.conductord || !member.takes_calls() || member.rpc.empty() || member.report->leader)
            continue;
        http::RpcCall call{session.contact(member.id).conductor, "conductor_probeNode"};
        call.limit = timeout + diagnostics_time;
        tasks.spawn(io.get_executor(), fetch_node_probe(rpc, call, all[member.id]));
        while (tasks.size() > 0) io.run_one();
        io.restart();
    }
    for (const auto& member : session.cluster().members) {
        auto& facts = all[member.id];
        if (member.rpc.empty() || !member.rpc_error.empty()) continue;
        const auto& endpoint = session.contact(member.id).conductor;
        // The system's authorities do not know a member's own certificate. The check `locks` judges that.
        const auto& own = endpoint.member.credentials;
        const bool as_member =
            member.report && own && own->get()->tls.trust && endpoint.trust && endpoint.trust->is_system();
        if (endpoint.trust && !as_member)
            tasks.spawn(io.get_executor(),
                        cluster_view::check_certificate(endpoint, timeout, facts.certificate));
        if (!member.report || !member.conductord) continue;
        http::RpcCall call{endpoint, "conductor_status"};
        call.limit = timeout;
        call.repeat = http::Repeat::once;
        tasks.spawn(io.get_executor(), measure_clock(rpc, call, facts));
        call.method = "conductor_diagnostics";
        call.limit += diagnostics_time;
        tasks.spawn(io.get_executor(), fetch_diagnostics(rpc, call, facts));
    }
    while (tasks.size() > 0) io.run_one();
    return all;
}

void check_user(const config::PackagedChain& chain, std::vector<Finding>& findings) {
    if (chain.instance.empty() || has_own_user(chain) || !std::filesystem::exists(chain.env_file())) return;
    const auto command = "sudo conductorctl instance create " + chain.instance;
    const auto shares = chain.unit() + " has no user of its own on this host";
    if (neighbours_of(chain).empty())
        return findings.push_back(
            {"locks", "", Grade::ok, shares + "; before you add a chain, stop it and run: " + command});
    findings.push_back({"locks", "", Grade::warning,
                        shares + ", so a script of another chain can read its keys.",
                        "Drain the member, stop the service, and run: " + command});
}

void check_unit(const Context& context, std::vector<Finding>& findings) {
    const auto chain = context.packaged_chain();
    const bool is_local = !context.has("--rpc") && context.value("--env-file") == chain.env_file();
    const auto unit = is_local ? unit_state(chain) : std::nullopt;
    if (!unit || !unit->runs) return;
    if (!unit->enabled)
        findings.push_back(
            {"settings", "", Grade::warning,
             chain.unit() + " runs on this host, but is not enabled, so a reboot ends it for good.",
             "sudo systemctl enable " + chain.unit()});
    if (sees_old_folder(chain, *unit))
        findings.push_back(
            {"settings", "", Grade::error,
             "The folder " + chain.configuration() + " was replaced, and the daemon still uses the old files.",
             "Drain the member, and run: sudo systemctl restart " + chain.unit()});
}

std::string grade_name(Grade grade) {
    return std::array{"ok", "skipped", "warning", "error"}.at(static_cast<std::size_t>(grade));
}

Color grade_color(Grade grade) {
    return std::array{Color::green, Color::none, Color::yellow, Color::red}.at(static_cast<std::size_t>(grade));
}

bool is_problem(const Finding& finding) {
    return finding.grade >= Grade::warning;
}

void print_as_json(const Context& context, const std::vector<Finding>& findings) {
    json::Array list;
    for (const auto& finding : findings) {
        json::Object entry;
        entry.add("check", finding.check)
            .add("member", finding.member)
            .add("result", grade_name(finding.grade));
        list.add(entry.add("text", finding.text).add("fix", context.ready_to_paste(finding.fix)));
    }
    context.out
        << json::Object{}.add("ok", std::ranges::none_of(findings, is_problem)).add("findings", list).text()
        << '\n';
}

void print_as_text(const Context& context, const std::vector<Finding>& findings) {
    Table table{{"check", "member", "result", "detail"}};
    std::string problems;
    std::size_t count = 0;
    for (const auto& finding : findings) {
        auto detail = finding.text;
        const auto color = grade_color(finding.grade);
        if (is_problem(finding)) {
            const auto mark = "[" + std::to_string(++count) + "]";
            detail = "see " + mark;
            problems += context.paint(mark, color) + " " + wrapped(finding.text, 4, context.line_width()) +
                        "\n    Fix: " + context.ready_to_paste(finding.fix) + "\n";
        }
        table.add(
            {finding.check, finding.member.empty() ? "all" : finding.member, grade_name(finding.grade), detail},
            {Color::none, Color::none, color});
    }
    const bool skipped = std::ranges::count(findings, Grade::skipped, &Finding::grade) > 0;
    if (count == 0)
        problems = skipped ? "No problems found, but some checks were skipped.\n" : "No problems found.\n";
    context.out << table.text(context.color) << '\n' << problems;
}

}  // namespace

}  // namespace conductor::conductorctl::doctor

namespace conductor::conductorctl {

int run_doctor(const Context& context) {
    Session session{context};
    // Before the bootstrap, only `peers.rpc` names the other conductors.
    if (session.connect().voters() == 0) {
        session.include_local_peers();
        session.connect();
    }
    const auto timeout = context.has("--timeout") ? context.duration("--timeout") : std::chrono::seconds{2};
    auto findings = doctor::examine(session.cluster(), problems_of(session), doctor::collect(session, timeout),
                                    context.packaged_chain());
    doctor::check_user(context.packaged_chain(), findings);
    doctor::check_unit(context, findings);
    (context.json() ? doctor::print_as_json : doctor::print_as_text)(context, findings);
    if (status_code(session) == exit_no_leader) return exit_no_leader;
    return std::ranges::any_of(findings, doctor::is_problem) ? exit_degraded : exit_ok;
}

}  // namespace conductor::conductorctl
