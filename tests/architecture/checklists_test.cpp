// wire_checks.txt and scenarios.txt in this folder list promises by number. Each number is the tag of a test.
#include <catch2/catch.hpp>
#include <set>

#include "tests/architecture/source_tree.hpp"
#include "tests/support/pattern.hpp"

namespace {

using conductor::architecture::SourceFile;

std::set<std::string> numbers_in(const std::vector<SourceFile>& files, const std::string& pattern) {
    std::set<std::string> numbers;
    for (const auto& file : files)
        for (const auto& line : file.lines)
            for (const auto& match : conductor::pattern::matches(line, pattern)) numbers.insert(match.group);
    return numbers;
}

void compare(const std::string& page, const std::string& letter) {
    const auto listed =
        numbers_in(conductor::architecture::files_under({"tests/architecture/" + page}, {".txt"}),
                   "^- (" + letter + "-\\d+) \\w");
    const auto tested = numbers_in(conductor::architecture::files_under({"tests"}, {".cpp", ".py"}),
                                   "\\[(" + letter + "-\\d+)\\]");
    CHECK(listed.size() > 60);
    CHECK(listed == tested);
}

}  // namespace

TEST_CASE("every check of the Raft protocol has a test with its number, and the reverse", "[architecture]") {
    compare("wire_checks.txt", "C");
}

TEST_CASE("every scenario has a test with its number, and the reverse", "[architecture]") {
    compare("scenarios.txt", "S");
}
