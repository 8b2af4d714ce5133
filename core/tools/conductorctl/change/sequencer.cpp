// `sequencer start`, `stop` and `move`: control of the node by hand, while the conductors are paused.
#include <algorithm>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/member_query.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::int64_t invalid_params_code = -32602;

void check_node_response(const Change& change, const std::string& id, const Response& response) {
    if (response) return;
    const auto node = change.cluster().node_name({id});
    throw CommandError{node + " of " + id + ": " + response.error().message,
                       is_unknown_method(response) && node == "op-node"
                           ? "Set OP_NODE_RPC_ENABLE_ADMIN=true on it."
                           : command_for("health", id)};
}

/// Why the node may still be starting; empty after a success. Throws if no wait can help.
std::string passing_error(const Change& change, const std::string& id, const Response& response) {
    if (response) return {};
    if (is_unknown_method(response) || response.error().data == json::quote("declined") ||
        cluster_view::is_lockout(response.error()))
        check_node_response(change, id, response);
    return change.cluster().node_name({id}) + " of " + id + ": " + response.error().message;
}

// No flag skips this, because the risk would be another chain's.
void check_own_chain(const Change& change, const std::string& id) {
    if (const auto& member = change.session.member(id); change.cluster().on_other_chain(member))
        throw CommandError{"refused: " + other_chain_of(member), to_text(advice_for_other_chain(member))};
}

Response send_stop(Change& change, const std::string& id) {
    // A member reports a foreign sequencer as active only if it has started or overridden that one.
    if (const auto& member = change.session.member(id);
        !member.listed || !member.report || member.report->sequencing != true)
        check_own_chain(change, id);
    auto stopped = change.session.call_node(id, "admin_stopSequencer");
    if (stopped || cluster_view::read_error(stopped.error().message).already_stopped) return stopped;
    // A node that cannot stop, as behind a signer that hangs, passes its health checks.
    throw CommandError{passing_error(change, id, stopped), "Restart " + change.cluster().node_name({id}) +
                                                               " on " + id + " with its sequencer stopped."};
}

// A report can be a second old, so the node itself is asked.
std::string head_hash(Change& change, const std::string& id) {
    const auto status = change.session.call_node(id, "optimism_syncStatus");
    check_node_response(change, id, status);
    const auto hash = json::View::parse(*status)["unsafe_l2"]["hash"].string();
    if (!hash) throw CommandError{"the node of " + id + " reports no unsafe head", command_for("health", id)};
    return *hash;
}

// The plan's checks are as old as the waits since then, and a start that they no longer allow forks the chain.
std::string why_not_start(Change& change, const std::string& id) {
    const auto gets_blocks = [](const Member& member) {
        return member.report && member.report->receives_blocks;
    };
    if (std::ranges::any_of(change.cluster().members, gets_blocks)) change.nodes_watched = false;
    check_no_outside_sequencer(change);
    for (const auto& other : change.cluster().members) {
        if (other.id == id || !other.report) continue;
        if (other.report->overridden) return other.id + " is overridden";
        if (other.report->sequencing != true) continue;
        // The report may be older than this command's own stop.
        const auto active = change.session.call_node(other.id, "admin_sequencerActive");
        if (!active || *active != "false") return "the sequencer of " + other.id + " is active";
    }
    if (change.report(id).sequencing == true) return {};
    return stale_head(change.cluster(), change.session.member(id)).value_or(Obstacle{}).reason;
}

/// Returns why the sequencer has not started. Its node must be at block `least` or above.
std::string try_start(Change& change, const std::string& id, std::uint64_t least, int& failures) {
    const auto status = change.session.call_node(id, "optimism_syncStatus");
    if (!status) return passing_error(change, id, status);
    const auto head = json::View::parse(*status)["unsafe_l2"];
    const auto hash = head["hash"].string();
    if (!hash || head["number"].u64().value_or(least) < least)
        return "the node of " + id + " has not found its head yet";
    auto started = change.session.call_node(id, "admin_startSequencer", *hash);
    // Only a node that is called past a driver rejects the hash: that of op-conductor.
    if (!started && started.error().code == invalid_params_code)
        started = change.session.call_node(id, "admin_startSequencer");
    if (!started && cluster_view::read_error(started.error().message).already_started) return {};
    // A single start may only have been slow, and a node refuses every start until it has found its head.
    if (!started && cluster_view::names_a_block(*hash) && ++failures > 1) change.fails_to_start = id;
    return passing_error(change, id, started);
}

enum class HeadWanted : std::uint8_t { any, newest };

std::string missing_head(Change& change, const std::string& id, HeadWanted wanted) {
    const auto& member = change.session.member(id);
    if (!member.report || member.is_witness() || (!member.conductord && !change.session.contact(id).node))
        return {};
    const auto report = *member.report;
    const auto status = change.session.call_node(id, "optimism_syncStatus");
    const auto obstacle = report.node_blocker.text.empty() ? "" : ": " + report.node_blocker.text;
    if (!status) return passing_error(change, id, status) + obstacle;
    // While it searches, a node shows a hash of zeros, or an older block than its engine has.
    const auto head = json::View::parse(*status)["unsafe_l2"];
    const bool found = cluster_view::names_a_block(head["hash"].string().value_or(""));
    if (found && wanted == HeadWanted::any) return {};
    if (found && !report.head) return "the conductor of " + id + " cannot read the newest block of its node";
    if (found && head["number"].u64().value_or(UINT64_MAX) >= report.head->number) return {};
    const auto lacks =
        found ? ", and lacks " + numbers_text(*head["number"].u64() + 1, report.head->number) + " of its engine"
              : "";
    return "the node of " + id + " has not found its head yet" + lacks + obstacle;
}

void check_all_paused(Change& change) {
    std::vector<std::string> ids;
    for (const auto& member : change.cluster().members)
        if (member.voter && member.report && !member.report->paused && !member.is_witness())
            ids.push_back(member.id);
    if (!ids.empty())
        change.refuse("a conductor that is not paused would undo this: " + text::join(ids),
                      "conductorctl pause --all");
}

// A paused member that is elected passes leadership on while it believes that another one is not paused.
void wait_until_pauses_are_known(Change& change, const std::string& id) {
    change.settle([&] {
        const auto peers = change.session.call(change.session.contact(id).conductor, "conductor_peers");
        return !peers || std::ranges::none_of(json::View::parse(*peers).elements(), [](const json::View& peer) {
            return peer["paused"].boolean() == false && peer["witness"].boolean() != true;
        });
    });
}

// An interrupted command may have left an election behind.
std::string settled_leader(Change& change) {
    change.settle([&] {
        return change.cluster().leader() != nullptr || change.cluster().electors() < change.cluster().quorum();
    });
    return change.leader();
}

// The conductor looks for an override only before its own starts.
void check_no_override(Change& change, const std::string& id) {
    const auto report = change.report(id);
    for (const auto& other : change.cluster().members) {
        if (other.id == id) continue;
        const bool held = !other.report && std::ranges::count(report.peers.overridden, other.id) != 0;
        if (held || (other.report && other.report->overridden))
            change.refuse(other.id + " is overridden, and its node may publish blocks without a commit",
                          held ? "conductorctl status" : command_for("override off", other.id));
    }
    if (report.own_override.ended)
        change.note("Unless " + change.cluster().node_name({id}) + " on " + id +
                    " was restarted after its override, its blocks are not replicated.");
}

void plan_starting(Change& change) {
    const auto id = change.context.has("ID") ? change.context.value("ID") : settled_leader(change);
    check_own_chain(change, id);
    await_node(change, id);
    // No leader gives an overridden node its blocks.
    if (change.report(id).overridden) await_head(change, id, [] { return false; });
    const auto report = fresh_report(change, id);
    change.goal("the sequencer of " + id + " is active.");
    if (report.sequencing == true) return;
    if (!report.overridden && settled_leader(change) != id)
        throw CommandError{"refused: " + id + " does not lead, so its blocks could not be committed",
                           command_for("sequencer move", id)};
    if (!report.paused) {
        change.refuse(id + " is not paused, so its conductor decides", command_for("pause", id));
        plan_pause(change, id);
    }
    check_no_override(change, id);
    const auto last = block_to_restore(change.cluster(), change.session.member(id));
    check_start(change, id, last);
    if (last) plan_restoration(change, id, last->number, [&change, id] { check_start(change, id); });
    plan_start_sequencer(change, id);
    plan_wait_for_blocks(change, id);
}

void plan_stopping(Change& change) {
    auto ids = change.context.has("ID") ? change.context.list("ID") : active_sequencers(change.cluster());
    if (ids.size() > 1)
        throw CommandError{"several sequencers are active: " + text::join(ids),
                           "conductorctl sequencer stop ID", exit_usage};
    if (ids.empty() && change.cluster().leader() == nullptr)
        return change.goal("no responding member has an active sequencer.");
    const auto id = ids.empty() ? change.leader() : ids.front();
    const auto report = fresh_report(change, id);
    if (report.sequencing != true) check_own_chain(change, id);
    change.goal("the sequencer of " + id + " is stopped.");
    if (report.sequencing == false) return;
    if (report.leader && change.cluster().leader() != nullptr) check_all_paused(change);
    if (active_sequencers(change.cluster()).size() == 1 && (report.leader || report.overridden))
        change.note("The chain has no new blocks until a sequencer is started.");
    if (has_founders_pause(change.session.member(id)) && report.stored_head)
        change.step("record that " + id + " stays paused", [&change, id] { take_pause_over(change, id); });
    plan_stop_sequencer(change, id);
}

void plan_moving(Change& change) {
    const auto id = change.context.value("ID");
    check_own_chain(change, id);
    const auto report = fresh_report(change, id);
    const auto leader = settled_leader(change);
    change.goal(id + " leads and sequences.");
    auto others = active_sequencers(change.cluster());
    std::erase(others, id);
    // Its conductor has stored a block without acknowledging it, and no paused member repairs a node.
    const bool builds_rival = others.empty() && report.sequencing == true && report.fork.offers_conflict &&
                              report.head && report.stored_head &&
                              report.head->number < report.stored_head->number &&
                              !change.cluster().forked(change.session.member(id));
    if (id == leader && report.sequencing == true && others.empty() && !builds_rival) return;
    if (!change.session.member(id).voter)
        throw CommandError{"refused: " + id + " is not a voter", command_for("member promote", id)};
    check_all_paused(change);
    check_no_override(change, id);
    check_no_outside_sequencer(change);
    if (!report.paused) plan_pause(change, id);
    if (others.empty()) {
        check_start(change, id);
    } else if (const auto obstacle = unfit(change.cluster(), change.session.member(id))) {
        change.refuse(obstacle->reason, obstacle->fix);
    }
    change.step("wait until " + id + " knows of the pauses",
                [&change, id] { wait_until_pauses_are_known(change, id); });
    for (const auto& other : others) plan_stop_sequencer(change, other, id);
    if (builds_rival)
        plan_restoration(change, id, report.stored_head->number, [&change, id] { check_start(change, id); });
    if (id != leader)
        change.step("transfer leadership from " + leader + " to " + id,
                    [&change, id] { transfer_leadership(change, id); });
    plan_start_sequencer(change, id);
    plan_wait_for_blocks(change, id);
}

}  // namespace

Report fresh_report(Change& change, const std::string& id) {
    auto report = change.report(id);
    if (report.witness)
        throw CommandError{"refused: " + id + " is a witness, and has no node", "conductorctl status"};
    if (!change.session.member(id).conductord) return report;
    change.settle([&] {  // op-node may be restarting
        const auto active = change.session.call_node(id, "admin_sequencerActive");
        if (active) report.sequencing = json::View::parse(*active).boolean();
        return active.has_value();
    });
    return report;
}

void await_node(Change& change, const std::string& id) {
    if (change.context.has("--dry-run") || !node_is_silent(change.session.member(id))) return;
    change.poll(
        [&] { return passing_error(change, id, change.session.call_node(id, "admin_sequencerActive")); });
    change.session.refresh();
}

void await_head(Change& change, const std::string& id, const std::function<bool()>& needless) {
    if (change.context.has("--dry-run")) return;
    const auto await = [&](const std::string& name, const Change::Pending& missing) {
        if (missing().empty()) return;
        const auto reason = change.await_repair(name, [&] {
            change.session.refresh();
            return needless() ? "" : missing();
        });
        if (!reason.empty()) change.refuse(reason, "Repeat the command later, or with a longer --wait.");
    };
    // Until the log is open, nothing tells which blocks the node lacks. Other commands have waited already.
    if (change.forced())
        await("log", [&] {
            const auto& member = change.session.member(id);
            return member.starting() ? opening_log_of(member) : "";
        });
    if (!missing_head(change, id, HeadWanted::any).empty())
        change.wait([&] { return needless() ? "" : missing_head(change, id, HeadWanted::any); });
    await("head", [&] { return missing_head(change, id, HeadWanted::newest); });
}

void require_node(const Change& change, const std::string& id) {
    if (!change.session.member(id).conductord && !change.session.contact(id).node)
        throw CommandError{id + " runs op-conductor, which does not pass calls on to its op-node",
                           "Give its node_rpc_url with --cluster FILE."};
}

void check_start(Change& change, const std::string& id, const std::optional<cluster_view::Block>& coming_head) {
    check_own_chain(change, id);
    check_override_blocks(change, id);  // first, because blocks that return look like those of a sequencer
    check_no_outside_sequencer(change);
    for (const auto& other : active_sequencers(change.cluster()))
        if (other != id)
            change.refuse("the sequencer of " + other + " is active", command_for("sequencer stop", other));
    if (change.report(id).sequencing == true) return;
    const auto stale = [&] {
        auto member = change.session.member(id);
        if (coming_head && member.report) member.report->head = coming_head;
        return stale_head(change.cluster(), member);
    };
    change.settle([&] { return !stale(); });
    if (const auto obstacle = stale()) change.refuse(obstacle->reason, obstacle->fix);
}

void start_sequencer(Change& change, const std::string& id, const std::function<void()>& before_retry) {
    bool repeats = false, overridden = false;
    int failures = 0;
    // Without --force the attempts wait for the head.
    if (change.forced()) await_head(change, id, [] { return false; });
    change.wait([&]() -> std::string {
        const auto report = change.session.member(id).report;
        const bool again = std::exchange(repeats, true);
        if (!report) return id + " does not respond";
        if (again && report->sequencing != true) before_retry();
        // The node keeps its own override, but no leader would wait for its blocks.
        if (overridden && (!report->overridden || report->own_override.ending))
            throw CommandError{"the override of " + id + " has ended before its node could start",
                               "conductorctl status"};
        overridden = report->overridden;
        if (change.forced()) return try_start(change, id, 0, failures);
        // Without a head, no check would notice the blocks that the node lacks.
        if (!report->head && change.session.member(id).conductord)
            return "the node of " + id + " has not told its head";
        if (auto missing = missing_override_blocks(change.cluster(), id); !missing.empty()) return missing;
        // Under an override the caller has checked a moment ago, and the member's own last blocks would look
        // foreign.
        if (auto reason = overridden && !again ? "" : why_not_start(change, id); !reason.empty()) return reason;
        // A node that searches its head may show an older block than its engine has.
        return try_start(change, id, (again || overridden) && report->head ? report->head->number : 0,
                         failures);
    });
    change.wait(id, [](const Report& report) { return report.sequencing == true; }, "does not sequence");
}

void plan_start_sequencer(Change& change, const std::string& id) {
    require_node(change, id);
    change.step("start the sequencer of " + id, [&change, id] { start_sequencer(change, id); });
}

std::string stop_sequencer(Change& change, const std::string& id) {
    const auto stopped = send_stop(change, id);
    const auto returned = stopped ? json::View::parse(*stopped).string() : std::nullopt;
    return returned ? *returned : head_hash(change, id);
}

void plan_stop_sequencer(Change& change, const std::string& id, const std::string& successor) {
    require_node(change, id);
    if (!successor.empty()) require_node(change, successor);
    const auto sequel = successor.empty() ? "" : ", and wait until " + successor + " has its last block";
    change.step("stop the sequencer of " + id + sequel, [&change, id, successor] {
        // A leader that is not paused starts its sequencer again at once.
        const auto is_stopped = [](const Report& report) {
            return report.sequencing == false || (report.leader && !report.paused);
        };
        if (successor.empty()) {
            (void)send_stop(change, id);
            return change.wait(id, is_stopped, "still sequences");
        }
        const auto last = stop_sequencer(change, id);
        change.poll([&] {
            const bool goes_on = change.report(successor).sequencing == true;
            return goes_on || head_hash(change, successor) == last
                       ? ""
                       : "the node of " + successor + " lacks block " + last;
        });
    });
}

int sequencer_start(const Context& context) {
    return Change{context}.run(plan_starting);
}

int sequencer_stop(const Context& context) {
    return Change{context}.run(plan_stopping);
}

int sequencer_move(const Context& context) {
    return Change{context}.run(plan_moving);
}

}  // namespace conductor::conductorctl
