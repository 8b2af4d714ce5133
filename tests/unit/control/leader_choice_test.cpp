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
    standby.age = 5s;
    standby.has_certificate_gate = GENERATE(false, true);
    leader.review();
    CHECK(leader.choice.verdict().successors.empty() == standby.has_certificate_gate);
}

TEST_CASE("a leader that no node hears gives way to a member with an older failure",
          "[control][leader_choice]") {
    LeaderFixture leader;
    leader.choice.block_produced(leader.now, 1);
    leader.now += 60s;
    auto& health = leader.situation.health = unhealthy_status(FaultClass::hard);
    health.failing = {"peers"};
    health.failed_at = leader.now;
    leader.watch.node_worked(leader.now);
    leader.review();
    leader.now += 6s;
    auto& rows = leader.situation.peers.rows;
    rows = {standby(peer_b, peer_status::Continuation::ready)};
    rows[0].asked_at = leader.now;
    rows[0].status.health = peer_status::Health::unhealthy;
    rows[0].status.failing_gates = {"disk"};
    rows[0].status.failing = 30s;
    rows[0].status.unheard = rows[0].status.gossip_missing = 6s;
    const auto gives_way = [&] {
        leader.review();
        return leader.choice.verdict().motive == Motive::outranked;
    };
    REQUIRE(gives_way());

    SECTION("unless that member has failed when it lost gossip") {
        rows[0].status.failing = 5s;
        CHECK_FALSE(gives_way());
    }
    SECTION("unless that member fails the same gate") {
        rows[0].status.failing_gates.insert("peers");
        CHECK_FALSE(gives_way());
    }
    SECTION("unless that member's node has no peers") {
        rows[0].status.has_peers = peer_status::Tristate::no;
        CHECK_FALSE(gives_way());
    }
    SECTION("or to any member whose node has peers, if its own has none") {
        using enum peer_status::Tristate;
        rows[0].status.failing_gates = health.failing;
        rows[0].status.unheard = rows[0].status.gossip_missing = std::nullopt;
        const auto own = leader.situation.peers.own_node_has_peers = GENERATE(unknown, no, yes);
        const auto other = rows[0].status.has_peers = GENERATE(unknown, no, yes);
        CHECK(gives_way() == (own == no && other == yes));
    }
    SECTION("and prefers the member with the fewest failures") {
        leader.situation.peers.own_node_has_peers = peer_status::Tristate::no;
        rows[0].status.has_peers = peer_status::Tristate::yes;
        rows.push_back(rows[0]);
        rows[1].member.id = peer_c;
        rows[0].status.failing_gates.insert("signer");
        REQUIRE(gives_way());
        CHECK(leader.choice.verdict().successors.front() == std::vector{peer_c});
    }
    SECTION("or to one with fewer failures, which has heard nothing because it has led") {
        health.failing.insert("disk");
        rows[0].status.unheard = peer_status::long_ago;
        CHECK(gives_way());
    }
    SECTION("or to one that is unhealthy only because its head is old") {
        rows[0].status.failing_gates.clear();
        rows[0].status.failing.reset();
        CHECK(gives_way());
    }
    SECTION("unless that member only waits for a heavy block") {
        rows[0].status.gossip_missing.reset();
        CHECK_FALSE(gives_way());
    }
    SECTION("unless a third member hears it") {
        rows.push_back(rows[0]);
        rows[1].member.id = peer_c;
        rows[1].status.gossip_missing.reset();
        rows[1].status.head = block(10);
        rows[1].status.unheard = GENERATE(as<std::optional<Duration>>{}, 1s, std::nullopt);
        CHECK_FALSE(gives_way());
    }
    SECTION("unless it was heard after its own failure") {
        health.failed_at = leader.now - 30s;
        CHECK_FALSE(gives_way());
    }
    SECTION("after an election, only if its own node has heard nothing since its failure") {
        health.failed_at = leader.now - 30s;
        leader.choice = {leader.now - 6s, {}, true};
        const bool has_heard = GENERATE(false, true);
        if (has_heard) leader.situation.node.heard_at = leader.now - 6s;
        CHECK(gives_way() == !has_heard);
    }
}

TEST_CASE("a leader that still lacks many short blocks after the catch-up timeout gives way",
          "[control][leader_choice]") {
    LeaderFixture leader;
    leader.chosen.depth_by_block_time = true;
    leader.situation.sequencer = SequencerState{Active::no};
    for (std::uint64_t number = 100; number <= 110; ++number)
        leader.watch.block_stored(leader.now, BlockNumber{number}, number / 5, false);
    leader.situation.head = block(110);
    leader.situation.peers.rows = {standby(peer_b, peer_status::Continuation::ready)};
    const bool is_over = GENERATE(false, true);
    leader.now += leader.chosen.catchup_timeout - (is_over ? 0ms : 1ms);
    auto inputs = leader.inputs();
    inputs.node_seen_at = leader.now;
    (void)leader.choice.review(inputs, {});
    CHECK(leader.choice.verdict().motive == (is_over ? Motive::outranked : Motive::none));
}

TEST_CASE("a member that restarts during a halt keeps its place in the turns", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.situation.health = unhealthy_status(FaultClass::stale);
    leader.situation.peers.rows = {having_given_up(peer_b, 4), having_given_up(peer_c, 3)};
    if (GENERATE(false, true)) {  // it restarts before the end of its turn
        leader.situation.peers.rows[0] = peer(peer_b);
        leader.situation.peers.rows[0].status.active = peer_status::Tristate::no;
        leader.watch.note_turns(leader.situation.peers);
        leader.situation.peers.rows[0].status.active = peer_status::Tristate::yes;
    }
    leader.watch.note_turns(leader.situation.peers);
    const bool block_came = GENERATE(false, true);
    if (block_came) leader.watch.block_stored(leader.now, BlockNumber{10}, 0, false);
    leader.situation.peers.rows[0] = peer(peer_b);
    leader.now += 23s;
    leader.review();
    REQUIRE(leader.choice.verdict().motive == Motive::overdue);
    CHECK(leader.choice.verdict().successors.front() == std::vector{block_came ? peer_b : peer_c});
}

TEST_CASE("a turn that comes too early is passed on, unless an operator has given it",
          "[control][leader_choice]") {
    using peer_status::Continuation;
    LeaderFixture leader;
    leader.choice = {leader.now, {}, false};
    leader.situation.term = Term{7};
    leader.watch.give_up(leader.now, Term{4}, Overdue::commit);
    auto& rows = leader.situation.peers.rows;
    rows = {having_given_up(peer_b, 6), standby(peer_c, Continuation::ready)};
    const auto passes_on = [&] {
        leader.review();
        return leader.choice.verdict().motive == Motive::out_of_turn;
    };
    REQUIRE(passes_on());
    CHECK(leader.choice.verdict().successors == Successors{{peer_c}});

    SECTION("the last leader has not given up") {
        rows[0] = having_given_up(peer_b, 5);
        for (auto& row : rows) row.asked_at = leader.now - 1ms;
        CHECK(leader.review().needs_reports);
        CHECK(leader.choice.verdict().awaits_turn);
        for (auto& row : rows) row.asked_at = leader.now;
    }
    SECTION("the other member has restarted during a later turn") {
        for (const auto active :
             {peer_status::Tristate::no, peer_status::Tristate::yes, peer_status::Tristate::no}) {
            rows[1].status.active = active;
            rows[1].status.gave_up_in = Term{3};
            leader.watch.note_turns(leader.situation.peers);
        }
        rows[1].status.gave_up_in = {};
    }
    SECTION("the other member has had a later turn") {
        rows[1].status.gave_up_in = Term{5};
    }
    SECTION("the other member reports no turns") {
        rows[1].status.continuation = Continuation::unknown;
    }
    SECTION("the last leader has passed its own turn on") {
        rows[0] = having_given_up(peer_b, 5);
        rows[0].status.passed_on_in = Term{6};
        REQUIRE(passes_on());
        leader.watch.pass_turn_on(Term{7}, rows[1]);  // in vain
    }
    SECTION("an operator has ended the last leader's turn at once") {
        rows[0] = having_given_up(peer_b, 5);
        leader.watch.leader_changed(leader.now, false);
        leader.watch.leader_changed(leader.now + 1s, true);
        for (auto& row : rows) row.asked_at = leader.now;
    }
    SECTION("the turn is well under way") {
        leader.now += 3s;
    }
    SECTION("a block has come") {
        leader.watch.block_stored(leader.now, BlockNumber{11}, 0, false);
    }
    CHECK_FALSE(passes_on());
    CHECK_FALSE(leader.choice.verdict().awaits_turn);
}

TEST_CASE("a long turn counts although a cut link has hidden most of it", "[control][leader_choice]") {
    BlockWatch watch{3s, 5s, 23s};
    watch.set_others(2);
    auto now = start_of_time;
    watch.leader_changed(now, false);
    for (const auto heard : {3s, 3s, 2s}) watch.leader_changed(now += heard, true);
    REQUIRE(watch.limit(Fitness::unhealthy) == 23s);
    watch.leader_changed(now += 21s, false);
    watch.expect(now, true);
    CHECK(watch.limit(Fitness::unhealthy) == 3s);
}

TEST_CASE("an election does not repeat a turn that the winner has not given up", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.situation.term = Term{7};
    auto& rows = leader.situation.peers.rows;
    rows = {having_given_up(peer_b, 5), having_given_up(peer_c, 4)};
    for (auto& row : rows) row.status.continuation = peer_status::Continuation::ready;
    bool counts = true;
    SECTION("it has restarted, and another member remembers a turn") {
        rows[0].status.turns = {{self, Term{6}}};
        rows[0].status.turns_after = 10;
        const auto head = GENERATE(10U, 11U);
        const bool log_is_applied = GENERATE(false, true);
        if (log_is_applied) leader.watch.block_stored(leader.now, BlockNumber{head}, 0, false);
        leader.watch.recall_turn(self, leader.situation.peers);
        if (!log_is_applied) leader.watch.block_stored(leader.now, BlockNumber{head}, 0, false);
        counts = head == 10;
    }
    SECTION("it has lost the quorum") {
        counts = GENERATE(false, true);
        leader.watch.term_ended(leader.now + (counts ? 3000ms : 2999ms), Term{6});
        peer_status::Status own;
        leader.watch.turns().fill(self, own);
        CHECK(own.turns.contains(self) == counts);
        leader.watch.expect(leader.now, true);
    }
    leader.review();
    CHECK((leader.choice.verdict().motive == Motive::out_of_turn) == counts);
}

TEST_CASE("a node with the only copy of its block is not dead", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.lose_engine_in_import();
    auto& standby = leader.situation.peers.rows[0].status;
    leader.now += 3s;
    REQUIRE(leader.choice.spares_only_copy(leader.inputs()));
    REQUIRE_FALSE(leader.choice.liveness(leader.inputs()).dead());

    SECTION("a standby has the block") {
        standby.head = block(10);
    }
    SECTION("a ready standby does not tell its head") {
        standby.head.reset();
    }
    SECTION("that standby has no gossip") {
        standby.gossip_missing = 5s;
    }
    SECTION("the engine stays away") {
        leader.now = start_of_time + 8s;
    }
    SECTION("op-node hangs together with its engine") {
        leader.situation.node.refuses = false;
        leader.node_hangs = true;
    }
    SECTION("only op-node is silent") {
        leader.situation.node.engine_silent = false;
    }
    SECTION("its own engine has the block") {
        leader.node_head = BlockNumber{10};
    }
    SECTION("op-node does not sequence") {
        leader.situation.sequencer = SequencerState{Active::no};
    }
    SECTION("the block is another leader's") {
        leader.choice = {leader.now, {}, true};
    }
    CHECK(leader.choice.liveness(leader.inputs()).dead());
    CHECK_FALSE(leader.choice.spares_only_copy(leader.inputs()));
}

TEST_CASE("a failing gate does not take the only copy of a block away", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.lose_engine_in_import();
    leader.situation.health = unhealthy_status(FaultClass::hard);
    const auto first = leader.review();
    CHECK(first.needs_look);
    CHECK(first.spares_block);
    CHECK_FALSE(leader.review().spares_block);
    CHECK(leader.choice.verdict().motive == Motive::none);

    leader.situation.peers.rows[0].status.head = block(10);
    leader.review();
    CHECK(leader.choice.verdict().motive == Motive::outranked);
}

TEST_CASE("a gate that fails on all members does not cut a heavy block short", "[control][leader_choice]") {
    LeaderFixture leader;
    leader.choice.block_produced(leader.now, 1);
    leader.situation.health = unhealthy_status(FaultClass::hard);
    leader.now += 4s;
    leader.review();
    leader.situation.health = unhealthy_status(FaultClass::stale);
    leader.now += 10s;
    CHECK_FALSE(leader.review().timed_out);
}

TEST_CASE("a leader that produces does not stop for a member that may just have died",
          "[control][leader_choice]") {
    LeaderFixture leader;
    leader.now += 4s;
    leader.review();
    leader.situation.health = unhealthy_status(FaultClass::hard);
    auto& standby = leader.situation.peers.rows[0];
    standby.known = false;
    standby.status = {};
    standby.age = GENERATE(as<std::optional<Duration>>{}, std::nullopt, 2s, 4s);
    leader.review();
    CHECK(leader.choice.verdict().motive == (standby.age == 2s ? Motive::none : Motive::outranked));
}

TEST_CASE("the last leader's last block does not hide that op-conductor has led since",
          "[control][leader_choice]") {
    auto row = peer(peer_b);
    row.status.protocol = peer_status::Protocol::go;
    Turns turns;
    turns.leader_seen(peer_b, Term{6});
    turns.block_stored(BlockNumber{10});
    turns.leader_seen(self, Term{7});
    CHECK(turns.place_of(row) == Term{6});
    turns.block_stored(BlockNumber{11});
    CHECK(turns.place_of(row) == Term{});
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
