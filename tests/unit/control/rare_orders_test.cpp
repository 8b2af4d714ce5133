// Settings and orders of events that no story of the simulators brings about.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

constexpr OperatorRequestId any_request{1};

peer_status::PeerEntry preferred_peer(const ServerId& id) {
    auto row = peer(id);
    row.status.priority = 1;
    return row;
}

PolicySettings with_strategy() {
    auto made = settings();
    made.strategy_binds = true;
    return made;
}

/// It has asked its strategy about a planned transfer to `peer_c`.
struct ConsultingLeader : PolicyDriver {
    ConsultingLeader() : PolicyDriver{with_strategy()} {
        sequence();
        see({peer(peer_b), preferred_peer(peer_c)});
        now += 30s;
        send(Tick{});
        REQUIRE(pending_names() == "rank ");
    }
};

std::string cause_of(const PolicyDriver& loop, Milestone milestone) {
    const auto found = std::ranges::find(loop.lines, milestone, &Line::milestone);
    return found == loop.lines.end() ? "(no such line)" : found->cause;
}

}  // namespace

TEST_CASE("a planned transfer follows if the strategy names the member, or fails", "[control][strategy]") {
    ConsultingLeader leader;
    if (GENERATE(true, false))
        leader.answer("rank", Ranked{{peer_c}});
    else
        leader.fail("rank");
    CHECK(leader.pending_names() == "stop ");
}

TEST_CASE("a member that the strategy omits must wait anew", "[control][strategy]") {
    ConsultingLeader leader;
    leader.answer("rank", Ranked{{peer_b}});
    leader.pass(29s);
    CHECK(leader.called == std::vector<std::string>{"rank"});
    leader.now += 1s;
    leader.send(Tick{});
    CHECK(leader.pending_names() == "rank ");
}

TEST_CASE("the strategy's answer is ignored once the reason for the transfer is gone", "[control][strategy]") {
    ConsultingLeader leader;
    SECTION("the member is no longer better") {
        leader.see({peer(peer_b), peer(peer_c)});
        leader.answer("rank", Ranked{{peer_c}});
        CHECK(leader.in_flight.empty());
    }
    SECTION("leadership is lost") {
        leader.follow();
        CHECK(leader.pending_names() == "stop ");
    }
}

TEST_CASE("a leader that fails a gate stops without asking its strategy", "[control][strategy]") {
    PolicyDriver leader{with_strategy()};
    leader.sequence();
    leader.report_health(unhealthy_status(FaultClass::hard));
    CHECK(leader.pending_names() == "stop ");
}

TEST_CASE("a repeated report of the role or of the head changes nothing", "[control]") {
    PolicyDriver leader;
    leader.send(HeadMoved{block(10)});
    leader.lead();
    leader.send(RoleChanged{true, leader.term, false});
    leader.send(HeadMoved{block(10)});
    CHECK(leader.policy.situation().hears_leader);
    CHECK(leader.count_of("confirm") == 1);
    CHECK(leader.is_pending("confirm"));
}

TEST_CASE("a leader elected with an unreliable check waits for its cooldown or its block timeout",
          "[control]") {
    auto broken = unhealthy_status(FaultClass::hard);
    broken.only_faults = broken.unreliable = true;
    broken.fault_cooldown = 5min;
    PolicyDriver leader;
    leader.send(HeadMoved{block(10)});
    leader.report_health(broken);
    leader.sequence();
    leader.pass(22s);
    CHECK(leader.count_of("stop") == 0);
    leader.pass(1s);
    CHECK(leader.count_of("stop") == 1);
}

TEST_CASE("a shutdown goes on after a second request, and a pause ends it", "[control][shutdown]") {
    PolicyDriver leader;
    leader.sequence();
    leader.send(StopRequest{});
    leader.send(StopRequest{});
    CHECK(leader.called == std::vector<std::string>{"stop"});
    CHECK_FALSE(leader.finished);
    leader.send(PauseRequest{any_request});
    CHECK(leader.finished);
}

TEST_CASE("a shutdown abandons a leader's stop, and with compat=go a follower's too", "[control][shutdown]") {
    const bool go = GENERATE(false, true);
    PolicyDriver loop{go ? go_settings() : settings()};
    loop.sequence();
    if (go)
        loop.follow();
    else
        loop.send(SiblingRefused{});
    const auto stop = loop.pending("stop").call;
    CHECK(loop.send(StopRequest{}).abandon == std::vector{stop});
    CHECK(loop.finished == go);
}

TEST_CASE("a first block beside a voter that is ahead needs the same hash, a waiver or compat=go",
          "[control]") {
    const bool go = GENERATE(false, true);
    auto above = peer(peer_c);
    above.status.head = block(11);
    PolicyDriver leader{go ? go_settings() : settings(), {peer(peer_b), above}};
    leader.lead();
    const Head other{BlockNumber{11}, hash(99)};
    CHECK(leader.policy.uncontested(block(11), block(10)));
    CHECK(leader.policy.uncontested(other, block(10)) == go);
    leader.send(WaivePeerCheckRequest{any_request});
    CHECK(leader.policy.uncontested(other, block(10)));
}

TEST_CASE("a leader gives way if the payload is corrupt, or cannot be read from its node", "[control]") {
    auto other_node = settings();
    other_node.start.node_name = "kona-node";
    PolicyDriver leader{other_node};
    leader.send(HeadMoved{block(10)});
    leader.lead();
    leader.confirm(block(10));
    SECTION("corrupt") {
        leader.answer("head", HeadIs{block(9)});
        CHECK(leader.line("posting unsafe head to kona-node"));
        leader.fail("post", FailureKind::corrupt);
        CHECK(leader.policy.head_refusal().value().why == WaitReason::payload_corrupt);
    }
    SECTION("unreadable") {
        leader.answer("head", HeadIs{block(11)});
        leader.answer("block", HeadIs{block(10)});
        leader.fail("fetch");
    }
    CHECK(leader.is_pending("rank"));
}

TEST_CASE("a degraded leader gives way, and says why", "[control][planned]") {
    PolicyDriver leader{settings(), {peer(peer_b)}};
    leader.sequence();
    auto degraded = healthy_status();
    degraded.degraded = true;
    degraded.detail = "L1 is away";
    leader.report_health(degraded);
    leader.pass(3s);
    CHECK(cause_of(leader, Milestone::start_given_up) == "seq-1 is the better member, because here L1 is away");
}

TEST_CASE("a leader without a builder gives way to a member that has one", "[control][planned]") {
    auto own = settings();
    own.builder = GENERATE(false, true);
    auto with_builder = peer(peer_b);
    with_builder.status.builder = peer_status::Tristate::yes;
    PolicyDriver leader{own, {with_builder}};
    leader.sequence();
    leader.pass(3s);
    CHECK(leader.is_pending("stop") == !own.builder);
}

TEST_CASE("an operator's transfer does not stop a guarded node that the loop cannot stop", "[control]") {
    PolicyDriver loop;
    loop.send(NodeDescribed{{.refusal_harms = true}});
    loop.sequence();
    SECTION("stuck") {
        loop.send(NodeJudged{{.offers_rival = true}});
    }
    SECTION("no leader") {
        loop.follow();
    }
    SECTION("overridden") {
        loop.send(OverrideSet{true});
    }
    SECTION("stopping") {
        loop.send(StopRequest{});
    }
    const auto decision = loop.send(TransferRequest{any_request});
    CHECK(decision.replies.size() == 1);
    CHECK(decision.actions.empty());
}

TEST_CASE("an operator's transfer gets its reply if leadership ends during the stop", "[control]") {
    PolicyDriver loop;
    loop.send(NodeDescribed{{.refusal_harms = true}});
    loop.sequence();
    loop.send(TransferRequest{any_request});
    loop.follow();
    CHECK(loop.replies.empty());
    loop.answer("stop", Done{});
    CHECK(loop.replies.size() == 1);
}

TEST_CASE("a block timeout during the start call says whether the node is silent otherwise", "[control]") {
    auto timed = settings();
    timed.block_timeout = 1s;
    PolicyDriver leader{timed};
    const bool query_failed = GENERATE(false, true);
    const bool look_failed = GENERATE(false, true);
    if (query_failed) leader.fail("active", FailureKind::timed_out);
    leader.send(HeadMoved{block(10)});
    leader.lead();
    leader.answer_until_start();
    if (look_failed) leader.send(NodeJudged{{.silent_since = leader.now}});
    const bool silent = query_failed || look_failed;
    leader.pass(1s);
    CHECK(cause_of(leader, Milestone::start_given_up) ==
          std::string{"no block has come for 1s"} +
              (silent ? "" : ": failed to start sequencer: the node has not answered"));
}

TEST_CASE("a block timeout does not blame a failed start if the node sequences after all", "[control]") {
    auto timed = settings();
    timed.block_timeout = 1s;
    PolicyDriver leader{timed};
    leader.send(HeadMoved{block(10)});
    leader.lead();
    leader.answer_until_start();
    leader.fail("start", FailureKind::timed_out);
    leader.report_health(healthy_status());
    leader.answer("active", ActiveIs{true});
    leader.pass(1s);
    CHECK(cause_of(leader, Milestone::start_given_up) == "no block has come for 1s");
}

TEST_CASE("a paused founder keeps leadership after its own block, unless it is a witness", "[control]") {
    auto founding = settings();
    founding.paused = true;
    founding.witness = GENERATE(false, true);
    PolicyDriver founder{founding, {}};
    founder.send(Founded{});
    founder.lead();
    founder.send(HeadMoved{block(10)});
    CHECK_FALSE(
        founder.line("this leader cannot sequence, and no other member is known to be able to take over"));
    founder.see({peer(peer_b)});
    CHECK(founder.is_pending("rank") == founding.witness);
}

TEST_CASE("a paused founder gives way once another member has produced a block", "[control]") {
    auto founding = settings();
    founding.paused = true;
    PolicyDriver founder{founding};
    founder.send(Founded{});
    founder.send(HeadMoved{block(10)});
    founder.win();
    CHECK(founder.is_pending("rank"));
}

TEST_CASE("an empty log has nothing that a reorganisation could discard", "[control]") {
    PolicyDriver leader{settings(), {}};
    leader.send(NodeJudged{{.left_since = leader.now, .first_left = block(9)}});
    leader.lead();
    leader.confirm(std::nullopt);
    leader.answer("head", HeadIs{block(8)});
    CHECK(leader.is_pending("start"));
}

TEST_CASE("a leader that is not ready stays while its node sequences", "[control]") {
    auto unready = settings();
    unready.ready = false;
    unready.active = Active::yes;
    PolicyDriver leader{unready};
    leader.lead();
    CHECK_FALSE(leader.is_pending("rank"));
}

TEST_CASE("an idle leader prefers the members that have followed L1", "[control]") {
    const auto has_left = [](const ServerId& id) {
        auto row = standby(id, peer_status::Continuation::cannot);
        row.status.head = block(8);
        row.status.left = block(10);
        row.status.first_left = block(9);
        return row;
    };
    auto paused = settings();
    paused.paused = true;
    PolicyDriver leader{paused, {has_left(peer_b), has_left(peer_c)}};
    leader.send(HeadMoved{block(10)});
    leader.win();
    CHECK(leader.is_pending("rank"));
}
