// A real conductord keeps acknowledged blocks through SIGKILL, SIGTERM and disk failures.
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <fstream>
#include <random>
#include <thread>

#include "tests/integration/conductord.hpp"
#include "tests/support/simnode_process.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// SIGKILL at random moments while one client commits without a pause, `kills` times over one directory.
void kill_at_random(int kills) {
    const auto* given = std::getenv("CONDUCTOR_KILL_SEED");
    const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device{}();
    INFO("CONDUCTOR_KILL_SEED=" << seed);
    std::mt19937_64 random{seed};

    const TempDir work{"conductord-kill"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    CommitAccount account;
    std::uint64_t number = 1'000'000;
    for (int kill = 0; kill < kills; ++kill) {
        daemon.start();
        REQUIRE(daemon.leads());
        const auto client = daemon.client(5s);
        // On a slow disk no commit may finish before the kill, so every second round commits some blocks first.
        // In the other rounds the kill can hit the first commit after a start.
        if (kill % 2 == 1)
            for (int i = 0; i < 3; ++i) REQUIRE(account.commit(*client, small_block(++number)).empty());
        const auto delay = std::chrono::microseconds{random() % 60'000};
        std::atomic<bool> killed{false};
        std::thread killer{[&] {
            std::this_thread::sleep_for(delay);
            daemon.process().signal(SIGKILL);
            killed.store(true);
        }};
        std::string answer;
        while (answer.empty()) answer = account.commit(*client, small_block(++number));
        killer.join();
        CHECK(answer == "no answer");
        REQUIRE(daemon.process().wait(time_limit) == 128 + SIGKILL);
        if (kill % 10 == 9) REQUIRE(compare_log(daemon.store(), account).empty());
    }
    CHECK(account.acknowledged.size() > static_cast<std::size_t>(kills));
    CHECK(compare_log(daemon.store(), account).empty());
}

struct FaultyDiskDaemon {
    explicit FaultyDiskDaemon(const std::map<std::string, std::string>& variables) {
        for (const auto& [name, value] : variables) daemon.set(name, value);
        daemon.start();
        REQUIRE(daemon.leads());
        client = daemon.client(15s);
    }
    void heal() const { std::filesystem::remove(work.path() / "fault"); }
    void fault(const std::string& kind) const { std::ofstream{work.path() / "fault"} << kind; }

    TempDir work{"conductord-faults"};
    ConductorDaemon daemon{{conductord_program(),
                            work.path(),
                            "seq-1",
                            {{"LD_PRELOAD", CONDUCTOR_DISK_FAULTS_LIBRARY},
                             {"CONDUCTOR_DISK_FAULTS", (work.path() / "fault").string()}},
                            {}}};
    std::unique_ptr<HttpClient> client;
    CommitAccount account;
};

}  // namespace

TEST_CASE("storage.retain-bytes bounds the disk usage, and the head survives SIGKILL", "[integration]") {
    constexpr std::uintmax_t retained = 64U << 20U;
    constexpr std::uintmax_t segment = 64U << 20U;
    const TempDir work{"conductord-bound"};
    ConductorDaemon daemon{{conductord_program(),
                            work.path(),
                            "seq-1",
                            {{"OP_CONDUCTOR_STORAGE_RETAIN_BYTES", std::to_string(retained)}},
                            {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    const auto& large =
        *std::ranges::max_element(blocks(), {}, [](const auto& block) { return block.envelope.ssz.size(); });
    const auto client = daemon.client();
    CommitAccount account;
    std::uintmax_t most = 0;
    std::uint64_t number = 1'000'000;
    for (int i = 0; i < 300; ++i) {  // 600 MB
        REQUIRE(account.commit(*client, at_height(large, ++number)).empty());
        std::uintmax_t bytes = 0;
        for (const auto& file : std::filesystem::recursive_directory_iterator{daemon.store()}) {
            std::error_code gone;  // a segment may be recycled while we look
            const auto size = file.file_size(gone);
            if (!gone && file.is_regular_file(gone)) bytes += size;
        }
        most = std::max(most, bytes);
        if (i % 20 == 0) account = {};
    }
    CHECK(most <= retained * 105 / 100 + 128 * large.envelope.ssz.size() + 4 * segment);
    INFO("most bytes on disk: " << most);

    daemon.process().kill_hard();
    daemon.set("OP_CONDUCTOR_COMMIT_ON_SIBLING", "refuse");
    daemon.start();
    REQUIRE(daemon.leads());
    const auto again = daemon.client();
    auto sibling = at_height(large, number);
    sibling.body[504 + 20] = static_cast<char>(sibling.body[504 + 20] ^ 1);
    CHECK(account.commit(*again, sibling).find("conflicting payload at head") != std::string::npos);
    CHECK(account.commit(*again, at_height(large, ++number)).empty());
}

TEST_CASE("40 SIGKILLs under load lose no acknowledged block and add no other", "[integration][durability]") {
    kill_at_random(40);
}

TEST_CASE("200 SIGKILLs under load lose no acknowledged block and add no other", "[.slow][slow][durability]") {
    kill_at_random(200);
}

TEST_CASE("after SIGTERM during commits the daemon exits with code 0 and loses no acknowledged block",
          "[integration][durability]") {
    const TempDir work{"conductord-term"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    CommitAccount account;
    const auto client = daemon.client(10s);
    const auto& large = blocks().back();
    std::thread terminator{[&] {
        std::this_thread::sleep_for(20ms);
        daemon.process().signal(SIGTERM);
    }};
    std::uint64_t number = 1'000'000;
    std::string answer;
    while (answer.empty()) answer = account.commit(*client, at_height(large, ++number));
    terminator.join();

    CHECK(daemon.process().wait(time_limit) == 0);
    CHECK(daemon.process().output().find("OpConductor stopped") != std::string::npos);
    CHECK(compare_log(daemon.store(), account).empty());
}

TEST_CASE("SIGTERM while the disk hangs in the start ends the daemon with code 0",
          "[integration][durability]") {
    const TempDir work{"conductord-hangs"};
    const auto fault = work.path() / "fault";
    std::ofstream{fault} << "hang 60";
    ConductorDaemon daemon{
        {conductord_program(),
         work.path(),
         "seq-1",
         {{"LD_PRELOAD", CONDUCTOR_DISK_FAULTS_LIBRARY}, {"CONDUCTOR_DISK_FAULTS", fault.string()}},
         {}}};
    const auto hangs = work.path() / "hangs";
    daemon.set("CONDUCTOR_DISK_HANGS", hangs.string());
    daemon.start();
    REQUIRE(daemon.serves());
    REQUIRE(eventually(time_limit, [&] { return std::filesystem::exists(hangs); }));
    CHECK(daemon.stop(time_limit) == 0);
    CHECK(daemon.process().output().find("OpConductor stopped") != std::string::npos);
}

TEST_CASE("a failed fdatasync ends the daemon with 74 within 5 s, and nothing acknowledged is lost",
          "[integration][durability][S-68][S-74]") {
    const std::string compat = GENERATE("none", "go");
    FaultyDiskDaemon node{{{"OP_CONDUCTOR_COMPAT", compat}}};
    const auto raft = node.daemon.raft_address();
    REQUIRE(node.account.commit(*node.client, small_block(1'000'001)).empty());
    node.fault("fail");
    CHECK_FALSE(node.account.commit(*node.client, small_block(1'000'002)).empty());

    CHECK(node.daemon.process().wait(5s) == 74);
    CHECK(node.daemon.process().output().find("storage failed, leaving") != std::string::npos);
    HttpClient member{"127.0.0.1", static_cast<std::uint16_t>(std::stoul(raft.substr(raft.rfind(':') + 1))),
                      1s};
    CHECK_FALSE(member.get("/").has_value());
    CHECK(compare_log(node.daemon.store(), node.account).empty());

    node.heal();
    node.daemon.start();
    REQUIRE(node.daemon.leads());
    node.client = node.daemon.client();
    CHECK(node.account.commit(*node.client, small_block(1'000'003)).empty());
}

TEST_CASE("an fdatasync that hangs 3 s costs leadership, not the process", "[integration][durability][S-68]") {
    // Without a sequencer's node, /readyz would always report "starting".
    const TempDir work{"conductord-faults-node"};
    SimnodeProcess sequencer{{conductord_program().parent_path() / "simnode", work.path(), "node", {}}};
    sequencer.start();
    REQUIRE(sequencer.serves());
    FaultyDiskDaemon node{{{"OP_CONDUCTOR_COMPAT", "none"},
                           {"OP_CONDUCTOR_NODE_RPC", sequencer.cl_url()},
                           {"OP_CONDUCTOR_EXECUTION_RPC", sequencer.el_url()}}};
    REQUIRE(eventually(time_limit, [&] {
        const auto response = node.client->get("/readyz");
        return response && response->status == 200;
    }));
    REQUIRE(node.account.commit(*node.client, small_block(1'000'001), sequencer).empty());
    node.fault("hold");
    const auto heals_at = std::chrono::steady_clock::now() + 3s;
    std::string answer;
    std::thread committer{[&] { answer = node.account.commit(*node.client, small_block(1'000'002)); }};
    const auto lost = node.daemon.process().line_with("storage hangs", time_limit);
    const auto asking = node.daemon.client();
    // The daemon logs the hang before it steps down.
    const bool stepped_down =
        eventually(time_limit, [&] { return result_of(rpc_call(*asking, "conductor_leader")) == "false"; });
    const auto ready = asking->get("/readyz");
    std::this_thread::sleep_until(heals_at);
    node.heal();
    committer.join();

    CHECK(lost.has_value());
    CHECK(stepped_down);
    REQUIRE(ready.has_value());
    CHECK(ready->status == 503);
    CHECK(ready->body.find("store is mute") != std::string::npos);
    CHECK(answer.find("leadership lost") != std::string::npos);

    REQUIRE(node.daemon.process().line_with("storage answers again", time_limit).has_value());
    REQUIRE(node.daemon.leads());
    CHECK(node.account.commit(*node.client, small_block(1'000'003)).empty());
    CHECK(node.daemon.stop() == 0);
    CHECK(compare_log(node.daemon.store(), node.account).empty());
}
