// The part of the diagnosis that explains why the cluster has no leader, or several.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

void report_two_leaders(Diagnosis& d, const Members& leaders) {
    // A sole voter that a larger cluster lists runs on an old copy of its data, or was founded beside it.
    Members alone;
    for (const auto* member : leaders)
        if (member->listed && member->report->servers.size() == 1 && d.cluster.voters() > 1)
            alone.push_back(member);
    // Each has reported in its own term, so one report is from before a transfer, and one from after it.
    const auto& first = *leaders.front()->report;
    const auto& second = *leaders.back()->report;
    const auto lists = [](const Report& one, const Report& other) {
        return std::ranges::count(one.servers, other.id, &Server::id) > 0;
    };
    if (leaders.size() == 2 && first.term != second.term && lists(first, second) && lists(second, first))
        return d.add(Severity::critical, Code::two_leaders, nullptr,
                     "Leadership has moved between the reports of " + names_of(leaders) + ".",
                     {Action::wait, {}, {}, "If this lasts, compare: conductorctl members"});
    const bool one_remains = alone.size() + 1 == leaders.size();
    d.add(Severity::critical, Code::two_leaders, nullptr,
          "Several members report that they lead: " + names_of(leaders) +
              ". If this lasts, they belong to different clusters, and the chain may fork.",
          one_remains ? Advice{Action::empty_member, ids_of(alone)}
                      : Advice{Action::decide,
                               ids_of(leaders),
                               {},
                               "Stop the conductor and the sequencer that do not belong to this cluster. "
                               "Compare: conductorctl members"});
}

bool report_waiting_founder(Diagnosis& d) {
    const auto waiting = d.select([](const Report& report) { return !report.peers.awaited.empty(); });
    if (waiting.empty()) return false;
    const auto& id = waiting.front()->id;
    const auto& awaited = waiting.front()->report->peers.awaited;
    Advice advice{Action::check_from_another_host,
                  awaited,
                  {},
                  "If they run, repair the network. If they are down, switch one on: a response or a refused "
                  "connection ends the wait."};
    if (d.fed_from_outside().empty())
        advice.remark += " Only if they have never had a cluster, because otherwise the chain forks, start " +
                         id + " once with OP_CONDUCTOR_RAFT_JOIN=new.";
    d.add(Severity::critical, Code::no_cluster, nullptr,
          id + " has raft.bootstrap and no data, and founds no cluster while it cannot reach " +
              text::join(awaited) + ". If it has lost its data, the others may still be producing blocks.",
          advice);
    return true;
}

void report_no_cluster(Diagnosis& d) {
    if (report_waiting_founder(d)) return;
    Members silent;
    for (const auto& member : d.cluster.members)
        if (!member.report) silent.push_back(&member);
    auto advice = run_command({"bootstrap"});
    if (!silent.empty()) {
        advice = advice_for_silent(silent);  // they may hold the cluster
    } else if (d.cluster.members.size() == 1) {
        advice = {.action = Action::configure,
                  .remark = "If the chain has a cluster, run on one of its members: " +
                            command_for("member add", d.cluster.members.front().id) +
                            " RAFT_ADDRESS; otherwise found one. "
                            "Set peers.rpc on every member, or name all members: conductorctl bootstrap FILE"};
    } else if (!d.fed_from_outside().empty()) {
        advice.command.emplace_back("--standby");  // another sequencer runs the chain
    }
    d.add(Severity::critical, Code::no_cluster, nullptr,
          std::string{"No responding conductor belongs to a cluster."} +
              (silent.empty() ? "" : " The others may still be producing blocks."),
          advice);
}

bool report_hidden_leader(Diagnosis& d) {
    for (const auto* member : d.responding) {
        const auto* followed = d.cluster.find(member->report->leader_id);
        if (followed == nullptr || followed->report) continue;
        const auto advice = followed->locked() ? advice_for_silence(*followed)
                                               : Advice{Action::check_from_another_host,
                                                        {followed->id},
                                                        {},
                                                        "Or give its address: conductorctl status --rpc URL"};
        if (std::ranges::all_of(d.responding,
                                [&](const Member* other) { return stands_still(d.cluster, *other->report); }))
            d.add(Severity::stopped, Code::chain_stalled, followed, "No responding member gets new blocks.",
                  advice);
        d.add(Severity::warning, Code::leader_unreachable, followed,
              member->id + " follows " + followed->id + ", which cannot be asked from here.", advice);
        return true;
    }
    return false;
}

// A locked member is alive. It may lead, or complete a majority, so no way out of an outage is offered.
bool report_locked_out(Diagnosis& d) {
    Members locked;
    for (const auto& member : d.cluster.members)
        if (member.locked() && (member.voter || d.cluster.voters() == 0)) locked.push_back(&member);
    if (locked.empty()) return false;
    d.add(Severity::critical, Code::locked_out, nullptr,
          "It is unknown whether the cluster has a leader, because these members run but cannot be asked: " +
              names_of(locked) + ".",
          advice_for_silence(*locked.front()));
    return true;
}

// Such a member may hold the cluster, or complete a majority, so no way out of an outage is offered.
bool report_starting(Diagnosis& d) {
    Members starting;
    for (const auto* member : d.responding)
        if (member->starting() && (member->voter || d.cluster.voters() == 0)) starting.push_back(member);
    if (starting.empty()) return false;
    d.add(Severity::critical, Code::no_leader, nullptr,
          "No leader is in sight, and these members are still starting: " + names_of(starting) + ".",
          advice_for_opening_log(ids_of(starting)));
    return true;
}

bool report_displaced_founder(Diagnosis& d) {
    const auto displaced = d.select([](const Report& report) { return report.displaced; });
    if (displaced.empty() || d.cluster.voters() != 1) return false;
    const auto* member = displaced.front();
    d.add(Severity::critical, Code::founder_displaced, member,
          member->id +
              " is the only voter in its own data, but a cluster of its chain has gone on without it: its data "
              "directory was emptied or is an old copy. It acknowledges no block. The other members may still "
              "be producing.",
          {Action::empty_member, {member->id}, {}, "First remove raft.bootstrap from its settings."});
    return true;
}

bool report_waiting_sole_voter(Diagnosis& d) {
    const auto* member = d.cluster.waiting_sole_voter();
    if (member == nullptr) return false;
    const auto& awaited = member->report->peers.awaited;
    Advice advice{Action::check_from_another_host,
                  awaited,
                  {},
                  "If they run, repair the network. If they are down, start them."};
    if (d.fed_from_outside().empty())
        advice.remark += " If they are permanently lost, remove them from peers.rpc and restart " + member->id +
                         ". Only if their sequencers are certainly down, because otherwise the chain forks: "
                         "conductorctl waive-peer-check";
    d.add(Severity::critical, Code::sole_voter_waits, member,
          member->id + " is the only voter in its own data, and does not lead until it has heard from " +
              text::join(awaited) +
              ". If its data is an old copy, the others may still be producing blocks. Otherwise the chain has "
              "stopped.",
          advice);
    return true;
}

/// The member whose override would lose no block. Null if there is none.
const Member* override_candidate(const Diagnosis& d) {
    const Member* best = nullptr;
    for (const auto* member : d.responding) {
        if (member->report->overridden && !member->override_is_futile()) return member;
        if (!member->report->peers.overridden.empty()) return nullptr;
        if (member->override_is_futile()) continue;
        // A nonvoter comes last, because it cannot lead if its last blocks reach no other node.
        const auto rank = [](const Member& one) { return std::pair{one.voter, !one.report->vote_held}; };
        if (member->listed && d.cluster.lag(*member) == 0U && (best == nullptr || rank(*member) > rank(*best)))
            best = member;
    }
    return best;
}

// An empty member votes for any candidate. With no more such votes than are missing, the winner needs the vote
// of every member with data, and so has the newest Raft log that is left.
Members votes_to_release(const Diagnosis& d) {
    Members released;
    for (const auto* member : d.responding)
        if (member->voter && member->report->vote_held &&
            d.cluster.electors() + released.size() < d.cluster.quorum())
            released.push_back(member);
    return released;
}

// From one side, a partition looks like the death of the others. So the advice is to find out, and the ways out
// that can fork the chain come with their condition, and only while nothing shows that the others live.
void report_no_majority(Diagnosis& d) {
    const auto silent = d.silent_voters();
    const auto held = d.select([](const Report& report) { return report.vote_held; });
    const auto fed = d.fed_from_outside();
    const bool by_hold = d.cluster.responding_voters() >= d.cluster.quorum();
    const auto producing =
        d.select([](const Report& report) { return report.overridden && report.sequencing == true; });

    auto text =
        by_hold ? "No leader can be elected: " + names_of(held) +
                      " may have lost data, and gives no vote until it has caught up."
                : "No majority is in reach, and no leader: " + std::to_string(d.cluster.responding_voters()) +
                      " of " + std::to_string(d.cluster.voters()) + " voters respond, and an election needs " +
                      std::to_string(d.cluster.quorum()) + ".";
    // The silent voters can have a leader only with the votes of a majority.
    const bool may_run = silent.size() >= d.cluster.quorum() || !fed.empty();
    if (!producing.empty()) text += " " + names_of(producing) + " produces blocks alone.";
    if (!fed.empty()) {
        text +=
            " The node of " + names_of(fed) +
            " gets new blocks, so the others may still be producing. A second sequencer would fork the chain.";
    } else if (may_run) {
        text += " The others may still be producing blocks. If they are down, " +
                std::string{producing.empty() ? "the chain has stopped." : "nothing stores the new blocks."};
    }

    auto advice = silent.empty() ? Advice{Action::decide, ids_of(held)} : advice_for_silent(silent);
    if (!silent.empty() && may_run && (!fed.empty() || advice.action == Action::check_host))
        advice = {Action::check_from_another_host,
                  ids_of(silent),
                  {},
                  "If they run, repair the network. If they are down, start them."};
    if (fed.empty() &&
        std::ranges::none_of(silent, [](const Member* member) { return member->foreign.has_value(); })) {
        auto& remark = advice.remark;
        remark += remark.empty() ? "" : " ";
        if (by_hold)
            remark += "First check on " + names_of(held) +
                      " that the volume of raft.storage.dir is mounted: if it is not, stop the conductor, "
                      "mount it, and start again. ";
        const auto* candidate = producing.empty() ? override_candidate(d) : nullptr;
        if (candidate != nullptr)
            remark +=
                "An override forks the chain if another sequencer runs. Only if none does, produce blocks "
                "meanwhile with: " +
                command_for("override on", candidate->id) + "; if";
        else
            remark += "If";
        remark += by_hold
                      ? " no other member can return, and the loss of the newest blocks is acceptable, start " +
                            names_of(votes_to_release(d)) +
                            " once with OP_CONDUCTOR_RAFT_JOIN=new, and remove that variable again."
                      : " the others are permanently lost: conductorctl recover";
    }
    d.add(may_run || !producing.empty() ? Severity::critical : Severity::stopped,
          by_hold ? Code::vote_held : Code::no_quorum, nullptr, text, advice,
          missing_blocks(!producing.empty(), !fed.empty()));
}

}  // namespace

// A fault of each host in turn stays below the count. The problem ends when three usual intervals have passed
// without a change, so it neither outlasts a burst by minutes nor comes and goes between slow changes.
void check_flapping(Diagnosis& d) {
    std::set<std::uint64_t> given_up;
    for (const auto* member : d.responding)
        for (const auto& event : member->report->events)
            if (event.kind == EventKind::transfer && !event.planned) given_up.insert(event.term);
    std::vector<std::int64_t> ages;
    for (const auto* member : d.responding)
        for (const auto& event : member->report->events) {
            const auto now_ms = member->report->unix_ms.value_or(0);
            const bool lately =
                event.unix_ms > 0 && event.unix_ms <= now_ms && now_ms - event.unix_ms < 600'000;
            // The turns on a stopped chain bring no block, and do not count.
            if (lately && event.first_block_ms != 0 && (!event.planned || given_up.contains(event.term - 1)))
                ages.push_back(now_ms - event.unix_ms);
        }
    if (ages.size() < 6) return;
    const auto [newest, oldest] = std::ranges::minmax(ages);
    if (newest > std::max<std::int64_t>(3 * (oldest - newest) / (std::ssize(ages) - 1), 15'000)) return;
    d.add(Severity::warning, Code::leader_flaps, nullptr,
          "Leadership has moved " + std::to_string(ages.size()) + " times in " + span_text(oldest) +
              " without a plan.",
          {.remark = "Look for a check that fails only on the leader, and for a member that cannot dial out. "
                     "Each move has its reason in: conductorctl log"});
}

void check_leadership(Diagnosis& d) {
    if (d.leader != nullptr) return;
    if (const auto leaders = d.cluster.leaders(); leaders.size() > 1) return report_two_leaders(d, leaders);
    if (d.cluster.voters() == 0 && report_locked_out(d)) return;
    if (const auto misnamed = std::ranges::find(d.cluster.members, NoReport::other_id, &Member::cause);
        d.responding.empty() && misnamed != d.cluster.members.end())
        return d.add(
            Severity::critical, Code::no_response, nullptr,
            "No conductor responds under its name. " + misnamed->id + " has the id " + misnamed->found_id + ".",
            advice_for_silence(*misnamed));
    if (d.responding.empty()) {
        Members all;
        for (const auto& member : d.cluster.members) all.push_back(&member);
        return d.add(
            Severity::critical, Code::no_response, nullptr,
            "No conductor responds. Unless only this host is cut off, the chain has stopped.",
            {Action::start_conductor, ids_of(all), {}, "Or ask another member: conductorctl status --rpc URL"});
    }
    if (report_hidden_leader(d) || report_starting(d)) return;
    if (d.cluster.voters() == 0) return report_no_cluster(d);
    if (report_locked_out(d) || report_displaced_founder(d) || report_waiting_sole_voter(d)) return;

    const bool produces =
        !d.select([](const Report& report) { return report.overridden && report.sequencing == true; }).empty();
    const auto severity = produces || !d.fed_from_outside().empty() ? Severity::critical : Severity::stopped;
    if (const auto moved = d.select([](const Report& report) { return report.address_moved; });
        moved.size() >= d.cluster.quorum())
        return d.add(severity, Code::majority_moved, nullptr,
                     "The cluster has no leader, because these members have new Raft addresses: " +
                         names_of(moved) + ".",
                     {Action::configure,
                      ids_of(moved),
                      {},
                      "Restore the old addresses. Or stop all conductors, keep the one with the newest Raft "
                      "log, and add the others again: conductorctl recover --address NEW_ADDRESS"});
    if (d.cluster.electors() < d.cluster.quorum()) return report_no_majority(d);
    if (const auto hung = d.select([](const Report& report) { return report.not_ready.disk_hangs; });
        !hung.empty())
        return d.add(severity, Code::no_leader, nullptr,
                     "The cluster has no leader, and the disks of these members hang: " + names_of(hung) + ".",
                     {Action::configure, ids_of(hung), {}, "Check their volumes of raft.storage.dir: dmesg."});
    d.add(severity, Code::no_leader, nullptr,
          "The cluster has no leader, although a majority of its voters responds.",
          {Action::inspect,
           ids_of(d.responding),
           {},
           "An election takes a few seconds. If this lasts, the members may not reach each other:",
           true});
}

}  // namespace conductor::cluster_view
