#include "core/daemon/cluster/problem_gauges.hpp"

#include <utility>

#include "core/lib/runtime/clock.hpp"

namespace conductor::daemon {

namespace {

// The next survey begins within 6 s, and takes up to 4 s if members are silent.
constexpr Duration diagnosis_lifetime = std::chrono::seconds{10};

const char* label_of(cluster_view::Halt halt) {
    if (halt == cluster_view::Halt::none) return "";
    return halt == cluster_view::Halt::no_leader ? "no_leader" : "no_sequencer";
}

}  // namespace

ProblemGauges::ProblemGauges(metrics::Metrics& metrics, std::string self, const std::string& network)
    : metrics_{metrics}, self_{std::move(self)} {
    metrics_.member_info.set({{"member", self_}, {"network", network}}, 1);
}

void ProblemGauges::show(Instant asked_at, const cluster_view::Cluster& cluster,
                         const std::vector<cluster_view::Problem>& problems) {
    const auto* own = cluster.find(self_);
    metrics::DiagnosisGauges found{.problems = {},
                                   .in_maintenance = maintenance_.look(asked_at, cluster),
                                   .has_leader = !cluster.leaders().empty(),
                                   .can_lead = own != nullptr && could_lead(cluster, *own),
                                   .is_current = [asked_at] { return now() - asked_at <= diagnosis_lifetime; },
                                   .spare_voters = spare_voters(cluster)};
    for (const auto& problem : problems)
        found.problems.push_back({std::string{name_of(problem.code)}, problem.critical, problem.member});
    for (const auto& alarm : alarms_.look(asked_at, cluster, problems, found.in_maintenance))
        found.alarms.push_back({{std::string{name_of(alarm.code)}, alarm.critical, alarm.member},
                                label_of(alarm.halt),
                                alarm.age});
    const bool active = own != nullptr && own->report && own->report->sequencing == true;
    active_since_ = active ? std::optional{active_since_.value_or(asked_at)} : std::nullopt;
    found.active_for = asked_at - active_since_.value_or(asked_at);
    metrics_.show(std::move(found));
}

}  // namespace conductor::daemon
