#include "neighbour_stories.hpp"

#include <algorithm>

#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

void restart_with_ports(Host& host, Node& node, Node& engine) {
    host.world.one_in(2) ? host.shut_down() : host.kill();
    host.node_rpc = &node;
    host.execution_rpc = &engine;
    host.say(std::string{"its node.rpc is "} + (&node == &host.node ? "right" : "wrong") +
             ", and its execution.rpc " + (&engine == &host.node ? "right" : "wrong"));
    host.start();
}

void require_both_chains_go_on(const Hosts& ours, const Hosts& theirs, const std::string& when) {
    require_blocks(ours, 30s, when);
    ours.front()->world.actors.sleep(10s);
    for (const auto* host : theirs)
        require(host->node.commands_of_strangers == 0,
                "neighbour: the node of " + host->id + " has got a start, a stop or a block " + when);
    require_blocks(ours, 30s, when);
    require_blocks(theirs, 3s, "on the neighbouring chain " + when);
}

void require_advice_spares_neighbour(const Hosts& ours) {
    using cluster_view::Action;
    const auto problems = status(any_of(ours)).value_or(Sight{}).problems;
    for (const auto* host : ours) {
        const bool wrong = host->node_rpc != &host->node;
        const bool named = std::ranges::any_of(problems, [&](const cluster_view::Problem& problem) {
            return problem.code == cluster_view::Code::wrong_chain && problem.member == host->id;
        });
        // A neighbour's engine shows only if the log reaches down to its head.
        require(named == wrong || (named && host->has_wrong_port()),
                "cause: status is wrong about the chain of " + host->id);
        for (const auto& problem : problems) {
            const auto& advice = problem.advice;
            const bool aims = advice.action == Action::restart_node || advice.action == Action::resync_node;
            require(!wrong || !aims || std::ranges::count(advice.members, host->id) == 0,
                    "neighbour: its node is the target of " + describe(problem));
        }
    }
}

}  // namespace

void wrong_ports(World& world, Twists& twists) {
    auto ours = found_cluster(world, NodeKind::op_node);
    const auto theirs = found_cluster(world, NodeKind::op_node, "other-");
    const std::array profiles{ours[0]->chain.id, theirs[0]->chain.id, std::string{"999"}, std::string{}};
    const auto& profile = profiles.at(world.below(profiles.size()));
    for (auto* host : ours) host->profile = profile;
    world.actors.sleep(6s);

    // The first one keeps its ports. In half of the seeds that is the leader.
    if (world.one_in(2)) std::swap(ours[0], ours[1 + world.below(2)]);
    const Hosts misled{ours.begin() + (world.one_in(3) ? 2 : 1), ours.end()};
    for (auto* host : misled) {
        auto& other = any_of(theirs).node;
        const auto kind = world.below(4);
        restart_with_ports(*host, kind == 0 ? host->node : other, kind == 1 ? host->node : other);
        world.actors.sleep(world.random.between(0s, 8s));
    }
    require_both_chains_go_on(ours, theirs, "beside wrong ports");
    require_advice_spares_neighbour(ours);

    auto& right = *ours[0];
    twists.draw(0, 2,
                {[&] { restart_with_ports(right, right.node, right.node); },
                 [&] { right.node.restart(false, world.below(4)); },
                 [&] {
                     auto& host = any_of(misled);
                     restart_with_ports(host, *host.node_rpc, *host.execution_rpc);
                 },
                 [&] {
                     std::ranges::for_each(ours, &Host::kill);
                     std::ranges::for_each(ours, &Host::start);
                 }});
    require_both_chains_go_on(ours, theirs, "after a restart beside wrong ports");
    for (auto* host : misled) restart_with_ports(*host, host->node, host->node);
    mend(ours);
}

}  // namespace conductor::sim::hosts
