// When a standby feeds its node, and what it reports of it.
#include "core/conductor/control/standby.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("a standby posts nothing below a block that another node has dropped", "[control][standby]") {
    const auto chosen = settings();
    const HeadAttempts at_head{BlockNumber{10}, 30s};
    Situation situation;
    situation.peers.rows = {peer(peer_b)};
    const StandbyInputs inputs{start_of_time, chosen, situation, at_head};
    CHECK(may_feed(inputs, BlockNumber{7}));
    situation.peers.rows[0].status.first_left = block(8);
    CHECK_FALSE(may_feed(inputs, BlockNumber{7}));
    CHECK(may_feed(inputs, BlockNumber{8}));
}

TEST_CASE("a slow node is reported as behind, and one that refuses as unable", "[control][standby]") {
    using enum peer_status::Continuation;
    const auto chosen = settings();
    const HeadAttempts at_head{BlockNumber{10}, 30s};
    Situation situation;
    situation.sequencer = SequencerState{Active::no};
    Feed feed{2s};
    feed.block_stored(start_of_time, BlockNumber{10});
    feed.node_seen(start_of_time, {BlockNumber{10}});
    const auto reported = [&] {
        peer_status::Status status;
        report_rank({start_of_time, chosen, situation, at_head}, feed, status);
        return status.continuation;
    };
    CHECK(reported() == ready);
    situation.sequencer.query_failed(FailureKind::timed_out);
    CHECK(reported() == behind);
    situation.sequencer.query_failed(FailureKind::unreachable);
    CHECK(reported() == cannot);
}
