// Every row of the state table, with op-conductor's rules and with the additions of conductord.
#include "core/control/state_table.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

const Instant moment = start_of_time + 1h;

Situation at(bool leads, const HealthStatus& verdict, Active active, LoopState prev = {false, true, false}) {
    Situation situation;
    situation.leads = leads;
    situation.leader_known = true;
    situation.verdict = verdict;
    situation.active = active;
    situation.prev = prev;
    situation.grace_from = start_of_time;
    return situation;
}
LoopRules go_rules() {
    return go_settings().rules;
}
LoopAction row_of(const Situation& situation, const LoopRules& rules = {}) {
    return next_action(moment, situation, rules).action;
}

constexpr auto yes = Active::yes;
constexpr auto no = Active::no;
constexpr auto unknown = Active::unknown;
const LoopState idle_and_sick{false, false, false};
const LoopState led_sick{true, false, false};
const LoopState sequencing{true, true, true};

}  // namespace

TEST_CASE("a follower's row follows health and activity alone, in both rule sets", "[control][row]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(row_of(at(false, sick(), no), rules) == LoopAction::follow_unhealthy);
    CHECK(row_of(at(false, well(), no), rules) == LoopAction::follow);
    CHECK(row_of(at(false, sick(), yes), rules) == LoopAction::stop);
    CHECK(row_of(at(false, well(), yes), rules) == LoopAction::stop);
}

TEST_CASE("a follower that does not know whether its node produces asks", "[control][row]") {
    CHECK(row_of(at(false, well(), unknown)) == LoopAction::ask_active);
    CHECK(row_of(at(false, sick(), unknown)) == LoopAction::ask_active);
}

TEST_CASE("a healthy leader starts a stopped sequencer and leaves an active one alone", "[control][row]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(row_of(at(true, well(), no), rules) == LoopAction::start);
    CHECK(row_of(at(true, well(), unknown), rules) == LoopAction::start);
    CHECK(row_of(at(true, well(), yes), rules) == LoopAction::sequence);
}

TEST_CASE("T-F-F starts only if it was an idle follower before and the node can be reached",
          "[control][row][S-40]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    const auto fault =
        GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::builder_partial, FaultClass::builder_down,
                 FaultClass::builder_unreachable, FaultClass::supervisor_down);
    CHECK(row_of(at(true, sick(fault), no, idle_and_sick), rules) == LoopAction::start_stalled);
    CHECK(row_of(at(true, sick(fault), no, {false, true, false}), rules) == LoopAction::start_stalled);
    CHECK(row_of(at(true, sick(fault), no, {false, true, true}), rules) == LoopAction::transfer);
    CHECK(row_of(at(true, sick(fault), no, led_sick), rules) == LoopAction::transfer);
    CHECK(row_of(at(true, sick(fault), no, sequencing), rules) == LoopAction::transfer);
    CHECK(row_of(at(true, sick(FaultClass::node_down), no, idle_and_sick), rules) == LoopAction::transfer);
}

TEST_CASE("T-F-T waits only after T-F-F, not for a dead node and not for a builder",
          "[control][row][S-40][S-41]") {
    const auto rules = GENERATE(LoopRules{}, go_rules());
    CHECK(row_of(at(true, sick(FaultClass::stale), yes, led_sick), rules) == LoopAction::wait);
    CHECK(row_of(at(true, sick(FaultClass::hard), yes, led_sick), rules) == LoopAction::wait);
    CHECK(row_of(at(true, sick(FaultClass::builder_down), yes, led_sick), rules) == LoopAction::wait);
    CHECK(row_of(at(true, sick(FaultClass::node_down), yes, led_sick), rules) == LoopAction::hand_over);
    CHECK(row_of(at(true, sick(FaultClass::builder_partial), yes, led_sick), rules) == LoopAction::hand_over);
    const auto fault = GENERATE(FaultClass::stale, FaultClass::hard, FaultClass::node_down,
                                FaultClass::builder_down, FaultClass::builder_unreachable);
    CHECK(row_of(at(true, sick(fault), yes, sequencing), rules) == LoopAction::hand_over);
}

TEST_CASE("no row depends on the override of this node", "[control][row]") {
    const auto leads = GENERATE(true, false);
    const auto healthy = GENERATE(true, false);
    const auto active = GENERATE(yes, no, unknown);
    auto situation = at(leads, healthy ? well() : sick(), active);
    const auto before = row_of(situation);
    situation.overridden = true;
    CHECK(row_of(situation) == before);
}

TEST_CASE("after a start nothing is stopped before a leader is known or the grace is over", "[control][row]") {
    auto situation = at(false, GENERATE(well(), sick()), yes);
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

TEST_CASE("the wait ends if no new block appears", "[control][row]") {
    auto situation = at(true, sick(), yes, led_sick);
    situation.waiting_since = moment;
    CHECK(next_action(moment + 9s, situation, {}).action == LoopAction::wait);
    CHECK(next_action(moment + 10s, situation, {}).action == LoopAction::hand_over);
    CHECK(next_action(moment + 10s, situation, {}).ends_wait);
    situation.progress_at = moment + 8s;
    CHECK(next_action(moment + 17s, situation, {}).action == LoopAction::wait);
}

TEST_CASE("the wait ends early for a voter known to be healthy, but not before it has settled",
          "[control][row][S-45]") {
    auto situation = at(true, sick(), yes, led_sick);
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

TEST_CASE("the wait ends after the recovery grace, unless no other voter could lead", "[control][row]") {
    auto situation = at(true, sick(), yes, led_sick);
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

TEST_CASE("a wait that has run out does not begin again while the leader stays unhealthy", "[control][row]") {
    auto situation = at(true, sick(), yes, led_sick);
    situation.wait_is_over = true;
    CHECK(row_of(situation) == LoopAction::hand_over);
}

TEST_CASE("a sequencer that only lost its builder continues unless a healthy voter is known",
          "[control][row]") {
    auto situation = at(true, sick(FaultClass::builder_partial), yes, sequencing);
    situation.peers.rows = {peer(peer_b, peer_status::Health::degraded), silent_peer(peer_c)};
    CHECK(row_of(situation) == LoopAction::hold_partial);
    CHECK(row_of(situation, go_rules()) == LoopAction::hand_over);
    situation.peers.rows[0].status.health = peer_status::Health::healthy;
    CHECK(row_of(situation) == LoopAction::hand_over);
    situation.peers.rows.clear();
    situation.verdict.only_partial = false;  // another gate fails as well
    CHECK(row_of(situation) == LoopAction::hand_over);
}

TEST_CASE("a leader whose only fault is an old head starts again after a restart of its node",
          "[control][row]") {
    auto situation = at(true, sick(FaultClass::stale), no, sequencing);
    CHECK(row_of(situation) == LoopAction::transfer);
    situation.fell_idle = true;
    CHECK(row_of(situation) == LoopAction::start_stalled);
    situation.verdict = sick(FaultClass::hard);
    CHECK(row_of(situation) == LoopAction::transfer);
}

TEST_CASE("a leader whose only fault is an old head starts again after a failed transfer",
          "[control][row][S-24]") {
    auto situation = at(true, sick(FaultClass::stale), no, sequencing);
    situation.transfer_failed = true;
    CHECK(row_of(situation) == LoopAction::start_stalled);
    CHECK(row_of(situation, go_rules()) == LoopAction::transfer);
}

TEST_CASE("checks without a result cause one transfer per cooldown", "[control][row][plugin-abi-7.4]") {
    auto verdict = sick(FaultClass::hard);
    verdict.only_faults = true;
    auto situation = at(true, verdict, GENERATE(yes, no), sequencing);
    CHECK(row_of(situation) != LoopAction::hold_fault);
    situation.fault_transfer_at = moment - 59s;
    CHECK(row_of(situation) == LoopAction::hold_fault);
    CHECK(next_action(moment, situation, {}).recheck_at == moment + 1s);
    situation.fault_transfer_at = moment - 60s;
    CHECK(row_of(situation) != LoopAction::hold_fault);
    situation.verdict.fault_cooldown = 90s;
    CHECK(next_action(moment, situation, {}).recheck_at == moment + 30s);
    situation.fault_transfer_at = moment - 90s;
    CHECK(row_of(situation) != LoopAction::hold_fault);
    situation.fault_transfer_at = moment;
    situation.verdict.only_faults = false;
    CHECK(row_of(situation) != LoopAction::hold_fault);
}

TEST_CASE("a refused sibling stops a sequencing leader", "[control][row]") {
    auto situation = at(true, well(), yes, sequencing);
    situation.sibling = true;
    CHECK(row_of(situation) == LoopAction::stop_sibling);
}

TEST_CASE("a choice that depends on time has a deadline", "[control][row]") {
    auto situation = at(true, sick(), yes, led_sick);
    situation.waiting_since = moment;
    for (auto at_time = moment; at_time < moment + 60s;) {
        const auto choice = next_action(at_time, situation, {});
        if (choice.action != LoopAction::wait) break;
        REQUIRE(choice.recheck_at.has_value());
        REQUIRE(*choice.recheck_at > at_time);
        at_time = *choice.recheck_at;
    }
}
