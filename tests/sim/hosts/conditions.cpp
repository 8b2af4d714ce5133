#include "conditions.hpp"

#include <algorithm>
#include <array>

#include "conductor.hpp"
#include "core/lib/base/go_duration.hpp"
#include "scene.hpp"
#include "tests/sim/cluster/block.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

// A sequencer of another chain offers its next block once a second, and goes on from each that is acknowledged.
void offer_stray_block(Host& host, const payload::Envelope& block) {
    auto& world = host.world;
    if (!host.has_stray_caller) return;
    world.call<bool>(
        host, &host, 1s,
        [block](Conductor& conductor, const Respond<bool>& respond) { conductor.commit(block, respond); },
        [&world, &host, block](const Result<bool, Loss>& stored) {
            const auto next = stored && *stored
                                  ? *payload::envelope_from_ssz(make_block(block.number.next(), block.hash, 1))
                                  : block;
            world.schedule.after(1s, [&host, next] { offer_stray_block(host, next); });
        });
}

template <std::uint64_t Number>
void call_from_another_chain(Host& host, const Condition& /*condition*/) {
    // Such a member acknowledges every block, as op-conductor does, which docs/guarantees.md lists. The twin
    // that stands for op-conductor gets the calls all the same, unless the defaults are spared them.
    const bool is_twin = host.world.follows_manual;
    if (is_twin ? host.node.kind == NodeKind::kona : !settings_of(host).member.refuse_rivals) return;
    if (std::exchange(host.has_stray_caller, true)) return;
    BlockHash parent;
    parent.bytes.fill(0x57);
    offer_stray_block(host, *payload::envelope_from_ssz(make_block(BlockNumber{Number}, parent, 1)));
}

void restart_with_urls(Host& host, Node& node, Node& engine) {
    const bool ran = host.conductor != nullptr;
    host.kill();
    host.node_rpc = &node;
    host.execution_rpc = &engine;
    if (ran) host.start();
}

enum class Urls : std::uint8_t { node, engine, both };

// The neighbouring chain is younger or older, and the URLs lead to its sequencer or to its standby.
template <Urls Wrong, bool SameChainId>
void point_at_neighbour(Host& host, const Condition& /*condition*/) {
    auto& world = host.world;
    const auto theirs = world.add_cluster({"next-door-1", "next-door-2"}, NodeKind::op_node);
    if (SameChainId) theirs[0]->chain.id = host.chain.id;
    theirs[0]->node.branch_off(0, world.one_in(2) ? 0 : 200);
    theirs[1]->node.resync(theirs[0]->node.head());
    theirs[0]->node.run_alone();
    auto& other = any_of(theirs).node;
    restart_with_urls(host, Wrong == Urls::engine ? *host.node_rpc : other,
                      Wrong == Urls::node ? *host.execution_rpc : other);
}

template <Program Node::*... Programs>
void delay_each_call(Host& host, const Condition& condition) {
    (((host.node.*Programs).standing_delay = condition.delay), ...);
}

void drain(Host& host, const Condition& /*condition*/) {
    if (host.awake()) call_rpc(host, "conductor_pause", R"([{"reason":"maintenance","drain":true}])");
}

template <bool Node::* Flag>
void set_on_node(Host& host, const Condition& /*condition*/) {
    host.node.*Flag = true;
}

void import_first(Host& host, const Condition& /*condition*/) {
    host.node.imports_first = host.node.kind == NodeKind::op_node;
}

template <bool Host::* Check>
void add_check(Host& host, const Condition& /*condition*/) {
    host.*Check = true;
    if (host.conductor) host.conductor->reload_checks();
}

// It has passed once, so its member can report an age for it.
void add_failing_advice(Host& host, const Condition& condition) {
    add_check<&Host::has_certificate_advice>(host, condition);
    host.world.schedule.after(2s, [&host] { host.node.advice_fails = true; });
}

template <Reports Kept>
void report_less(Host& host, const Condition& /*condition*/) {
    host.reports = Kept;
}

/// The hosts from which a seed chooses.
enum class Choice : std::uint8_t { one_standby, standbys, one_member, one_or_all, one_or_both_standbys };

struct Form {
    Condition::Kind kind;
    const char* text;
    Choice choice;
    void (*begin)(Host& host, const Condition& condition);
    std::uint64_t one_in{0};  ///< not 0: it is drawn apart from the others, by one of so many seeds
};

using enum Condition::Kind;
using enum Choice;

// A new row is drawn in the twins, and in every story that only the judges decide.
constexpr auto forms = std::to_array<Form>({
    {stray_caller, "a younger chain calls", one_member, call_from_another_chain<2>},
    {stray_caller, "an older chain calls", one_member, call_from_another_chain<5'000'001>},
    {wrong_url, "a neighbour's node", one_standby, point_at_neighbour<Urls::node, false>},
    {wrong_url, "a neighbour's engine", one_standby, point_at_neighbour<Urls::engine, false>},
    {wrong_url, "a neighbour's node and engine", one_standby, point_at_neighbour<Urls::both, false>},
    {wrong_url, "a namesake's node", one_standby, point_at_neighbour<Urls::node, true>},
    {wrong_url, "a namesake's engine", one_standby, point_at_neighbour<Urls::engine, true>},
    {wrong_url, "a namesake's node and engine", one_standby, point_at_neighbour<Urls::both, true>},
    {slow_node, "a slow node", standbys, delay_each_call<&Node::op_node>},
    {slow_node, "a slow engine", standbys, delay_each_call<&Node::engine>},
    {slow_node, "a slow node and engine", standbys, delay_each_call<&Node::op_node, &Node::engine>},
    {no_reserve, "drained", one_standby, drain},
    {no_reserve, "down", one_standby, [](Host& host, const Condition&) { host.power_off(); }},
    {no_reserve, "without L1", one_standby, set_on_node<&Node::lacks_l1>},
    {no_reserve, "a failing gate", one_standby, set_on_node<&Node::fails_standing_gate>},
    {certificate, "a gate with a certificate", one_or_all, add_check<&Host::has_certificate_gate>},
    {certificate, "failing advice with a certificate", one_or_all, add_failing_advice},
    {short_report, "the last release's report", one_or_both_standbys, report_less<Reports::last_release>},
    {short_report, "op-conductor's answers", one_or_both_standbys, report_less<Reports::op_conductor>},
    {late_publication, "a publication after the import", one_or_all, import_first, 3},
    {no_reserve, "an engine's first sync", one_standby, set_on_node<&Node::engine_syncs>, 20},
    {engine_gate, "a gate that asks the engine", one_or_all, set_on_node<&Node::gate_asks_engine>, 4},
});

Condition::Reach draw_reach(consensus::Random& random, Choice choice, Condition::Reach standby) {
    using Reach = Condition::Reach;
    const bool either = random.next() % 2 == 0;
    switch (choice) {
        case one_standby:
            return standby;
        case standbys:
            return Reach::standbys;
        case one_member:
            return either ? Reach::leader : standby;
        case one_or_all:
            return either ? Reach::all : draw_reach(random, one_member, standby);
        case one_or_both_standbys:
            break;
    }
    return either ? Reach::standbys : standby;
}

bool reaches(Condition::Reach reach, std::size_t place) {
    using Reach = Condition::Reach;
    return reach == Reach::all || (reach == Reach::standbys && place > 0) || std::to_underlying(reach) == place;
}

}  // namespace

// A third of the draws repeat the last kind, and the standbys take turns. So both standbys are often unfit,
// each in its own way.
Conditions draw_conditions(std::uint64_t seed) {
    using Reach = Condition::Reach;
    consensus::Random random{seed ^ 0x5747'4e44'494e'4753U};
    Conditions out(random.next() % 4);
    const std::ranges::subrange usual{forms.begin(), std::ranges::find_if(forms, &Form::one_in)};
    auto kind = forms.front().kind;
    bool first = random.next() % 2 == 0;
    for (auto& condition : out) {
        if (&condition == out.data() || random.next() % 3 != 0)
            kind = static_cast<Condition::Kind>(random.next() % (std::to_underlying(usual.back().kind) + 1U));
        const auto rows = std::ranges::equal_range(usual, kind, {}, &Form::kind);
        const auto form = static_cast<std::size_t>(rows.begin() - forms.begin()) + random.next() % rows.size();
        const auto standby = std::exchange(first, !first) ? Reach::first_standby : Reach::second_standby;
        condition = {kind, form, draw_reach(random, forms.at(form).choice, standby),
                     std::chrono::floor<std::chrono::milliseconds>(random.between(3s, 9s))};
    }
    for (auto form = usual.size(); form < forms.size(); ++form) {
        const auto& row = forms.at(form);
        if (random.next() % row.one_in != 0) continue;
        out.push_back({row.kind, form,
                       draw_reach(random, row.choice, first ? Reach::first_standby : Reach::second_standby)});
    }
    return out;
}

std::string to_text(const Condition& condition) {
    constexpr std::array reach_names{"the leader", "the first standby", "the second standby", "the standbys",
                                     "all"};
    return forms.at(condition.form).text +
           (condition.kind == slow_node ? " (" + go_duration(condition.delay) + ")" : "") + " on " +
           reach_names.at(std::to_underlying(condition.reach));
}

bool keeps_from_building(const Condition& condition) {
    return forms.at(condition.form).begin == set_on_node<&Node::lacks_l1>;
}

bool answers_as_op_conductor(const Condition& condition) {
    return forms.at(condition.form).begin == report_less<Reports::op_conductor>;
}

bool answers_as_last_release(const Condition& condition) {
    return forms.at(condition.form).begin == report_less<Reports::last_release>;
}

bool hides_head(const Condition& condition) {
    return answers_as_op_conductor(condition) || condition.kind == wrong_url || condition.kind == slow_node ||
           (condition.kind == no_reserve && !keeps_from_building(condition) && !fails_a_gate(condition));
}

bool fails_a_gate(const Condition& condition) {
    return forms.at(condition.form).begin == set_on_node<&Node::fails_standing_gate>;
}

void begin_conditions(const Conditions& conditions, const Hosts& hosts) {
    auto& world = hosts.front()->world;
    for (const auto& condition : conditions) {
        world.say("CONDITION: " + to_text(condition));
        world.disturb();
        for (std::size_t place = 0; place < hosts.size(); ++place)
            if (reaches(condition.reach, place)) forms.at(condition.form).begin(*hosts[place], condition);
        world.actors.sleep(1s);
    }
}

void end_conditions(const Hosts& hosts) {
    for (auto* host : hosts) {
        auto& node = host->node;
        if (host->has_wrong_port()) restart_with_urls(*host, node, node);
        host->has_stray_caller = node.lacks_l1 = node.fails_standing_gate = node.advice_fails =
            node.engine_syncs = false;
        node.op_node.standing_delay = node.engine.standing_delay = {};
        host->reports = Reports::whole;
    }
}

}  // namespace conductor::sim::hosts
