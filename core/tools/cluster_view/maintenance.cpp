#include "core/tools/cluster_view/maintenance.hpp"

#include <algorithm>

#include "core/tools/cluster_view/fitness.hpp"

namespace conductor::cluster_view {

namespace {

constexpr Duration usual_maintenance = std::chrono::minutes{10};

// The operator may stop a member before any survey has shown its drain.
bool went_down_drained(const Cluster& cluster, const Member& member) {
    return !member.report && std::ranges::any_of(cluster.members, [&](const Member& other) {
        return knows_of_drain(other, member.id) == true;
    });
}

}  // namespace

std::set<std::string> Maintenance::look(Instant now, const Cluster& cluster) {
    for (const auto& member : cluster.members) {
        if (is_drained(member) || went_down_drained(cluster, member))
            drained_.emplace(member.id, now);
        else if (member.report)
            drained_.erase(member.id);
    }
    std::erase_if(drained_, [&](const auto& entry) { return cluster.find(entry.first) == nullptr; });
    std::set<std::string> ids;
    for (const auto& [id, since] : drained_)
        if (now - since < usual_maintenance) ids.insert(id);
    return ids;
}

}  // namespace conductor::cluster_view
