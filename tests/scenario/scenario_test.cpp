// Runs every script in this folder, and provokes each error of the script player once.
#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "script.hpp"
#include "tests/support/checkout.hpp"

using namespace conductor;

namespace {

std::vector<std::filesystem::path> scripts() {
    std::vector<std::filesystem::path> found;
    for (const auto& file : std::filesystem::directory_iterator{checkout::sources() + "/tests/scenario"})
        if (file.path().extension() == ".txt" && file.path().stem() != "CMakeLists")
            found.push_back(file.path());
    std::ranges::sort(found);
    return found;
}

std::string outcome(const std::string& script) {
    std::istringstream text{script};
    return scenario::play("script.txt", text).value_or("all well");
}

}  // namespace

TEST_CASE("every scenario passes", "[scenario]") {
    const auto all = scripts();
    CHECK(all.size() >= 20);
    for (const auto& path : all) {
        const auto name = "tests/scenario/" + path.filename().string();
        DYNAMIC_SECTION(name) {
            std::ifstream file{path};
            const auto failure = scenario::play(name, file);
            INFO(failure.value_or(""));
            CHECK_FALSE(failure.has_value());
        }
    }
}

TEST_CASE("every scenario begins with a comment that links to its rule", "[scenario]") {
    for (const auto& path : scripts()) {
        INFO(path.filename().string());
        std::ifstream file{path};
        std::string comment;
        for (std::string line; std::getline(file, line) && line.starts_with("# ");) comment += line;
        CHECK(comment.find("docs/") != std::string::npos);
    }
}

TEST_CASE("an invalid or failing step is reported with file and line", "[scenario]") {
    using Catch::Matchers::StartsWith;
    CHECK(outcome("cluster of 3\nelect a\n\nexpect a leads\n") == "all well");
    CHECK_THAT(outcome("cluster of 3\nelect a\nexpect b leads\n"), StartsWith("script.txt:3: "));
    CHECK_THAT(outcome("cluster of 3\nelect a\nexpect no member leads for 1 s\n"),
               StartsWith("script.txt:3: expect no member leads for 1 s: it is not so for that long"));
    CHECK_THAT(outcome("cluster of 3\nelect a\nexpect b leads within 1 s\n"),
               StartsWith("script.txt:3: expect b leads within 1 s: it is not so"));
    CHECK_THAT(outcome("cluster of 3\n\na dances\n"), StartsWith("script.txt:3: a dances: no such step"));
    CHECK_THAT(outcome("expect a dances\n"), StartsWith("script.txt:1: expect a dances: no such expectation"));
    CHECK_THAT(outcome("cluster of 3\nelect d\n"), StartsWith("script.txt:2: elect d: there is no member d"));
    CHECK_THAT(outcome("cluster of 0\n"), StartsWith("script.txt:1: cluster of 0: 1 to 9 members"));
    CHECK_THAT(outcome("elect a\ncluster of 3\n"), StartsWith("script.txt:2: cluster of 3: no such step"));
    CHECK_THAT(outcome("a stops\nexpect a holds its vote\n"), StartsWith("script.txt:2: "));
    CHECK_THAT(outcome("a stops\na stops\n"), StartsWith("script.txt:2: a stops: it is down"));
    CHECK_THAT(outcome("elect a\na proposes X beside Y\n"), StartsWith("script.txt:2: "));
    CHECK_THAT(outcome("a proposes X on Y\n"),
               StartsWith("script.txt:1: a proposes X on Y: there is no block Y"));
    CHECK_THAT(outcome("expect a produces\n"),
               StartsWith("script.txt:1: expect a produces: there are no control"));
    CHECK_THAT(outcome("a does not start\n"), StartsWith("script.txt:1: a does not start: it is up"));
    CHECK_THAT(outcome("a stops\na does not start\n"), StartsWith("script.txt:2: a does not start: it starts"));
    CHECK_THAT(outcome("the first vote slot of a is corrupted\n"), StartsWith("script.txt:1: the first"));
    CHECK_THAT(outcome("a stops\nthe first vote slot of a is corrupted\n"),
               StartsWith("script.txt:2: the first"));
    CHECK_THAT(outcome("isolate a\nisolate b\nelect a\n"),
               StartsWith("script.txt:3: elect a: no leader is elected"));
}

TEST_CASE("a script that loses a majority of disks fails with file and line", "[scenario]") {
    // With two empty disks of three, either a rule is violated or no leader is elected.
    const auto report = outcome(
        "cluster of 3\nelect a\na commits 3 blocks\na stops\nb starts empty\nc starts empty\n"
        "expect one member leads within 20 s\n");
    CHECK(report.find("script.txt:7: ") == 0);
}
