// The calls of the control loop to a node that is, or may be, on another chain.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a follower stops a sequencer that it has found only on an accepted node", "[control][policy]") {
    auto found = settings();
    found.active = Active::yes;
    PolicyDriver loop{found};
    loop.send(ChainJudged{GENERATE(NodeChain::awaited, NodeChain::foreign)});
    loop.follow();
    loop.refreshed(true);
    loop.pass(20s);
    CHECK(loop.count_of("stop") == 0);
    loop.send(ChainJudged{NodeChain::accepted});
    CHECK(loop.is_pending("stop"));
}

TEST_CASE("a leader with a foreign node gives leadership away, and does not call that node",
          "[control][policy]") {
    PolicyDriver loop;
    loop.send(ChainJudged{NodeChain::foreign});
    loop.refreshed(GENERATE(false, true));
    loop.lead();
    CHECK(loop.is_pending("rank"));
    loop.send(StopRequest{});
    CHECK(loop.finished);
    CHECK(loop.count_of("confirm") + loop.count_of("start") + loop.count_of("stop") == 0);
}

TEST_CASE("a foreign sequencer that the loop has started is stopped once", "[control][policy]") {
    PolicyDriver loop;
    loop.sequence();
    loop.send(ChainJudged{NodeChain::foreign});
    loop.answer("stop", Done{});
    loop.follow();
    loop.report_health(healthy_status());
    loop.refreshed(true);  // its own conductor has started it
    loop.pass(20s);
    CHECK(loop.count_of("stop") == 1);
}

TEST_CASE("a foreign sequencer under this conductor's override or command is stopped", "[control][policy]") {
    auto found = settings();
    found.active = Active::yes;
    PolicyDriver loop{found};
    loop.send(ChainJudged{NodeChain::foreign});
    loop.send(GENERATE(Event{OverrideSet{true}}, Event{NodeCommanded{}}));
    loop.follow();
    CHECK(loop.is_pending("stop"));
}
