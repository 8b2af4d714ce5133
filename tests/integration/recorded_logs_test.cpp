// Compares recorded logs of op-conductor with the daemon's log for the same steps, in each format. Every
// recorded line must appear with its level, keys and values.

#include <catch2/catch.hpp>
#include <set>

#include "tests/integration/corpus.hpp"
#include "tests/integration/log_lines.hpp"
#include "tests/integration/sequencing.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// Keys whose values differ between runs.
const std::set<std::string> variable_keys{"addr", "conn",        "consensus",  "duration",     "endpoint",
                                          "hash", "latestHead",  "listenAddr", "node",         "number",
                                          "port", "remote_addr", "reqid",      "response_len", "version"};

std::string plain_value(const std::string& key, const std::string& value) {
    if (variable_keys.contains(key)) return "#";
    if (value.starts_with("seq-")) return "seq-#";
    return value.substr(0, value.find('\n'));  // Base's fork appends a Go stack trace
}

/// The difference between a recorded line and the most similar one of the daemon, as tests/data/differences.md
/// lists it.
std::string nearest(const LogLine& recorded, const std::vector<LogLine>& actual) {
    std::string best{"absent"};
    for (const auto& line : actual) {
        if (line.message != recorded.message) continue;
        std::string differs;
        if (line.level != recorded.level) differs += ", level " + line.level;
        for (const auto& [key, value] : recorded.fields) {
            const auto found = line.field(key);
            if (!found) differs += ", no " + key;
            if (found && plain_value(key, *found) != plain_value(key, value))
                differs += ", " + key + "=" + *found;
        }
        if (differs.empty()) return "";
        if (best == "absent" || differs.size() < best.size() + 2) best = differs.substr(2);
    }
    return best;
}

int compare(DivergenceTable& divergences, std::size_t column, const std::string& scenario,
            const std::string& file, const std::string& output) {
    const auto actual = log_lines(output);
    std::set<std::string> seen;
    int compared = 0;
    for (const auto& line : log_lines(rpc::test::file_text("logging/" + file))) {
        auto summary = line.message;
        for (const auto& [key, value] : line.fields) summary += " " + key + "=" + plain_value(key, value);
        if (!seen.insert(line.level + " " + summary).second) continue;
        ++compared;
        const auto differs = nearest(line, actual);
        const RecordedCase recorded{file.substr(0, file.find('.')), scenario, summary};
        INFO(file << ": " << line.level << " " << summary);
        const auto wrong = divergences.check_case(recorded, column, differs, !differs.empty());
        CHECK(wrong == "");
    }
    return compared;
}

Variables log_variables(const std::string& format, const std::string& level, const std::string& compat) {
    return {{"OP_CONDUCTOR_LOG_FORMAT", format},      {"OP_CONDUCTOR_LOG_LEVEL", level},
            {"OP_CONDUCTOR_LOG_COLOR", "false"},      {"OP_CONDUCTOR_COMPAT", compat},
            {"OP_CONDUCTOR_METRICS_ENABLED", "true"}, {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
            {"OP_CONDUCTOR_METRICS_PORT", "0"}};
}

/// Bootstrap, election, resume, pause, an invalid request, shutdown.
std::string log_of_bootstrap(const std::string& format, const std::string& compat) {
    SequencingHost host{"bootstrap-" + format + "-" + compat, log_variables(format, "debug", compat)};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_leader", "true"));
    CHECK(host.ask("conductor_paused") == "true");
    REQUIRE(host.logs("sequencer is healthy"));
    CHECK(host.ask("conductor_resume") == "null");
    if (compat == "go") REQUIRE(host.logs("failed to execute step"));
    if (compat != "go") REQUIRE(host.produces(1));
    CHECK(host.ask("conductor_pause") == "null");
    CHECK(host.ask("conductor_foo").find("-32601") != std::string::npos);
    CHECK(host.daemon().stop() == 0);
    return host.daemon().process().output();
}

/// Restart with an existing chain, election, sequencing, pause, resume, shutdown.
std::string log_of_member(const std::string& format, const std::string& level, const std::string& compat) {
    SequencingHost host{"member-" + format + "-" + compat, log_variables(format, level, compat)};
    REQUIRE(host.sequence_by_hand() == "");
    REQUIRE(host.pause_and_stop());
    REQUIRE(host.daemon().stop() == 0);
    REQUIRE(host.start_daemon());
    REQUIRE(host.logs("started metrics server"));
    REQUIRE(host.produces(2));
    CHECK(host.ask("conductor_paused") == "false");
    REQUIRE(host.logs("sequencer is healthy"));
    // The stop by hand makes the resume log the node's state. At the start, the election may come first.
    REQUIRE(host.pause_and_stop());
    CHECK(host.ask("conductor_resume") == "null");
    REQUIRE(host.produces(2));
    CHECK(host.daemon().stop() == 0);
    return host.daemon().process().output();
}

}  // namespace

TEST_CASE("the daemon logs the recorded lines of op-conductor, except for the documented differences",
          "[corpus][logs][S-57]") {
    DivergenceTable divergences{"daemon: recorded lines that it says differently"};
    const std::vector<std::string> modes{"none", "go"};
    int compared = 0;
    for (std::size_t column = 0; column < modes.size(); ++column) {
        for (const std::string format : {"text", "logfmtms", "json", "jsonms"}) {
            const auto output = log_of_bootstrap(format, modes[column]);
            for (const std::string flavour : {"okx", "base"})
                compared += compare(divergences, column, "bootstrap",
                                    flavour + "-bootstrap-" + format + ".stdout", output);
        }
        compared += compare(divergences, column, "member", "okx-member-logfmt-debug.stdout.gz",
                            log_of_member("logfmt", "debug", modes[column]));
        compared += compare(divergences, column, "member", "okx-member-logfmtms-info.stdout",
                            log_of_member("logfmtms", "info", modes[column]));
    }
    CHECK(compared > 400);
    CHECK(divergences.unused() == std::vector<std::string>{});
}
