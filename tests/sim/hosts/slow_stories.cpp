#include "slow_stories.hpp"

#include <algorithm>

#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration time_to_settle = 8s;

unsigned starts_of(const Hosts& hosts) {
    unsigned starts = 0;
    for (const auto* host : hosts) starts += host->node.starts;
    return starts;
}

void require_successor(const Hosts& hosts, const Host& old, Duration limit, const std::string& fault) {
    old.world.actors.sleep(limit);
    const auto produces = [&](const Host* host) { return host != &old && host->node.active(); };
    require(std::ranges::any_of(hosts, produces) && old.chain.runs(), "progress: no successor after " + fault);
}

void stall_the_sequencer(const Hosts& hosts) {
    auto& old = sequencer_of(hosts);
    old.node.stalled = true;
    require_successor(hosts, old, old.world.block_timeout + 2 * block_time, "a stall");
    old.node.stalled = false;
    old.world.actors.sleep(time_to_settle);
}

}  // namespace

void silent_fault(World& world, Twists& twists) {
    choose_block_timeout(world);
    const auto hosts = found_cluster(world, any_kind(world));
    unsigned losses = 0;
    const auto lose_gossip = [&] {
        // After each member has had its turn, a further loss belongs to the same round until gossip has lasted.
        if (++losses > hosts.size()) world.actors.sleep(25s);
        auto& old = sequencer_of(hosts);
        old.node.gossips = false;
        require_successor(hosts, old, world.block_timeout + 5 * block_time, "the loss of its gossip");
        old.node.restart();  // Base's node may cling to its last block
        old.node.gossips = true;
        world.actors.sleep(time_to_settle);
    };
    const auto delay_one_block = [&] {
        const auto before = starts_of(hosts);
        auto& node = sequencer_of(hosts).node;
        node.stalled = true;
        world.actors.sleep(std::max<Duration>(world.block_timeout - 2 * block_time - 100ms, {}));
        node.stalled = false;
        world.actors.sleep(time_to_settle);
        require(starts_of(hosts) == before, "stable leader: one slow block has moved the sequencer");
    };
    twists.draw(1, 4, {[&] { stall_the_sequencer(hosts); }, lose_gossip, delay_one_block});
    mend(hosts);
}

// L1 is down, or no block reaches any node. Without gossip each other member may try once, and the first one
// then leads again.
void common_stall(World& world, Twists&) {
    choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const bool only_gossip = world.one_in(3);
    const auto before = starts_of(hosts);
    for (auto* host : hosts) {
        host->node.stalled = !only_gossip;
        host->node.gossips = !only_gossip;
    }
    world.actors.sleep(world.random.between(20s, 55s));
    require(!only_gossip || starts_of(hosts) <= before + 3,
            "bounded work: leadership circles although blocks come");
    if (!only_gossip && world.one_in(2)) {
        any_of(hosts).node.stalled = false;
        require_blocks(hosts, 30s + block_time, "although one node has recovered");
    } else {
        for (auto* host : hosts) host->node.stalled = false;
        require_blocks(hosts, 3 * block_time, "at once when the common cause has gone");
    }
    mend(hosts);
}

// Each entry needs longer to reach a follower than the node waits for its commit. Heartbeats are not delayed.
void slow_commits(World& world, Twists& twists) {
    // kona-node publishes a block whatever becomes of its commit.
    const auto hosts = found_cluster(world, world.one_in(4) ? NodeKind::base : NodeKind::op_node);
    const auto entry_time = world.random.between(1100ms, 1600ms);
    for (auto* host : hosts) {
        host->entry_time = entry_time;
        host->node.seals_alike = true;
    }
    world.actors.sleep(2s);
    for (int block = 0; block < 5; ++block) require_first_block(world, 10s, "while every commit times out");

    for (auto* host : hosts) host->node.seals_alike = world.one_in(2);
    const auto cut_off_the_leader = [&] {
        auto& old = sequencer_of(hosts);
        world.isolate(old);
        world.actors.sleep(20ms);  // for the responses that are on their way
        const auto before = old.chain.published_at();
        world.actors.sleep(1s);  // no successor can commit a block so soon
        require(old.chain.published_at() == before, "quorum: a member that is cut off acknowledges a block");
        world.heal();
    };
    twists.draw(1, 4, {cut_off_the_leader, [&] { call_rpc(sequencer_of(hosts), "conductor_transferLeader"); }});
    for (auto* host : hosts) host->entry_time = {};
    mend(hosts);
}

void with_witness(World& world, Twists& twists) {
    choose_block_timeout(world);
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    auto& witness = any_of(hosts);
    witness.witness = true;
    witness.node.kill();
    std::ranges::for_each(hosts, &Host::start);
    world.actors.sleep(1500ms);
    require_done(command(any_of(hosts), {"bootstrap"}), "bootstrap");
    world.actors.sleep(time_to_settle);
    const auto lose_one = [&] {
        auto& host = any_of(hosts);
        world.one_in(2) ? host.kill() : host.power_off();
        require_blocks(hosts, 8s, "after the loss of " + host.id);
        host.start();
        world.actors.sleep(time_to_settle);
    };
    // The witness has the longest log, so only it can win the election.
    const auto elect_the_witness = [&] {
        auto& old = sequencer_of(hosts);
        auto& other =
            **std::ranges::find_if(hosts, [&](const Host* host) { return host != &old && host != &witness; });
        world.cut(old, other);
        world.actors.sleep(2s);
        old.kill();
        world.heal();
        require_successor(hosts, old, 8s, "the election of the witness");
        old.start();
        world.actors.sleep(time_to_settle);
    };
    twists.draw(1, 4, {lose_one, elect_the_witness, [&] { stall_the_sequencer(hosts); }});
    const auto sight = status(any_of(hosts));
    require(sight && sight->problems.empty(), "status: it is not OK with a witness");
}

}  // namespace conductor::sim::hosts
