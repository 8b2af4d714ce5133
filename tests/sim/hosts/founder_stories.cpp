#include "founder_stories.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "core/lib/base/json_write.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

// The operator forgets to take the flag away, and perhaps `paused` too.
Hosts cluster_by_runbook(World& world) {
    auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    require(follow_runbook(hosts), "command: the runbook fails");
    const bool stay_paused = world.one_in(2);
    for (auto* host : hosts) host->starts_paused = stay_paused;
    world.actors.sleep(world.random.between(3s, 5s));
    return hosts;
}

void require_one_cluster(const Hosts& hosts) {
    for (const auto* host : hosts)
        require(host->data.identity->cluster == hosts.front()->data.identity->cluster,
                "identity: " + host->id + " is in another cluster than " + hosts.front()->id);
}

bool add_member(Host& leader, const Host& host, const std::string& method) {
    return call_rpc(leader, method, json::Array{}.add(host.id).add(host.raft_address()).add(0).text());
}

/// One member grows to three. Returns a copy of the founder's data from the time when it was the only voter.
DataDirectory grow_from_founder(const Hosts& hosts) {
    auto& founder = *hosts.front();
    auto& world = founder.world;
    require(follow_runbook({&founder}), "command: the runbook fails for one member");
    founder.starts_paused = false;
    for (auto* host : hosts) host->start();
    world.actors.sleep(world.random.between(2s, 4s));
    if (world.one_in(3)) add_member(founder, *hosts[1], "conductor_addServerAsNonvoter");
    auto copy = founder.data;
    for (auto* host : {hosts[1], hosts[2]})
        require(add_member(founder, *host, "conductor_addServerAsVoter"), "command: a voter cannot be added");
    world.actors.sleep(world.random.between(3s, 5s));
    return copy;
}

}  // namespace

// The founder keeps `raft.bootstrap`, and loses or restores its volume between restarts, cuts and its removal.
// The ledger excuses nothing. The story only avoids what no conductor can notice: a founder that has no
// `peers.rpc` and no call from its cluster, and whose node sequences or whose data is a copy.
void founder_storm(World& world, Twists& twists) {
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    auto& founder = *hosts.front();
    const auto copy = grow_from_founder(hosts);
    const auto copied_head = founder.node.head();
    bool removed = false;
    const auto restart = [&](Host& host) {
        world.one_in(3) ? host.shut_down() : host.kill();
        host.start();
    };
    const auto replace_data = [&](const DataDirectory& data) {
        const bool cut = world.one_in(2);
        const bool unnoticed = !lists_peers(world.setup) && (removed || cut);
        if (unnoticed && !data.log.empty()) return;
        founder.kill();
        if (cut) world.isolate(founder);
        if (unnoticed) founder.node.restart();
        founder.node.gossips = world.one_in(2);
        if (!data.log.empty() && world.one_in(2)) founder.node.resync(copied_head);  // a copy of the whole host
        founder.say(data.log.empty() ? "its data directory is emptied" : "its data directory is restored");
        founder.data = data;
        world.actors.sleep(world.random.between(1s, 5s));
        founder.start();
        for (auto restarts = world.below(3); restarts > 0; --restarts) {
            world.actors.sleep(world.random.between(3s, 8s));
            restart(founder);
        }
        world.actors.sleep(10s);
        world.heal();
        world.actors.sleep(5s);
    };
    const auto remove = [&] {
        for (auto* host : {hosts[1], hosts[2]})
            if (host->conductor->claims_leadership())
                removed |=
                    call_rpc(*host, "conductor_removeServer", json::Array{}.add(founder.id).add(0).text());
    };
    twists.draw(2, 5,
                {[&] { restart(founder); }, [&] { replace_data({}); }, [&] { replace_data(copy); }, remove});
    founder.node.gossips = true;
    require_blocks(hosts, 30s, "in the first cluster");
}

// A member with the flag loses its volume, and its node runs on.
void founder_emptied(World& world, Twists& twists) {
    const auto hosts = cluster_by_runbook(world);
    const bool all_have_it = world.one_in(3);
    for (auto* host : hosts) host->founds = host->founds || all_have_it;
    auto& emptied = all_have_it ? any_of(hosts) : *hosts.front();
    if (world.one_in(2)) world.loses_reports = true;
    emptied.kill();
    world.actors.sleep(world.one_in(2) ? 1ms : world.random.between(0s, 4s));
    empty_directory(emptied);
    world.actors.sleep(world.random.between(0s, 3s));
    twists.draw(0, 1,
                {[&] { empty_directory(emptied); }, [&] { emptied.freeze(3s); },
                 [&] {
                     emptied.kill();
                     emptied.start();
                 }});
    world.actors.sleep(12s);
    require_one_cluster(hosts);
    mend(hosts);
}

// Without `peers.rpc` it founds before its old cluster reaches it. Until then nothing can prevent a fork.
void founder_emptied_apart(World& world, Twists& twists) {
    const auto hosts = cluster_by_runbook(world);
    auto& founder = *hosts.front();
    auto& ledger = founder.chain.ledger;
    const bool founds = !lists_peers(world.setup);
    if (founds) ledger.risk_accepted(test::Risk::force);
    founder.node.gossips = false;
    world.isolate(founder);
    empty_directory(founder);
    world.actors.sleep(8s);
    if (world.setup != Setup::compat_go && world.one_in(2)) call_rpc(founder, "conductor_resume");
    world.heal();
    world.actors.sleep(3s);
    require_blocks(hosts, 10s, "in the old cluster");
    if (!founds) {
        mend(hosts);
        return require_one_cluster(hosts);
    }
    ledger.risk_over();
    twists.draw(0, 1, {[&] {
                    founder.kill();
                    founder.start();
                }});
    world.actors.sleep(5s);
    const auto sight = status(any_of(hosts));
    const auto empties_it = [&](const cluster_view::Problem& problem) {
        return problem.advice.action == cluster_view::Action::empty_member &&
               problem.advice.members == Words{founder.id};
    };
    require(sight && std::ranges::any_of(sight->problems, empties_it),
            "advice: status does not name the remedy");
    founder.node.restart();
    empty_directory(founder);
    world.actors.sleep(12s);
    require_one_cluster(hosts);
}

// The runbook may fail at its first call. It must work once all members are empty again, and only one has the
// flag.
void flag_on_all(World& world, Twists& /*twists*/) {
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    for (auto* host : hosts) host->founds = true;
    if (!follow_runbook(hosts)) {
        for (auto* host : hosts) {
            host->kill();
            host->founds = false;
            host->data = {};
        }
        require(follow_runbook(hosts), "command: the repeated runbook fails");
    }
    require_blocks(hosts, 20s, "after the runbook");
}

// Two members are emptied on purpose. The third one has been forgotten, and keeps asking for votes.
void founded_anew(World& world, Twists& /*twists*/) {
    auto hosts = cluster_by_runbook(world);
    for (auto* host : {hosts[0], hosts[1]}) {
        host->kill();
        host->node.restart();
        host->data = {};
    }
    world.actors.sleep(3s);
    hosts.resize(1);
    hosts.front()->peers = hosts;
    require(follow_runbook(hosts), "command: the runbook fails beside an old member");
    world.actors.sleep(10s);
    require_blocks(hosts, 5s, "in the new cluster");
}

// The cluster of another chain calls a sole voter, perhaps under the right id.
void called_by_mistake(World& world, Twists& /*twists*/) {
    const auto theirs = cluster_by_runbook(world);
    const auto alone = world.add_cluster({world.one_in(2) ? "seq-3" : "other"}, NodeKind::op_node);
    require(follow_runbook(alone), "command: the runbook fails for one member");
    world.redirect(*theirs[2], *alone.front());
    world.actors.sleep(10s);
    require_blocks(alone, 5s, "after the call of another chain's leader");
}

}  // namespace conductor::sim::hosts
