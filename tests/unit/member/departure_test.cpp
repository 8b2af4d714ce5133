// A node that has left stored blocks, against one that has lost them.
#include "core/conductor/member/node_standing.hpp"

#include "core/conductor/peer_status/status_json.hpp"
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control::test;
using control::Head;

namespace {

Head derived_block(std::uint64_t number) {
    return {BlockNumber{number}, hash(150)};
}

/// A member whose log shows the blocks from `lowest` to its head.
struct WatchedMember {
    WatchedMember() { store(10); }
    void store(std::uint64_t number) {
        stored = block(number);
        node.stored_moved(now, stored);
    }
    void look(const Head& newest, const member::Evidence& evidence = {}) {
        const control::StoredChain chain{stored, [this](BlockNumber number) {
                                             const bool shown = number >= lowest && number <= stored.number;
                                             return shown ? std::optional{block(number.value()).hash}
                                                          : std::nullopt;
                                         }};
        if (const auto asked = node.node_seen(now, control::Link{newest, {}}, chain))
            node.block_read(
                *asked,
                control::HeadIs{newest.hash == hash(150) ? derived_block(asked->number.value()) : *asked});
        node.evidence_read(now, newest, evidence, chain);
        while (const auto asked = node.next_to_compare(chain))
            node.compared(*asked, asked->number < BlockNumber{8});
    }
    /// As another member reads it.
    [[nodiscard]] peer_status::Status status() const {
        report::Facts out;
        out.id = self;
        out.protocol = peer_status::Protocol::conductord;
        node.fill(now, out);
        return peer_status::read_status(peer_status::status_json(status_of(out))).value();
    }
    Instant now{start_of_time};
    BlockNumber lowest{5};
    Head stored;
    member::NodeStanding node{now};
};

}  // namespace

TEST_CASE("a node has left the blocks that its execution client still has", "[member][reorganisation]") {
    WatchedMember member;
    member.look(block(10), {.own_head = block(7)});
    CHECK(member.status().left == block(10));
    CHECK(member.status().head == block(7));
    CHECK_FALSE(control::has_block(member.status(), block(10)));

    SECTION("a node that no longer answers confirms nothing") {
        REQUIRE(member.status().first_left == block(8));
        member.node.evidence_failed();
        CHECK_FALSE(member.status().left);
    }
    SECTION("the reset ends that, and the engine's head does not count as ahead") {
        member.store(7);
        member.look(block(10), {.own_head = block(7)});
        CHECK_FALSE(member.status().left);
        CHECK(member.status().forked == peer_status::Tristate::no);
        CHECK(member.status().contains == block(7));
    }
    SECTION("the first block of the new branch does not erase the evidence") {
        member.look(derived_block(8));
        CHECK(member.status().left == block(10));
    }
    SECTION("a node that has the blocks again is back") {
        member.look(block(10));
        CHECK_FALSE(member.status().left);
        CHECK(member.status().contains == block(10));
    }
}

TEST_CASE("a node that has lost blocks, or is on another branch, has left nothing",
          "[member][reorganisation]") {
    WatchedMember member;
    member.look(block(10), {.settled = block(6)});
    for (const auto& head : {block(7), block(2), derived_block(9), derived_block(14)}) {
        member.look(head, {.settled = block(std::min<std::uint64_t>(6, head.number.value()))});
        CHECK_FALSE(member.status().left);
    }
}

TEST_CASE("a settled block that contradicts the log is evidence at any height", "[member][reorganisation]") {
    const auto number = GENERATE(3U, 8U, 10U, 14U);
    WatchedMember member;
    member.look(block(10), {.settled = block(2)});
    member.look(derived_block(number), {.settled = derived_block(number)});
    CHECK(member.status().left == block(10));
    CHECK(member.node.proven_departure().value().replaced);
    CHECK(member.status().first_left == (number == 3 ? Head{member.lowest, {}} : block(8)));
}

TEST_CASE("a settled block is evidence although the engine shows the stored ones", "[member][reorganisation]") {
    WatchedMember member;
    member.look(block(10), {.settled = derived_block(7)});
    const auto since = member.node.proven_departure().value().since;
    member.now += 1s;
    member.look(block(10), {.settled = derived_block(7)});
    CHECK(member.node.proven_departure().value().since == since);
    CHECK(member.status().first_left == Head{BlockNumber{7}, {}});
    CHECK_FALSE(control::has_block(member.status(), block(10)));

    member.look(block(10), {.settled = block(7)});
    CHECK_FALSE(member.status().left);
}

TEST_CASE("below the log a fall onto a settled block counts only if the node was watched",
          "[member][reorganisation]") {
    WatchedMember member;
    member.look(block(10), {.settled = block(2)});
    const bool watched = GENERATE(true, false);
    member.now += 3s;
    if (watched) member.look(block(2));  // op-node goes to the parent before its engine follows
    member.now += 3s;
    member.look(derived_block(3), {.settled = derived_block(3)});
    CHECK(member.status().left.has_value() == watched);
}

TEST_CASE("a node with another genesis block has left nothing", "[member][reorganisation]") {
    WatchedMember member;
    member.lowest = {};
    member.look(derived_block(0), {.settled = derived_block(0)});
    CHECK(member.status().forked == peer_status::Tristate::yes);
    CHECK_FALSE(member.status().left);
}

TEST_CASE("a driver without evidence shows the node's head, and proves nothing", "[member][reorganisation]") {
    WatchedMember member;
    member.look(block(10), {.own_head = block(7), .of_protocol = false});
    CHECK(member.status().head == block(7));
    CHECK(member.node.standing(member.now).left_since);
    CHECK_FALSE(member.status().left);
    CHECK_FALSE(member.status().follows_reorganisations);
}

TEST_CASE("a stopped node receives blocks unless the log has them or it derives them", "[member][override]") {
    WatchedMember member;
    member.look(block(9));
    member.look(block(10));
    CHECK_FALSE(member.status().receives_blocks);
    member.look(block(11));
    CHECK(member.status().receives_blocks);
    member.now += control::quiet_span;
    CHECK_FALSE(member.status().receives_blocks);
    member.look(block(12), {.settled = block(12)});
    CHECK_FALSE(member.status().receives_blocks);
}
