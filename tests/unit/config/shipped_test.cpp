// Generates the parts of the example file, the man page and docs/options.md that list the
// options, from the option table and option-notes.txt. A test fails if its file differs. With
// CONDUCTOR_REWRITE=1 in the environment it rewrites the file instead.
#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>

#include "core/config/help.hpp"
#include "core/config/options.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"
#include "tests/support/checkout.hpp"
#include "tests/unit/config/support.hpp"

using namespace conductor::config;

namespace {

std::string path_of(const std::string& file) {
    return conductor::checkout::sources() + "/" + file;
}

std::string shipped(const std::string& file) {
    std::ifstream in{path_of(file)};
    return {std::istreambuf_iterator<char>{in}, {}};
}

std::string replace_between(std::string text, const std::string& begin_mark, const std::string& end_mark,
                            const std::string& new_text) {
    const auto begin = text.find(begin_mark);
    const auto end = text.find(end_mark);
    REQUIRE(begin != std::string::npos);
    REQUIRE(end != std::string::npos);
    return text.replace(begin + begin_mark.size(), end - begin - begin_mark.size(), new_text);
}

void check_file(const std::string& file, const std::string& expected) {
    const auto now = shipped(file);
    if (std::getenv("CONDUCTOR_REWRITE") != nullptr && now != expected)
        std::ofstream{path_of(file)} << expected;
    INFO(file << " is out of date; run this test with CONDUCTOR_REWRITE=1");
    CHECK(shipped(file) == expected);
}

/// Option name → note.
std::map<std::string, std::string, std::less<>> option_notes() {
    std::map<std::string, std::string, std::less<>> out;
    std::ifstream in{path_of("tests/unit/config/option-notes.txt")};
    for (std::string line; std::getline(in, line);)
        if (!line.starts_with('#')) out[line.substr(0, line.find(':'))] = line.substr(line.find(':') + 1);
    return out;
}

std::string type_name(const Option& option) {
    static const std::map<Type, std::string> names{{Type::text, "text"},
                                                   {Type::boolean, "true or false"},
                                                   {Type::integer, "number"},
                                                   {Type::count, "number"},
                                                   {Type::duration, "duration"},
                                                   {Type::duration_or_auto, "duration or auto"},
                                                   {Type::seconds, "seconds or duration"},
                                                   {Type::size, "size"},
                                                   {Type::list, "list"}};
    if (option.type == Type::choice) return conductor::text::join(conductor::text::split(option.choices, ' '));
    auto out = option.unit.empty() ? names.at(option.type) : std::string{option.unit};
    if (option.positive) out += " above 0";
    if (!option.least.empty()) out.append(", at least ").append(option.least);
    if (!option.most.empty()) out.append(", at most ").append(option.most);
    return out;
}

std::string description(const Option& option) {
    static const auto notes = option_notes();
    auto out = conductor::text::join(conductor::text::split(option.help, '\n'), " ");
    if (!out.ends_with('.')) out += '.';
    if (const auto note = notes.find(option.name); note != notes.end()) out += note->second;
    if (option.go_default) out += " Default under compat=go: " + std::string{*option.go_default} + ".";
    if (!option.no_effect.empty()) out += " No effect: " + std::string{option.no_effect} + ".";
    return out;
}

std::string help_of(const Option& option) {
    const bool obvious = option.type == Type::text || option.type == Type::boolean;
    return description(option) + (obvious ? "" : " Value: " + type_name(option) + ".") +
           (option.need == Need::required ? " Required." : "");
}

std::string toml_sample(const Option& option) {
    static const std::map<std::string_view, std::string> without_default{
        {"execution.rpc", "http://127.0.0.1:8545"},
        {"node.rpc", "http://127.0.0.1:9545"},
        {"healthcheck.interval", "1"},
        {"healthcheck.min-peer-count", "1"},
        {"healthcheck.unsafe-interval", "12"},
        {"pprof.type", "cpu"},
        {"raft.server.id", "seq-1"},
        {"raft.storage.dir", "/var/lib/conductord"}};
    auto sample = without_default.contains(option.name) ? without_default.at(option.name)
                                                        : std::string{option.default_value};
    if (option.type == Type::list)
        return sample.empty()
                   ? "[]"
                   : "[\"" + conductor::text::join(conductor::text::split(sample, ','), "\", \"") + "\"]";
    for (const auto bare : {Type::boolean, Type::integer, Type::count, Type::seconds})
        if (option.type == bare) return sample;
    return '"' + sample + '"';
}

/// The options by the TOML table that they belong to; "" is the top level.
std::map<std::string, std::vector<Option>> by_table() {
    std::map<std::string, std::vector<Option>> out;
    for (const auto& option : options()) {
        const auto key = option.in_file ? file_key_of(option) : std::string{option.name};
        out[key.find('.') == std::string::npos ? "" : key.substr(0, key.find('.'))].push_back(option);
    }
    return out;
}

std::string example_file() {
    std::string out = "\n";
    for (const auto& [table, members] : by_table()) {
        if (!table.empty()) out += "[" + table + "]\n";
        for (const auto& option : members) {
            if (!option.in_file || !option.alias_of.empty() || option.name == "peers.rpc") continue;
            const auto key = file_key_of(option);
            out += wrapped(help_of(option), "# ", 110) + "#" + key.substr(key.find('.') + 1) + " = " +
                   toml_sample(option) + "\n\n";
        }
    }
    return out;
}

std::string reference_row(const Option& option) {
    std::string default_value =
        "`" + conductor::text::join(conductor::text::split(option.default_value, ','), "`, `") + "`";
    if (option.default_value.empty() || !option.alias_of.empty()) default_value = "–";
    if (option.need == Need::required) default_value = "required";
    std::string names = "`--" + std::string{option.name} + "`";
    if (option.has_variable) names += "<br>`" + variable_of(option) + "`";
    std::string meaning;
    for (const char c : description(option)) meaning.append(c == '*' ? "\\" : "").push_back(c);
    if (!option.in_file)
        meaning += " Not a TOML key.";
    else if (file_key_of(option) != option.name)
        meaning += " TOML key: `" + file_key_of(option) + "`.";
    return "| " + names + " | " + type_name(option) + " | " + default_value + " | " + meaning + " |\n";
}

std::string reference_page() {
    std::string out;
    std::map<std::string_view, std::vector<std::string>> without_effect;  // by reason
    for (const auto& [table, members] : by_table()) {
        std::string rows;
        std::vector<std::string> forks;  // their rows would differ from the first only in the name
        for (const auto& option : members) {
            const auto flag = "`--" + std::string{option.name} + "`";
            if (!option.no_effect.empty())
                without_effect[option.no_effect].push_back(flag);
            else if (table == "override" && !rows.empty())
                forks.push_back(flag);
            else
                rows += reference_row(option);
        }
        if (rows.empty()) continue;
        out += "\n### " + (table.empty() ? "General" : table) + "\n\n";
        out += "| Flag and variable | Value | Default | Meaning |\n|---|---|---|---|\n" + rows;
        if (!forks.empty())
            out += "\nThe other forks have such an option too: " + conductor::text::join(forks) + ".\n";
    }
    out +=
        "\n### Without effect\n\nThese options of op-conductor are accepted, and so are their variables.\n\n";
    for (const auto& [reason, names] : without_effect)
        out += "- " + conductor::text::join(names) + ": " + std::string{reason} + ".\n";
    return out + "\n";
}

/// Escapes backslashes, hyphens, and a dot or quote at the start of a line.
std::string roff(const std::string& text) {
    std::string out;
    bool at_line_start = true;
    for (const char c : text) {
        if (at_line_start && (c == '.' || c == '\'')) out += "\\&";
        if (c == '\\')
            out += "\\e";
        else if (c == '-')
            out += "\\-";
        else
            out += c;
        at_line_start = c == '\n';
    }
    return out;
}

std::string man_page_options() {
    std::string out;
    for (const auto& option : options()) {
        out += ".TP\n\\fB\\-\\-" + roff(std::string{option.name}) + "\\fR" +
               (option.type == Type::boolean ? "" : " \\fIvalue\\fR") + "\n";
        out += roff(wrapped(help_of(option), "", 100));
        if (option.need != Need::required && !option.default_value.empty())
            out += ".br\nDefault: \\fB" + roff(std::string{option.default_value}) + "\\fR.\n";
        if (const auto variable = variable_of(option); !variable.empty())
            out += ".br\nVariable: \\fB" + variable + "\\fR.\n";
    }
    return out;
}

}  // namespace

TEST_CASE("the packaged files fit on two screens, set nothing, and point to all options",
          "[config][packaging]") {
    const std::string file = GENERATE("conductord.env", "conductord.toml");
    const auto text = shipped("packaging/etc/" + file);
    CAPTURE(file);
    CHECK(std::count(text.begin(), text.end(), '\n') <= 48);
    CHECK(text.find("# All options: ") != std::string::npos);
    for (const auto line : conductor::text::split(text, '\n')) CHECK((line.empty() || line.starts_with('#')));
}

TEST_CASE("the manual page of the daemon has every flag", "[config][packaging]") {
    const auto page = shipped("packaging/man/conductord.8");
    check_file("packaging/man/conductord.8",
               replace_between(page, ".\\\" options begin\n", ".\\\" options end\n", man_page_options()));
}

TEST_CASE("the example file and the reference page list every option", "[config][packaging]") {
    const std::string example = "config/conductord.example.toml";
    check_file(example, replace_between(shipped(example), "# ---- Options\n", "# ---- Tables", example_file()));
    const std::string page = "docs/options.md";
    check_file(page, replace_between(shipped(page), "<!-- options begin -->\n", "<!-- options end -->",
                                     reference_page()));
    for (const auto& note : option_notes()) {
        CAPTURE(note.first);
        CHECK(find_option(note.first) != nullptr);
    }
}

TEST_CASE("the first block of the env template starts a reachable member that is not paused",
          "[config][packaging]") {
    const auto file = shipped("packaging/etc/conductord.env");
    test::Start start;
    for (const auto line : conductor::text::split(file, '\n'))
        if (line.starts_with("#OP_")) start.deps.environment.merge(parse_environment_file(line.substr(1)));
    const auto values = start.settings().values;
    CHECK_FALSE(values.flag("paused"));
    CHECK_FALSE(values.flag("raft.bootstrap"));
    CHECK(values.text("rpc.addr") == "0.0.0.0");
    CHECK(values.given("consensus.advertised"));
}

TEST_CASE("the unit allows setpriority and /proc/stat", "[config][packaging]") {
    const auto unit = shipped("packaging/systemd/conductord.service");
    CHECK(unit.substr(unit.rfind("\nSystemCallFilter=")).starts_with("\nSystemCallFilter=setpriority\n"));
    CHECK(unit.find("\nProcSubset=") == std::string::npos);
}
