// The traps of docs/design/cpp-traps.md that a text search can find.
#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/architecture/source_tree.hpp"
#include "tests/support/pattern.hpp"

using namespace conductor::architecture;

namespace {

std::vector<std::string> lines_matching(const std::vector<SourceFile>& files, const std::string& pattern) {
    std::vector<std::string> found;
    for (const auto& file : files)
        for (std::size_t i = 0; i < file.lines.size(); ++i)
            if (conductor::pattern::has_match(file.lines[i], pattern))
                found.push_back(file.path + ":" + std::to_string(i + 1) + ": " + file.lines[i]);
    return found;
}

}  // namespace

TEST_CASE("at most eight translation units include Beast", "[architecture]") {
    std::vector<std::string> units;
    for (const auto& file : sources_under({"core", "plugins", "tests"}))
        if (std::ranges::any_of(file.lines,
                                [](const auto& line) { return included_by(line).starts_with("boost/beast"); }))
            units.push_back(file.path);
    CAPTURE(units);
    CHECK(units.size() <= 8);
    // In a header it would spread to every unit that includes the header.
    CHECK(std::ranges::none_of(units, [](const auto& path) { return path.ends_with(".hpp"); }));
}

TEST_CASE("a file that includes RapidJSON also includes JsonBuffer", "[architecture]") {
    for (const auto& file : sources_under({"core", "plugins"})) {
        const auto has = [&](const std::string& start) {
            return std::ranges::any_of(file.lines,
                                       [&](const auto& line) { return included_by(line).starts_with(start); });
        };
        if (!has("rapidjson/")) continue;
        INFO(file.path);
        CHECK(has("core/lib/base/json_buffer.hpp"));
    }
}

TEST_CASE("no task is spawned without an owner", "[architecture]") {
    const auto found = lines_matching(sources_under({"core", "plugins"}), R"(asio::detached|[^_]detached\))");
    CAPTURE(found);
    CHECK(found.empty());
}

TEST_CASE("no iterator is taken from the copy that error() returns", "[architecture]") {
    const auto found =
        lines_matching(sources_under({"core", "plugins"}), R"(error\(\)[.a-z_]*\.(begin|end)\()");
    CAPTURE(found);
    CHECK(found.empty());
}

TEST_CASE("no two iterators come from two calls of error()", "[architecture]") {
    // boost::system::result gives a copy of its error each time.
    const auto found =
        lines_matching(sources_under({"core", "plugins", "tests"}), R"(error\(\)\.(begin|data)\()");
    CAPTURE(found);
    CHECK(found.empty());
}

TEST_CASE("assert() is not used: it is off in release", "[architecture]") {
    const auto found = lines_matching(sources_under({"core", "plugins"}), R"((^|[^_\w])assert\(|<cassert>)");
    CAPTURE(found);
    CHECK(found.empty());
}

TEST_CASE("no source file is longer than 700 lines", "[architecture]") {
    for (const auto& file : sources_under({"core", "plugins", "sdk", "tests"})) {
        INFO(file.path);
        CHECK(file.lines.size() <= 700);
    }
}

TEST_CASE("every header opens with a paragraph and is included once", "[architecture]") {
    for (const auto& file : sources_under({"core"})) {
        if (!file.path.ends_with(".hpp")) continue;
        INFO(file.path);
        REQUIRE_FALSE(file.lines.empty());
        CHECK(file.lines.front().starts_with("// "));
        CHECK(std::ranges::count(file.lines, "#pragma once") == 1);
    }
}

TEST_CASE("only sentences.cpp searches a sentence for the diagnosis and the commands", "[architecture]") {
    auto files = sources_under({"core/conductor/report", "core/tools/cluster_view",
                                "core/tools/conductorctl/change", "core/tools/conductorctl/cluster",
                                "core/tools/conductorctl/doctor", "core/tools/conductorctl/show"});
    std::erase_if(files, [](const SourceFile& file) { return file.path.ends_with("/sentences.cpp"); });
    // A search for words with a space, a comparison with such words, and any search within a text other than
    // for a character or for a URL's scheme.
    for (const auto* pattern :
         {R"((find|starts_with|ends_with|contains)\([^)]*"[^")]* [^")]*"\))", R"([!=]= "[^"]* [^"]*")",
          R"(\.r?find\(("[^:]|[a-z][a-z_])[^)]*\) [!=]= [a-z_:.]*npos)"}) {
        const auto found = lines_matching(files, pattern);
        CAPTURE(found);
        CHECK(found.empty());
    }
}
