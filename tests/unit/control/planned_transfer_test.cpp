// A planned transfer begins right after a commit (docs/design/control-loop.md#transfer-of-leadership).
#include "tests/unit/control/loop_fixture.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

/// It knows that its blocks come every 200 ms.
struct SteadyLeader : PolicyDriver {
    SteadyLeader() {
        sequence();
        for (std::uint64_t number = 5; number <= 16; ++number) {
            pass(200ms);
            send(HeadMoved{block(number), number / 5});
        }
    }
};

struct SteadyLoop : LoopFixture {
    SteadyLoop() {
        conductor->peers_seen({{peer(peer_b)}});
        sequence();
        while (newest < 16) commit();
    }
    void commit(Duration after = 200ms) {
        core.pass(after);
        ++newest;
        conductor->head_moved(block(newest), newest / 5);
        core.run();
    }
    std::uint64_t newest{4};
};

}  // namespace

TEST_CASE("a leader gives way to a preferred member after a commit, or after 3 s", "[control][planned]") {
    SteadyLeader leader;
    auto preferred = peer(peer_c);
    preferred.status.priority = 1;
    leader.see({peer(peer_b), preferred});
    leader.pass(30s);
    leader.pass(2999ms);
    REQUIRE(leader.pending_names() == "await ");
    if (GENERATE(true, false))
        leader.answer("await", Done{});
    else
        leader.pass(1ms);
    leader.answer("stop", Done{});
    leader.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(leader.target() == peer_c);
    CHECK(leader.field("a better member is ready, transferring leadership", "peer") == "seq-2");
}

TEST_CASE("the reason for a transfer names all equal successors", "[control][planned]") {
    SteadyLeader leader;
    auto one = peer(peer_b), other = peer(peer_c);
    one.status.priority = other.status.priority = 1;
    leader.see({one, other});
    leader.pass(31s);
    CHECK(std::ranges::any_of(
        leader.lines, [](const auto& line) { return line.cause == "seq-1 or seq-2 is the better member"; }));
}

TEST_CASE("a leader that fails a gate waits for no commit", "[control][planned]") {
    SteadyLeader leader;
    leader.report_health(unhealthy_status(FaultClass::hard));
    CHECK(leader.pending_names() == "stop ");
}

TEST_CASE("a shutdown stops the sequencer after the next commit, and silences the relay before",
          "[control][planned]") {
    SteadyLoop loop;
    loop.conductor->shut_down([] {});
    loop.core.pass(100ms);
    CHECK(loop.node.count("stop") == 0);
    CHECK_FALSE(loop.conductor->leaves_office());
    loop.conductor->head_moved(block(17));
    CHECK(loop.conductor->leaves_office());
    loop.core.run();
    CHECK(loop.node.count("stop") == 1);
}

TEST_CASE("beside a relay an operator's transfer waits for a commit, but not without a limit",
          "[control][planned]") {
    SteadyLoop loop;
    int runs = 0;
    loop.conductor->prepare_transfer(true, [&] { ++runs; });
    loop.core.pass(100ms);
    CHECK(runs == 0);
    SECTION("a commit comes, and the transfer fails") {
        loop.commit();
        CHECK(loop.conductor->leaves_office());
        loop.commit();
    }
    SECTION("no commit comes") {
        loop.core.pass(2900ms);
    }
    SECTION("leadership is lost") {
        loop.conductor->stepped_down(Term{3});
        loop.core.run();
    }
    CHECK(runs == 1);
    CHECK_FALSE(loop.conductor->leaves_office());
}

TEST_CASE("without a relay an operator's transfer waits only for a near seal", "[control][planned]") {
    SteadyLoop loop;
    const bool near = GENERATE(false, true);
    loop.core.pass(near ? 50ms : 49ms);
    int runs = 0;
    loop.conductor->prepare_transfer(false, [&] { ++runs; });
    loop.core.run();
    CHECK(runs == (near ? 0 : 1));
    loop.core.pass(250ms);
    CHECK(runs == 1);
}

TEST_CASE("the quick blocks of a catch-up do not shorten the wait for a commit", "[control][planned]") {
    SteadyLoop loop;
    while (loop.newest < 40) loop.commit(20ms);
    int runs = 0;
    loop.conductor->prepare_transfer(true, [&] { ++runs; });
    loop.core.pass(1999ms);
    CHECK(runs == 0);
    loop.commit(1ms);
    CHECK(runs == 1);
}

TEST_CASE("a shutdown that loses leadership while it waits for a commit still stops the sequencer",
          "[control][planned]") {
    SteadyLeader leader;
    leader.send(StopRequest{});
    REQUIRE(leader.is_pending("await"));
    leader.follow();
    REQUIRE_FALSE(leader.finished);
    leader.answer("stop", Done{});
    CHECK(leader.finished);
}
