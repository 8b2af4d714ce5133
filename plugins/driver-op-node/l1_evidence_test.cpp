// Sequences of statuses that prove a reorganisation, and sequences that only look like one.
#include "plugins/driver-op-node/l1_evidence.hpp"

#include <catch2/catch.hpp>

namespace {

/// Block `number` of L1's branch `branch`, whose parent is on `parent_branch`.
admin::L1Block l1_block(std::uint8_t number, std::uint8_t branch, std::uint8_t parent_branch) {
    return {{number, {number, branch}},
            {static_cast<std::uint8_t>(number - 1), parent_branch},
            std::uint64_t{12} * number};
}

/// An epoch has ten blocks, and all origins are on branch 'a'.
struct ObservedNode {
    static conductor_block l2_block(std::uint8_t number) {
        conductor_block block{};
        block.number = block.hash[0] = number;
        return block;
    }
    static admin::L1Block origin(std::uint8_t number) { return l1_block(number / 10, 'a', 'a'); }

    /// Returns whether L1 has overruled the block after `own`.
    bool look(std::uint8_t own, std::uint8_t engine, std::vector<admin::L1Block> l1 = {}) {
        now += std::chrono::seconds{1};
        const admin::SyncStatus status{l2_block(own), {}, origin(own).id, std::move(l1)};
        evidence.engine_seen(now, engine);
        evidence.status_seen(now, now, status);
        const auto next = static_cast<std::uint8_t>(own + 1);
        return own < engine && evidence.overrules(status, l2_block(next), origin(next));
    }

    admin::L1Evidence evidence;
    admin::L1Evidence::Time now{};
};

}  // namespace

TEST_CASE("a replaced origin counts until L1 has it again", "[plugins][reorganisation]") {
    ObservedNode node;
    CHECK(node.look(29, 35, {l1_block(4, 'b', 'b')}));
    CHECK(node.look(29, 35, {l1_block(9, 'b', 'b')}));
    CHECK_FALSE(node.look(29, 35, {l1_block(4, 'a', 'a')}));
}

TEST_CASE("a view of L1 that is no newer than the origin proves nothing", "[plugins][reorganisation]") {
    ObservedNode node;
    auto rival = l1_block(3, 'b', 'a');
    for (int fall = 0; fall < 3; ++fall) {
        CHECK_FALSE(node.look(29, 35, {rival}));
        node.look(35, 35, {rival});
    }
    rival.timestamp_s += 12;
    CHECK(node.look(29, 35, {rival}));
}

TEST_CASE("the origin's time is read in both formats", "[plugins][reorganisation]") {
    std::string data(264, '0');
    data[71] = '3';
    data[135] = '7';  // Bedrock's timestamp, and later the base fee
    data.back() = 'a';
    const auto time = [&] {
        return admin::read_origin("0x7ef88d80808080808080b884" + data).value().timestamp_s;
    };
    CHECK(time() == 7);
    data[55] = '9';
    CHECK(time() == 9);
    // Mantle has a further amount on either side of the call data.
    CHECK(admin::read_origin("0x7ef88f8080808080808080b884" + data + "05").value().id.number == 3);
}

TEST_CASE("a node inside an epoch is behind, whatever L1 has done", "[plugins][reorganisation]") {
    ObservedNode node;
    CHECK_FALSE(node.look(31, 35, {l1_block(4, 'b', 'b')}));
}

TEST_CASE("an L1 block of an abandoned branch proves nothing", "[plugins][reorganisation]") {
    ObservedNode node;
    node.look(25, 25, {l1_block(3, 'b', 'a')});
    CHECK_FALSE(node.look(29, 35, {l1_block(7, 'a', 'a')}));
    CHECK_FALSE(node.look(29, 35, {l1_block(4, 'a', 'a'), l1_block(3, 'b', 'a')}));
}

TEST_CASE("a fall counts beside a fork of L1 that may reach the origin", "[plugins][reorganisation]") {
    ObservedNode node;
    for (std::uint8_t height = 3; height <= 7; ++height) node.look(35, 35, {l1_block(height, 'a', 'a')});
    const auto deep = l1_block(8, 'b', 'b');
    SECTION("the new branch is not seen down to the origin") {
        CHECK(node.look(29, 35, {deep}));
    }
    SECTION("the fork is above the origin") {
        CHECK_FALSE(node.look(29, 35, {l1_block(7, 'b', 'a')}));
    }
    SECTION("the engine was short meanwhile") {
        node.look(35, 29);
        CHECK_FALSE(node.look(29, 35, {deep}));
    }
    SECTION("the engine was down meanwhile") {
        node.evidence.engine_seen(node.now, {});
        CHECK_FALSE(node.look(29, 35, {deep}));
    }
    SECTION("the engine was not seen for a while") {
        node.now += std::chrono::seconds{3};
        CHECK_FALSE(node.look(29, 35, {deep}));
    }
}

TEST_CASE("without a sign from L1 a node must drop the same block twice", "[plugins][reorganisation]") {
    ObservedNode node;
    node.look(35, 35);
    CHECK_FALSE(node.look(29, 35));
    CHECK_FALSE(node.look(29, 35));
    node.look(35, 35);
    SECTION("the same block") {
        CHECK(node.look(29, 35));
    }
    SECTION("another block") {
        CHECK_FALSE(node.look(19, 35));
    }
    SECTION("L1 has the origin") {
        CHECK_FALSE(node.look(29, 35, {l1_block(4, 'a', 'a')}));
    }
}

TEST_CASE("a damaged deposit names no origin", "[plugins][reorganisation]") {
    CHECK_FALSE(admin::read_origin(
        GENERATE("", "0x", "0x7e", "0x7eff", "0x7effffffffffffffffffbf", "0x02c0", "0x7ezz")));
}

TEST_CASE("a fall together with the engine counts only if the engine has run meanwhile",
          "[plugins][reorganisation]") {
    ObservedNode node;
    node.look(35, 35);
    SECTION("the engine goes back with op-node") {
        node.look(29, 29);
        REQUIRE(node.evidence.left_with_engine());
        CHECK(node.evidence.left_with_engine()->number == 35);
        node.look(30, 30);
    }
    SECTION("the engine was down") {
        node.evidence.engine_seen(node.now, {});
        node.look(29, 29);
    }
    SECTION("op-node has stayed above it") {
        node.look(35, 29);
        node.look(29, 29);
    }
    CHECK_FALSE(node.evidence.left_with_engine());
}

TEST_CASE("such a fall proves nothing without a change of L1", "[plugins][reorganisation]") {
    ObservedNode node;
    const bool l1_changes = GENERATE(false, true);
    node.look(35, 35, {l1_block(8, 'a', 'a')});
    const admin::SyncStatus status{ObservedNode::l2_block(29),
                                   {},
                                   ObservedNode::origin(29).id,
                                   {l1_block(9, 'a', l1_changes ? 'b' : 'a')}};
    node.look(29, 29, status.l1);
    CHECK_FALSE(node.evidence.overrules(status, ObservedNode::l2_block(30), ObservedNode::origin(30), false));
    CHECK(node.evidence.overrules(status, ObservedNode::l2_block(30), ObservedNode::origin(30), true) ==
          l1_changes);
}
