// `transfer`, `pause` and `resume`.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

struct Selection {
    std::vector<std::string> responding;  ///< the leader first
    std::vector<std::string> silent;

    [[nodiscard]] std::string are(const std::string& state) const {
        return text::join(responding) + (responding.size() == 1 ? " is " : " are ") + state + ".";
    }
};

Selection select_members(Change& change) {
    auto ids = change.context.list("ID");
    const bool all = change.context.has("--all");
    if (all && !ids.empty()) throw CommandError{"give either ids or --all", {}, exit_usage};
    if (!all && ids.empty()) ids.push_back(change.session.chosen_id());
    for (const auto& id : ids) (void)change.report(id);
    if (all) change.await_starting_members();
    Selection out;
    for (const auto& member : change.cluster().members) {
        const bool in_cluster = member.listed || change.cluster().voters() == 0;
        if (all ? !in_cluster : std::ranges::count(ids, member.id) == 0) continue;
        auto& list = member.report && (!member.starting() || change.forced()) ? out.responding : out.silent;
        list.insert(member.report && member.report->leader ? list.begin() : list.end(), member.id);
    }
    return out;
}

// A dead member must neither hold up the others nor pass as a success.
void plan_failure_of_silent(Change& change, const Selection& selection) {
    if (selection.silent.empty()) return;
    const auto ids = text::join(selection.silent);
    change.independent_step("skip " + ids + " (no response)",
                            [ids] { throw CommandError{"no response from " + ids}; });
}

// After a resume, `bootstrap` would take such a member for an operator's nonvoter.
bool awaits_promotion(const Member& member) {
    return member.listed && !member.voter && is_joining(member);
}

void plan_pausing(Change& change) {
    auto selection = select_members(change);
    change.goal(selection.are("paused"));
    std::ranges::reverse(selection.responding);
    for (const auto& id : selection.responding) {
        const auto report = change.report(id);
        const bool takes_over = bootstrap_would_resume(change.session.member(id));
        if (!needs_pause(change.session.member(id)) && !takes_over) continue;
        change.independent_step("pause " + id, [&change, id, takes_over] {
            if (takes_over) take_pause_over(change, id);
            pause_member(change, id);
            if (const auto unsaved = unsaved_pause(change, id))
                throw CommandError{unsaved->reason, unsaved->fix};
        });
        if (report.leader)
            change.note("While the leader is paused, a failure of its sequencer causes no failover.");
    }
    plan_failure_of_silent(change, selection);
}

// Such a member must not hold up the resume of the others.
void leave_to_bootstrap(Change& change, Selection& selection) {
    for (const auto& member : change.cluster().members) {
        if (!awaits_promotion(member) || std::erase(selection.responding, member.id) == 0) continue;
        change.note(member.id + " is resumed when it has joined: " +
                    change.context.ready_to_paste("conductorctl bootstrap"));
        if (!bootstrap_would_resume(member))
            change.independent_step("let bootstrap resume " + member.id,
                                    [&change, id = member.id] { mark_as_joining(change, id, false); });
    }
}

// The host of such a member may reboot at any moment.
void leave_to_hosts(Change& change, Selection& selection) {
    for (const auto& member : change.cluster().members) {
        if (!has_hold(member) || is_held_by_guess(member) || std::erase(selection.responding, member.id) == 0)
            continue;
        change.note(member.id + " stays drained until its host is undrained.");
        if (own_pause_of(member))
            change.independent_step("end the pause of " + member.id + " beneath its hold",
                                    [&change, id = member.id] { end_own_pause(change, id); });
    }
}

void plan_resuming(Change& change) {
    auto selection = select_members(change);
    if (change.context.has("--all")) leave_to_bootstrap(change, selection);
    if (change.context.has("--all")) leave_to_hosts(change, selection);
    bool leader_resumed = false;
    for (const auto& id : selection.responding) {
        // Only a resume ends the record of an override, also on a member that was never paused.
        if (!change.report(id).paused && !change.report(id).own_override.ended) continue;
        check_end_of_standby(change);
        check_resume(change, change.session.member(id));
        if (const auto advice = before_resume(change.session.member(id)); !advice.empty()) change.note(advice);
        if (const auto report = change.report(id); report.leader && report.sequencing == true &&
                                                   report.health == Health::unhealthy &&
                                                   cluster_view::stops_if_unhealthy(report)) {
            const auto* next = best_successor(change.cluster(), id);
            if (next == nullptr || unfit(change.cluster(), *next))
                change.refuse("the leader " + id +
                                  " is unhealthy and would stop its sequencer, and no voter can take over",
                              "conductorctl health");
        }
        change.independent_step("resume " + id, [&change, id] { resume_member(change, id); });
        leader_resumed = leader_resumed || change.report(id).leader;
    }
    plan_failure_of_silent(change, selection);
    if (leader_resumed && active_sequencers(change.cluster()).empty()) plan_wait_for_blocks(change);
    change.goal(selection.responding.empty() ? "No member is resumed." : selection.are("resumed"));
}

void note_higher_priority(Change& change, const std::string& target) {
    const Member* preferred = nullptr;
    auto highest = change.report(target).rank.priority;
    for (const auto& member : change.cluster().members) {
        if (!member.voter || !member.report || member.report->paused || member.is_witness() ||
            member.report->rank.priority <= highest)
            continue;
        preferred = &member;
        highest = member.report->rank.priority;
    }
    if (preferred != nullptr)
        change.note(preferred->id +
                    " has a higher priority, and gets leadership once it has been ready for 30 s. " +
                    "To prevent that: " + change.context.ready_to_paste(command_for("drain", preferred->id)));
}

}  // namespace

// In a cluster that stands by, only the pauses keep a sequencer from starting, because any member may be
// elected. The leader's own check is not enough: op-conductor has none, and it misses slow chains.
void check_end_of_standby(Change& change) {
    const auto& cluster = change.cluster();
    const auto* leader = cluster.leader();
    const bool may_start = leader != nullptr ? leader->report->paused : cluster.electors() >= cluster.quorum();
    if (!may_start || !active_sequencers(cluster).empty()) return;
    check_override_blocks(change);
    check_no_outside_sequencer(change);
}

void check_resume(Change& change, const Member& member) {
    if (awaits_promotion(member))
        change.refuse("bootstrap has not finished adding " + member.id, "conductorctl bootstrap");
    if (change.cluster().leaders().size() > 1)
        change.refuse("several members report that they lead, and each would start its sequencer",
                      "conductorctl status");
    if (member.report && member.report->overridden && member.report->sequencing == true &&
        !member.report->leader)
        change.refuse(member.id + " produces blocks under an override, and its conductor would stop them",
                      command_for("override off", member.id));
}

// A transfer would leave that block unpublished. The leader itself notices that only after two seconds, and
// ends its own wait after eight.
void await_only_copy(Change& change, const std::string& id) {
    const auto has_only_copy = [&] {
        const auto* leader = change.cluster().leader();
        if (leader == nullptr || leader->id != id) return false;
        const auto& own = *leader->report;
        const auto has_it = [&](const Member& member) {
            return member.report && member.report->head &&
                   member.report->head->number >= own.stored_head->number;
        };
        const bool engine_away = leader->conductord && own.sequencing == true && !own.head && own.stored_head;
        return own.spares_only_copy || (engine_away && std::ranges::none_of(change.cluster().members, has_it));
    };
    if (!has_only_copy()) return;
    if (change.forced() || change.context.has("--dry-run"))
        return change.note("A transfer now leaves the newest block unpublished, because no other node has it.");
    change.note("The command has waited for the engine of " + id +
                ", because no other node had its newest block.");
    change.settle([&] { return !has_only_copy(); }, std::chrono::seconds{10});
}

// A new leader knows no lag yet, and that of a distant member varies.
void settle_logs(Change& change, const std::string& leaving) {
    change.settle([&] {
        return change.forced() || std::ranges::all_of(change.cluster().members, [&](const Member& member) {
                   return member.id == leaving || !member.voter ||
                          missing_log(change.cluster(), member).empty();
               });
    });
}

void plan_wait_until_fit(Change& change, const std::string& id) {
    if (change.forced()) return;
    change.step("wait until " + id + " is healthy and has the newest blocks", [&change, id] {
        change.wait([&]() -> std::string {
            const auto& member = change.session.member(id);
            if (const auto obstacle = unfit(change.cluster(), member)) return obstacle->reason;
            if (auto missing = missing_log(change.cluster(), member); !missing.empty()) return missing;
            // After a restart, the health checks can pass before the conductor has learned the node's state.
            return node_is_silent(member) ? "the node of " + id + " has not said whether it sequences" : "";
        });
        // On a thin link even the tolerated lag takes longer than a transfer to this member may.
        change.settle([&] { return change.cluster().raft_contact(change.session.member(id)).lag <= 1U; },
                      std::chrono::seconds{10});
    });
}

void plan_wait_for_blocks(Change& change, const std::string& id) {
    change.step("wait for the next block", [&change, id] {
        std::optional<std::uint64_t> first;
        change.wait([&]() -> std::string {
            const auto* member = id.empty() ? change.cluster().leader() : change.cluster().find(id);
            if (member == nullptr || !member->report)
                return id.empty() ? "the cluster has no leader" : id + " does not respond";
            const auto& report = *member->report;
            // An op-conductor without its proxy tells nothing about its node.
            if (!member->conductord && !report.head)
                return report.health == Health::healthy ? "" : member->id + " is unhealthy";
            if (report.sequencing != true || !report.head)
                return member->id + " does not sequence" +
                       (report.start.error.empty() ? "" : ": " + report.start.error);
            const auto newest =
                member->conductord && !cluster_view::builds_unstored(report) ? report.stored_head : report.head;
            const auto number = newest ? newest->number : 0;
            first = std::min(first.value_or(number), number);  // a reorganisation lowers it
            return number > *first ? "" : member->id + " has produced no new block";
        });
        // After a standstill the health checks need another round.
        change.settle([&] {
            return active_sequencers(change.cluster()).size() <= 1 &&
                   std::ranges::none_of(change.cluster().members, [](const Member& member) {
                       return member.report && member.report->health == Health::stalled;
                   });
        });
    });
}

void transfer_leadership(Change& change, const std::string& target) {
    const auto from = change.leader();
    if (from == target) return;
    // The leader refuses commits while it waits for the target's log, and gives up after an election timeout.
    // On a thin link, even the few entries that `status` tolerates take longer.
    const auto has_log = [&] {
        return change.cluster().raft_contact(change.session.member(target)).lag.value_or(0) == 0;
    };
    change.settle(has_log, std::chrono::seconds{2});
    if (const auto* leader = change.cluster().leader(); leader != nullptr && leader->id == target) return;
    const auto params = params_of(target, change.session.member(target).address);
    const bool was_drained = is_drained(change.session.member(target));
    try {
        change.session.command(from, "conductor_transferLeaderToServer", params);
    } catch (const CommandError& error) {
        const auto refusal = cluster_view::read_error(error.what());
        if (refusal.lost_race)
            throw CommandError{"another transfer or an election came first (" + std::string{error.what()} + ")",
                               "conductorctl log"};
        // A paused target declines once (docs/design/raft.md#declining-a-transfer). A target that was too slow
        // has got its missing entries meanwhile, because the leader took no new ones.
        if (!refusal.target_declined && !refusal.transfer_timed_out) throw;
        change.session.refresh();
        if (!was_drained && is_drained(change.session.member(target)))
            throw CommandError{"another operator has drained " + target + " meanwhile", "conductorctl status"};
        change.session.command(from, "conductor_transferLeaderToServer", params);
    }
    const auto term = change.report(from).term;
    change.wait([&]() -> std::string {
        const auto* leader = change.cluster().leader();
        if (leader == nullptr && !change.session.member(target).report &&
            change.report(from).leader_id == target)
            return {};
        if (leader == nullptr || (leader->id == from && change.report(from).term == term))
            return target + " does not lead yet";
        if (leader->id != target)
            throw CommandError{leader->id + " leads instead of " + target, "conductorctl log"};
        return {};
    });
}

std::string plan_transfer(Change& change, std::string target) {
    const auto from = change.leader();
    const bool named = !target.empty();
    const auto* next = named ? &change.session.member(target) : best_successor(change.cluster(), from);
    if (next == nullptr)
        throw CommandError{from + " is the only voter" + (change.cluster().voters() > 1 ? " with a node" : ""),
                           "conductorctl member add ID RAFT_ADDRESS"};
    target = next->id;
    if (target == from) return target;
    const auto obstacle = cannot_lead(change.cluster(), *next);
    if (obstacle && (!next->voter || next->is_witness()))
        throw CommandError{"refused: " + obstacle->reason, obstacle->fix};
    if (obstacle) change.refuse((named ? "" : "no voter can take over: ") + obstacle->reason, obstacle->fix);
    // A node that does not respond cannot be stopped, but without leadership it gets no block committed.
    const auto report = change.report(from);
    const bool harmless = report.sequencing == false || (node_is_silent(change.session.member(from)) &&
                                                         !report.overridden && !report.own_override.ended);
    if (report.paused && !harmless)
        change.refuse("the leader " + from + " is paused and would not stop its sequencer",
                      fix_for_pause(change.session.member(from)));
    check_end_of_standby(change);
    change.step("transfer leadership from " + from + " to " + target,
                [&change, target] { transfer_leadership(change, target); });
    if (!obstacle) plan_wait_for_blocks(change, target);
    return target;
}

int transfer(const Context& context) {
    std::string awaited;
    return Change{context}.run([&](Change& change) {
        if (awaited.empty()) awaited = change.leader();
        await_only_copy(change, awaited);
        // A failover meanwhile has done what the operator wanted.
        if (const auto leader = change.leader(); leader != awaited && !change.context.has("--to"))
            return change.goal(leader + " leads.");
        const auto target = plan_transfer(change, change.context.value("--to"));
        if (change.session.member(target).takes_calls()) note_higher_priority(change, target);
        change.goal(target + " leads.");
    });
}

int pause_members(const Context& context) {
    return Change{context}.run(plan_pausing);
}

int resume_members(const Context& context) {
    return Change{context}.run(plan_resuming);
}

}  // namespace conductor::conductorctl
