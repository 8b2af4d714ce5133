#include <sys/statvfs.h>

#include <filesystem>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

TomlEntry paths(const std::vector<std::string>& all) {
    return raw_list("paths", all);
}
TomlEntry inodes(std::int64_t count) {
    return raw("min_inodes", count);
}

struct Disk {
    PluginHostFixture world;
    std::unique_ptr<Instance> instance;
    explicit Disk(std::vector<TomlEntry> options)
        : instance{world.make("health-disk", "io.conductord.disk", std::move(options))} {
        REQUIRE(world.open(*instance));
    }
    ~Disk() { world.close(*instance); }
    Finding judge() { return world.judge(*instance); }
};

}  // namespace

TEST_CASE("a file system with room is healthy, one without is not", "[plugins][health-disk]") {
    Disk roomy{{paths({"/"}), raw("min_free", "1B")}};
    CHECK(roomy.judge().status == CheckStatus::healthy);
    CHECK(roomy.world.metrics->gauges.at("free_bytes//") ==
          Approx(static_cast<double>(std::filesystem::space("/").available)).epsilon(0.1));

    Disk full{{paths({"/"}), raw("min_free", "4000TiB")}};
    const auto finding = full.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::hard);
    CHECK(finding.reason == "disk.low");
    CHECK(finding.detail.find(" bytes left at /, want 4398046511104000") != std::string::npos);
}

TEST_CASE("below warn_free a disk is degraded", "[plugins][health-disk]") {
    Disk disk{{paths({"/"}), raw("min_free", "1B"), raw("warn_free", "4000TiB")}};
    const auto finding = disk.judge();
    CHECK(finding.status == CheckStatus::degraded);
    CHECK(finding.reason == "disk.warn");
}

TEST_CASE("below min_inodes a disk is unhealthy", "[plugins][health-disk]") {
    // Some file systems, such as Btrfs, count no inodes.
    std::string path;
    for (const auto* candidate : {"/dev/shm", "/"}) {
        struct ::statvfs volume{};
        if (::statvfs(candidate, &volume) == 0 && volume.f_files != 0) path = candidate;
    }
    if (path.empty()) {
        WARN("skipped: the file systems at / and /dev/shm count no inodes");
        return;
    }
    Disk disk{{paths({path}), raw("min_free", "1B"), inodes(INT64_MAX)}};
    CHECK(disk.judge().reason == "disk.inodes");
}

TEST_CASE("the worst path decides, and an unreadable path is unknown", "[plugins][health-disk]") {
    Disk lost{{paths({"/", "/nowhere/at/all"}), raw("min_free", "1B")}};
    auto finding = lost.judge();
    CHECK(finding.status == CheckStatus::unknown);
    CHECK(finding.detail == "/nowhere/at/all: No such file or directory");
    Disk worse{{paths({"/nowhere/at/all", "/"}), raw("min_free", "4000TiB")}};
    finding = worse.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.reason == "disk.low");
}
