#include "progress_stories.hpp"

#include <algorithm>

#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

// Until the judge of calm has forgotten the founding.
constexpr Duration time_to_calm_down = 18s;

Hosts standbys_of(Hosts hosts) {
    std::erase(hosts, &sequencer_of(hosts));
    return hosts;
}

void require_every_slot(World& world, Duration time, const std::string& when) {
    for (const auto end = world.schedule.now() + time; world.schedule.now() < end;) {
        world.actors.sleep(200ms);
        require(world.schedule.now() - world.chains.front().published_at() < block_time * 3 / 2,
                "progress: a slot is lost " + when);
    }
}

}  // namespace

void far_behind_after_power_cut(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const std::uint64_t lost = world.one_in(5) ? 300 : 50;
    world.actors.sleep(static_cast<std::int64_t>(lost) * block_time);
    std::ranges::for_each(hosts, &Host::power_off);
    world.actors.sleep(20s);
    const auto* stays_down = world.one_in(3) ? nullptr : &any_of(hosts);
    for (auto* host : hosts) {
        if (host == stays_down) continue;
        host->node.restart(false, lost - world.below(5));
        host->start();
    }
    require_first_block(world, 13s, "after the power cut");
    mend(hosts);
}

void engines_come_back_short(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(world.random.between(8s, 9s));
    for (auto* host : hosts) host->node.engine_down = true;
    world.actors.sleep(world.random.between(200ms, 10s));
    for (auto* host : hosts) {
        host->node.restart_engine(1 + world.below(6));
        host->node.engine_down = false;
    }
    require_first_block(world, 10s, "after the engines have come back");
    mend(hosts);
}

// The third member is a witness, or has no working node. Only it reaches both sequencers.
void single_link_cut(World& world, Twists& /*twists*/) {
    if (world.one_in(2)) choose_block_timeout(world);
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    auto& middle = any_of(hosts);
    middle.witness = !world.one_in(3);
    if (middle.witness) middle.node.kill();
    std::ranges::for_each(hosts, &Host::start);
    world.actors.sleep(1500ms);
    require_done(command(any_of(hosts), {"bootstrap"}), "bootstrap");
    middle.node.kill();
    world.actors.sleep(8s);
    auto ends = hosts;
    std::erase(ends, &middle);
    world.cut(*ends[0], *ends[1]);
    world.actors.sleep(world.random.between(100ms, 6s));
    auto& broken = sequencer_of(ends).node;
    if (world.one_in(2)) {
        broken.kill();
    } else {
        broken.stalled = true;
    }
    world.actors.sleep(3s);
    mend(hosts);
}

void builders_down(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(time_to_calm_down);
    for (auto* host : hosts) host->node.builder_down = true;
    require_every_slot(world, 30s, "without builders");
    auto& first = any_of(hosts);
    first.node.builder_down = false;
    world.actors.sleep(10s);
    require(first.node.active(), "progress: the member with the only builder does not lead");
    mend(hosts);
}

void standbys_import_nothing(World& world, Twists& /*twists*/) {
    choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(time_to_calm_down);
    const auto standbys = standbys_of(hosts);
    for (auto* host : standbys) host->node.imports_nothing = true;
    require_every_slot(world, world.random.between(3s, 40s), "while the standbys import nothing");
    for (auto* host : standbys) host->node.imports_nothing = false;
    require_every_slot(world, 10s, "when the standbys import again");
    mend(hosts);
}

// No node builds, as without L1. Afterwards only one does, which may fail its health check. Meanwhile a link
// may be cut, and another member's conductor may crash or be restarted.
void long_outage(World& world, Twists& /*twists*/) {
    const bool has_timeout = !world.one_in(3);
    if (has_timeout) choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto ends = hosts;
    auto* middle = world.one_in(2) ? &any_of(hosts) : nullptr;
    std::erase(ends, middle);
    const auto outage = world.one_in(10) ? Duration{10min} : world.random.between(10s, 150s);
    const bool cuts_late = outage / 1ms % 4 == 1;
    if (middle != nullptr && !cuts_late) world.cut(*ends[0], *ends[1]);
    for (auto* host : hosts) host->node.stalled = true;
    world.actors.sleep(outage);
    if (middle != nullptr && cuts_late) world.cut(*ends[0], *ends[1]);
    auto& repaired = any_of(hosts);
    repaired.node.stalled = false;
    repaired.node.unhealthy = world.one_in(4);
    const auto repaired_at = world.schedule.now();
    const Duration bound = has_timeout ? 30s : 48s;
    auto due = repaired_at + bound + block_time;
    if (auto& crashed = any_of(hosts); &crashed != &repaired && world.one_in(2)) {
        world.actors.sleep(world.random.between(0s, bound));
        if (world.chains.front().published_at() > repaired_at) return mend(hosts);
        const auto downtime = world.random.between(100ms, 5s);
        downtime / 1ms % 3 == 0 ? crashed.shut_down() : crashed.kill();
        world.actors.sleep(downtime);
        crashed.start();
        // The crash costs an election. Without the member in the middle, no majority is connected either, and
        // a turn of less than 3 s is repeated.
        due += &crashed == middle ? downtime + 6s : Duration{3s};
    }
    if (world.chains.front().published_at() <= repaired_at)
        require_first_block(world, due - world.schedule.now(), "although one node has recovered");
    mend(hosts);
}

void slow_nodes(World& world, Twists& twists) {
    choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(8s);
    const auto all_are_slow = [&] {
        if (world.one_in(3)) standbys_of(hosts).front()->power_off();
        const auto build_time = world.random.between(5s, 20s);
        for (auto* host : hosts) host->node.build_time = build_time;
        world.actors.sleep(block_time);
        require_first_block(world, build_time + 20s, "although the nodes are only slow");
        for (int block = 0; block < 6; ++block)
            require_first_block(world, build_time + 4s, "although the last one was as slow");
    };
    const auto leader_is_slow = [&] {
        auto& slow = sequencer_of(hosts).node;
        slow.build_time = world.random.between(1600ms, 3s);
        const auto starts = slow.starts;
        world.actors.sleep(45s);
        require_every_slot(world, 15s, "beside a slow node");
        require(slow.starts == starts, "calm: the slow member has got leadership back");
    };
    const auto leader_has_no_head = [&] {
        auto& node = sequencer_of(hosts).node;
        (world.one_in(2) ? node.engine_down : node.headless) = true;
        world.actors.sleep(3s);
        require(&sequencer_of(hosts).node != &node, "progress: a node without a head keeps leadership");
        node.restart();
    };
    const auto only_one_builds_beside_a_cut = [&] {
        const auto ends = standbys_of(hosts);
        world.cut(*ends[0], world.one_in(2) ? *ends[1] : sequencer_of(hosts));
        auto& slow = any_of(hosts).node;
        for (auto* host : hosts) host->node.stalled = true;
        world.actors.sleep(world.random.between(2s, 60s));
        slow.stalled = false;
        slow.build_time = world.random.between(6s, 15s);
        require_first_block(world, slow.build_time + 120s, "although one node is only slow");
        world.heal();
        for (auto* host : hosts) host->node.stalled = false;
    };
    twists.draw(1, 1, {all_are_slow, leader_is_slow, leader_has_no_head, only_one_builds_beside_a_cut});
    for (auto* host : hosts) host->node.build_time = {};
    world.disturb();
    mend(hosts);
}

// As in a pause of their virtual machines, which do not continue at the same instant.
void conductors_stall(World& world, Twists& twists) {
    if (world.one_in(2)) choose_block_timeout(world);
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(time_to_calm_down);
    auto& leader = sequencer_of(hosts);
    const auto term = leader.data.hard_state.term;
    const auto stall = [&](const Hosts& victims, Duration span) {
        world.actors.sleep(world.random.between(0ms, 1s));
        for (auto* host : victims) host->freeze(span + world.random.between(0ms, 10ms));
        world.actors.sleep(span + 5s);
        require(leader.data.hard_state.term == term, "calm: a stall has caused an election");
    };
    twists.draw(2, 5,
                {[&] { stall(hosts, 550ms); }, [&] { stall(hosts, world.random.between(2s, 6s)); },
                 [&] { stall({&leader}, 380ms); }});
    mend(hosts);
}

void preferred_member(World& world, Twists& twists) {
    choose_block_timeout(world);
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    auto& preferred = any_of(hosts);
    preferred.priority = 1;
    std::ranges::for_each(hosts, &Host::start);
    world.actors.sleep(1500ms);
    require_done(command(any_of(hosts), {"bootstrap"}), "bootstrap");
    const auto require_return = [&] {
        world.actors.sleep(5s);
        require_every_slot(world, 40s, "when the preferred member returns");
        require(preferred.node.active(), "progress: the preferred member does not get leadership back");
    };
    require_return();
    const auto restart_host = [&] {
        preferred.power_off();
        world.actors.sleep(10s);
        preferred.start();
        require_return();
    };
    // Its checks show nothing, so only its last turn speaks against it.
    const auto stall_unnoticed = [&] {
        preferred.node.stalled = true;
        world.actors.sleep(8s);
        require_every_slot(world, 60s, "beside a preferred member that builds nothing");
    };
    twists.draw(1, 1, {restart_host, stall_unnoticed});
    mend(hosts);
}

}  // namespace conductor::sim::hosts
