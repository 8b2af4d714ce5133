#include "core/tools/cluster_view/causes.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

bool has_only_crashed_gates(const Report& report) {
    return std::ranges::none_of(report.checks, [&](const CheckState& check) {
        return check.gate && check.verdict == Verdict::unhealthy &&
               !(check.broken &&
                 std::ranges::count(report.plugins.faults, check.name, &PluginFault::instance) > 0);
    });
}

/// The instances of a library share a process, and have its error.
bool have_crashed_together(const Report& report, const Problem& one, const Problem& other) {
    const auto error_of = [&](const Problem& problem) {
        return std::ranges::find(report.plugins.faults, problem.particulars.subject, &PluginFault::instance)
            ->error;
    };
    return error_of(one) == error_of(other);
}

bool mentions(const Problem& problem, const std::string& id) {
    return !id.empty() && (problem.member == id || std::ranges::count(problem.advice.members, id) > 0);
}

bool explains(const Cluster& cluster, const Problem& cause, const Problem& problem) {
    // A certificate that is about to expire is critical for days, and has no effect yet.
    if (problem.critical || cause.code == Code::certificate_expiring) return false;
    const auto effect = kind_of(problem.code).effect;
    const auto& subject = problem.particulars.subject;
    const bool own = cause.member == problem.member;
    const bool named = mentions(cause, problem.member);
    if (cause.critical &&
        (effect == Effect::lag || (named && (effect == Effect::link || effect == Effect::obstacle))))
        return true;
    switch (kind_of(cause.code).explains) {
        case Explains::nothing:
            break;
        case Explains::own_lag:
            return own && effect == Effect::lag;
        case Explains::own_links:
            return own && (effect == Effect::link || effect == Effect::lag);
        case Explains::own_plugins: {
            const auto& report = *cluster.find(cause.member)->report;
            return own && ((effect == Effect::crash && have_crashed_together(report, cause, problem)) ||
                           (effect == Effect::gates && has_only_crashed_gates(report)));
        }
        case Explains::way_back:
            return effect == Effect::link && cause.particulars.subject == problem.member &&
                   cause.member == subject;
        case Explains::links:
            // If a named member runs the survey, all other members look locked to it.
            return effect == Effect::link &&
                   (named || mentions(cause, subject) || problem.code == Code::locked);
    }
    return false;
}

std::string group_key_of(const Problem& problem) {
    if (problem.member.empty() || problem.critical) return {};
    return text::concat(name_of(problem.code), "/", problem.particulars.subject, "/",
                        problem.effect_of ? name_of(*problem.effect_of) : "", "/",
                        name_of(problem.advice.action), "/", text::join(problem.particulars.causes, "/"));
}

}  // namespace

std::vector<Problem> by_cause(const Cluster& cluster, std::vector<Problem> problems) {
    for (auto problem = problems.begin(); problem != problems.end(); ++problem) {
        const auto cause = std::find_if(problems.begin(), problem, [&](const Problem& earlier) {
            return explains(cluster, earlier, *problem);
        });
        if (cause != problem) problem->effect_of = cause->code;
        // It gets no post of its own, so the critical problem is told again if it comes or goes.
        if (cause != problem && cause->critical && kind_of(problem->code).effect != Effect::lag)
            cause->particulars.causes.insert(text::concat(name_of(problem->code), "/", problem->member));
        problem->group_key = group_key_of(*problem);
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
        if (&other == &problem || (!problem.group_key.empty() && other.group_key == problem.group_key))
            out.push_back(&other);
    return out;
}

std::string shared_with(const std::string& text, const std::vector<std::string>& others) {
    if (others.empty()) return text;
    return text + (text.ends_with('.') ? " " : ". ") + printable(text::join(others)) +
           (others.size() == 1 ? " has" : " have") + " the same problem.";
}

Problem merged(const std::vector<const Problem*>& alike) {
    auto out = *alike.front();
    std::vector<std::string> others;
    for (const auto* problem : alike)
        if (problem != alike.front()) others.push_back(problem->member);
    if (others.empty()) return out;
    const auto names = printable(text::join(others));
    out.text = shared_with(out.text, others);
    if (!out.advice.command.empty()) return out;
    out.advice.members.insert(out.advice.members.end(), others.begin(), others.end());
    if (out.advice.names_host && out.advice.members.front() == out.member)
        out.advice.remark.insert(("On " + out.member).size(), ", " + names);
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
