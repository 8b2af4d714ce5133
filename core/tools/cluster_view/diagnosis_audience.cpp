// The part of the diagnosis that asks whether the leader's blocks reach other nodes, now and after the next
// hard fork. Users have only gossip, so a stored block is not yet a block that they get. The standbys' nodes
// stand in for theirs (docs/design/conductorctl.md#blocks-that-reach-no-other-node).
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

constexpr std::int64_t unpublished_after_ms = 15'000;  // a restarted node needs seconds to join the gossip
constexpr double longest_grace_ms = 2000;              // after it a standby posts the block from its log
constexpr std::int64_t catching_up_ms = 50'000;        // most leaders have caught up with the clock by then
constexpr std::int64_t fork_warning_s = 1'209'600;     // before that, a rolling upgrade is in good time
constexpr std::int64_t fork_critical_s = 3600;
constexpr std::int64_t fork_forgotten_s = 86'400;  // programs differ in the old forks that they report

/// The members whose node has told its facts. Those of another chain say nothing about this one.
Members parties(const Diagnosis& d) {
    auto members = d.select([](const Report& report) { return !report.chain.empty(); });
    std::erase_if(members, [&](const Member* member) { return d.cluster.on_other_chain(*member); });
    return members;
}

/// The configured network counts as one more party where it differs from its member's node, unless it is
/// another chain altogether.
std::map<std::string, Groups> chain_differences(const Diagnosis& d) {
    ValuesByMember chains;
    for (const auto* member : parties(d)) {
        const auto& report = *member->report;
        chains[member->id] = report.chain;
        if (report.configured_chain.empty() || !report.wrong_chain.empty()) continue;
        (chains["the profile of " + member->id] = report.configured_chain)
            .insert(report.chain.begin(), report.chain.end());
    }
    return differences(chains);
}

std::string value_of(const Report& report, const std::string& fact) {
    return report.chain.contains(fact) ? report.chain.at(fact) : "";
}

/// Whether the fact is a fork, and a party has a time for it that has lately come, or comes within `future_s`.
bool is_due(const Diagnosis& d, const std::string& fact, const Groups& times, std::int64_t future_s) {
    const auto now_s = d.responding.front()->report->unix_ms.value_or(0) / 1000;
    return fact.starts_with("forks.") && std::ranges::any_of(times, [&](const auto& party) {
               const auto at = text::to_integer<std::int64_t>(party.first).value_or(0);
               return at > 0 && at >= now_s - fork_forgotten_s && at <= now_s + future_s;
           });
}

/// The members whose node has another value than that of `own`.
Members opponents(const Diagnosis& d, const Report& own, const std::string& fact) {
    auto others = own.chain.empty() ? Members{} : parties(d);
    std::erase_if(others,
                  [&](const Member* other) { return value_of(*other->report, fact) == value_of(own, fact); });
    return others;
}

std::string difference_text(const std::string& fact, const Groups& values) {
    return "The chain's " + fact + " differs: " + groups_text(values) + ".";
}

/// A fork that has come, and since which the nodes that differ from that of `member` lack the stored blocks.
std::string missed_fork(const Diagnosis& d, const Member& member) {
    const auto stored = d.leader->report->stored_head.value_or(Block{}).number;
    const auto is_stuck = [&](const Member* other) {
        const auto& head = other->report->head;
        return head && !other->report->gossip_missing_ms && (head->number < stored || d.cluster.forked(*other));
    };
    for (const auto& [fact, times] : chain_differences(d)) {
        const auto others = opponents(d, *member.report, fact);
        if (is_due(d, fact, times, 0) && !others.empty() && std::ranges::all_of(others, is_stuck))
            return " " + difference_text(fact, times);
    }
    return {};
}

// Each obvious remedy fails: leadership returns to the only node with the stored blocks, or no node has them.
Advice way_back(const Diagnosis& d, const Member& member) {
    std::string step = "Stop " + member.node_name() + " and its engine on " + member.id + ", and look again.";
    if (!member.report->head && node_is_silent(member))
        step = "Run: " + command_for("drain --force", member.id);
    if (!member.report->head && is_drained(member) && &member != d.leader && d.leader->report->head)
        step = "Discard its blocks: " + command_for("reset-head", d.leader->report->head->hash);
    return {.action = Action::decide,
            .remark = "If the other nodes have the right time, follow recovery.md, and do not upgrade " +
                      member.id + " yet. " + step};
}

/// Other kinds of node get every block from the Raft log.
bool has_gossip(const Member& member) {
    return !member.conductord || !member.report->peer_id.empty() || member.report->counts_peers;
}

double lag_ms(const Diagnosis& d, const Member& member) {
    return static_cast<double>(d.cluster.lag(member).value_or(0)) *
           static_cast<double>(d.cluster.block_time_ms().value_or(0));
}

/// Any other node would not show the blocks even if they came, and op-conductor tells no times.
bool is_audience(const Diagnosis& d, const Member& member) {
    if (&member == d.leader || !member.listed || !member.report) return false;
    const auto& report = *member.report;
    return report.head && !node_is_silent(member) && report.node_blocker.text.empty() && !report.fork.left &&
           (report.wrong_chain.empty() || report.chain_proven) &&
           (member.conductord || !is_behind(d.cluster, member));
}

/// The standby has got none of the leader's blocks by itself for `least_ms`. The leader remembers that through
/// the standby's restart.
bool lacks_blocks(const Diagnosis& d, const Member& member, std::int64_t least_ms) {
    const auto& recalled = d.leader->report->peers.lacked_gossip_ms;
    if (has_gossip(*d.leader) && recalled.contains(member.id) && recalled.at(member.id) >= least_ms)
        return true;
    if (!is_audience(d, member)) return false;
    const auto& report = *member.report;
    const bool stands = report.head_age_ms.value_or(report.watched_ms.value_or(0)) >= least_ms &&
                        (lag_ms(d, member) >= static_cast<double>(least_ms) || d.cluster.forked(member));
    return stands || (has_gossip(*d.leader) && report.gossip_missing_ms >= least_ms);
}

/// A leader counts too: what it has heard as a standby gives its own blocks time to arrive.
bool has_lately_heard(const Diagnosis& d, const Member& member, std::int64_t least_ms) {
    const auto& report = *member.report;
    if (has_gossip(*d.leader) && report.unheard_ms) return *report.unheard_ms < least_ms;
    if (!is_audience(d, member) || d.cluster.forked(member)) return false;
    if (!has_gossip(*d.leader)) return !lacks_blocks(d, member, least_ms);
    // A sound node is one block behind for a moment.
    const bool keeps_up = d.cluster.lag(member) <= 1U || lag_ms(d, member) < longest_grace_ms;
    return keeps_up && !report.gossip_missing_ms;
}

/// The standbys that lack the leader's blocks. Empty if any member has lately got a block by gossip.
Members cut_off_standbys(const Diagnosis& d, std::int64_t least_ms) {
    Members out;
    for (const auto& member : d.cluster.members) {
        if (member.report && has_lately_heard(d, member, least_ms)) return {};
        // The node of a drained member may have been stopped, and its conductor does not feed it.
        if (lacks_blocks(d, member, least_ms) && !is_drained(member)) out.push_back(&member);
    }
    return out;
}

Advice advice_for_unpublished(const Diagnosis& d) {
    const auto node = d.leader->node_name() + " on " + d.leader->id;
    const auto signer = "check the signer of " + node + ", and whether L1 has its sequencer key.";
    auto remark = d.leader->report->peers.linked.empty()
                      ? "Check the peers of the standbys' nodes and of " + node + ". Then " + signer
                      : "The nodes are peers, so " + signer;
    if (d.select([](const Report& report) { return report.gossip_missing_ms.has_value(); }).empty())
        remark = "Read the logs of the standbys' nodes, and compare their forks and peers with " + node + ".";
    // If the standbys are cut off, the users may still have this leader's blocks, and would get no other's.
    if (const auto* next = best_successor(d.cluster, d.leader->id);
        next != nullptr && could_lead(d.cluster, *next))
        remark += " Only if your RPC nodes get no blocks either: " + command_for("transfer --to", next->id);
    return {Action::inspect, {d.leader->id}, {}, remark};
}

// One standby that was forgotten costs only the reserve. But a fork that any party knows, and the leader does
// not, may well be the network's.
bool leader_differs(const Diagnosis& d, const std::string& fact) {
    if (d.leader == nullptr || d.leader->report->chain.empty()) return false;
    const auto& own = *d.leader->report;
    return value_of(own, fact).empty() || 2 * opponents(d, own, fact).size() >= parties(d).size();
}

}  // namespace

void check_missed_fork(Diagnosis& d) {
    if (d.leader == nullptr || !stands_still(d.cluster, *d.leader->report)) return;
    for (const auto* member : d.responding)
        if (const auto fork = missed_fork(d, *member); !fork.empty())
            return d.add(Severity::stopped, Code::forks_differ, nullptr,
                         "The other nodes refuse the stored blocks of " + member->id + "." + fork,
                         way_back(d, *member));
}

void check_publication(Diagnosis& d) {
    if (d.leader == nullptr) return;
    const auto& report = *d.leader->report;
    const auto is_old = [](const CheckState& one) { return one.fails() && one.cause == CheckState::old_head; };
    const bool catches_up = !report.old_safe_head && std::ranges::any_of(report.checks, is_old);
    const auto standbys = cut_off_standbys(d, catches_up ? catching_up_ms : unpublished_after_ms);
    if (standbys.empty() || report.sequencing == false || !stores_blocks(d.cluster, report)) return;
    const auto fork = missed_fork(d, *d.leader);
    auto advice = fork.empty() ? advice_for_unpublished(d) : way_back(d, *d.leader);
    if (catches_up && fork.empty())
        advice = {Action::wait, {}, {}, "The leader is behind the clock, and its node publishes no old block."};
    d.add(Severity::critical, Code::blocks_unpublished, d.leader,
          "The leader " + d.leader->id + " stores blocks, but no standby's node receives or accepts them (" +
              names_of(standbys) + "). Your RPC nodes probably get none either." + fork,
          advice);
}

// No leader is moved for this, because the reports do not show which side is right.
void check_chain_facts(Diagnosis& d) {
    if (d.has(Code::forks_differ, "")) return;
    const Advice advice{
        .action = Action::configure,
        .remark =
            "Look up the network's value. Drain each member whose node has another one, correct that "
            "node and its engine, and undrain the member. If the nodes are right, correct the profile "
            "or rollup.config, and restart the conductors one at a time."};
    std::string forks;
    bool critical = false;
    for (const auto& [fact, values] : chain_differences(d)) {
        if (!fact.starts_with("forks.") && !d.has(Code::chains_differ, ""))
            d.add(Severity::warning, Code::chains_differ, nullptr, difference_text(fact, values), advice);
        if (is_due(d, fact, values, fork_warning_s)) forks += difference_text(fact, values) + " ";
        critical = critical || (is_due(d, fact, values, fork_critical_s) && leader_differs(d, fact));
    }
    if (forks.empty()) return;
    d.add(critical && !d.has(Code::blocks_unpublished, d.leader->id) ? Severity::critical : Severity::warning,
          Code::forks_differ, nullptr, forks + "From the fork on, each side refuses the other's blocks.",
          advice);
}

}  // namespace conductor::cluster_view
