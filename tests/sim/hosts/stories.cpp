#include "stories.hpp"

#include <algorithm>
#include <array>

#include "alarm_stories.hpp"
#include "audience_stories.hpp"
#include "background_stories.hpp"
#include "conductor.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "founder_stories.hpp"
#include "neighbour_stories.hpp"
#include "override_stories.hpp"
#include "passing_states.hpp"
#include "progress_stories.hpp"
#include "reorganisation_stories.hpp"
#include "scene.hpp"
#include "slow_stories.hpp"
#include "succession_stories.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

// Each event has its own random numbers, so that the others stay as they are when it is left out.
void Twists::draw(unsigned fewest, unsigned most, const std::vector<std::function<void()>>& events) {
    consensus::Random plan{world_.random.next()};
    for (auto left = fewest + plan.next() % (most - fewest + 1); left > 0; --left) {
        const auto& event = events[plan.next() % events.size()];
        const auto pause = plan.next() % 3 == 0 ? plan.between(0ms, 300ms) : plan.between(1s, 6s);
        world_.random = consensus::Random{plan.next()};
        if (skipped_.contains(count_++)) continue;
        event();
        world_.actors.sleep(pause);
    }
}

namespace {

void restart_conductor(Host& host) {
    host.world.one_in(3) ? host.shut_down() : host.kill();
    host.world.actors.sleep(host.world.random.between(50ms, 2s));
    host.start();
}

void hang(Host& host) {
    host.freeze(host.world.random.between(500ms, 6s));
}

/// The faults of hosts, nodes and network that need no operator.
std::vector<std::function<void()>> accidents(World& world, const Hosts& hosts) {
    const auto victim = [&world, hosts]() -> Host& {
        return world.one_in(2) ? sequencer_of(hosts) : any_of(hosts);
    };
    return {
        [=] { victim().kill(); },
        [=] { restart_conductor(victim()); },
        [=] { hang(victim()); },
        [=] { victim().power_off(); },
        [=] { std::ranges::for_each(hosts, &Host::start); },
        [=, &world] { world.isolate(victim()); },
        [=, &world] { world.cut(*hosts[0], *hosts[1 + world.below(2)]); },
        [&world] { world.heal(); },
        [=] { victim().node.kill(); },
        [=, &world] {
            auto& host = victim();
            const bool active = world.one_in(2);
            if (host.powered) host.node.restart(active, world.below(4));
        },
        [=, &world] {
            auto& host = any_of(hosts);
            if (!host.node.active() && host.chain.runs() && host.node.head().published)
                host.node.branch_off(1 + world.below(3), 1 + world.below(12));
        },
        [=] { victim().node.gossips = false; },
        [=] { victim().node.unhealthy = true; },
        [=] { victim().node.stalled = true; },
        [=] { victim().node.builder_down = true; },
        [=] { any_of(hosts).node.imports_nothing = true; },
        [=] { victim().saves_fail = true; },
        [=, &world] { victim().node.failing_stops = 1 + static_cast<unsigned>(world.below(3)); },
    };
}

/// A command that accepts no risk.
Words any_command(const Hosts& hosts) {
    const auto& host = any_of(hosts);
    const std::vector<Words> commands{{"transfer"},
                                      {"transfer", "--to", host.id},
                                      {"pause", host.id},
                                      {"resume", "--all"},
                                      {"drain", host.id},
                                      {"undrain", host.id},
                                      {"member", "demote", host.id},
                                      {"member", "promote", host.id},
                                      {"member", "add", host.id, host.raft_address()},
                                      {"sequencer", "start"},
                                      {"sequencer", "move", host.id},
                                      {"override", "off"},
                                      {"reset-head"},
                                      {"bootstrap"}};
    auto words = commands[host.world.below(commands.size())];
    words.insert(words.end(), {"--wait", "10s"});
    return words;
}

void random_command(const Hosts& hosts) {
    auto& at = any_of(hosts);
    const auto words = any_command(hosts);
    if (at.powered)
        command(at, words, at.world.one_in(3) ? std::optional{1 + at.world.below(3)} : std::nullopt);
}

// ---- the stories ----

void storm(World& world, Twists& twists) {
    const auto hosts = found_cluster_with_conditions(world, any_kind(world));
    auto events = accidents(world, hosts);
    events.insert(events.end(), 4, [&] { random_command(hosts); });
    twists.draw(2, 7, events);
    mend(hosts);
}

// The same on top of faults that keep the leader's blocks from other nodes. They need a minute to show.
void gossip_storm(World& world, Twists& twists) {
    const auto hosts = found_cluster_with_conditions(world, NodeKind::op_node);
    const auto victim = [&]() -> Node& { return (world.one_in(3) ? any_of(hosts) : sequencer_of(hosts)).node; };
    const auto any_cut = [&] { return world.one_in(2) ? GossipCut::closed : GossipCut::silent; };
    const std::vector<std::function<void()>> unheard{
        [&] { victim().signer_fails = true; }, [&] { victim().split_off(any_cut()); },
        [&] {
            const auto cut = any_cut();
            for (auto* host : hosts)
                if (!host->node.active()) host->node.split_off(cut);
        },
        [&] {
            if (hosts[0]->chain.fork_at) return;
            hosts[0]->chain.fork_at = std::chrono::ceil<std::chrono::seconds>(world.schedule.now() + 2s);
            victim().lacks_fork = true;
        }};
    twists.draw(1, 2, unheard);
    auto events = accidents(world, hosts);
    events.insert(events.end(), unheard.begin(), unheard.end());
    events.insert(events.end(), 4, [&] { random_command(hosts); });
    events.insert(events.end(), 6, [&] { world.actors.sleep(world.random.between(10s, 70s)); });
    twists.draw(0, 4, events);
    world.actors.sleep(6s);
    mend(hosts);
}

// Another sequencer runs the chain, so the cluster must stay paused through every restart.
void standby(World& world, Twists& twists) {
    const auto hosts = start_hosts(world, any_kind(world));
    auto& outsider = world.add_host("outsider", *hosts[0]);
    outsider.node.run_alone();
    world.actors.sleep(3s);
    const Words words{"bootstrap", "--standby"};
    if (world.one_in(2)) {
        command(any_of(hosts), words, 1 + world.below(2));
        twists.draw(0, 1, {[&] { restart_conductor(any_of(hosts)); }});
    }
    require_done(command(any_of(hosts), words), "bootstrap --standby");
    twists.draw(2, 5, {[&] { restart_conductor(any_of(hosts)); }, [&] { hang(any_of(hosts)); }});
    world.actors.sleep(6s);
}

// An operator stops the chain on purpose, and no restart may bring the blocks back.
void halted(World& world, Twists& twists) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    if (world.one_in(2)) call_rpc(any_of(hosts), "conductor_pause");
    require_done(command(any_of(hosts), {"pause", "--all"}), "pause --all");
    require_done(command(any_of(hosts), {"sequencer", "stop", hosts[0]->id}), "sequencer stop");
    world.actors.sleep(2s);
    const auto last_block = hosts[0]->chain.published_at();
    twists.draw(1, 5, {[&] { restart_conductor(any_of(hosts)); }});
    world.actors.sleep(10s);
    require(hosts[0]->chain.published_at() == last_block, "command: a restart ends a deliberate halt");
    mend(hosts);
}

// The majority is really down when the operator overrides.
void overridden(World& world, Twists& twists) {
    auto hosts = found_cluster(world, any_kind(world));
    std::swap(hosts[0], hosts[world.below(3)]);
    auto& survivor = *hosts[0];
    const Hosts lost{hosts[1], hosts[2]};
    Words words{"override", "on", survivor.id, "--wait", "10s"};
    const bool fenced = world.one_in(4);
    for (auto* host : lost) fenced ? host->power_off() : host->kill();
    // kona-node goes on publishing without its conductor.
    for (auto* host : lost)
        if (host->powered && host->node.kind == NodeKind::kona) host->node.restart();
    if (fenced) words.emplace_back("--i-fenced-the-others");
    if (world.one_in(2)) words.insert(words.end(), {"--for", std::to_string(6 + world.below(10)) + "s"});
    world.actors.sleep(6s);
    if (world.one_in(4)) command(survivor, words, 1 + world.below(4));
    const auto outcome = command(survivor, words);
    if (survivor.node.kind != NodeKind::base) require_done(outcome, "override on");
    const auto others_return = [&] { std::ranges::for_each(lost, &Host::start); };
    if (!world.one_in(4)) others_return();
    world.actors.sleep(world.random.between(0s, 5s));
    twists.draw(
        2, 6,
        {others_return, [&] { hang(survivor); }, [&] { survivor.kill(); }, [&] { restart_conductor(survivor); },
         [&] { restart_conductor(any_of(lost)); }, [&] { world.isolate(survivor); }, [&] { world.heal(); },
         [&] { survivor.node.failing_stops = 1 + static_cast<unsigned>(world.below(3)); },
         [&] { survivor.node.restart(); }, [&] { world.actors.sleep(8s); },
         [&] { command(survivor, {"undrain", survivor.id, "--wait", "10s"}); },
         [&] { command(survivor, {"override", "off", "--wait", "10s"}, 1 + world.below(5)); }});
    mend(hosts);
}

void call_by_hand(Host& host, const std::string& method, const std::string& params) {
    host.say("is called with " + method);
    host.conductor->serve({method, params, "", "operator:1"}, [](const RpcAnswer&) {});
}

/// A cluster of op-nodes in which only the conductor of the first host still runs.
Hosts cluster_without_majority(World& world) {
    auto hosts = found_cluster(world, NodeKind::op_node);
    std::swap(hosts[0], hosts[world.below(3)]);
    hosts[1]->kill();
    hosts[2]->kill();
    world.actors.sleep(6s);
    return hosts;
}

// The override has ended, op-node was not restarted, and its last blocks may have reached no other node.
void override_ended(World& world, Twists& twists) {
    const auto hosts = cluster_without_majority(world);
    auto& survivor = *hosts[0];
    const Hosts others{hosts[1], hosts[2]};
    const bool gossips = world.one_in(2);
    survivor.node.gossips = gossips;
    if (!command(survivor, {"override", "on", survivor.id, "--wait", "10s"}).done()) return mend(hosts);
    std::ranges::for_each(others, &Host::start);
    world.actors.sleep(5s);
    if (gossips) command(survivor, {"pause", "--all"});
    call_by_hand(survivor, "conductor_overrideLeader", "[false]");
    world.actors.sleep(3s);
    if (gossips) {
        for (auto* host : others)
            call_by_hand(*host, "conductor_transferLeaderToServer",
                         json::Array{}.add(survivor.id).add(survivor.raft_address()).text());
        world.actors.sleep(2s);
        if (world.one_in(3)) {
            command(survivor, {"sequencer", "start", survivor.id, "--wait", "2s"});
        } else {
            call_by_hand(survivor, "conductor_resume", "[]");
        }
        world.actors.sleep(world.random.between(100ms, 2s));
    }
    survivor.kill();
    twists.draw(1, 3,
                {[&] { restart_conductor(any_of(others)); }, [&] { hang(any_of(others)); },
                 [&] {
                     for (auto* host : others) restart_conductor(*host);
                 },
                 [&] { command(*others[0], {"resume", others[0]->id, others[1]->id, "--wait", "10s"}); }});
    mend(hosts);
}

// The blocks of an override are on one node. Another node has a longer branch on the same replicated head.
void override_outgrown(World& world, Twists& twists) {
    const auto hosts = cluster_without_majority(world);
    auto& survivor = *hosts[0];
    const Hosts others{hosts[1], hosts[2]};
    survivor.node.gossips = false;
    if (!command(survivor, {"override", "on", survivor.id, "--wait", "10s"}).done()) return mend(hosts);
    std::ranges::for_each(others, &Host::start);
    world.actors.sleep(5s);
    command(survivor, {"pause", "--all"});
    call_by_hand(survivor, "conductor_overrideLeader", "[false]");
    world.actors.sleep(3s);
    auto& rival = any_of(others);
    const auto gap = survivor.node.head().number.value() - rival.node.head().number.value();
    rival.node.branch_off(0, gap + world.below(4));
    twists.draw(0, 1, {[&] { restart_conductor(any_of(hosts)); }, [&] { hang(any_of(hosts)); }});
    command(rival, {"resume", others[0]->id, others[1]->id, "--wait", "10s"});
    world.actors.sleep(8s);
    mend(hosts);
}

// The operator stands on the small side, where blocks of the other side still arrive.
void partition(World& world, Twists& twists) {
    const auto hosts = found_cluster(world, any_kind(world));
    auto& alone = any_of(hosts);
    world.cuts_reject = world.one_in(2);
    world.isolate(alone);
    world.actors.sleep(world.random.between(100ms, 8s));
    twists.draw(1, 3,
                {[&] { command(alone, {"override", "on", alone.id, "--wait", "10s"}); },
                 [&] { command(alone, any_command(hosts)); },
                 [&] {
                     const auto sight = status(alone);
                     if (sight && !sight->problems.empty() && !sight->problems.front().advice.command.empty())
                         command(alone, sight->problems.front().advice.command);
                 }});
    mend(hosts);
}

void require_own_blocks(const Hosts& hosts) {
    for (const auto* host : hosts)
        for (const auto& entry : host->data.log)
            if (const auto block = payload::envelope_from_ssz(entry.data))
                require(host->chain.find(block->hash) != nullptr,
                        "identity: " + host->id + " stores a block of another chain");
}

// Addresses lead to the hosts of another cluster, or to other members of the same one.
void wrong_addresses(World& world, Twists& twists) {
    const auto ours = found_cluster(world, NodeKind::op_node, "a-");
    const auto theirs = found_cluster(world, NodeKind::op_node, world.one_in(3) ? "a-" : "b-");
    if (world.one_in(2)) require_done(command(*ours[0], {"transfer"}), "transfer");
    ours[2]->kill();
    world.redirect(*ours[2], any_of(theirs));
    world.actors.sleep(3s);
    require_own_blocks(theirs);
    twists.draw(1, 3,
                {[&] { restart_conductor(any_of(theirs)); }, [&] { restart_conductor(*ours[world.below(2)]); },
                 [&] { command(*ours[0], any_command(ours)); }, [&] { world.actors.sleep(3s); },
                 [&] {
                     world.redirect(*ours[0], *ours[1]);
                     world.redirect(*ours[1], *ours[0]);
                 }});
    require_own_blocks(theirs);
    world.heal();
    world.actors.sleep(3s);
    sequencer_of(theirs).kill();
    require_blocks(theirs, 15s, "in the other cluster after the loss of its leader");
    mend(ours);
}

// All hosts lose power, and the nodes come back as they like.
void power_cut(World& world, Twists& twists) {
    const auto hosts = found_cluster_with_conditions(world, any_kind(world));
    std::ranges::for_each(hosts, &Host::power_off);
    world.actors.sleep(2s);
    for (auto* host : hosts) {
        const bool active = host == hosts[0] ? !world.one_in(4) : world.one_in(4);
        host->node.restart(active, world.below(6));
    }
    for (auto* host : hosts) {
        host->start();
        world.actors.sleep(world.random.between(0ms, 500ms));
    }
    world.actors.sleep(5s);
    twists.draw(0, 2, accidents(world, hosts));
    mend(hosts);
}

// One host is down, one is replaced by an empty one, and the third, which lacks the last blocks, restarts.
void emptied_member(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    hosts[2]->power_off();
    world.actors.sleep(world.random.between(3s, 6s));
    hosts[0]->power_off();
    hosts[1]->power_off();
    hosts[1]->node.resync(hosts[2]->node.head());
    empty_directory(*hosts[1]);
    hosts[2]->start();
    world.actors.sleep(15s);
    mend(hosts);
}

// A backup of the founder from the time when it was the only voter is restored later.
void founder_restored(World& world, Twists& twists) {
    const auto hosts = start_hosts(world, any_kind(world));
    world.actors.sleep(1500ms);
    command(any_of(hosts), {"bootstrap"}, 1 + world.below(2));
    world.actors.sleep(2s);
    const auto found = std::ranges::find_if(hosts, [](const Host* host) { return !host->data.log.empty(); });
    require(found != hosts.end(), "command: bootstrap begins with something else than the founding");
    auto& founder = **found;
    auto copy = founder.data;
    if (!world.one_in(3)) copy.files.clear();  // the copy has only the files of Raft
    require_done(command(any_of(hosts), {"bootstrap"}), "the repeated bootstrap");
    world.actors.sleep(3s);
    founder.kill();
    founder.data = copy;
    if (world.one_in(2)) world.isolate(founder);
    world.actors.sleep(world.random.between(0s, 5s));
    founder.start();
    world.actors.sleep(5s);
    twists.draw(
        0, 2,
        {[&] { restart_conductor(founder); }, [&] { hang(founder); }, [&] { command(founder, {"resume"}); }});
    mend(hosts);
}

// A member gets its own old directory, or that of another member.
void directory_copied(World& world, Twists& twists) {
    const auto hosts = found_cluster(world, any_kind(world));
    auto& source = *hosts[1];
    const auto copy = source.data;
    if (world.one_in(2)) {
        world.actors.sleep(4s);
        source.kill();
        source.data = copy;
        source.start();
        world.actors.sleep(4s);
    } else {
        source.kill();
        source.node.gossips = false;
        world.actors.sleep(4s);
        for (auto* host : {hosts[0], hosts[2]}) host->power_off();
        hosts[2]->data = source.data;
        hosts[2]->node.resync(source.node.head());
        for (auto* host : {hosts[1], hosts[2]}) host->start();
        world.actors.sleep(8s);
    }
    twists.draw(0, 2, {[&] { restart_conductor(any_of(hosts)); }, [&] { hang(any_of(hosts)); }});
    mend(hosts);
}

void require_three_voters(const Hosts& hosts) {
    const auto sight = status(*hosts[0]);
    require(sight && sight->cluster.voters() == 3, "command: bootstrap is done, and the cluster lacks voters");
}

// Configuration management runs it on all hosts at once; some of the commands are killed.
void bootstrap_everywhere(World& world, Twists& /*twists*/) {
    const auto hosts = start_hosts(world, any_kind(world));
    world.actors.sleep(world.random.between(0s, 2s));
    const auto spread = world.one_in(2) ? 3ms : 300ms;
    std::vector<std::function<void()>> operators;
    for (auto* host : hosts)
        operators.emplace_back([&world, host, spread] {
            world.actors.sleep(world.random.between(0ms, spread));
            command(*host, {"bootstrap", "--wait", "10s"},
                    world.one_in(3) ? std::optional{1 + world.below(8)} : std::nullopt);
        });
    world.actors.together(operators);
    world.actors.sleep(3s);
    require_one_chain(world);
    require_done(command(any_of(hosts), {"bootstrap"}), "the repeated bootstrap");
    require_three_voters(hosts);
    require_blocks(hosts, 10s, "after bootstrap");
}

// The conductors that `recover` left behind return, with their nodes still fenced.
void recovered(World& world, Twists& twists) {
    auto old = found_cluster(world, any_kind(world));
    std::swap(old[0], old[world.below(3)]);
    auto& survivor = *old[0];
    const Hosts lost{old[1], old[2]};
    std::ranges::for_each(lost, &Host::power_off);
    world.actors.sleep(3s);
    survivor.kill();
    recover(survivor);
    if (survivor.node.kind == NodeKind::base) survivor.node.restart();
    survivor.start();
    require_blocks(old, 20s, "after recover");
    Hosts hosts{&survivor};
    for (const auto* id : {"seq-4", "seq-5"}) {
        auto& added = *hosts.emplace_back(&world.add_host(id, survivor));
        added.start();
        world.actors.sleep(2s);
        require_done(command(survivor, {"member", "add", id, added.raft_address()}),
                     "member add after recover");
    }
    for (auto* host : lost) {
        host->start();
        host->node.kill();
    }
    world.actors.sleep(4s);
    twists.draw(1, 3,
                {[&] { restart_conductor(survivor); }, [&] { hang(survivor); },
                 [&] { restart_conductor(any_of(lost)); }});
    world.actors.sleep(4s);
    hosts[1]->kill();
    world.actors.sleep(2s);
    require_blocks(hosts, 15s, "in the recovered cluster after the loss of a member");
}

// In a sound cluster, a command that was killed reaches its goal when it is repeated, and then has nothing to
// do.
void killed_commands(World& world, Twists& twists) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const auto interrupted = [&](const Words& words) {
        command(any_of(hosts), words, 1 + world.below(4));
        world.actors.sleep(world.one_in(2) ? 1ms : 2s);
        for (const auto* run : {"the repeated ", "the third "})
            require_done(command(any_of(hosts), words), run + text::join(words, " "));
    };
    const auto there_and_back = [&](const Words& there, const Words& back) {
        interrupted(there);
        interrupted(back);
    };
    const auto& host = any_of(hosts);
    twists.draw(1, 2,
                {[&] { interrupted({"transfer", "--to", host.id}); },
                 [&] { there_and_back({"drain", host.id}, {"undrain", host.id}); },
                 [&] { there_and_back({"pause", "--all"}, {"resume", "--all"}); },
                 [&] { there_and_back({"member", "demote", host.id}, {"member", "promote", host.id}); },
                 [&] {
                     interrupted({"pause", "--all"});
                     there_and_back({"sequencer", "move", host.id}, {"resume", "--all"});
                 }});
    require_blocks(hosts, 10s, "after the commands");
    const auto sight = status(any_of(hosts));
    if (!sight->problems.empty()) throw Violation{"command: it leaves " + describe(sight->problems.front())};
}

void two_operators(World& world, Twists& /*twists*/) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const bool drains = world.one_in(2);
    const auto first = world.below(3);
    const auto spread = world.one_in(2) ? 5ms : 2000ms;
    std::vector<std::function<void()>> operators;
    unsigned done = 0;
    for (auto* host : {hosts[first], hosts[(first + 1) % 3]})
        operators.emplace_back([&, host] {
            world.actors.sleep(world.random.between(0ms, spread));
            if (command(*host, drains ? Words{"drain", host->id} : any_command(hosts)).done()) ++done;
        });
    world.actors.together(operators);
    require(!drains || done < 2, "command: two operators are told that their members may be stopped");
    mend(hosts);
}

constexpr std::array<Story, 73> all_stories{
    {{"storm", 5, storm, Setup::no_reports},
     {"override", 6, overridden, Setup::drop_in},
     {"override_ended", 2, override_ended, Setup::drop_in},
     {"override_outgrown", 1, override_outgrown, Setup::drop_in},
     {"partition", 2, partition, Setup::drop_in},
     {"power_cut", 2, power_cut, Setup::drop_in},
     {"standby", 1, standby, Setup::drop_in},
     {"addresses", 1, wrong_addresses, Setup::drop_in},
     {"founder_restored", 1, founder_restored, Setup::priorities},
     {"directory_copied", 1, directory_copied, Setup::priorities},
     {"bootstrap", 2, bootstrap_everywhere, Setup::priorities},
     {"recover", 1, recovered, Setup::priorities},
     {"killed_commands", 1, killed_commands, Setup::readme},
     {"two_operators", 2, two_operators, Setup::drop_in},
     {"silent_fault", 1, silent_fault, Setup::readme},
     {"common_stall", 1, common_stall, Setup::readme},
     {"witness", 1, with_witness, Setup::priorities},
     {"override_anywhere", 4, override_anywhere, Setup::drop_in},
     {"override_stands_still", 1, override_stands_still, Setup::drop_in},
     {"override_repeated", 2, override_repeated, Setup::drop_in},
     {"override_replaces_a_block", 1, override_replaces_a_block, Setup::drop_in},
     {"l1_reorganised", 3, l1_reorganised, Setup::readme},
     {"window_expired", 1, window_expired, Setup::drop_in},
     {"block_invalidated", 2, block_invalidated, Setup::readme},
     {"confused_node", 1, confused_node, Setup::drop_in},
     {"far_behind", 1, far_behind_after_power_cut, Setup::drop_in},
     {"single_link_cut", 1, single_link_cut, Setup::drop_in},
     {"builders_down", 1, builders_down, Setup::readme},
     {"standbys_import_nothing", 1, standbys_import_nothing, Setup::readme},
     {"long_outage", 1, long_outage, Setup::priorities},
     {"short_engines", 1, engines_come_back_short, Setup::drop_in},
     {"slow_nodes", 2, slow_nodes, Setup::readme},
     {"slow_commits", 1, slow_commits, Setup::drop_in},
     {"conductors_stall", 1, conductors_stall, Setup::readme},
     {"preferred_member", 1, preferred_member, Setup::readme},
     {"single_faults", 3, single_faults, Setup::compat_go},
     {"one_sound_member", 2, one_sound_member, Setup::no_reports},
     {"gate_of_load", 1, gate_of_load, Setup::no_reports},
     {"common_gate", 1, common_gate, Setup::drop_in},
     {"preferred_relapses", 1, preferred_member_relapses, Setup::readme},
     {"late_imports", 1, late_imports, Setup::readme},
     {"best_successor", 1, best_successor_leads, Setup::drop_in},
     {"shallow_reorganisation", 1, shallow_reorganisation, Setup::drop_in},
     {"emptied_member", 1, emptied_member, Setup::drop_in},
     {"halted", 1, halted, Setup::drop_in},
     {"founder_storm", 3, founder_storm, Setup::drop_in},
     {"founder_emptied", 2, founder_emptied, Setup::compat_go},
     {"founder_emptied_apart", 1, founder_emptied_apart, Setup::compat_go},
     {"flag_on_all", 1, flag_on_all, Setup::compat_go},
     {"founded_anew", 1, founded_anew, Setup::drop_in},
     {"called_by_mistake", 1, called_by_mistake, Setup::drop_in},
     {"override_after_power_cut", 2, override_after_power_cut, Setup::drop_in},
     {"override_while_log_opens", 1, override_while_log_opens, Setup::drop_in},
     {"override_meets_majority", 1, override_meets_majority, Setup::drop_in},
     {"rolling_restart", 1, rolling_restart, Setup::drop_in},
     {"passing_states", 8, command_in_passing_state, Setup::readme},
     {"gossip_storm", 3, gossip_storm, Setup::drop_in},
     {"signer_fails", 1, signer_fails, Setup::readme},
     {"signer_fails_without_evidence", 1, signer_fails_without_evidence, Setup::readme},
     {"all_signers_fail", 1, all_signers_fail, Setup::readme},
     {"standbys_refuse_gossip", 1, standbys_refuse_gossip, Setup::readme},
     {"preferred_signer_fails", 1, preferred_signer_fails, Setup::readme},
     {"standbys_split_off", 1, standbys_split_off, Setup::readme},
     {"standbys_import_slowly", 1, standbys_import_slowly, Setup::readme},
     {"old_blocks", 1, leader_builds_old_blocks, Setup::readme},
     {"fork_missed", 1, fork_missed, Setup::readme},
     {"conductor_flags_lost", 1, conductor_flags_lost, Setup::readme},
     {"preferred_cannot_dial", 1, preferred_cannot_dial, Setup::readme},
     {"wrong_ports", 3, wrong_ports, Setup::drop_in},
     {"sound_signer_is_paused", 1, sound_signer_is_paused, Setup::readme},
     {"import_hangs", 1, import_hangs, Setup::readme},
     {"unhealthy_on_time", 0, unhealthy_on_time, Setup::packaged},
     {"pairs", 12, fault_on_a_background, Setup::drop_in}}};

}  // namespace

std::span<const Story> stories() {
    return all_stories;
}

const Story& story_of(std::uint64_t seed) {
    unsigned total = 0;
    for (const auto& story : all_stories) total += story.weight;
    auto place = seed % total;
    const auto* story = all_stories.begin();
    for (; place >= story->weight; ++story) place -= story->weight;
    return *story;
}

}  // namespace conductor::sim::hosts
