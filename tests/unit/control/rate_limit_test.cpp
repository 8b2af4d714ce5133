// The rate limit on transfers of leadership.
#include "core/conductor/control/rate_limit.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("after a burst of five elections, a member that has just transferred waits for the refill",
          "[control][rate_limit]") {
    const auto health = healthy_status();
    RateLimit limit{10s};
    for (int election = 0; election < 4; ++election) limit.election_seen(start_of_time);
    limit.term_ended_by_transfer(start_of_time);
    limit.term_began(start_of_time, health);
    CHECK(limit.allows_at({health}) <= start_of_time);
    for (int election = 0; election < 20; ++election) {
        limit.election_seen(start_of_time);
        CHECK(limit.allows_at({health}) == start_of_time + 10s);
    }
    CHECK(limit.allows_at({.health = health, .timed_out = true, .has_produced = true}) > start_of_time);
    CHECK(limit.allows_at({.health = health, .timed_out = true}) <= start_of_time);
    CHECK(limit.allows_at({.health = health, .node_refuses = true}) <= start_of_time);
    limit.successor_works();
    limit.term_began(start_of_time, health);
    CHECK(limit.allows_at({health}) <= start_of_time);
}

TEST_CASE("a check without a result causes one transfer in its cooldown", "[control][rate_limit]") {
    auto health = unhealthy_status(FaultClass::hard);
    health.only_faults = true;
    health.fault_cooldown = 5min;
    RateLimit limit{10s};
    CHECK(limit.allows_at({health}) <= start_of_time);
    limit.transfer_began(start_of_time, health);
    CHECK(limit.allows_at({health}) == start_of_time + 5min);
    CHECK(limit.allows_at({.health = health, .timed_out = true}) <= start_of_time);
    CHECK(limit.allows_at({unhealthy_status()}) <= start_of_time);
}
