// The part of `override off` that passes the chain from the overridden node to another one
// (docs/design/overrides.md#continuing-the-chain-after-an-override). The blocks of an override are in no log,
// so only gossip can bring them to a successor.
#include <algorithm>

#include "core/lib/base/json_view.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

constexpr int handover_attempts = 3;

std::optional<cluster_view::Block> reported_head(const Member& member) {
    return member.report ? member.report->head : std::nullopt;
}

/// The higher of the two nodes has another block at the number of the lower one's head. False if it cannot
/// tell.
bool branches_differ(Change& change, const Member& one, const Member& other) {
    const auto first = reported_head(one), second = reported_head(other);
    if (!first || !second) return false;
    if (first->number == second->number) return first->hash != second->hash;
    const auto& higher = first->number > second->number ? one : other;
    const auto& lower = first->number > second->number ? *second : *first;
    if (!higher.conductord) return false;
    const auto found = change.session.call_node(higher.id, "block_at", std::to_string(lower.number));
    const auto hash = found ? json::View::parse(*found)["hash"].string() : std::nullopt;
    return hash && *hash != lower.hash;
}

// Leadership goes to the highest node above the replicated head. On a rival branch that stops the chain.
void check_no_rival_ahead(Change& change, const std::string& id) {
    const auto& overridden = change.session.member(id);
    const auto own = reported_head(overridden);
    if (!own || overridden.report->fork.branch == cluster_view::Branch::forked) return;
    for (const auto& other : change.cluster().members) {
        const auto head = reported_head(other);
        if (!other.voter || other.id == id || !head || head->number < own->number) continue;
        if (cluster_view::above_the_log(*other.report) && branches_differ(change, overridden, other))
            change.refuse("the node of " + other.id + " is on another branch than that of " + id +
                              ", and would get leadership",
                          to_text(cluster_view::Advice{cluster_view::Action::resync_node, {other.id}}));
    }
}

/// A voter that can lead and whose node has reached `block` on the chain of `id`; `preferred` if it is one.
std::string voter_that_follows(Change& change, const std::string& id, const std::string& preferred,
                               const cluster_view::Block& block, bool by_ancestry) {
    const auto follows = [&](const Member& member) {
        if (member.id == id || cannot_lead(change.cluster(), member)) return false;
        const auto head = reported_head(member);
        if (!head) return member.id == preferred;  // op-conductor tells none; the stop asks its node
        return head->number >= block.number &&
               !(by_ancestry && branches_differ(change, change.session.member(id), member));
    };
    if (follows(change.session.member(preferred))) return preferred;
    const auto found = std::ranges::find_if(change.cluster().members, follows);
    return found == change.cluster().members.end() ? "" : found->id;
}

/// Why no leader could start on the block `last` now; empty if one could.
std::string why_not_taken_over(Change& change, const std::string& id, const std::string& next,
                               const std::string& last) {
    const auto& cluster = change.cluster();
    const auto& successor = change.session.member(next);
    if (successor.report && successor.report->sequencing == true) return {};
    if (cluster.electors() < cluster.quorum()) return "the majority is missing again";
    const auto has_it = [&](const Member& member) {
        const auto head = reported_head(member);
        return head && head->hash == last;
    };
    const auto& own = change.session.member(id).report;
    if (own && own->fork.branch == cluster_view::Branch::forked)
        for (const auto& member : cluster.members)  // see why_override_must_last()
            if (member.voter && !member.is_witness() && member.id != id && !has_it(member))
                return "the node of " + member.id + " lacks block " + last;
    // A conductord that leads passes leadership to a voter whose node is ahead.
    const auto can_go_on = [&](const Member& member) {
        return (member.id == next || (successor.conductord && member.conductord)) && has_it(member) &&
               !cannot_lead(cluster, member);
    };
    if (std::ranges::any_of(cluster.members, can_go_on)) return {};
    const auto obstacle = cannot_lead(cluster, successor);
    return obstacle ? obstacle->reason : "the node of " + next + " lacks block " + last;
}

// While the override holds no leader starts, so the same node may go on. After its end that would fork the
// chain.
void produce_again(Change& change, const std::string& id, const std::string& reason) {
    change.session.refresh();
    const auto report = change.report(id);
    auto others = active_sequencers(change.cluster());
    std::erase(others, id);
    if (!report.overridden || report.own_override.ending || !others.empty())
        throw CommandError{reason + ", and the override of " + id + " no longer keeps the others waiting",
                           "conductorctl status"};
    start_sequencer(change, id);
}

void hand_chain_over(Change& change, const std::string& id, const std::string& next) {
    std::string reason;
    bool retry_is_futile = false;
    for (int attempt = 1;; ++attempt) {
        const bool is_last = attempt == handover_attempts || retry_is_futile;
        const auto last = stop_sequencer(change, id);
        change.session.refresh();
        change.settle([&] {
            reason = why_not_taken_over(change, id, next, last);
            return reason.empty();
        });
        if (reason.empty()) return;
        // A retry undoes nothing, so `--force` acts only after the last one.
        if (change.forced() && is_last) return change.refuse(reason, {});
        const auto stopped_at = reported_head(change.session.member(id));
        // A node fetches the blocks that it has missed when a newer one arrives.
        try {
            produce_again(change, id, reason);
        } catch (const CommandError&) {
            if (!change.forced()) throw;
            retry_is_futile = true;  // the start may yet have taken effect, so the stop is repeated
            continue;
        }
        if (is_last || (!stopped_at && !change.forced())) break;
        bool follows = false;
        change.settle([&] {
            follows = stopped_at && !voter_that_follows(change, id, next, *stopped_at, true).empty();
            return follows;
        });
        if (follows) continue;
        if (!change.forced()) break;
        retry_is_futile = true;
    }
    throw CommandError{
        reason + ", so the sequencer of " + id + " was started again, and the override continues",
        "Check the peer-to-peer connections of the nodes (conductorctl health), then repeat this "
        "command."};
}

}  // namespace

std::string successor_on_the_chain(Change& change, const std::string& id, const std::string& preferred,
                                   bool producing) {
    const auto report = change.report(id);
    if (!report.head) return preferred;
    // A node that builds nothing may itself have left the published blocks.
    const bool chain_runs = producing && !cluster_view::stands_still(change.cluster(), report);
    std::string next;
    change.settle([&] {
        next = voter_that_follows(change, id, preferred, *report.head, chain_runs);
        return !next.empty();
    });
    if (!chain_runs) return next;
    check_no_rival_ahead(change, id);
    if (next.empty())
        change.refuse("the chain would stop: no voter that can lead gets the blocks of " + id,
                      "Check the peer-to-peer connections of the nodes: conductorctl health");
    return next;
}

void plan_handover(Change& change, const std::string& id, const std::string& next) {
    require_node(change, id);
    require_node(change, next);
    change.step("stop the sequencer of " + id + ", and wait until " + next + " has its last block",
                [&change, id, next] { hand_chain_over(change, id, next); });
}

}  // namespace conductor::conductorctl
