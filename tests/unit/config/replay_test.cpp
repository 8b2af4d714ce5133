// Replays the starts recorded from op-conductor (a fork of v1.19, and Base's fork) against load().
#include <zlib.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <set>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_scan.hpp"
#include "tests/support/checkout.hpp"
#include "tests/unit/config/support.hpp"

using namespace conductor;
using namespace conductor::config;

namespace {

struct RecordedStart {
    std::string name;
    std::string flavour;
    std::vector<std::string> words;
    Environment environment;
    int exit{0};
    bool kept_running{false};  // it started, and had to be stopped
    std::string out;
};

std::string unzipped(const std::string& path) {
    std::string text;
    auto* in = gzopen(path.c_str(), "rb");
    REQUIRE(in != nullptr);
    char part[4096];
    for (int got = gzread(in, part, sizeof part); got > 0; got = gzread(in, part, sizeof part))
        text.append(part, static_cast<std::size_t>(got));
    gzclose(in);
    return text;
}

RecordedStart parse(std::string_view line) {
    RecordedStart out;
    const auto object = json::first_value(line);
    REQUIRE(object.has_value());
    json::MemberCursor members{*object};
    while (const auto member = members.next()) {
        const auto key = json::unescape(member->key);
        if (key == "name") out.name = json::unescape(member->value.raw);
        if (key == "flavour") out.flavour = json::unescape(member->value.raw);
        if (key == "stdout") out.out = json::unescape(member->value.raw);
        if (key == "exit") out.exit = std::stoi(std::string{member->value.raw});
        if (key == "had_to_be_stopped") out.kept_running = member->value.raw == "true";
        if (key == "args") {
            json::ElementCursor items{member->value};
            while (const auto item = items.next()) out.words.push_back(json::unescape(item->raw));
        }
        if (key == "env") {
            json::MemberCursor items{member->value};
            while (const auto item = items.next())
                out.environment.emplace(json::unescape(item->key), json::unescape(item->value.raw));
        }
    }
    return out;
}

std::vector<RecordedStart> recordings() {
    std::vector<RecordedStart> out;
    for (const std::string flavour : {"okx", "base"}) {
        const auto text =
            unzipped(conductor::checkout::test_data() + "/config/bad-starts-" + flavour + ".jsonl.gz");
        for (std::size_t at = 0; at < text.size();) {
            const auto end = std::min(text.find('\n', at), text.size());
            out.push_back(parse(std::string_view{text}.substr(at, end - at)));
            at = end + 1;
        }
    }
    return out;
}

// The unquoted `message` field of the recorded CRIT line.
std::string crit_message(const std::string& out) {
    const std::string mark = R"(lvl=crit msg="Application failed" message=")";
    auto at = out.find(mark);
    if (at == std::string::npos) return {};
    std::string text;
    for (at += mark.size(); out.at(at) != '"'; ++at) {
        if (out[at] == '\\') ++at;
        text += out.at(at);
    }
    return text;
}

// Starts that fail after the configuration is loaded. load() must accept them.
const std::map<std::string, std::string> fails_later{
    {"node URL of another program", "the node is asked for its state"},
    {"consensus wildcard without advertised", "the raft listener is opened"},
    {"advertised unresolvable", "the raft listener is opened"},
    {"consensus port taken", "the raft listener is opened"},
    {"rpc port taken", "the RPC listener is opened"},
    {"metrics port taken", "the metrics listener is opened"},
    {"storage dir is a file", "the store is opened"},
    {"websocket URL refused, left alone", "the builder's stream is dialled"},
};

struct Divergence {
    bool restored_by_compat{false};
};

// The rows of tests/data/differences.md, section config.
std::map<std::string, Divergence> divergences() {
    std::map<std::string, Divergence> out;
    std::ifstream in{conductor::checkout::test_data() + "/differences.md"};
    bool in_section = false;
    for (std::string line; std::getline(in, line);) {
        if (line.starts_with("## ")) in_section = line == "## config";
        if (!in_section || !line.starts_with("| `")) continue;
        const auto name = line.substr(3, line.find('`', 3) - 3);
        out[name].restored_by_compat = line.find("| `as recorded` |") != std::string::npos;
    }
    return out;
}

test::Start as_recorded(const RecordedStart& recorded) {
    test::Start start;
    start.deps.environment = recorded.environment;
    start.words(recorded.words);
    start.file("/net/rollup.json", R"({"l2_chain_id":901})");
    if (recorded.name == "rollup config bad")
        start.file(recorded.environment.at("OP_CONDUCTOR_ROLLUP_CONFIG"), "{");
    start.deps.profile = [](const std::string& network) -> Result<ProfileContent, ErrorText> {
        if (network == "op-sepolia") return ProfileContent{};
        return ErrorText{"did you mean \"op-sepolia\"?"};
    };
    start.deps.unknown_network = [](const std::string&) { return true; };
    return start;
}

// How the result differs from the recording; empty if it does not.
std::string difference(const RecordedStart& recorded, test::Start start) {
    const auto loaded = start.load();
    const auto* exit = std::get_if<Exit>(&loaded.outcome);
    if (recorded.kept_running || fails_later.contains(recorded.name))
        return exit == nullptr
                   ? ""
                   : "conductord refuses: " + (exit->crit ? exit->crit->fields.at(0).second : exit->output);
    if (exit == nullptr) return "conductord starts";
    if (exit->code != recorded.exit) return "conductord exits with " + std::to_string(exit->code);
    if (!exit->crit || exit->crit->message != "Application failed") return "conductord has no CRIT line";
    const auto& actual = exit->crit->fields.at(0).second;
    if (actual.find(crit_message(recorded.out)) == std::string::npos) return "conductord logs: " + actual;
    if (recorded.out.starts_with("Incorrect Usage: ")) {
        const auto first = recorded.out.substr(0, recorded.out.find('\n'));
        if (exit->output.substr(0, exit->output.find('\n')) != first)
            return "conductord prints: " + exit->output;
        if (exit->output.find("\n\nNAME:\n") == std::string::npos) return "conductord prints no help";
    } else if (!exit->output.empty()) {
        return "conductord prints: " + exit->output;
    }
    return {};
}

}  // namespace

TEST_CASE("recorded starts end as op-conductor's did", "[config][recordings]") {
    const auto known = divergences();
    std::set<std::string> used;
    std::size_t compared = 0;
    for (const auto& recorded : recordings()) {
        CAPTURE(recorded.flavour, recorded.name);
        const auto differs = difference(recorded, as_recorded(recorded));
        const auto full_name = recorded.flavour + "/" + recorded.name;
        const auto key = known.contains(full_name) ? full_name : recorded.name;
        ++compared;
        if (!known.contains(key)) {
            CHECK(differs == "");
            continue;
        }
        used.insert(key);
        CHECK(differs != "");  // or the line in tests/data/differences.md is stale
        if (known.at(key).restored_by_compat) {
            auto start = as_recorded(recorded);
            start.variable("COMPAT", "go");
            CHECK(difference(recorded, start) == "");
        }
    }
    CHECK(compared > 100);
    for (const auto& [name, divergence] : known) {
        CAPTURE(name);
        CHECK(used.contains(name));
    }
}

TEST_CASE("a refusal is logged with the configured format and level", "[config][recordings]") {
    const auto loaded = test::Start{}.variable("LOG_FORMAT", "json").variable("LOG_LEVEL", "ERROR").load();
    CHECK(loaded.log.format == logging::Format::json);
    CHECK(loaded.log.level == logging::Level::error);
    // After a usage error the log options are not applied.
    const auto unparsed = test::Start{}.variable("LOG_FORMAT", "json").variable("PAUSED", "maybe").load();
    CHECK(unparsed.log == LogSettings{});
}
