// `member add`, `promote`, `demote`, `remove` and `replace`.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/diagnosis_members.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

constexpr const char* disable_it =
    " Disable the old conductor, or it reports problems whose end no member will report.";

using Edit = Change::Edit;

constexpr auto member_rpc_fix = "Start its conductor, or give its address with --member-rpc URL.";

bool is_in_another_cluster(const Change& change, const Member& joining) {
    if (!joining.report || joining.report->servers.empty() || joining.id == change.leader() ||
        same_cluster(*joining.report, change.report(change.leader())))
        return false;
    const auto& own_id = change.cluster().cluster_id;
    const bool other_id =
        !own_id.empty() && !joining.report->cluster_id.empty() && joining.report->cluster_id != own_id;
    const bool shares_a_member = std::ranges::any_of(joining.report->servers, [&](const auto& server) {
        const auto* member = change.cluster().find(server.id);
        return server.id != joining.id && member != nullptr && member->listed;
    });
    return !shares_a_member || joining.report->leader || other_id;
}

void check_not_in_another_cluster(Change& change, const Member& joining) {
    if (!is_in_another_cluster(change, joining)) return;
    change.session.refresh();  // the other reports are older than that of `joining`
    if (!is_in_another_cluster(change, joining)) return;
    throw CommandError{
        "refused: " + joining.id + " belongs to another cluster",
        "Stop it, empty its data directory, and start it with OP_CONDUCTOR_RAFT_BOOTSTRAP=false."};
}

// A leader on loopback can add members, because it opens the connections itself. But no later leader reaches
// it.
void check_not_on_loopback(Change& change, const WantedMember& wanted) {
    auto planned = change.cluster();
    for (auto& member : planned.members) {
        const auto* entry = change.session.file().find(member.id);
        if (entry != nullptr && !entry->raft_address.empty()) member.address = entry->raft_address;
        if (member.id == wanted.id) member.address = wanted.address;
    }
    std::vector<std::string> reasons;
    std::string fixes;
    for (const auto& member : planned.members) {
        const bool may_lead = planned.voters() == 0 || &member == planned.leader();
        if (member.id != wanted.id && !may_lead) continue;
        if (const auto fault = loopback_fault(planned, member)) {
            reasons.push_back(fault->text);
            if (!fixes.empty()) fixes += fixes.ends_with('.') ? " " : "; ";
            fixes += to_text(fault->advice);
        }
    }
    if (!reasons.empty()) change.refuse(text::join(reasons, "; "), fixes);
}

void check_address_is_free(const Change& change, const WantedMember& wanted) {
    for (const auto& other : change.cluster().members) {
        if (!other.listed || other.id == wanted.id || other.address != wanted.address) continue;
        // Each host has this address, so the operator hardly means to replace a member that runs.
        const bool by_default = other.report && is_loopback_address(wanted.address);
        throw CommandError{
            "refused: " + wanted.address + " is the address of " + other.id,
            by_default
                ? "Each member needs its own address. " + cluster_view::loopback_remedy(wanted.id).remark +
                      " On one machine, another consensus.port is enough."
                : command_for("member replace", other.id) + " " + cluster_view::shell_word(wanted.id) + " " +
                      cluster_view::shell_word(wanted.address)};
    }
}

// Gives the joining member a row, if its conductor can be found. Otherwise the leader's peers.rpc may still
// name it once it is listed.
void locate(Change& change, const std::string& id, const std::string& address) {
    auto& session = change.session;
    const auto named = [&](const std::string& url, const std::string& source) {
        return session.credentials().for_named(endpoint_of(url, session.file().certificates, source));
    };
    const auto leader = session.contact(change.leader()).conductor;
    const auto* row = change.cluster().find(id);
    const bool given = change.context.has("--member-rpc");
    std::vector<Contact> candidates;
    if (given) {
        candidates.push_back({id, named(change.context.value("--member-rpc"), "--member-rpc")});
    } else {
        if (const auto known = session.known_contact(id)) candidates.push_back(*known);
        const auto guess = (leader.trust ? "https://" : "http://") + address.substr(0, address.rfind(':') + 1) +
                           std::to_string(leader.url.port);
        // An op-conductor does not tell its id, so another member's address would pass for the new one.
        const bool taken = std::ranges::any_of(change.cluster().members, [&](const Member& member) {
            return member.rpc == guess && member.report && member.address != address;
        });
        if (!taken) candidates.push_back({id, named(guess, "RAFT_ADDRESS")});
    }
    for (const auto& candidate : candidates) {
        Member found;
        change.poll([&] {  // until then its report hides the cluster that it may belong to
            found = session.probe(candidate);
            return found.starting() && !change.forced() ? opening_log_of(found) : "";
        });
        if (found.locked()) change.refuse(cluster_view::silence_of(found), found.unlock);
        if (!found.report) {
            // Where several members share a host, the guess leads to one of them.
            const bool stranger = found.cause == cluster_view::NoReport::other_id &&
                                  change.cluster().find(found.found_id) == nullptr;
            if (given || stranger)
                change.refuse_with_own_flag(id + " does not respond at " + found.rpc + ": " + found.error,
                                            member_rpc_fix);
            continue;
        }
        check_not_in_another_cluster(change, found);
        session.include(candidate);
        session.refresh();
        return;
    }
    if (row != nullptr && row->listed && row->address == address) return;
    if (const auto error = session.dial_all({address}).front(); !error.empty())
        change.refuse(id + " does not accept connections at " + address + ": " + error,
                      "Start its conductor, and check its consensus.addr and consensus.port.");
}

// The entry that lists the member is at the end of the leader's log. A member that knows it has the log.
void wait_until_caught_up(Change& change, const WantedMember& wanted) {
    const auto& id = wanted.id;
    change.settle([&] { return change.session.member(id).report.has_value(); });
    if (const auto& member = change.session.member(id); !member.report) {
        if (change.forced()) return;
        throw CommandError{id + " is listed, but its conductor cannot be checked or resumed: " + member.error,
                           "Repeat the command with --member-rpc URL."};
    }
    const auto version = change.session.member(id).conductord ? change.cluster().version : 0;
    const auto has_log = [&](const Report& report) {
        return std::ranges::count(report.servers, id, &cluster_view::Server::id) > 0 &&
               report.membership_version >= version && !report.leader_id.empty();
    };
    change.wait(id, has_log, "has not received the leader's Raft log at " + wanted.address);
    if (change.forced()) return;
    change.wait([&] {
        const auto reason = change.report(id).not_ready.text;
        return reason.empty() ? missing_log(change.cluster(), change.session.member(id))
                              : id + " is not ready: " + reason;
    });
}

void edit_for(Change& change, const WantedMember& wanted, Edit edit) {
    if (!wanted.shared) return change.edit_configuration(edit, wanted.id, wanted.address);
    change.wait([&]() -> std::string {
        const auto* member = change.cluster().find(wanted.id);
        if (member != nullptr && member->listed && (member->voter || edit == Edit::add_nonvoter)) return {};
        change.accept_configuration();
        try {
            change.edit_configuration(edit, wanted.id, wanted.address);
        } catch (const CommandError& error) {
            return error.what();
        }
        return {};
    });
}

// A resume would stop the sequencer of an override, which may be all that keeps the chain going.
bool awaits_resume(const Report& report) {
    return report.paused && !report.overridden;
}

void plan_join_steps(Change& change, const WantedMember& wanted, bool list_it, bool promote) {
    const auto& id = wanted.id;
    if (wanted.pause_first)
        change.step("pause " + id + ", because the other voters are paused",
                    [&change, id] { send_pause(change, id, halted_pause_reason, false); });
    if (list_it)
        change.step("add " + id + " at " + wanted.address + " as nonvoter",
                    [&change, wanted] { edit_for(change, wanted, Edit::add_nonvoter); });
    change.step("wait until " + id + " has the leader's Raft log",
                [&change, wanted] { wait_until_caught_up(change, wanted); });
    if (wanted.must_be_fit) plan_wait_until_fit(change, id);
    const auto* member = change.cluster().find(id);
    if (wanted.resume && (member == nullptr || !member->report || awaits_resume(*member->report)))
        plan_resume(change, id);
    if (promote)
        change.step("promote " + id + " to voter",
                    [&change, wanted] { edit_for(change, wanted, Edit::add_voter); });
}

// In a cluster whose leader is paused, such as a standby, a resumed member could start sequencing.
WantedMember joining_member(Change& change, const std::string& id, const std::string& address, bool voter) {
    check_raft_address(address, "RAFT_ADDRESS");
    locate(change, id, address);
    if (change.context.has("--member-rpc"))
        change.note(
            "Add " + id +
            " to peers.rpc on all members. Otherwise neither they nor this tool may find its conductor.");
    const bool leader_paused = change.report(change.leader()).paused;
    if (leader_paused) change.note("The leader is paused, so " + id + " is not resumed.");
    // A paused leader would hand over to a voter that is not paused, and that one would start the chain.
    const auto* row = change.cluster().find(id);
    const bool could_start = row != nullptr && row->report && !row->report->paused;
    return {.id = id,
            .address = address,
            .voter = voter,
            .resume = !leader_paused,
            .pause_first = could_start && responding_voters_are_paused(change.cluster(), id)};
}

Member listed_member(const Change& change, const std::string& id) {
    const auto& member = change.session.member(id);
    if (!member.listed) throw CommandError{id + " is not a member", "conductorctl members"};
    return member;
}

struct Replacement {
    std::string old_id;
    std::string id;
    std::string address;
};

// A replacement in place removes the old member first. If it was interrupted, the number of voters is even.
bool plan_rest_of_replacement(Change& change, const Replacement& replacement) {
    const auto& [old_id, id, address] = replacement;
    const auto* old = change.cluster().find(old_id);
    const auto* joining = change.cluster().find(id);
    const bool voter_missing = change.cluster().voters() % 2 == 0;
    const bool joined = joining != nullptr && joining->listed && joining->address == address;
    const bool old_is_listed = old != nullptr && old->listed;
    if (old_is_listed ? !(old_id == id && joined && !old->voter && voter_missing) : !joined && !voter_missing)
        return false;
    // Here the removal is what remains, so an unknown id is a typo.
    if (joined && joining->voter && voter_missing) return false;
    if (!old_is_listed) change.note(old_id + " is not a member, so nothing is removed.");
    const bool voter = voter_missing || (joined && joining->voter);
    auto wanted = joining_member(change, id, address, voter);
    wanted.must_be_fit = voter && wanted.resume;
    plan_join(change, wanted);
    // Nothing tells a member that an earlier run has removed from a typo.
    change.goal(id + (voter ? " is a voter" : " is a nonvoter") +
                (old_is_listed ? "." : ", and no member has the id " + old_id + "."));
    return true;
}

void plan_replacement(Change& change, const Replacement& replacement) {
    if (plan_rest_of_replacement(change, replacement)) return;
    const auto old = listed_member(change, replacement.old_id);
    auto wanted = joining_member(change, replacement.id, replacement.address, old.voter);
    wanted.must_be_fit = old.voter && wanted.resume;
    change.goal(wanted.id + " has replaced " + old.id + "." +
                (wanted.address == old.address ? "" : disable_it));
    if (wanted.id == old.id || wanted.address == old.address) {
        const auto* joining = change.cluster().find(wanted.id);
        if (joining == nullptr || !joining->report)
            change.refuse_with_own_flag(
                wanted.id + " does not respond, and " + old.id + " would be removed first", member_rpc_fix);
        check_not_on_loopback(change, wanted);
        plan_leave(change, old.id, Edit::remove);
        plan_join_steps(change, wanted, true, wanted.voter);
        return;
    }
    const auto* joining = change.cluster().find(wanted.id);
    const bool votes_already = joining != nullptr && joining->voter;
    // After an interrupted replacement the number of voters is even.
    if (votes_already && (joining->address != wanted.address || change.cluster().voters() % 2 == 1))
        change.refuse(wanted.id + " is a voter already", command_for("member remove", old.id));
    plan_join(change, wanted);
    plan_leave(change, old.id, Edit::remove, wanted.voter && !votes_already ? 1 : 0);
    change.note("Afterwards stop " + old.id + ", and update peers.rpc and the cluster file.");
}

// A wrong peers.rpc looks like a replacement. So does a host that only reboots.
void check_member_is_gone(Change& change, const Member& old) {
    constexpr std::int64_t least_silence_ms = 60'000;
    const auto& leader = change.session.member(change.leader());
    const auto age = change.cluster().raft_contact(old).age_ms;
    const auto* fix = "If it is to leave, name it: conductorctl member replace OLD NEW RAFT_ADDRESS";
    if (!leader.conductord) change.refuse(leader.id + " does not tell when it has heard " + old.id, fix);
    if (old.id == leader.id || (age && *age < least_silence_ms))
        change.refuse("the leader has heard " + old.id + " within the last minute", fix);
}

void plan_replacement_by_local_member(Change& change) {
    const auto local = change.context.local_daemon();
    const auto& id = local.settings.raft.server_id;
    const auto address = change.report(id).address;
    (void)change.leader();
    std::vector<std::string> gone;
    for (const auto& member : change.cluster().members)
        if (member.listed && member.id != id &&
            std::ranges::none_of(local.settings.peers.rpc,
                                 [&](const auto& peer) { return peer.id == member.id; }))
            gone.push_back(member.id);
    const auto own = change.session.member(id);
    const auto* fix = "List all members but the old one in the peers.rpc of this host.";
    if (gone.empty() && own.listed) {
        if (!own.voter) change.note("To give it a vote: " + command_for("member promote", id));
        return change.goal(id + (own.voter ? " is a voter." : " is a nonvoter."));
    }
    // At the same address the old member is removed first, so an interrupted run may have left a gap. A member
    // that an operator has removed still knows the others.
    if (gone.empty() && change.cluster().voters() % 2 == 0 && own.report->servers.empty()) {
        auto wanted = joining_member(change, id, address, true);
        wanted.must_be_fit = wanted.resume;
        plan_join(change, wanted);
        return change.goal(id + " is a voter.");
    }
    if (gone.size() != 1)
        throw CommandError{"refused: the local peers.rpc lacks " +
                               (gone.empty() ? "no member" : text::join(gone, " and ")) + ", instead of one",
                           fix};
    check_member_is_gone(change, change.session.member(gone.front()));
    plan_replacement(change, {gone.front(), id, address});
}

void check_remaining_majority(Change& change, const std::string& id, std::size_t added_voters) {
    if (const auto* member = change.cluster().find(id); member == nullptr || !member->voter) return;
    settle_logs(change, id);
    const auto& cluster = change.cluster();
    const auto remaining = cluster.voters() + added_voters - 1;
    auto working = added_voters;
    std::string fix = "conductorctl member add ID RAFT_ADDRESS";
    for (const auto& other : cluster.members) {
        if (!other.voter || other.id == id) continue;
        if (is_drained(other)) {  // it may be stopped at any moment
            fix = fix_for_pause(other);
        } else if (counts_for_quorum(cluster, other)) {
            ++working;
        } else if (is_working_voter(other)) {
            fix = "Wait until " + other.id + " has caught up with the leader's Raft log: conductorctl status";
        } else {
            fix = "First bring " + other.id + " back, or remove it: " + command_for("member remove", other.id);
        }
    }
    if (remaining == 0) throw CommandError{"refused: " + id + " is the only voter", fix};
    if (working <= remaining / 2)
        change.refuse("the quorum would be lost: " + std::to_string(working) + " of the remaining " +
                          std::to_string(remaining) + " voters work",
                      fix);
}

int leave(const Context& context, Edit edit, const std::string& goal) {
    return Change{context}.run([&](Change& change) {
        // A member that an earlier run has removed has no row. An id that no address is known for is a typo.
        const auto id = context.value("ID");
        if (change.cluster().find(id) == nullptr && change.session.known_contact(id))
            return change.goal(id + goal);
        const auto member = change.session.member(id);
        change.goal(member.id + goal);
        if (edit == Edit::demote && !member.voter && is_joining(member)) plan_end_of_joining(change, member.id);
        if (edit == Edit::remove ? !member.listed : !member.voter) return;
        plan_leave(change, member.id, edit);
        if (member.voter && change.cluster().voters() <= 3)
            change.note("With fewer than three voters, the loss of one stops the chain.");
    });
}

}  // namespace

void plan_join(Change& change, const WantedMember& wanted) {
    const auto& id = wanted.id;
    const auto* row = change.cluster().find(id);
    const auto member = row != nullptr ? *row : Member{};
    if (!member.listed) check_not_on_loopback(change, wanted);
    check_address_is_free(change, wanted);
    const bool moves = member.listed && member.address != wanted.address;
    const bool promote = wanted.voter && !member.voter;
    if (member.foreign)
        throw CommandError{"refused: " + id + " belongs to another cluster",
                           to_text(advice_for_silence(member))};
    if (member.listed && !moves && !promote) return;
    if (row != nullptr && !member.report && !moves)
        change.refuse_with_own_flag(id + " does not respond: " + member.error, member_rpc_fix);
    if (!member.listed && member.report && member.report->sequencing == true)
        change.refuse("the sequencer of " + id + " is active", command_for("sequencer stop", id));
    if (moves) {
        if (is_working_voter(member) && change.report(id).address != wanted.address)
            change.refuse(id + " works at " + member.address + " and does not advertise " + wanted.address,
                          "Check the id and the address: conductorctl members");
        change.step("change the address of " + id + " to " + wanted.address, [&change, wanted] {
            change.edit_configuration(Edit::add_nonvoter, wanted.id, wanted.address);
        });
    }
    plan_join_steps(change, wanted, !member.listed, promote);
}

void plan_leave(Change& change, const std::string& id, Edit edit, std::size_t added_voters) {
    check_leader_may_ignore(change, {id}, edit == Edit::remove ? "removal" : "demotion");
    const auto leader = change.leader();
    check_remaining_majority(change, id, added_voters);
    if (edit == Edit::demote && is_joining(change.session.member(id))) plan_end_of_joining(change, id);
    if (id == leader && (added_voters == 0 || change.report(id).paused)) {
        plan_transfer(change);
    } else if (id == leader) {
        change.step("transfer leadership away from " + id, [&change, id] {
            const auto* best = best_successor(change.cluster(), id);
            if (best == nullptr) throw CommandError{"refused: " + id + " is the only voter with a node"};
            const auto next = *best;
            if (const auto obstacle = cannot_lead(change.cluster(), next))
                change.refuse(obstacle->reason, obstacle->fix);
            transfer_leadership(change, next.id);
        });
        plan_wait_for_blocks(change);
    }
    change.step(edit == Edit::remove ? "remove " + id : "demote " + id + " to nonvoter", [&change, id, edit] {
        // A new leader may not reach the members that the old one did.
        change.wait([&] { return change.cluster().leader() == nullptr ? "the cluster has no leader" : ""; });
        check_remaining_majority(change, id, 0);
        change.edit_configuration(edit, id);
    });
}

int member_add(const Context& context) {
    return Change{context}.run([&](Change& change) {
        const auto wanted = joining_member(change, context.value("ID"), context.value("RAFT_ADDRESS"),
                                           !context.has("--nonvoter"));
        if (const auto* member = change.cluster().find(wanted.id);
            member != nullptr && member->voter && !wanted.voter)
            throw CommandError{wanted.id + " is a voter", command_for("member demote", wanted.id)};
        plan_join(change, wanted);
        if (const auto* row = change.cluster().find(wanted.id);
            !wanted.voter && row != nullptr && is_joining(*row))
            plan_end_of_joining(change, wanted.id);
        // The resume is the last step for a nonvoter, so an interrupted command may have left only that.
        if (!wanted.voter && wanted.resume && !change.has_steps()) {
            const auto& member = change.session.member(wanted.id);
            if (member.report && awaits_resume(*member.report) && !is_drained(member))
                plan_resume(change, wanted.id);
        }
        change.goal(wanted.id + (wanted.voter ? " is a voter at " : " is a nonvoter at ") + wanted.address +
                    ".");
    });
}

int member_promote(const Context& context) {
    return Change{context}.run([&](Change& change) {
        const auto member = listed_member(change, context.value("ID"));
        plan_join(change, joining_member(change, member.id, member.address, true));
        change.goal(member.id + " is a voter.");
    });
}

int member_demote(const Context& context) {
    return leave(context, Edit::demote, " is not a voter.");
}

int member_remove(const Context& context) {
    return leave(context, Edit::remove, std::string{" is not a member."} + disable_it);
}

int member_replace(const Context& context) {
    Change replacing{context};
    if (context.has("--all-networks")) {
        replacing.session.include_local_peers();
        return replacing.run(plan_replacement_by_local_member);
    }
    return replacing.run([&](Change& change) {
        plan_replacement(change, {context.value("OLD"), context.value("NEW"), context.value("RAFT_ADDRESS")});
    });
}

}  // namespace conductor::conductorctl
