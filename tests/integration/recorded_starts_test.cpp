// Replays recorded starts of op-conductor, mostly failing ones, with the real daemon, and compares the results.

#include <signal.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <fstream>

#include "tests/integration/corpus.hpp"
#include "tests/integration/log_lines.hpp"
#include "tests/integration/recorded_hosts.hpp"
#include "tests/support/pattern.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using rpc::test::Line;

namespace {

namespace fs = std::filesystem;

/// The environment of the recordings: a node, a rollup configuration, a file in place of a directory, and an
/// occupied port.
class StartFixture {
public:
    StartFixture()
        : work_{"recorded-starts"},
          node_{{conductord_program().parent_path() / "simnode", work_.path(), "node-1", {}}} {
        node_.start();
        if (!node_.serves()) throw std::runtime_error("simnode does not serve");
        std::ofstream{work_.path() / "rollup.json"} << R"({"l2_chain_id":901})";
        std::ofstream{work_.path() / "bad.json"} << "{";
        std::ofstream{work_.path() / "file"} << "no directory";
    }

    /// Maps a recorded path or port to the one of this test. `number` gives each start its own directory.
    [[nodiscard]] std::string localized(const std::string& name, const std::string& value, int number) const {
        const auto port = pattern::matches(value, R"(127\.0\.0\.1:2[12]0([0-9][0-9]))");
        if (!port.empty())
            return port[0].group == "20" || port[0].group == "40" ? node_.el_url() : node_.cl_url();
        if (name.ends_with("_PORT") && taken_port(value)) return taken_.address().substr(10);
        if (name == "OP_CONDUCTOR_RPC_PORT" && value.starts_with('2')) return "0";
        if (value.starts_with("/data/s")) return (work_.path() / ("s" + std::to_string(number))).string();
        if (value.starts_with("/data/") || value.starts_with("/net/"))
            return (work_.path() / fs::path{value}.filename()).string();
        return value;
    }
    /// Replaces the paths and ports that differ from run to run.
    [[nodiscard]] std::string plain(std::string text) const {
        for (const auto& [own, recorded] : {std::pair{work_.path().string(), std::string{"/data"}},
                                            {node_.cl_url(), "CL"},
                                            {node_.el_url(), "EL"}})
            for (auto at = text.find(own); at != std::string::npos; at = text.find(own))
                text.replace(at, own.size(), recorded);
        return pattern::replaced(text, R"(127\.0\.0\.1:[0-9]{4,5})", "127.0.0.1:#");
    }
    [[nodiscard]] const fs::path& work() const { return work_.path(); }

private:
    static bool taken_port(const std::string& value) {
        return value == "21029" || value == "22049" || value == "21027" || value == "22047";
    }
    TempDir work_;
    SimnodeProcess node_;
    SilentPort taken_;
};

/// The result in the notation of tests/data/differences.md, and the first line of a usage error.
struct StartOutcome {
    std::string text;
    std::string usage;
};

std::string crit_text(std::string_view output) {
    for (const auto& line : log_lines(output))
        if (line.level == "crit" && line.message == "Application failed")
            return line.field("message").value_or("");
    return {};
}

std::string usage_line(const std::string& output) {
    return output.starts_with("Incorrect Usage: ") ? output.substr(0, output.find('\n')) : std::string{};
}

StartOutcome recorded_outcome(const StartFixture& fixture, const Line& line) {
    const auto code = std::to_string(line.number("exit"));
    const auto output = line.bytes("stdout");
    if (line.raw("had_to_be_stopped")->raw == "true") return {"runs, exit " + code, ""};
    return {"exit " + code + ": " + fixture.plain(crit_text(output)), usage_line(output)};
}

StartOutcome actual_outcome(const StartFixture& fixture, const Line& line, const std::string& compat,
                            int number) {
    std::map<std::string, std::string> environment{{"OP_CONDUCTOR_COMPAT", compat}};
    json::MemberCursor variables{*line.raw("env")};
    while (const auto variable = variables.next()) {
        const auto name = json::unescape(variable->key);
        environment[name] = fixture.localized(name, json::unescape(variable->value.raw), number);
    }
    // Another process may use the default port, so listen on a loopback address that is unique to this test.
    const auto port = environment.find("OP_CONDUCTOR_CONSENSUS_PORT");
    const auto address = environment.find("OP_CONDUCTOR_CONSENSUS_ADDR");
    if ((port == environment.end() || port->second.empty()) && address != environment.end() &&
        !address->second.empty())
        address->second =
            "127.8." + std::to_string(::getpid() / 250 % 250 + 1) + "." + std::to_string(::getpid() % 250 + 1);
    std::vector<std::string> words;
    json::ElementCursor items{*line.raw("args")};
    while (const auto item = items.next()) words.push_back(json::unescape(item->raw));

    DaemonProcess process{{conductord_program(), words, environment,
                           fixture.work() / ("out-" + std::to_string(number) + ".log")}};
    const bool runs = process.line_with("OpConductor started", time_limit).has_value();
    if (runs) process.signal(SIGTERM);
    const auto code = process.wait(10s);
    const auto output = process.output();
    const auto end = code ? "exit " + std::to_string(*code) : std::string{"no end"};
    return {runs ? "runs, " + end : end + ": " + fixture.plain(crit_text(output)), usage_line(output)};
}

/// Our message may add further problems, the name of the flag, or similar names.
bool covers(const StartOutcome& actual, const StartOutcome& expected) {
    const auto colon = expected.text.find(": ");
    const bool same = colon == std::string::npos
                          ? actual.text == expected.text
                          : actual.text.starts_with(expected.text.substr(0, colon + 2)) &&
                                actual.text.find(expected.text.substr(colon + 2)) != std::string::npos;
    return same && actual.usage == expected.usage;
}

}  // namespace

TEST_CASE("the recorded starts end as with op-conductor, except for the documented differences",
          "[corpus][starts]") {
    DivergenceTable divergences{"daemon: recorded starts that end differently"};
    StartFixture fixture;
    int compared = 0;
    for (const std::string flavour : {"okx", "base"}) {
        for (const auto& line : rpc::test::recorded_lines("config/bad-starts-" + flavour + ".jsonl.gz")) {
            const auto expected = recorded_outcome(fixture, line);
            for (std::size_t column = 0; column < 2; ++column) {
                const RecordedCase recorded{flavour, column == 0 ? "none" : "go", line.need("name")};
                const auto actual = actual_outcome(fixture, line, recorded.state, ++compared);
                INFO(flavour << "/" << recorded.name << ", compat=" << recorded.state);
                INFO("ours   " << actual.text << actual.usage << "\n theirs " << expected.text
                               << expected.usage);
                const auto wrong =
                    divergences.check_case(recorded, column, actual.text, !covers(actual, expected));
                CHECK(wrong == "");
            }
        }
    }
    CHECK(compared > 200);
    CHECK(divergences.unused() == std::vector<std::string>{});
}
