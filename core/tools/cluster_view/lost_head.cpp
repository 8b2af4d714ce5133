#include "core/tools/cluster_view/lost_head.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

// A leader follows a reorganisation within this time, and a repair from the log moves its node as often.
constexpr std::int64_t reaction_ms = 3000;
// A leader that tells no rank, as with compat=go, gives gossip `control.catchup-timeout`, which is 36 s, before
// it posts a long gap.
constexpr std::int64_t long_repair_ms = 45'000;
// Posts fail while op-node resets. By this time it has done so, or its driver names the obstacle.
constexpr std::int64_t node_reset_ms = 25'000;

WaitReason reason_of(const Report& report) {
    return report.start.blocker ? report.start.blocker->reason : WaitReason::unknown;
}

// An override may replace the replicated head, and the leader then takes its branch without a reset.
bool override_is_involved(const Member& member) {
    if (!member.report) return false;
    const auto& report = *member.report;
    const bool names_others = report.leader && report.start.blocker && !report.start.blocker->members.empty();
    return report.overridden || !report.peers.overridden.empty() || names_others ||
           (report.own_override.ended && report.fork.branch == Branch::forked && !report.fork.left);
}

std::optional<HeadLoss> loss_of(const Report& report) {
    using enum WaitReason;
    const auto reason = reason_of(report);
    if (reason == other_sequencer) return std::nullopt;
    if (report.head == report.stored_head)
        return disowns_head(report) ? std::optional{HeadLoss::unseen} : std::nullopt;
    if (report.fork.left) return HeadLoss::left;
    if (report.fork.branch == Branch::forked || reason == fork) return HeadLoss::other_branch;
    if (report.head->number > report.stored_head->number) return std::nullopt;
    if (reason == left || report.fork.offers_conflict) return HeadLoss::dropped;
    if (is_being_repaired(report)) return std::nullopt;
    if (reason == not_inserted || reason == post_failed || reason == post_too_large) return HeadLoss::refused;
    if (reason == behind || reason == payload_corrupt || report.stranded) return HeadLoss::behind;
    return std::nullopt;
}

// As a leader it would be given the missing blocks. A node on the leader's block would fare no better, nor one
// that has failed to take them.
bool may_be_repaired(const Cluster& cluster, const Member& member) {
    if (!member.voter || !member.report) return false;
    const auto& report = *member.report;
    return report.fork.branch == Branch::on_chain && !report.fork.offers_conflict && !report.start.blocker &&
           report.head != cluster.leader()->report->head && !has_had_its_turn(cluster, member);
}

std::int64_t patience_ms(const Report& report, HeadLoss loss) {
    if (loss == HeadLoss::behind && report.fork.branch == Branch::on_chain)
        return report.rank.continues.empty() ? long_repair_ms : reaction_ms;
    return loss == HeadLoss::left && !report.stranded ? reaction_ms : 0;
}

/// The members whose node may have the replicated head, although no report shows it.
std::vector<std::string> unseen_nodes(const Cluster& cluster) {
    std::vector<std::string> ids;
    for (const auto& member : cluster.members)
        if (member.listed && !member.is_witness() && (!member.report || !member.report->head))
            ids.push_back(member.id);
    return ids;
}

std::string condition_for(const Member& leader, HeadLoss loss) {
    const auto block = "block " + std::to_string(leader.report->head->number + 1);
    const auto window = std::string{"If the sequencing window has expired, first "} + window_remedy + ". ";
    switch (loss) {
        case HeadLoss::left:
            return window + "If the L1 endpoint of " + leader.id + " is right";
        case HeadLoss::other_branch:
            return window + "If the branch of " + leader.id + " is the right one";
        case HeadLoss::behind:
            return window + "If no node outside the cluster has the replicated head either";
        case HeadLoss::dropped:
            return "The log of " + leader.node_name() + " on " + leader.id + " says why it drops " + block +
                   ". If L1 was reorganised, or the block is invalid";
        case HeadLoss::refused:
            return "The log of the execution client of " + leader.id + " says why it does not take " + block +
                   ". If the client is at fault, repair it. Only if the block is invalid";
        case HeadLoss::unseen:
            break;
    }
    return "If L1 was reorganised";
}

}  // namespace

bool is_being_repaired(const Report& report) {
    return report.fork.branch == Branch::on_chain && report.head && report.stored_head &&
           report.head->number < report.stored_head->number &&
           report.head_age_ms.value_or(reaction_ms) < reaction_ms;
}

// A member whose driver lacks `reorganisation` has no code for this refusal.
bool disowns_head(const Report& report) {
    if (reason_of(report) == WaitReason::left) return true;
    return !report.fork.follows_reorganisations && reason_of(report) == WaitReason::start_failed &&
           report.start.wrong_hash;
}

bool keeps_head(const Cluster& cluster, const Member& member) {
    const auto* leader = cluster.leader();
    if (leader == nullptr || !leader->report->stored_head || !member.report || !member.report->head)
        return false;
    const auto& report = *member.report;
    const auto& stored = *leader->report->stored_head;
    if (report.fork.left || report.fork.offers_conflict || disowns_head(report)) return false;
    if (report.head != stored)
        return report.head->number > stored.number && report.fork.branch != Branch::forked;
    // A member whose driver lacks `reorganisation` reports the head of its engine, which stays when the node
    // goes back. Only a start shows that.
    return report.fork.follows_reorganisations || !member.conductord || !has_had_its_turn(cluster, member);
}

std::optional<LostHead> lost_head(const Cluster& cluster) {
    const auto* leader = cluster.leader();
    if (leader == nullptr || !leader->report->head || !leader->report->stored_head) return std::nullopt;
    const auto& report = *leader->report;
    const auto loss = loss_of(report);
    if (!loss || std::ranges::any_of(cluster.members, override_is_involved)) return std::nullopt;
    // As for the leader's own decision, a node that merely lacks blocks does not outweigh two that have left.
    const auto has_left = [](const Member& member) { return member.report && member.report->fork.left; };
    const bool dropped = loss == HeadLoss::left && std::ranges::count_if(cluster.members, has_left) > 1;
    for (const auto& member : cluster.members)
        if (&member != leader &&
            (keeps_head(cluster, member) || (!dropped && may_be_repaired(cluster, member))))
            return std::nullopt;
    const auto stands_ms = report.stored_head_age_ms.value_or(report.watched_ms.value_or(0));
    const bool may_reset = reason_of(report) == WaitReason::post_failed &&
                           report.head_age_ms.value_or(report.watched_ms.value_or(0)) < node_reset_ms;
    return LostHead{*loss, !may_reset && stands_ms >= patience_ms(report, *loss)};
}

bool log_follows_another_chain(const Cluster& cluster) {
    constexpr std::int64_t standstill_ms = 10'000;
    const auto* leader = cluster.leader();
    if (leader == nullptr || !leader->report->head || !leader->report->stored_head ||
        !stores_blocks(cluster, *leader->report))
        return false;
    // A member that tells nothing may have the node that builds these blocks.
    return std::ranges::all_of(cluster.members, [&](const Member& member) {
        if (!member.listed || member.is_witness()) return true;
        if (!member.report || !member.report->head) return false;
        const auto& report = *member.report;
        return report.sequencing == false && report.fork.branch == Branch::unknown &&
               report.head->number < leader->report->stored_head->number &&
               report.head_age_ms.value_or(report.watched_ms.value_or(0)) >= standstill_ms;
    });
}

Advice advice_for_lost_head(const Cluster& cluster, HeadLoss loss) {
    const auto& leader = *cluster.leader();
    Advice advice{Action::decide, {leader.id}};
    if (const auto unseen = unseen_nodes(cluster); !unseen.empty())
        advice.remark = "The node of " + text::join(unseen, " or ") +
                        " cannot be seen and may have that block: if you can, bring it back first. ";
    if (leader.report->fork.abandoned) {
        advice.action = Action::inspect;
        advice.remark += "The node of " + leader.id +
                         " is on a branch that the Raft log has discarded. Check its L1 endpoint, or the "
                         "source that it follows. If that is late, the node leaves the branch by itself.";
        return advice;
    }
    advice.remark += condition_for(leader, loss) +
                     (loss == HeadLoss::unseen
                          ? ", this command asks the node and names the way out: conductorctl reset-head"
                          : ", discard the replicated blocks that the node lacks: " +
                                command_for("reset-head", leader.report->head->hash));
    return advice;
}

}  // namespace conductor::cluster_view
