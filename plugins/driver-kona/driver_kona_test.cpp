#include "tests/unit/plugins/driver_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;
using conductor::BlockHash;

namespace {

struct Kona : DriverFixture {
    Kona() : DriverFixture{"driver-kona", "io.conductord.kona", {}} {}
    void engine_is_at(const BlockHash& hash) {
        const Block head{conductor::BlockNumber{7}, hash, filled(1), 101};
        engine_gives(head);
        status_is(head);
    }
    [[nodiscard]] bool was_called(const std::string& method) const {
        for (const auto& request : nodes.asked())
            if (request == method) return true;
        return false;
    }
};

const std::string start_call = "node admin_startSequencer [\"" + hex_of(filled(7)) + "\"]";

TEST_CASE("the kona driver warns about the node's limitations at its start", "[plugins][driver-kona]") {
    const Kona kona;
    REQUIRE(kona.world.log->lines.size() == 1);
    CHECK(kona.world.log->lines[0].level == LogLevel::warn);
    CHECK_THAT(kona.world.log->lines[0].message, Catch::Contains("KONA_NODE_SEQUENCER_STOPPED=true"));
}

}  // namespace

TEST_CASE("kona is started with the hash if its head is the requested block", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_startSequencer", "null");
    kona.engine_is_at(filled(7));
    const auto started = kona.start(filled(7));
    REQUIRE(started.has_value());
    CHECK_FALSE(started->already);
    CHECK(kona.nodes.asked() == std::vector<std::string>{"node admin_sequencerActive -",
                                                         "execution eth_getBlockByNumber [\"latest\",false]",
                                                         "node optimism_syncStatus -", start_call});
}

TEST_CASE("a start on another head fails with an error that can be retried", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.engine_is_at(filled(8));
    const auto started = kona.start(filled(7));
    REQUIRE_FALSE(started.has_value());
    CHECK(started.error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK(started.error().text.find("block hash does not match") == 0);
    CHECK_FALSE(kona.was_called(start_call));
}

TEST_CASE("after a reorganisation kona is started on its own head, not on the engine's",
          "[plugins][driver-kona]") {
    const auto requested = GENERATE(as<std::uint8_t>{}, 7, 9);
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_startSequencer", "null");
    kona.status_is(numbered(7));
    for (const auto& block : {numbered(9), numbered(7)}) kona.engine_gives(block);
    CHECK(kona.start(filled(requested)).has_value() == (requested == 7));
    CHECK(kona.was_called(start_call) == (requested == 7));
}

TEST_CASE("kona is not started while its head is unknown or moves", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_startSequencer", "null");
    kona.engine_gives(numbered(7));
    SECTION("it resets") {
        kona.status_is({});
    }
    SECTION("it is above the engine") {
        kona.status_is(numbered(8));
    }
    SECTION("it goes back further") {
        kona.status_is(numbered(6));
        kona.status_is(numbered(5));
    }
    const auto started = kona.start(filled(7));
    REQUIRE_FALSE(started.has_value());
    CHECK(started.error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK_FALSE(kona.was_called(start_call));
}

TEST_CASE("a node without a sync status is started on the engine's head", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_startSequencer", "null");
    kona.nodes.error("optimism_syncStatus", -32601, "Method not found");
    kona.engine_gives(numbered(7));
    CHECK_FALSE(kona.start(filled(8)).has_value());
    CHECK(kona.start(filled(7)).has_value());
}

TEST_CASE("a running kona is not started again, regardless of its head", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "true");
    const auto with_head = kona.start(filled(7));
    REQUIRE(with_head.has_value());
    CHECK(with_head->already);
    const auto without = kona.start(std::nullopt);
    REQUIRE(without.has_value());
    CHECK(without->already);
    CHECK_FALSE(kona.was_called(start_call));
}

TEST_CASE("without a requested head kona starts on its own head", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_startSequencer", "null");
    kona.engine_is_at(filled(7));
    const auto started = kona.start(std::nullopt);
    REQUIRE(started.has_value());
    CHECK_FALSE(started->already);
    CHECK(kona.was_called(start_call));
}

TEST_CASE("a stop returns the head that kona reports", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.result("admin_stopSequencer", '"' + hex_of(filled(9)) + '"');
    const auto stopped = kona.stop();
    REQUIRE(stopped.has_value());
    CHECK(stopped->head == filled(9));
    CHECK(kona.nodes.asked() == std::vector<std::string>{"node admin_stopSequencer -"});
}

TEST_CASE("a stop succeeds despite an error if kona is inactive afterwards", "[plugins][driver-kona]") {
    Kona kona;
    kona.nodes.error("admin_stopSequencer", -32000, "failed to send head request");
    kona.nodes.result("admin_sequencerActive", "false");
    kona.nodes.result("admin_sequencerActive", "true");
    const auto stopped = kona.stop();
    REQUIRE(stopped.has_value());
    CHECK_FALSE(stopped->already);
    CHECK_FALSE(stopped->head.has_value());

    const auto still_active = kona.stop();
    REQUIRE_FALSE(still_active.has_value());
    CHECK(still_active.error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK(still_active.error().text == "failed to send head request");
}

TEST_CASE("a stop fails if kona is unreachable or its state cannot be confirmed", "[plugins][driver-kona]") {
    Kona kona;
    const auto silent = kona.stop();
    REQUIRE_FALSE(silent.has_value());
    CHECK(silent.error().status == CONDUCTOR_UNREACHABLE);
    kona.nodes.error("admin_stopSequencer", -32000, "boom");
    const auto unclear = kona.stop();
    REQUIRE_FALSE(unclear.has_value());
    CHECK(unclear.error().text == "boom");
}
