// Commands that set a safety rule aside: `override on`, `override off` and `waive-peer-check`.
#include <algorithm>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

/// The leader that any member follows, even if the tool cannot reach it.
std::string followed_leader(const Cluster& cluster) {
    for (const auto& member : cluster.members)
        if (member.report && !member.report->leader_id.empty()) return member.report->leader_id;
    return {};
}

void check_override_is_needed(Change& change, const std::string& id) {
    const auto has_majority = [&] { return change.cluster().responding_voters() >= change.cluster().quorum(); };
    // A survivor needs an election timeout to notice the loss.
    change.settle([&] { return has_majority() || followed_leader(change.cluster()).empty(); });
    if (const auto leader = followed_leader(change.cluster()); !leader.empty()) {
        change.refuse("the cluster has the leader " + leader + ", and an override could fork the chain",
                      leader == id ? "conductorctl status" : command_for("transfer --to", id));
    } else if (has_majority()) {
        change.refuse("a majority of the voters responds and may elect a leader", "conductorctl status");
    }
    for (const auto& other : change.cluster().members) {
        if (other.id != id && other.report && other.report->overridden)
            change.refuse(other.id + " is overridden already", command_for("override off", other.id));
        if (other.listed && !other.report)
            change.note("Make sure that the sequencer of " + other.id + " is down.");
    }
}

void plan_override_on(Change& change) {
    const auto id = change.session.chosen_id();
    const auto report = change.report(id);
    auto params = params_of(true);
    std::string period;
    if (change.context.has("--for")) {
        if (!change.session.member(id).conductord)
            throw CommandError{id + " runs op-conductor, whose override cannot expire", "Leave out --for."};
        const auto seconds = std::chrono::ceil<std::chrono::seconds>(change.context.duration("--for"));
        params = params_of(true, seconds.count());
        period = " for " + go_duration(seconds);
    }
    change.goal(id + " produces blocks on its own" + period +
                ". When a majority is back: " + command_for("override off", id));
    const bool running = report.overridden && report.paused && report.sequencing == true;
    if (!running) {
        check_override_is_needed(change, id);
        check_start(change, id);
    }
    if (!report.paused) plan_pause(change, id);
    change.step("override leadership on the conductor of " + id + period,
                [&change, id, params] { change.session.command(id, "conductor_overrideLeader", params); });
    // Next to a leader that has come back, only the period may change.
    if (running && !followed_leader(change.cluster()).empty()) return;
    change.step("override leadership on the op-node of " + id, [&change, id, report] {
        const auto response = change.session.call_node(id, "admin_overrideLeader");
        if (response) return;
        // Half an override keeps every leader from starting its sequencer.
        if (!report.overridden) change.session.command(id, "conductor_overrideLeader", params_of(false));
        if (!report.paused) (void)change.session.call(change.session.contact(id).conductor, "conductor_resume");
        throw CommandError{
            "op-node of " + id + ": " + response.error().message + "; the earlier steps were undone",
            "Run the command on the host of " + id + ", or give its node_rpc_url with --cluster FILE."};
    });
    plan_start_sequencer(change, id);
    plan_wait_for_blocks(change, id);
}

std::string overridden_member(const Change& change) {
    if (change.context.has("ID")) return change.context.value("ID");
    std::vector<std::string> ids;
    for (const auto& member : change.cluster().members)
        if (member.report && member.report->overridden) ids.push_back(member.id);
    if (ids.size() > 1)
        throw CommandError{"several members are overridden: " + text::join(ids), "conductorctl override off ID",
                           exit_usage};
    return ids.empty() ? "" : ids.front();
}

/// The member that continues the chain after the override of `id`. Empty if there is none and `--force` is set.
std::string override_successor(Change& change, const std::string& id) {
    const auto candidate = [&] {
        const auto* leader = change.cluster().leader();
        return leader != nullptr && !cannot_lead(change.cluster(), *leader)
                   ? leader
                   : best_successor(change.cluster(), id);
    };
    // The other members may have started a moment ago.
    change.settle([&] { return candidate() == nullptr || !cannot_lead(change.cluster(), *candidate()); });
    const auto* next = candidate();
    if (next == nullptr) {
        change.refuse("no other voter can continue the chain",
                      "Restart op-node on " + id + ", then repeat this command.");
    } else if (change.cluster().responding_voters() < change.cluster().quorum()) {
        change.refuse("the majority is still missing, so the chain would stop",
                      "Start the missing conductors. If they are gone for good: conductorctl recover");
    } else if (const auto obstacle = cannot_lead(change.cluster(), *next)) {
        change.refuse("no voter can continue the chain: " + obstacle->reason, obstacle->fix);
    } else {
        return next->id;
    }
    return {};
}

void plan_continuation(Change& change, const std::string& next) {
    const bool by_hand = !change.session.member(next).conductord;
    change.step("make sure that a fit member leads", [&change, next, by_hand] {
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

void plan_override_off(Change& change) {
    const auto id = overridden_member(change);
    if (id.empty()) return change.goal("no responding member is overridden.");
    const auto report = fresh_report(change, id);
    change.goal(id + " is not overridden.");
    if (!report.overridden) return;
    const bool ordinary_leader = report.leader && !report.paused && !report.publishes_unstored;
    std::string next;
    if (report.sequencing != false && !ordinary_leader) {
        next = override_successor(change, id);
        if (!report.paused) plan_pause(change, id);
        plan_stop_sequencer(change, id, next);
    }
    change.step("end the override on the conductor of " + id, [&change, id] {
        change.session.command(id, "conductor_overrideLeader", params_of(false));
        change.wait(id, [](const Report& after) { return !after.overridden; }, "is still overridden");
    });
    if (!next.empty()) plan_continuation(change, next);
    if (!ordinary_leader)
        change.goal("the override has ended. op-node on " + id +
                    " keeps its own until it restarts. After that restart: " + command_for("undrain", id));
}

}  // namespace

int override_on(const Context& context) {
    // Other options read a bare number as seconds. Here a mistaken unit would stop the chain early.
    if (context.has("--for") && text::is_digit(context.value("--for").back()))
        throw CommandError{"--for needs a unit, as in 30m or 1h", {}, exit_usage};
    return Change{context}.run(plan_override_on);
}

int override_off(const Context& context) {
    return Change{context}.run(plan_override_off);
}

int waive_peer_check(const Context& context) {
    return Change{context}.run([](Change& change) {
        const auto id = change.leader();
        if (change.report(id).sequencing == true) return change.goal(id + " sequences.");
        check_start(change, id);
        change.step("let " + id + " start without the missing reports",
                    [&change, id] { change.session.command(id, "conductor_waivePeerCheck"); });
        if (!change.report(id).paused) plan_wait_for_blocks(change);
        change.goal(id + " no longer waits for the other voters.");
    });
}

}  // namespace conductor::conductorctl
