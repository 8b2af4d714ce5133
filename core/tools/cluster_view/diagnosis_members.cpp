// The part of the diagnosis that looks at one member at a time.
#include "core/tools/cluster_view/diagnosis_members.hpp"

#include <algorithm>
#include <tuple>

#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

std::string time_text(std::int64_t unix_ms) {
    return utc_text(unix_ms).substr(0, 19) + " UTC";
}

/// Who, when and why, as far as the member knows.
std::string pause_details(const Report& report) {
    if (!report.pause) return {};
    const auto& pause = *report.pause;
    std::string out;
    if (!pause.by.empty()) out += " by " + pause.by;
    if (pause.since_ms) out += " at " + time_text(*pause.since_ms);
    return pause.reason.empty() ? out : out + " (" + pause.reason + ")";
}

std::string expiry_details(const Report& report) {
    if (report.own_override.ending) return " The override is ending, but the node has not confirmed its stop.";
    if (!report.own_override.until_ms) return {};
    const auto until = *report.own_override.until_ms;
    const bool ahead = report.unix_ms && *report.unix_ms >= 0 && until > *report.unix_ms;
    return " The override expires at " + time_text(until) +
           (ahead ? ", in " + span_text(until - *report.unix_ms) : "") + ", and its sequencer is then stopped.";
}

// An older configuration is on its way to the newer one. op-conductor reports no version to tell them apart.
bool disagrees(const Diagnosis& d, const Member& member) {
    const auto& report = *member.report;
    if (report.servers.empty() || d.leader == nullptr || d.cluster.version == 0 || !member.conductord)
        return false;
    const bool follows_stranger = !report.leader_id.empty() && d.cluster.find(report.leader_id) == nullptr &&
                                  report.term >= d.leader->report->term;
    if (report.membership_version < d.cluster.version && !follows_stranger) return false;
    const auto same = [](const Server& one, const Server& other) {
        return std::tie(one.id, one.address, one.voter) == std::tie(other.id, other.address, other.voter);
    };
    return !std::ranges::is_permutation(report.servers, d.leader->report->servers, same);
}

/// The host at which the member was asked; empty for the caller's own.
std::string_view remote_host(const Member& member) {
    const auto host = parse_url(member.rpc).host;
    return is_loopback_host(host) ? std::string_view{} : host;
}

bool is_ip_address(std::string_view host) {
    return !host.empty() && (host.front() == '[' || host.find_first_not_of("0123456789.") == host.npos);
}

bool are_on_different_hosts(const Member& member, const Member& other) {
    if (other.id == member.id || other.address.empty() || other.foreign) return false;
    const auto host = remote_host(member);
    const auto other_host = remote_host(other);
    if (!is_loopback_address(other.address)) return host != other_host;
    if (member.listed && other.listed && is_loopback_address(member.address))
        return false;  // a leader has reached both on loopback
    // op-conductor does not report what it advertises.
    const auto& advertised = member.report->address;
    const bool same_port = !advertised.empty() && other.report && other.report->address == advertised;
    // Different names prove nothing, because a reverse proxy may give each member of one machine its own.
    return same_port || (host != other_host && is_ip_address(host) && is_ip_address(other_host));
}

// A sequencer that runs is not stopped for it, so nothing else would show this before the next failover.
void check_remembered_override(Diagnosis& d, const Member& member) {
    const auto holders = d.select(
        [&](const Report& report) { return std::ranges::count(report.peers.overridden, member.id) > 0; });
    if (holders.empty() || d.leader == nullptr || d.has(Code::override_held, member.id)) return;
    auto advice = advice_for_silence(member);
    if (advice.remark.empty())
        advice.remark =
            "Only if its sequencer is certainly down, because otherwise the chain forks: conductorctl "
            "waive-peer-check";
    d.add(
        Severity::warning, Code::override_held, &member,
        member.id + " was overridden when it last responded, so the next leader will not start its sequencer.",
        advice);
}

void check_silent(Diagnosis& d, const Member& member) {
    check_remembered_override(d, member);
    auto advice = advice_for_silence(member);
    if (member.rpc.empty())
        return d.add(Severity::warning, Code::no_address, &member,
                     "The RPC address of " + member.id + " is unknown" +
                         (member.cause == NoReport::secret_path ? ": " + member.error : "") + ".",
                     advice);
    if (member.locked())
        return d.add(Severity::warning, Code::locked, &member, silence_of(member), advice,
                     {.causes = {member.unlock}});
    if (!member.listed && d.cluster.voters() > 0) {
        advice = {Action::configure,
                  {member.id},
                  {},
                  "It is not a member. Remove its address from the cluster file, peers.rpc or --rpc."};
    } else if (d.leader != nullptr && !d.has(Code::override_held, member.id) &&
               !d.has(Code::other_sequencer, "")) {
        advice.remark += std::string{advice.remark.empty() ? "" : " "} +
                         "If it is permanently lost: " + command_for("member replace", member.id) +
                         " NEW_ID RAFT_ADDRESS";
    }
    d.add(Severity::warning, Code::unreachable, &member, silence_of(member), advice);
}

void check_membership(Diagnosis& d, const Member& member, const Report& report) {
    const auto& id = member.id;
    const auto add_it = command_for("member add", id) + " " +
                        (report.address.empty() ? "RAFT_ADDRESS" : shell_word(report.address));
    const auto warn = [&](Code code, const std::string& text, const Advice& advice) {
        d.add(Severity::warning, code, &member, text, advice,
              code == Code::not_ready ? Particulars{.causes = {report.not_ready.text}} : Particulars{});
    };
    if (d.has(Code::founder_displaced, id)) return;
    if (!report.refused_leader.empty() && !report.displaced)
        warn(Code::foreign_leader,
             id + " has refused the leader of another cluster: " + report.refused_leader + ".",
             {Action::decide,
              {id},
              {},
              "If that is an old member of this cluster, stop its conductor and its sequencer. Otherwise "
              "correct "
              "the Raft address that leads it here."});
    if (loopback_fault(d.cluster, member)) return;  // check_addresses() has the remedy
    if (report.not_ready.node_lacks_conductor || report.not_ready.disk_hangs) {
        warn(Code::not_ready, id + " is not ready: " + report.not_ready.text, advice_for_health(member));
    } else if (!member.listed) {
        // An operator may have removed it on purpose.
        if (d.cluster.voters() > 0 && !report.leader)
            warn(Code::not_a_member, id + " is not a member of the cluster.",
                 {Action::decide, {id}, {}, "Stop it, or add it: " + add_it});
    } else if (disagrees(d, member)) {
        // A newer configuration may come from a change after the leader's report.
        const bool may_be_later = report.membership_version > d.cluster.version &&
                                  report.term >= d.leader->report->term &&
                                  (report.leader_id.empty() || d.cluster.find(report.leader_id) != nullptr);
        warn(Code::other_configuration,
             id + " lists other members or addresses than the leader " + d.leader->id + ".",
             may_be_later ? Advice{Action::wait, {id}, {}, "If this lasts, compare: conductorctl members"}
                          : Advice{Action::empty_member, {id}, {}, "Do this only if it lasts."});
    } else if (!report.not_ready.text.empty() && report.servers.size() == 1 &&
               report.servers.front().id == id && d.cluster.voters() > 1 &&
               (report.leader_id.empty() || report.leader_id == id)) {
        // It runs on a copy of its data from the time when it was the only voter. A founder that follows a
        // leader is only catching up from the first entry.
        warn(Code::not_ready, id + " is not ready: " + report.not_ready.text, {Action::empty_member, {id}});
    } else if (report.vote_held) {
        if (!d.has(Code::vote_held, ""))
            warn(Code::not_ready,
                 id + " is not ready: its vote is held until a leader has given it the Raft log.",
                 {.remark = "If this lasts beside a leader:", .doctor = true});
    } else if (report.address_moved) {
        warn(Code::not_ready, id + " is not ready: " + report.not_ready.text,
             d.leader != nullptr && !report.address.empty()
                 ? run_command({"member", "add", id, report.address})
                 : Advice{Action::configure, {id}, {}, "Give it the listed address again."});
    } else if (!report.not_ready.text.empty() && !d.has(Code::sole_voter_waits, id)) {
        const auto text = id + " is not ready: " + report.not_ready.text;
        if (!node_is_silent(member)) return warn(Code::not_ready, text, {.doctor = true});
        d.add(Severity::warning, Code::awaits_node, &member, text,
              {Action::restart_node, {id}, {}, "If that does not help:", true},
              {.causes = {CheckState::node_down}});
    } else if (d.leader != nullptr && &member != d.leader && report.leader_id.empty() && !report.overridden) {
        warn(Code::cut_off, id + " has no contact with the leader " + d.leader->id + ".",
             {Action::check_network, {id}, {}, "To find the broken link:", true});
    }
}

// An old head comes and goes with the other faults, so it is no cause of its own.
Particulars failing_gates(const Member& member) {
    Particulars out;
    for (const auto& check : member.report->checks)
        if (check.gate && member.report->health != Health::stalled && check.fails())
            out.causes.insert(check.cause);
    out.causes.erase(CheckState::old_head);
    if (node_hangs(member)) out.causes.insert(CheckState::node_down);
    return out;
}

void check_node(Diagnosis& d, const Member& member, const Report& report) {
    const auto& id = member.id;
    if (report.not_ready.disk_hangs || check_node_blocker(d, member, Severity::warning)) return;
    if (d.has(Code::forked, id) || d.has(Code::offers_rival, id)) return;
    // The nodes are not at fault, and each of them looks forked, behind or unhealthy.
    if (d.leader != nullptr && d.has(Code::head_lost, d.leader->id) && !node_is_silent(member)) return;
    const auto* producer = d.cluster.override_producer();
    if (report.fork.left && d.cluster.forked(member))
        return d.add(
            Severity::warning, Code::forked, &member,
            "The node of " + id +
                " has left the replicated chain, because by its view of L1 those blocks were dropped. It "
                "cannot take over.",
            advice_for_branch(member));
    if (d.cluster.forked(member))
        return d.add(
            Severity::warning, Code::forked, &member,
            "The node of " + id + " is forked: " +
                (report.head ? "its block " + std::to_string(report.head->number) : "its head") +
                " is on another branch than " +
                (producer != nullptr && producer != &member ? "the chain of the overridden " + producer->id
                                                            : "the replicated chain") +
                ". It cannot take over.",
            {Action::resync_node, {id}});
    if (report.fork.offers_conflict)
        return d.add(Severity::warning, Code::offers_rival, &member,
                     "The node of " + id +
                         " keeps committing a block that conflicts with a stored one. It gets no leadership.",
                     {Action::resync_node, {id}});
    // While the chain stands still, every member is stalled. That is a consequence, not a cause.
    const bool consequence =
        report.health == Health::stalled && !d.problems.empty() && d.problems.front().critical;
    const auto gates = failing_gates(member);
    if (engine_is_silent(member))
        d.add(Severity::warning, report.health == Health::unhealthy ? Code::unhealthy : Code::node_silent,
              &member,
              "The execution client of " + id + " does not respond, although " + member.node_name() + " does." +
                  (report.spares_only_copy ? " A failover now would leave its newest block unpublished." : ""),
              advice_for_health(member), gates);
    // op-conductor names no cause, and is unhealthy on every stopped chain.
    else if (!report.health.empty() && report.health != Health::healthy && !consequence)
        d.add(Severity::warning, gates.causes.empty() ? Code::stalled : Code::unhealthy, &member,
              "The sequencer of " + id + " is " + report.health.text() +
                  (report.health_reason.empty() ? "." : ": " + report.health_reason) +
                  (report.awaits_certificate ? ". It keeps leadership until another member has passed its own "
                                               "check with a client certificate, because all may have expired."
                                             : ""),
              advice_for_health(member), gates);
    // The health check waits longer for a node that hangs. A start that is under way has its own time limits.
    else if (report.not_ready.text.empty() && !d.has(Code::no_sequencer, id) &&
             !d.has(Code::leader_paused, id) && node_hangs(member) && !report.starts_sequencer)
        d.add(Severity::warning, Code::node_silent, &member, "The node of " + id + " does not respond.",
              {Action::restart_node, {id}, {}, "If that does not help, check its execution client."}, gates);
    else if (const auto pending = pending_gate(member); pending && report.not_ready.text.empty())
        d.add(Severity::warning, Code::check_pending, &member,
              id + " is not in service yet: " + pending->reason + ".", pending->advice);
    if (const auto lag = d.cluster.lag(member).value_or(0); is_behind(d.cluster, member))
        d.add(Severity::warning, Code::behind, &member,
              "The node of " + id + " is " + std::to_string(lag) + " blocks behind.",
              {Action::inspect,
               {id},
               {},
               "Check the peer-to-peer connections of " + member.node_name() +
                   " and of its execution client: " + command_for("health", id)});
}

void check_network_of(Diagnosis& d, const Member& member) {
    const auto& difference = member.report->wrong_chain;
    if (d.cluster.on_other_chain(member))
        return d.add(Severity::warning, Code::wrong_chain, &member,
                     "The node of " + member.id + " is on another chain than the cluster" +
                         (difference.empty() ? "." : ": " + difference + "."),
                     advice_for_other_chain(member), {.causes = {"outvoted", difference}});
    if (difference.empty()) return;
    d.add(Severity::warning, Code::wrong_chain, &member,
          "The node of " + member.id + " is on another chain than the configured one: " + difference + ".",
          configure_on(
              member.id,
              "correct network or rollup.config, or point node.rpc and execution.rpc at this chain's node."),
          {.causes = {difference}});
}

void check_callers(Diagnosis& d, const Member& member, const Report& report) {
    // The caller is then the member's own node, and `wrong_chain` has the cause.
    const bool has_wrong_url =
        d.cluster.on_other_chain(member) || (!report.wrong_chain.empty() && !report.chain_proven);
    if (report.stray_caller.empty() || has_wrong_url) return;
    d.add(Severity::warning, Code::stray_caller, &member,
          "A caller at " + report.stray_caller + " keeps committing blocks to " + member.id +
              " whose parent its node lacks. They are refused, so that caller's chain may have stopped.",
          {Action::configure,
           {member.id},
           {},
           "Find the node that connects from this address, and give it the URL of its own conductor "
           "(OP_NODE_CONDUCTOR_RPC)."});
}

void check_pause(Diagnosis& d, const Member& member, const Report& report) {
    if (!report.paused || report.overridden) return;
    const auto reason = report.pause.value_or(Pause{}).reason;
    if (is_drained(member))
        return d.add(Severity::warning, Code::paused, &member,
                     member.id + " was drained" + pause_details(report) + " and will not take over.",
                     advice_for_pause(member), {.causes = {reason, "drained"}});
    if (!member.voter || report.witness || d.has(Code::all_paused, "") || d.has(Code::leader_paused, member.id))
        return;
    const bool leads = &member == d.leader;
    const auto details = pause_details(report);
    // With compat=go, as with op-conductor, resuming an unhealthy leader stops its sequencer.
    d.add(Severity::warning, Code::paused, &member,
          member.id +
              (leads ? " is paused. If its sequencer fails, it does not transfer leadership."
                     : " is paused and will not take over.") +
              (details.empty() ? "" : " It was paused" + details + "."),
          leads && report.health == Health::unhealthy ? advice_for_health(member) : advice_for_pause(member),
          {.causes = {reason, leads ? "leader" : "follower"}});
}

}  // namespace

bool check_node_blocker(Diagnosis& d, const Member& member, Severity severity) {
    const auto& report = *member.report;
    if (report.node_blocker.text.empty()) return false;
    if (d.has(Code::node_stuck, member.id)) return true;
    d.add(severity, Code::node_stuck, &member,
          "The node of " + member.id + " cannot continue: " + report.node_blocker.cause + ".",
          advice_for_node_blocker(member), {.causes = {report.node_blocker.remedy}});
    return true;
}

Advice loopback_remedy(const std::string& id) {
    return configure_on(
        id,
        "set consensus.addr to 0.0.0.0 and consensus.advertised to the HOST:PORT at which the other hosts "
        "reach it, and restart its conductor.");
}

std::optional<LoopbackFault> loopback_fault(const Cluster& cluster, const Member& member) {
    if (!member.report) return std::nullopt;
    const auto& id = member.id;
    const auto& advertised = member.report->address;
    const auto open_port = loopback_remedy(id);
    if (std::ranges::count(member.report->peers.unreachable, id) > 0)
        return LoopbackFault{id + " advertises " + advertised + ", but its Raft port listens on loopback only",
                             open_port};

    const bool advertises_loopback = is_loopback_address(advertised);
    if (!advertises_loopback && !is_loopback_address(member.address)) return std::nullopt;
    const auto remote = std::ranges::find_if(
        cluster.members, [&](const Member& other) { return are_on_different_hosts(member, other); });
    if (remote == cluster.members.end()) return std::nullopt;
    // The cluster keeps a founder's first address after the operator has corrected the options.
    const bool is_corrected = !advertises_loopback && !advertised.empty();
    return LoopbackFault{id + " has the Raft address " + (advertises_loopback ? advertised : member.address) +
                             ", which " + remote->id + " cannot reach from another host",
                         is_corrected ? run_command({"member", "add", id, advertised}) : open_port};
}

void check_addresses(Diagnosis& d) {
    std::vector<std::string> ids, sentences;
    for (const auto* member : d.responding) {
        if (const auto fault = loopback_fault(d.cluster, *member)) {
            d.add(d.leader == nullptr ? Severity::critical : Severity::warning, Code::wrong_address, member,
                  fault->text + ".", fault->advice, caused_by({member->id}));
            continue;
        }
        // A member with another one's address gets the messages for that one, and does not notice that it has
        // moved.
        const auto& own = member->report->address;
        const auto owner = std::ranges::find_if(
            d.cluster.members, [&](const Member& other) { return other.listed && other.address == own; });
        if (!member->listed || own == member->address || owner == d.cluster.members.end()) continue;
        ids.push_back(member->id);
        sentences.push_back(member->id + " advertises " + own + ", which is the Raft address of " + owner->id +
                            ". Its own is " + member->address + ".");
    }
    if (ids.empty()) return;
    d.add(d.leader == nullptr ? Severity::critical : Severity::warning, Code::wrong_address,
          d.cluster.find(ids.front()), text::join(sentences, " "),
          {Action::configure,
           ids,
           {},
           "Give " + text::join(ids) +
               " the listed address again, in consensus.advertised and consensus.addr, and restart the "
               "conductor."},
          caused_by(ids));
}

void check_strangers(Diagnosis& d) {
    for (const auto& member : d.cluster.members) {
        if (!member.foreign) continue;
        const auto& report = *member.foreign;
        const bool knows_us = std::ranges::any_of(report.servers, [&](const Server& server) {
            const auto* listed = d.cluster.find(server.id);
            return listed != nullptr && listed->listed && listed->report;
        });
        const bool left_behind = !member.listed && knows_us &&
                                 recovery_term(report.cluster_id) < recovery_term(d.cluster.cluster_id);
        const bool active = report.leader || report.sequencing == true;
        d.add(active ? Severity::critical : Severity::warning, Code::stranger, &member,
              member.id + " at " + member.rpc + " belongs to another cluster" +
                  (active ? ", which it leads or sequences for. If that has the same chain, the chain may fork."
                          : "."),
              left_behind || report.displaced ? Advice{Action::empty_member, {member.id}}
                                              : advice_for_silence(member));
    }
}

void check_members(Diagnosis& d) {
    // An override comes first: it holds back every leader, and ending it changes the other findings.
    for (const auto* member : d.select([](const Report& report) { return report.overridden; }))
        d.add(Severity::warning, Code::overridden, member,
              "Leadership is overridden on " + member->id + ". Its blocks are not replicated." +
                  expiry_details(*member->report),
              advice_for_override(d, *member),
              member->report->own_override.ending ? Particulars{.causes = {"ending"}} : Particulars{});
    check_crashed_gates(d);
    for (const auto& member : d.cluster.members) {
        if (member.foreign) continue;
        if (!member.report) {
            check_silent(d, member);
            continue;
        }
        if (member.starting()) {
            d.add(Severity::warning, Code::not_ready, &member, opening_log_of(member) + ".",
                  advice_for_opening_log({member.id}), {.causes = {"starting"}});
            continue;
        }
        check_membership(d, member, *member.report);
        check_network_of(d, member);
        check_callers(d, member, *member.report);
        if (!member.listed) continue;
        if (!d.cluster.on_other_chain(member)) check_node(d, member, *member.report);
        check_pause(d, member, *member.report);
    }
}

}  // namespace conductor::cluster_view
