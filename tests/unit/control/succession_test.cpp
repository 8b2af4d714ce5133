// Whether a leader hands over, and to whom (docs/design/control-loop.md#choosing-the-leader).
#include "core/conductor/control/succession.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;
using peer_status::Continuation;

namespace {

/// A leader that is as good as a member from peer().
struct Incumbent {
    explicit Incumbent(std::vector<peer_status::PeerEntry> rows) : view{std::move(rows)} {}
    Verdict after(Duration wait = {}) {
        return succession.decide(now += wait, {.peers = view,
                                               .own = own,
                                               .overdue = overdue,
                                               .tries_unknown = tries_unknown,
                                               .failed = failed,
                                               .gossip_lost_in = gossip_lost_in,
                                               .had_turn = had_turn});
    }

    Instant now{start_of_time};
    Succession succession{SuccessionRules{}};
    peer_status::View view;
    peer_status::Rank own{Continuation::ready, true, true, true, 0};
    Overdue overdue{Overdue::nothing};
    bool tries_unknown{false};
    std::vector<ServerId> failed;
    Term gossip_lost_in;
    std::set<ServerId> had_turn;
};

Successors one_by_one(const std::vector<ServerId>& ids) {
    Successors groups;
    for (const auto& id : ids) groups.emplace_back(1, id);
    return groups;
}

}  // namespace

TEST_CASE("a leader stays beside equal members", "[control][succession]") {
    const bool passes = GENERATE(true, false);
    auto other = standby(peer_b, Continuation::ready);
    other.status.health = passes ? peer_status::Health::degraded : peer_status::Health::unhealthy;
    Incumbent leader{{other}};
    leader.own.passes = passes;
    leader.own.complete = false;
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(1h).motive == Motive::none);
}

TEST_CASE("a leader that is behind or fails a gate gives way at once, but only to a ready member",
          "[control][succession]") {
    Incumbent leader{{standby(peer_b, Continuation::behind), standby(peer_c, Continuation::ready)}};
    if (GENERATE(true, false))
        leader.own.continuation = Continuation::behind;
    else
        leader.own.passes = false;
    CHECK(leader.after().motive == Motive::outranked);
    CHECK(leader.after().successors == one_by_one({peer_c}));

    auto& row = leader.view.rows[1];
    SECTION("not to a nonvoter") {
        row.member.voter = false;
    }
    SECTION("not to one that is silent in Raft") {
        row.in_raft = peer_status::Tristate::no;
    }
    SECTION("not to a paused one") {
        row.status.paused = peer_status::Tristate::yes;
    }
    SECTION("not to an overridden one") {
        row.status.overridden = peer_status::Tristate::yes;
    }
    SECTION("not to one whose node is unconfirmed") {
        row.status.ready = peer_status::Tristate::no;
    }
    SECTION("not to one that has just failed") {
        leader.failed.push_back(peer_c);
    }
    CHECK(leader.after().motive == Motive::none);
}

TEST_CASE("the wait after a relapse holds back only a priority", "[control][succession]") {
    Incumbent leader{{peer(peer_b)}};
    leader.view.rows[0].status.priority = 9;
    leader.view.rows[0].status.relapse_wait = 10min;
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(1min).motive == Motive::none);
    SECTION("a failing gate") {
        leader.own.passes = false;
    }
    SECTION("lost gossip") {
        leader.overdue = Overdue::gossip;
    }
    CHECK(leader.after().successors == one_by_one({peer_b}));
}

TEST_CASE("a builder or a priority counts after its wait, unless that member has given up",
          "[control][succession]") {
    Incumbent leader{{peer(peer_b)}};
    auto& other = leader.view.rows[0].status;
    const bool by_priority = GENERATE(true, false);
    other.priority = by_priority ? 1 : 0;
    leader.own.complete = by_priority;
    const Duration wait = by_priority ? 30s : 3s;
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(wait - 1ms).motive == Motive::none);
    CHECK(leader.after(1ms).motive == Motive::planned);

    other.gave_up = true;
    CHECK(leader.after().motive == Motive::none);
    other.gave_up = false;  // the wait begins again
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(wait).motive == Motive::planned);
}

TEST_CASE("a preferred member whose log stands still does not get leadership", "[control][succession]") {
    Incumbent leader{{standby(peer_b, Continuation::ready)}};
    leader.view.rows[0].status.priority = 9;
    const bool lags = GENERATE(true, false);
    mark_contacts(leader.view, {{peer_b, lags}});
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(1h).motive == (lags ? Motive::none : Motive::planned));
}

TEST_CASE("a priority does not outweigh a builder", "[control][succession]") {
    Incumbent leader{{peer(peer_b, peer_status::Health::degraded)}};
    leader.view.rows[0].status.priority = 9;
    CHECK(leader.after().motive == Motive::none);
    CHECK(leader.after(1h).motive == Motive::none);
}

TEST_CASE("a member of unknown state is tried only when the leader asks for it, after the ready ones",
          "[control][succession]") {
    Incumbent leader{{silent_peer(peer_b), peer(peer_c)}};
    leader.own.passes = false;
    CHECK(leader.after().successors == one_by_one({peer_c}));
    leader.tries_unknown = true;
    CHECK(leader.after().successors == one_by_one({peer_c, peer_b}));
}

TEST_CASE("a leader that turns unhealthy among unknown members goes round them, and then lets Raft choose",
          "[control][succession][S-39]") {
    PolicyDriver loop{settings(), {silent_peer(peer_b), silent_peer(peer_c)}};
    loop.sequence();
    loop.pass(3s);
    loop.report_health(unhealthy_status(FaultClass::hard));
    loop.answer("stop", Done{});
    loop.answer("rank", Ranked{});
    for (const auto& id : {peer_b, peer_c}) {
        CHECK(ServerId{loop.target()} == id);
        loop.fail("transfer");
    }
    CHECK(loop.target().empty());
    loop.fail("transfer");
    loop.pass(50ms);
    CHECK(loop.is_pending("confirm"));
}

TEST_CASE("the next turn is that of the member whose last one is longest ago", "[control][succession]") {
    const ServerId fresh{"seq-3"};
    Incumbent leader{
        {having_given_up(peer_b, 7), having_given_up(peer_c, 6), standby(fresh, Continuation::behind)}};
    leader.view.rows[0].status.priority = 9;
    leader.overdue = Overdue::commit;
    CHECK(leader.after().motive == Motive::overdue);
    CHECK(leader.after().successors == one_by_one({fresh, peer_c, peer_b}));
}

TEST_CASE("lost gossip moves leadership only to a member that has not given up", "[control][succession]") {
    Incumbent leader{{having_given_up(peer_b, 7), peer(peer_c)}};
    leader.overdue = Overdue::gossip;
    CHECK(leader.after().motive == Motive::gossip);
    CHECK(leader.after().successors == one_by_one({peer_c}));
    leader.view.rows[1] = having_given_up(peer_c, 8);
    CHECK(leader.after().motive == Motive::none);
}

TEST_CASE("a round without gossip ends on the member with which it began", "[control][succession]") {
    Incumbent leader{{having_given_up(peer_b, 9), having_given_up(peer_c, 8)}};
    leader.view.rows[0].status.gossip_lost_in = Term{6};
    leader.view.rows[1].status.gossip_lost_in = Term{8};
    leader.overdue = Overdue::gossip;
    CHECK(leader.after().successors == one_by_one({peer_b, peer_c}));
    leader.gossip_lost_in = Term{7};
    leader.had_turn = {peer_b, peer_c};
    CHECK(leader.after().successors == one_by_one({peer_b}));
    leader.gossip_lost_in = Term{5};
    CHECK(leader.after().motive == Motive::none);
    leader.view.rows[1] = peer(peer_c);  // its conductor has restarted
    CHECK(leader.after().motive == Motive::none);
    leader.view.rows[0] = lost_peer(peer_b);
    leader.had_turn = {peer_b};  // the third member was paused during the round
    CHECK(leader.after().successors == one_by_one({peer_c}));
}

TEST_CASE("a leader that cannot start passes the turn on, and not back", "[control][succession]") {
    const peer_status::View view{{having_given_up(peer_b, 7), standby(peer_c, Continuation::behind)}};
    const bool has_produced = GENERATE(false, true);
    const auto verdict = Succession{SuccessionRules{}}.decide(
        start_of_time, {.peers = view, .own = {Continuation::cannot}, .has_produced = has_produced});
    CHECK(verdict.successors == (has_produced ? one_by_one({peer_b, peer_c}) : one_by_one({peer_c, peer_b})));
}

TEST_CASE("a leader that cannot continue reaches a cut-off member through a witness", "[control][succession]") {
    Incumbent leader{{peer(peer_b, peer_status::Health::unhealthy), silent_peer(peer_c)}};
    leader.own.continuation = Continuation::cannot;
    auto& witness = leader.view.rows[0];
    witness.witness = true;
    witness.member.voter = false;
    witness.in_raft = peer_status::Tristate::yes;
    leader.view.rows[1].in_raft = peer_status::Tristate::no;
    CHECK(leader.after().motive == Motive::none);
    witness.status.successors.push_back(peer_c);
    CHECK(leader.after().motive == Motive::unable);
    CHECK(leader.after().successors == one_by_one({peer_b}));
}

TEST_CASE("a member reports the successors that it knows, although a follower has no contacts",
          "[control][succession]") {
    PolicyDriver loop;
    loop.policy.set_contacts({});
    loop.see({peer(peer_b), standby(peer_c, Continuation::cannot), silent_peer(ServerId{"seq-3"})});
    CHECK(loop.report().successors == std::vector<ServerId>{peer_b});
}

TEST_CASE("without hold-partial a leader that lacks its builder gives way at once, but only to a builder",
          "[control][succession]") {
    auto with = settings();
    with.rules.hold_partial = false;
    PolicyDriver loop{with, {peer(peer_b, peer_status::Health::degraded)}};
    loop.sequence();
    loop.report_health(unhealthy_status(FaultClass::builder_partial));
    CHECK_FALSE(loop.is_pending("stop"));
    loop.see({peer(peer_b)});
    CHECK(loop.is_pending("stop"));
}
