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
    situation.active = active;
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
    CHECK(action_of(at(false, unhealthy_status(), no), rules) == LoopAction::follow_unhealthy);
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

TEST_CASE("T-F-F starts only if it was an idle follower before and the node can be reached",
          "[control][state_table][S-40]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    const auto fault =
        GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::builder_partial, FaultClass::builder_down,
                 FaultClass::builder_unreachable, FaultClass::supervisor_down);
    CHECK(action_of(at(true, unhealthy_status(fault), no, idle_and_sick), rules) == LoopAction::start_stalled);
    CHECK(action_of(at(true, unhealthy_status(fault), no, {false, true, false}), rules) ==
          LoopAction::start_stalled);
    CHECK(action_of(at(true, unhealthy_status(fault), no, {false, true, true}), rules) == LoopAction::transfer);
    CHECK(action_of(at(true, unhealthy_status(fault), no, led_sick), rules) == LoopAction::transfer);
    CHECK(action_of(at(true, unhealthy_status(fault), no, sequencing), rules) == LoopAction::transfer);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::node_down), no, idle_and_sick), rules) ==
          LoopAction::transfer);
}

TEST_CASE("T-F-T waits only after T-F-F, not for a dead node and not for a builder",
          "[control][state_table][S-40][S-41]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(action_of(at(true, unhealthy_status(FaultClass::stale), yes, led_sick), rules) == LoopAction::wait);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::hard), yes, led_sick), rules) == LoopAction::wait);
    CHECK(action_of(at(true, unhealthy_status(FaultClass::builder_down), yes, led_sick), rules) ==
          LoopAction::wait);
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
    CHECK(choice.action == LoopAction::grace);
    CHECK(choice.recheck_at == moment + 3s);
    CHECK(next_action(moment + 3s, situation, {}).action == LoopAction::stop);
    CHECK(next_action(moment, situation, go_rules()).action == LoopAction::stop);
    situation.leader_known = true;
    CHECK(next_action(moment, situation, {}).action == LoopAction::stop);
}

TEST_CASE("the wait ends if no new block appears", "[control][state_table]") {
    auto situation = at(true, unhealthy_status(), yes, led_sick);
    situation.waiting_since = moment;
    CHECK(next_action(moment + 9s, situation, {}).action == LoopAction::wait);
    CHECK(next_action(moment + 10s, situation, {}).action == LoopAction::hand_over);
    CHECK(next_action(moment + 10s, situation, {}).ends_wait);
    situation.progress_at = moment + 8s;
    CHECK(next_action(moment + 17s, situation, {}).action == LoopAction::wait);
}

TEST_CASE("the wait ends early for a voter known to be healthy, but not before it has settled",
          "[control][state_table][S-45]") {
    auto situation = at(true, unhealthy_status(), yes, led_sick);
    situation.waiting_since = moment;
    situation.progress_at = moment + 3s;
    situation.peers.rows = {peer(peer_b), silent_peer(peer_c)};
    CHECK(next_action(moment + 2s, situation, {}).action == LoopAction::wait);
    CHECK(next_action(moment + 2s, situation, {}).recheck_at == moment + 3s);
    CHECK(next_action(moment + 3s, situation, {}).action == LoopAction::hand_over);

    situation.peers.rows[0].status.health = peer_status::Health::stalled;
    CHECK(next_action(moment + 3s, situation, {}).action == LoopAction::wait);
    situation.peers.rows[0].status.health = peer_status::Health::healthy;
    situation.peers.rows[0].status.paused = peer_status::Tristate::unknown;
    CHECK(next_action(moment + 3s, situation, {}).action == LoopAction::wait);
}

TEST_CASE("the wait ends after the recovery grace, unless no other voter could lead",
          "[control][state_table]") {
    auto situation = at(true, unhealthy_status(), yes, led_sick);
    situation.waiting_since = moment;
    situation.progress_at = moment + 29s;  // it does produce
    situation.peers.rows = {silent_peer(peer_b)};
    CHECK(next_action(moment + 29s, situation, {}).action == LoopAction::wait);
    CHECK(next_action(moment + 30s, situation, {}).action == LoopAction::hand_over);

    situation.peers.rows = {peer(peer_b, peer_status::Health::unhealthy)};
    CHECK(next_action(moment + 30s, situation, {}).action == LoopAction::wait);
    situation.peers.rows = {};  // a sole voter
    CHECK(next_action(moment + 30s, situation, {}).action == LoopAction::wait);
    CHECK(next_action(moment + 39s, situation, {}).action == LoopAction::hand_over);  // 10 s without a block
}

TEST_CASE("a wait that has run out does not begin again while the leader stays unhealthy",
          "[control][state_table]") {
    auto situation = at(true, unhealthy_status(), yes, led_sick);
    situation.wait_is_over = true;
    CHECK(action_of(situation) == LoopAction::hand_over);
}

TEST_CASE("a sequencer that only lost its builder continues unless a healthy voter is known",
          "[control][state_table]") {
    auto situation = at(true, unhealthy_status(FaultClass::builder_partial), yes, sequencing);
    situation.peers.rows = {peer(peer_b, peer_status::Health::degraded), silent_peer(peer_c)};
    CHECK(action_of(situation) == LoopAction::hold_partial);
    CHECK(action_of(situation, go_rules()) == LoopAction::hand_over);
    situation.peers.rows[0].status.health = peer_status::Health::healthy;
    CHECK(action_of(situation) == LoopAction::hand_over);
    situation.peers.rows.clear();
    situation.health.only_partial = false;  // another gate fails as well
    CHECK(action_of(situation) == LoopAction::hand_over);
}

TEST_CASE("a leader whose only fault is an old head starts again after a restart of its node",
          "[control][state_table]") {
    auto situation = at(true, unhealthy_status(FaultClass::stale), no, sequencing);
    CHECK(action_of(situation) == LoopAction::transfer);
    situation.needs_restart = true;
    CHECK(action_of(situation) == LoopAction::start_stalled);
    situation.health = unhealthy_status(FaultClass::hard);
    CHECK(action_of(situation) == LoopAction::transfer);
}

TEST_CASE("a leader whose only fault is an old head starts again after a failed transfer",
          "[control][state_table][S-24]") {
    auto situation = at(true, unhealthy_status(FaultClass::stale), no, sequencing);
    situation.transfer_failed = true;
    CHECK(action_of(situation) == LoopAction::start_stalled);
    CHECK(action_of(situation, go_rules()) == LoopAction::transfer);
}

TEST_CASE("checks without a result cause one transfer per cooldown", "[control][state_table]") {
    auto health = unhealthy_status(FaultClass::hard);
    health.only_faults = true;
    auto situation = at(true, health, GENERATE(yes, no), sequencing);
    CHECK(action_of(situation) != LoopAction::hold_fault);
    situation.fault_transfer_at = moment - 59s;
    CHECK(action_of(situation) == LoopAction::hold_fault);
    CHECK(next_action(moment, situation, {}).recheck_at == moment + 1s);
    situation.fault_transfer_at = moment - 60s;
    CHECK(action_of(situation) != LoopAction::hold_fault);
    situation.health.fault_cooldown = 90s;
    CHECK(next_action(moment, situation, {}).recheck_at == moment + 30s);
    situation.fault_transfer_at = moment - 90s;
    CHECK(action_of(situation) != LoopAction::hold_fault);
    situation.fault_transfer_at = moment;
    situation.health.only_faults = false;
    CHECK(action_of(situation) != LoopAction::hold_fault);
}

TEST_CASE("a refused sibling stops a sequencing leader", "[control][state_table]") {
    auto situation = at(true, healthy_status(), yes, sequencing);
    situation.sibling = true;
    CHECK(action_of(situation) == LoopAction::stop_sibling);
}

TEST_CASE("a choice that depends on time has a deadline", "[control][state_table]") {
    auto situation = at(true, unhealthy_status(), yes, led_sick);
    situation.waiting_since = moment;
    for (auto at_time = moment; at_time < moment + 60s;) {
        const auto choice = next_action(at_time, situation, {});
        if (choice.action != LoopAction::wait) break;
        REQUIRE(choice.recheck_at.has_value());
        REQUIRE(*choice.recheck_at > at_time);
        at_time = *choice.recheck_at;
    }
}
