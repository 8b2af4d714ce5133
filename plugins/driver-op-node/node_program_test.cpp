// How the bundled drivers recognise their node, and spare the first reset of Base's.
#include "plugins/driver-op-node/start_watch.hpp"
#include "tests/unit/plugins/driver_fixture.hpp"

namespace control = conductor::control;
using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

struct RecognisingDriver : DriverFixture {
    explicit RecognisingDriver(const std::string& name = "op-node")
        : DriverFixture{"driver-" + name, "io.conductord." + name, {}} {}
    void calls_itself(const std::string& agent) {
        nodes.result("opp2p_self", R"({"userAgent":")" + agent + "\"}");
    }
    DriverResult<control::NodeTraits> traits() {
        return wait<control::NodeTraits>(
            [](auto& driver, auto done) { driver.node_traits(5s, std::move(done)); });
    }
};

const std::string derivation_not_begun = R"(,"current_l1":)" + DriverFixture::json_of({});
const control::NodeTraits traits_of_base{"base-consensus", true, true, true};
const control::NodeTraits traits_of_kona{"kona-node", true};

}  // namespace

TEST_CASE("the default driver recognises its node by the name that it gives itself", "[plugins][traits]") {
    const auto [agent, expected] = GENERATE(
        table<std::string, control::NodeTraits>({{"", {"op-node"}},
                                                 {"optimism", {"op-node"}},
                                                 {"base", traits_of_base},
                                                 {"base/v1.2", traits_of_base},
                                                 {"kona", traits_of_kona},
                                                 {"basement", {.name = "op-node", .recognised = false}}}));
    RecognisingDriver driver;
    driver.calls_itself(agent);
    CHECK(*driver.traits() == expected);
}

TEST_CASE("a node keeps its traits until it gives another answer", "[plugins][traits]") {
    RecognisingDriver driver;
    driver.nodes.fails("opp2p_self", {HttpError::Kind::unreachable, "connection refused"});
    driver.calls_itself("base");
    driver.nodes.fails("opp2p_self", {HttpError::Kind::unreachable, "connection refused"});
    driver.nodes.responds("opp2p_self", HttpReply{429, "busy"});
    driver.nodes.error("opp2p_self", -32603, "Internal error");
    driver.nodes.error("opp2p_self", -32601, "Method not found");
    CHECK_FALSE(driver.traits());
    for (int i = 0; i < 4; ++i) CHECK(*driver.traits() == traits_of_base);
    CHECK_FALSE(driver.traits()->recognised);
}

TEST_CASE("the kona driver protects its node whatever that answers", "[plugins][traits]") {
    RecognisingDriver driver{"kona"};
    driver.nodes.fails("opp2p_self", {HttpError::Kind::unreachable, "connection refused"});
    driver.calls_itself("");
    driver.calls_itself("base");
    CHECK(*driver.traits() == traits_of_kona);
    CHECK(*driver.traits() == traits_of_kona);
    CHECK(*driver.traits() == traits_of_base);
}

TEST_CASE("in its first reset the sequencer of Base's node gets no call but a stop", "[plugins][traits]") {
    RecognisingDriver driver{GENERATE("op-node", "kona")};
    driver.calls_itself("base");
    driver.status_is(GENERATE(Block{}, numbered(7)), {}, derivation_not_begun);
    driver.engine_gives(numbered(7));
    CHECK_FALSE(*driver.active());
    CHECK(driver.conductor_enabled().error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK(driver.start(filled(7)).error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK_THAT(driver.reorganisation(numbered(7)).error().text, Catch::Contains("its first reset"));
    for (const auto& call : driver.nodes.asked()) CHECK_THAT(call, !Catch::Contains("admin_"));
    driver.nodes.result("admin_stopSequencer", "null");
    CHECK(driver.stop());
}

TEST_CASE("a node without derivation counts as started once its head moves, or after 5 minutes",
          "[plugins][traits]") {
    using std::chrono::minutes;
    admin::StartWatch watch;
    admin::SyncStatus status;
    status.derives = false;
    CHECK(watch.status_seen({}, status));
    status.unsafe.hash[0] = 1;
    for (const auto at : {minutes{60}, minutes{64}}) {
        CHECK_FALSE(watch.status_seen(at, status));
        CHECK(watch.is_starting());
    }
    const bool moves = GENERATE(true, false);
    if (moves) status.unsafe.hash[0] = 2;
    watch.status_seen(minutes{moves ? 64 : 65}, status);
    CHECK_FALSE(watch.is_starting());
}

TEST_CASE("Base's node is still asked if its status fails, as it does without L1", "[plugins][traits]") {
    RecognisingDriver driver;
    driver.calls_itself("base");
    driver.nodes.error("optimism_syncStatus", -32603, "Internal error");
    driver.nodes.result("admin_sequencerActive", "true");
    CHECK(*driver.active());
}
