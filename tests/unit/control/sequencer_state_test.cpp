// Whether the node sequences.
#include "core/conductor/control/sequencer_state.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("silence and a failed stop never make the node count as stopped", "[control][sequencer_state]") {
    SequencerState state{GENERATE(Active::yes, Active::unknown)};
    state.query_failed(FailureKind::timed_out);
    CHECK(state.active() != Active::no);
    CHECK(state.silent());
    CHECK_FALSE(state.refuses());
    state.query_failed(FailureKind::unreachable);
    CHECK(state.refuses());
    state.query_sent();
    state.stop_failed(FailureKind::remote_error);
    CHECK(state.active() == Active::yes);
    CHECK(state.query_is_due());
}

TEST_CASE("a follower verifies a stop, unless polls are spared", "[control][sequencer_state]") {
    const bool leads = GENERATE(false, true);
    const bool spares = GENERATE(false, true);
    SequencerState state{Active::yes};
    state.query_sent();
    state.stopped(start_of_time, leads, spares);
    CHECK(state.active() == Active::no);
    CHECK(state.query_is_due() == (!leads && !spares));
}

TEST_CASE("the second ignored stop in a row is reported", "[control][sequencer_state]") {
    SequencerState state{Active::yes};
    const auto stop_and_ask = [&](bool active) {
        state.stopped(start_of_time, false, false);
        return state.query_answered(start_of_time, active, false);
    };
    CHECK_FALSE(stop_and_ask(true));
    CHECK_FALSE(state.resists_stop());  // a node that has restarted active looks the same
    CHECK(stop_and_ask(true));
    CHECK(state.resists_stop());
    CHECK_FALSE(stop_and_ask(false));
    CHECK_FALSE(stop_and_ask(true));
}

TEST_CASE("a stopped node whose polls are spared is asked only after a commit", "[control][sequencer_state]") {
    SequencerState state{Active::no};
    state.query_sent();
    state.health_round_ended(start_of_time, true, false, 2s);
    CHECK_FALSE(state.query_is_due());
    state.commit_offered();
    state.health_round_ended(start_of_time, true, false, 2s);
    CHECK(state.query_is_due());
}
