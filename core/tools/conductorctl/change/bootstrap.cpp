// `bootstrap` and `member sync`: plan the steps from the present state to the one that the file describes.
#include <algorithm>
#include <tuple>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

/// With this reason `--standby` replaces the founder's pause, and so marks the end of the bootstrap.
constexpr const char* standby_pause{"bootstrap --standby"};

/// A member that was removed still has its log.
bool is_new(const Member& member) {
    return !member.listed && member.report && member.report->servers.empty();
}

// The last step of a bootstrap ends the founder's pause. After that step every pause, stopped sequencer,
// nonvoter and removed member is an operator's decision, and undoing it could start a chain that must stand.
bool bootstrap_is_unfinished(const Change& change) {
    const auto& cluster = change.cluster();
    if (cluster.voters() == 0) return true;
    const auto* leader = cluster.leader();
    if (const auto founder = std::ranges::find_if(cluster.members, has_founders_pause);
        founder != cluster.members.end())  // another leader may have run the chain, and been paused since
        return leader == nullptr || leader == &*founder || !has_operators_pause(*leader) ||
               !leader->report->stored_head;
    if (leader == nullptr || !leader->report->paused || has_operators_pause(*leader) || is_joining(*leader))
        return false;
    // The pause gives no reason, so the steps tell: the sequencer starts first, and then the members join.
    const auto has_yet_to_join = [](const Member& member) {
        return member.listed ? !member.voter : is_new(member) || !member.report;
    };
    const bool incomplete =
        (cluster.voters() < 3 || cluster.voters() % 2 == 0) &&
        (cluster.members.size() == 1 || std::ranges::any_of(cluster.members, has_yet_to_join));
    return incomplete &&
           (cluster.voters() == 1 || leader->report->sequencing != false || change.context.has("--standby"));
}

/// The members of the file. Without a file: every conductor that has a row, but in a `formed` cluster only the
/// present members and the new ones.
std::vector<WantedMember> wanted_members(const Change& change, bool formed) {
    const auto& file = change.session.file();
    std::vector<WantedMember> out;
    for (const auto& member : change.cluster().members) {
        const auto* entry = file.find(member.id);
        if (entry == nullptr && (!file.path.empty() || (formed && !member.listed && !is_new(member)))) continue;
        WantedMember wanted{member.id, member.address,
                            member.voter || !formed || !member.listed || is_joining(member)};
        if (entry != nullptr && entry->raft_address_error) throw CommandError{*entry->raft_address_error};
        if (entry != nullptr) wanted.voter = entry->voter;
        if (entry != nullptr && !entry->raft_address.empty()) wanted.address = entry->raft_address;
        if (!member.listed) (void)change.report(member.id);
        if (wanted.address.empty())
            throw CommandError{"the Raft address of " + member.id + " is unknown",
                               "Give its raft_addr in the cluster file."};
        out.push_back(std::move(wanted));
    }
    if (std::ranges::none_of(out, &WantedMember::voter))
        throw CommandError{"no member of " + file.path + " has voting = true", {}, exit_usage};
    return out;
}

void check_file_is_current(Change& change) {
    const auto& file = change.session.file();
    for (const auto& member : change.cluster().members)
        if (!file.path.empty() && member.listed && file.find(member.id) == nullptr)
            change.refuse(file.path + " is out of date: it lacks the member " + member.id,
                          "Update the file. If the file is right: " + command_for("member remove", member.id));
}

// Promotions come before demotions, so that the number of voters never falls below the final one.
void plan_configuration(Change& change, const std::vector<WantedMember>& members) {
    std::size_t promoted = 0, voters = 0, working = 0;
    std::vector<std::string> demoted;
    settle_logs(change);
    for (const auto& wanted : members) {
        const auto& member = change.session.member(wanted.id);
        plan_join(change, wanted);
        if (member.voter && !wanted.voter) demoted.push_back(wanted.id);
        if (!wanted.voter) continue;
        ++voters;
        if (!member.voter) ++promoted;
        if (!member.voter || counts_for_quorum(change.cluster(), member)) ++working;
    }
    if (demoted.empty()) return;
    if (working <= voters / 2)
        change.refuse("the voters of the file have no working quorum", "conductorctl status");
    // The leader goes last: then only voters that stay can succeed it.
    std::ranges::partition(demoted, [&](const std::string& id) { return id != change.leader(); });
    if (demoted.size() > 1 && demoted.back() == change.leader() && promoted == 0)
        throw CommandError{
            "refused: the file makes the leader and another voter nonvoters",
            command_for("transfer --to", std::ranges::find_if(members, &WantedMember::voter)->id)};
    for (const auto& id : demoted) plan_leave(change, id, Change::Edit::demote, promoted);
}

/// The members that lead, one for each cluster.
std::vector<std::string> founders_of(const Cluster& cluster) {
    std::vector<std::string> founders;
    std::vector<const Report*> reports;
    for (const auto& member : cluster.members) {
        const auto& report = member.report ? member.report : member.foreign;
        if (!report) continue;
        // A founder that does not lead yet lists only itself.
        const bool alone = report->servers.size() == 1 && report->servers.front().id == member.id;
        const auto is_kin = [&](const Report* other) { return same_cluster(*report, *other); };
        if ((!report->leader && !alone) || std::ranges::any_of(reports, is_kin)) continue;
        founders.push_back(member.id);
        reports.push_back(&*report);
    }
    return founders;
}

// The reports of one round come from different moments, so only a finding that lasts counts.
void check_single_founder(Change& change) {
    change.settle([&] { return founders_of(change.cluster()).size() <= 1; }, std::chrono::seconds{1});
    const auto founders = founders_of(change.cluster());
    if (founders.size() > 1)
        throw CommandError{"refused: " + text::join(founders, " and ") + " each lead a cluster of their own",
                           "Keep one. Stop the others, empty their data directories, and start them with "
                           "OP_CONDUCTOR_RAFT_BOOTSTRAP=false."};
    // A transfer raises the term, so it cannot explain this.
    const auto leaders = change.cluster().leaders();
    if (leaders.size() > 1 && leaders[0]->report->term && leaders[0]->report->term == leaders[1]->report->term)
        throw CommandError{"refused: " + leaders[0]->id + " and " + leaders[1]->id + " lead in the same term",
                           "conductorctl status"};
}

/// The voter that sequences already, or else the one with the newest block and the smallest id. Every host must
/// make the same choice, so neither the order of the rows counts, nor the heads of a chain that is moving.
WantedMember chosen_founder(const Change& change, std::vector<WantedMember> members) {
    const bool moving = change.context.has("--standby");
    std::ranges::sort(members, {}, &WantedMember::id);
    return *std::ranges::max_element(members, {}, [&](const WantedMember& wanted) {
        const auto report = change.report(wanted.id);
        return std::tuple{wanted.voter, !report.witness, report.sequencing == true,
                          report.head && !moving ? report.head->number : 0,
                          change.session.member(wanted.id).conductord};
    });
}

std::string plan_founding(Change& change, const std::vector<WantedMember>& members) {
    const auto founder = chosen_founder(change, members);
    if (change.session.member(founder.id).is_witness())
        throw CommandError{"refused: every voter is a witness, so none could produce blocks",
                           "Name a member that has a node."};
    if (!change.session.member(founder.id).conductord)
        throw CommandError{
            "no member has bootstrapped a cluster, and op-conductor can do that only at its start",
            "Restart " + founder.id + " with OP_CONDUCTOR_RAFT_BOOTSTRAP=true."};
    change.step("create the cluster on " + founder.id, [&change, founder] {
        try {
            change.session.command(founder.id, "conductor_bootstrap");
        } catch (const CommandError&) {
            // The same command on another host may have come first.
            change.settle([&] { return !change.report(founder.id).servers.empty(); });
            if (change.report(founder.id).servers.empty()) throw;
        }
        // A founder is paused. Each command founds first and looks afterwards, so of two founders at least one
        // is found before its sequencer starts.
        change.wait([&]() -> std::string {
            check_single_founder(change);
            for (const auto& member : change.cluster().members)
                if (!member.report) return member.id + " does not respond: " + member.error;
            return change.report(founder.id).leader ? "" : founder.id + " does not lead yet";
        });
        change.accept_configuration();
        if (change.session.member(founder.id).address != founder.address)
            change.edit_configuration(Change::Edit::add_voter, founder.id, founder.address);
    });
    // The founder's own pause would not survive a restart after the first block.
    if (change.context.has("--standby")) plan_pause(change, founder.id);
    return founder.id;
}

// A leader that is resumed while its head still counts as old stops its sequencer and transfers leadership.
void plan_wait_for_healthy_leader(Change& change, const std::string& id) {
    if (change.forced()) return;
    change.step("wait until " + id + " is healthy", [&change, id] {
        change.wait([&] {
            const auto report = change.report(id);
            const bool healthy = report.health == Health::healthy || report.health == Health::degraded;
            return healthy ? ""
                           : id + " is not healthy" +
                                 (report.health_reason.empty() ? "" : ": " + report.health_reason);
        });
    });
}

void check_nodes_use_conductors(Change& change) {
    const auto lacks_it = [](const Member& member) {
        return member.report && member.report->not_ready.node_lacks_conductor;
    };
    // A conductor asks its node every 5 s, and that node may just have been restarted.
    change.settle([&] { return std::ranges::none_of(change.cluster().members, lacks_it); },
                  std::chrono::seconds{6});
    for (const auto& member : change.cluster().members)
        if (const auto obstacle = lacks_it(member) ? unfit(change.cluster(), member) : std::nullopt)
            change.refuse(obstacle->reason, obstacle->fix);
}

// All nodes may be those of a neighbouring chain, whose blocks would look like success. Only the profile can
// tell, but once the log has a block, a borrowed name must not keep the other members out.
void check_nodes_are_on_one_chain(Change& change) {
    const auto& cluster = change.cluster();
    const bool has_blocks = std::ranges::any_of(
        cluster.members, [](const Member& member) { return member.report && member.report->stored_head; });
    const std::string urls = "point node.rpc and execution.rpc at this chain's node";
    for (const auto& member : cluster.members)
        if (cluster.on_other_chain(member))
            change.refuse_with_own_flag(other_chain_of(member), to_text(advice_for_other_chain(member)));
    for (const auto& member : cluster.members)
        if (member.report && !member.report->wrong_chain.empty() && !has_blocks)
            change.refuse_with_own_flag(
                "the node of " + member.id +
                    " is on another chain than the configured one: " + member.report->wrong_chain,
                "On each such member, " + urls + ", or correct network or rollup.config. Then restart it.");
    for (const auto& member : cluster.members)
        if (cluster.chain_verdict(member) == peer_status::ChainVerdict::disputed)
            return change.refuse_with_own_flag(
                "the nodes of " + member.id + " and of another member are on different chains",
                "On the member that is wrong, " + urls + ". Then restart it.");
}

void plan_end_of_standby(Change& change, const std::string& founder) {
    if (!change.session.member(founder).conductord) return;
    change.step("record on " + founder + " that the cluster stands by",
                [&change, founder] { send_pause(change, founder, standby_pause, false); });
}

void plan_rest_of_bootstrap(Change& change) {
    check_nodes_are_on_one_chain(change);
    check_nodes_use_conductors(change);
    check_single_founder(change);
    const bool standby = change.context.has("--standby");
    // A resume starts a sequencer too. And the founder is chosen by its head, so the last blocks must be there.
    if (!standby) check_no_outside_sequencer(change);
    check_file_is_current(change);
    auto members = wanted_members(change, false);
    if (members.size() == 1 && change.session.file().path.empty())
        change.refuse("only " + members.front().id + " is known, and one member survives no failure",
                      "Name all members: conductorctl bootstrap FILE");
    const bool founds = change.cluster().voters() == 0;
    const auto leader = founds ? plan_founding(change, members) : change.leader();
    const auto report = change.report(leader);
    const bool paused = founds || report.paused;
    for (const auto& id : active_sequencers(change.cluster()))
        if (standby || id != leader)
            change.refuse(
                "the sequencer of " + id + " is active" + (standby ? "" : ", but " + leader + " is to lead"),
                command_for("sequencer stop", id));

    // A start by hand gives the log its first block. op-conductor does not start on an empty log.
    const bool starts = !standby && paused && report.sequencing != true && !report.stored_head;
    if (starts) {
        check_start(change, leader);
        plan_start_sequencer(change, leader);
    }
    auto founder = leader;
    for (auto& wanted : members) {
        wanted.shared = true;
        wanted.resume = !standby && !paused;
        if (has_founders_pause(change.session.member(wanted.id))) founder = wanted.id;
    }
    auto joining = members;
    if (founds) std::erase_if(joining, [&](const WantedMember& wanted) { return wanted.id == leader; });
    for (const auto& wanted : joining)
        if (standby && (!change.report(wanted.id).paused || needs_pause(change.session.member(wanted.id))))
            plan_pause(change, wanted.id);
    plan_configuration(change, joining);
    change.goal("the cluster of " + std::to_string(members.size()) +
                (standby ? " stands by, paused." : " produces blocks."));
    if (standby) return plan_end_of_standby(change, founder);

    if (paused && (starts || report.sequencing == true)) plan_wait_for_healthy_leader(change, leader);
    for (const auto& wanted : members)
        if (paused && wanted.id != founder && change.report(wanted.id).paused &&
            !is_drained(change.session.member(wanted.id)))
            plan_resume(change, wanted.id);
    plan_resume(change, founder);
    plan_wait_for_blocks(change);
}

/// Names the command for each change that the bootstrap of a new cluster would have made.
void note_decisions(Change& change, const std::vector<WantedMember>& wanted) {
    const auto stays = [&](const std::string& fact, const std::string& fix) {
        change.note(fact + ", and stays so. To change that: " + change.context.ready_to_paste(fix));
    };
    const auto& members = change.cluster().members;
    const bool standby = change.context.has("--standby");
    const bool all_paused = std::ranges::all_of(members, [](const Member& member) {
        return !member.listed || !member.report || member.report->paused;
    });
    if (all_paused != standby)
        stays(standby ? "The cluster is in service" : "The cluster is paused",
              standby ? "conductorctl pause --all" : "conductorctl resume --all");
    for (const auto& member : members) {
        const auto& id = member.id;
        const auto found = std::ranges::find(wanted, id, &WantedMember::id);
        const auto address = member.address.empty() ? "RAFT_ADDRESS" : cluster_view::shell_word(member.address);
        if (found == wanted.end())
            stays(id + (member.report ? " was removed" : " is no member"),
                  command_for("member add", id) + " " + address);
        else if (!found->voter && change.session.file().path.empty())
            stays(id + " is a nonvoter", command_for("member promote", id));
        if (!member.listed || !member.report || bootstrap_would_resume(member)) continue;
        if (member.report->overridden)
            stays(id + " is overridden", command_for("override off", id));
        else if (standby && member.report->sequencing == true)
            stays("The sequencer of " + id + " is active", command_for("sequencer stop", id));
        else if (!standby && !all_paused && member.report->paused)
            stays(id + " is paused", command_for(is_drained(member) ? "undrain" : "resume", id));
    }
}

// Only the member itself can tell that an earlier run was adding it. An operator's nonvoter may be down for
// long, so this fails only if the number of voters suggests that one is missing.
void check_no_joining_member_is_silent(Change& change, const std::vector<WantedMember>& wanted) {
    const auto voters = std::ranges::count_if(wanted, &WantedMember::voter);
    if (!change.session.file().path.empty() || (voters >= 3 && voters % 2 == 1)) return;
    const auto& members = change.cluster().members;
    const bool continues = std::ranges::any_of(members, is_joining);
    for (const auto& member : members)
        if (!member.voter && !member.foreign && (member.listed || continues) &&
            (!member.report || member.starting()))
            change.refuse(member.id + " does not respond, and an earlier run may have begun to add it",
                          "Start its conductor, and repeat the command.");
}

// Only a cluster file, a new member or an unfinished addition asks for a change here.
void plan_growth(Change& change) {
    check_single_founder(change);
    check_file_is_current(change);
    auto members = wanted_members(change, true);
    for (const auto& wanted : members)
        if (const auto& member = change.session.member(wanted.id);
            !member.listed && change.cluster().on_other_chain(member))
            change.refuse_with_own_flag(other_chain_of(member), to_text(advice_for_other_chain(member)));
    const auto is_listed = [&](const WantedMember& wanted) { return change.session.member(wanted.id).listed; };
    if (!std::ranges::all_of(members, is_listed)) check_nodes_use_conductors(change);
    // With fewer voters, the founder may be the member that does not respond. And only a leader's configuration
    // is sure to list a member that is joining.
    if (change.cluster().voters() < 3 || std::ranges::any_of(change.cluster().members, is_joining))
        (void)change.leader();
    check_no_joining_member_is_silent(change, members);
    std::vector<std::string> joining;
    for (auto& wanted : members) {
        const auto& member = change.session.member(wanted.id);
        wanted.shared = true;
        if (is_joining(member) || (member.conductord && !member.listed && wanted.voter)) {
            if (wanted.voter && !member.voter && !is_joining(member)) plan_start_of_joining(change, wanted.id);
            joining.push_back(wanted.id);
            wanted.resume = false;
            continue;
        }
        if (member.listed && (member.voter || !wanted.voter)) {
            wanted.resume = false;
            continue;
        }
        // A paused leader would pass leadership to a voter that is not paused, and that one would start.
        const bool leader_paused = change.report(change.leader()).paused;
        if (leader_paused && member.report && needs_pause(member)) plan_pause(change, wanted.id);
        wanted.resume = !leader_paused && !has_operators_pause(member);
    }
    plan_configuration(change, members);
    for (const auto& id : joining) plan_end_of_joining(change, id);
    note_decisions(change, members);
    const auto* leader = change.cluster().leader();
    const bool produces = leader != nullptr && leader->report->sequencing == true &&
                          !cluster_view::stands_still(change.cluster(), *leader->report);
    if (produces && change.has_steps()) plan_wait_for_blocks(change);
    change.goal("the cluster of " + std::to_string(members.size()) +
                (produces ? " produces blocks." : " has been formed."));
}

void plan_bootstrap(Change& change) {
    bootstrap_is_unfinished(change) ? plan_rest_of_bootstrap(change) : plan_growth(change);
}

/// Why a member of a new cluster may still be starting.
std::string still_starting(const Change& change) {
    const auto& cluster = change.cluster();
    const auto* leader = cluster.leader();
    if (cluster.voters() > 1 || (leader != nullptr && leader->conductord && !bootstrap_is_unfinished(change)))
        return {};
    for (const auto& member : cluster.members) {
        if (member.cause == cluster_view::NoReport::no_conductor ||
            member.cause == cluster_view::NoReport::other_id || member.foreign || member.locked())
            return {};  // a wrong address or credential: waiting is useless
        if (!member.report) return member.id + " does not respond at " + member.rpc + ": " + member.error;
        const auto& not_ready = member.report->not_ready;
        if (not_ready.node_lacks_conductor) continue;  // the plan refuses that
        if (not_ready.awaits_node) return member.id + " is " + not_ready.text;
        if (member.conductord &&
            (!member.report->sequencing || member.report->awaits_chain ||
             (!member.report->head && !member.is_witness() && !member.report->foreign_node) ||
             member.address.empty()))
            return "the node of " + member.id + " has not responded to its conductor yet";
        if (member.conductord && !member.report->term) return member.id + " is starting";
    }
    return cluster.voters() == 1 && cluster.leaders().empty() ? "the first member does not lead yet" : "";
}

}  // namespace

int bootstrap(const Context& context) {
    Change change{context};
    change.session.include_local_peers();
    change.wait([&] {
        // With --force, a single address asks for a cluster of one.
        if (!change.forced() && change.cluster().voters() < 3) change.session.include_reported_peers();
        return context.has("--dry-run") ? "" : still_starting(change);
    });
    return change.run(plan_bootstrap);
}

int member_sync(const Context& context) {
    Change syncing{context};
    const auto path = syncing.session.file().path;
    if (path.empty())
        throw CommandError{"no cluster file is given", "conductorctl member sync FILE", exit_usage};
    return syncing.run([&](Change& change) {
        const bool paused = change.report(change.leader()).paused;
        check_file_is_current(change);
        auto members = wanted_members(change, true);
        for (auto& wanted : members) wanted.resume = !paused;
        plan_configuration(change, members);
        change.goal("the members of " + path + " are in the configuration as described.");
    });
}

}  // namespace conductor::conductorctl
