// The policy of a member whose cluster is missing, wholly or in part: no leader, no membership, a dead voter.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a sequencer started by hand runs until a leader is known", "[control][leaderless]") {
    PolicyDriver loop;
    const bool led = GENERATE(false, true);
    if (led) loop.sequence();
    loop.send(RoleChanged{false, loop.term, false});
    if (led) loop.answer("stop", Done{});
    loop.refreshed(false);
    loop.called.clear();
    loop.report_health(healthy_status());
    loop.refreshed(true);
    loop.pass(1h);
    CHECK(loop.count_of("stop") == 0);
    loop.follow();
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a start by hand is stopped only after a further message from the leader", "[control][leaderless]") {
    PolicyDriver loop;
    loop.follow();
    loop.refreshed(false);
    loop.policy.set_leader_contact(loop.now - 10ms);
    loop.report_health(healthy_status());
    loop.refreshed(true);
    loop.pass(1s);
    CHECK(loop.count_of("stop") == 0);
    loop.policy.set_leader_contact(loop.now);
    loop.pass(50ms);
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a former leader without a leader or a cluster stops its own sequencer until the node confirms it",
          "[control][leaderless]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(MembershipChanged{GENERATE(true, false)});
    loop.send(RoleChanged{false, loop.term, false});
    loop.answer("stop", Done{});
    loop.refreshed(true);
    CHECK(loop.count_of("stop") == 2);
}

TEST_CASE("a conductor stops no sequencer before it has joined a cluster", "[control][leaderless]") {
    PolicyDriver loop{GENERATE(settings(), go_settings())};
    loop.send(MembershipChanged{false});
    loop.refreshed(true);
    loop.pass(1h);
    loop.follow();
    CHECK(loop.count_of("stop") == 0);
    loop.send(MembershipChanged{true});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a voter's last response allows a start on an empty log for 2 s, even if no poll ends",
          "[control][leaderless]") {
    peer_status::Table table{{.self = self}};
    table.set_members({{peer_b}});
    (void)table.answered(start_of_time, peer_b, peer(peer_b).status);
    PolicyDriver loop{settings(), table.view(start_of_time).rows};
    const auto age = GENERATE(1999ms, 2001ms);
    loop.lead();
    loop.confirm(std::nullopt);
    loop.now += age;
    loop.answer("head", HeadIs{block(10)});
    CHECK(loop.is_pending("start") == (age < 2s));
}
