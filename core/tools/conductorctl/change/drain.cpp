// `drain` and `undrain`. With `--all-networks` they add and end a hold, which the daemon keeps apart from the
// member's own pause (docs/design/overrides.md#holds).
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

bool is_for_host(const Change& change) {
    return change.context.has("--all-networks");
}

bool is_drained_for(const Change& change, const Member& member) {
    return is_for_host(change) ? has_hold(member) : has_own_drain(member) || is_held_by_guess(member);
}

// A paused voter may be about to stop, because op-conductor records no drain. But on a halted chain each voter
// is paused, and no host could ever be drained.
std::optional<Obstacle> needed_for_quorum(const Cluster& cluster, const std::string& id) {
    const bool halted = is_halted(cluster);
    const auto stays = [&](const Member& other) {
        return counts_for_quorum(cluster, other) &&
               (!other.report->paused || (halted && other.conductord && !is_drained(other)));
    };
    std::vector<std::string> absent{id};
    std::string detail;
    std::string fix = "conductorctl member add ID RAFT_ADDRESS";
    for (const auto& other : cluster.members) {
        if (other.id == id && !other.voter) return std::nullopt;
        if (!other.voter || other.id == id || stays(other)) continue;
        absent.push_back(other.id);
        if (const auto missing = missing_log(cluster, other); !missing.empty()) detail = ", because " + missing;
        fix = has_hold(other) && halted ? "First undrain the host of " + other.id + "."
                                        : before_resume(other) + "First put " + other.id +
                                              " back into service: " + command_for("undrain", other.id);
    }
    if (cluster.voters() >= cluster.quorum() + absent.size()) return std::nullopt;
    return Obstacle{"without " + text::join(absent, " and ") + " the cluster has no quorum" + detail, fix};
}

void send_drain(Change& change, const std::string& id, const std::string& reason) {
    const auto member = change.session.member(id);
    const auto hold = json::Object{}.add("reason", reason).add("hold", true);
    if (is_for_host(change) && call_if_understood(change, id, "conductor_pause", hold)) return;
    const bool was_paused = own_pause_of(member).has_value();
    const auto marked = report::pause_mark_of(reason).with;
    send_pause(change, id, was_paused ? marked : reason, true);
    if (was_paused || is_for_host(change)) return;
    // Only the mark keeps the undrain of the host from ending this drain.
    change.session.refresh();
    if (is_held_by_guess(change.session.member(id))) send_pause(change, id, marked, true);
}

void end_hold(Change& change, const std::string& id) {
    const auto own = own_pause_of(change.session.member(id));
    if (!call_if_understood(change, id, "conductor_resume", json::Object{}.add("only", "hold")))
        own ? send_pause(change, id, own->reason, false) : resume_member(change, id);
    change.wait(id, [&](const Report&) { return !has_hold(change.session.member(id)); }, "is still drained");
}

// Each operator first records the drain and then asks the others. So of two drains at once, at least one sees
// the other and is taken back.
void record_drain(Change& change, const std::string& id, const std::string& reason, bool& added) {
    change.session.refresh();
    (void)change.report(id);
    const auto before = change.session.member(id);
    added = !is_drained_for(change, before);
    if (added)
        send_drain(change, id, reason);
    else if (is_unsaved(before))
        call_if_understood(change, id, "conductor_pause", json::Object{}.add("keep", true));
    change.wait(id, [](const Report& report) { return report.paused; }, "is not paused");
    if (change.forced()) return;
    settle_logs(change, id);
    auto obstacle = unsaved_pause(change, id);
    if (!obstacle) obstacle = needed_for_quorum(change.cluster(), id);
    if (!obstacle && change.report(id).leader && !is_halted(change.cluster()))
        obstacle = Obstacle{id + " has become the leader meanwhile", command_for("drain", id)};
    if (!obstacle) return;
    if (std::exchange(added, false)) {
        if (is_for_host(change))
            end_hold(change, id);
        else if (const auto own = own_pause_of(before))
            send_pause(change, id, own->reason, false);
        else
            end_own_pause(change, id);
    }
    throw CommandError{"do not stop " + id + ": " + obstacle->reason, obstacle->fix};
}

// The operator may stop the member as soon as the command has ended. The others must know of the drain by then,
// or they would raise an alarm.
void announce_drain(Change& change, const std::string& id) {
    const auto has_yet_to_hear = [&](const Member& other) {
        return other.listed && other.id != id && knows_of_drain(other, id) == false &&
               std::ranges::count(other.report->peers.unknown, id) == 0;
    };
    change.settle([&] {
        return !change.session.member(id).report.value_or(Report{}).peers.drained ||
               std::ranges::none_of(change.cluster().members, has_yet_to_hear);
    });
}

// Such a leader may get healthy only by new blocks, and while it is paused it neither repairs nor starts its
// node.
bool keeps_chain_stopped(const Cluster& cluster, const Member& member) {
    const auto& report = member.report;
    return report && report->leader && report->health == Health::unhealthy && report->sequencing == false &&
           report->not_ready.text.empty() && report->node_blocker.text.empty() && !cluster.forked(member) &&
           active_sequencers(cluster).empty();
}

void plan_draining(Change& change, bool& added) {
    const auto id = change.session.chosen_id();
    await_only_copy(change, id);
    settle_logs(change, id);
    // On a halted chain no member may take over, and an election starts nothing.
    const bool hands_over =
        id == change.leader() && (!is_halted(change.cluster()) || change.context.has("--to"));
    const auto report = change.report(id);
    if (change.context.value("--to") == id)
        throw CommandError{"--to names the member to be drained", {}, exit_usage};
    const auto reason = change.context.has("--reason") ? change.context.value("--reason") : "maintenance";
    if (reason.size() > longest_pause_reason || reason != cluster_view::printable(reason))
        throw CommandError{"--reason is one line of at most " + std::to_string(longest_pause_reason) + " bytes",
                           {},
                           exit_usage};
    if (report.overridden) change.refuse(id + " is overridden", command_for("override off", id));
    if (const auto obstacle = needed_for_quorum(change.cluster(), id))
        change.refuse(obstacle->reason, obstacle->fix);
    if (hands_over) plan_transfer(change, change.context.value("--to"));
    const auto& member = change.session.member(id);
    const bool recorded =
        member.conductord ? is_drained_for(change, member) && !is_unsaved(member) : report.paused;
    if (!recorded || hands_over)
        change.step("pause " + id + ", and check that the others are still a majority",
                    [&change, &added, id, reason] {
                        record_drain(change, id, reason, added);
                        announce_drain(change, id);
                    });
    change.goal(id + " is drained and can be stopped." +
                (is_for_host(change) ? "" : " Afterwards: " + command_for("undrain", id)));
}

// The operator of a whole host does not know why each chain's member is paused. Returns whether it stays so.
bool plan_keeping_pause(Change& change, const std::string& id) {
    (void)change.report(id);
    const auto& member = change.session.member(id);
    const auto own = own_pause_of(member);
    // The `pause --all` of a customer has missed this member if its host was down. It would start that chain.
    if (!own && has_hold(member) && responding_voters_are_paused(change.cluster(), id)) {
        change.step("end the hold on " + id + ", and pause it as the other voters are", [&change, id] {
            pause_member(change, id);
            change.session.refresh();
            end_hold(change, id);
        });
        change.goal(id + " stays paused, because all other voters are paused.");
        return true;
    }
    if (!own) return false;
    if (has_hold(member))
        change.step("end the hold on " + id + ", and keep its own pause",
                    [&change, id] { end_hold(change, id); });
    change.goal(
        id + (own->drained ? " stays drained" : " stays paused") +
        (own->reason.empty() ? ", because its host's drain has not paused it." : ": " + own->reason + "."));
    return true;
}

void plan_undraining(Change& change) {
    const auto member = change.session.member(change.session.chosen_id());  // the reports are replaced
    const auto id = member.id;
    change.goal(id + " is in service.");
    if (member.starting()) (void)change.report(id);
    if (is_for_host(change) && plan_keeping_pause(change, id)) return;
    if (member.report && member.report->overridden)
        change.refuse(id + " is overridden", command_for("override off", id));
    if (member.report && !member.report->paused && !member.report->own_override.ended &&
        !unfit(change.cluster(), member) && missing_log(change.cluster(), member).empty())
        return;
    check_end_of_standby(change);
    check_resume(change, member);
    if (change.forced()) (void)change.report(id);
    if (!keeps_chain_stopped(change.cluster(), member)) plan_wait_until_fit(change, id);
    if (is_for_host(change))
        change.step("resume " + id, [&change, id] {
            end_hold(change, id);
            if (change.report(id).paused) change.goal(id + " stays paused, because it was paused meanwhile.");
        });
    else
        plan_resume(change, id);
    if (member.report && member.report->leader) plan_wait_for_blocks(change);
}

}  // namespace

int drain(const Context& context) {
    bool added = false;
    return add_hold(context, added);
}

int add_hold(const Context& context, bool& added) {
    return Change{context}.run([&](Change& change) { plan_draining(change, added); });
}

// The member was in service a moment ago, so the checks of an undrain could only keep it from that.
int take_hold_back(const Context& context) {
    return Change{context}.run([](Change& change) {
        const auto id = change.session.chosen_id();
        change.step("end the hold on " + id, [&change, id] { end_hold(change, id); });
    });
}

int undrain(const Context& context) {
    Change undraining{context};
    // The only known address may be that of the daemon which is just starting.
    undraining.settle([&] { return std::ranges::any_of(undraining.cluster().members, &Member::takes_calls); });
    // After a reboot the member may still be starting, and only its report says why it is paused.
    if (is_for_host(undraining) && !context.has("--dry-run"))
        undraining.settle(
            [&] {
                const auto* own = undraining.cluster().find(undraining.session.chosen_id());
                return own != nullptr && own->report;
            },
            context.duration("--wait"));
    return undraining.run(plan_undraining);
}

}  // namespace conductor::conductorctl
