#include "core/config/help.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <map>
#include <sstream>

#include "core/config/options.hpp"
#include "tests/support/checkout.hpp"

using namespace conductor::config;

namespace {

constexpr std::size_t text_indent = 10;

std::string file(const std::string& name) {
    std::ifstream in{conductor::checkout::test_data() + "/config/" + name};
    std::ostringstream text;
    text << in.rdbuf();
    return text.str();
}

// Option → its lines, from `    --name` to the next line of blanks.
std::map<std::string, std::string> option_blocks(const std::string& help) {
    std::map<std::string, std::string> out;
    std::istringstream lines{help};
    std::string name;
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("    --")) name = line.substr(4, line.find(' ', 4) - 4);
        if (line.find_first_not_of(' ') == std::string::npos) name.clear();
        if (!name.empty()) out[name] += line + "\n";
    }
    return out;
}

// Replaces the text of each option by `...`, as in the recordings.
std::string without_texts(const std::string& help) {
    const auto mark = std::string(text_indent, ' ') + "...\n";
    std::string out;
    std::istringstream lines{help};
    for (std::string line; std::getline(lines, line);) {
        if (line.find_first_not_of(' ') != text_indent)
            out += line + "\n";
        else if (!out.ends_with(mark))
            out += mark;
    }
    return out;
}

}  // namespace

TEST_CASE("the help shows each op-conductor option with its name, default and variable in the same columns",
          "[config][help][recordings]") {
    const auto recorded = file(GENERATE("upstream-help.txt", "okx-help.txt", "base-help.txt"));
    const auto actual = option_blocks(without_texts(help_text("v", {})));
    std::size_t compared = 0;
    for (auto [name, block] : option_blocks(recorded)) {
        CAPTURE(name);
        REQUIRE(actual.contains(name));
        // Another default, see docs/divergence.md.
        if (name == "--rpc.http-body-limit-mb") block.replace(block.find("5) "), 3, "32)");
        CHECK(actual.at(name) == block);
        ++compared;
    }
    CHECK(compared > 60);
}

TEST_CASE("the help lists the networks, and wraps a text after 80 characters", "[config][help]") {
    const auto network_help = [](const std::vector<std::string>& networks) {
        return option_blocks(help_text("v", networks)).at("--network");
    };
    const auto new_line = "\n" + std::string(text_indent, ' ');
    const std::string long_name(77, 'a');
    CHECK(network_help({long_name, "b"}).ends_with("networks:" + new_line + long_name + ", b\n"));
    CHECK(network_help({long_name, "bc"}).ends_with(new_line + long_name + "," + new_line + "bc\n"));
}

TEST_CASE("the help has op-conductor's sections in the same order", "[config][help][recordings]") {
    const auto recorded = file("okx-help.txt");
    const auto actual = help_text("v", {});
    std::size_t at = 0;
    for (const std::string heading :
         {"NAME:\n   ", "\n\nUSAGE:\n   ", "\n\nVERSION:\n   ", "\n\nDESCRIPTION:\n   ",
          "\n\nCOMMANDS:\n   help, h  ", "\n\nGLOBAL OPTIONS:\n   \n    --",
          "\n\n   7. MISC\n\n   \n    --help, -h"}) {
        CAPTURE(heading);
        REQUIRE(recorded.find(heading) != std::string::npos);
        at = actual.find(heading, at);
        REQUIRE(at != std::string::npos);
    }
    CHECK(without_texts(actual).ends_with(recorded.substr(recorded.find("   7. MISC"))));
}

TEST_CASE("every option is in the help, with its variable and a text", "[config][help]") {
    const auto actual = option_blocks(help_text("v", {}));
    for (const auto& option : options()) {
        CAPTURE(option.name);
        const auto found = actual.find("--" + std::string{option.name});
        REQUIRE(found != actual.end());
        CHECK_FALSE(option.help.empty());
        const bool shown = found->second.find("($" + variable_of(option) + ")") != std::string::npos;
        CHECK(shown == option.has_variable);
    }
}

TEST_CASE("the version is one line", "[config][help]") {
    CHECK(version_text("1.2.3-abcdef12-20260601") == "conductord version 1.2.3-abcdef12-20260601\n");
}
