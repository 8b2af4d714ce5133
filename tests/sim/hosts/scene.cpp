#include "scene.hpp"

#include <algorithm>
#include <array>

#include "conductor.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;
using cluster_view::Action;

namespace {

bool blocks_come(const Hosts& hosts, Duration limit) {
    auto& world = hosts.front()->world;
    const auto& chain = hosts.front()->chain;
    unsigned in_a_row = 0;
    for (const auto end = world.schedule.now() + limit; in_a_row < 2 && world.schedule.now() < end;) {
        const auto before = chain.published_at();
        world.actors.sleep(block_time + 100ms);
        in_a_row = chain.published_at() == before ? 0 : in_a_row + 1;
    }
    return in_a_row == 2;
}

// A person finds the right branch in `status`: that of the newest replicated head.
void resync_to_stored_head(Host& host, const Sight& sight) {
    std::optional<cluster_view::Block> stored;
    for (const auto& member : sight.cluster.members)
        if (member.report && member.report->stored_head &&
            (!stored || member.report->stored_head->number > stored->number))
            stored = member.report->stored_head;
    host.node.gossips = true;
    if (const auto* block = stored ? host.chain.find(stored->hash) : nullptr) host.node.resync(*block);
}

}  // namespace

Hosts start_hosts(World& world, NodeKind kind, const std::string& prefix) {
    auto hosts = world.add_cluster({prefix + "1", prefix + "2", prefix + "3"}, kind);
    for (auto* host : hosts) {
        host->start();
        world.actors.sleep(world.random.between(1ms, 300ms));
    }
    return hosts;
}

Hosts found_cluster(World& world, NodeKind kind, const std::string& prefix) {
    auto hosts = start_hosts(world, kind, prefix);
    world.actors.sleep(1500ms);
    require_done(command(any_of(hosts), {"bootstrap"}), "bootstrap");
    world.actors.sleep(world.random.between(3s, 6s));
    if (world.setup == Setup::no_reports) {
        any_of(hosts).mute = true;
        any_of(hosts).mute = true;
        world.actors.sleep(3s);
    }
    std::iter_swap(hosts.begin(), std::ranges::find(hosts, &sequencer_of(hosts)));
    if (world.one_in(2)) std::swap(hosts[1], hosts[2]);
    return hosts;
}

Hosts found_cluster_with_conditions(World& world, NodeKind kind) {
    auto hosts = found_cluster(world, kind);
    if (world.conditions.empty()) return hosts;
    begin_conditions(world.conditions, hosts);
    world.actors.sleep(world.random.between(0s, 24s));  // the judge of calm needs 16 s
    return hosts;
}

bool call_rpc(Host& host, const std::string& method, const std::string& params) {
    host.say("is called with " + method);
    bool ended = false, succeeded = false;
    host.world.call<RpcAnswer>(
        host, &host, 30s,
        [=](Conductor& conductor, const Respond<RpcAnswer>& respond) {
            conductor.serve({method, params, "", "operator:1"}, respond);
        },
        [&](const Result<RpcAnswer, Loss>& answer) {
            ended = true;
            succeeded = answer && answer->code == 0;
        });
    host.world.actors.await(ended);
    return succeeded;
}

bool follow_runbook(const Hosts& hosts) {
    auto& founder = *hosts.front();
    auto& world = founder.world;
    founder.founds = true;
    for (auto* host : hosts) {
        host->starts_paused = true;
        host->start();
        world.actors.sleep(world.random.between(1ms, 1s));
    }
    for (const auto end = world.schedule.now() + 10s; !founder.conductor->claims_leadership();
         world.actors.sleep(100ms))
        if (world.schedule.now() > end) return false;
    for (const auto* host : hosts)
        if (host != &founder && !call_rpc(founder, "conductor_addServerAsVoter",
                                          json::Array{}.add(host->id).add(host->raft_address()).add(0).text()))
            return false;
    (void)founder.node.start(founder.node.head().hash);
    world.actors.sleep(2s);
    return std::ranges::all_of(hosts, [](Host* host) { return call_rpc(*host, "conductor_resume"); });
}

void choose_block_timeout(World& world) {
    world.block_timeout = (world.one_in(2) ? 2 : 4) * block_time;
}

Hosts found_cluster_of_any_shape(World& world) {
    struct Shape {
        std::size_t members, witnesses;
        bool nonvoter;
    };
    constexpr std::array<Shape, 6> shapes{
        {{3, 0, false}, {3, 1, false}, {4, 0, true}, {4, 1, true}, {5, 0, false}, {5, 2, false}}};
    const auto shape = shapes.at(world.below(shapes.size()));
    if (world.one_in(4)) world.distance = 150ms;
    std::vector<std::string> ids;
    while (ids.size() < shape.members) ids.push_back("seq-" + std::to_string(ids.size() + 1));
    auto hosts = world.add_cluster(ids, NodeKind::op_node);
    for (std::size_t i = 1; i <= shape.witnesses; ++i) {
        hosts[i]->witness = true;
        hosts[i]->node.kill();
    }
    std::ranges::for_each(hosts, &Host::start);
    world.actors.sleep(3s);
    require_done(command(*hosts.front(), {"bootstrap"}), "bootstrap");
    if (shape.nonvoter)
        require_done(command(*hosts.front(), {"member", "demote", hosts.back()->id}), "member demote");
    world.actors.sleep(8s);
    return hosts;
}

Host& sequencer_of(const Hosts& hosts) {
    const auto found = std::ranges::find_if(hosts, [](const Host* host) { return host->node.active(); });
    return found == hosts.end() ? *hosts.front() : **found;
}

Host& any_of(const Hosts& hosts) {
    return *hosts[hosts.front()->world.below(hosts.size())];
}

NodeKind any_kind(World& world) {
    if (!world.one_in(3)) return NodeKind::op_node;
    return world.one_in(2) ? NodeKind::kona : NodeKind::base;
}

void empty_directory(Host& host) {
    host.kill();
    host.say("its data directory is emptied");
    host.data = {};
    host.start();
}

bool act_on(const cluster_view::Advice& advice, const Sight& sight, const Hosts& hosts) {
    auto& world = hosts.front()->world;
    const auto action = advice.action;
    if (action == Action::decide || action == Action::inspect) return false;
    if (action == Action::check_host || action == Action::check_from_another_host ||
        action == Action::check_network || action == Action::configure)
        world.heal();
    for (auto* host : hosts) {
        if (std::ranges::count(advice.members, host->id) == 0) continue;
        if (action == Action::start_conductor || action == Action::check_host ||
            action == Action::check_from_another_host) {
            host->frozen_until = {};
            host->start();
            if (!host->conductor) empty_directory(*host);  // as its refusal says
        }
        if (action == Action::check_network) host->node.gossips = true;
        if (action == Action::restart_node || action == Action::empty_member) host->node.restart();
        if (action == Action::resync_node) resync_to_stored_head(*host, sight);
        if (action == Action::empty_member) empty_directory(*host);
    }
    return true;
}

std::string describe(const cluster_view::Problem& problem) {
    return std::string{name_of(problem.code)} + " (" + problem.text + " -> " + problem.fix + ")";
}

void require(bool holds, const std::string& otherwise) {
    if (!holds) throw Violation{otherwise};
}

void require_done(const Outcome& outcome, const std::string& what) {
    const auto error = outcome.output.rfind("conductorctl: ");
    require(outcome.done(),
            "command: " + what + " fails: " + (error == std::string::npos ? "" : outcome.output.substr(error)));
}

void require_one_chain(const World& world) {
    for (const auto& chain : world.chains) {
        if (const auto verdict = chain.ledger.verdict(); !verdict.violations.empty())
            throw Violation{"one chain: " + verdict.violations.front()};
        require(chain.took_foreign_block().empty(),
                "one chain: the log of " + chain.took_foreign_block() + " takes a block of another chain");
    }
}

void require_blocks(const Hosts& hosts, Duration limit, const std::string& when) {
    require(blocks_come(hosts, limit), "progress: no blocks " + when);
}

void require_first_block(World& world, Duration limit, const std::string& when) {
    const auto began = world.schedule.now();
    while (world.chains.front().published_at() <= began) {
        require(world.schedule.now() < began + limit, "progress: no block in time " + when);
        world.actors.sleep(100ms);
    }
}

void let_the_judges_decide(World& world) {
    // The two judges can wait in turn for ever.
    const auto end = world.schedule.now() + 3min;
    while (world.schedule.now() < end && (std::ranges::any_of(world.judges, &LivenessJudge::waits_for_block) ||
                                          std::ranges::any_of(world.verifiers, &Verifier::waits)))
        world.actors.sleep(500ms);
}

void mend(const Hosts& hosts) {
    auto& world = hosts.front()->world;
    let_the_judges_decide(world);
    world.heal();
    if (!world.conditions.empty()) end_conditions(hosts);
    for (auto* host : hosts) {
        host->start();
        if (!host->conductor) empty_directory(*host);
        if (!host->node.up() || host->node.stalled || host->node.unhealthy) host->node.restart();
        host->node.gossips = true;
        host->node.rejoin();
        host->node.signer_fails = host->node.signer_down = host->node.lacks_fork = false;
        host->chain.fork_at.reset();  // as if each node took the blocks of both sides
        host->node.failing_stops = 0;
        host->node.builder_down = host->node.imports_nothing = false;
        host->saves_fail = host->mute = false;
    }
    world.actors.sleep(5s);
    std::string last = "no problem";
    for (int step = 0; step < 8; ++step) {
        const bool runs = blocks_come(hosts, 6s);
        require_one_chain(world);
        auto& at = any_of(hosts);
        const auto sight = status(at);
        if (!sight || sight->problems.empty()) {
            if (runs) return;
            continue;
        }
        const auto& problem = sight->problems.front();
        last = describe(problem);
        if (problem.advice.action == Action::decide && problem.code != cluster_view::Code::no_reserve) return;
        if (!act_on(problem.advice, *sight, hosts) && runs) return;
        world.actors.sleep(2s);
        if (!problem.advice.command.empty()) command(at, problem.advice.command);
    }
    require_blocks(hosts, 20s, "after all faults have ended; status says " + last);
}

}  // namespace conductor::sim::hosts
