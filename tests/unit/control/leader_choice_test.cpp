// A leader's judgement of itself.
#include "core/conductor/control/leader_choice.hpp"

#include "tests/unit/control/leader_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a leader that begins to fail a gate asks for reports once, and is outranked",
          "[control][leader_choice]") {
    LeaderFixture leader;
    CHECK_FALSE(leader.review().needs_reports);
    CHECK(leader.choice.verdict().motive == Motive::none);
    leader.situation.health = unhealthy_status(FaultClass::hard);
    CHECK(leader.review().needs_reports);
    CHECK_FALSE(leader.review().needs_reports);
    CHECK(leader.choice.verdict().motive == Motive::outranked);
}

TEST_CASE("a leader with blocks above the log is neither outranked nor timed", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.situation.health = unhealthy_status(FaultClass::hard);
    CHECK(expects_blocks(leader.inputs()));
    leader.node_head = BlockNumber{11};
    leader.review();
    CHECK(leader.choice.verdict().motive == Motive::none);
    CHECK_FALSE(expects_blocks(leader.inputs()));
}

TEST_CASE("health in the first seconds of a term does not shorten the block timeout",
          "[control][leader_choice]") {
    LeaderFixture leader;
    const bool settled = GENERATE(false, true);
    leader.now += settled ? 3000ms : 2999ms;
    leader.review();
    leader.situation.health = unhealthy_status(FaultClass::stale);
    leader.now = start_of_time + 5s;
    CHECK(leader.review().timed_out == settled);
}

TEST_CASE("only a member with a certificate gate must have passed it since", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.situation.health = unhealthy_status(FaultClass::hard);
    leader.situation.health.only_certificates = true;
    leader.review();
    leader.now += 2s;
    auto& standby = leader.situation.peers.rows[0];
    standby.asked_at = leader.now;
    const auto age = GENERATE(as<std::optional<Duration>>{}, std::nullopt, 1s, 3s);
    standby.status.certificates_passed = age;
    leader.review();
    CHECK(leader.choice.verdict().awaits_certificate == (age == 3s));
    CHECK(leader.choice.verdict().successors.empty() == (age == 3s));
}

TEST_CASE("a member that has fallen silent may have an expired certificate too", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.now += 5s;
    leader.review();
    leader.situation.health = unhealthy_status(FaultClass::hard);
    leader.situation.health.only_certificates = true;
    auto& standby = leader.situation.peers.rows[0];
    standby.known = false;
    standby.status = {};
    standby.age = 3s;
    standby.has_certificate_gate = GENERATE(false, true);
    leader.review();
    CHECK(leader.choice.verdict().successors.empty() == standby.has_certificate_gate);
}

TEST_CASE("a hung import does not excuse a successor from its certificate gate", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.node_head = BlockNumber{9};
    leader.situation.health = unhealthy_status(FaultClass::hard);
    leader.situation.health.only_certificates = true;
    auto& standby = leader.situation.peers.rows[0];
    standby.status.contains = block(10);
    standby.status.continuation = peer_status::Continuation::ready;
    standby.status.certificates_passed = 1min;
    for (int seconds = 0; seconds < 5; ++seconds) {
        standby.asked_at = leader.now += 1s;
        auto inputs = leader.inputs();
        inputs.node_seen_at = leader.now;
        (void)leader.choice.review(inputs, {});
    }
    REQUIRE(leader.choice.import_hangs());
    CHECK(leader.choice.verdict().successors.empty());
}

TEST_CASE("a hung import moves leadership only to a member that is no worse, and has not given up",
          "[control][leader_choice]") {
    LeaderFixture leader;
    leader.node_head = BlockNumber{9};
    auto& standby = leader.situation.peers.rows[0];
    standby.asked_at = leader.now;
    standby.status.contains = block(10);
    standby.status.continuation = peer_status::Continuation::ready;
    standby.status.health =
        GENERATE(peer_status::Health::healthy, peer_status::Health::degraded, peer_status::Health::unhealthy);
    standby.status.gave_up = GENERATE(false, true);
    leader.now += 3s;
    auto inputs = leader.inputs();
    inputs.node_seen_at = leader.now;
    (void)leader.choice.review(inputs, {});
    CHECK(leader.choice.import_hangs());
    CHECK(leader.choice.verdict().successors.empty() ==
          (standby.status.health != peer_status::Health::healthy || standby.status.gave_up));
}

TEST_CASE("no blocks of a disputed node stop the block timeout", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.node_head = BlockNumber{500};
    leader.situation.node_chain = NodeChain::disputed;
    CHECK(expects_blocks(leader.inputs()));
}
