// A standby keeps its node at the replicated head (docs/design/control-loop.md#keeping-a-standby-ready).
#include "tests/unit/control/start_attempt.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;
using peer_status::Continuation;

namespace {

/// Its node is at block 10. Blocks 11 and 12 have just been stored, and another node has them.
struct DeafStandby : PolicyDriver {
    explicit DeafStandby(PolicySettings with = settings())
        : PolicyDriver{std::move(with), {ahead(peer_b, 12)}} {
        follow();
        refreshed(false);
        look(0s, 10);
        for (const auto number : {10U, 11U, 12U}) send(HeadMoved{block(number)});
    }
    void look(Duration after, std::uint64_t head) {
        pass(after);
        send(NodeSeen{BlockNumber{head}});
    }
    void imports(std::uint64_t number) {
        CHECK(std::get<PostPayload>(pending("post").task).number == BlockNumber{number});
        answer("post", Done{});
        answer("head", HeadIs{block(number)});
    }
};

}  // namespace

TEST_CASE("a standby posts the blocks that gossip has not delivered, and reports that", "[control][feed]") {
    auto with = settings();
    with.block_timeout = GENERATE(0s, 1s);
    DeafStandby member{with};
    member.look((with.block_timeout == 0s ? 2000ms : 500ms) - 1ms, 10);
    CHECK(member.in_flight.empty());
    member.look(1ms, 10);
    member.imports(11);
    member.imports(12);
    CHECK(member.in_flight.empty());
    CHECK(member.counted(Counter::fed, true) == 2);
    CHECK(member.field("gossip has not delivered a block, posting it from the log", "number") == "11");
    CHECK(member.report().continuation == Continuation::ready);
    CHECK_FALSE(member.report().gossip_missing);  // a late import looks the same so far

    for (const auto number : {13U, 14U}) member.send(HeadMoved{block(number)});
    member.look(2s, 12);
    member.imports(13);
    CHECK(member.report().gossip_missing);

    member.look(100ms, 14);
    CHECK_FALSE(member.report().gossip_missing);
}

TEST_CASE("a standby posts nothing that could harm its node", "[control][feed]") {
    DeafStandby member;
    SECTION("the node is on another branch") {
        member.send(NodeJudged{{.forked_at = block(10)}});
    }
    SECTION("the node offers a rival") {
        member.send(NodeJudged{{.offers_rival = true}});
    }
    SECTION("another node has left the replicated head") {
        auto row = peer(peer_c);
        row.status.left = row.status.first_left = block(12);
        member.see({ahead(peer_b, 12), row});
    }
    SECTION("the member is paused") {
        member.send(PauseRequest{});
    }
    SECTION("the member is overridden") {
        member.send(OverrideSet{true});
    }
    SECTION("the repair depth is 1") {
        auto with = settings();
        with.depth = 1;
        member = DeafStandby{with};
    }
    SECTION("compat=go") {
        member = DeafStandby{go_settings()};
    }
    member.look(10s, 10);
    CHECK(member.count_of("post") == 0);
}

TEST_CASE("a node that still moves is not fed, and is behind if it lags", "[control][feed]") {
    DeafStandby member;
    member.look(3499ms, 11);
    CHECK(member.report().continuation == Continuation::ready);
    member.look(1ms, 11);
    CHECK(member.report().continuation == Continuation::behind);
    CHECK(member.count_of("post") == 0);
    member.send(NodeSeen{});
    CHECK(member.report().continuation == Continuation::cannot);
}

TEST_CASE("a node whose head has fallen is fed only after the next block", "[control][feed]") {
    DeafStandby member;
    member.look(1s, 8);
    member.look(10s, 8);
    CHECK(member.count_of("post") == 0);
    member.send(HeadMoved{block(13)});
    member.imports(9);
}

TEST_CASE("the newest block is posted only when another node has it", "[control][feed]") {
    DeafStandby member;
    member.see({ahead(peer_b, 11)});
    member.look(10s, 10);
    member.imports(11);
    CHECK(member.in_flight.empty());
    CHECK(member.report().continuation == Continuation::ready);
    member.see({ahead(peer_b, 12)});
    member.imports(12);
}

TEST_CASE("a node that does not take a block cannot continue, and is tried again after a second",
          "[control][feed]") {
    DeafStandby member;
    member.look(2s, 10);
    SECTION("it refuses") {
        member.fail("post");
    }
    SECTION("it imports nothing") {
        member.answer("post", Done{});
        for (int poll = 0; poll < 200; ++poll) {
            member.answer("head", HeadIs{block(10)});
            member.pass(10ms);
        }
        member.answer("head", HeadIs{block(10)});
    }
    CHECK(member.report().continuation == Continuation::cannot);
    member.look(999ms, 10);
    CHECK(member.in_flight.empty());
    member.look(1ms, 10);
    member.imports(11);
    CHECK(member.report().continuation != Continuation::cannot);
}

TEST_CASE("a node that takes blocks gets several at once, within limits", "[control][feed]") {
    DeafStandby member;
    member.send(HeadMoved{block(1000)});
    member.look(2s, 10);
    const auto posts = [&](std::size_t bytes) {
        std::uint64_t count = 0;
        for (; member.is_pending("post"); ++count) member.answer("post", Done{false, {}, bytes});
        return count;
    };
    std::uint64_t head = 10;
    for (const auto window : {1U, 4U, 16U, 64U, 128U, 128U}) {
        CHECK(posts(1000) == window);
        member.answer("head", HeadIs{block(head += window)});
    }
    SECTION("large blocks") {
        CHECK(posts(4U << 20U) == 4);
    }
    SECTION("it refuses a block") {
        member.fail("post");
        CHECK(posts(1000) == 0);
        member.look(1s, head);
        CHECK(posts(1000) == 1);
    }
    SECTION("it has no queue") {
        member.answer("post", Done{});
        member.fail("post");
        CHECK(member.report().continuation == Continuation::behind);
        member.look(1s, head);
        for (int single = 0; single < 3; ++single) member.imports(++head);
    }
}

TEST_CASE("an election does not wait for a post", "[control][feed]") {
    DeafStandby member;
    member.look(2s, 10);
    REQUIRE(member.is_pending("post"));
    member.lead();
    CHECK(member.pending_names() == "confirm ");
}

TEST_CASE("a standby whose node is slow or silent is never ruled out", "[control][feed]") {
    DeafStandby member;
    SECTION("a late answer is as old as its question") {
        member.pass(4s);
        member.send(NodeSeen{BlockNumber{10}, 3s});
        CHECK(member.report().continuation == Continuation::ready);
        CHECK_FALSE(member.is_pending("post"));
    }
    SECTION("a slow post is no refusal") {
        member.look(2s, 10);
        member.pass(3s);
        member.imports(11);
        CHECK(member.is_pending("post"));
    }
    SECTION("silence") {
        member.send(NodeSeen{.head = {}, .silent = true});
        CHECK(member.report().continuation == Continuation::behind);
    }
}
