#include "core/tools/conductorctl/change/checks.hpp"

#include <tuple>
#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::conductorctl {

std::optional<Obstacle> unfit(const Cluster& cluster, const Member& member) {
    const auto& id = member.id;
    if (!member.report) return Obstacle{id + " does not respond: " + member.error, "conductorctl status"};
    const auto& report = *member.report;
    if (!report.not_ready.empty())
        return Obstacle{id + " is not ready: " + report.not_ready, "conductorctl doctor"};
    if (report.health.empty()) return Obstacle{id + " has no health result yet", command_for("health", id)};
    if (report.health == "unhealthy")
        return Obstacle{
            id + " is unhealthy" + (report.health_reason.empty() ? "" : ": " + report.health_reason),
            command_for("health", id)};
    if (const auto lag = cluster.lag(member).value_or(0); lag > cluster_view::tolerated_lag)
        return Obstacle{id + " is " + std::to_string(lag) + " blocks behind",
                        "Wait until its node has caught up: conductorctl status --watch"};
    if (report.leader_id.empty() && !report.leader && !report.overridden)
        return Obstacle{id + " has no contact with a leader", "conductorctl doctor"};
    return std::nullopt;
}

std::optional<Obstacle> cannot_lead(const Cluster& cluster, const Member& member) {
    const auto& id = member.id;
    if (!member.listed)
        return Obstacle{id + " is not a member", command_for("member add", id) + " RAFT_ADDRESS"};
    if (!member.voter) return Obstacle{id + " is not a voter", command_for("member promote", id)};
    if (member.report && member.report->overridden)
        return Obstacle{id + " is overridden", command_for("override off", id)};
    if (member.report && member.report->paused) return Obstacle{id + " is paused", fix_for_pause(member)};
    return unfit(cluster, member);
}

const Member* best_successor(const Cluster& cluster, const std::string& leaving) {
    // The lag is not compared: below the tolerated one it only reflects the order of the responses.
    const auto rank = [&](const Member& member) {
        return std::tuple{!cannot_lead(cluster, member), !unfit(cluster, member), member.report.has_value(),
                          member.report && member.report->health == "healthy"};
    };
    const Member* best = nullptr;
    for (const auto& member : cluster.members)
        if (member.voter && member.id != leaving && (best == nullptr || rank(member) > rank(*best)))
            best = &member;
    return best;
}

bool counts_for_quorum(const Member& member) {
    if (!member.voter || !member.report || !member.report->not_ready.empty()) return false;
    return member.report->leader || !member.report->leader_id.empty();
}

std::vector<std::string> active_sequencers(const Cluster& cluster) {
    std::vector<std::string> out;
    for (const auto& member : cluster.members)
        if (member.report && member.report->sequencing == true) out.push_back(member.id);
    return out;
}

std::optional<Obstacle> stale_head(const Cluster& cluster, const Member& member) {
    if (!member.report || !member.report->head) return std::nullopt;
    const auto& own = *member.report->head;
    const auto prefix = "the node of " + member.id + " is at block " + std::to_string(own.number) + ", but ";
    for (const auto& other : cluster.members) {
        if (other.report && other.report->head && other.report->head->number > own.number)
            return Obstacle{prefix + other.id + " has block " + std::to_string(other.report->head->number),
                            "Wait until it has caught up, or use " + other.id + "."};
    }
    for (const auto& other : cluster.members) {
        if (!other.report || !other.report->stored_head) continue;
        const auto& stored = *other.report->stored_head;
        if (stored.number > own.number || (stored.number == own.number && stored.hash != own.hash))
            return Obstacle{prefix + "lacks the replicated block " + std::to_string(stored.number),
                            "A leader that is not paused gives its node the missing blocks: " +
                                (cluster.leader() != nullptr ? fix_for_pause(member) : "conductorctl recover")};
    }
    return std::nullopt;
}

}  // namespace conductor::conductorctl
