#include "core/tools/cluster_view/problem_feed.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace conductor::cluster_view {
namespace {

constexpr int sightings_to_begin = 3;  // a failover or a restart is over by then
constexpr Duration longest_calm = std::chrono::minutes{5};
constexpr Duration relapse_memory = std::chrono::minutes{15};
constexpr Duration usual_maintenance = std::chrono::minutes{10};

// While the chain stands, the members take turns, and the diagnosis names another one each time. And a node
// that hangs is silent first, and unhealthy later.
std::string key_of(const Problem& problem) {
    const auto& code = problem.code;
    if (code == "no_sequencer" || code == "chain_stalled" || code == "no_leader") return "stopped";
    return (code == "node_silent" ? "unhealthy" : code) + '/' + problem.instance + '/' + problem.member;
}

/// A node that is down also lacks blocks.
bool follows_from_health(const Problem& problem) {
    return problem.code == "behind" || problem.code == "gossip_missing";
}

/// Without a leader, or without the member's report, the diagnosis cannot show that a problem is gone.
bool can_be_judged(const Cluster& cluster, const ToldProblem& told) {
    const auto* member = cluster.find(told.member);
    return cluster.leader() != nullptr && (told.critical || member == nullptr || member->report);
}

}  // namespace

std::vector<ProblemChange> ProblemFeed::look(Instant now, const Cluster& cluster,
                                             const std::vector<Problem>& problems) {
    note_others(cluster);
    const bool reports = std::ranges::none_of(
        cluster.members, [&](const Member& member) { return ranks_above_self(cluster, member); });
    if (reports)
        for (auto& [key, told] : std::exchange(orphans_, {})) state_.open.push_back(std::move(told));

    std::vector<ProblemChange> changes;
    for (const auto& problem : problems) {
        const auto key = key_of(problem);
        if (!has_lasted(now, problem) || !reports || is_told(key)) continue;
        state_.open.push_back({key, problem.code, problem.member, problem.text, problem.fix, problem.critical});
        changes.push_back({true, state_.open.back()});
    }
    age_sightings(now, cluster);
    std::erase_if(state_.open, [&](const ToldProblem& told) {
        const bool ended = sightings_[told.key].count == 0;
        if (ended) changes.push_back({false, told});
        return ended;
    });
    return changes;
}

const ObserverState* ProblemFeed::state_of(const Member& member) const {
    if (member.id == self_) return &state_;
    if (!member.report) return nullptr;
    const auto found = std::ranges::find(member.report->observers, state_.name, &ObserverState::name);
    return found == member.report->observers.end() ? nullptr : &*found;
}

// Leadership does not count, because it changes just when there is something to tell. A member whose observer
// fails comes last, so that another one tells of that.
bool ProblemFeed::ranks_above_self(const Cluster& cluster, const Member& member) const {
    const auto fails = [&](const Member* one) {
        return one != nullptr && one->report &&
               std::ranges::count(one->report->plugin_faults, state_.name, &PluginFault::instance) != 0;
    };
    const auto* theirs = state_of(member);
    return theirs != nullptr && std::tuple{fails(&member), theirs->since_ms, member.id} <
                                    std::tuple{fails(cluster.find(self_)), state_.since_ms, self_};
}

void ProblemFeed::note_others(const Cluster& cluster) {
    const auto earlier = std::exchange(others_, {});
    for (const auto& member : cluster.members) {
        const auto* theirs = state_of(member);
        if (theirs == nullptr || member.id == self_) continue;
        others_[member.id] = *theirs;
        // After a partition, both sides may have told the same problem.
        if (ranks_above_self(cluster, member))
            std::erase_if(state_.open, [&](const ToldProblem& told) {
                return std::ranges::count(theirs->open, told.key, &ToldProblem::key) != 0;
            });
    }
    for (const auto& [id, state] : earlier)
        if (!others_.contains(id) || others_[id].since_ms != state.since_ms)
            for (const auto& told : state.open) orphans_[told.key] = told;
    std::erase_if(orphans_, [this](const auto& orphan) { return is_told(orphan.first); });
}

bool ProblemFeed::is_told(const std::string& key) const {
    const auto has = [&](const ObserverState& state) {
        return std::ranges::count(state.open, key, &ToldProblem::key) != 0;
    };
    return has(state_) || std::ranges::any_of(others_, [&](const auto& other) { return has(other.second); });
}

bool ProblemFeed::has_lasted(Instant now, const Problem& problem) {
    auto& seen = sightings_[key_of(problem)];
    if (seen.count == 0) seen.first = now;
    if (std::exchange(seen.last, now) != now) seen.count = std::min(seen.count + 1, sightings_to_begin);
    if (follows_from_health(problem) &&
        sightings_[key_of({.code = "unhealthy", .member = problem.member})].count > 0)
        return false;
    const bool drained = problem.code == "paused" && problem.advice.action == Action::finish_maintenance;
    return seen.count == sightings_to_begin && (!drained || now - seen.first >= usual_maintenance);
}

void ProblemFeed::age_sightings(Instant now, const Cluster& cluster) {
    for (const auto& told : state_.open) {
        auto& seen = sightings_[told.key];
        // This member may have inherited a problem that it has not seen.
        if (seen.count == 0 || !can_be_judged(cluster, told)) seen.last = now;
        seen.count = sightings_to_begin;
    }
    for (auto& [key, seen] : sightings_) {
        if (seen.count == 0 || now - seen.last < seen.calm) continue;
        if (std::exchange(seen.count, 0) == sightings_to_begin)
            seen.calm = std::min(4 * seen.calm, longest_calm);
    }
    std::erase_if(sightings_, [now](const auto& entry) { return now - entry.second.last >= relapse_memory; });
}

}  // namespace conductor::cluster_view
