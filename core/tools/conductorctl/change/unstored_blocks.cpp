// The check before a command makes the leader stop waiting for a member: a waiver, a removal or a demotion
// (docs/design/overrides.md#overrides-of-other-members). That wait is all that keeps the leader from building
// the numbers again which the member's node has published without a commit.
#include <algorithm>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

using cluster_view::Block;
using cluster_view::Branch;
using cluster_view::WaitReason;

bool obstacle_names(const Report& leader, WaitReason reason, const std::string& id) {
    const auto& obstacle = leader.start.blocker;
    return obstacle && obstacle->reason == reason && std::ranges::count(obstacle->members, id) != 0;
}

bool override_is_held(const Cluster& cluster, const std::string& id) {
    return std::ranges::any_of(cluster.members, [&](const Member& other) {
        return other.report &&
               (std::ranges::count(other.report->peers.overridden, id) != 0 ||
                (other.report->leader && obstacle_names(*other.report, WaitReason::peer_overridden, id)));
    });
}

struct LastHead {
    Block block;
    bool forked{false};
};

/// The head of the member's node. If it reports none, the last unstored one that the leader remembers.
std::optional<LastHead> last_head(Change& change, const Member& member, const Member& leader) {
    if (member.report && member.report->head)
        return LastHead{*member.report->head, member.report->fork.branch == Branch::forked};
    if (!leader.conductord) return std::nullopt;
    const auto status =
        change.session.call(change.session.contact(leader.id).conductor, "conductor_peerStatus");
    if (!status) return std::nullopt;
    for (const auto& seen : json::View::parse(*status)["seenOverrides"].elements()) {
        const auto head = seen["unstoredHead"];
        if (const auto number = head["number"].u64(); number && seen["id"].string() == member.id)
            return LastHead{{*number, head["hash"].string().value_or("")}, seen["forked"].boolean() == true};
    }
    return std::nullopt;
}

// Only a voter's node counts as a second holder, because the leader neither waits for another one nor hands
// over to it.
bool has_blocks_alone(Change& change, const std::string& id) {
    const auto* leader = change.cluster().leader();
    if (leader == nullptr || leader->report->sequencing == true) return false;
    const auto& report = *leader->report;
    const bool awaited = obstacle_names(report, WaitReason::peer_ahead, id) ||
                         obstacle_names(report, WaitReason::rival_of_override, id);
    const auto own = last_head(change, change.session.member(id), *leader);
    if (!own) return awaited;
    if (obstacle_names(report, WaitReason::rival_of_override, id)) return true;
    if (!awaited && (own->forked || !report.stored_head || own->block.number <= report.stored_head->number))
        return false;
    return std::ranges::none_of(change.cluster().members, [&](const Member& other) {
        if (other.id == id || !other.voter || !other.report || !other.report->head) return false;
        const auto& head = *other.report->head;
        return head == own->block || (head.number > own->block.number &&
                                      (other.report->fork.branch == Branch::forked) == own->forked);
    });
}

/// True if a node of which the reports tell nothing may be producing.
bool check_override(Change& change, const std::string& id, const std::string& act) {
    const auto& member = change.session.member(id);
    if (member.report && member.report->overridden) {
        change.refuse(id + " is overridden", command_for("override off", id));
        return false;
    }
    const bool held = override_is_held(change.cluster(), id);
    if (!held && !obstacle_names(change.report(change.leader()), WaitReason::peer_silent, id)) return false;
    if (member.locked()) change.refuse(cluster_view::silence_of(member), member.unlock);
    if (!member.report || !member.report->sequencing)
        change.note("The " + act + " forks the chain if the node of " + id + " still produces blocks under " +
                    (held ? "its" : "an") + " override. Make sure that it is down.");
    return true;
}

}  // namespace

void check_leader_may_ignore(Change& change, const std::vector<std::string>& ids, const std::string& act) {
    const auto leader = change.leader();
    bool may_produce =
        change.report(leader).start.blocker == cluster_view::StartBlocker{WaitReason::other_sequencer};
    for (const auto& id : ids) may_produce = check_override(change, id, act) || may_produce;
    if (may_produce) check_no_outside_sequencer(change);
    for (const auto& id : ids) {
        bool alone = false;
        change.settle([&] {  // gossip may be on its way
            alone = has_blocks_alone(change, id);
            return !alone;
        });
        if (alone)
            change.refuse(
                text::concat(
                    "the node of ", id,
                    " has published blocks that neither the Raft log nor another voter's node has, so the ",
                    act, " would fork the chain"),
                "Let the other nodes get these blocks from it: start its host if it is down, and repair "
                "the peer-to-peer connections. Then look again: conductorctl status");
    }
}

}  // namespace conductor::conductorctl
