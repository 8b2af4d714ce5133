// `bootstrap` and `member sync`: plan the steps from the present state to the one that the file describes.
#include <algorithm>
#include <tuple>

#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

// Without a file, only the state tells a nonvoter that is meant to be one from one that awaits its promotion.
bool bootstrap_is_unfinished(const Change& change) {
    const auto& cluster = change.cluster();
    const auto* leader = cluster.leader();
    const bool awaits_resume = leader != nullptr && leader->report->paused && !change.context.has("--standby");
    return awaits_resume || cluster.voters() < 3 || cluster.voters() % 2 == 0 ||
           !std::ranges::all_of(cluster.members, &Member::listed);
}

/// The members of the file, or else every conductor that has a row.
std::vector<WantedMember> wanted_members(const Change& change) {
    const auto& file = change.session.file();
    std::vector<WantedMember> out;
    for (const auto& member : change.cluster().members) {
        const auto* entry = file.find(member.id);
        if (entry == nullptr && !file.path.empty()) continue;
        WantedMember wanted{member.id, member.address, member.voter || bootstrap_is_unfinished(change)};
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
void plan_configuration(Change& change, std::vector<WantedMember> members, bool resume) {
    std::size_t promoted = 0, voters = 0, working = 0;
    std::vector<std::string> demoted;
    settle_logs(change);
    for (auto& wanted : members) {
        const auto& member = change.session.member(wanted.id);
        wanted.resume = resume;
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

void check_single_founder(const Cluster& cluster) {
    std::vector<std::string> founders;
    for (const auto& member : cluster.members) {
        // A founder that does not lead yet lists only itself.
        const auto& report = member.report ? member.report : member.foreign;
        const bool alone = report && report->servers.size() == 1 && report->servers.front().id == member.id;
        if (report && (report->leader || alone)) founders.push_back(member.id);
    }
    if (founders.size() > 1)
        throw CommandError{"refused: " + text::join(founders, " and ") + " each lead a cluster of their own",
                           "Keep one. Stop the others, empty their data directories, and start them with "
                           "OP_CONDUCTOR_RAFT_BOOTSTRAP=false."};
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
            check_single_founder(change.cluster());
            for (const auto& member : change.cluster().members)
                if (!member.report) return member.id + " does not respond: " + member.error;
            return change.report(founder.id).leader ? "" : founder.id + " does not lead yet";
        });
        change.accept_configuration();
        if (change.session.member(founder.id).address != founder.address)
            change.edit_configuration(Change::Edit::add_voter, founder.id, founder.address);
    });
    // Version 0.1 does not save the pause of the founding.
    if (change.context.has("--standby")) plan_pause(change, founder.id);
    return founder.id;
}

// A leader that is resumed while its head still counts as old stops its sequencer and transfers leadership.
void plan_wait_for_healthy_leader(Change& change, const std::string& id) {
    if (change.forced()) return;
    change.step("wait until " + id + " is healthy", [&change, id] {
        change.wait([&] {
            const auto report = change.report(id);
            const bool healthy = report.health == "healthy" || report.health == "degraded";
            return healthy ? ""
                           : id + " is not healthy" +
                                 (report.health_reason.empty() ? "" : ": " + report.health_reason);
        });
    });
}

void check_nodes_use_conductors(Change& change) {
    const auto lacks_it = [](const Member& member) {
        return member.report && member.report->not_ready == cluster_view::conductor_not_enabled;
    };
    // A conductor asks its node every 5 s, and that node may just have been restarted.
    change.settle([&] { return std::ranges::none_of(change.cluster().members, lacks_it); },
                  std::chrono::seconds{6});
    for (const auto& member : change.cluster().members)
        if (const auto obstacle = lacks_it(member) ? unfit(change.cluster(), member) : std::nullopt)
            change.refuse(obstacle->reason, obstacle->fix);
}

void plan_bootstrap(Change& change) {
    if (bootstrap_is_unfinished(change)) check_nodes_use_conductors(change);
    check_single_founder(change.cluster());
    const bool standby = change.context.has("--standby");
    // A resume starts a sequencer too. And the founder is chosen by its head, so the last blocks must be there.
    if (!standby) check_no_outside_sequencer(change);
    check_file_is_current(change);
    const auto members = wanted_members(change);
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
    auto joining = members;
    for (auto& wanted : joining) wanted.shared = true;
    if (founds) std::erase_if(joining, [&](const WantedMember& wanted) { return wanted.id == leader; });
    for (const auto& wanted : joining)
        if (standby && !change.report(wanted.id).paused) plan_pause(change, wanted.id);
    plan_configuration(change, joining, !standby && !paused);

    // The leader is resumed last. If it is not paused, an earlier run has finished, and pauses are intended.
    if (!standby && paused) {
        if (starts || report.sequencing == true) plan_wait_for_healthy_leader(change, leader);
        for (const auto& wanted : members)
            if (wanted.id != leader && change.report(wanted.id).paused) plan_resume(change, wanted.id);
        plan_resume(change, leader);
    }
    if (!standby && (change.has_steps() || report.sequencing == false)) plan_wait_for_blocks(change);
    change.goal("the cluster of " + std::to_string(members.size()) +
                (standby ? " stands by, paused." : " produces blocks."));
}

/// Why a member of a new cluster may still be starting.
std::string still_starting(const Cluster& cluster) {
    if (cluster.voters() > 1) return {};
    for (const auto& member : cluster.members) {
        if (member.cause == cluster_view::NoReport::no_conductor ||
            member.cause == cluster_view::NoReport::other_id || member.foreign || member.locked())
            return {};  // a wrong address or credential: waiting is useless
        if (!member.report) return member.id + " does not respond at " + member.rpc + ": " + member.error;
        const auto& not_ready = member.report->not_ready;
        if (not_ready == cluster_view::conductor_not_enabled) continue;  // the plan refuses that
        if (not_ready.starts_with("starting: ")) return member.id + " is " + not_ready;
        if (member.conductord && (!member.report->sequencing ||
                                  (!member.report->head && !member.is_witness()) || member.address.empty()))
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
        return context.has("--dry-run") ? "" : still_starting(change.cluster());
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
        plan_configuration(change, wanted_members(change), !paused);
        change.goal("the members of " + path + " are in the configuration as described.");
    });
}

}  // namespace conductor::conductorctl
