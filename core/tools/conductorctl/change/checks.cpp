#include "core/tools/conductorctl/change/checks.hpp"

#include <algorithm>

#include "core/tools/cluster_view/progress.hpp"

namespace conductor::conductorctl {
namespace {

std::optional<Obstacle> obstacle_of(const Member& member,
                                    const std::optional<cluster_view::Hindrance>& hindrance) {
    if (!hindrance) return std::nullopt;
    return Obstacle{hindrance->reason, to_text(hindrance->advice, member.node_name())};
}

}  // namespace

std::optional<Obstacle> unfit(const Cluster& cluster, const Member& member) {
    return obstacle_of(member, why_unfit(cluster, member));
}

std::optional<Obstacle> cannot_lead(const Cluster& cluster, const Member& member) {
    return obstacle_of(member, why_not_leader(cluster, member));
}

bool same_cluster(const Report& one, const Report& other) {
    const auto lists = [](const Report& report, const std::string& id) {
        return std::ranges::count(report.servers, id, &cluster_view::Server::id) > 0;
    };
    const bool have_ids = !one.cluster_id.empty() && !other.cluster_id.empty();
    if (have_ids && one.cluster_id != other.cluster_id) return false;
    // A member that catches up passes through old configurations, which may list only itself.
    const auto follows = [&](const Report& member, const Report& leader) {
        return !member.leader && lists(leader, member.id) && (have_ids || member.leader_id == leader.id);
    };
    return (lists(one, other.id) && lists(other, one.id)) || follows(one, other) || follows(other, one);
}

std::vector<std::string> active_sequencers(const Cluster& cluster) {
    std::vector<std::string> out;
    for (const auto& member : cluster.members) {
        const auto& report = member.report ? member.report : member.foreign;
        if (report && report->sequencing == true && !cluster.on_other_chain(member)) out.push_back(member.id);
    }
    return out;
}

std::optional<Obstacle> stale_head(const Cluster& cluster, const Member& member) {
    if (!member.report || !member.report->head) return std::nullopt;
    const auto& own = *member.report->head;
    if (cluster.forked(member) && !member.report->overridden)
        return Obstacle{"the node of " + member.id + " is on another branch than the replicated chain",
                        "conductorctl status"};
    const auto prefix = "the node of " + member.id + " is at block " + std::to_string(own.number) + ", but ";
    for (const auto& other : cluster.members) {
        if (other.report && other.report->head && other.report->head->number > own.number &&
            !cluster.forked(other) && !cluster.on_other_chain(other))
            return Obstacle{prefix + other.id + " has block " + std::to_string(other.report->head->number),
                            "Wait until it has caught up, or use " + other.id + "."};
    }
    for (const auto& other : cluster.members) {
        const auto stored = cluster.published_in_log(other);
        if (!stored) continue;
        // A later leader may have replaced a block that is not known to be committed.
        const bool rivals =
            stored == other.report->stored_head && stored->number == own.number && stored->hash != own.hash;
        if (stored->number <= own.number && !rivals) continue;
        auto fix = "A leader that is not paused gives its node the missing blocks: " +
                   (cluster.leader() != nullptr ? fix_for_pause(member) : "conductorctl recover");
        if (cluster.leader() == nullptr && other.report->log_end && !other.is_witness() && !rivals)
            fix = "The Raft log of " + other.id +
                  " has that block: " + cluster_view::command_for("override on", other.id);
        return Obstacle{prefix + "lacks the replicated block " + std::to_string(stored->number), fix};
    }
    return std::nullopt;
}

}  // namespace conductor::conductorctl
