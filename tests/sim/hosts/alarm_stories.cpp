#include "alarm_stories.hpp"

#include <algorithm>
#include <array>

#include "conductor.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

struct Symptom {
    const char* name;
    void (*begin)(Node& node);
};

constexpr std::array<Symptom, 7> symptoms{
    {{"an old safe head", [](Node& node) { node.looks_stale = true; }},
     {"no fault", [](Node&) {}},
     {"too few peers", [](Node& node) { node.unhealthy = true; }},
     {"a failing gate", [](Node& node) { node.custom_gate_fails = true; }},
     {"no builder", [](Node& node) { node.builder_down = true; }},
     {"a failing port", [](Node& node) { node.op_node.errs = true; }},
     {"a failing engine port", [](Node& node) { node.engine.errs = true; }}}};

/// The chain judges each claim that it has stopped. Returns whether `status` makes one.
bool says_stopped(const Hosts& hosts) {
    const auto sight = status(any_of(hosts));
    return sight && std::ranges::any_of(sight->problems, &cluster_view::Problem::stopped);
}

void watch_status(const Hosts& hosts, Duration span, Duration longest_pause) {
    auto& world = hosts.front()->world;
    for (const auto end = world.schedule.now() + span; world.schedule.now() < end;) {
        says_stopped(hosts);
        world.actors.sleep(world.random.between(1ms, longest_pause));
    }
}

}  // namespace

void unhealthy_on_time(World& world, Twists& /*twists*/) {
    constexpr std::array<Duration, 5> slots{200ms, 1s, 2s, 5s, 12s};
    const auto slot = slots.at(world.below(slots.size()));
    const auto whole = std::chrono::ceil<std::chrono::seconds>(slot);
    const std::array<std::chrono::seconds, 6> intervals{0s, 1s, whole, whole + 1s, 4 * whole + 4s, 1h};
    const auto interval = intervals.at(world.below(intervals.size()));
    const auto& symptom = symptoms.at(world.one_in(3) ? 0 : world.below(symptoms.size()));
    const bool everywhere = !world.one_in(3);
    const auto scene = " (blocks of " + std::to_string(slot / 1ms) + " ms, an unsafe interval of " +
                       std::to_string(interval.count()) + " s, " + symptom.name +
                       (everywhere ? " on all members)" : " on the leader)");
    world.say("the scene is" + scene);
    world.slot_time = slot;
    world.unsafe_interval = interval;
    world.block_timeout = {};
    const auto hosts = world.add_cluster({"seq-1", "seq-2", "seq-3"}, NodeKind::op_node);
    if (world.one_in(3)) world.actors.sleep(10 * slot);  // the chain begins by catching up
    require(follow_runbook(hosts), "command: the runbook fails");

    // On a slow chain no member knows the block time yet.
    for (auto* host : hosts)
        if (everywhere || host == hosts.front()) symptom.begin(host->node);
    watch_status(hosts, 5 * slot + 5s, slot / 2 + 200ms);
    world.actors.together({[&] { command(any_of(hosts), {"transfer", "--wait", "10ms"}); },
                           [&] { watch_status(hosts, 100ms, 5ms); }});
    watch_status(hosts, slot + 3s, slot / 2 + 200ms);

    world.say("all nodes stall");
    for (auto* host : hosts) host->node.stalled = true;
    world.actors.sleep(100ms);  // a commit may be under way
    const bool all_stale = std::ranges::all_of(hosts, [](const Host* host) { return host->node.looks_stale; });
    const auto usual = std::min<Duration>(interval, std::max<Duration>(4 * slot, 3s));
    const auto limit = std::max<Duration>(slot + 2s, all_stale ? Duration{} : usual) + 500ms;
    world.actors.sleep(
        std::max<Duration>(world.chains.front().published_at() + limit - world.schedule.now(), 1s));
    require(says_stopped(hosts), "alarm: status does not say in time that the chain has stopped" + scene);
}

}  // namespace conductor::sim::hosts
