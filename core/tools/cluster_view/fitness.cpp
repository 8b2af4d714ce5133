#include "core/tools/cluster_view/fitness.hpp"

#include <algorithm>
#include <span>
#include <tuple>

#include "core/conductor/peer_status/ranking.hpp"
#include "core/conductor/report/facts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

constexpr auto unless_restarted = "Skip this if it has restarted since the override.";

// The reports are not of the same moment, so either node may seem a little ahead.
bool follows(const Report& follower, const Report& producer, std::uint64_t tolerated_lag) {
    if (!follower.head || !producer.head) return false;
    const auto [low, high] = std::minmax(follower.head->number, producer.head->number);
    return low == high ? follower.head->hash == producer.head->hash : high - low <= tolerated_lag;
}

/// The number of the newest block that the leader's log must have, judged without that log. 0 if there is none.
std::uint64_t newest_committed(const Cluster& cluster, const Report& leader) {
    std::uint64_t stored = 0, published = 0;
    // Without its proxy, op-conductor does not tell whether it sequences. No log has the blocks of an override.
    bool commits = leader.sequencing.value_or(!leader.paused);
    for (const auto& member : cluster.members) {
        if (!member.listed || !member.report) continue;
        const auto& report = *member.report;
        if (report.overridden || (report.sequencing == true && !report.leader)) commits = false;
        if (report.stored_head) stored = std::max(stored, report.stored_head->number);
        if (report.head && (leader.head ? report.leader : !cluster.forked(member)))
            published = std::max(published, report.head->number);
    }
    return commits ? std::max(stored, published) : stored;
}

/// The members as a leader sees them.
peer_status::View view_of(const Cluster& cluster, std::span<const Member> members) {
    const bool builders = std::ranges::any_of(
        cluster.members, [](const Member& member) { return member.report && member.report->has_builder; });
    peer_status::View view;
    for (const auto& member : members) {
        auto& row = view.rows.emplace_back();
        row.member = {ServerId{member.id}, member.voter};
        row.witness = member.voter && member.is_witness();
        row.known = member.report.has_value();
        row.in_raft = peer_status::tristate(row.known);
        row.log_lags = !missing_log(cluster, member).empty();
        if (member.report) row.status = status_of(facts_of(*member.report));
        if (builders) degrade_without_builder(row.status);
    }
    return view;
}

}  // namespace

Advice advice_for_node_blocker(const Member& member) {
    return configure_on(member.id, member.report->node_blocker.remedy + ".");
}

std::string other_chain_of(const Member& member) {
    return "the node of " + member.id + " is on another chain than the cluster";
}

Advice advice_for_other_chain(const Member& member) {
    return configure_on(
        member.id,
        "point node.rpc and execution.rpc at this chain's node, and restart the conductor. Leave "
        "the node at the present URLs alone, because another chain may depend on it.");
}

std::optional<Hindrance> why_unfit(const Cluster& cluster, const Member& member) {
    const auto& id = member.id;
    if (member.locked()) return Hindrance{silence_of(member), advice_for_silence(member)};
    if (!member.report) return Hindrance{id + " does not respond: " + member.error, advice_for_silence(member)};
    const auto& report = *member.report;
    const Advice ask_doctor{.doctor = true};
    if (member.starting()) return Hindrance{opening_log_of(member), advice_for_opening_log({id})};
    if (cluster.on_other_chain(member))
        return Hindrance{other_chain_of(member), advice_for_other_chain(member)};
    if (!report.not_ready.text.empty())
        return Hindrance{id + " is not ready: " + report.not_ready.text,
                         advice_for_known_cause(member).value_or(ask_doctor)};
    if (follows_growing_branch(cluster, member))
        return Hindrance{"the node of " + id + " is on another branch, and gets new blocks there",
                         {Action::decide, {id}, {}, "Two sequencers may run. Find the one that it follows."}};
    if (cluster.forked(member))
        return Hindrance{"the node of " + id + " is on another branch", advice_for_branch(member)};
    if (report.fork.offers_conflict)
        return Hindrance{"the node of " + id + " commits a block that conflicts with a stored one",
                         {Action::resync_node, {id}}};
    // Such a node can pass its health checks for as long as its last block is young.
    if (!report.node_blocker.text.empty())
        return Hindrance{"the node of " + id + " cannot continue: " + report.node_blocker.cause,
                         advice_for_node_blocker(member)};
    if (engine_is_silent(member))
        return Hindrance{"the execution client of " + id + " does not respond", advice_for_health(member)};
    if (report.health.empty()) return Hindrance{id + " has no health result yet", {Action::wait}};
    if (report.health == Health::unhealthy)
        return Hindrance{
            id + " is unhealthy" + (report.health_reason.empty() ? "" : ": " + report.health_reason),
            advice_for_health(member)};
    if (const auto lag = cluster.lag(member).value_or(0); is_behind(cluster, member))
        return Hindrance{id + " is " + std::to_string(lag) + " blocks behind",
                         {.remark = "If its node does not catch up, check its peer-to-peer connections: " +
                                    command_for("health", id)}};
    if (report.leader_id.empty() && !report.leader && !report.overridden)
        return Hindrance{id + " has no contact with a leader", ask_doctor};
    // While the chain stands, a member that may well work is better than none.
    return blocks_are_on_time(cluster) ? pending_gate(member) : std::nullopt;
}

std::optional<Hindrance> pending_gate(const Member& member) {
    const auto& checks = member.report->checks;
    const auto pending = std::ranges::find_if(checks, &CheckState::is_unproven_gate);
    if (pending == checks.end()) return std::nullopt;
    return Hindrance{"the check " + pending->name + " of " + member.id + " has had no result since its start",
                     {Action::wait, {member.id}, {}, "If this lasts: " + command_for("health", member.id)}};
}

std::optional<Hindrance> why_not_leader(const Cluster& cluster, const Member& member) {
    const auto& id = member.id;
    if (!member.listed)
        return Hindrance{id + " is not a member",
                         {Action::decide, {id}, {}, command_for("member add", id) + " RAFT_ADDRESS"}};
    const auto view = view_of(cluster, {&member, 1});
    switch (candidates(view).front().bar) {
        case peer_status::Bar::nonvoter:
            return Hindrance{id + " is not a voter", run_command({"member", "promote", id})};
        case peer_status::Bar::witness:
            return Hindrance{id + " is a witness, and has no node",
                             {Action::decide, {id}, {}, "Name a member that has a node."}};
        case peer_status::Bar::overridden:
            return Hindrance{id + " is overridden", run_command({"override", "off", id})};
        case peer_status::Bar::paused:
            return Hindrance{id + " is paused", advice_for_pause(member)};
        default:
            return why_unfit(cluster, member);
    }
}

bool is_working_voter(const Member& member) {
    if (!member.voter || !member.report || !member.report->not_ready.text.empty()) return false;
    return member.report->leader || !member.report->leader_id.empty();
}

// A voter stores entries in their order. If the majority needs one that is behind, the chain stands until it
// has caught up.
bool counts_for_quorum(const Cluster& cluster, const Member& member) {
    return cluster.leader() != nullptr && is_working_voter(member) && missing_log(cluster, member).empty();
}

bool could_lead(const Cluster& cluster, const Member& member) {
    return !why_not_leader(cluster, member) && !node_is_silent(member);
}

int spare_voters(const Cluster& cluster) {
    int working = 0, sequencers = 0;
    for (const auto& member : cluster.members) {
        if (!counts_for_quorum(cluster, member)) continue;
        ++working;
        // A leader that produces blocks keeps the chain going, even while it is paused or unhealthy.
        const bool produces = member.report->leader && member.report->sequencing == true;
        if (produces || could_lead(cluster, member)) ++sequencers;
    }
    return std::max(-1, std::min(working - static_cast<int>(cluster.quorum()), sequencers - 1));
}

const Member* best_successor(const Cluster& cluster, const std::string& leaving) {
    // If no member could lead now, the one that an operator can mend with the least effort is named.
    const auto ease = [&](const Member& member) {
        return std::tuple{!why_unfit(cluster, member),
                          member.report && !cluster.forked(member) && !member.report->fork.offers_conflict,
                          member.report && !node_is_silent(member), !is_drained(member)};
    };
    const auto view = view_of(cluster, cluster.members);
    const Member* best = nullptr;
    for (const auto& candidate : candidates(view)) {
        const auto& member = *cluster.find(candidate.id().text());
        if (!member.voter || member.is_witness() || member.id == leaving) continue;
        if (!why_not_leader(cluster, member)) return &member;
        if (best == nullptr || ease(member) > ease(*best)) best = &member;
    }
    return best;
}

std::string missing_log(const Cluster& cluster, const Member& member) {
    const auto* leader = cluster.leader();
    if (leader == nullptr || leader->id == member.id || !member.report || !member.listed) return {};
    const auto subject = "the Raft log of " + member.id;
    const auto beyond = [&](std::uint64_t lag, std::uint64_t tolerated) {
        return lag <= tolerated ? "" : subject + " lacks " + std::to_string(lag) + " entries";
    };
    if (!leader->report->contacts.empty()) {
        const auto lag = cluster.raft_contact(member).lag;
        return lag ? beyond(*lag, cluster.tolerated_lag())
                   : subject + " has no entry that it has confirmed to the leader " + leader->id;
    }
    // op-conductor reports no lag. It sends a member that returns heartbeats at once, but entries only after up
    // to 10 s. So contact proves nothing, and only the blocks that the member has applied count.
    const auto& report = *member.report;
    const auto newest = newest_committed(cluster, *leader->report);
    if (!member.conductord || newest == 0) return {};
    if (!report.stored_head)
        return leader->conductord ? "" : subject + " has no block from the leader " + leader->id + " yet";
    // A log that stands still is not catching up. It may lack only the block that is being committed.
    const bool moves = leader->conductord || stores_blocks(cluster, report);
    return beyond(newest - std::min(newest, report.stored_head->number), moves ? cluster.tolerated_lag() : 1);
}

std::optional<Hindrance> why_override_must_last(const Cluster& cluster, const Member& member) {
    // Leadership goes to the highest node above the replicated head, which must not start on a rival branch.
    if (cluster.override_producer() == &member)
        for (const auto& other : cluster.members)
            if (other.voter && cluster.forked(other) && above_the_log(*other.report))
                return Hindrance{"the node of " + other.id + " is on another branch than that of " + member.id,
                                 {Action::resync_node, {other.id}}};
    // A leader gives up a replicated block that an override has replaced only if every voter reports the new
    // head.
    if (!member.report || member.report->fork.branch != Branch::forked) return std::nullopt;
    for (const auto& other : cluster.members) {
        if (!other.voter || other.is_witness() || other.id == member.id) continue;
        if (other.report && !node_is_silent(other)) {
            if (follows(*other.report, *member.report, cluster.tolerated_lag())) continue;
            return Hindrance{"the override has replaced a replicated block, and the node of " + other.id +
                                 " does not follow it",
                             {Action::resync_node, {other.id}}};
        }
        auto advice = other.report ? advice_for_health(other) : advice_for_silence(other);
        if (advice.remark.empty())
            advice.remark = "If it is permanently lost: " + command_for("member remove", other.id);
        return Hindrance{"the override has replaced a replicated block, and " + other.id + " reports no head",
                         advice};
    }
    return std::nullopt;
}

// op-conductor cannot tell whether its node sequences. conductord can, as long as the node responds.
bool node_is_silent(const Member& member) {
    return member.conductord && member.report && !member.report->witness && !member.report->sequencing;
}

// One query of the head may miss its short limit on a busy machine.
bool node_hangs(const Member& member) {
    constexpr std::int64_t several_queries_ms = 5000;
    if (!member.report || member.is_witness()) return false;
    const auto& report = *member.report;
    const auto silence_ms = report.head_age_ms ? report.head_age_ms : report.watched_ms;
    return node_is_silent(member) || (!report.head && silence_ms >= several_queries_ms);
}

// The bundled drivers read the head from the engine, and the sequencer's state from the consensus node. Another
// driver may have no engine.
bool engine_is_silent(const Member& member) {
    if (!node_hangs(member) || node_is_silent(member)) return false;
    const auto& report = *member.report;
    const auto driver = report.settings.find("driver");
    return driver != report.settings.end() && driver->second.starts_with("io.conductord.") &&
           std::ranges::count(report.checks, CheckState::node_down, &CheckState::cause) == 0;
}

// A node that gets its blocks from the log lags by the wait for gossip, and is ready all the same. But no log
// has the blocks of an override.
bool is_behind(const Cluster& cluster, const Member& member) {
    const auto& report = member.report;
    if (report && report->gossip_missing_ms && report->rank.continues == Continuation::ready &&
        !report->leader_id.empty() && cluster.override_producer() == nullptr)
        return false;
    return cluster.lag(member).value_or(0) > cluster.tolerated_lag();
}

bool stops_if_unhealthy(const Report& report) {
    const auto compat = report.settings.find("compat");
    return report.rank.continues.empty() || (compat != report.settings.end() && compat->second == "go");
}

bool is_drained(const Member& member) {
    return member.report && member.report->paused && member.report->pause && member.report->pause->drained;
}

std::optional<bool> knows_of_drain(const Member& member, const std::string& id) {
    if (!member.report || !member.report->peers.drained) return std::nullopt;
    return std::ranges::count(*member.report->peers.drained, id) > 0;
}

std::string opening_log_of(const Member& member) {
    return member.id + " is starting, and has not opened its Raft log yet";
}

Advice advice_for_opening_log(std::vector<std::string> ids) {
    return {
        Action::wait, std::move(ids), {}, "If this lasts, read that conductor's messages, and check its disk."};
}

std::string remedy_of_failed_start(const Member& member) {
    return "A likely cause is that " + member.node_name() + " on " + member.id +
           " does not reach its own conductor: check its conductor URL, as in OP_NODE_CONDUCTOR_RPC, with the "
           "port.";
}

Advice advice_for_silence(const Member& member) {
    const auto& id = member.id;
    if (member.rpc.empty() && member.cause != NoReport::secret_path)
        return {Action::configure,
                {id},
                {},
                "Set peers.rpc on every member, or: conductorctl status --cluster FILE"};
    switch (member.cause) {
        case NoReport::secret_path:
            return {Action::configure, {id}, {}, secret_path_remedy};
        case NoReport::timed_out:
        case NoReport::no_route:
            return {.action = member.hangs ? Action::restart_conductor : Action::check_host,
                    .members = {id},
                    .names_mtu = member.hangs};
        case NoReport::locked:
            return {Action::configure,
                    {id},
                    {},
                    member.unlock.empty()
                        ? "Give all members the same CAs in tls.ca and the same lines in auth.file."
                        : member.unlock};
        case NoReport::other_id:
            return {Action::configure,
                    {id},
                    {},
                    "Correct the address of " + id + ", or rename it to " + member.found_id +
                        ": a name in the cluster file or in peers.rpc must be that member's raft.server.id."};
        case NoReport::no_conductor:
            return {Action::configure,
                    {id},
                    {},
                    "Correct the address of " + id + ", or start its conductor there."};
        case NoReport::other_cluster:
            return {Action::decide,
                    {id},
                    {},
                    "If this address leads to a host of another cluster, correct it. Otherwise keep the "
                    "cluster that produces the chain's blocks. If that is the one of " +
                        id +
                        ", as after recover or a new bootstrap, stop the old members and their sequencers. "
                        "Only if it is not, stop the conductor and the sequencer of " +
                        id + ", and move its data directory away."};
        default:
            return {Action::start_conductor, {id}};
    }
}

std::optional<Advice> advice_for_known_cause(const Member& member) {
    if (!member.report) return std::nullopt;
    const auto& report = *member.report;
    if (report.foreign_node) return advice_for_other_chain(member);
    if (report.not_ready.node_lacks_conductor)
        return configure_on(
            member.id,
            "restart the node with its conductor enabled, as with OP_NODE_CONDUCTOR_ENABLED=true and "
            "OP_NODE_CONDUCTOR_RPC. If it sequences, follow adoption.md.");
    // In these three states the driver waits for its conductor, so the node only seems to be silent.
    if (report.not_ready.disk_hangs)
        return configure_on(member.id, "check the volume of raft.storage.dir, which hangs: dmesg.");
    if (!report.exhausted.empty() && node_hangs(member)) return advice_for_exhaustion(member);
    const auto driver = report.settings.find("driver");
    for (const auto& fault : report.plugins.faults)
        if (fault.hangs && driver != report.settings.end() && fault.plugin == driver->second)
            return Advice{Action::restart_conductor, {member.id}};
    if (engine_is_silent(member))
        return configure_on(member.id,
                            "start or restart the execution client. If it runs, correct execution.rpc.");
    if (report.lacks_l1)
        return configure_on(member.id,
                            "restore the node's access to L1: check its beacon and L1 endpoints, or in light "
                            "mode those of its source. Without L1 a "
                            "sequencer stops at the end of "
                            "the sequencer drift. Do not restart " +
                                member.node_name() +
                                " before both endpoints work, because it needs them to start.");
    return std::nullopt;
}

Advice advice_for_exhaustion(const Member& member) {
    return configure_on(member.id,
                        "find what uses up the threads or descriptors of the conductor, or raise the limit: "
                        "TasksMax or LimitNOFILE under systemd, "
                        "pids or nofile in a container.");
}

Advice advice_for_health(const Member& member) {
    if (auto advice = advice_for_known_cause(member)) return *std::move(advice);
    if (node_is_silent(member)) return {Action::restart_node, {member.id}};
    const std::string hint = member.report && member.report->old_safe_head
                                 ? "If the safe head is old on all members, check op-batcher. Otherwise: "
                                 : "";
    return {Action::inspect, {member.id}, {}, hint + command_for("health", member.id)};
}

// A node that has left follows its own view of L1, and would leave again after a restart.
Advice advice_for_branch(const Member& member) {
    if (!member.report || !member.report->fork.left) return {Action::resync_node, {member.id}};
    return {Action::inspect,
            {member.id},
            {},
            "Check the L1 endpoint of " + member.node_name() + " on " + member.id +
                ": compare its newest blocks with those of the other nodes' endpoints. If L1 was just "
                "reorganised, the other nodes follow by themselves."};
}

// op-node reports neither its override nor its start time, so the advice stays until the member is resumed.
Advice advice_for_pause(const Member& member) {
    const auto& id = member.id;
    if (member.report && member.report->own_override.ended)
        return {Action::restart_node, {id}, {"undrain", id}, unless_restarted};
    if (member.listed && !member.voter && member.report &&
        member.report->pause.value_or(Pause{}).reason.starts_with(joining_pause))
        return run_command({"bootstrap"});
    if (is_drained(member)) return {Action::finish_maintenance, {id}, {"undrain", id}};
    if (node_is_silent(member)) return {Action::restart_node, {id}, {"undrain", id}};
    return run_command({"resume", id});
}

std::string fix_for_pause(const Member& member) {
    return to_text(advice_for_pause(member), member.node_name());
}

std::string before_resume(const Member& member) {
    if (!member.report || !member.report->own_override.ended) return {};
    return "Restart " + member.node_name() + " on " + member.id + " first. " + unless_restarted + " ";
}

}  // namespace conductor::cluster_view
