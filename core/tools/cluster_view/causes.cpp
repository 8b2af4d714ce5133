#include "core/tools/cluster_view/causes.hpp"

#include <algorithm>
#include <set>

#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

using Codes = std::set<std::string_view>;

/// What a node shows if anything is wrong with it or with the chain.
bool is_symptom(const Problem& problem) {
    static const Codes codes{"unhealthy", "node_silent", "behind", "gossip_missing"};
    return codes.contains(problem.code);
}

bool is_of_pair(const Problem& problem) {
    return problem.code == "peer_unreachable" || problem.code == "peer_unknown";
}

bool is_of_links(const Problem& problem) {
    static const Codes codes{"unreachable", "no_address", "locked",    "leader_unreachable",
                             "cut_off",     "not_ready",  "log_behind"};
    return codes.contains(problem.code) || is_of_pair(problem);
}

/// What can keep a member from producing, apart from its links.
bool is_obstacle(const Problem& problem) {
    static const Codes codes{"node_stuck", "forked", "offers_rival", "overridden", "paused"};
    return codes.contains(problem.code);
}

bool has_only_crashed_gates(const Report& report) {
    return std::ranges::none_of(report.checks, [&](const CheckState& check) {
        return check.gate && check.verdict == "unhealthy" &&
               !(check.broken &&
                 std::ranges::count(report.plugin_faults, check.name, &PluginFault::instance) > 0);
    });
}

/// The instances of a library share a process, and have its error.
bool have_crashed_together(const Report& report, const Problem& one, const Problem& other) {
    const auto error_of = [&](const Problem& problem) {
        return std::ranges::find(report.plugin_faults, problem.instance, &PluginFault::instance)->error;
    };
    return error_of(one) == error_of(other);
}

// A critical problem is no effect, so that it is always told.
bool explains(const Cluster& cluster, const Problem& cause, const Problem& effect) {
    if (effect.critical) return false;
    const bool same_member = cause.member == effect.member;
    if (cause.code == "certificate_expired" || cause.code == "wrong_address") return is_of_links(effect);
    if (cause.critical) {
        const bool named = same_member || std::ranges::count(cause.advice.members, effect.member) > 0;
        return is_symptom(effect) || (named && (is_of_links(effect) || is_obstacle(effect)));
    }
    if (is_of_pair(cause)) return is_of_pair(effect);
    if (!same_member) return false;
    if (cause.code == "plugin_crashed") {
        const auto& report = *cluster.find(cause.member)->report;
        if (effect.code == "plugin_crashed") return have_crashed_together(report, cause, effect);
        return effect.code == "unhealthy" && has_only_crashed_gates(report);
    }
    if (is_of_links(cause)) return is_of_links(effect) || is_symptom(effect);
    return is_symptom(effect) && (is_symptom(cause) || is_obstacle(cause));
}

// One plugin has one bug. Other problems are alike if their texts differ only in members and numbers.
std::string likeness_of(const Cluster& cluster, const Problem& problem) {
    if (problem.member.empty() || problem.critical || is_of_pair(problem)) return {};
    auto out = text::concat(problem.code, "/", problem.instance, "/", problem.effect_of, "/",
                            name_of(problem.advice.action));
    if (!problem.instance.empty()) return out;
    for (const auto& word : text::split(problem.text, ' '))
        if (std::ranges::none_of(word, text::is_digit) && cluster.find(text::trim(word, ".,:")) == nullptr)
            out.append(" ").append(word);
    return out;
}

}  // namespace

std::vector<Problem> by_cause(const Cluster& cluster, std::vector<Problem> problems) {
    for (auto problem = problems.begin(); problem != problems.end(); ++problem) {
        const auto cause = std::find_if(problems.begin(), problem, [&](const Problem& earlier) {
            return explains(cluster, earlier, *problem);
        });
        if (cause != problem) problem->effect_of = cause->code;
        problem->likeness = likeness_of(cluster, *problem);
    }
    std::vector<Problem> out;
    for (const auto& problem : problems)
        if (const auto alike = alike_of(problem, problems); alike.front() == &problem)
            for (const auto* each : alike) out.push_back(*each);
    return out;
}

std::vector<const Problem*> alike_of(const Problem& problem, const std::vector<Problem>& all) {
    std::vector<const Problem*> out;
    for (const auto& other : all)
        if (&other == &problem || (!problem.likeness.empty() && other.likeness == problem.likeness))
            out.push_back(&other);
    return out;
}

Problem merged(const std::vector<const Problem*>& alike) {
    auto out = *alike.front();
    std::vector<std::string> others;
    for (const auto* problem : alike)
        if (problem != alike.front()) others.push_back(problem->member);
    if (others.empty()) return out;
    const auto names = printable(text::join(others));
    out.text += (out.text.ends_with('.') ? " " : ". ") + names + (others.size() == 1 ? " has" : " have") +
                " the same problem.";
    if (!out.advice.command.empty()) return out;
    out.advice.members.insert(out.advice.members.end(), others.begin(), others.end());
    if (const auto place = "On " + out.member; out.advice.remark.starts_with(place))
        out.advice.remark.insert(place.size(), ", " + names);
    out.fix = to_text(out.advice);
    return out;
}

std::vector<Problem> folded(const std::vector<Problem>& problems) {
    std::vector<Problem> out;
    for (const auto& problem : problems) {
        const auto alike = alike_of(problem, problems);
        if (!problem.advice.command.empty())
            out.push_back(problem);
        else if (alike.front() == &problem)
            out.push_back(merged(alike));
    }
    return out;
}

}  // namespace conductor::cluster_view
