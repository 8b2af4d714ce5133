// The inputs of a leader's rules, without a policy.
#pragma once

#include "core/conductor/control/leader_choice.hpp"
#include "tests/unit/control/support.hpp"

namespace conductor::control::test {

/// A healthy leader whose node sequences on block 10, beside one ready member.
struct LeaderFixture {
    LeaderFixture() {
        situation.leads = true;
        situation.head = block(10);
        situation.sequencer = SequencerState{Active::yes};
        situation.peers.rows = {peer(peer_b)};
        watch.expect(now, true);
    }
    [[nodiscard]] LeaderInputs inputs() const {
        return {now, chosen, situation, watch, starts, node_head, false, {}, node_hangs};
    }
    LeaderChoice::Review review() { return choice.review(inputs(), {}); }
    /// Block 10 is this leader's, and no node has it.
    void lose_engine_in_import() {
        choice.block_produced(now, 1);
        node_head = BlockNumber{9};
        situation.node.silent_since = now;
        situation.node.refuses = situation.node.engine_silent = true;
        situation.peers.rows[0].status.head = block(9);
    }

    Instant now{start_of_time};
    PolicySettings chosen{settings()};
    Situation situation;
    BlockWatch watch{{}, 5s, 23s};
    StartRecord starts;
    BlockNumber node_head{10};
    bool node_hangs{false};
    LeaderChoice choice{now, {}, true};
};

}  // namespace conductor::control::test
