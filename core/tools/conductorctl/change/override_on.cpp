// `override on`: one member produces blocks without a majority (docs/design/overrides.md).
#include <algorithm>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

/// By this reason a repeated `override on` recognises its own pause.
constexpr const char* override_pause{"override on"};
constexpr const char* if_fenced{
    "Check from another host. If their conductors and nodes are down for certain, repeat the command with "
    "--i-fenced-the-others."};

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
    if (change.cluster().voters() == 0)
        change.refuse_with_own_flag(
            "no responding conductor knows the members of the cluster, so others may still produce blocks",
            if_fenced);
    const auto errors = change.session.dial_all(addresses);
    for (std::size_t i = 0; i < silent.size(); ++i)
        if (errors[i] != dial_refused || silent[i]->cause == cluster_view::NoReport::timed_out)
            unproved.push_back(silent[i]->id);
    if (!unproved.empty())
        change.refuse_with_own_flag(
            text::join(unproved, " and ") +
                " may only be cut off from this host and still produce blocks, so an override could "
                "fork the chain",
            if_fenced);
}

void check_majority_is_lost(Change& change, const std::string& id) {
    // Half an override, which an interrupted command has left, keeps every leader from starting.
    const auto fix = [&](std::string usual) {
        return change.report(id).overridden ? command_for("override off", id) : std::move(usual);
    };
    if (const auto leader = followed_leader(change.cluster()); !leader.empty()) {
        change.refuse("the cluster has the leader " + leader + ", and an override could fork the chain",
                      fix(leader == id ? "conductorctl status" : command_for("transfer --to", id)));
    } else if (change.cluster().can_elect()) {
        change.refuse("a majority of the voters responds and may elect a leader", fix("conductorctl status"));
    }
}

void check_override_is_needed(Change& change, const std::string& id) {
    if (!change.session.member(id).listed && change.cluster().voters() > 0)
        change.refuse(id + " is not a member, so no leader would wait for its override",
                      "conductorctl members");
    // A leader may appear during the watch, and arriving blocks must not lead to the advice to fence.
    if (followed_leader(change.cluster()).empty() && !change.cluster().can_elect())
        check_no_outside_sequencer(change);
    check_majority_is_lost(change, id);
    for (const auto& other : change.cluster().members) {
        if (!other.report) continue;
        if (other.id != id && other.report->overridden)
            change.refuse(other.id + " is overridden already", command_for("override off", other.id));
        for (const auto& held : other.report->peers.overridden)
            if (const auto* member = change.cluster().find(held);
                member != nullptr && !member->report && !change.context.has("--i-fenced-the-others"))
                change.refuse_with_own_flag(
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
        return report.fork.offers_conflict ||
               std::ranges::any_of(change.cluster().members, [&](const Member& other) {
                   const auto stored = change.cluster().published_in_log(other);
                   return report.head && stored && stored->number > report.head->number;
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
    const auto* instead = "Start the missing conductors. If they are permanently lost: conductorctl recover";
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

void check_caller_may_override(Change& change, const std::string& id) {
    if (!change.session.member(id).takes_calls() || change.session.may_override_node(id)) return;
    const auto contact = change.session.contact(id);
    // On another host, an address on loopback leads to that host's node.
    if (contact.node &&
        (!is_loopback_host(contact.node->url.host) || is_loopback_host(contact.conductor.url.host)) &&
        change.session.call(*contact.node, "admin_sequencerActive"))
        return;
    throw CommandError{
        "refused: " + id +
            " overrides its node only for a caller on its own host, or with an operator's credential",
        "Run the command on the host of " + id +
            ", give an operator's token with --token-file FILE, or give a node_rpc_url that this host can "
            "reach "
            "with --cluster FILE."};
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
        if (!report.overridden || report.own_override.ending) return true;  // its time is over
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
        return !report || !report->overridden || report->health != Health::stalled;
    });
}

// An override holds back every leader. So these waits come before it, and end if a majority returns.
void await_survivor(Change& change, const std::string& id) {
    const auto& member = change.session.member(id);
    if (change.cluster().can_elect() || member.is_witness() || member.override_is_futile()) return;
    await_head(change, id, [&] { return change.cluster().can_elect(); });
    // A survivor notices the loss after up to two heartbeat timeouts, and operators set those as high as 5 s.
    change.settle([&] { return change.cluster().can_elect() || followed_leader(change.cluster()).empty(); },
                  std::chrono::seconds{12});
}

/// With `coming_head`, an earlier step stops the node and brings it to that block.
void check_override(Change& change, const std::string& id,
                    const std::optional<cluster_view::Block>& coming_head = {}) {
    check_override_is_needed(change, id);
    if (!coming_head) check_active_node_has_the_log(change, id);
    check_node_follows_log(change, id);
    check_start(change, id, coming_head);
    check_majority_is_lost(change, id);  // the other checks may have taken seconds
}

/// Returns the block to which a step will bring the node; empty if it needs none.
std::optional<cluster_view::Block> plan_preparation(Change& change, const std::string& id) {
    // Blocks that return look like those of another sequencer, so this wait comes before all other checks.
    if (!change.cluster().can_elect()) await_override_blocks(change, id);
    auto last = block_to_restore(change.cluster(), change.session.member(id));
    check_override(change, id, last);
    if (last)
        plan_restoration(change, id, last->number, [&change, id] {
            await_survivor(change, id);
            check_override(change, id);
        });
    return last;
}

// Neither the log nor the member knows every published block, so the operator is the last check. It is a note,
// because the steps must read the same after the confirmation.
void note_first_parent(Change& change, const std::string& id,
                       const std::optional<cluster_view::Block>& restored) {
    const auto report = change.report(id);
    std::optional<std::uint64_t> number, timestamp_s;
    std::optional<std::int64_t> age_ms;
    if (restored) {
        number = restored->number;
        if (report.log_end && report.log_end->block == restored) timestamp_s = report.log_end->timestamp_s;
        age_ms = report.stored_head_age_ms;
    } else if (const auto status = change.session.call_node(id, "optimism_syncStatus")) {
        const auto head = json::View::parse(*status)["unsafe_l2"];
        if (cluster_view::names_a_block(head["hash"].string().value_or(""))) number = head["number"].u64();
        timestamp_s = head["timestamp"].u64();
    }
    if (!number) return change.note("The node of " + id + " does not tell on which block it would build.");
    const auto now_s = static_cast<std::uint64_t>(change.session.unix_ms() / 1000);
    if (timestamp_s) age_ms = static_cast<std::int64_t>(now_s - std::min(now_s, *timestamp_s)) * 1000;
    change.note(id + " will build on block " + std::to_string(*number) + ", which is " +
                (age_ms ? cluster_view::span_text(*age_ms) + " old" : "of unknown age") +
                ". If any other node has a newer block, the override replaces it, and its receipts are lost.");
}

void start_unless_majority_returns(Change& change, const std::string& id) {
    start_sequencer(change, id, [&change] {
        if (!change.forced() && change.cluster().can_elect())
            throw CommandError{"a majority of the voters has returned", "conductorctl status"};
    });
}

void plan_override_on(Change& change) {
    const auto id = change.session.chosen_id();
    await_survivor(change, id);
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
    } else if (report.own_override.until_ms && !report.own_override.ending) {
        period = " until " + cluster_view::utc_text(*report.own_override.until_ms) + " UTC";
    }
    if (report.own_override.ending)
        throw CommandError{
            "refused: the override of " + id + " is ending, and its node has not confirmed the stop",
            "Restart " + change.cluster().node_name({id}) + " on " + id + ", then repeat this command."};
    change.goal(id + " produces blocks on its own" + period +
                ". When a majority is back: " + command_for("override off", id));
    // A node may restart with its sequencer active. Its commits fail until it is overridden again.
    const bool is_short =
        report.own_override.head && (!report.head || report.head->number < report.own_override.head->number);
    const bool running = report.overridden && report.paused && report.sequencing == true && !is_short;
    if (!running || followed_leader(change.cluster()).empty()) check_caller_may_override(change, id);
    const auto restored = running ? std::nullopt : plan_preparation(change, id);
    require_node(change, id);
    note_first_parent(change, id, restored);
    if (!report.paused)
        change.step("pause " + id, [&change, id] {
            try {
                change.session.command(id, "conductor_pause",
                                       params_of(json::Object{}.add("reason", override_pause)));
            } catch (const CommandError&) {
                change.session.command(id,
                                       "conductor_pause");  // op-conductor takes no reason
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
                // Without the node's head nothing shows that it builds no block, and the end would stop it.
                const auto& now = change.session.member(id).report;
                if (now && now->sequencing != false && (change.forced() || (now->sequencing && !now->head)))
                    throw CommandError{
                        std::string{error.what()} +
                            "; the override stays, because the node may be producing blocks",
                        "Look at the node's log. To end the override: " + command_for("override off", id)};
                undo_override(change, id, own_pause, error);
            }
        });
    };
    // A failed call is no reason to stop a sequencer that runs.
    step("override leadership on the node of " + id, override_node, !running);
    step("start the sequencer of " + id, start_unless_majority_returns, !running);
    step("wait for the next block", await_overridden_block, true);
}

}  // namespace

int override_on(const Context& context) {
    // Other options read a bare number as seconds. Here a mistaken unit would stop the chain early.
    if (context.has("--for") && text::is_digit(context.value("--for").back()))
        throw CommandError{"--for needs a unit, as in 30m or 1h", {}, exit_usage};
    return Change{context}.run(plan_override_on);
}

}  // namespace conductor::conductorctl
