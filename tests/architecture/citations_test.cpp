// Comments and pages cite only pages of this tree. A reader must be able to look up every page, heading and
// number that a sentence names.
#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <map>
#include <set>

#include "tests/architecture/source_tree.hpp"
#include "tests/support/checkout.hpp"
#include "tests/support/pattern.hpp"

using namespace conductor::architecture;
using conductor::pattern::matches;
using conductor::pattern::replaced;

namespace {

// Not checked: recorded data, the frozen ABI headers, and the patterns in this file.
bool is_foreign(const std::string& path) {
    return path.starts_with("tests/data/") || path.starts_with("sdk/abi/") ||
           path == "tests/architecture/citations_test.cpp";
}

std::vector<SourceFile> all_texts() {
    auto files =
        files_under({"core", "plugins", "sdk", "docs", "tests", "README.md", "CONTRIBUTING.md", "RELEASING.md"},
                    {".cpp", ".hpp", ".h", ".c", ".md", ".txt"});
    std::erase_if(files, [](const SourceFile& file) { return is_foreign(file.path); });
    return files;
}

bool is_code(const std::string& path) {
    return !path.ends_with(".md") && !path.ends_with(".txt");
}

// The comment of a line of code; the words of any other line, without `quoted` names.
std::string prose_of(const SourceFile& file, const std::string& line) {
    if (!is_code(file.path)) return replaced(line, "`[^`]*`", "");
    const auto start = line.find("//");
    if (start == std::string::npos || (start > 0 && line[start - 1] != ' ')) return {};
    return line.substr(start + 2);
}

std::set<std::string> listed_numbers() {
    std::set<std::string> numbers;
    for (const auto& page : files_under({"tests/architecture"}, {".txt"}))
        for (const auto& line : page.lines)
            for (const auto& match : matches(line, "^- ([CS]-\\d+) ")) numbers.insert(match.group);
    return numbers;
}

// The citations of this line that have no target.
std::vector<std::string> lost_citations(const SourceFile& file, const std::string& line,
                                        const std::set<std::string>& listed) {
    std::vector<std::string> found;
    const auto add = [&](const std::string& text, const std::string& pattern) {
        for (const auto& match : matches(text, pattern)) found.push_back(match.text);
    };
    if (is_code(file.path)) add(line, R"(\[(?:[a-z-]*\d+(?:\.\d+)+|[PI]-\d+)\])");  // tags of tests

    const auto prose = prose_of(file, line);
    if (prose.find_first_of("0123456789") == std::string::npos && prose.find(".md") == std::string::npos)
        return found;
    add(prose, R"(raft-wire|plugin-abi §?\d|\b(?:conductor|payload|reliability|style)(?:\.md| §?\d+\.\d))");
    add(prose, "§");
    add(prose, R"((?:^|[^\w.])\d\.\d+\.\d+(?![\d.]*[-/:\w]))");
    for (const auto& code : matches(prose, R"(\b([PICS]-\d+)\b)")) {
        const bool may_name = file.path.starts_with("tests/") && listed.contains(code.group);
        if (!may_name && code.group != "P-256") found.push_back(code.group);
    }
    return found;
}

// "Leader lease" is the anchor leader-lease.
std::string anchor_of(const std::string& heading) {
    std::string anchor;
    for (const char c : heading) {
        if (c == ' ' || c == '-') anchor += '-';
        if (std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_')
            anchor += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    return anchor;
}

struct Pages {
    std::map<std::string, std::set<std::string>> anchors;

    Pages() {
        for (const auto& page : files_under({"config", "core", "plugins", "sdk", "docs", "tests", "README.md",
                                             "CONTRIBUTING.md", "RELEASING.md", "CHANGELOG.md"},
                                            {".md"})) {
            auto& known = anchors[page.path];
            bool in_code = false;
            for (const auto& line : page.lines) {
                if (line.starts_with("```")) in_code = !in_code;
                const auto heading = matches(line, "^#+ (.*)$");
                if (!in_code && !heading.empty()) known.insert(anchor_of(heading.front().group));
                // A renamed heading keeps its old anchor, because users and released programs link to it.
            }
        }
    }
    [[nodiscard]] bool has(const std::string& page, const std::string& anchor) const {
        const auto found = anchors.find(page);
        return found != anchors.end() && (anchor.empty() || found->second.contains(anchor));
    }
};

std::string joined(const SourceFile& file) {
    std::string text;
    bool in_code = false;
    for (const auto& line : file.lines) {
        if (line.starts_with("```")) in_code = !in_code;
        if (in_code) continue;
        auto part = is_code(file.path) ? prose_of(file, line) : line;
        if (is_code(file.path) && part.starts_with('/')) part.erase(0, 1);
        text += part + ' ';
    }
    return replaced(text, " +", " ");
}

std::string without_code(const std::string& text) {
    return replaced(text, "`[^`]*`", "");
}

}  // namespace

TEST_CASE("no comment or page cites a number that this tree does not explain", "[architecture][citations]") {
    const auto listed = listed_numbers();
    std::vector<std::string> lost;
    for (const auto& file : all_texts()) {
        bool example = false;  // between ``` of a page
        for (std::size_t i = 0; i < file.lines.size(); ++i) {
            if (!matches(file.lines[i], "^ *```").empty()) example = !example;
            if (example) continue;
            for (const auto& citation : lost_citations(file, file.lines[i], listed))
                lost.push_back(file.path + ":" + std::to_string(i + 1) + ": " + citation);
        }
    }
    CAPTURE(lost);
    CHECK(lost.empty());
}

TEST_CASE("every page and heading of docs that a comment or page names exists", "[architecture][citations]") {
    const Pages pages;
    std::vector<std::string> missing;
    std::size_t seen = 0;
    for (const auto& file : all_texts())
        for (const auto& named : matches(joined(file), R"(docs/[\w/-]+\.md(?:#[\w-]+|`?, "[^"]+")?)")) {
            ++seen;
            const auto end = named.text.find(".md") + 3;
            auto heading = named.text.substr(end);
            std::erase(heading, '`');
            const auto anchor = heading.starts_with('#') ? heading.substr(1)
                                : heading.empty()        ? std::string{}
                                                         : anchor_of(heading.substr(3, heading.size() - 4));
            if (!pages.has(named.text.substr(0, end), anchor)) missing.push_back(file.path + ": " + named.text);
        }
    CAPTURE(missing);
    CHECK(missing.empty());
    CHECK(seen > 20);
}

TEST_CASE("every link between pages leads to a page and a heading", "[architecture][citations]") {
    namespace fs = std::filesystem;
    const Pages pages;
    const fs::path root{conductor::checkout::sources()};
    std::vector<std::string> broken;
    for (const auto& file : all_texts()) {
        if (!file.path.ends_with(".md")) continue;
        for (const auto& link : matches(without_code(joined(file)), R"(\]\(([^)]+)\))")) {
            if (link.group.starts_with("http")) continue;
            const auto hash = std::min(link.group.find('#'), link.group.size());
            const auto target = link.group.substr(0, hash);
            const auto anchor = hash < link.group.size() ? link.group.substr(hash + 1) : std::string{};
            const auto path =
                target.empty()
                    ? file.path
                    : (fs::path{file.path}.parent_path() / target).lexically_normal().generic_string();
            const bool found = path.ends_with(".md") ? pages.has(path, anchor) : fs::exists(root / path);
            if (!found) broken.push_back(file.path + ": " + link.group);
        }
    }
    CAPTURE(broken);
    CHECK(broken.empty());
}

TEST_CASE("every source file that a page names exists", "[architecture][citations]") {
    namespace fs = std::filesystem;
    const fs::path root{conductor::checkout::sources()};
    std::vector<std::string> missing;
    for (const auto& file : files_under({"docs", "README.md", "CONTRIBUTING.md", "RELEASING.md"}, {".md"}))
        for (const auto& line : file.lines) {
            if (line.starts_with("| `core/")) continue;  // the table of modules; modules_test.cpp reads it
            for (const auto& named : matches(line, "`((?:core|plugins|sdk|tests)/[\\w./-]+)`")) {
                const auto& path = named.group;
                const bool found =
                    std::ranges::any_of(std::vector<std::string>{"", ".hpp", ".cpp"},
                                        [&](const auto& ending) { return fs::exists(root / (path + ending)); });
                if (!found) missing.push_back(file.path + ": " + path);
            }
        }
    CAPTURE(missing);
    CHECK(missing.empty());
}
