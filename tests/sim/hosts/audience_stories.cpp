#include "audience_stories.hpp"

#include <algorithm>

#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

/// The sequencer comes first, and has produced for a while.
Hosts settled_cluster(World& world) {
    auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(world.random.between(18s, 70s));
    std::iter_swap(hosts.begin(), std::ranges::find(hosts, &sequencer_of(hosts)));
    return hosts;
}

Hosts cluster_that_prefers_the_first(World& world) {
    auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    std::swap(hosts[0], hosts[world.below(3)]);
    hosts[0]->priority = 1;
    std::ranges::for_each(hosts, &Host::start);
    world.actors.sleep(1500ms);
    require_done(command(any_of(hosts), {"bootstrap"}), "bootstrap");
    world.actors.sleep(45s);
    require(hosts[0]->node.active(), "progress: the preferred member does not lead");
    return hosts;
}

bool users_get_blocks(const Host& host) {
    return host.world.schedule.now() - host.chain.audience.last_block_at <= 2 * block_time;
}

void require_users_get_blocks(Host& host, Duration limit, const std::string& when) {
    auto& world = host.world;
    const auto began = world.schedule.now();
    for (; host.chain.audience.last_block_at <= began; world.actors.sleep(100ms))
        require(world.schedule.now() < began + limit, "verifier: no block in time " + when);
}

std::vector<cluster_view::Problem> problems_at(const Hosts& hosts) {
    return status(any_of(hosts)).value_or(Sight{}).problems;
}

std::string first_of(const std::vector<cluster_view::Problem>& problems) {
    return problems.empty() ? "nothing" : describe(problems.front());
}

/// The first problem must be critical, and have one of these codes.
cluster_view::Problem require_alarm(const Hosts& hosts, const Words& codes, const std::string& when) {
    const auto problems = problems_at(hosts);
    require(!problems.empty() && problems.front().critical &&
                std::ranges::count(codes, name_of(problems.front().code)) > 0,
            "alarm: " + when + " status says " + first_of(problems));
    return problems.front();
}

void require_no_alarm(const Hosts& hosts, const std::string& when) {
    const auto problems = problems_at(hosts);
    require(std::ranges::none_of(problems, &cluster_view::Problem::critical),
            "alarm: " + when + " status says " + first_of(problems));
}

void require_all_clear(const Hosts& hosts, const std::string& when) {
    const auto problems = problems_at(hosts);
    require(problems.empty(), "alarm: " + when + " status still says " + first_of(problems));
}

void sleep_until(World& world, Instant end) {
    world.actors.sleep(std::max<Duration>(end - world.schedule.now(), 1ms));
}

}  // namespace

void signer_fails(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    auto& old = *hosts[0];
    const auto before = world.elections;
    const auto began = world.schedule.now();
    old.node.signer_fails = true;
    world.actors.sleep(30s);
    const auto problem = require_alarm(hosts, {"blocks_unpublished"}, "30 s after the signer has failed");
    require(problem.member == old.id, "cause: the leader is not named by " + describe(problem));
    require_users_get_blocks(old, began + 60s - world.schedule.now(), "after the signer has failed");
    world.actors.sleep(20s);
    require(world.elections == before + 1 && users_get_blocks(old), "calm: the successor does not stay");
    require_no_alarm(hosts, "beside a sound successor");
    mend(hosts);
}

// The driver cannot list the node's peers, as one of an older ABI.
void signer_fails_without_evidence(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    for (auto* host : hosts) host->node.lists_peers = false;
    world.actors.sleep(world.random.between(0s, 10s));
    auto& leader = *hosts[0];
    const auto before = world.elections;
    leader.node.signer_fails = true;
    world.actors.sleep(30s);
    require_alarm(hosts, {"blocks_unpublished"}, "30 s after the signer has failed");
    world.actors.sleep(2min);
    require(world.elections == before, "calm: leadership moves without evidence");
    require_alarm(hosts, {"blocks_unpublished"}, "while the signer still fails");
    if (world.one_in(2))
        leader.node.signer_fails = false;
    else
        require_done(command(any_of(hosts), {"transfer"}), "the transfer away from a failed signer");
    require_users_get_blocks(leader, 5s, "after the repair");
    world.actors.sleep(10s);
    require_all_clear(hosts, "after the repair");
}

void all_signers_fail(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    const auto before = world.elections;
    for (auto* host : hosts) host->node.signer_fails = true;
    world.actors.sleep(4min);
    const auto settled = world.elections;
    require(settled <= before + hosts.size(), "calm: more than one round although all signers fail");
    world.actors.sleep(11min);
    require(world.elections == settled, "calm: leadership does not settle although all signers fail");
    require_alarm(hosts, {"blocks_unpublished"}, "while all signers fail");
    for (auto* host : hosts) host->node.signer_fails = false;
    require_users_get_blocks(*hosts[0], 3s, "when the signers work again");
    mend(hosts);
}

void sound_signer_is_paused(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    auto& sound = *hosts[1];
    require_done(command(sound, {"pause", sound.id}), "pause");
    hosts[0]->node.signer_fails = hosts[2]->node.signer_fails = true;
    world.actors.sleep(3min);
    require_done(command(sound, {"resume", sound.id}), "resume");
    require_users_get_blocks(sound, 60s, "after the only member with a signer was resumed");
    mend(hosts);
}

// The leader and the users have read a new sequencer key on L1, and the standbys have not.
void standbys_refuse_gossip(World& world, Twists& twists) {
    auto hosts = settled_cluster(world);
    if (world.one_in(3)) {  // an earlier round, which a successor has ended
        hosts[0]->node.signer_fails = true;
        require_users_get_blocks(*hosts[0], 60s, "after the signer has failed");
        world.actors.sleep(world.random.between(60s, 120s));
        hosts[0]->node.signer_fails = false;
        std::iter_swap(hosts.begin(), std::ranges::find(hosts, &sequencer_of(hosts)));
    }
    auto& sound = *hosts[0];
    const auto before = world.elections;
    for (auto* host : {hosts[1], hosts[2]}) host->node.misses_key_change = true;
    world.actors.sleep(3min);
    require(users_get_blocks(sound), "verifier: leadership does not return to the member that can publish");
    world.actors.sleep(6min);
    require(world.elections <= before + hosts.size(), "calm: more than one round beside standbys that refuse");
    twists.draw(0, 1, {[&] {
                    auto& standby = *hosts[1 + world.below(2)];
                    standby.kill();
                    standby.start();
                    world.actors.sleep(2min);
                    require(world.elections <= before + hosts.size(), "calm: a restart begins another round");
                }});
    for (auto* host : hosts) host->node.misses_key_change = false;
    world.actors.sleep(20s);
    require_all_clear(hosts, "when the standbys have read the key");
}

// Nothing shows a failed signer on a standby, so only its last turn speaks against it, for five minutes.
void preferred_signer_fails(World& world, Twists& /*twists*/) {
    const auto hosts = cluster_that_prefers_the_first(world);
    auto& preferred = *hosts[0];
    preferred.node.signer_fails = true;
    require_users_get_blocks(preferred, 60s, "after the preferred member's signer has failed");
    const auto starts = preferred.node.starts;
    world.actors.sleep(290s);
    require(preferred.node.starts == starts, "calm: a priority returns leadership to a failed signer");
    if (world.one_in(2)) {
        preferred.node.signer_fails = false;
        world.actors.sleep(2min);
        require(preferred.node.active(), "progress: the repaired member does not get leadership back");
    } else {
        preferred.chain.audience.longest_gap = {};
        world.actors.sleep(3min);
        require(users_get_blocks(preferred) && preferred.chain.audience.longest_gap <= 60s,
                "verifier: the preferred member's second turn lasts too long");
    }
    mend(hosts);
}

// The standbys lose the leader and the users, and keep the link between them.
void standbys_split_off(World& world, Twists& twists) {
    const auto hosts = settled_cluster(world);
    const auto before = world.elections;
    const auto split = [&](GossipCut cut, Duration time) {
        for (auto* host : {hosts[1], hosts[2]}) host->node.split_off(cut);
        world.actors.sleep(time);
        require(users_get_blocks(*hosts[0]), "verifier: no blocks beside standbys that are cut off");
        for (auto* host : {hosts[1], hosts[2]}) host->node.rejoin();
        world.actors.sleep(world.random.between(5s, 20s));
        require(world.elections == before, "calm: a sound leader gives way to standbys that are cut off");
    };
    twists.draw(1, 2,
                {[&] { split(GossipCut::closed, 3min); }, [&] { split(GossipCut::silent, 3min); },
                 [&] { split(GossipCut::silent, world.random.between(46s, 55s)); },
                 [&] { split(GossipCut::silent, world.random.between(10s, 40s)); }});
    world.actors.sleep(10s);
    require_all_clear(hosts, "after the split");
}

// Every tenth block takes them 3 s, or all gossip arrives after the log has brought the block.
void standbys_import_slowly(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    const auto before = world.elections;
    const auto kind = world.below(3);
    for (auto* host : {hosts[1], hosts[2]}) {
        if (kind == 0) host->node.imports_late = true;
        if (kind == 1) host->node.gossip_delay = world.random.between(100ms, 1s);
        if (kind == 2) host->node.engine.delay = world.random.between(300ms, 900ms);
    }
    for (int look = 0; look < 30; ++look) {
        world.actors.sleep(world.random.between(1s, 9s));
        require_no_alarm(hosts, "beside slow standbys");
    }
    require(world.elections == before, "calm: slow standbys move leadership");
}

void import_hangs(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    auto& old = *hosts[0];
    old.chain.audience.longest_gap = {};
    old.node.own_import_time = 1h;
    world.disturb();
    world.actors.sleep(10s);
    require(users_get_blocks(old) && old.chain.audience.longest_gap <= 4s,
            "progress: a hung import costs more than 4 s");
    old.node.restart();
    mend(hosts);
}

// All nodes have stood still, and the leader builds the missed slots. op-node publishes none of the old blocks.
void leader_builds_old_blocks(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    const auto outage = world.random.between(70s, 6min);
    for (auto* host : hosts) {
        host->node.publishes_old_blocks = false;
        host->node.stalled = true;
    }
    world.actors.sleep(outage);
    for (auto* host : hosts) {
        host->node.stalled = false;
        host->node.build_time = {};
        host->node.build_missed_slots();
    }
    world.disturb();
    require_first_block(world, 30s, "after the outage");
    world.actors.sleep(5s);
    const auto before = world.elections;
    require_users_get_blocks(*hosts[0], outage, "when the leader has caught up");
    world.actors.sleep(1min);
    require(world.elections == before, "calm: a leader that catches up is replaced");
    require_no_alarm(hosts, "when the leader has caught up");
}

// A rolling upgrade has left out the leader, or one standby.
void fork_missed(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    auto& chain = hosts[0]->chain;
    const bool by_leader = !world.one_in(4);
    const auto before = world.elections;
    const auto fork_at = std::chrono::ceil<std::chrono::seconds>(world.schedule.now() + 40s);
    chain.fork_at = fork_at;
    hosts[by_leader ? 0 : 1]->node.lacks_fork = true;
    world.actors.sleep(20s);
    const auto problems = problems_at(hosts);
    require(!problems.empty() && name_of(problems.front().code) == "forks_differ" &&
                problems.front().critical == by_leader,
            "alarm: just before the fork status says " + first_of(problems));
    for (const Duration since : {30s, 150s}) {
        sleep_until(world, fork_at + since);
        require(users_get_blocks(*hosts[0]) != by_leader, "verifier: it follows the wrong side of the fork");
        if (by_leader)
            require_alarm(hosts, {"forks_differ", "blocks_unpublished"}, "after the missed fork");
        else
            require_no_alarm(hosts, "beside one outdated standby");
    }
    require(world.elections == before, "calm: a missed fork moves leadership");
    mend(hosts);
}

// A standby's node restarts without its conductor's flags, and then the leader's host dies.
void conductor_flags_lost(World& world, Twists& /*twists*/) {
    const auto hosts = settled_cluster(world);
    auto& node = hosts[1]->node;
    node.restart();
    node.uses_conductor = false;
    const auto starts = node.starts;
    world.actors.sleep(6s);
    const auto problems = problems_at(hosts);
    require(std::ranges::count(problems, hosts[1]->id, &cluster_view::Problem::member) > 0,
            "alarm: beside a node without its conductor status says " + first_of(problems));
    hosts[0]->power_off();
    world.actors.sleep(15s);
    require(node.starts == starts && hosts[2]->node.active(), "succession: a node without its conductor leads");
    node.restart();
    node.uses_conductor = true;
    hosts[0]->start();
    world.actors.sleep(20s);
    require_all_clear(hosts, "when the node has its flags again");
}

// It restarts behind a firewall that lets no connection out, or none to a Raft port.
void preferred_cannot_dial(World& world, Twists& /*twists*/) {
    const auto hosts = cluster_that_prefers_the_first(world);
    auto& preferred = *hosts[0];
    preferred.shut_down();
    preferred.firewall = world.one_in(2) ? Firewall::raft : Firewall::all;
    world.actors.sleep(5s);
    preferred.start();
    const auto before = world.elections;
    preferred.chain.audience.longest_gap = {};
    world.actors.sleep(130s);
    require(world.elections == before && preferred.chain.audience.longest_gap < 2 * block_time,
            "calm: a preferred member that reaches nobody causes elections");
    preferred.firewall = Firewall::none;
    world.actors.sleep(1min);
    require(preferred.node.active(), "progress: the preferred member does not get leadership back");
}

}  // namespace conductor::sim::hosts
