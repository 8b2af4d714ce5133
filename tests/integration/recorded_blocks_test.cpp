// The recorded blocks of real chains as one chain, through a SIGKILL under load.
#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <csignal>
#include <thread>

#include "tests/integration/conductord.hpp"
#include "tests/support/patient.hpp"
#include "tests/support/simnode_process.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

RecordedBlock recorded_at(std::uint64_t number) {
    return at_height(blocks()[number % blocks().size()], number);
}

/// A block of the same number and parent with another hash.
RecordedBlock sibling_of(const RecordedBlock& block) {
    constexpr std::size_t hash_at = 504;
    std::vector<std::uint8_t> ssz{block.envelope.ssz.span().begin(), block.envelope.ssz.span().end()};
    ssz.at(hash_at) ^= 0xff;
    RecordedBlock sibling = block;
    sibling.json = false;
    sibling.body.assign(ssz.begin(), ssz.end());
    sibling.envelope = *payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
    return sibling;
}

/// Commits blocks after `number` until another thread has killed the daemon. Returns the newest acknowledged
/// number.
std::uint64_t commit_until_killed(ConductorDaemon& daemon, CommitAccount& account, std::uint64_t number) {
    const auto enough = number + 200;
    std::atomic<std::uint64_t> newest{number};
    std::thread killer{[&] {
        (void)eventually(std::chrono::seconds{10}, [&] { return newest.load() >= enough; });
        daemon.process().signal(SIGKILL);
    }};
    const auto client = daemon.client();
    std::string error;
    while ((error = account.commit(*client, recorded_at(newest.load() + 1))).empty()) ++newest;
    killer.join();
    REQUIRE(error == "no answer");
    REQUIRE(daemon.process().wait(time_limit) == 128 + SIGKILL);
    return newest.load();
}

}  // namespace

TEST_CASE("recorded blocks are acknowledged as JSON and as SSZ, and survive a SIGKILL byte for byte",
          "[integration][durability]") {
    const TempDir work{"conductord-recorded"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", patient_timeouts(), {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    CommitAccount account;
    std::uint64_t number = 800'000;  // the recordings are from several chains
    REQUIRE(std::ranges::any_of(blocks(), [](const auto& block) { return block.json; }));
    REQUIRE(std::ranges::any_of(blocks(), [](const auto& block) { return !block.json; }));
    for (const auto& block : blocks()) {
        INFO(block.name);
        REQUIRE(account.commit(*daemon.client(), at_height(block, ++number)) == "");
    }

    // The largest block was recorded as SSZ. As JSON it has 4 MB.
    auto largest =
        *std::ranges::max_element(blocks(), {}, [](const auto& block) { return block.envelope.ssz.size(); });
    largest.json = true;
    REQUIRE(account.commit(*daemon.client(), at_height(largest, ++number)) == "");

    REQUIRE(account.commit(*daemon.client(), recorded_at(++number)) == "");
    const auto newest = commit_until_killed(daemon, account, number);
    daemon.set("OP_CONDUCTOR_COMMIT_ON_SIBLING", "refuse");
    daemon.start();
    REQUIRE(daemon.leads());
    // The refusal shows that the daemon has recovered the newest acknowledged block.
    CHECK_THAT(account.commit(*daemon.client(), sibling_of(recorded_at(newest))),
               Catch::Contains("conflicting payload at head"));
    for (number = newest + 1; number < newest + 20; ++number)
        REQUIRE(account.commit(*daemon.client(), recorded_at(number)) == "");
    CHECK(daemon.stop() == 0);
    CHECK(compare_log(daemon.store(), account) == "");
}
