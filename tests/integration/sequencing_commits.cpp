// Unusual commits: a late one, a conflicting one, and a block that is too large to post.

#include <catch2/catch.hpp>
#include <fstream>
#include <thread>

#include "tests/integration/sequencing.hpp"
#include "tests/support/patient.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

// These tests are about sizes, not speed. Under TSan a large commit exceeds op-node's default timeout.
constexpr const char* patient_node = "--conductor-timeout-ms=20000";

/// A host whose disk can be made to hang or fail, with timeouts long enough for a hang.
struct FaultyDiskHost {
    explicit FaultyDiskHost(const std::string& name)
        : host{name, patient_timeouts(
                         with_metrics({{"LD_PRELOAD", CONDUCTOR_DISK_FAULTS_LIBRARY},
                                       {"CONDUCTOR_DISK_FAULTS", (faults.path() / "fault").string()}}))} {}
    void hang(int seconds) const { std::ofstream{faults.path() / "fault"} << "hang " << seconds; }
    void fail() const { std::ofstream{faults.path() / "fault"} << "fail"; }
    [[nodiscard]] bool refused() const {
        return host.node().sim("sim_status").find("conflicting payload at head") != std::string::npos;
    }
    [[nodiscard]] bool published(std::uint64_t number) const {
        return host.node().sim("sim_produced", "[0]").find("\"number\":" + std::to_string(number) + ",") !=
               std::string::npos;
    }

    TempDir faults{"sequencing-disk"};
    mutable SequencingHost host;
};

}  // namespace

TEST_CASE("the sequencer restarts on a block whose commit was late, and its replacement is never published",
          "[sequencing][S-67]") {
    const bool in_flight = GENERATE(true, false);
    CAPTURE(in_flight);
    FaultyDiskHost slow{in_flight ? "late-in-flight" : "late-applied"};
    auto& node = slow.host.node();
    REQUIRE(slow.host.sequence());
    const auto failed = node.count("commits_failed");
    slow.hang(6);
    REQUIRE(eventually(time_limit, [&] { return node.count("commits_failed") > failed; }));
    const auto held_up = node.head_number() + 1;
    if (!in_flight) {
        (void)node.sim("sim_stall", "[true]");
        const auto applied = static_cast<double>(held_up);
        REQUIRE(eventually(time_limit,
                           [&] { return slow.host.metric("unsafe_head_number{source=\"fsm\"}") == applied; }));
    }
    (void)node.sim("sim_fork", "[0,0]");  // the next block on this parent is another one
    (void)node.sim("sim_stall", "[false]");
    CHECK(eventually(time_limit, [&] { return slow.refused(); }));
    CHECK(slow.host.logs("stopped sequencer", 20s));
    CHECK(eventually(time_limit, [&] { return node.head_number() > held_up + 2; }));
    CHECK_FALSE(slow.published(held_up));
    CHECK(slow.published(held_up + 1));
    CHECK(slow.host.calls("admin_postUnsafePayload") == 1);
    CHECK(slow.host.ask("conductor_leader") == "true");
}

TEST_CASE("a leader whose disk fails stops its node before it exits", "[sequencing]") {
    const FaultyDiskHost bad{"disk-fails"};
    REQUIRE(bad.host.sequence());
    bad.fail();
    CHECK(bad.host.daemon().process().wait(time_limit) == 74);
    CHECK(bad.host.calls("admin_stopSequencer") == 1);
}

TEST_CASE(
    "under commit.on-sibling=go a second block of one height is acknowledged, and the first stays the head",
    "[sequencing][S-67]") {
    SequencingHost host{"sibling-go", {{"OP_CONDUCTOR_COMMIT_ON_SIBLING", "go"}}};
    REQUIRE(host.sequence());
    const auto [head, sibling] = host.sibling_of_head();
    REQUIRE(sibling.find(head) == std::string::npos);
    CHECK(host.ask("conductor_commitUnsafePayload", "[" + sibling + "]") == "null");
    CHECK(host.ask("conductor_commitUnsafePayload", "[" + sibling + "]") == "null");
    CHECK(host.calls("admin_stopSequencer") == 0);

    // The next start posts the replicated block and builds on it.
    REQUIRE(host.pause_and_stop());
    REQUIRE(host.daemon().stop() == 0);
    host.heal();
    const auto starts = host.calls("admin_startSequencer");
    REQUIRE(host.start_daemon());
    CHECK(host.produces(1));
    CHECK(host.logs("head=" + head));
    CHECK(host.calls("admin_startSequencer") == starts + 1);
}

TEST_CASE("the post of a too large block is repeated, and the sequencer starts once gossip delivers the block",
          "[sequencing][S-75]") {
    // The stop must come between two blocks. A commit that the node gives up would leave the log ahead of it.
    SequencingHost host{
        "too-large", with_metrics(), {"--payload-bytes=4194304", "--block-time-ms=3000", patient_node}};
    REQUIRE(host.sequence(1));
    REQUIRE(host.pause_and_stop());
    REQUIRE(host.daemon().stop() == 0);
    const auto head = host.node().head_hash();
    const auto payload = host.node().sim("sim_payload", "[" + std::to_string(host.node().head_number()) + "]");
    (void)host.node().sim("sim_fork", "[1,0]");
    const auto starts = host.calls("admin_startSequencer");
    REQUIRE(host.start_daemon());

    const std::string entry_error{"failed to post unsafe head payload envelope to op-node"};
    REQUIRE(host.logs(entry_error));
    CHECK(host.logs("413"));
    CHECK(eventually(time_limit, [&] { return host.metric("start_wedged") == 1.0; }));
    // An operator may raise the limit of the node or of its proxy at any time.
    CHECK(eventually(time_limit, [&] { return host.logged(entry_error) >= 3; }));
    CHECK(host.calls("admin_startSequencer") == starts);
    CHECK(host.returns("conductor_leader", "true"));

    const auto control = host.node().control_url();
    const auto port = static_cast<std::uint16_t>(std::stoul(control.substr(control.rfind(':') + 1)));
    HttpClient gossip{"127.0.0.1", port, 10s};
    const auto taken = gossip.post("/gossip", "application/json", payload);
    REQUIRE(taken.has_value());
    REQUIRE(taken->status == 200);
    CHECK(host.produces(1, 15s));
    CHECK(host.logs("head=" + head));
    CHECK(eventually(time_limit, [&] { return host.metric("start_wedged") == 0.0; }));
}

TEST_CASE("a block of 10 MiB is committed as JSON and as SSZ within the default limits", "[sequencing][S-51]") {
    const std::string binary = GENERATE("false", "true");
    SequencingHost host{
        "ten-mebibytes-" + binary,
        {},
        {"--payload-bytes=10485760", "--block-time-ms=1000", "--binary-commit=" + binary, patient_node}};
    CHECK(host.sequence(1));
    CHECK(host.logged("too large") == 0);
}
