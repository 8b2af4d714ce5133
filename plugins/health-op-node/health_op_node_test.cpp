#include <sstream>

#include "core/tools/cluster_view/sentences.hpp"
#include "tests/unit/plugins/recorded.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

constexpr std::int64_t ns_per_second = 1'000'000'000;

struct Check {
    PluginHostFixture world;
    ScriptedNodes nodes{world};
    std::unique_ptr<Instance> instance;

    explicit Check(const std::string& id, std::vector<TomlEntry> options)
        : instance{world.make("health-op-node", id, std::move(options))} {
        REQUIRE(world.open(*instance));
    }
    ~Check() { world.close(*instance); }
    Finding judge() { return world.judge(*instance); }
};

/// A check whose node returns the recorded sync status.
struct Sync : Check {
    explicit Sync(const std::string& flavour, std::vector<TomlEntry> more = {})
        : Check{"io.conductord.op-node-sync", with_interval(std::move(more))} {
        const auto answer = recorded(flavour, "optimism_syncStatus");
        nodes.responds("optimism_syncStatus", answer);
        unsafe_s = std::stoll(std::string{*json_slice(answer.reply.body, "/result/unsafe_l2/timestamp")});
        safe_s = std::stoll(std::string{*json_slice(answer.reply.body, "/result/safe_l2/timestamp")});
    }
    static std::vector<TomlEntry> with_interval(std::vector<TomlEntry> options) {
        options.push_back(raw("unsafe_interval", "12s"));
        return options;
    }
    Finding at(std::int64_t unix_s) {
        world.clock->unix_time = unix_s * ns_per_second;
        return judge();
    }
    std::int64_t unsafe_s{0};
    std::int64_t safe_s{0};
};

TomlEntry flag(const std::string& key) {
    return raw(key, true);
}

}  // namespace

TEST_CASE("a recent unsafe head is healthy, up to the interval and in the future too",
          "[plugins][health-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    Sync sync{flavour};
    CHECK(sync.at(sync.unsafe_s).status == CheckStatus::healthy);
    CHECK(sync.at(sync.unsafe_s + 12).status == CheckStatus::healthy);
    CHECK(sync.at(sync.unsafe_s - 100).status == CheckStatus::healthy);
    CHECK(sync.nodes.asked().front() == "node optimism_syncStatus -");
}

TEST_CASE("a head in the future is stale once it has stood still for the interval",
          "[plugins][health-op-node]") {
    Sync sync{"base"};
    CHECK(sync.at(sync.unsafe_s - 600).status == CheckStatus::healthy);
    sync.world.clock->monotonic += 13 * ns_per_second;
    CHECK(sync.at(sync.unsafe_s - 587).reason == "unsafe.old");
}

TEST_CASE("an unsafe head older than the interval is stale since the interval passed",
          "[plugins][health-op-node]") {
    Sync sync{"okx"};
    const auto finding = sync.at(sync.unsafe_s + 13);
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::stale);
    CHECK(finding.reason == "unsafe.old");
    CHECK(finding.since_unix.count() == (sync.unsafe_s + 12) * ns_per_second);
    CHECK(sync.world.log->lines.back().message == "unsafe head is falling behind the unsafe interval");
    CHECK(sync.world.log->lines.back().pairs.back() == LogPair{"cur_unsafe_time_diff", "13"});
    CHECK(sync.world.metrics->gauges.at("unsafe_head_age_seconds/") == 13);
}

TEST_CASE("the safe head is checked only with safe_enabled", "[plugins][health-op-node]") {
    // The devnet had no batcher: its safe head stands at genesis.
    Sync without{"okx"};
    CHECK(without.at(without.unsafe_s).status == CheckStatus::healthy);

    Sync with{"okx", {flag("safe_enabled"), raw("safe_interval", "10s")}};
    REQUIRE(with.safe_s + 10 < with.unsafe_s);
    const auto finding = with.at(with.unsafe_s);
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::stale);
    CHECK(finding.reason == "safe.old");
    CHECK(with.world.log->lines.back().message == "safe head is not progressing as expected");

    Sync patient{"okx", {flag("safe_enabled"), raw("safe_interval", "1000h")}};
    CHECK(patient.at(patient.unsafe_s).status == CheckStatus::healthy);
}

TEST_CASE("an empty head keeps the last result for 5 s and is stale afterwards", "[plugins][health-op-node]") {
    const std::string recent = R"({"number":7,"timestamp":1700000000})";
    const std::string empty = GENERATE(R"({"number":0,"timestamp":0,"hash":"0x)" + std::string(64, '0') + "\"}",
                                       R"({"number":0,"timestamp":0})");
    const bool only_safe = GENERATE(false, true);
    Check check{"io.conductord.op-node-sync", {raw("unsafe_interval", "60s"), raw("safe_enabled", only_safe)}};
    for (const auto* head : {&empty, &recent, &empty, &empty, &recent, &empty})
        check.nodes.result("optimism_syncStatus", conductor::json::Object{}
                                                      .raw("unsafe_l2", only_safe ? recent : *head)
                                                      .raw("safe_l2", *head)
                                                      .text());

    CHECK(check.judge().status == CheckStatus::unknown);
    for (int i = 0; i < 6; ++i) {  // each valid head restarts the 5 s
        CHECK(check.judge().status == CheckStatus::healthy);
        check.world.clock->monotonic += 4 * ns_per_second;
    }
    CHECK(check.world.log->lines.empty());
    CHECK(check.world.metrics->gauges.at("unsafe_head_number/") == 7);

    const auto finding = check.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.reason == "head.empty");
    CHECK(finding.fault == FaultClass::stale);
    CHECK(finding.since_unix.count() == 0);
}

TEST_CASE("a node whose L1 head stands still is degraded, and never unhealthy", "[plugins][health-op-node]") {
    Check check{"io.conductord.op-node-sync", {raw("unsafe_interval", "60s")}};
    int number = 0;
    for (const std::string l1 : {"5", "5", "5", "6"})
        check.nodes.result("optimism_syncStatus", R"({"unsafe_l2":{"timestamp":9000000000,"number":)" +
                                                      std::to_string(++number) + R"(},"head_l1":{"number":)" +
                                                      l1 + "}}");
    CHECK(check.judge().status == CheckStatus::healthy);
    check.world.clock->monotonic += 120 * ns_per_second;
    CHECK(check.judge().status == CheckStatus::healthy);
    check.world.clock->monotonic += ns_per_second;
    const auto finding = check.judge();
    CHECK(finding.status == CheckStatus::degraded);
    CHECK(finding.reason == "l1.silent");
    CHECK(check.judge().status == CheckStatus::healthy);
}

TEST_CASE("a node is degraded only while it lacks its L1 origin, or derives nothing",
          "[plugins][health-op-node]") {
    struct Look {
        int head_l1, origin, current_l1, pending;
    };
    struct Story {
        std::string name;
        int step_s;
        std::vector<Look> looks;
        std::string reason;
    };
    const auto story = GENERATE(values<Story>({
        {"its L1 node imports, and stays behind",
         15,
         {{1, 11, 1, 0}, {2, 12, 2, 0}, {3, 13, 3, 0}},
         "l1.behind"},
        {"for less than 30 s", 14, {{1, 11, 1, 0}, {2, 12, 2, 0}, {3, 13, 3, 0}}, ""},
        {"it catches up", 30, {{1, 11, 1, 0}, {2, 12, 2, 0}, {13, 13, 3, 0}}, ""},
        {"all L1 nodes lag", 30, {{5, 5, 1, 0}, {6, 6, 2, 0}, {7, 7, 3, 0}}, ""},
        {"it polls L1 late", 12, {{4, 5, 4, 0}, {5, 5, 5, 0}, {5, 6, 5, 0}, {5, 6, 5, 0}}, ""},
        {"it always shows zero", 30, {{0, 5, 0, 0}, {0, 6, 0, 0}, {0, 7, 0, 0}}, ""},
        {"it never reports a derivation", 70, {{5, 5, 0, 0}, {6, 6, 0, 0}, {7, 7, 0, 0}}, ""},
        {"its derivation stands for two minutes", 60, {{5, 5, 5, 0}, {6, 6, 5, 0}, {7, 7, 5, 0}}, ""},
        {"and for longer", 61, {{5, 5, 5, 0}, {6, 6, 5, 0}, {7, 7, 5, 0}}, "l1.underived"},
        {"its beacon endpoint answers 404", 61, {{5, 5, 5, 9}, {6, 6, 3, 8}, {7, 7, 0, 9}}, "l1.underived"},
        {"one reset after a reorg", 61, {{5, 5, 5, 9}, {6, 6, 0, 0}, {7, 7, 6, 9}}, ""},
        {"it checks a long batch", 75, {{5, 5, 5, 9}, {6, 6, 5, 40}, {7, 7, 5, 80}}, ""},
    }));
    CAPTURE(story.name);
    Check check{"io.conductord.op-node-sync", {raw("unsafe_interval", "12s")}};
    int head = 100;
    for (const auto& look : story.looks) {
        std::ostringstream status;
        status << R"({"unsafe_l2":{"timestamp":9000000000,"number":)" << ++head << R"(,"l1origin":{"number":)"
               << look.origin << R"(}},"head_l1":{"timestamp":1,"number":)" << look.head_l1
               << R"(},"current_l1":{"number":)" << look.current_l1 << R"(},"pending_safe_l2":{"number":)"
               << look.pending << "}}";
        check.nodes.result("optimism_syncStatus", status.str());
    }
    Finding finding;
    for (std::size_t look = 0; look < story.looks.size(); ++look) {
        check.world.clock->monotonic += static_cast<std::uint64_t>(story.step_s * ns_per_second);
        finding = check.judge();
    }
    CHECK(finding.reason == story.reason);
    CHECK(finding.status == (story.reason.empty() ? CheckStatus::healthy : CheckStatus::degraded));
}

TEST_CASE("an old head does not hide the silence of L1", "[plugins][health-op-node]") {
    Check check{"io.conductord.op-node-sync", {raw("unsafe_interval", "12s")}};
    for (int i = 0; i < 2; ++i)
        check.nodes.result("optimism_syncStatus",
                           R"({"unsafe_l2":{"timestamp":1,"number":1},"head_l1":{"number":5}})");
    CHECK_THAT(check.judge().detail, !Catch::Contains("L1"));
    check.world.clock->monotonic += 121 * ns_per_second;
    const auto finding = check.judge();
    CHECK(finding.reason == "unsafe.old");
    CHECK_THAT(finding.detail, Catch::Contains("no L1 block"));
    conductor::report::Report read{
        .checks = {{.verdict = conductor::report::Verdict::unhealthy, .reason = finding.detail}}};
    conductor::cluster_view::read_sentences(read);
    CHECK(read.lacks_l1);
}

TEST_CASE("an old genesis block is stale, and an empty head does not make it healthy",
          "[plugins][health-op-node]") {
    Check check{"io.conductord.op-node-sync", {raw("unsafe_interval", "12s")}};
    check.nodes.result("optimism_syncStatus", R"({"unsafe_l2":{"number":0,"timestamp":0,"hash":"0x01"}})");
    check.nodes.result("optimism_syncStatus", R"({"unsafe_l2":{"number":0,"timestamp":0,"hash":"0x00"}})");
    for (int i = 0; i < 2; ++i) CHECK(check.judge().reason == "unsafe.old");
}

TEST_CASE("a node that does not answer, or answers with an error, is down", "[plugins][health-op-node]") {
    const std::string id = GENERATE("io.conductord.op-node-sync", "io.conductord.op-node-peers");
    const bool sync = id == "io.conductord.op-node-sync";
    const std::string method = sync ? "optimism_syncStatus" : "opp2p_peerStats";
    Check check{id, sync ? std::vector{raw("unsafe_interval", "12s")} : std::vector<TomlEntry>{}};

    auto finding = check.judge();  // nothing listens
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::node_down);
    CHECK(finding.reason == "node.down");
    CHECK(finding.detail == "connect: connection refused");
    CHECK(check.world.log->lines.back().message ==
          (sync ? "health monitor failed to get sync status" : "health monitor failed to get peer stats"));

    check.nodes.responds(method, recorded("okx", "admin_foo"));
    finding = check.judge();
    CHECK(finding.fault == FaultClass::node_down);
    CHECK(finding.detail == "the method admin_foo does not exist/is not available");
}

TEST_CASE("a response without the number gives an unknown result", "[plugins][health-op-node]") {
    Check sync{"io.conductord.op-node-sync", {raw("unsafe_interval", "12s")}};
    sync.nodes.result("optimism_syncStatus", "{}");
    CHECK(check_failed(sync.judge()));
    CHECK(sync.judge().status == CheckStatus::unknown);
    Check peers{"io.conductord.op-node-peers", {}};
    peers.nodes.result("opp2p_peerStats", R"({"table":0})");
    CHECK(check_failed(peers.judge()));
}

TEST_CASE("peers below the minimum are unhealthy, the minimum itself is not", "[plugins][health-op-node]") {
    const auto flavour = GENERATE("base", "okx");
    const auto min = [](std::int64_t n) { return raw("min", n); };
    Check enough{"io.conductord.op-node-peers", {min(2)}};  // recorded: 2 connected
    enough.nodes.responds("opp2p_peerStats", recorded(flavour, "opp2p_peerStats"));
    CHECK(enough.judge().status == CheckStatus::healthy);
    CHECK(enough.world.metrics->gauges.at("connected_peers/") == 2);

    Check few{"io.conductord.op-node-peers", {min(3)}};
    few.nodes.responds("opp2p_peerStats", recorded(flavour, "opp2p_peerStats"));
    const auto finding = few.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::hard);
    CHECK(finding.reason == "peers.few");
    CHECK(finding.detail == "2 connected, want 3");
    CHECK(few.world.log->lines.back().message == "peer count is below minimum");
}
