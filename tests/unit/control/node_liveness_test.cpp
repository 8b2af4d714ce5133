// When a silent node counts as dead.
#include "core/conductor/control/node_liveness.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a node is dead if it is silent for 2 s and offers no block for 2.25 s", "[control][node_liveness]") {
    Situation situation;
    situation.sequencer = SequencerState{Active::yes};
    NodeLiveness::Facts facts{situation, start_of_time, 10s};
    CHECK_FALSE(NodeLiveness{start_of_time + 1h, facts}.dead());
    situation.node.silent_since = start_of_time;
    CHECK_FALSE(NodeLiveness{start_of_time + 2249ms, facts}.dead());
    CHECK(NodeLiveness{start_of_time + 2250ms, facts}.suspected());
    situation.node.silent_since = start_of_time + 1s;
    CHECK(NodeLiveness{start_of_time, facts}.dead_at() == start_of_time + 3s);
    facts.idle_since.reset();
    CHECK_FALSE(NodeLiveness{start_of_time + 1h, facts}.dead());
}

TEST_CASE("a guarded node, or one that was handed its block, needs a confirmed failure",
          "[control][node_liveness]") {
    Situation situation;
    situation.sequencer = SequencerState{Active::no};
    situation.node.silent_since = start_of_time;
    NodeLiveness::Facts facts{situation, start_of_time, 10s};
    (GENERATE(false, true) ? situation.protections.guards_commits : facts.was_handed_block) = true;
    CHECK_FALSE(NodeLiveness{start_of_time + 9s, facts}.dead());
    SECTION("it refuses connections") {
        situation.node.refuses = true;
    }
    SECTION("a check cannot reach it") {
        situation.health = unhealthy_status(FaultClass::node_down);
    }
    SECTION("its start has failed") {
        facts.start_failed = true;
    }
    const NodeLiveness liveness{start_of_time + 9s, facts};
    CHECK(liveness.dead());
    CHECK_FALSE(liveness.suspected());
}

TEST_CASE("a status that times out confirms no failure while single calls are answered",
          "[control][node_liveness]") {
    Situation situation;
    situation.sequencer = SequencerState{Active::no};
    situation.node.silent_since = start_of_time;
    const NodeLiveness::Facts facts{situation, start_of_time + 20s, 10s, false, true};
    CHECK_FALSE(NodeLiveness{start_of_time + 30s, facts}.dead());
    SECTION("op-node is frozen") {
        situation.sequencer.query_failed(FailureKind::timed_out);
    }
    SECTION("its engine is frozen") {
        situation.node.engine_silent = true;
    }
    CHECK(NodeLiveness{start_of_time + 30s, facts}.dead());
}
