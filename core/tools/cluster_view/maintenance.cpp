#include "core/tools/cluster_view/maintenance.hpp"

#include <algorithm>

#include "core/tools/cluster_view/fitness.hpp"

namespace conductor::cluster_view {

namespace {

constexpr std::chrono::minutes usual_maintenance{10};

// The operator may stop a member before any survey has shown its drain. A member that has restarted since does
// not know of the drain, and must not begin the ten minutes again.
bool went_down_drained(const Cluster& cluster, const Member& member) {
    const auto knows = [&](const Member& other) { return knows_of_drain(other, member.id); };
    return !member.report && std::ranges::count(cluster.members, std::optional{true}, knows) > 0 &&
           std::ranges::count(cluster.members, std::optional{false}, knows) == 0;
}

// By the member's own clock and saved pause, so that no restart changes it.
Duration age_of_drain(const Report& report) {
    const auto since_ms = report.pause.value_or(Pause{}).since_ms.value_or(-1),
               now_ms = report.unix_ms.value_or(-1);
    if (since_ms < 0 || now_ms < since_ms) return {};
    return std::min<std::chrono::milliseconds>(std::chrono::milliseconds{now_ms - since_ms}, usual_maintenance);
}

}  // namespace

std::set<std::string> Maintenance::look(Instant now, const Cluster& cluster) {
    for (const auto& member : cluster.members) {
        if (is_drained(member)) {
            const auto began = now - age_of_drain(*member.report);
            auto& since = drained_.emplace(member.id, began).first->second;
            since = std::min<Instant>(since, began);
        } else if (went_down_drained(cluster, member)) {
            drained_.emplace(member.id, now);
        } else if (member.report) {
            drained_.erase(member.id);
        }
    }
    std::erase_if(drained_, [&](const auto& entry) { return cluster.find(entry.first) == nullptr; });
    std::set<std::string> ids;
    for (const auto& [id, since] : drained_)
        if (now - since < usual_maintenance) ids.insert(id);
    return ids;
}

}  // namespace conductor::cluster_view
