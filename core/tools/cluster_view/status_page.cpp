#include "core/tools/cluster_view/status_page.hpp"

#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/status_table.hpp"

namespace conductor::cluster_view {

namespace {

constexpr std::string_view page_head = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<noscript><meta http-equiv="refresh" content="5"></noscript>
<link rel="icon" href="data:,">
<style>
:root { color-scheme: light dark; --ok: #17753a; --warning: #946200; --critical: #c4222b; --dim: #5d6670 }
@media (prefers-color-scheme: dark) {
  :root { --ok: #56c774; --warning: #e0ac3c; --critical: #ff7b72; --dim: #9aa4ae }
}
body { font: 15px/1.5 system-ui, sans-serif; max-width: 76rem; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.5rem; margin: 0 } h2 { font-size: 1.1rem; margin-top: 2rem }
.ok { color: var(--ok) } .strong { font-weight: 600 } h1 + p { font-size: 1.1rem; margin: .25rem 0 }
.warning { color: var(--warning) } .critical { color: var(--critical) }
.dim, th { color: var(--dim) } th { font-size: .8rem }
.scroll { overflow-x: auto } table { border-collapse: collapse; width: 100% }
th, td { text-align: left; padding: .5rem .6rem; border-bottom: 1px solid #8884; white-space: nowrap }
ul, ol, menu { list-style: none; padding: 0 } li { overflow-wrap: anywhere } ul li { margin-bottom: 1rem }
code { display: block; margin-top: .25rem; padding: .4rem .6rem; background: #8882; border-radius: 4px }
ol li { display: flex; border-left: 2px solid #8886; padding: .3rem 0 .3rem 1rem }
ol .dim { flex: 0 0 6rem }
menu span:nth-child(2) { display: inline-block; min-width: 9rem }
.stale h1 + p ~ * { opacity: .45; filter: grayscale(1) }
@media (max-width: 64rem) {
  tr:first-child { display: none }
  table, tbody { display: block }
  tr { display: flex; flex-wrap: wrap; gap: .2rem 1rem; padding: .6rem 0; border-top: 1px solid #8884 }
  td { padding: 0; border: 0; white-space: normal; overflow-wrap: anywhere }
  td:nth-child(n+3)::before { content: attr(data-label) " "; color: var(--dim); font-size: .7rem }
}
</style>)";

// The build makes this literal from status_page.js.
constexpr std::string_view page_script =
#include <status_page_script.inc>
    ;

// The only way by which a text gets into the page. `tag` and `style` are constants of this program.
std::string element(std::string_view tag, std::string_view text, std::string_view style = {}) {
    auto out = "<" + std::string{tag} + (style.empty() ? "" : " class=\"" + std::string{style} + "\"") + ">";
    for (const char c : printable(text)) {
        const bool special = std::string_view{"<>&\"'"}.find(c) != std::string_view::npos;
        out += special ? "&#" + std::to_string(static_cast<int>(c)) + ";" : std::string{c};
    }
    return out + "</" + std::string{tag} + ">";
}

std::string table_html(const Cluster& cluster) {
    constexpr std::string_view styles[] = {"", "strong", "ok", "warning", "critical"};
    const auto headings = status_headings();
    std::string out{R"(<div class="scroll"><table><tr>)"};
    for (const auto& heading : headings) out += element("th", heading);
    for (const auto& member : cluster.members) {
        out += "</tr>\n<tr>";
        const auto row = status_row(cluster, member);
        for (std::size_t i = 0; i < row.size(); ++i)
            out += element("td", row[i].text, styles[static_cast<std::size_t>(row[i].tone)])
                       .insert(3, " data-label=\"" + headings[i] + "\"");
    }
    return out + "</tr></table></div>";
}

std::string checks_html(const Cluster& cluster) {
    std::string rows;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& check : member.report->checks) {
            const auto* failing = check.gate && check.verdict == Verdict::unhealthy ? "critical" : "warning";
            const auto since =
                check.since_ms ? "since " + utc_text(*check.since_ms).substr(0, 19) + " UTC" : "";
            rows += "<li>" + element("span", member.id, "dim") + " " +
                    element("span", check.name + (check.gate ? "" : " (advice)")) + " " +
                    element("b", check.verdict.empty() ? "no result yet" : check.verdict.text(),
                            check.verdict == Verdict::healthy && !check.broken ? "ok" : failing) +
                    " " + element("span", since, "dim") + " " + element("span", check.reason) + "</li>\n";
        }
    }
    return rows.empty() ? rows : R"(<h2>Health checks</h2><menu id="checks">)" + rows + "</menu>";
}

std::string_view severity_of(const Problem& problem) {
    return problem.critical ? "critical" : "warning";
}

std::string problems_html(const std::vector<Problem>& problems) {
    if (problems.empty()) return {};
    std::string out{"<h2>Problems</h2><ul>"};
    for (const auto& problem : folded(problems))
        out += "<li>" + element("b", severity_of(problem), severity_of(problem)) + " " +
               element("span", problem.text) + element("code", problem.fix) +
               element("small", "Code: " + std::string{name_of(problem.code)}, "dim") + "</li>\n";
    return out + "</ul>";
}

std::string offset_text(std::uint64_t ms) {
    if (ms < 1000) return "+" + std::to_string(ms) + " ms";
    return "+" + std::to_string(ms / 1000) + "." + std::to_string(ms / 100 % 10) + " s";
}

std::string timeline_html(const std::vector<Event>& events) {
    auto out = element("h2", is_planned(events) ? "Last planned transfer" : "Last failover");
    if (events.empty()) return out + element("p", "No responding member has seen an election.", "dim");
    const auto began = events.front().unix_ms;
    out += element("p", utc_text(began) + " UTC. Each step has the time of the member that saw it.", "dim") +
           "<ol>";
    for (const auto& event : events) {
        const auto after = static_cast<std::uint64_t>(event.unix_ms) - static_cast<std::uint64_t>(began);
        out +=
            "<li>" + element("span", offset_text(after), "dim") + element("span", describe(event)) + "</li>\n";
    }
    return out + "</ol>";
}

// It stands below production_text(), and must not contradict that.
std::string headline(const Cluster& cluster, const std::vector<Problem>& problems) {
    if (problems.empty()) return "The cluster is healthy";
    if (!problems.front().critical) return "The cluster is degraded";
    const auto state = chain_state(cluster, problems);
    if (state == ChainState::stopped) return "The chain has stopped";
    if (state == ChainState::unpublished) return "Users may get no blocks";
    return state == ChainState::running ? "The chain is at risk" : "The cluster needs an operator";
}

}  // namespace

std::string status_page(const Cluster& cluster, std::string_view self, std::int64_t unix_ms) {
    const auto problems = diagnose(cluster);
    const auto title = headline(cluster, problems);
    const auto state = chain_state(cluster, problems);
    const auto reorganisation = recent_reorganisation(cluster);
    const auto network = cluster.network();
    const auto nodes = cluster.nodes();
    return std::string{page_head} +
           element("title", title + " - " + (network.empty() ? "conductord" : network)) + "</head><body>" +
           R"(<main data-time=")" + utc_text(unix_ms).substr(0, 19) + R"( UTC">)" +
           element("h1", production_text(cluster, state), state == ChainState::running ? "ok" : "critical") +
           element("p", title + ".", problems.empty() ? "ok" : severity_of(problems.front())) +
           (reorganisation.empty() ? "" : element("p", reorganisation, "warning")) +
           element("p",
                   (network.empty() ? "As" : "Network " + network + ", as") + " seen by " + std::string{self} +
                       " at " + utc_text(unix_ms) + " UTC" + (nodes.empty() ? "" : ". Nodes: " + nodes),
                   "dim") +
           problems_html(problems) + table_html(cluster) + timeline_html(last_failover(cluster)) +
           checks_html(cluster) + "</main><script>" + std::string{page_script} + "</script></body></html>\n";
}

}  // namespace conductor::cluster_view
