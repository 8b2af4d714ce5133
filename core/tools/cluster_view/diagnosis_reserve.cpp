// The part of the diagnosis that looks past the present leader: would the chain survive the loss of one member?
#include <algorithm>
#include <utility>

#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

// The others notice within this time that a member has started.
constexpr std::int64_t noticed_after_ms = 5000;

bool is_settled_voter(const Member& member) {
    return member.voter && member.report && member.report->not_ready.text.empty() &&
           member.report->watched_ms.value_or(noticed_after_ms) >= noticed_after_ms;
}

void check_number_of_voters(Diagnosis& d) {
    const auto voters = d.cluster.voters();
    const auto witnesses = std::ranges::count_if(
        d.cluster.members, [](const Member& member) { return member.voter && member.is_witness(); });
    const auto sequencers = voters - static_cast<std::size_t>(witnesses);
    if (voters >= 3 && sequencers >= 2) return;
    const auto nonvoter = std::ranges::find_if(d.cluster.members, [&](const Member& member) {
        return member.listed && !member.voter && (voters < 3 || !member.is_witness());
    });
    const auto command = nonvoter != d.cluster.members.end() ? command_for("member promote", nonvoter->id)
                                                             : "conductorctl member add ID RAFT_ADDRESS";
    d.add(Severity::warning, Code::no_reserve, nullptr,
          std::string{"The loss of one member would stop the chain, because "} +
              (voters < 3 ? "the cluster has fewer than three voters." : "fewer than two voters have a node."),
          {Action::decide, {}, {}, "Give the cluster another voter: " + command});
}

// A member that does not respond has its own problem already.
void check_links(Diagnosis& d, const Member& member) {
    const auto& report = *member.report;
    for (const auto& other : d.cluster.members) {
        if (!is_settled_voter(other) || d.has(Code::cut_off, other.id) || d.has(Code::cut_off, member.id))
            continue;
        if (std::ranges::count(report.peers.unreachable, other.id) != 0)
            d.add(Severity::warning, Code::peer_unreachable, &member,
                  member.id + " cannot reach the Raft port of " + other.id + " at " + other.address +
                      ". If the leader is lost, the chain may stop.",
                  {Action::check_network, {member.id}, {}, "To find the broken link:", true}, {other.id});
        else if (std::ranges::count(report.peers.unknown, other.id) != 0)
            d.add(Severity::warning, Code::peer_unknown, &member,
                  member.id + " gets no status from " + other.id + ", so it cannot choose a healthy successor.",
                  {Action::check_network, {member.id}, {}, "Check peers.rpc too:", true}, {other.id});
    }
}

// This does not wait until the member has settled: an operator stops the next one as soon as `status` allows
// it.
void check_log(Diagnosis& d, const Member& member) {
    if (!member.voter || !member.report->not_ready.text.empty() || d.has(Code::cut_off, member.id)) return;
    const auto missing = missing_log(d.cluster, member);
    if (missing.empty()) return;
    d.add(Severity::warning, Code::log_behind, &member,
          "T" + missing.substr(1) + ". If another voter is lost, commits wait for it.",
          {Action::inspect,
           {member.id},
           {},
           d.leader->conductord ? "Check its disk and its network:"
                                : "op-conductor sends entries up to 10 s after a member has returned. If this "
                                  "lasts longer, check its disk and its network:",
           true});
}

// Raft has its majority, and only a node is missing. A promotion is quicker than the repair of one.
void offer_nonvoter(Diagnosis& d) {
    const auto halt = std::ranges::find_if(d.problems, &Problem::stopped);
    const auto has_node = [](const Member* member) {
        return member->voter && !member->is_witness() && !node_hangs(*member) &&
               member->report->node_blocker.text.empty();
    };
    if (halt == d.problems.end() || d.leader->report->paused || std::ranges::any_of(d.responding, has_node) ||
        !d.select([](const Report& report) {
              return report.overridden || !report.peers.overridden.empty();
          }).empty())
        return;
    for (const auto* member : d.responding) {
        if (!member->listed || member->voter || member->is_witness() || is_drained(*member) ||
            !member->report->head || node_hangs(*member) || why_unfit(d.cluster, *member))
            continue;
        auto& advice = halt->advice;
        if (!advice.command.empty()) return;
        if (std::exchange(advice.doctor, false)) advice.remark += " conductorctl doctor;";
        advice.remark += std::string{advice.remark.empty() ? "" : " "} + "Or let the node of the nonvoter " +
                         member->id + " continue the chain: " + command_for("member promote", member->id);
        halt->fix = to_text(advice);
        return;
    }
}

// The log hides the fault from this node's head. But nodes outside the cluster have only gossip.
void check_gossip(Diagnosis& d, const Member& member) {
    const auto missing_ms = member.report->gossip_missing_ms.value_or(0);
    if (missing_ms < noticed_after_ms) return;
    d.add(Severity::warning, Code::gossip_missing, &member,
          "The node of " + member.id + " has had no block by gossip for " + std::to_string(missing_ms / 1000) +
              " s. Its conductor sends it the blocks from the Raft log.",
          {Action::inspect,
           {member.id},
           {},
           "Check its peer-to-peer connections, and those of the sequencer: " +
               command_for("health", member.id)});
}

void check_builder(Diagnosis& d) {
    const auto& leader = *d.leader;
    if (leader.report->sequencing != true || !leader.conductord) return;
    if (leader.report->relay_connected == false)
        d.add(Severity::warning, Code::relay_without_builder, &leader,
              "The relay of the leader " + leader.id +
                  " has no connection to its builder, and forwards no flashblocks.",
              {Action::configure,
               {leader.id},
               {},
               "Start the builder of " + leader.id + ", or correct rollupboost.ws-url there."});
    // op-conductor does not report whether it has a builder.
    if (leader.report->has_builder || !leader.conductord || leader.report->paused) return;
    for (const auto* other : d.responding)
        if (other->report->has_builder && other->report->health == Health::healthy &&
            !why_not_leader(d.cluster, *other))
            return d.add(
                Severity::warning, Code::no_builder, &leader,
                "The leader " + leader.id + " has no builder, but " + other->id + " has a healthy one.",
                run_command({"transfer", "--to", other->id}));
}

void check_disk(Diagnosis& d, const Member& member) {
    const auto& disk = member.report->disk;
    if (disk.slow_flush_ms && member.voter)
        d.add(Severity::warning, Code::disk_slow, &member,
              "The disk of " + member.id + " keeps needing too long for a flush, lately " +
                  std::to_string(*disk.slow_flush_ms) + " ms. If another voter is lost, the chain may stop.",
              configure_on(member.id,
                           "find what keeps the volume of raft.storage.dir busy, or use a faster one."));
    if (disk.free_bytes && *disk.free_bytes < least_free_bytes)
        d.add(Severity::warning, Code::disk_full, &member,
              "The volume of the Raft log of " + member.id + " has only " +
                  std::to_string(*disk.free_bytes >> 20U) + " MiB free.",
              configure_on(member.id, "free space on the volume of raft.storage.dir, or enlarge it."));
}

// A clock is wrong if it differs from most others. Of two members, both are named.
void check_clock(Diagnosis& d, const Member& member) {
    std::size_t differing = 0;
    std::int64_t distance_ms = 0;
    for (const auto* other : d.responding) {
        auto own = member.report->peers.clock_behind_ms, theirs = other->report->peers.clock_behind_ms;
        const auto ms = std::max(own[other->id], theirs[member.id]);
        differing += ms > 0 ? 1 : 0;
        distance_ms = std::max(distance_ms, ms);
    }
    if (2 * differing < d.responding.size()) return;
    d.add(Severity::warning, Code::clock_skew, &member,
          "The clock of " + member.id + " differs from the others by " + span_text(distance_ms) +
              ". Its health check misjudges the age of blocks.",
          configure_on(member.id, "run: timedatectl set-ntp true"));
}

// The conductor of a standby would stop the leader's sequencer as if it were its own.
void check_shared_node(Diagnosis& d, const Member& member) {
    const auto& id = member.report->peer_id;
    const auto sharing = d.select([&](const Report& other) { return !id.empty() && other.peer_id == id; });
    if (sharing.size() < 2 || sharing.front() != &member) return;
    d.add(Severity::warning, Code::shared_node, nullptr,
          names_of(sharing) + " lead to the same node, which has the peer id " + id + ".",
          {Action::configure,
           ids_of(sharing),
           {},
           "Point node.rpc and execution.rpc of each member at its own node, and restart the conductor. If the "
           "nodes do differ, give each its own peer-to-peer key."});
}

}  // namespace

void check_reserve(Diagnosis& d) {
    for (const auto* member : d.responding)
        for (const auto check : {check_disk, check_clock, check_shared_node}) check(d, *member);
    if (d.leader == nullptr) return;
    check_number_of_voters(d);
    for (const auto* member : d.responding) {
        if (is_settled_voter(*member)) check_links(d, *member);
        check_log(d, *member);
        check_gossip(d, *member);
    }
    check_builder(d);
    offer_nonvoter(d);
}

}  // namespace conductor::cluster_view
