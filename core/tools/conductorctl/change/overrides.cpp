// Commands that let a leader start after an override: `override off` and `waive-peer-check`.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

std::string overridden_member(const Change& change) {
    if (change.context.has("ID")) return change.context.value("ID");
    std::vector<std::string> ids;
    std::string ended, silent;
    for (const auto& member : change.cluster().members) {
        if (!member.report) continue;
        if (member.report->overridden) ids.push_back(member.id);
        if (member.report->own_override.ended && member.report->paused) ended = member.id;
        for (const auto& held : member.report->peers.overridden)
            if (const auto* other = change.cluster().find(held); other != nullptr && !other->report)
                silent = held;
    }
    if (ids.size() > 1)
        throw CommandError{"several members are overridden: " + text::join(ids), "conductorctl override off ID",
                           exit_usage};
    if (ids.empty() && !silent.empty())
        throw CommandError{
            silent + " was overridden and does not respond",
            "Start its conductor. If its node is down for certain: conductorctl waive-peer-check"};
    return ids.empty() ? ended : ids.front();
}

/// The member that is best prepared to continue the chain after the override of `id`. Null if there is none.
const Member* continuing_member(const Cluster& cluster, const std::string& id) {
    const auto* leader = cluster.leader();
    return leader != nullptr && !cannot_lead(cluster, *leader) ? leader : best_successor(cluster, id);
}

/// Empty if no member can continue. That is refused while the overridden member keeps the chain going.
std::string override_successor(Change& change, const std::string& id, bool producing) {
    const auto candidate = [&] { return continuing_member(change.cluster(), id); };
    const auto can_continue = [&] {
        return candidate() != nullptr && !cannot_lead(change.cluster(), *candidate());
    };
    const auto decided = [&] {
        return candidate() == nullptr || can_continue() || (!producing && !change.cluster().can_elect());
    };
    // The other members may have started a moment ago. Their election can take longer than that wait, and the
    // refusal would offer --force, which ends the override without a successor.
    change.settle(decided);
    if (!decided() && producing && change.await_election()) change.settle(decided);
    if (const auto hindrance = why_override_must_last(change.cluster(), change.session.member(id));
        hindrance && producing && change.cluster().can_elect())
        change.refuse("the chain would stop: " + hindrance->reason,
                      to_text(hindrance->advice, change.cluster().node_name({id})));
    const auto* next = candidate();
    if (change.cluster().can_elect() && can_continue()) {
        const auto preferred = next->id;  // a copy, because the reports are replaced
        return successor_on_the_chain(change, id, preferred, producing);
    }
    if (!producing) return {};
    if (next == nullptr) {
        change.refuse("no other voter can continue the chain", "Restart " + change.cluster().node_name({id}) +
                                                                   " on " + id + ", then repeat this command.");
    } else if (!change.cluster().can_elect()) {
        change.refuse("the majority is still missing, so the chain would stop",
                      "Start the missing conductors. If they are permanently lost: conductorctl recover");
    } else if (const auto obstacle = cannot_lead(change.cluster(), *next)) {
        change.refuse("no voter can continue the chain: " + obstacle->reason, obstacle->fix);
    }
    return {};
}

void plan_continuation(Change& change, const std::string& next) {
    const bool by_hand = !change.session.member(next).conductord;
    change.step("make sure that a healthy member leads", [&change, next, by_hand] {
        // A paused leader may be passing leadership on by itself.
        change.poll([&]() -> std::string {
            const auto* leader = change.session.refresh().leader();
            if (leader == nullptr) return "the cluster has no leader";
            if (!by_hand && leader->conductord && !cannot_lead(change.cluster(), *leader)) return {};
            try {
                transfer_leadership(change, next);
            } catch (const CommandError& error) {
                return error.what();
            }
            return {};
        });
    });
    // op-conductor never starts a node that is ahead of the replicated head.
    if (by_hand) plan_start_sequencer(change, next);
    plan_wait_for_blocks(change);
}

/// The member whose sequencer has gone on without the blocks of `id`; empty if there is none.
std::string rival_sequencer(const Cluster& cluster, const std::string& id, const Report& report) {
    auto others = active_sequencers(cluster);
    std::erase(others, id);
    const bool diverged =
        report.fork.branch == cluster_view::Branch::forked || (report.overridden && report.sequencing == true);
    return diverged && !others.empty() ? others.front() : "";
}

void plan_override_off(Change& change) {
    const auto id = overridden_member(change);
    if (id.empty()) return change.goal("no responding member is overridden.");
    if (change.report(id).overridden) check_override_blocks(change);
    const auto report = fresh_report(change, id);
    const bool ordinary_leader = report.leader && !report.paused && !report.publishes_unstored;
    const auto rival = rival_sequencer(change.cluster(), id, report);
    std::string goal = id + " is not overridden.";
    if (report.overridden ? !ordinary_leader : report.own_override.ended && report.paused)
        goal = "the override has ended, but " + change.cluster().node_name({id}) + " on " + id +
               " keeps its own until it restarts. After that restart: " + command_for("undrain", id);
    if (!rival.empty())
        goal = "the chain has forked: " + rival + " has continued it, and the blocks that " + id +
               " has published alone are an abandoned branch. Every node that follows it needs a repair; "
               "conductorctl status names those of the cluster. Now " +
               goal;
    change.goal(goal);
    if (!report.overridden) return;
    std::string next;
    if (!ordinary_leader) {
        const bool producing = report.sequencing != false;
        // An interrupted command may have stopped the sequencer already.
        if (rival.empty()) next = override_successor(change, id, producing);
        if (producing && !report.paused) plan_pause(change, id);
        if (producing && next.empty()) plan_stop_sequencer(change, id);
        if (producing && !next.empty()) plan_handover(change, id, next);
    }
    change.step("end the override on the conductor of " + id, [&change, id] {
        change.session.command(id, "conductor_overrideLeader", params_of(false));
        change.wait(id, [](const Report& after) { return !after.overridden; }, "is still overridden");
    });
    if (!next.empty()) plan_continuation(change, next);
}

void plan_sole_voter_waiver(Change& change, const std::string& id) {
    const auto report = change.report(id);
    if (const auto* locked = change.cluster().first_locked())
        change.refuse(cluster_view::silence_of(*locked), locked->unlock);
    change.note("The waiver forks the chain if a sequencer runs on " +
                text::join(report.peers.awaited, " or ") + ". Make sure that none does.");
    // As leader it gives its node the blocks of its log.
    check_start(change, id, block_to_restore(change.cluster(), change.session.member(id)));
    change.step("let " + id + " lead without the missing responses", [&change, id] {
        change.session.command(id, "conductor_waivePeerCheck");
        change.wait(id, [](const Report& after) { return after.leader; }, "does not lead");
    });
    if (!report.paused) plan_wait_for_blocks(change);
    change.goal(
        id + " leads. It waits again after a restart, unless you remove the silent conductors from peers.rpc.");
}

void plan_waiver(Change& change) {
    if (const auto* alone = change.cluster().waiting_sole_voter())
        return plan_sole_voter_waiver(change, std::string{alone->id});
    const auto id = change.leader();
    const auto report = change.report(id);
    if (report.sequencing == true) return change.goal(id + " sequences.");
    std::vector<std::string> others;
    for (const auto& member : change.cluster().members) {
        if (member.id == id || !member.listed) continue;
        // The leader waives no override of a member that responds, so --force would not help.
        if (member.report && member.report->overridden)
            throw CommandError{"refused: " + member.id + " responds and is overridden",
                               command_for("override off", member.id)};
        others.push_back(member.id);
    }
    check_leader_may_ignore(change, others, "waiver");
    check_start(change, id);
    change.step("let " + id + " start without the missing reports", [&change, id] {
        // The last response of a member counts for two poll intervals, and a waiver does not cover it.
        change.settle([&] {
            change.session.command(id, "conductor_waivePeerCheck");
            return change.report(id).peers.overridden.empty();
        });
    });
    if (!report.paused) plan_wait_for_blocks(change);
    change.goal(id + " no longer waits for the other voters.");
}

}  // namespace

int override_off(const Context& context) {
    return Change{context}.run(plan_override_off);
}

int waive_peer_check(const Context& context) {
    return Change{context}.run(plan_waiver);
}

}  // namespace conductor::conductorctl
