#include "core/tools/cluster_view/kinship.hpp"

#include <algorithm>
#include <tuple>

namespace conductor::cluster_view {

namespace {

bool lists(const Report& report, const std::string& id) {
    return std::ranges::count(report.servers, id, &Server::id) > 0;
}

template <class Wanted>
const Report* first_report(const std::vector<Query>& queries, Wanted wanted) {
    for (const auto& query : queries)
        if (query.member.report && wanted(*query.member.report)) return &*query.member.report;
    return nullptr;
}

// Numbers do not decide: after `recover` the old members can be more than the new ones.
std::string chosen_cluster(const std::vector<Query>& queries, const std::string& expected) {
    if (!expected.empty() &&
        first_report(queries, [&](const Report& r) { return r.cluster_id == expected && !r.displaced; }))
        return expected;
    const auto* first =
        first_report(queries, [](const Report& r) { return !r.cluster_id.empty() && !r.displaced; });
    if (first == nullptr) first = first_report(queries, [](const Report& r) { return !r.cluster_id.empty(); });
    if (first == nullptr) return {};
    // `recover` has replaced the first contact's cluster if one of its own members is in a later one.
    const auto* recovered = first_report(queries, [&](const Report& r) {
        const auto listed = std::ranges::find(first->servers, r.id, &Server::id);
        return listed != first->servers.end() && listed->address == r.address &&
               recovery_term(r.cluster_id) > recovery_term(first->cluster_id);
    });
    if (recovered != nullptr) return recovered->cluster_id;
    const auto* own_leader = first_report(
        queries, [&](const Report& r) { return r.cluster_id == first->cluster_id && !r.leader_id.empty(); });
    // The first contact is itself the stranger if its cluster has no leader, and a member that it lists leads
    // another one which is not older.
    const auto* other_leader = first_report(queries, [&](const Report& r) {
        return r.leader && !r.cluster_id.empty() && lists(*first, r.id) && r.term >= first->term &&
               recovery_term(r.cluster_id) >= recovery_term(first->cluster_id);
    });
    return own_leader == nullptr && other_leader != nullptr ? other_leader->cluster_id : first->cluster_id;
}

void set_apart(Member& member) {
    member.error = "it belongs to another cluster";
    member.cause = NoReport::other_cluster;
    member.foreign.swap(member.report);
}

}  // namespace

std::string set_strangers_apart(std::vector<Query>& queries, const std::string& expected) {
    auto id = chosen_cluster(queries, expected);
    for (auto& [contact, member] : queries)
        if (member.report && !member.report->cluster_id.empty() && member.report->cluster_id != id)
            set_apart(member);
    const auto* ours =
        first_report(queries, [&](const Report& r) { return recovery_term(id) > 0 && r.cluster_id == id; });
    if (ours == nullptr) return id;
    // A member with data but no id, which a recovered cluster does not list, was left behind by `recover`.
    for (auto& [contact, member] : queries) {
        if (!member.report || !member.conductord || !member.report->cluster_id.empty()) continue;
        const auto& report = *member.report;
        if (lists(report, report.id) && !lists(*ours, report.id) && report.term < recovery_term(id))
            set_apart(member);
    }
    return id;
}

const Query* best_informed(const std::vector<Query>& queries) {
    const auto rank = [&](const Report& report) {
        // op-conductor always reports version 0, so its leader would lose against any conductord follower.
        const bool go_leader = report.leader && report.membership_version == 0 && report.servers.size() > 1;
        // A sole voter leads without anyone's consent, also from an old copy of its data.
        const bool outgrown =
            report.servers.size() == 1 && first_report(queries, [&](const Report& other) {
                return other.membership_version > report.membership_version && lists(other, report.id);
            });
        return std::tuple{!report.servers.empty(), go_leader, report.leader && !outgrown,
                          report.membership_version};
    };
    const Query* best = nullptr;
    for (const auto& query : queries)
        if (query.member.report && (best == nullptr || rank(*query.member.report) > rank(*best->member.report)))
            best = &query;
    return best;
}

}  // namespace conductor::cluster_view
