#include <catch2/catch.hpp>
#include <filesystem>

#include "core/conductor/payload/transcode.hpp"
#include "tests/integration/conductord.hpp"
#include "tests/support/sites.hpp"
#include "tests/unit/payload/recipe.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

std::uintmax_t bytes_in(const std::filesystem::path& directory) {
    std::uintmax_t total = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator{directory}) {
        std::error_code gone;
        const auto size = entry.file_size(gone);
        if (!gone) total += size;
    }
    return total;
}

}  // namespace

TEST_CASE("the log stays within a small volume, with a warning and gauges", "[integration][volume]") {
    constexpr std::uintmax_t volume = 5U << 20U;
    // Mostly padding; several to a segment; larger than a segment.
    const std::size_t block_bytes = GENERATE(4'200U, 90'000U, 300'000U);
    const TempDir work{"conductord-volume"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.set("LD_PRELOAD", CONDUCTOR_SMALL_VOLUME_LIBRARY);
    daemon.set("ASAN_OPTIONS", "verify_asan_link_order=0");
    daemon.set("CONDUCTOR_VOLUME", daemon.store().string());
    daemon.set("CONDUCTOR_VOLUME_BYTES", std::to_string(volume));
    daemon.set("OP_CONDUCTOR_METRICS_ENABLED", "true");
    daemon.set("OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1");
    daemon.set("OP_CONDUCTOR_METRICS_PORT", "0");
    const auto json = payload::test::generated_json({.seed = 7, .version = 4, .size = block_bytes});
    const RecordedBlock block{"generated", true, {}, *payload::envelope_from_json(json)};

    std::uint64_t number = 0;
    for (int run = 0; run < 2; ++run) {
        daemon.start();
        REQUIRE(daemon.leads());
        CHECK_THAT(daemon.process().output(), Catch::Contains("event=volume_small"));
        const auto client = daemon.client();
        for (std::uintmax_t written = 0; written < volume; written += block_bytes + 4096) {
            const auto answer = client->post("/", "application/json", at_height(block, ++number).body);
            REQUIRE_THAT(answer.value().body, Catch::Contains(R"("result":null)"));
            REQUIRE(bytes_in(daemon.store()) < volume);
        }
        CHECK(metric_of(daemon, "op_conductor_storage_free_bytes").value() > 0);
        if (run > 0) CHECK(metric_of(daemon, "op_conductor_storage_log_bytes").value() > 1e6);
        REQUIRE(daemon.stop() == 0);
    }
}

TEST_CASE("a refused start removes the directories that it created, and no others", "[integration][volume]") {
    const TempDir work{"conductord-refused"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    const bool ran_before = GENERATE(false, true);
    if (ran_before) {
        daemon.start();
        REQUIRE(daemon.leads());
        REQUIRE(daemon.stop() == 0);
    }
    // Rejected when the Raft port is opened, after the store.
    daemon.set("OP_CONDUCTOR_CONSENSUS_ADVERTISED", "0.0.0.0:" + std::to_string(daemon.raft_port()));
    daemon.start();
    REQUIRE(daemon.process().wait(time_limit) == 1);
    CHECK_THAT(daemon.process().output(), Catch::Contains("failed to create raft consensus"));
    CHECK(std::filesystem::exists(daemon.store() / "vote") == ran_before);
    CHECK(std::filesystem::exists(work.path() / "data") == ran_before);
}
