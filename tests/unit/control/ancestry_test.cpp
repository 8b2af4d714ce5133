// Decisions that go by descent: which block is acknowledged, which voter is ahead, and who gets leadership.
#include "core/conductor/control/ancestry.hpp"

#include "tests/unit/control/loop_fixture.hpp"
#include "tests/unit/control/start_attempt.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;
using peer_status::Tristate;

namespace {

Head rival(std::uint64_t number) {
    return {BlockNumber{number}, hash(200)};
}

/// A voter that judges its node against a log that ends at block 10.
peer_status::PeerEntry judged(const ServerId& id, const Head& head, Tristate unstored = Tristate::no) {
    auto row = peer(id);
    const bool forked = head.hash == hash(200);
    row.status.head = head;
    row.status.forked = peer_status::tristate(forked);
    if (!forked && head.number >= BlockNumber{10}) row.status.contains = block(10);
    row.status.offers_rival = Tristate::no;
    row.status.unstored = unstored;
    return row;
}

}  // namespace

TEST_CASE("only a stored block and a child of the head fit the log", "[control][ancestry]") {
    const StoredChain chain{block(10), [](BlockNumber number) {
                                return number < BlockNumber{5} ? std::nullopt
                                                               : std::optional{block(number.value()).hash};
                            }};
    CHECK(judge_commit({block(11), hash(10)}, chain) == Descent::on_chain);
    CHECK(judge_commit({block(10), hash(9)}, chain) == Descent::on_chain);
    CHECK(judge_commit({block(5), hash(4)}, chain) == Descent::on_chain);
    CHECK(judge_commit({block(11), hash(200)}, chain) == Descent::rival);
    CHECK(judge_commit({rival(10), hash(9)}, chain) == Descent::rival);
    CHECK(judge_commit({rival(6), hash(5)}, chain) == Descent::rival);
    CHECK(judge_commit({block(4), hash(3)}, chain) == Descent::rival);
    CHECK(judge_commit({block(12), hash(11)}, chain) == Descent::skips);
    CHECK(judge_commit({rival(4), hash(3)}, {}) == Descent::on_chain);
    CHECK(may_supersede(rival(11), chain));
    CHECK_FALSE(may_supersede(rival(10), chain));
}

TEST_CASE("a block may skip numbers unless the node has another branch or hides it", "[control][ancestry]") {
    CHECK(may_skip(holding_of(hash(10), HeadIs{block(10)})));
    CHECK_FALSE(may_skip(holding_of(hash(10), HeadIs{rival(10)})));
    CHECK_FALSE(may_skip(holding_of(hash(10), Failed{FailureKind::timed_out, ""})));
    CHECK(may_skip(holding_of(hash(10), Failed{FailureKind::not_found, ""})));
    CHECK(may_skip(holding_of(hash(10), Failed{FailureKind::unsupported, ""})));
}

TEST_CASE("a voter that is higher on another branch does not hold up the start", "[control][ancestry]") {
    StartAttempt attempt{{}, {judged(peer_c, rival(60), GENERATE(Tristate::no, Tristate::yes))}};
    attempt.compare(block(10), block(10));
    CHECK(attempt.start_head() == block(10).hash);
}

TEST_CASE("a branch from an override holds up the start if no node has the replicated head",
          "[control][ancestry]") {
    const auto unstored = GENERATE(Tristate::no, Tristate::yes);
    StartAttempt attempt{{}, {judged(peer_b, block(9)), judged(peer_c, rival(GENERATE(10U, 60U)), unstored)}};
    attempt.compare(block(10), block(9));
    if (unstored == Tristate::yes)
        CHECK(attempt.handed_to() == peer_c);
    else
        CHECK(attempt.asks<PostPayload>());
}

TEST_CASE("a forked leader hands over, first to a voter that has the replicated head", "[control][ancestry]") {
    using enum peer_status::Continuation;
    PolicyDriver loop{settings(), {standby(peer_b, cannot), standby(peer_c, cannot)}};
    const auto own = rival(GENERATE(8U, 10U));
    loop.send(NodeJudged{{.forked_at = own}});
    loop.lead();
    loop.confirm(block(10));
    loop.answer("head", HeadIs{own});
    CHECK(loop.policy.start_refusal().value().why == WaitReason::fork);
    CHECK_FALSE(loop.is_pending("rank"));

    loop.see({standby(peer_b, behind), standby(peer_c, ready)});
    loop.answer("rank", Ranked{{peer_b, peer_c}});
    CHECK(loop.target() == peer_c);
    loop.fail("transfer");
    CHECK(loop.target() == peer_b);
}

TEST_CASE("the replicated head is superseded only after an override", "[control][ancestry]") {
    const bool here = GENERATE(true, false);
    const bool there = GENERATE(true, false);
    StartAttempt attempt{{},
                         {judged(peer_b, rival(60)), judged(peer_c, rival(60), peer_status::tristate(there))}};
    attempt.standing.unstored = here;
    attempt.compare(block(10), rival(60));
    attempt.answer(HeadIs{rival(10)});
    CHECK(attempt.asks<FetchPayload>() == (here || there));
}

TEST_CASE("a node above the log starts only if it has the last block of an override", "[control][ancestry]") {
    const bool has_it = GENERATE(true, false);
    StartAttempt attempt{{}, {judged(peer_b, block(15), Tristate::yes)}};
    SECTION("the node is higher") {
        attempt.compare(block(10), has_it ? block(20) : rival(20));
        attempt.answer(HeadIs{block(10)});
        REQUIRE(attempt.asks<AskBlock>());
        attempt.answer(HeadIs{has_it ? block(15) : rival(15)});
    }
    SECTION("the node is as high") {
        attempt.compare(block(10), has_it ? block(15) : rival(15));
        attempt.answer(HeadIs{block(10)});
    }
    REQUIRE(attempt.asks<FetchPayload>() == has_it);
    if (has_it) return;
    CHECK(attempt.refusal().why == WaitReason::rival_of_override);
    CHECK(attempt.refusal().blocked_by == std::vector<ServerId>{peer_b});
}

TEST_CASE("a node that cannot show the last block of an override is not started", "[control][ancestry]") {
    StartAttempt attempt{{}, {judged(peer_b, block(15), Tristate::yes)}};
    attempt.compare(block(10), block(20));
    attempt.answer(HeadIs{block(10)});
    REQUIRE(attempt.asks<AskBlock>());
    attempt.fail();
    CHECK(attempt.refusal().why == WaitReason::head_unreadable);
}

TEST_CASE("a leader whose node keeps offering a rival hands over, unless it acts as op-conductor",
          "[control][ancestry]") {
    const bool go = GENERATE(true, false);
    LoopFixture fixture{go ? go_settings() : settings()};
    fixture.conductor->peers_seen({{peer(peer_b)}});
    fixture.sequence();
    fixture.conductor->node_judged({.offers_rival = true});
    fixture.core.run();
    REQUIRE(fixture.node.count("stop") == (go ? 0 : 1));
    if (go) return;
    CHECK_FALSE(fixture.eligible.back().eligible);
    fixture.answer(fixture.node, "stop", Done{});
    CHECK(fixture.raft.count("rank") == 1);
}

TEST_CASE("a sequencer that was found running may not compete with published blocks", "[control][ancestry]") {
    auto row = judged(peer_b, block(10));
    SECTION("of a member that is overridden") {
        row.status.overridden = Tristate::yes;
    }
    SECTION("of a voter that is ahead") {
        row = judged(peer_b, block(11));
    }
    LoopFixture fixture;
    fixture.conductor->peers_seen({{row}});
    fixture.core.run();
    CHECK_FALSE(fixture.conductor->admits(Term{2}, rival(11), block(10)));

    fixture.conductor->peers_seen({{judged(peer_b, block(10))}});
    fixture.core.run();
    CHECK(fixture.conductor->admits(Term{2}, rival(11), block(10)));
    // A running chain is not stopped.
    fixture.conductor->peers_seen({{row}});
    fixture.core.run();
    CHECK(fixture.conductor->admits(Term{2}, rival(11), block(10)));
    CHECK_FALSE(fixture.conductor->admits(Term{3}, rival(11), block(10)));
}
