// The evidence of a reorganisation that the bundled drivers give, and the states that only look like one.
#include "tests/unit/plugins/driver_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

constexpr const char* first_transaction = "eth_getRawTransactionByBlockHashAndIndex";
/// Seven empty fields, and call data that names the L1 block 3 with the hash 0xaa…aa.
const std::string deposit_of_origin_3 = "\"0x7ef88d80808080808080b884" + std::string(71, '0') + "3" +
                                        std::string(128, '0') + std::string(64, 'a') + '"';

struct BundledDriver : DriverFixture {
    explicit BundledDriver(const std::string& node = "op-node")
        : DriverFixture{"driver-" + node, "io.conductord." + node, {}} {}
    Reorganisation evidence(const Block& newest) {
        const auto found = reorganisation(newest);
        if (!found) FAIL(found.error().text);
        return *found;
    }
    Block head() {
        const auto found = unsafe_head();
        REQUIRE(found);
        return *found;
    }
    conductor_status failure(const Block& newest) {
        const auto found = reorganisation(newest);
        REQUIRE_FALSE(found);
        return found.error().status;
    }
};

}  // namespace

TEST_CASE("a node below its engine has dropped blocks only if L1 has replaced their origin",
          "[plugins][reorganisation]") {
    BundledDriver driver{GENERATE("op-node", "kona")};
    const bool replaced = GENERATE(false, true);
    const Block l1_head{conductor::BlockNumber{4}, filled(0x44), filled(replaced ? 0xbb : 0xaa), 48};
    driver.status_is(numbered(6), numbered(2), R"(,"head_l1":)" + BundledDriver::json_of(l1_head));
    driver.nodes.result(first_transaction, deposit_of_origin_3);
    driver.engine_gives(numbered(9));
    driver.engine_gives(numbered(7));
    CHECK(driver.head() == numbered(replaced ? 9 : 6));
    const auto found = driver.evidence(numbered(9));
    CHECK(found.head == (replaced ? std::optional{numbered(6)} : std::nullopt));
    CHECK(found.settled == numbered(2));
}

TEST_CASE("a node at or above its engine's head has dropped nothing", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(GENERATE(as<std::uint8_t>{}, 9, 10)), numbered(9));
    const auto found = driver.evidence(numbered(9));
    CHECK_FALSE(found.head);
    CHECK(found.settled == numbered(9));
    CHECK(driver.nodes.asked().size() == 1);
}

TEST_CASE("a lasting lead of the engine is no reorganisation", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(8));
    driver.engine_gives(numbered(9));
    driver.nodes.result(first_transaction, GENERATE(std::string{"null"}, deposit_of_origin_3));
    for (int look = 0; look < 5; ++look) {
        CHECK(driver.head() == numbered(8));
        CHECK_FALSE(driver.evidence(numbered(9)).head);
    }
}

TEST_CASE("a node that derives below its engine has not fallen onto a settled block",
          "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(8), numbered(8));
    driver.engine_gives(numbered(9));
    driver.nodes.result(first_transaction, "null");
    CHECK_FALSE(driver.evidence(driver.head()).settled);
}

TEST_CASE("a block is settled before the other chains have confirmed it", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(9), numbered(2), R"(,"local_safe_l2":)" + BundledDriver::json_of(numbered(8)));
    CHECK(driver.evidence(numbered(9)).settled == numbered(8));
}

TEST_CASE("a node that resets or is off its engine's chain gives no evidence", "[plugins][reorganisation]") {
    BundledDriver driver;
    SECTION("the head is zero") {
        driver.status_is({});
    }
    SECTION("the engine has another block of that number") {
        driver.status_is({conductor::BlockNumber{6}, filled(0x66), filled(5), 106});
    }
    SECTION("the status has no head") {
        driver.nodes.result("optimism_syncStatus", "{}");
    }
    driver.engine_gives(numbered(7));
    CHECK(driver.failure(numbered(9)) == CONDUCTOR_REMOTE_ERROR);
}

TEST_CASE("a safe head counts although the engine shows the branch that it has replaced",
          "[plugins][reorganisation]") {
    BundledDriver driver;
    const Block replacement{conductor::BlockNumber{6}, filled(0x66), filled(5), 106};
    const bool engine_has_it = GENERATE(true, false);
    driver.status_is(replacement, replacement);
    driver.nodes.result("eth_getBlockByHash", engine_has_it ? BundledDriver::json_of(replacement) : "null");
    for (const auto number : {9, 7, 6, 7, 6}) driver.engine_gives(numbered(static_cast<std::uint8_t>(number)));
    const auto newest = driver.head();
    CHECK(newest == (engine_has_it ? replacement : numbered(9)));
    const auto found = driver.evidence(newest);
    CHECK(found.settled == replacement);
    CHECK_FALSE(found.head);
}

TEST_CASE("if a block names another origin than the node, neither is evidence", "[plugins][reorganisation]") {
    BundledDriver driver;
    const Block l1_head{conductor::BlockNumber{4}, filled(0x44), filled(0xbb), 48};
    auto head = BundledDriver::json_of(numbered(6));
    head.insert(head.size() - 1, R"(,"l1origin":{"number":2,"hash":")" + hex_of(filled(0x22)) + "\"}");
    driver.nodes.result("optimism_syncStatus", R"({"unsafe_l2":)" + head + R"(,"safe_l2":)" +
                                                   BundledDriver::json_of(numbered(2)) + R"(,"head_l1":)" +
                                                   BundledDriver::json_of(l1_head) + "}");
    driver.nodes.result(first_transaction, deposit_of_origin_3);  // for every block
    driver.engine_gives(numbered(7));
    CHECK_FALSE(driver.evidence(numbered(9)).head);
    REQUIRE(driver.world.log->lines.size() == 1);
    CHECK_THAT(driver.world.log->lines[0].message, Catch::Contains("another L1 origin"));
}

TEST_CASE("a node without admin_overrideLeader is not only told to enable its admin API", "[plugins]") {
    BundledDriver driver;
    driver.nodes.error("admin_overrideLeader", -32601, "the method admin_overrideLeader does not exist");
    const auto result = driver.wait<conductor::control::Done>(
        [](auto& host, auto done) { host.override_conductor(std::chrono::seconds{5}, std::move(done)); });
    REQUIRE_FALSE(result);
    CHECK_THAT(result.error().text, Catch::Contains("some nodes lack it"));
}

TEST_CASE("a safe head that is zero or above the newest block is not reported", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(10), GENERATE(Block{}, numbered(10)));
    CHECK_FALSE(driver.evidence(numbered(9)).settled);
}

TEST_CASE("a missing sync status differs from a missing node", "[plugins][reorganisation]") {
    BundledDriver driver;
    CHECK(driver.failure(numbered(9)) == CONDUCTOR_UNREACHABLE);
    driver.nodes.error("optimism_syncStatus", -32601, "the method optimism_syncStatus does not exist");
    CHECK(driver.failure(numbered(9)) == CONDUCTOR_UNSUPPORTED);
}

TEST_CASE("the safe head is read from the status of op-node", "[plugins][reorganisation]") {
    const auto status = recorded(GENERATE("base", "okx"), "optimism_syncStatus");
    const auto newest = std::stoull(std::string{*json_slice(status.reply.body, "/result/unsafe_l2/number")});
    BundledDriver driver;
    driver.nodes.responds("optimism_syncStatus", status);
    const auto found = driver.evidence({conductor::BlockNumber{newest}, filled(1), filled(2), 0});
    CHECK_FALSE(found.head);
    REQUIRE(found.settled);
    CHECK(hex_of(found.settled->hash) == string_at(status.reply.body, "/result/safe_l2/hash"));
}
