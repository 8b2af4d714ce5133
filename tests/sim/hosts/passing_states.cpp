#include "passing_states.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "core/lib/base/text.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration failover_time = 6s;

Hosts all_but(Hosts hosts, const Host& one) {
    std::erase(hosts, &one);
    return hosts;
}

// ---- the states ----

void restarted(const Hosts& victims) {
    std::ranges::for_each(victims, &Host::kill);
    std::ranges::for_each(victims, &Host::start);
}

void log_opening(const Hosts& victims) {
    for (auto* host : victims)
        host->log_opens_at = host->world.schedule.now() + host->world.random.between(1s, 30s);
    restarted(victims);
}

// The chain must go on while a log falls behind, so only one member can be in this state.
void log_behind(const Hosts& victims) {
    auto& host = any_of(victims);
    host.kill();
    host.world.actors.sleep(50s);
    host.entry_time = block_time / 3;
    host.start();
}

void node_without_head(const Hosts& victims) {
    for (auto* host : victims) {
        host->node.restart();
        host->node.headless = true;
    }
}

void engine_short(const Hosts& victims) {
    for (auto* host : victims) host->node.restart(false, 1 + host->world.below(8));
    if (victims.front()->world.one_in(2)) restarted(victims);
}

// A paused conductor gives its node no blocks, so the nodes get them from a peer outside the cluster.
void let_states_pass(const Hosts& hosts) {
    auto& world = hosts.front()->world;
    for (auto* host : hosts) {
        host->log_opens_at = {};
        host->entry_time = {};
        host->node.headless = false;
        std::vector<const Block*> missing;
        for (const auto* block = host->chain.last_published(); block->number > host->node.head().number;
             block = host->chain.find(block->parent))
            missing.insert(missing.begin(), block);
        for (const auto* block : missing) host->node.insert(*block);
    }
    world.disturbed_at = world.schedule.now() + 30s;
    world.actors.sleep(30s);
}

// ---- the commands ----

struct Errand {
    Words words;
    std::vector<Words> preparation{};
    bool frees_host{false};  ///< after "Done" the operator may switch the member's host off
};

std::vector<Errand> errands_for(const Host& host, const Host& spare) {
    const auto& id = host.id;
    const Words pause{"pause", "--all"};
    return {{{"transfer", "--to", id}},
            {pause},
            {{"resume", "--all"}, {pause}},
            {{"drain", id}, {}, true},
            {{"undrain", id}, {{"drain", id}}},
            {{"member", "demote", id}, {}, true},
            {{"member", "remove", id}, {}, true},
            {{"member", "promote", id}, {{"member", "demote", id}}},
            {{"member", "add", id, host.raft_address()}, {{"member", "remove", id}}},
            {{"member", "replace", id, spare.id, spare.raft_address()}, {}, true},
            {{"sequencer", "stop"}, {pause}},
            {{"sequencer", "start"}, {pause, {"sequencer", "stop"}}},
            {{"sequencer", "move", id}, {pause}},
            {{"override", "on", id, "--i-fenced-the-others"}},
            {{"override", "off", id}},
            {{"waive-peer-check"}},
            {{"reset-head"}},
            {{"bootstrap"}}};
}

void require_cheap_stop(Host& host) {
    auto& world = host.world;
    // The stop cannot be blamed if the leader's own node is at fault.
    const bool runs = std::ranges::any_of(
        world.hosts, [](const Host& any) { return any.node.active() && any.node.builds(); });
    host.power_off();
    world.actors.sleep(100ms);
    if (runs) require_first_block(world, failover_time, "after the stop of " + host.id);
}

/// All hosts lose power, just after a block has reached their logs. Returns the one that comes back.
Host& lone_survivor(const Hosts& hosts) {
    auto& world = hosts.front()->world;
    require_first_block(world, failover_time, "before the power cut");
    std::ranges::for_each(hosts, &Host::power_off);
    world.actors.sleep(2s);
    return any_of(hosts);
}

}  // namespace

void command_in_passing_state(World& world, Twists& /*twists*/) {
    auto hosts = found_cluster(world, NodeKind::op_node);
    auto& target = any_of(hosts);
    const auto others = all_but(hosts, target);
    auto& spare = world.add_host("seq-4", *others.front());
    const auto errands = errands_for(target, spare);
    const auto& errand = errands[world.below(errands.size())];
    const auto line = text::join(errand.words, " ");
    const bool overrides = line.starts_with("override");
    auto& at = overrides ? target : any_of(others);
    std::vector states{restarted, log_opening, log_behind, node_without_head, engine_short};

    line.starts_with("member replace") ? spare.start() : spare.power_off();
    if (spare.powered) hosts.push_back(&spare);
    for (const auto& words : errand.preparation) require_done(command(at, words), text::join(words, " "));
    if (overrides) std::ranges::for_each(others, &Host::power_off);
    if (line.starts_with("override on")) hosts = {&target};
    if (line.starts_with("override off")) {
        require_done(command(at, {"override", "on", target.id, "--i-fenced-the-others"}), "override on");
        std::ranges::for_each(others, &Host::start);
        states.pop_back();  // no log has the blocks of an override, so the engines must keep them
    }
    world.actors.sleep(5s);

    states[world.below(states.size())](world.one_in(3) ? hosts : Hosts{&any_of(hosts)});
    world.actors.sleep(world.random.between(0s, 4s));
    auto hurried = errand.words;
    hurried.insert(hurried.end(), {"--wait", "10s"});
    if (command(at, hurried).done() && errand.frees_host) {
        require_cheap_stop(target);
        target.start();
    }
    let_states_pass(hosts);
    require_one_chain(world);
    // No passing state is a reason to give up blocks, and neither is a running chain.
    if (line != "reset-head") require_done(command(at, errand.words), "after the state has passed, " + line);
    world.actors.sleep(3s);
}

void override_after_power_cut(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    world.actors.sleep(world.random.between(0s, 20s));
    auto& survivor = lone_survivor(hosts);
    const bool active = world.one_in(4);
    survivor.node.restart(active, world.below(20));
    if (world.one_in(2)) log_opening({&survivor});
    survivor.start();
    survivor.node.headless = true;
    world.schedule.after(world.random.between(0s, 15s), [&survivor] { survivor.node.headless = false; });
    world.actors.sleep(world.random.between(0s, 8s));
    Words words{"override", "on", survivor.id};
    // Some operators add it from the start. It must not cost a block that the command can save.
    if (survivor.log_opens_at < world.schedule.now() + 8s && world.one_in(3)) words.emplace_back("--force");
    require_done(insist(survivor, words), "override on");
    require_blocks(hosts, failover_time, "after override on");
    require_one_chain(world);
    mend(hosts);
}

// The others produce, and neither their messages nor their blocks reach the operator's host.
void override_while_log_opens(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto& alone = *hosts.back();
    world.isolate(alone);
    alone.node.gossips = false;
    world.one_in(4) ? empty_directory(alone) : log_opening({&alone});
    world.actors.sleep(world.random.between(0s, 4s));
    command(alone, {"override", "on", alone.id, "--wait", world.one_in(2) ? "10s" : "1m"});
    require_one_chain(world);
    alone.log_opens_at = {};
    mend(hosts);
}

// The survivor's node is still looking for its head when the other hosts return.
void override_meets_majority(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto& survivor = lone_survivor(hosts);
    survivor.start();
    survivor.node.headless = true;
    const auto killed_after = world.one_in(2) ? std::optional<std::uint64_t>{2} : std::nullopt;
    world.actors.together(
        {[&] { command(survivor, {"override", "on", survivor.id, "--i-fenced-the-others"}, killed_after); },
         [&] {
             world.actors.sleep(world.random.between(5s, 40s));
             std::ranges::for_each(hosts, &Host::start);
             require_first_block(world, 2 * failover_time, "after the majority has returned");
         }});
    survivor.node.headless = false;
    mend(hosts);
}

// The first member is away for long and has a thin link, or a firewall parts the standbys.
void rolling_restart(World& world, Twists& /*twists*/) {
    if (world.one_in(4)) world.distance = 150ms;
    const auto hosts = found_cluster(world, NodeKind::op_node);
    if (world.one_in(4)) {
        world.cut(*hosts[1], *hosts[2]);
        const auto words =
            world.one_in(2) ? Words{"drain", hosts[0]->id} : Words{"member", "demote", hosts[0]->id};
        if (command(*hosts[0], words).done()) require_cheap_stop(*hosts[0]);
        return mend(hosts);
    }
    auto& first = any_of(hosts);
    auto& second = any_of(all_but(hosts, first));
    require_done(command(first, {"drain", first.id}), "drain");
    log_behind({&first});
    const bool by_the_manual = !world.one_in(3);
    require_done(command(first, {by_the_manual ? "undrain" : "resume", first.id}), "the return to service");
    const auto drained = command(second, {"drain", second.id});
    if (by_the_manual) require_done(drained, "the second drain");
    if (drained.done()) require_cheap_stop(second);
    let_states_pass(hosts);
    mend(hosts);
}

}  // namespace conductor::sim::hosts
