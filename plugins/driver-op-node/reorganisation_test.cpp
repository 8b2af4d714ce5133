// The evidence of a reorganisation that the bundled drivers give, and the states that only look like one.
#include <future>
#include <thread>

#include "tests/unit/plugins/driver_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

struct BundledDriver : DriverFixture {
    explicit BundledDriver(const std::string& node = "op-node")
        : DriverFixture{"driver-" + node, "io.conductord." + node, {}} {}
    Reorganisation evidence(const Block& newest) {
        const auto found = reorganisation(newest);
        if (!found) FAIL(found.error().text);
        return *found;
    }
    conductor_status failure(const Block& newest) {
        const auto found = reorganisation(newest);
        REQUIRE_FALSE(found);
        return found.error().status;
    }
};

}  // namespace

TEST_CASE("a node that stays below its engine has dropped blocks", "[plugins][reorganisation]") {
    BundledDriver driver{GENERATE("op-node", "kona")};
    driver.status_is(numbered(6), numbered(2));
    driver.engine_gives(numbered(9));
    driver.engine_gives(numbered(6));
    const auto found = driver.evidence(numbered(9));
    CHECK(found.head == numbered(6));
    CHECK(found.settled == numbered(2));
    CHECK(driver.nodes.asked() == std::vector<std::string>{"node optimism_syncStatus -",
                                                           "node optimism_syncStatus -",
                                                           R"(execution eth_getBlockByNumber ["latest",false])",
                                                           R"(execution eth_getBlockByNumber ["0x6",false])"});
}

TEST_CASE("a node at or above its engine's head has dropped nothing", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(GENERATE(as<std::uint8_t>{}, 9, 10)), numbered(9));
    const auto found = driver.evidence(numbered(9));
    CHECK_FALSE(found.head);
    CHECK(found.settled == numbered(9));
    CHECK(driver.nodes.asked().size() == 1);
}

TEST_CASE("the moment of an insertion is no reorganisation", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(8));
    SECTION("the status follows") {
        driver.status_is(numbered(9));
        driver.engine_gives(numbered(9));
    }
    SECTION("the engine goes on") {
        driver.engine_gives(numbered(10));
    }
    driver.engine_gives(numbered(8));
    CHECK_FALSE(driver.evidence(numbered(9)).head);
}

TEST_CASE("a node that resets or is off its engine's chain gives no evidence", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.engine_gives(numbered(9));
    SECTION("the head is zero") {
        driver.status_is({});
    }
    SECTION("the head becomes zero") {
        driver.status_is(numbered(6));
        driver.status_is({});
    }
    SECTION("the engine has another block of that number") {
        driver.status_is({conductor::BlockNumber{6}, filled(0x66), filled(5), 106});
    }
    SECTION("the status has no head") {
        driver.nodes.result("optimism_syncStatus", "{}");
    }
    driver.engine_gives(numbered(6));
    CHECK(driver.failure(numbered(9)) == CONDUCTOR_REMOTE_ERROR);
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

TEST_CASE("a cancelled call does not read the status again", "[plugins][reorganisation]") {
    BundledDriver driver;
    driver.status_is(numbered(6));
    std::promise<void> asked;
    std::promise<void> cancelled;
    driver.world.http->answer = [&, reply = driver.world.http->answer](const HttpCall& call) {
        if (driver.nodes.asked().empty()) {
            asked.set_value();
            cancelled.get_future().wait();
        }
        return reply(call);
    };
    const auto found = driver.wait<Reorganisation>([&](SequencerDriver& wrapper, auto done) {
        wrapper.reorganisation(numbered(9), 5s, std::move(done));
        asked.get_future().wait();
        driver.instance->cancel();
        cancelled.set_value();
    });
    CHECK_FALSE(found);
    while (driver.instance->busy()) std::this_thread::sleep_for(1ms);
    CHECK(driver.nodes.asked().size() == 1);
}
