#include "override_stories.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

/// One member is overridden, and the conductors of all others are down.
struct Disaster {
    Hosts hosts;
    Host& survivor;
    Hosts others;

    void others_return() const { std::ranges::for_each(others, &Host::start); }
    void wait(Duration time) const { survivor.world.actors.sleep(time); }
};

// No member ever hears of the override. Only its blocks tell.
void conductor_is_down_at_the_return(const Disaster& disaster) {
    disaster.survivor.kill();
    disaster.others_return();
}

void dead_member_is_removed(const Disaster& disaster) {
    disaster.others_return();
    disaster.wait(6s);
    disaster.survivor.kill();
    disaster.wait(3s);
    command(*disaster.others.front(), {"member", "remove", disaster.survivor.id, "--wait", "10s"});
}

// It answers the others in Raft. So those whose nodes have some of its blocks could know.
void reports_and_gossip_get_lost(const Disaster& disaster) {
    auto& survivor = disaster.survivor;
    survivor.world.loses_reports = true;
    survivor.node.gossips = false;
    for (const auto* host : disaster.others)
        if (&host->node.head() == &survivor.node.head()) survivor.chain.status_arrived(survivor.id, host->id);
    disaster.others_return();
}

void last_blocks_reach_no_node(const Disaster& disaster) {
    disaster.survivor.node.gossips = false;
    disaster.others_return();
    disaster.wait(8s);
    disaster.survivor.conductor->serve({"conductor_overrideLeader", "[false]", "", "operator:1"},
                                       [](const RpcAnswer&) {});
}

void ends_as_documented(const Disaster& disaster) {
    disaster.others_return();
    disaster.wait(6s);
    command(disaster.survivor, {"override", "off", "--wait", "20s"});
}

/// The node gets one block a second from a node outside the cluster, until it has `last`.
void regain_from_a_peer(Host& host, const Block& last) {
    host.world.schedule.after(1s, [&host, &last] {
        if (host.node.head().number >= last.number) return;
        const auto* next = &last;
        while (next->number > host.node.head().number.next()) next = host.chain.find(next->parent);
        host.node.insert(*next);
        regain_from_a_peer(host, last);
    });
}

}  // namespace

void override_anywhere(World& world, Twists& twists) {
    const auto hosts = found_cluster_of_any_shape(world);
    auto* survivor = world.one_in(2) ? hosts.back() : &any_of(hosts);
    while (survivor->witness) survivor = &any_of(hosts);
    Disaster disaster{hosts, *survivor, hosts};
    std::erase(disaster.others, survivor);
    std::ranges::for_each(disaster.others, &Host::kill);
    disaster.wait(6s);
    if (command(*survivor, {"override", "on", survivor->id, "--wait", "10s"}).done()) {
        disaster.wait(3s);
        std::vector<std::function<void()>> courses;
        for (const auto course : {conductor_is_down_at_the_return, dead_member_is_removed,
                                  reports_and_gossip_get_lost, last_blocks_reach_no_node, ends_as_documented})
            courses.emplace_back([&disaster, course] { course(disaster); });
        twists.draw(1, 1, courses);
        disaster.wait(15s);
    }
    mend(hosts);
}

// The overridden node crashes, or its whole host, and the operator repeats the command as the manual says.
void override_repeated(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    Disaster disaster{hosts, any_of(hosts), hosts};
    auto& survivor = disaster.survivor;
    std::erase(disaster.others, &survivor);
    require_first_block(world, 6s, "before the loss of the majority");
    std::ranges::for_each(disaster.others, &Host::power_off);
    disaster.wait(6s);
    const Words words{"override", "on", survivor.id, "--wait", "20s"};
    require_done(insist(survivor, words), "override on");
    disaster.wait(world.random.between(2s, 8s));
    // The manual names a block between two looks at the node as a risk, so the crash comes after the next one.
    require_first_block(world, 6s, "under the override");
    disaster.wait(world.random.between(450ms, 700ms));
    const auto& last = survivor.node.head();
    const bool reboots = world.one_in(2);
    if (reboots) survivor.power_off();
    const bool active = world.one_in(4);
    survivor.node.restart(active, world.below(std::min<std::uint64_t>(last.number.value(), 12)));
    survivor.start();
    survivor.node.headless = true;
    world.schedule.after(world.random.between(0s, 8s), [&survivor] { survivor.node.headless = false; });
    const bool regains = !active && world.one_in(3);
    if (regains) regain_from_a_peer(survivor, last);
    disaster.wait(world.random.between(0s, 3s));
    if (world.one_in(4)) command(survivor, {"sequencer", "start", survivor.id, "--wait", "2s"});
    require_done(insist(survivor, words), "the repeated override on");
    require_blocks(hosts, 6s, "after the repeated override on");
    require_one_chain(world);
    require(!regains || survivor.node.at(last.number) == &last,
            "command: it gives up blocks that were returning");
    mend(hosts);
}

// All nodes are above the log, and their heads grow old. They must not count as unfit for that.
void override_stands_still(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    Disaster disaster{hosts, any_of(hosts), hosts};
    std::erase(disaster.others, &disaster.survivor);
    std::ranges::for_each(disaster.others, &Host::kill);
    disaster.wait(6s);
    if (command(disaster.survivor, {"override", "on", disaster.survivor.id, "--wait", "10s"}).done()) {
        disaster.others_return();
        disaster.wait(4s);
        disaster.survivor.node.restart();
        disaster.wait(20s);
    }
    mend(hosts);
}

// The majority is lost between the flush of a block and its acknowledgement. The survivor has never heard of
// that block, and builds its number again.
void override_replaces_a_block(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto& leader = sequencer_of(hosts);
    auto others = hosts;
    std::erase(others, &leader);
    auto& follower = *others.front();
    const Disaster disaster{hosts, *others.back(), {&leader, &follower}};
    disaster.survivor.kill();
    for (const auto entries = follower.data.log.size(); follower.data.log.size() == entries;)
        disaster.wait(100us);
    std::ranges::for_each(disaster.others, &Host::kill);
    leader.node.restart();
    disaster.survivor.start();
    disaster.wait(6s);
    require_done(command(disaster.survivor, {"override", "on", disaster.survivor.id, "--wait", "10s"}),
                 "override on");
    disaster.others_return();
    disaster.wait(world.one_in(2) ? 4s : 20s);
    mend(hosts);
}

}  // namespace conductor::sim::hosts
