// The rules of `control.block-timeout` (docs/design/control-loop.md#block-timeout), and those of a witness.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

/// A leader that sequences on block 10, with a timeout of 1 s.
struct TimedLeader : PolicyDriver {
    TimedLeader() : PolicyDriver{timed()} {
        send(HeadMoved{block(10)});
        sequence();
    }
    static PolicySettings timed() {
        auto made = settings();
        made.block_timeout = 1s;
        return made;
    }
    void store(int count) {
        for (int i = 0; i < count; ++i) {
            pass(200ms);
            send(HeadMoved{block(++newest)});
        }
    }
    std::uint64_t newest{10};
};

}  // namespace

TEST_CASE("an overdue leader hands over to a member that has not had its turn, while its stop hangs",
          "[control]") {
    TimedLeader leader;
    leader.see({having_given_up(peer_b, 1), peer(peer_c)});
    leader.pass(999ms);
    CHECK(leader.called.empty());
    leader.pass(101ms);
    REQUIRE(leader.is_pending("stop"));
    leader.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(std::get<TransferLeadership>(leader.pending("transfer").task).target == peer_c);
    leader.fail("transfer");
    CHECK(leader.target() == peer_b);
    leader.fail("transfer");
    CHECK_FALSE(leader.is_pending("transfer"));
}

TEST_CASE("the timeout moves nothing if a transfer cannot help", "[control]") {
    TimedLeader leader;
    SECTION("no other node can continue, also once the head is too old") {
        leader.see({standby(peer_b, peer_status::Continuation::cannot)});
        leader.report_health(unhealthy_status());
    }
    SECTION("the member is overridden") {
        leader.send(OverrideSet{true});
    }
    SECTION("its node publishes without commits") {
        leader.send(NodeSeen{BlockNumber{11}});
    }
    SECTION("it is paused") {
        leader.send(PauseRequest{});
    }
    leader.pass(30s);
    CHECK(leader.count_of("stop") + leader.count_of("rank") == 0);
}

TEST_CASE("a commit on its way to a quorum counts once", "[control]") {
    TimedLeader leader;
    for (int repeat = 0; repeat < 2; ++repeat) {
        leader.pass(900ms);
        leader.policy.block_offered(leader.now, BlockNumber{11});
    }
    CHECK(leader.called.empty());
    leader.pass(100ms);
    CHECK(leader.is_pending("stop"));
}

TEST_CASE("a member that has given up gets a long turn, and is trusted after a block of its own or 5 minutes",
          "[control]") {
    TimedLeader member;
    member.pass(1s);
    CHECK(member.report().gave_up_in == member.term);
    member.answer("stop", Done{});
    member.follow();
    member.store(5);
    CHECK(member.report().gave_up);
    SECTION("a block") {
        member.lead();
        member.confirm(block(15));
        member.answer("head", HeadIs{block(15)});
        member.answer("start", Done{});
        member.pass(4s);
        member.store(1);
        CHECK(member.count_of("stop") == 1);
    }
    SECTION("time") {
        member.pass(5min);
    }
    CHECK_FALSE(member.report().gave_up);
}

TEST_CASE("missing gossip prolongs only a distrust that it has caused", "[control]") {
    const auto why = GENERATE(Overdue::commit, Overdue::gossip_ended);
    BlockWatch watch{{}, 10s, 23s};
    auto now = start_of_time;
    watch.give_up(now, Term{3}, why);
    for (; now < start_of_time + 6min; now += 2s) watch.note_gossip(now, true, {});
    CHECK(watch.gave_up_in(now) == (why == Overdue::commit ? Term{} : Term{3}));
    CHECK(watch.gossip_lost_in() == watch.gave_up_in(now));
    watch.note_gossip(now += 23s, false, {});
    CHECK(watch.gossip_lost_in() == Term{});
}

TEST_CASE("without a timeout a leader gets as long for a block as op-conductor gives it", "[control][S-45]") {
    PolicyDriver leader{settings(), {peer(peer_b, peer_status::Health::stalled)}};
    leader.send(HeadMoved{block(10)});
    SECTION("a healthy one leads until its head is too old") {
        leader.sequence();
        leader.pass(1min);
        CHECK_FALSE(leader.is_pending("stop"));
        leader.report_health(unhealthy_status());
    }
    SECTION("one that was elected with an old head gets a long turn") {
        leader.sequence();
        leader.report_health(unhealthy_status());
        leader.pass(22999ms);
        CHECK_FALSE(leader.is_pending("stop"));
        leader.pass(1ms);
    }
    CHECK(leader.is_pending("stop"));
}

TEST_CASE("without a gate for the head's age, a healthy leader has the turns of one whose head ages",
          "[control]") {
    BlockWatch watch{0s, 10s, 23s};
    const auto stored = start_of_time;
    watch.block_stored(stored, BlockNumber{1}, 0, true);
    const auto deadline_if_elected = [&](Duration after) {
        watch.expect(stored, false);
        watch.expect(stored + after, true);
        return watch.deadline(Fitness::healthy);
    };
    CHECK_FALSE(deadline_if_elected(0s).has_value());
    watch.set_stall_limit(12s);
    CHECK((deadline_if_elected(0s) == stored + 12s));
    CHECK((deadline_if_elected(5s) == stored + 15s));
    CHECK((deadline_if_elected(12s) == stored + 35s));
    watch.set_stall_limit(1h);
    CHECK((deadline_if_elected(12s) == stored + 1h));
}

TEST_CASE("after a slow block the turns stay long for ten minutes", "[control]") {
    BlockWatch watch{2s, 5s, 23s};
    auto now = start_of_time;
    BlockNumber number;
    const auto store = [&](Duration after) {
        watch.block_stored(now += after, number = number.next(), 0, false);
    };
    store(1s);
    watch.leader_changed(now += 2s, true);
    store(3s);
    for (int second = 1; second < 600; ++second) store(1s);
    CHECK(watch.limit(Fitness::healthy) == 23s);
    store(1s);
    CHECK(watch.limit(Fitness::healthy) == 2s);
}

TEST_CASE(
    "a node that refuses connections is dead once no block comes, and gives way to one that has answered since",
    "[control]") {
    PolicyDriver leader;
    leader.send(HeadMoved{block(10)});
    leader.sequence();
    const auto silent_since = leader.now;
    const auto see_standby = [&](Duration seen_ago) {
        auto row = standby(peer_b, peer_status::Continuation::behind);
        row.status.head = leader.policy.situation().head;
        row.asked_at = leader.now;
        row.status.node_seen = seen_ago;
        leader.see({row});
    };
    leader.send(NodeJudged{{.silent_since = silent_since, .refuses = true}});
    for (std::uint64_t number = 11; number < 15; ++number) {
        leader.pass(2s);
        see_standby(0s);
        leader.send(HeadMoved{block(number)});
    }
    see_standby(leader.now - silent_since + 1ms);  // all nodes pause
    leader.pass(10s);
    CHECK_FALSE(leader.is_pending("stop"));
    see_standby(1s);
    CHECK(leader.is_pending("stop"));
}

TEST_CASE("silence moves leadership once for a block, to a ready node that answers now", "[control]") {
    using enum peer_status::Continuation;
    PolicyDriver leader;
    leader.send(HeadMoved{block(10)});
    leader.lead();
    leader.answer_until_start();
    const bool has_produced = GENERATE(true, false);
    if (has_produced) leader.send(HeadMoved{block(11)});
    leader.answer("start", Done{});
    const auto stops_for = [&](peer_status::Continuation continuation, std::optional<Duration> seen_ago) {
        auto row = standby(peer_b, continuation);
        row.status.head = leader.policy.situation().head;
        row.asked_at = leader.now;
        row.status.node_seen = seen_ago;
        leader.see({row});
        return leader.is_pending("stop");
    };
    leader.see({silent_peer(peer_b)});
    leader.send(NodeJudged{{.silent_since = leader.now}});
    leader.pass(2250ms);
    CHECK_FALSE(stops_for(ready, 1s));
    CHECK_FALSE(stops_for(behind, 0s));
    CHECK_FALSE(stops_for(unknown, std::nullopt));  // a healthy op-conductor
    CHECK(stops_for(ready, 0s) == has_produced);
}

TEST_CASE("gossip counts as lost only if two nodes get none, and one is fed", "[control]") {
    TimedLeader leader;
    const auto fed = [](const ServerId& id) {
        auto row = standby(id, peer_status::Continuation::ready);
        row.status.gossip_missing = 1s;
        return row;
    };
    const auto lagging = [](const ServerId& id) { return standby(id, peer_status::Continuation::behind); };
    const auto moves_with = [&](std::vector<peer_status::PeerEntry> rows) {
        auto copy = leader;
        copy.see(std::move(rows));
        return copy.line("no other node receives the blocks, transferring leadership") != nullptr;
    };
    CHECK_FALSE(moves_with({fed(peer_b), fed(peer_c)}));  // those were the blocks of the last leader
    leader.store(6);
    CHECK(moves_with({fed(peer_b), fed(peer_c)}));
    CHECK(moves_with({fed(peer_b), lagging(peer_c)}));
    CHECK_FALSE(moves_with({fed(peer_b), peer(peer_c)}));
    CHECK_FALSE(moves_with({fed(peer_b), lost_peer(peer_c)}));
    CHECK_FALSE(moves_with({lagging(peer_b), lagging(peer_c)}));
}

TEST_CASE("a leader on a fast chain posts as many seconds of blocks as on a slow one", "[control]") {
    auto with = settings();
    with.depth_by_block_time = GENERATE(false, true);
    auto ahead = peer(peer_b);
    ahead.status.head = block(110);
    PolicyDriver leader{with, {ahead}};
    for (std::uint64_t number = 100; number <= 110; ++number) {
        leader.pass(200ms);
        leader.send(HeadMoved{block(number), number / 5});
    }
    leader.lead();
    leader.confirm(block(110));
    leader.answer("head", HeadIs{block(10)});
    CHECK(leader.is_pending("post") == with.depth_by_block_time);
}

TEST_CASE("a witness tries to hand over until it no longer leads", "[control]") {
    auto with = settings();
    with.witness = true;
    with.ready = false;
    PolicyDriver witness{with, {peer(peer_b, peer_status::Health::unhealthy)}};
    witness.lead();
    for (int attempt = 0; attempt < 3; ++attempt) {
        witness.answer("rank", Ranked{});
        witness.fail("transfer");
        CHECK_FALSE(witness.is_pending("rank"));
        witness.pass(1s);
    }
    CHECK(witness.count_of("start") + witness.count_of("stop") == 0);
}
