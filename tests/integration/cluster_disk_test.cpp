// Disks of a cluster that are full, slow, or hang all at once.
#include <algorithm>
#include <catch2/catch.hpp>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "core/raft/storage/record.hpp"
#include "tests/integration/committing_cluster.hpp"
#include "tests/support/checkout.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// A cluster with injectable disk faults.
struct FaultyDiskCluster : CommittingCluster {
    explicit FaultyDiskCluster(const SitesSetup& setup) : CommittingCluster{setup} {
        for (std::size_t i = 0; i < sites.size(); ++i) {
            sites.at(i).daemon.set("LD_PRELOAD", CONDUCTOR_DISK_FAULTS_LIBRARY);
            sites.at(i).daemon.set("CONDUCTOR_DISK_FAULTS", fault_file(i).string());
        }
        begin(5);
    }
    [[nodiscard]] std::filesystem::path fault_file(std::size_t which) {
        return sites.work() / sites.at(which).id / "fault";
    }
    void fault(std::size_t which, const std::string& kind) { std::ofstream{fault_file(which)} << kind; }
    void heal(std::size_t which) { std::filesystem::remove(fault_file(which)); }
};

}  // namespace

TEST_CASE("a member with a full disk exits with code 74, and the other two continue and lose no block",
          "[cluster][disk]") {
    const bool of_leader = GENERATE(true, false);
    INFO((of_leader ? "the leader's" : "a follower's"));
    run_steady(patient_stall, [&](Steady& steady) {
        FaultyDiskCluster cluster{three_hosts(of_leader ? "cluster-full-leader" : "cluster-full-follower")};
        const auto victim = of_leader ? cluster.leader : (cluster.leader + 1) % 3;
        cluster.sites.at(victim).runs = false;
        cluster.fault(victim, "full");
        // The other two are a quorum, and may commit the block before the leader's write fails.
        const auto block = small_block(++cluster.number);
        const auto error = cluster.account.commit(*cluster.sites.at(cluster.leader).daemon.client(), block);
        if (!of_leader) REQUIRE(error == "");
        auto& process = cluster.sites.at(victim).daemon.process();
        REQUIRE(process.wait(5s) == 74);
        REQUIRE(process.output().find("No space left on device") != std::string::npos);
        cluster.commit(20);
        if (!of_leader) steady.expect(cluster.sites.leads(cluster.leader));

        cluster.heal(victim);
        REQUIRE(cluster.sites.start(victim));
        cluster.commit(5);
        cluster.verify_logs();
    });
}

namespace {

/// The largest of the recorded blocks; about thirty fill a segment.
RecordedBlock large_block(std::uint64_t number) {
    static const auto largest = [] {
        const auto blocks = recorded_blocks(std::filesystem::path{conductor::checkout::test_data()} / "commit");
        return *std::ranges::max_element(blocks, {},
                                         [](const RecordedBlock& block) { return block.envelope.ssz.size(); });
    }();
    return at_height(largest, number);
}

std::ptrdiff_t segments_in(const std::filesystem::path& store) {
    return std::ranges::count_if(std::filesystem::directory_iterator{store / "segments"},
                                 [](const auto& file) { return file.path().extension() == ".segment"; });
}

/// Whether the last record of the newest segment is a seal (docs/formats/segment.md). The daemon writes a seal
/// after 1 s without a write. Damage before a seal does not count as a torn write.
bool ends_with_seal(const std::filesystem::path& store) {
    constexpr std::uint64_t batch_alignment = 4096;
    std::filesystem::path newest;
    for (const auto& file : std::filesystem::directory_iterator{store / "segments"})
        if (file.path().extension() == ".segment") newest = std::max(newest, file.path());
    const storage::SegmentId id{std::stoull(newest.filename().string())};
    std::ifstream segment{newest, std::ios::binary};
    bool sealed = false;
    for (auto offset = batch_alignment;;) {
        storage::RecordHeaderBytes bytes{};
        segment.seekg(static_cast<std::streamoff>(offset));
        segment.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes));
        if (const auto header = storage::decode_header(bytes, id)) {
            sealed = header->kind == storage::RecordKind::seal;
            offset += storage::record_bytes(header->body_bytes);
        } else if (offset % batch_alignment != 0) {
            offset = storage::aligned(offset, batch_alignment);
        } else {
            return sealed;
        }
    }
}

/// Flips one bit at offset `within` of this block's entry or, if `copy` is 1, of its snapshot. Returns false if
/// there is no such copy.
bool corrupt(const std::filesystem::path& store, const RecordedBlock& block, std::size_t within, int copy = 0) {
    const auto front = block.envelope.ssz.span().first(536);
    for (const auto& file : std::filesystem::directory_iterator{store / "segments"}) {
        if (file.path().extension() != ".segment") continue;
        const auto bytes = read_file(file.path());
        // This file is not optimised, so under TSan std::search would need minutes for one segment.
        const auto find_from = [&](const char* from) {
            const std::string_view rest{from, bytes.data() + bytes.size()};
            return static_cast<const char*>(::memmem(rest.data(), rest.size(), front.data(), front.size()));
        };
        const char* at = find_from(bytes.data());
        for (int i = 0; i < copy && at != nullptr; ++i) at = find_from(at + 1);
        if (at == nullptr) continue;
        const auto offset = (at - bytes.data()) + static_cast<std::ptrdiff_t>(within);
        std::fstream open{file.path(), std::ios::in | std::ios::out | std::ios::binary};
        open.seekp(offset);
        open.put(static_cast<char>(bytes[static_cast<std::size_t>(offset)] ^ 4));
        return open.good();
    }
    return false;
}

}  // namespace

TEST_CASE("a corrupt entry in a closed segment is refetched or covered by a snapshot",
          "[cluster][disk][corrupt]") {
    run_steady(patient_stall, [&](Steady& steady) {
        // The log must keep the damaged entries.
        CommittingCluster cluster{
            three_hosts("cluster-corrupt", {{"OP_CONDUCTOR_STORAGE_RETAIN_BYTES", "1GiB"}})};
        cluster.begin(3);
        const auto commit_large = [&](int count) {
            for (int i = 0; i < count; ++i)
                REQUIRE(cluster.sites.commit(cluster.account, large_block(++cluster.number)) == "");
        };
        const auto first = cluster.number + 1;
        commit_large(40);
        REQUIRE(cluster.sites.all_reach(cluster.number));

        const auto follower = (cluster.sites.leader_index() + 1) % 3;
        auto& broken = cluster.sites.at(follower).daemon;
        REQUIRE(cluster.sites.stop(follower) == 0);
        REQUIRE(segments_in(broken.store()) >= 2);
        REQUIRE(corrupt(broken.store(), large_block(first + 2), 40));
        std::filesystem::remove_all(broken.store() / "index");  // with it, the start does not read the entry
        REQUIRE(cluster.sites.start(follower));
        cluster.commit(2);
        REQUIRE(cluster.sites.all_reach(cluster.number));
        REQUIRE(broken.process().running());
        REQUIRE(broken.process().output().find("an entry of the log cannot be read") != std::string::npos);
        REQUIRE(cluster.sites.stop(follower) == 0);
        REQUIRE(compare_log(broken.store(), cluster.account) == "");
        REQUIRE(cluster.sites.start(follower));
        cluster.commit(1);
        REQUIRE(cluster.sites.all_reach(cluster.number));

        const auto leader = cluster.sites.leader_index();
        const auto lagging = (leader + 2) % 3;
        cluster.sites.kill(lagging);
        const auto first_missing = cluster.number + 1;
        commit_large(16);  // more than the leader keeps in memory
        steady.expect(cluster.sites.leads(leader));
        REQUIRE(corrupt(cluster.sites.at(leader).daemon.store(), large_block(first_missing), 200'000));
        REQUIRE(cluster.sites.start(lagging));
        REQUIRE(cluster.sites.all_reach(cluster.number));
        for (std::size_t i = 0; i < 3; ++i) REQUIRE(cluster.sites.at(i).daemon.process().running());
        steady.expect(cluster.sites.leads(leader));
        if (steady.disruptions().empty())  // another leader would have sent its own copy
            REQUIRE(cluster.sites.at(leader).daemon.process().output().find(
                        "an entry of the log cannot be read") != std::string::npos);
        cluster.commit(3);
        REQUIRE(cluster.sites.all_reach(cluster.number));
    });
}

TEST_CASE("a sole voter that cannot read its newest block leads only with storage.give-up-unreadable",
          "[cluster][disk][corrupt]") {
    const TempDir work{"sole-corrupt"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    CommitAccount account;
    for (const std::uint64_t number : {1U, 2U, 3U})
        REQUIRE(account.commit(*daemon.client(), large_block(1'000'000 + number)) == "");
    REQUIRE(eventually(time_limit, [&] { return ends_with_seal(daemon.store()); }));
    REQUIRE(daemon.stop() == 0);
    REQUIRE(corrupt(daemon.store(), large_block(1'000'003), 200'000));

    daemon.start();
    REQUIRE(daemon.serves());
    CHECK(daemon.process().line_with("event=log_damaged", time_limit).has_value());
    CHECK_FALSE(daemon.leads(2s));
    CHECK(daemon.stop() == 0);

    daemon.set("OP_CONDUCTOR_STORAGE_GIVE_UP_UNREADABLE", "true");
    daemon.start();
    REQUIRE(daemon.leads());
    CHECK(daemon.process().line_with("event=log_given_up", time_limit).has_value());
    CHECK(account.commit(*daemon.client(), large_block(1'000'004)) == "");
    CHECK(daemon.stop() == 0);

    daemon.set("OP_CONDUCTOR_STORAGE_GIVE_UP_UNREADABLE", "false");
    daemon.start();
    CHECK(daemon.leads());  // a snapshot now covers the unreadable entry
    CHECK(daemon.process().output().find("log_damaged") == std::string::npos);
}

TEST_CASE("a corrupt snapshot is repaired from the log at the start", "[cluster][disk][corrupt]") {
    const TempDir work{"snapshot-corrupt"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.set("OP_CONDUCTOR_RAFT_SNAPSHOT_INTERVAL", "20ms");
    daemon.set("OP_CONDUCTOR_RAFT_SNAPSHOT_THRESHOLD", "2");
    daemon.start();
    REQUIRE(daemon.leads());
    CommitAccount account;
    for (const std::uint64_t number : {1U, 2U, 3U, 4U, 5U}) {
        REQUIRE(account.commit(*daemon.client(), large_block(1'000'000 + number)) == "");
        std::this_thread::sleep_for(50ms);
    }
    REQUIRE(eventually(time_limit, [&] { return ends_with_seal(daemon.store()); }));
    REQUIRE(daemon.stop() == 0);
    std::uint64_t newest = 1'000'005;
    while (newest > 1'000'000 && !corrupt(daemon.store(), large_block(newest), 200'000, 1)) --newest;
    REQUIRE(newest > 1'000'000);

    for (int start = 0; start < 2; ++start) {
        daemon.start();
        REQUIRE(daemon.leads());
        CHECK(daemon.process().output().find("log_damaged") == std::string::npos);
        CHECK(daemon.stop() == 0);
    }
    CHECK(compare_log(daemon.store(), account) == "");
}

TEST_CASE("when all three disks hang for three seconds no member exits, and a leader returns",
          "[cluster][disk][S-68]") {
    FaultyDiskCluster cluster{with_product_timeouts(three_hosts("cluster-all-hang"))};
    for (std::size_t i = 0; i < 3; ++i) cluster.fault(i, "hang 3");
    const auto block = small_block(++cluster.number);
    (void)cluster.account.commit(*cluster.sites.at(cluster.leader).daemon.client(), block);
    cluster.commit(1);
    for (std::size_t i = 0; i < 3; ++i) CHECK(cluster.sites.at(i).daemon.process().running());
    cluster.commit(20);
    cluster.verify_logs();
}

TEST_CASE("after a stall of all three disks the chain goes on, although the disks stay slow",
          "[cluster][disk]") {
    FaultyDiskCluster cluster{with_product_timeouts(three_hosts("cluster-stall-then-slow"))};
    for (std::size_t i = 0; i < 3; ++i) cluster.fault(i, "hold");
    const auto block = small_block(++cluster.number);
    (void)cluster.account.commit(*cluster.sites.at(cluster.leader).daemon.client(), block);
    for (std::size_t i = 0; i < 3; ++i)
        REQUIRE(
            cluster.sites.at(i).daemon.process().line_with("event=storage_stalled", time_limit).has_value());
    for (std::size_t i = 0; i < 3; ++i) cluster.fault(i, "slow 150");
    cluster.commit(2);
    cluster.verify_logs();
}

TEST_CASE("when all three disks are slow blocks come slowly, and the leader stays", "[cluster][disk]") {
    run_steady(default_stall, [&](Steady& steady) {
        FaultyDiskCluster cluster{with_product_timeouts(three_hosts("cluster-all-slow"))};
        for (std::size_t i = 0; i < 3; ++i) cluster.fault(i, "slow 300");
        for (int i = 0; i < 15; ++i)
            commit_steadily(steady, cluster.sites, cluster.leader, cluster.account,
                            small_block(++cluster.number));
        steady.expect(cluster.sites.leads(cluster.leader));
        for (std::size_t i = 0; i < 3; ++i) cluster.heal(i);
        cluster.commit(5);
        steady.expect(cluster.sites.leader() == static_cast<int>(cluster.leader));
        cluster.verify_logs();
    });
}
