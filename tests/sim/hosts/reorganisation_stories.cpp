#include "reorganisation_stories.hpp"

#include <algorithm>

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

const Block& block_at_depth(const Node& node, std::uint64_t depth) {
    const auto height = node.head().number.value();
    return *node.at(BlockNumber{height - std::min(depth, height) + 1});
}

/// A cluster of op-nodes whose chain is longer than `healthcheck.unsafe-interval`.
Hosts cluster_with_a_past(World& world) {
    auto hosts = found_cluster(world, NodeKind::op_node);
    for (auto* host : hosts) host->node.engine_rewinds = world.one_in(3);
    world.actors.sleep(20s);
    return hosts;
}

// Blocks on the dropped branch do not count.
void require_new_branch(const Hosts& hosts, Duration limit, const std::string& when) {
    auto& world = hosts.front()->world;
    const auto end = world.schedule.now() + limit;
    const auto began = world.schedule.now();
    const auto goes_on = [&](const Host* host) {
        const auto& head = host->node.head();
        return host->node.active() && !head.orphaned && head.published && host->chain.published_at() > began &&
               host->chain.last_published() == &head;
    };
    while (std::ranges::none_of(hosts, goes_on)) {
        require(world.schedule.now() < end, "progress: no block of the new branch " + when);
        world.actors.sleep(100ms);
    }
}

/// A block with an invalid message of another chain. The protocol replaces it, although it was safe already.
struct Invalidation {
    const Block* invalid;
    const Block* old_head;  ///< the last one that was published on its branch
    std::vector<const Block*> replacement;
};

// The leader's node hears of it a poll later. The standbys queue its last blocks meanwhile.
Invalidation invalidate(const Hosts& hosts) {
    auto& world = hosts.front()->world;
    auto& chain = hosts.front()->chain;
    auto& leader = sequencer_of(hosts);
    const auto& first = block_at_depth(leader.node, 8 + world.below(5));
    world.say("the protocol replaces block " + std::to_string(first.number.value()));
    chain.orphan(first, true);
    std::vector<const Block*> derived{&chain.rebuild_on(*chain.find(first.parent))};
    for (auto more = world.below(3); more > 0; --more) derived.push_back(&chain.rebuild_on(*derived.back()));
    const bool engines_go_back = !world.one_in(4);
    for (auto* host : hosts) {
        if (host == &leader) continue;
        host->node.tells_own_head = world.one_in(2);
        host->node.derive(derived);
        if (engines_go_back) host->node.engine_shows = &leader.node.head();
    }
    world.actors.sleep(world.random.between(0ms, 4s));
    const auto* old_head = &leader.node.head();
    leader.node.derive(derived);
    return {&first, old_head, derived};
}

void require_no_advice_to_reset(const Hosts& hosts) {
    for (auto* host : hosts)
        if (const auto sight = status(*host))
            for (const auto& problem : sight->problems)
                require(problem.fix.find("reset-head") == std::string::npos,
                        "advice: a reset onto an abandoned branch: " + describe(problem));
}

}  // namespace

void reorganise_l1(const Hosts& hosts, std::uint64_t depth, bool all_notice) {
    auto& world = hosts.front()->world;
    const auto& first = block_at_depth(sequencer_of(hosts).node, depth);
    world.say("L1 drops block " + std::to_string(first.number.value()));
    hosts.front()->chain.orphan(first);
    for (auto* host : hosts)
        if (all_notice)
            world.schedule.after(world.random.between(1ms, 900ms), [host] { host->node.notice_l1(); });
}

void expire_window(const Hosts& hosts, std::uint64_t depth, std::uint64_t length) {
    auto& world = hosts.front()->world;
    auto& chain = hosts.front()->chain;
    const auto& first = block_at_depth(sequencer_of(hosts).node, depth);
    world.say("L1 replaces block " + std::to_string(first.number.value()));
    chain.orphan(first);
    std::vector<const Block*> derived{&chain.rebuild_on(*chain.find(first.parent))};
    while (derived.size() < length) derived.push_back(&chain.rebuild_on(*derived.back()));
    for (auto* host : hosts) host->node.derive(derived);
}

void l1_reorganised(World& world, Twists& twists) {
    const auto hosts = cluster_with_a_past(world);
    const auto depth = [&] { return world.one_in(3) ? 14 + world.below(5) : 1 + world.below(6); };
    const auto all_notice = [&] {
        const auto& leader = sequencer_of(hosts);
        const auto others_started = [&] {
            unsigned starts = 0;
            for (const auto* host : hosts) starts += host == &leader ? 0 : host->node.starts;
            return starts;
        };
        const auto before = others_started();
        reorganise_l1(hosts, depth());
        require_new_branch(hosts, 4s, "although all nodes have noticed");
        world.actors.sleep(20s);
        require(others_started() == before, "stable leader: a reorganisation has moved the sequencer");
    };
    const auto only_the_sequencer_notices = [&] {
        reorganise_l1(hosts, depth(), false);
        require_new_branch(hosts, 7s, "although the standbys notice when they build");
        for (auto* host : hosts) host->node.notice_l1();
        world.actors.sleep(20s);
    };
    const auto leader_fails_meanwhile = [&] {
        auto& leader = sequencer_of(hosts);
        reorganise_l1(hosts, depth());
        world.actors.sleep(world.random.between(0ms, 2500ms));
        world.one_in(2) ? leader.kill() : leader.power_off();
        require_new_branch(hosts, 12s, "after the loss of the leader");
        leader.start();
        world.actors.sleep(20s);
    };
    const auto node_of_the_leader_cannot_follow = [&] {
        auto& node = sequencer_of(hosts).node;
        reorganise_l1(hosts, depth());
        for (auto* host : hosts) host->node.notice_l1();
        node.kill();
        require_new_branch(hosts, 8s, "although both standbys have followed L1");
        node.restart();
        world.actors.sleep(20s);
    };
    // The ledger excuses only the blocks that L1 has dropped.
    const auto leader_goes_back_too_far = [&] {
        auto& confused = sequencer_of(hosts).node;
        const auto dropped = 1 + world.below(4);
        confused.distrusted = &block_at_depth(confused, dropped + 1 + world.below(4));
        reorganise_l1(hosts, dropped);
        require_new_branch(hosts, 12s, "beside a leader that goes back too far");
        confused.distrusted = nullptr;
        confused.restart();
        world.actors.sleep(20s);
    };
    twists.draw(1, 2,
                {all_notice, all_notice, only_the_sequencer_notices, leader_fails_meanwhile,
                 leader_goes_back_too_far, node_of_the_leader_cannot_follow});
    mend(hosts);
}

void window_expired(World& world, Twists& twists) {
    const auto hosts = cluster_with_a_past(world);
    twists.draw(1, 2, {[&] {
                    const auto depth = 2 + world.below(8);
                    expire_window(hosts, depth, 1 + world.below(depth + 3));
                    require_new_branch(hosts, 5s, "on top of the derived ones");
                    world.actors.sleep(15s);
                }});
    mend(hosts);
}

// The liveness judge accuses every reset that gives up the replacement.
void block_invalidated(World& world, Twists& twists) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(20s);
    const auto event = invalidate(hosts);
    require_new_branch(hosts, 15s, "on top of the replacement");
    const auto late_seal = [&] {
        auto& leader = sequencer_of(hosts);
        if (leader.node.head().number >= event.old_head->number) return;
        // If only the question for the parent fails, nothing but the log's memory refuses the block.
        leader.node.engine.errs = true;
        leader.node.seal_late(*event.old_head);
        world.actors.sleep(world.random.between(0ms, 2ms));
        leader.node.engine.errs = false;
        world.actors.sleep(100ms);
        require(!leader.chain.last_published()->orphaned,
                "reset: a block of the abandoned branch is acknowledged");
    };
    const auto late_standbys = [&] {
        auto& leader = sequencer_of(hosts);
        for (auto* host : hosts)
            if (host != &leader) host->node.follow_source(*event.invalid);
        if (world.one_in(2)) {
            world.actors.sleep(8s);
            require_blocks(hosts, 3s, "beside two late standbys");
        } else {
            leader.kill();
            world.actors.sleep(10s);
        }
        require_no_advice_to_reset(hosts);
        for (auto* host : hosts)
            if (host != &leader) host->node.derive(event.replacement);
        leader.start();
        require_new_branch(hosts, 15s, "after the standbys have caught up");
    };
    twists.draw(0, 1, {late_seal});
    twists.draw(0, 1, {late_standbys});
    mend(hosts);
}

// The ledger knows that L1 has dropped nothing, so it excuses no reset.
void confused_node(World& world, Twists& twists) {
    const auto hosts = cluster_with_a_past(world);
    auto& confused = world.one_in(3) ? any_of(hosts) : sequencer_of(hosts);
    // Another node that has merely lost its blocks is no second opinion.
    if (auto& other = any_of(hosts); &other != &confused && !other.node.active() && world.one_in(2)) {
        other.node.restart(false, 8);
        other.node.gossips = false;
    }
    confused.node.distrusted = &block_at_depth(confused.node, 1 + world.below(6));
    confused.node.notice_l1();
    twists.draw(0, 1, {[&] {
                    confused.kill();
                    confused.start();
                }});
    world.actors.sleep(4s);
    require_blocks(hosts, 10s, "beside one confused node");
    confused.node.distrusted = nullptr;
    confused.node.restart();
    mend(hosts);
}

}  // namespace conductor::sim::hosts
