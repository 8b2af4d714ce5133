#include "succession_stories.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "reorganisation_stories.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

void set_priority(Host& host, std::uint64_t priority) {
    host.shut_down();
    host.priority = priority;
    host.start();
    host.world.actors.sleep(3s);
}

void interrupt_engine(Host& host) {
    const auto time = host.world.random.between(1s, 8s);
    host.node.interrupt_engine(time, host.world.below(3));
    host.world.actors.sleep(time);
}

// They come back in any order, and one may be alone for a while.
void restart_all_conductors(Host& host) {
    auto& world = host.world;
    auto left = host.peers;
    std::erase_if(left, [](const Host* peer) { return !peer->conductor; });
    std::ranges::for_each(left, &Host::kill);
    while (!left.empty()) {
        auto* next = &any_of(left);
        next->start();
        std::erase(left, next);
        world.actors.sleep(world.random.between(0s, 6s));
    }
}

}  // namespace

// Each fault is repaired before the next one comes. The judges alone decide.
void single_faults(World& world, Twists& twists) {
    const auto hosts = found_cluster_with_conditions(world, NodeKind::op_node);
    const auto strike = [&](void (*fault)(Host&)) {
        return [&, fault] {
            auto& host = world.one_in(4) ? any_of(hosts) : sequencer_of(hosts);
            world.disturb();
            fault(host);
            world.actors.sleep(4s);
            let_the_judges_decide(world);
            world.heal();
            host.node.restart();
            host.node.signer_fails = host.node.signer_down = false;
            host.start();
            if (world.conditions.empty()) return require_blocks(hosts, 20s, "after the repair of " + host.id);
            world.actors.sleep(4s);
            let_the_judges_decide(world);
        };
    };
    twists.draw(
        1, 3,
        {strike([](Host& host) { host.kill(); }), strike([](Host& host) { host.shut_down(); }),
         strike([](Host& host) { host.power_off(); }), strike([](Host& host) { host.freeze(3s); }),
         strike([](Host& host) { host.world.isolate(host); }), strike([](Host& host) { host.node.kill(); }),
         strike([](Host& host) { host.node.stalled = true; }),
         strike([](Host& host) { host.node.unhealthy = true; }), strike(interrupt_engine),
         strike([](Host& host) { host.node.next_import_time = host.world.random.between(3s, 6s); }),
         strike([](Host& host) { host.node.dies_after_commit = true; }),
         strike([](Host& host) { host.node.lose_signer(); }), strike(restart_all_conductors)});
    if (!world.conditions.empty()) mend(hosts);
}

// A standby's node fails, and then the leader's. That standby may also restart without its node.
void one_sound_member(World& world, Twists& twists) {
    const auto hosts = found_cluster_with_conditions(world, NodeKind::op_node);
    const auto fail = [&](Node& node) {
        if (world.one_in(2)) return node.kill();
        node.stalled = true;
    };
    fail(hosts[1]->node);
    twists.draw(0, 1, {[&] {
                    hosts[1]->shut_down();
                    hosts[1]->start();
                }});
    fail(hosts[0]->node);
    world.actors.sleep(3s);
    mend(hosts);
}

// A gate fails on whichever member sequences.
void gate_of_load(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const auto elections_within = [&](Duration time) {
        const auto before = world.elections;
        for (const auto end = world.schedule.now() + time; world.schedule.now() < end;
             world.actors.sleep(200ms))
            for (auto* host : hosts) host->node.unhealthy = host->node.active();
        return world.elections - before;
    };
    const auto at_once = elections_within(2s);
    require(at_once > 0, "progress: the first failover is late");
    require(at_once + elections_within(58s) <= 10, "calm: too many elections in the first minute");
    if (world.one_in(4)) require(elections_within(1min) <= 6, "calm: too many elections in a later minute");
    mend(hosts);
}

// A gate fails on all members, and then the leader's node, or every node, builds too slowly.
void common_gate(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    for (auto* host : hosts) host->node.custom_gate_fails = true;
    world.actors.sleep(20s);
    auto& old = sequencer_of(hosts);
    const auto usual = old.node.build_time;
    const bool all_slow = world.one_in(3);
    const auto before = world.elections;
    for (auto* host : all_slow ? hosts : Hosts{&old}) host->node.build_time = block_time + 1s;
    world.actors.sleep(1min);
    require(all_slow || !old.node.active(), "progress: a slow leader stays beside a gate that all fail");
    require(world.elections - before <= 3, "calm: leadership circles beside a gate that all fail");
    for (auto* host : hosts) {
        host->node.custom_gate_fails = false;
        host->node.build_time = usual;
    }
    mend(hosts);
}

// Its node crashes soon after each start of the sequencer.
void preferred_member_relapses(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto& node = hosts[1]->node;
    set_priority(*hosts[1], 1);
    Duration waited{};
    for (int reign = 0; reign < 3; ++reign) {
        const auto since = world.schedule.now();
        for (; !node.active(); world.actors.sleep(500ms))
            require(world.schedule.now() < since + 2min,
                    "progress: the preferred member does not get leadership back");
        const auto before = std::exchange(waited, world.schedule.now() - since);
        require(reign < 2 || waited > before + 3s, "calm: a member that relapses does not wait longer");
        world.actors.sleep(2s);
        world.one_in(2) ? node.kill() : hosts[1]->power_off();
        world.actors.sleep(2s);
        hosts[1]->start();
        node.restart();
    }
}

void late_imports(World& world, Twists& /*twists*/) {
    choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    for (auto* host : hosts) host->node.imports_late = true;
    const auto before = world.elections;
    world.actors.sleep(45s);
    require(world.elections == before, "calm: a late import counts as lost gossip");
}

void best_successor_leads(World& world, Twists& twists) {
    auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(3s);  // the founder may be about to give way to a preferred member
    std::iter_swap(hosts.begin(), std::ranges::find(hosts, &sequencer_of(hosts)));
    auto& leader = *hosts[0];
    const auto before = world.elections;
    const auto transfer_to_anyone = [&] {
        hosts[1]->node.kill();
        world.actors.sleep(2500ms);
        leader.conductor->serve({"conductor_transferLeader", "[]", "", "operator:1"}, [](const RpcAnswer&) {});
        world.actors.sleep(2s);
        require(hosts[2]->node.active() && world.elections == before + 1,
                "succession: the transfer visits a dead node");
    };
    const auto leader_dies = [&] {
        set_priority(*hosts[2], 10);
        leader.kill();
        world.actors.sleep(10s);
        require(hosts[2]->node.active(), "succession: the winner of the election ignores the priorities");
    };
    // The leader's gate fails because its node has lost both peers.
    const auto standbys_die = [&] {
        hosts[1]->node.kill();
        hosts[2]->node.kill();
        leader.node.unhealthy = true;
        world.actors.sleep(5s);
        require(world.elections == before, "succession: an outdated report moves leadership to a dead node");
    };
    twists.draw(1, 1, {transfer_to_anyone, leader_dies, standbys_die});
}

// The judge of progress decides.
void shallow_reorganisation(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster_with_conditions(world, NodeKind::op_node);
    reorganise_l1(hosts, 2);
    world.actors.sleep(4s);
    mend(hosts);
}

}  // namespace conductor::sim::hosts
