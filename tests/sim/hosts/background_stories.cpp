#include "background_stories.hpp"

#include <algorithm>
#include <array>

#include "conductor.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

/// What a background may add to the time without a block, whichever conductor runs.
struct Allowance {
    Duration always{};
    Duration in_a_failover{};
};

// The leader comes first in `hosts`.
struct Background {
    const char* name;
    Allowance (*begin)(const Hosts& hosts);
};

struct Strike {
    const char* name;
    void (*hit)(Host& leader);
    Duration gap;  ///< without a background
};

// A check notices the fault. The successor reads its head, posts the blocks that gossip has lost, and starts.
Allowance delay_calls(const Hosts& hosts, Program Node::* program) {
    auto& world = hosts.front()->world;
    const Duration delay = world.one_in(2) ? 200ms : 1500ms;
    const auto where = world.below(3);  // everywhere, on the leader, on the standbys
    for (auto* host : hosts)
        if (where == 0 || (where == 1) == (host == hosts.front())) (host->node.*program).delay = delay;
    world.say("calls take " + std::to_string(delay / 1ms) + " ms, case " + std::to_string(where));
    return {{}, 6 * delay};
}

Allowance make_blocks_heavy(const Hosts& hosts) {
    for (auto* host : hosts) host->node.has_heavy_blocks = true;
    // The block is sealed at the next slot. A failover discards it, and the successor builds it again.
    return {3 * block_time, 3 * block_time};
}

Allowance pause_op_nodes(const Hosts& hosts) {
    auto& world = hosts.front()->world;
    const auto first = world.random.between(0s, 20s);
    for (int pause = 0; pause < 4; ++pause)
        world.schedule.after(first + pause * 20s, [hosts, &world] {
            for (auto* host : hosts) {
                auto& until = host->node.op_node.frozen_until;
                until = std::max(until, world.schedule.now() + 5s);
            }
        });
    return {5s, 2s};
}

void lose_peers(Host& host) {
    host.world.disturb();
    host.node.gossips = false;
    host.node.unhealthy = true;
}

// No member is drained first. In the worst case each restart hits the member that leads just then.
Allowance restart_op_nodes(const Hosts& hosts) {
    auto& actors = hosts.front()->world.actors;
    for (int round = 0; round < 2; ++round) {
        if (round > 0) actors.sleep(7s);
        for (std::size_t restart = 0; restart < hosts.size(); ++restart) {
            auto& node = sequencer_of(hosts).node;
            node.kill();
            actors.sleep(2s);
            node.restart();
            actors.sleep(4s);
        }
    }
    return {};
}

constexpr std::array<Background, 12> backgrounds{
    {{"none", [](const Hosts&) { return Allowance{}; }},
     {"slow op-node", [](const Hosts& hosts) { return delay_calls(hosts, &Node::op_node); }},
     {"slow engine", [](const Hosts& hosts) { return delay_calls(hosts, &Node::engine); }},
     {"heavy blocks", make_blocks_heavy},
     {"slow imports",
      [](const Hosts& hosts) {
          for (auto* host : hosts) host->node.imports_late = host->node.imports_own_late = true;
          return Allowance{4s, 3s};
      }},
     {"heavy blocks and a slow engine",
      [](const Hosts& hosts) {
          const auto heavy = make_blocks_heavy(hosts);
          return Allowance{heavy.always, heavy.in_a_failover + delay_calls(hosts, &Node::engine).in_a_failover};
      }},
     {"heavy blocks and a standby without peers",
      [](const Hosts& hosts) {
          lose_peers(*hosts[1]);
          return make_blocks_heavy(hosts);
      }},
     {"pauses", pause_op_nodes},
     {"a standby without peers",
      [](const Hosts& hosts) {
          lose_peers(*hosts[1]);
          return Allowance{{}, block_time};
      }},
     {"a standby that lags",
      [](const Hosts& hosts) {
          hosts[1]->node.gossip_delay = 3s;
          return Allowance{};
      }},
     {"restarts", restart_op_nodes},
     {"distance", [](const Hosts&) { return Allowance{{}, 500ms}; }}}};

void freeze_for_good(Program& program) {
    program.frozen_until = Instant{} + 1h;
}

constexpr std::array<Strike, 11> strikes{
    {{"no fault", nullptr, block_time + 400ms},
     {"conductor killed", [](Host& host) { host.kill(); }, 4s},
     {"conductor frozen", [](Host& host) { host.freeze(1h); }, 4s},
     {"op-node killed", [](Host& host) { host.node.kill(); }, 4s},
     {"op-node frozen", [](Host& host) { freeze_for_good(host.node.op_node); }, 6s},
     {"engine killed", [](Host& host) { host.node.engine_down = true; }, 4s},
     {"engine frozen", [](Host& host) { freeze_for_good(host.node.engine); }, 6s},
     {"host killed", [](Host& host) { host.power_off(); }, 4s},
     {"host frozen",
      [](Host& host) {
          host.freeze(1h);
          freeze_for_good(host.node.op_node);
      },
      4s},
     {"peers lost", lose_peers, 4s},
     {"transfer",
      [](Host& host) {
          host.conductor->serve({"conductor_transferLeader", "[]", "", "operator:1"}, [](const RpcAnswer&) {});
      },
      3s}}};

}  // namespace

void fault_on_a_background(World& world, Twists& /*twists*/) {
    const auto& background = backgrounds.at(world.below(backgrounds.size()));
    const auto& strike = strikes.at(world.below(strikes.size()));
    const auto pair = std::string{" ("} + background.name + ", " + strike.name + ")";
    world.say("the pair is" + pair);
    if (background.name == std::string_view{"distance"}) world.distance = 20ms;
    world.block_timeout = {};
    auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(8s);
    std::iter_swap(hosts.begin(),
                   std::ranges::find(hosts, &sequencer_of(hosts)));  // a priority may have moved it
    const auto allowed = background.begin(hosts);

    const auto elections = world.elections;
    const auto require_calm = [&] {
        require(world.setup == Setup::priorities || world.elections == elections,
                "calm: an election without a fault" + pair);
    };
    auto& audience = world.chains.front().audience;
    audience.longest_gap = {};
    world.actors.sleep(world.random.between(3s, 15s));
    if (strike.hit != nullptr) {
        require_calm();
        world.say("the fault strikes");
        world.disturb();
        strike.hit(sequencer_of(hosts));
    }
    world.actors.sleep(30s);
    if (strike.hit == nullptr) require_calm();
    const auto gap = std::max(audience.longest_gap, world.schedule.now() - audience.last_block_at);
    require(gap <= strike.gap + allowed.always + (strike.hit != nullptr ? allowed.in_a_failover : Duration{}),
            "progress: the users get no block for " + std::to_string(gap / 1ms) + " ms" + pair);
    const auto in_step = [&] { return audience.lag <= allowed.always + 2 * block_time; };
    // Between heavy blocks the chain regains only a third of a second in each second.
    const auto end = world.schedule.now() + (hosts.front()->node.has_heavy_blocks ? 2 * gap : Duration{});
    while (!in_step() && world.schedule.now() < end) world.actors.sleep(block_time);
    require(in_step(), "pace: the chain is behind the clock" + pair);
}

}  // namespace conductor::sim::hosts
