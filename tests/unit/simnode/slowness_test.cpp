// A simnode that keeps slots, is slow, pauses, or loses one of its two programs. A busy machine only makes
// things later, so the tests assert the earliest time of each event.
#include <thread>

#include "tests/simnode/timing.hpp"
#include "tests/unit/simnode/running_node.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// A sequencer without a conductor, and its peer. Blocks take 100 ms.
struct SequencerAndPeer {
    TempDir work{"simnode-slowness"};
    RunningNode node{work, "a", {"--salt=1"}};
    RunningNode peer{work, "b", {"--salt=2"}};

    SequencerAndPeer() {
        node.sim("sim_peers", "[[\"" + peer.control_url() + "\"]]");
        peer.sim("sim_peers", "[[\"" + node.control_url() + "\"]]");
        node.override_leader();
    }
    void begin() const { REQUIRE(result_of(node.sequence()) == "null"); }
};

/// The time of the nth entry of `sim_produced` or `sim_imported`, counted from 1.
std::uint64_t logged_at(const RunningNode& node, const char* log, std::uint64_t nth) {
    const auto text = node.sim(log, "[" + std::to_string(nth - 1) + "]");
    constexpr std::string_view key{"\"unix_ms\":"};
    const auto at = text.find(key);
    REQUIRE(at != std::string::npos);
    return std::stoull(text.substr(at + key.size()));
}

}  // namespace

TEST_CASE_METHOD(SequencerAndPeer, "a node with slots builds the missed ones, and no block early",
                 "[simnode][slowness]") {
    const auto first_slot_ms = simnode::unix_ms() - 1000;
    node.sim("sim_slots", "[" + std::to_string(first_slot_ms) + "]");
    begin();
    REQUIRE(peer.reaches(20));
    for (std::uint64_t number = 1; number <= 20; ++number) {
        const auto slot_ms = first_slot_ms + 100 * number;
        const auto block =
            payload::envelope_from_json(node.sim("sim_payload", "[" + std::to_string(number) + "]"));
        CHECK(logged_at(node, "sim_produced", number) >= slot_ms);
        CHECK(block->timestamp_s == slot_ms / 1000);
    }
}

TEST_CASE_METHOD(SequencerAndPeer, "every third block is heavy", "[simnode][slowness]") {
    node.sim("sim_heavyBlocks", "[3,400]");
    begin();
    REQUIRE(node.reaches(6));
    CHECK(logged_at(node, "sim_produced", 3) >= logged_at(node, "sim_produced", 2) + 399);
    CHECK(logged_at(node, "sim_produced", 6) >= logged_at(node, "sim_produced", 5) + 399);
}

TEST_CASE_METHOD(SequencerAndPeer, "a slow or silent port answers late, and correctly", "[simnode][slowness]") {
    const auto before = simnode::unix_ms();
    if (GENERATE(false, true))
        node.sim("sim_latency", R"(["cl",300])");
    else
        node.sim("sim_pause", "[300,true]");
    CHECK(result_of(node.cl("admin_sequencerActive")) == "false");
    CHECK(simnode::unix_ms() >= before + 299);
}

TEST_CASE_METHOD(SequencerAndPeer, "a paused node builds after its pause", "[simnode][slowness]") {
    const auto before = simnode::unix_ms();
    node.sim("sim_pause", "[500]");
    begin();
    REQUIRE(node.reaches(1));
    CHECK(logged_at(node, "sim_produced", 1) >= before + 499);
}

TEST_CASE_METHOD(SequencerAndPeer, "a paused, slow or distant node imports late", "[simnode][slowness]") {
    const auto* const cause = GENERATE("sim_pause", "sim_importTime", "sim_gossipDelay");
    const auto before = simnode::unix_ms();
    peer.sim(cause, "[400]");
    begin();
    REQUIRE(peer.reaches(2));
    CHECK(logged_at(peer, "sim_imported", 1) >= before + 399);
}

TEST_CASE_METHOD(SequencerAndPeer, "op-node stays active beside a dead or frozen engine, and builds nothing",
                 "[simnode][slowness]") {
    const std::string state = GENERATE("dead", "frozen");
    node.sim("sim_program", R"(["el",")" + state + "\"]");
    begin();
    std::this_thread::sleep_for(300ms);
    CHECK(node.head_number() == 0);
    CHECK(node.flag("el_open") == (state == "frozen"));
    CHECK(result_of(node.cl("admin_sequencerActive")) == "true");

    node.sim("sim_program", R"(["el","running"])");
    CHECK(peer.reaches(2));
}

TEST_CASE_METHOD(SequencerAndPeer, "a dead or frozen op-node imports nothing, and catches up later",
                 "[simnode][slowness]") {
    const std::string state = GENERATE("dead", "frozen");
    peer.sim("sim_program", R"(["cl",")" + state + "\"]");
    begin();
    REQUIRE(node.reaches(4));
    CHECK(result_of(peer.el("eth_blockNumber")) == "\"0x0\"");

    peer.sim("sim_program", R"(["cl","running"])");
    CHECK(peer.reaches(6));
    CHECK(result_of(peer.cl("admin_sequencerActive")) == "false");
}

TEST_CASE_METHOD(SequencerAndPeer, "a node that follows forks counts its replaced blocks",
                 "[simnode][slowness]") {
    peer.sim("sim_followForks", "[true]");
    peer.sim("sim_fork", "[0,3]");
    begin();
    REQUIRE(peer.reaches(5));
    CHECK(peer.count("replaced") == 3);
    CHECK(peer.hash_at(1) == node.hash_at(1));
}
