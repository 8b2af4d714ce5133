// The part of the diagnosis that explains why not exactly one sequencer produces stored blocks. A command is
// advised only if it removes the cause. Where the cause may follow leadership to the next member, the advice
// goes to a person, because transfers would go round in a circle.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/lost_head.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

Advice transfer_to(const Member& member) {
    return run_command({"transfer", "--to", member.id});
}

/// Leadership to a member that is free of the leader's trouble, or the step that frees such a member.
std::optional<Advice> move_on(const Diagnosis& d, const std::function<bool(const Member&)>& is_better) {
    const Member* paused = nullptr;
    for (const auto* member : d.responding) {
        if (member == d.leader || !member->voter || member->is_witness() || member->report->overridden ||
            node_is_silent(*member) || why_unfit(d.cluster, *member) || !is_better(*member))
            continue;
        if (!member->report->paused) return transfer_to(*member);
        if (paused == nullptr || advice_for_pause(*paused).needs_person()) paused = member;
    }
    if (paused != nullptr) return advice_for_pause(*paused);
    return std::nullopt;
}

bool any_member(const Member&) {
    return true;
}

Advice advice_for_fork(const Diagnosis& d) {
    const auto& report = *d.leader->report;
    const auto on_the_chain = [&](const Member& member) {
        const auto& other = *member.report;
        if (other.fork.branch != Branch::unknown) return other.fork.branch == Branch::on_chain;
        return other.head != report.head && !has_had_its_turn(d.cluster, member);
    };
    if (auto advice = move_on(d, on_the_chain)) return *advice;
    const auto keepers =
        d.select([](const Report& other) { return !other.leader && other.fork.branch == Branch::on_chain; });
    if (!keepers.empty() || !report.head) return advice_for_branch(*d.leader);
    // A silent member's node may have the replicated chain, or the blocks of an override.
    if (const auto silent = d.silent_voters(); !silent.empty()) return advice_for_silent(silent);
    return advice_for_lost_head(d.cluster, HeadLoss::other_branch);
}

Advice advice_for_peers(const Diagnosis& d, const StartBlocker& blocker) {
    for (const auto& id : blocker.members) {
        const auto* member = d.cluster.find(id);
        if (member == nullptr) continue;
        if (blocker.reason == WaitReason::peer_ahead && member->report) {
            if (member->report->fork.branch == Branch::forked)
                return {Action::decide,
                        {id},
                        {},
                        "The node of " + id +
                            " has blocks of an override on another branch. Let the other nodes sync to it. Or "
                            "discard these blocks: conductorctl waive-peer-check --force"};
            if (!member->voter)
                return {
                    Action::decide,
                    {id},
                    {},
                    "Only the nonvoter " + id +
                        " has the last blocks of its override. Repair the peer-to-peer connections, so that "
                        "the other nodes get them. Or restart its node, and let it continue: " +
                        command_for("member promote", id) +
                        "; or discard these blocks: conductorctl waive-peer-check --force"};
            if (const auto hindrance = why_not_leader(d.cluster, *member)) return hindrance->advice;
            if (!has_had_its_turn(d.cluster, *member)) return transfer_to(*member);
            return {Action::resync_node,
                    {id},
                    {},
                    "If its newest blocks may be discarded: conductorctl waive-peer-check --force"};
        }
        Advice advice{blocker.reason == WaitReason::peer_silent ? Action::check_network : Action::decide, {id}};
        if (!member->report) advice = advice_for_silence(*member);
        if (node_is_silent(*member)) advice = {Action::restart_node, {id}};
        if (blocker.reason == WaitReason::peer_silent && member->report)
            advice.remark = "The leader gets no status from its RPC port, so check peers.rpc too. ";
        else if (!advice.remark.empty())
            return advice;
        advice.remark +=
            blocker.reason == WaitReason::peer_ahead
                ? "If its newest blocks may be discarded: conductorctl waive-peer-check --force"
                : "If " + id + " neither sequences nor has newer blocks: conductorctl waive-peer-check";
        return advice;
    }
    return {Action::decide,
            {},
            {},
            "If no silent voter sequences or has newer blocks: conductorctl waive-peer-check"};
}

/// For the reasons that are the conductor's own, so that a restart of the node would not help.
std::optional<Advice> advice_for_wait(const Diagnosis& d) {
    using enum WaitReason;
    const auto reason = d.leader->report->waits_for.value_or(unknown);
    if (reason == other_chain || reason == no_conductor)
        return move_on(d, any_member).value_or(advice_for_health(*d.leader));
    if (reason == chain_undecided || reason == rate_limit || reason == shutting_down)
        return Advice{Action::wait};
    return std::nullopt;
}

Advice advice_for_start(const Diagnosis& d) {
    using enum WaitReason;
    const auto& leader = *d.leader;
    const auto& report = *leader.report;
    const auto untried = [&](const Member& member) { return !has_had_its_turn(d.cluster, member); };
    const auto blocker = report.start.blocker.value_or(StartBlocker{});
    if (auto advice = advice_for_wait(d)) return *advice;
    // Each call of a start has its time limit. A restart or a transfer would only begin a slow start anew,
    // unless this node must first import many blocks that another one has.
    if (report.starts_sequencer && !report.start.blocker && !d.cluster.forked(leader)) {
        const auto is_ahead = [&](const Member& member) {
            return is_behind(d.cluster, leader) && !member.report->paused && !is_behind(d.cluster, member) &&
                   untried(member);
        };
        return move_on(d, is_ahead).value_or(Advice{Action::wait});
    }
    if (node_is_silent(leader)) return move_on(d, any_member).value_or(advice_for_health(leader));
    if (blocker.reason == fork || (d.cluster.forked(leader) && blocker.reason != peer_silent))
        return advice_for_fork(d);
    switch (blocker.reason) {
        case no_unsafe_head:
        case peer_active:
        case peer_ahead:
        case peer_silent:
            return advice_for_peers(d, blocker);
        case rival_of_override:
            return {Action::resync_node,
                    {leader.id},
                    {},
                    "Compare the blocks with a public node first. If it has those of " + leader.id +
                        ": conductorctl waive-peer-check --force"};
        case left: {
            const auto keeps = [&](const Member& member) { return keeps_head(d.cluster, member); };
            return move_on(d, keeps).value_or(
                Advice{Action::inspect,
                       {leader.id},
                       {},
                       "The log of " + leader.node_name() + " on " + leader.id +
                           " says why it drops the stored blocks. Check its L1 endpoint."});
        }
        case behind:
        case not_inserted:
        case post_failed:
        case post_too_large:
        case payload_corrupt: {
            const auto nearer = [&](const Member& member) {
                const auto& head = member.report->head;
                return head && report.head && head->number > report.head->number;
            };
            if (is_being_repaired(report)) return {Action::wait};
            return move_on(d, nearer).value_or(Advice{Action::resync_node, {leader.id}});
        }
        case peer_overridden:  // the member has denied it, or an earlier check would have found it
        case unconfirmed:
        case no_first_poll:
            return {Action::wait};
        default:
            break;
    }
    if (report.start.blocker && report.start.blocker->reason == WaitReason::start_failed &&
        !node_is_silent(leader))
        return move_on(d, untried)
            .value_or(Advice{Action::restart_node, {leader.id}, {}, remedy_of_failed_start(leader)});
    if (!report.start.blocker && !why_unfit(d.cluster, leader) && !stands_still(d.cluster, report))
        return {Action::wait};
    return move_on(d, untried)
        .value_or(Advice{Action::restart_node,
                         {leader.id},
                         {},
                         "If that does not help: " + command_for("health", leader.id)});
}

Advice resume_everyone(const Diagnosis& d) {
    // A bootstrap has ended early, and a resume would add no member.
    const auto& own = *d.leader->report;
    const bool unfinished = own.servers.size() == 1 && !own.stored_head && !own.peers.configured.empty();
    auto advice = unfinished ? run_command({"bootstrap"}) : run_command({"resume", "--all"});
    for (const auto* member : d.responding) {
        if (member->report->overridden) return advice_for_override(d, *member);
        // Another operator's maintenance goes on.
        if (is_drained(*member) || node_is_silent(*member)) return advice_for_pause(*d.leader);
        if (!member->report->own_override.ended) continue;
        advice.action = Action::restart_node;
        advice.members.push_back(member->id);
        advice.remark = advice_for_pause(*member).remark;
    }
    return advice;
}

// A resume fails without a node, and is useless on a node that cannot start.
Advice advice_for_paused_leader(const Diagnosis& d) {
    const auto& leader = *d.leader;
    if (d.cluster.forked(leader) && leader.report->sequencing != true) return advice_for_fork(d);
    const auto own = d.all_paused() ? resume_everyone(d) : advice_for_pause(leader);
    if (leader.report->sequencing == true) {
        // Once resumed, it may stop its unhealthy sequencer, so another member must be able to take over.
        const auto* next = best_successor(d.cluster, leader.id);
        const bool stuck = leader.report->health == Health::unhealthy && stops_if_unhealthy(*leader.report) &&
                           (next == nullptr || why_unfit(d.cluster, *next));
        return stuck ? advice_for_health(leader) : own;
    }
    // The last blocks of its override may be on its node alone, so no other member could start.
    if (leader.report->own_override.ended) return own;
    const bool leader_is_able = !node_is_silent(leader) && !advice_for_pause(leader).needs_person();
    if (leader_is_able && !own.needs_person()) return own;
    const auto other = move_on(d, any_member);
    if (other && !other->needs_person()) return *other;
    return leader_is_able ? advice_for_pause(leader) : own;
}

void check_sequencers(Diagnosis& d) {
    if (d.sequencing.empty()) return;
    // One of them goes on, so that the advice does not stop the chain.
    const auto* keeper = *std::ranges::max_element(d.sequencing, {}, [](const Member* member) {
        return std::pair{member->report->leader, member->report->overridden};
    });
    for (const auto* member : d.sequencing) {
        const auto& report = *member->report;
        if (report.leader) continue;
        const auto stop =
            report.stop_failed
                ? Advice{Action::restart_node, {member->id}, {}, "Its conductor has failed to stop it."}
                : run_command({"sequencer", "stop", member->id});
        if (member != keeper) {
            d.add(Severity::critical, Code::two_sequencers, member,
                  "Several sequencers are active (" + names_of(d.sequencing) + "), and " + member->id +
                      " does not lead. The chain may fork.",
                  report.overridden && d.leader != nullptr ? advice_for_override(d, *member) : stop);
        } else if (d.leader != nullptr && !report.overridden) {
            d.add(stands_still(d.cluster, report) ? Severity::stopped : Severity::critical,
                  Code::follower_sequences, member,
                  "The sequencer of " + member->id + " is active, but " + d.leader->id +
                      " leads. Its blocks are not stored.",
                  stop);
        }
    }
}

void check_production(Diagnosis& d, const Member& producer) {
    const auto& id = producer.id;
    const auto& report = *producer.report;
    const auto cure = [&](const Advice& otherwise) {
        if (report.overridden && d.leader != nullptr) return advice_for_override(d, producer);
        return report.paused && !report.overridden ? advice_for_paused_leader(d) : otherwise;
    };
    if (report.not_ready.node_lacks_conductor)
        return d.add(Severity::critical, Code::unstored_blocks, &producer,
                     "The node of " + id +
                         " publishes blocks without storing them, because it has no conductor enabled.",
                     {Action::restart_node, {id}});
    if (report.publishes_unstored)
        d.add(Severity::critical, Code::unstored_blocks, &producer,
              "The node of " + id + " publishes blocks without storing them, because it is still overridden.",
              report.overridden ? advice_for_override(d, producer) : Advice{Action::restart_node, {id}});
    if (!report.overridden && (report.fork.offers_conflict || d.cluster.forked(producer)))
        d.add(Severity::critical, report.fork.offers_conflict ? Code::offers_rival : Code::forked, &producer,
              "The sequencer of the leader " + id + " builds on another branch than the replicated chain.",
              cure(advice_for_branch(producer)));
    if (!stands_still(d.cluster, report)) return;
    // A leader that is not paused hands over by itself. If the chain still stands, that has not helped.
    const auto age = newest_block_age_ms(d.cluster);
    Advice advice{
        Action::restart_node, {id}, {}, "If that does not help, check its execution client and its L1 node."};
    if (above_the_log(report) && !builds_unstored(report) && report.head_age_ms && report.head_age_ms < age)
        advice = {Action::inspect,
                  {id},
                  {},
                  std::string{"Its node gets blocks that it does not commit. If it derives them from L1, the "
                              "sequencing window has expired: "} +
                      window_remedy + ". Otherwise restart " + producer.node_name() + " on " + id + "."};
    if (report.spares_only_copy)
        advice = {
            Action::wait,
            {},
            {},
            "Leadership moves in a few seconds, unless the execution client of " + id + " returns first."};
    const auto& refused = report.refused_commit;
    if (refused && refused->of_caller)
        advice =
            configure_on(id, "if that caller is its " + producer.node_name() +
                                 ", do as the refusal says. Otherwise restart " + producer.node_name() + ".");
    d.add(Severity::stopped, Code::chain_stalled, &producer,
          "The sequencer of " + id + " is active, but " + (refused ? "no block is stored" : "builds no block") +
              (age ? "; the newest one came " + span_text(*age) + " ago." : ".") +
              (report.spares_only_copy
                   ? " No other node has that block, and a failover now would leave it unpublished."
                   : "") +
              (report.lacks_l1 ? " Its node gets no blocks from L1." : "") +
              (refused ? " The conductor has just refused a commit: " + refused->error + "." : ""),
          cure(advice));
}

bool check_lost_head(Diagnosis& d) {
    const auto lost = lost_head(d.cluster);
    if (!lost) return false;
    const auto& report = *d.leader->report;
    const auto at = "block " + std::to_string(report.head->number);
    const std::map<HeadLoss, std::string> doings{
        {HeadLoss::left, "has gone back to " + at + ", because L1 has dropped the later ones"},
        {HeadLoss::other_branch, "is at " + at + " on another branch"},
        {HeadLoss::dropped, "is at " + at + ", and drops the stored blocks after it"},
        {HeadLoss::refused, "is at " + at + ", and does not take the next stored block"},
        {HeadLoss::behind, "is at " + at + ", and is not being repaired from the Raft log"},
        {HeadLoss::unseen, "refuses to build on it, although its execution client still has it"}};
    d.add(Severity::stopped, Code::head_lost, d.leader,
          "No node has the replicated head, block " + std::to_string(report.stored_head->number) +
              ". The node of the leader " + d.leader->id + " " + doings.at(lost->loss) + ".",
          lost->settled ? advice_for_lost_head(d.cluster, lost->loss) : Advice{Action::wait});
    return true;
}

bool check_foreign_log(Diagnosis& d) {
    if (!log_follows_another_chain(d.cluster)) return false;
    const auto& report = *d.leader->report;
    d.add(
        Severity::stopped, Code::head_lost, d.leader,
        "The Raft log keeps getting blocks that no member's node builds or has, lately block " +
            std::to_string(report.stored_head->number) + ". The node of the leader " + d.leader->id +
            " is at block " + std::to_string(report.head->number) +
            ", so a sequencer of another chain probably has the URL of this conductor.",
        {Action::decide,
         {d.leader->id},
         {},
         "Find the node that commits these blocks, and give it the URL of its own conductor. Only if they are "
         "another chain's, discard them: " +
             command_for("reset-head", report.head->hash)});
    return true;
}

// The blocks come from a silent member's node, or from a sequencer outside the cluster.
void report_other_sequencer(Diagnosis& d) {
    Advice advice{
        Action::decide,
        {},
        {},
        "Find the sequencer that publishes these blocks, and stop it. The leader then starts by itself."};
    for (const auto& member : d.cluster.members)
        if (member.listed && !member.report) advice.members.push_back(member.id);
    if (!advice.members.empty())
        advice.remark = "Look at the node of " + text::join(advice.members, " and ") +
                        " first, which may be overridden. " + advice.remark;
    d.add(Severity::critical, Code::other_sequencer, nullptr,
          "The leader " + d.leader->id +
              " does not start, because its stopped node gets blocks that the Raft log lacks. Another "
              "sequencer produces them, and they are not stored.",
          advice);
}

// The leader does not start while another member is overridden, or was when it was last seen.
bool check_overrides_in_the_way(Diagnosis& d) {
    const auto& report = *d.leader->report;
    auto held = report.peers.overridden;
    if (report.start.blocker && report.start.blocker->reason == WaitReason::peer_overridden)
        held.insert(held.end(), report.start.blocker->members.begin(), report.start.blocker->members.end());
    for (const auto& member : d.cluster.members) {
        if (member.report && member.report->overridden && (&member != d.leader || report.paused)) {
            d.add(node_is_silent(member) ? Severity::critical : Severity::stopped, Code::no_sequencer, d.leader,
                  member.id + " is overridden, so no leader starts, and its own sequencer " +
                      (node_is_silent(member)
                           ? "does not respond. Unless it still produces blocks, the chain has stopped."
                           : "is not active."),
                  advice_for_override(d, member));
            return true;
        }
        if (member.report || std::ranges::count(held, member.id) == 0) continue;
        auto advice = advice_for_silence(member);
        const bool lives = !d.fed_from_outside().empty();
        if (!lives && advice.remark.empty())
            advice.remark =
                "Only if its sequencer is certainly down, because otherwise the chain forks: "
                "conductorctl waive-peer-check";
        d.add(Severity::critical, Code::override_held, &member,
              "The leader " + d.leader->id + " does not start, because " + member.id +
                  " was overridden and does not respond. " +
                  (lives ? "Its node still produces blocks, which are not stored."
                         : "Unless its node still produces blocks, the chain has stopped."),
              advice, missing_blocks(false, lives));
        return true;
    }
    return false;
}

void check_idle_leader(Diagnosis& d) {
    const auto& report = *d.leader->report;
    const auto& id = d.leader->id;
    if (check_overrides_in_the_way(d)) return;
    if (report.witness)
        return d.add(Severity::stopped, Code::no_sequencer, d.leader,
                     "The witness " + id + " leads, and no member with a node has taken over.",
                     move_on(d, any_member)
                         .value_or(Advice{.remark = "Bring back a voter that has a node:", .doctor = true}));
    const auto code = d.all_paused() ? Code::all_paused : Code::leader_paused;
    const auto* about = d.all_paused() ? nullptr : d.leader;
    const auto paused =
        d.all_paused() ? std::string{"All members are paused"} : "The leader " + id + " is paused";
    if (report.paused && !d.fed_from_outside().empty())
        return d.add(Severity::warning, code, about,
                     paused + ", and a sequencer outside the cluster produces blocks.",
                     {Action::decide,
                      {},
                      {},
                      "A resume would fork the chain while that sequencer runs. To take over, stop it first. "
                      "Afterwards: conductorctl resume --all"},
                     {.causes = {"other sequencer"}});
    if (report.paused)
        return d.add(Severity::stopped, code, about,
                     paused + (node_is_silent(*d.leader) ? ", and the node of " + id + " does not respond."
                                                         : ", and no sequencer produces blocks."),
                     advice_for_paused_leader(d));
    if (report.start.blocker && report.start.blocker->reason == WaitReason::other_sequencer)
        return report_other_sequencer(d);
    std::string why = report.waits_for ? text::concat(", because ", sentence_of(*report.waits_for), ".") : ".";
    if (!report.start.error.empty() && !advice_for_wait(d)) why = ": " + report.start.error;
    d.add(Severity::stopped, Code::no_sequencer, d.leader,
          "The leader " + id + " does not produce blocks" + why, advice_for_start(d));
}

}  // namespace

Advice advice_for_override(const Diagnosis& d, const Member& member) {
    const auto& report = *member.report;
    const auto off = run_command({"override", "off", member.id});
    // The override ends only when the node has confirmed its stop.
    if (report.own_override.ending) return {Action::restart_node, {member.id}};
    if (node_is_silent(member)) return {Action::restart_node, {member.id}, off.command};
    if (d.leader == nullptr) {
        const auto silent = d.silent_voters();
        auto advice = silent.empty() ? Advice{Action::wait} : advice_for_silent(silent);
        if (advice.remark.empty()) advice.remark = "When a majority is back: " + to_text(off);
        return advice;
    }
    const bool ordinary_leader = report.leader && !report.paused && !report.publishes_unstored;
    const bool chain_needs_it = report.sequencing != false && d.sequencing.size() < 2;
    if (const auto hindrance = why_override_must_last(d.cluster, member); hindrance && chain_needs_it)
        return hindrance->advice;
    if (!chain_needs_it || ordinary_leader || !why_not_leader(d.cluster, *d.leader)) return off;
    // Its sequencer is stopped only when another member can go on.
    const auto* next = best_successor(d.cluster, member.id);
    if (next == nullptr) return {Action::restart_node, {member.id}, off.command};
    const auto hindrance = why_not_leader(d.cluster, *next);
    if (!hindrance) return off;
    auto advice = hindrance->advice;
    // op-conductor ignores the overrides of others, and would start beside this one.
    if (!next->conductord && !advice.needs_person())
        advice = {Action::decide,
                  {next->id},
                  {},
                  "When the node of " + next->id + " has caught up: " + to_text(advice, member.node_name())};
    return advice;
}

// Users and L1 may have the other branch, so a rewind could destroy the right chain. It would not last either,
// because the node would follow that sequencer again.
void check_growing_branch(Diagnosis& d) {
    Members followers;
    bool too_early = false;
    for (const auto* member : d.responding) {
        // The branch of a member's override has its own problems and advice.
        if (builds_unstored(*member->report) && d.cluster.forked(*member)) return;
        if (follows_growing_branch(d.cluster, *member)) followers.push_back(member);
        too_early = too_early || (d.cluster.forked(*member) && began_to_watch(*member->report));
    }
    if (followers.empty() && !too_early) return;
    Advice advice{Action::wait};
    if (!followers.empty())
        advice = {
            Action::decide,
            ids_of(followers),
            {},
            "Leave the nodes as they are, and find the sequencer that publishes the other branch. Compare "
            "both branches with a public node, then stop the sequencer of the wrong one."};
    for (auto& problem : d.problems) {
        if (problem.advice.action != Action::resync_node) continue;
        problem.advice = advice;
        problem.fix = to_text(advice);
    }
    if (followers.empty() || d.sequencing.size() > 1 || d.has(Code::other_sequencer, "")) return;
    d.add(Severity::critical, Code::two_sequencers, nullptr,
          "The stopped node of " + names_of(followers) +
              " gets new blocks on another branch, so two sequencers may run, one of them outside the cluster.",
          advice);
}

void check_chain(Diagnosis& d) {
    if (leader_refuses_payloads(d) || check_foreign_log(d)) return check_sequencers(d);
    // Such a node also lacks the head or refuses its start, and the advice for those would not help.
    if (d.leader != nullptr && !d.leader->report->paused && stands_still(d.cluster, *d.leader->report) &&
        d.cluster.override_producer() == nullptr && check_node_blocker(d, *d.leader, Severity::stopped))
        return check_sequencers(d);
    // A stuck node may hold the blocks that the others lack, and `reset-head` would give them up for good.
    const auto is_stuck = [&](const Member* member) {
        return check_node_blocker(d, *member, Severity::stopped);
    };
    if (lost_head(d.cluster) && std::ranges::any_of(d.responding, is_stuck)) return check_sequencers(d);
    const bool head_is_lost = check_lost_head(d);
    check_sequencers(d);
    if (head_is_lost) return;
    for (const auto* member : d.sequencing)
        if (member == d.leader || member->report->overridden) check_production(d, *member);
    if (d.leader == nullptr) return;
    const bool cannot_tell = !d.leader->conductord && !d.leader->report->sequencing;
    // A node may build blocks although it does not answer its conductor.
    const bool commits = node_is_silent(*d.leader) && stores_blocks(d.cluster, *d.leader->report);
    if (d.sequencing.empty() && !cannot_tell && !commits) return check_idle_leader(d);
    if (d.all_paused())
        d.add(Severity::warning, Code::all_paused, nullptr,
              "All members are paused. If the sequencer fails, no member takes over.",
              d.leader->report->sequencing == true && !d.leader->report->overridden
                  ? advice_for_paused_leader(d)
                  : resume_everyone(d));
}

}  // namespace conductor::cluster_view
