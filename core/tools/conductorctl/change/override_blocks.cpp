// The check that no start replaces blocks of an override (docs/design/overrides.md#blocks-of-the-override).
// They are in no log, and an engine loses its newest blocks in a crash. The overridden member remembers the
// highest one, but only another node can give it back.
#include <algorithm>

#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

struct OverrideGap {
    std::string overridden;  ///< the member that remembers `last`
    std::uint64_t reached;
    cluster_view::Block last;
};

/// The highest block that the member's node has or can get from its log. Empty if the node does not tell.
std::optional<std::uint64_t> reach_of(const Cluster& cluster, const Member& member) {
    if (!member.report || !member.report->head) return std::nullopt;
    const auto logged = block_to_restore(cluster, member);
    if (!logged) return member.report->head->number;
    // The commit of the log's last block may have failed, which the member forgets at a restart. The override
    // has then published another block of that number.
    const auto& published = member.report->own_override.head;
    const bool may_be_replaced = logged != member.report->stored_head && published &&
                                 published->number >= logged->number && published != logged;
    return logged->number - (may_be_replaced ? 1 : 0);
}

// A leader gives its node the blocks of the log, and waits for a node that is above the log.
std::uint64_t reach_of_any_leader(const Cluster& cluster, const Member& overridden) {
    std::uint64_t reach = 0;
    for (const auto& member : cluster.members) {
        if (const auto stored = cluster.published_in_log(member)) reach = std::max(reach, stored->number);
        if (&member == &overridden || !cluster.forked(member) || cluster.forked(overridden))
            reach = std::max(reach, reach_of(cluster, member).value_or(0));
    }
    return reach;
}

std::optional<OverrideGap> override_gap(const Cluster& cluster, const std::string& starter) {
    const auto* const starting = cluster.find(starter);
    for (const auto& member : cluster.members) {
        if (!member.report || !member.report->own_override.head) continue;
        // If the chain has gone on elsewhere, these blocks are a fork already, and an operator must be able to
        // keep the replicated branch.
        auto others = active_sequencers(cluster);
        std::erase(others, member.id);
        const bool given_up = !others.empty() || (starting != nullptr && cluster.forked(member));
        if (given_up && &member != starting) continue;
        const auto& last = *member.report->own_override.head;
        const auto reach =
            starting != nullptr ? reach_of(cluster, *starting) : reach_of_any_leader(cluster, member);
        if (reach && *reach < last.number) return OverrideGap{member.id, *reach, last};
    }
    return std::nullopt;
}

std::string way_to_regain(const Cluster& cluster, const OverrideGap& gap, const std::string& id) {
    const auto& report = cluster.find(id)->report;
    std::string fix;
    if (report->sequencing == true)
        fix = "First stop its sequencer: " + command_for("sequencer stop", id) + "; ";
    if (!report->node_blocker.text.empty())
        fix += "The driver of " + id + " reports: " + report->node_blocker.text + ". ";
    const auto first = (report->head ? report->head->number : gap.reached) + 1;
    return fix + "Get " + numbers_text(first, gap.last.number) +
           " from another node, such as a verifier, so that the execution client of " + id + " has block " +
           gap.last.hash +
           " and all later blocks of that node. recovery.md has the commands for each client. Then restart " +
           cluster.node_name({id}) + " on " + id + ", and repeat this command.";
}

}  // namespace

std::string missing_override_blocks(const Cluster& cluster, const std::string& starter) {
    const auto gap = override_gap(cluster, starter);
    if (!gap) return {};
    return (starter.empty() ? "no responding node has " : "the node of " + starter + " lacks ") +
           numbers_text(gap->reached + 1, gap->last.number) + ", which " + gap->overridden +
           " has published under its override";
}

void await_override_blocks(Change& change, const std::string& starter) {
    auto gap = override_gap(change.cluster(), starter);
    if (!gap) return;
    (void)change.await_repair("blocks of the override", [&]() -> std::string {
        const auto& cluster = change.session.refresh();
        if (const auto current = override_gap(cluster, starter); current && current->reached > gap->reached) {
            gap = current;
            change.progressed();
        }
        // A node that restarts to import them has no head for a while.
        if (!starter.empty() && !reach_of(cluster, change.session.member(starter)))
            return "the node of " + starter + " does not tell its head";
        return missing_override_blocks(cluster, starter);
    });
}

void check_override_blocks(Change& change, const std::string& starter) {
    await_override_blocks(change, starter);
    if (const auto gap = override_gap(change.cluster(), starter))
        change.refuse("a start would replace published blocks, because " +
                          missing_override_blocks(change.cluster(), starter),
                      way_to_regain(change.cluster(), *gap, starter.empty() ? gap->overridden : starter));
}

}  // namespace conductor::conductorctl
