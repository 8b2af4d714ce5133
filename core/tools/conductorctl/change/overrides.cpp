// Commands that set a safety rule aside: `override on`, `override off` and `waive-peer-check`.
#include <algorithm>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

/// By this reason a repeated `override on` recognises its own pause.
constexpr const char* override_pause{"override on"};

/// The leader that any member follows, even if the tool cannot reach it.
std::string followed_leader(const Cluster& cluster) {
    for (const auto& member : cluster.members)
        if (member.report && !member.report->leader_id.empty()) return member.report->leader_id;
    return {};
}

// A host that refuses connections runs no conductor. Any other silence may be a broken network.
void check_others_are_down(Change& change) {
    std::vector<const Member*> silent;
    std::vector<std::string> addresses, unproved;
    for (const auto& other : change.cluster().members) {
        if (!other.listed || other.report) continue;
        // It responds, so no word of the operator makes it fenced.
        if (other.locked())
            change.refuse(
                other.id +
                    " runs and may still produce blocks, so an override could fork the chain: " + other.error,
                other.unlock);
        silent.push_back(&other);
        addresses.push_back(other.address);
        change.note("The override can fork the chain. Make sure that the sequencer of " + other.id +
                    " is down.");
    }
    if (change.context.has("--i-fenced-the-others")) return;
    const auto errors = change.session.dial_all(addresses);
    for (std::size_t i = 0; i < silent.size(); ++i)
        if (errors[i] != dial_refused || silent[i]->cause == cluster_view::NoReport::timed_out)
            unproved.push_back(silent[i]->id);
    if (!unproved.empty())
        change.refuse(text::join(unproved, " and ") +
                          " may only be cut off from this host and still produce blocks, so an override could "
                          "fork the chain",
                      "Check from another host. If their conductors and nodes are down for certain, repeat the "
                      "command with --i-fenced-the-others.");
}

void check_override_is_needed(Change& change, const std::string& id) {
    const auto has_majority = [&] { return change.cluster().electors() >= change.cluster().quorum(); };
    if (!change.session.member(id).listed && change.cluster().voters() > 0)
        change.refuse(id + " is not a member, so no leader would wait for its override",
                      "conductorctl members");
    // A survivor notices the loss after up to two heartbeat timeouts, and operators set those as high as 5 s.
    change.settle([&] { return has_majority() || followed_leader(change.cluster()).empty(); },
                  std::chrono::seconds{12});
    // A leader may appear during the watch, and arriving blocks must not lead to the advice to fence.
    if (followed_leader(change.cluster()).empty() && !has_majority()) check_no_outside_sequencer(change);
    // Half an override, which an interrupted command has left, keeps every leader from starting.
    const auto fix = [&](std::string usual) {
        return change.report(id).overridden ? command_for("override off", id) : std::move(usual);
    };
    if (const auto leader = followed_leader(change.cluster()); !leader.empty()) {
        change.refuse("the cluster has the leader " + leader + ", and an override could fork the chain",
                      fix(leader == id ? "conductorctl status" : command_for("transfer --to", id)));
    } else if (has_majority()) {
        change.refuse("a majority of the voters responds and may elect a leader", fix("conductorctl status"));
    }
    for (const auto& other : change.cluster().members) {
        if (!other.report) continue;
        if (other.id != id && other.report->overridden)
            change.refuse(other.id + " is overridden already", command_for("override off", other.id));
        for (const auto& held : other.report->held_overrides)
            if (const auto* member = change.cluster().find(held);
                member != nullptr && !member->report && !change.context.has("--i-fenced-the-others"))
                change.refuse(
                    held + " was overridden, and its node may still produce blocks",
                    "If that node is down for certain, repeat the command with --i-fenced-the-others.");
    }
    check_others_are_down(change);
    if (const auto& member = change.session.member(id); member.listed && !member.voter)
        change.note(
            id +
            " is a nonvoter and cannot lead. Its blocks must reach a voter's node before the override ends.");
}

// A node that is found sequencing has passed no check of a start. If it has come back without its last blocks,
// only its failing commits keep it from publishing their numbers again, and the override ends that.
void check_active_node_has_the_log(Change& change, const std::string& id) {
    const auto contradicts = [&] {
        const auto report = change.report(id);
        if (report.sequencing != true) return false;
        return report.offers_rival || std::ranges::any_of(change.cluster().members, [&](const Member& other) {
                   return report.head && other.report && other.report->stored_head &&
                          other.report->stored_head->number > report.head->number;
               });
    };
    change.settle([&] { return !contradicts(); });
    if (contradicts())
        change.refuse(
            "the sequencer of " + id +
                " builds blocks that conflict with replicated ones, and an override would publish them",
            "Stop it, so that its node catches up, then repeat this command: " +
                command_for("sequencer stop", id));
}

/// An override without blocks only keeps a returning leader from starting. Throws `error`, with what was
/// undone.
[[noreturn]] void undo_override(Change& change, const std::string& id, bool resume, const CommandError& error) {
    const std::string cause = error.what();
    try {
        change.session.command(id, "conductor_overrideLeader", params_of(false));
    } catch (const CommandError& failed) {
        throw CommandError{cause + "; the override could not be undone: " + failed.what(),
                           command_for("override off", id)};
    }
    try {
        if (resume) change.session.command(id, "conductor_resume");
    } catch (const CommandError& failed) {
        throw CommandError{cause + "; the override was undone, but " + id + " stays paused: " + failed.what(),
                           "Restart " + change.cluster().node_name({id}) + " on " + id +
                               ", then: " + command_for("undrain", id)};
    }
    throw CommandError{cause + "; the earlier steps were undone", error.fix};
}

// An older conductor cannot tell. Its node then refuses the step, and the earlier ones are undone.
void check_node_may_be_overridden(Change& change, const std::string& id) {
    const auto& member = change.session.member(id);
    const auto* instead = "Start the missing conductors. If they are gone for good: conductorctl recover";
    if (member.override_is_futile())
        throw CommandError{"refused: " + member.node_name() + " on " + id +
                               " needs a majority for each block, also under an override",
                           instead};
    if (member.node_name() == "op-node" || !member.takes_calls()) return;
    const auto possible = change.session.call(change.session.contact(id).conductor, "conductor_callNode",
                                              params_of("may_override"));
    if (possible && json::View::parse(*possible).boolean() == false)
        throw CommandError{"refused: the driver of " + id + " lacks the function override_conductor", instead};
}

void override_node(Change& change, const std::string& id) {
    const auto response = change.session.call_node(id, "admin_overrideLeader");
    if (!response)
        throw CommandError{
            change.cluster().node_name({id}) + " of " + id + ": " + response.error().message,
            "Run the command on the host of " + id + ", or give its node_rpc_url with --cluster FILE."};
}

void await_overridden_block(Change& change, const std::string& id) {
    std::optional<std::uint64_t> first;
    const auto moved = [&](const Report& report) {
        if (!report.overridden || report.override_ending) return true;  // its time is over
        if (!report.head) return false;
        if (!first) first = report.head->number;
        return report.head->number > *first;
    };
    try {
        change.wait(id, moved, "has produced no new block");
    } catch (const CommandError& error) {
        throw CommandError{error.what(),
                           "Look at the node's log. If the node commits its blocks even when it is "
                           "overridden, it needs a majority or: conductorctl recover"};
    }
    // After a standstill the health checks need another round.
    change.settle([&] {
        const auto& report = change.session.member(id).report;
        return !report || !report->overridden || report->health != "stalled";
    });
}

void plan_override_on(Change& change) {
    const auto id = change.session.chosen_id();
    if (change.cluster().electors() < change.cluster().quorum()) await_node(change, id);
    const auto report = change.report(id);
    if (report.witness)
        throw CommandError{"refused: " + id + " is a witness, and has no node", "conductorctl status"};
    check_node_may_be_overridden(change, id);
    auto params = params_of(true);
    std::string period;
    if (change.context.has("--for")) {
        if (!change.session.member(id).conductord)
            throw CommandError{id + " runs op-conductor, whose override cannot expire", "Leave out --for."};
        const auto seconds = std::chrono::ceil<std::chrono::seconds>(change.context.duration("--for"));
        params = params_of(true, seconds.count());
        period = " for " + go_duration(seconds);
    } else if (report.override_until_ms && !report.override_ending) {
        period = " until " + cluster_view::utc_text(*report.override_until_ms) + " UTC";
    }
    if (report.override_ending)
        throw CommandError{
            "refused: the override of " + id + " is ending, and its node has not confirmed the stop",
            "Restart " + change.cluster().node_name({id}) + " on " + id + ", then repeat this command."};
    change.goal(id + " produces blocks on its own" + period +
                ". When a majority is back: " + command_for("override off", id));
    const bool running = report.overridden && report.paused && report.sequencing == true;
    if (!running) {
        check_override_is_needed(change, id);
        check_active_node_has_the_log(change, id);
        check_start(change, id);
    }
    require_node(change, id);
    if (!report.paused)
        change.step("pause " + id, [&change, id] {
            try {
                change.session.command(id, "conductor_pause",
                                       params_of(json::Object{}.add("reason", override_pause)));
            } catch (const CommandError&) {
                change.session.command(id,
                                       "conductor_pause");  // op-conductor and conductord 0.1 take no reason
            }
        });
    change.step("override leadership on the conductor of " + id + period,
                [&change, id, params] { change.session.command(id, "conductor_overrideLeader", params); });
    // Next to a leader that has come back, only the period may change.
    if (running && !followed_leader(change.cluster()).empty()) return;

    const bool own_pause = !report.paused || (report.pause && report.pause->reason == override_pause);
    const auto step = [&](const std::string& text, void (*action)(Change&, const std::string&), bool undo) {
        change.step(text, [&change, id, action, undo, own_pause] {
            try {
                action(change, id);
            } catch (const CommandError& error) {
                if (!undo) throw;
                undo_override(change, id, own_pause, error);
            }
        });
    };
    // A failed call is no reason to stop a sequencer that runs.
    step("override leadership on the node of " + id, override_node, !running);
    step("start the sequencer of " + id, start_sequencer, !running);
    step("wait for the next block", await_overridden_block, true);
}

std::string overridden_member(const Change& change) {
    if (change.context.has("ID")) return change.context.value("ID");
    std::vector<std::string> ids;
    std::string ended, silent;
    for (const auto& member : change.cluster().members) {
        if (!member.report) continue;
        if (member.report->overridden) ids.push_back(member.id);
        if (member.report->override_ended && member.report->paused) ended = member.id;
        for (const auto& held : member.report->held_overrides)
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
    const auto has_majority = [&] { return change.cluster().electors() >= change.cluster().quorum(); };
    const auto can_continue = [&] {
        return candidate() != nullptr && !cannot_lead(change.cluster(), *candidate());
    };
    // The other members may have started a moment ago.
    change.settle([&] { return candidate() == nullptr || can_continue() || (!producing && !has_majority()); });
    if (const auto hindrance = why_override_must_last(change.cluster(), change.session.member(id));
        hindrance && producing && has_majority())
        change.refuse("the chain would stop: " + hindrance->reason,
                      to_text(hindrance->advice, change.cluster().node_name({id})));
    const auto* next = candidate();
    if (has_majority() && can_continue()) {
        const auto preferred = next->id;  // a copy, because the reports are replaced
        return successor_on_the_chain(change, id, preferred, producing);
    }
    if (!producing) return {};
    if (next == nullptr) {
        change.refuse("no other voter can continue the chain", "Restart " + change.cluster().node_name({id}) +
                                                                   " on " + id + ", then repeat this command.");
    } else if (!has_majority()) {
        change.refuse("the majority is still missing, so the chain would stop",
                      "Start the missing conductors. If they are gone for good: conductorctl recover");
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
        report.branch == cluster_view::Branch::forked || (report.overridden && report.sequencing == true);
    return diverged && !others.empty() ? others.front() : "";
}

void plan_override_off(Change& change) {
    const auto id = overridden_member(change);
    if (id.empty()) return change.goal("no responding member is overridden.");
    const auto report = fresh_report(change, id);
    const bool ordinary_leader = report.leader && !report.paused && !report.publishes_unstored;
    const auto rival = rival_sequencer(change.cluster(), id, report);
    std::string goal = id + " is not overridden.";
    if (report.overridden ? !ordinary_leader : report.override_ended && report.paused)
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
                text::join(report.awaited_peers, " or ") + ". Make sure that none does.");
    check_start(change, id);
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
            return change.report(id).held_overrides.empty();
        });
    });
    if (!report.paused) plan_wait_for_blocks(change);
    change.goal(id + " no longer waits for the other voters.");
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
    return Change{context}.run(plan_waiver);
}

}  // namespace conductor::conductorctl
