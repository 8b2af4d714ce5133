// Shows how to test a plugin without a daemon: with the conformance suite and with a scripted node.
#if __has_include(<catch2/catch_all.hpp>)
#include <catch2/catch_all.hpp>
#else
#include <catch2/catch.hpp>
#endif
#include <conductor/testing/conformance.hpp>

namespace {

void set_up(const std::string& id, conductor::testing::Host& host) {
    if (id == "org.example.disk-space") host.option("path", std::string{"/"});
}

}  // namespace

CONDUCTOR_CONFORMANCE(BUILT "/health-disk-space.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/health-node-peers.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/health-l1-age.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/health-load.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/driver-memory.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/transfer-preferred.so", set_up)
CONDUCTOR_CONFORMANCE(BUILT "/profile-devnet.so", set_up)

TEST_CASE("a node with too few peers is unhealthy, a silent one is down") {
    const conductor::testing::Library library{BUILT "/health-node-peers.so"};
    conductor::testing::Host host;
    host.option("min", std::int64_t{3});
    host.node("node").answers("opp2p_peerStats", R"({"connected":2})");
    const conductor::testing::Instance check{library, "org.example.node-peers", host};

    CHECK(check.judge().reason == "peers.few");
    CHECK(host.gauges().at("connected") == 2);
    host.node("node").refuses();
    CHECK(check.judge().fault_class == CONDUCTOR_NODE_DOWN);
}

TEST_CASE("an old block of L1 is unhealthy, and a failed call gives no result") {
    const conductor::testing::Library library{BUILT "/health-l1-age.so"};
    conductor::testing::Host host;
    const conductor::testing::Instance check{library, "org.example.l1-age", host};

    host.node("l1").answers("eth_getBlockByNumber", R"({"timestamp":"0x1"})");
    host.node("l1").answers("eth_getBlockByNumber", R"({"timestamp":"0xffffffff"})");
    CHECK(check.judge().reason == "l1.old");
    CHECK(host.gauges().at("age_seconds") > 60);
    CHECK(check.judge().verdict == CONDUCTOR_HEALTHY);
    host.node("l1").refuses();
    CHECK_THROWS(check.judge());
}

TEST_CASE("a full disk causes a signed request, which is counted") {
    const conductor::testing::Library library{BUILT "/health-disk-space.so"};
    conductor::testing::Host host;
    host.option("path", std::string{"/"});
    host.option("min_free", INT64_MAX);
    host.option("resizer", std::string{"volumes"});
    host.option("key", std::string{"a secret"});
    host.node("volumes").accepts("/grow/F65A0BEB09BBE037AB687262B359C632F2B8DAF9134C323CA456B1B2467367DB", 200);
    const conductor::testing::Instance check{library, "org.example.disk-space", host};

    CHECK(check.judge().reason == "disk.low");
    CHECK(host.counts().at("requests_total/accepted") == 1);
}
