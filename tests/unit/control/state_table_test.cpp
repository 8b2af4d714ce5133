// Every row of the state table, with op-conductor's rules and with the additions of conductord.
#include "core/conductor/control/state_table.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

const Instant moment = start_of_time + 1h;

Situation at(bool leads, const HealthStatus& health, Active active, LoopState prev = {false, true, false}) {
    Situation situation;
    situation.leads = leads;
    situation.leader_known = true;
    situation.health = health;
    situation.sequencer = SequencerState{active};
    situation.prev = prev;
    situation.grace_from = start_of_time;
    return situation;
}
LoopRules go_rules() {
    return go_settings().rules;
}
LoopAction action_of(const Situation& situation, const LoopRules& rules = {}) {
    return next_action(moment, situation, rules).action;
}

constexpr auto yes = Active::yes;
constexpr auto no = Active::no;
constexpr auto unknown = Active::unknown;
const LoopState idle_and_sick{false, false, false};
const LoopState led_sick{true, false, false};
const LoopState sequencing{true, true, true};

}  // namespace

TEST_CASE("a follower's row follows health and activity alone, in both rule sets", "[control][state_table]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(action_of(at(false, unhealthy_status(), no), rules) == LoopAction::follow);
    CHECK(action_of(at(false, healthy_status(), no), rules) == LoopAction::follow);
    CHECK(action_of(at(false, unhealthy_status(), yes), rules) == LoopAction::stop);
    CHECK(action_of(at(false, healthy_status(), yes), rules) == LoopAction::stop);
}

TEST_CASE("a follower that does not know whether its node produces asks", "[control][state_table]") {
    CHECK(action_of(at(false, healthy_status(), unknown)) == LoopAction::ask_active);
    CHECK(action_of(at(false, unhealthy_status(), unknown)) == LoopAction::ask_active);
}

TEST_CASE("a healthy leader starts a stopped sequencer and leaves an active one alone",
          "[control][state_table]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(action_of(at(true, healthy_status(), no), rules) == LoopAction::start);
    CHECK(action_of(at(true, healthy_status(), unknown), rules) == LoopAction::start);
    CHECK(action_of(at(true, healthy_status(), yes), rules) == LoopAction::sequence);
}

TEST_CASE("with compat=go T-F-F starts only if it was an idle follower before and the node can be reached",
          "[control][state_table][S-40]") {
    const auto rules = go_rules();
    const auto fault =
        GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::builder_partial, FaultClass::builder_down,
                 FaultClass::builder_unreachable, FaultClass::supervisor_down);
    CHECK(action_of(at(true, unhealthy_status(fault), no, idle_and_sick), rules) == LoopAction::start);
    CHECK(action_of(at(true, unhealthy_status(fault), no, {false, true, false}), rules) == LoopAction::start);
    CHECK(action_of(at(true, unhealthy_status(fault), no, {false, true, true}), rules) ==
          LoopAction::hand_over);
    CHECK(action_of(at(true, unhealthy_status(fault), no, led_sick), rules) == LoopAction::hand_over);
    CHECK(action_of(at(true, unhealthy_status(fault), no, sequencing), rules) == LoopAction::hand_over);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::node_down), no, idle_and_sick), rules) ==
          LoopAction::hand_over);
}

TEST_CASE("with compat=go T-F-T waits only after T-F-F, not for a dead node and not for a builder",
          "[control][state_table][S-40][S-41]") {
    const auto rules = go_rules();
    CHECK(action_of(at(true, unhealthy_status(FaultClass::stale), yes, led_sick), rules) ==
          LoopAction::sequence);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::hard), yes, led_sick), rules) ==
          LoopAction::sequence);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::builder_down), yes, led_sick), rules) ==
          LoopAction::sequence);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::node_down), yes, led_sick), rules) ==
          LoopAction::hand_over);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::builder_partial), yes, led_sick), rules) ==
          LoopAction::hand_over);
    const auto fault = GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::node_down,
                                FaultClass::builder_down, FaultClass::builder_unreachable);
    CHECK(action_of(at(true, unhealthy_status(fault), yes, sequencing), rules) == LoopAction::hand_over);
}

TEST_CASE("no row depends on the override of this node", "[control][state_table]") {
    const auto leads = GENERATE(true, false);
    const auto healthy = GENERATE(true, false);
    const auto active = GENERATE(yes, no, unknown);
    auto situation = at(leads, healthy ? healthy_status() : unhealthy_status(), active);
    const auto before = action_of(situation);
    situation.overridden = true;
    CHECK(action_of(situation) == before);
}

TEST_CASE("after a start nothing is stopped before a leader is known or the grace is over",
          "[control][state_table]") {
    auto situation = at(false, GENERATE(healthy_status(), unhealthy_status()), yes);
    situation.leader_known = false;
    situation.grace_from = moment;
    const auto choice = next_action(moment + 2999ms, situation, {});
    CHECK(choice.action == LoopAction::wait);
    CHECK(choice.recheck_at == moment + 3s);
    CHECK(next_action(moment + 3s, situation, {}).action == LoopAction::stop);
    CHECK(next_action(moment, situation, go_rules()).action == LoopAction::stop);
    situation.leader_known = true;
    CHECK(next_action(moment, situation, {}).action == LoopAction::stop);
}

TEST_CASE("a leader produces whatever its health, until a successor may take over", "[control][state_table]") {
    const auto health = GENERATE(healthy_status(), unhealthy_status(), unhealthy_status(FaultClass::hard),
                                 unhealthy_status(FaultClass::builder_partial));
    const auto active = GENERATE(yes, no, unknown);
    auto situation = at(true, health, active, GENERATE(idle_and_sick, led_sick, sequencing));
    const auto producing = active == yes ? LoopAction::sequence : LoopAction::start;
    CHECK(action_of(situation) == producing);
    situation.has_successor = true;
    CHECK(action_of(situation) == LoopAction::hand_over);
    situation.may_hand_over = false;
    CHECK(action_of(situation) == producing);
}

TEST_CASE("with compat=go a missing builder causes a transfer, unless it is held", "[control][state_table]") {
    auto situation = at(true, unhealthy_status(FaultClass::builder_partial), yes, sequencing);
    auto rules = go_rules();
    CHECK(action_of(situation, rules) == LoopAction::hand_over);
    situation.may_hand_over = false;
    CHECK(action_of(situation, rules) == LoopAction::wait);
    rules.hold_partial = true;
    CHECK(action_of(situation, rules) == LoopAction::sequence);
}

TEST_CASE("a refused sibling stops a sequencing leader", "[control][state_table]") {
    auto situation = at(true, healthy_status(), yes, sequencing);
    situation.sibling = true;
    CHECK(action_of(situation) == LoopAction::stop_sibling);
}
