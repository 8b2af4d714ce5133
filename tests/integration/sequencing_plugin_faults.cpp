// Faulty health checks in a leading daemon: the log, the resulting verdict, and continued block production.

#include <catch2/catch.hpp>
#include <csignal>

#include "tests/integration/plugin_host.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

struct Fault {
    const char* mode;
    const char* log;      ///< expected log text, or null
    const char* verdict;  ///< of the check, in conductor_healthReport
    const char* detail;   ///< in the same report; empty: not checked
};

constexpr const char* no_result_line = "msg=\"health check gave no result\" check=extra err=";
constexpr const char* unhealthy_line =
    "msg=\"health check reports an unhealthy sequencer\" check=extra reason=";

const std::vector<Fault> faults{
    {"throw", "err=\"judge threw\"", "null", ""},
    {"throw-int", "err=\"unknown exception\"", "null", ""},
    {"odd-verdict", "err=\"malformed: verdict 9\"", "null", ""},
    {"hang", "err=\"no answer in time\"", "null", ""},
    {"undeclared", "reason=other detail=\"made up\"", "\"unhealthy\"", "made up"},
    {"malformed-utf8", "reason=sample.bad", "\"unhealthy\"", "a\xef\xbf\xbd\xef\xbf\xbd( z"},
    {"long", "reason=sample.bad", "\"unhealthy\"", "xxxxxxxx"},
    {"exit", "its process called exit in judge", "null", ""},
    {"close-descriptors", "its process closed descriptors of the daemon in judge", "null", ""},
    {"segfault", "its process crashed in judge: segmentation fault", "null", ""},
    {"leaves-thread", nullptr, "\"healthy\"", ""},
    {"take-handler", nullptr, "\"healthy\"", ""},
    {"chatter", nullptr, "\"healthy\"", ""},
};

std::string extra_in(SequencingHost& host) {
    const auto report = host.ask("conductor_healthReport");
    const auto at = report.find("{\"instance\":\"extra\"");
    return at == std::string::npos ? report : report.substr(at);
}

}  // namespace

TEST_CASE("each fault of a check is logged and gives a verdict without delaying blocks",
          "[sequencing][plugins][faults]") {
    const auto fault = GENERATE(from_range(faults));
    CAPTURE(fault.mode);
    PluginHost host{std::string{"fault-"} + fault.mode, "org.example.sample"};
    host.write(std::string{"mode = \""} + fault.mode + "\", release = \"/nowhere\"",
               "role = \"advice\"\ntimeout = \"300ms\"\nhold_for = \"1h\"\n");
    // It closes descriptors that are in use on purpose, which TSan would report.
    if (std::string_view{fault.mode} == "close-descriptors")
        host->daemon().set("TSAN_OPTIONS", "report_bugs=0");
    REQUIRE(host->sequence(1));
    if (fault.log != nullptr) CHECK(host->logs(fault.log));
    const auto wanted = std::string{"\"verdict\":"} + fault.verdict;
    CHECK(eventually(time_limit, [&] { return extra_in(*host).find(wanted) != std::string::npos; }));
    CHECK(extra_in(*host).find(fault.detail) != std::string::npos);
    CHECK(extra_in(*host).size() < 8192);
    CHECK(host->produces(5));
    CHECK(host->logged("stopping sequencer") == 0);
    CHECK(host->ask("conductor_sequencerHealthy") == "true");
    CHECK(host->daemon().stop(time_limit) == 0);
}

TEST_CASE("a gate that keeps failing is unhealthy after hold_for", "[sequencing][plugins][faults]") {
    PluginHost host{"fault-gate", "org.example.sample"};
    host.write("mode = \"throw\"", "hold_for = \"3s\"\ninterval = \"200ms\"\n");
    REQUIRE(host->start_daemon());
    REQUIRE(host->logs(std::string{no_result_line} + "\"judge threw\""));
    CHECK(host->ask("conductor_sequencerHealthy") == "true");
    CHECK(host->returns("conductor_sequencerHealthy", "false"));
    CHECK(host->logs("err=\"sequencer is not healthy: other\""));
    CHECK(host->logged(unhealthy_line) == 0);
}

TEST_CASE("a hanging check blocks neither sequencing nor shutdown", "[sequencing][plugins][faults]") {
    const std::string mode = GENERATE("hang", "hang-in-stop", "hang-in-destroy");
    CAPTURE(mode);
    PluginHost host{"fault-" + mode, "org.example.sample"};
    host.write("mode = \"" + mode + "\", release = \"/nowhere\"", "role = \"advice\"\ntimeout = \"100ms\"\n");
    REQUIRE(host->sequence(1));
    CHECK(host->produces(2));
    CHECK(host->daemon().stop(time_limit) == 0);
}

TEST_CASE("a library that is replaced by rubbish keeps running, and the reload is refused",
          "[sequencing][plugins][faults][reload]") {
    const TempDir plugins{"sequencing-replaced"};
    const auto file = plugins.path() / "sample.so";
    std::filesystem::copy_file(test_plugins() / "sample.so", file);
    PluginHost host{"fault-replaced", "org.example.sample", "mode = \"healthy\"", plugins.path()};
    REQUIRE(host->sequence(1));
    // Replace the file as a package manager does, but with one that is not a library.
    std::ofstream{plugins.path() / "new"} << "#!/bin/sh\n";
    std::filesystem::rename(plugins.path() / "new", file);
    host.write("mode = \"degraded\"");
    host->daemon().process().signal(SIGHUP);
    CHECK(host->logs("event=reload_refused"));
    CHECK(eventually(time_limit,
                     [&] { return extra_in(*host).find("\"verdict\":\"healthy\"") != std::string::npos; }));
    CHECK(host->produces(3));
    CHECK(host->daemon().stop(time_limit) == 0);
    // The next start reads the new file.
    CHECK(host.refusal(1).find("skipped: " + file.string() + ": not a shared library") != std::string::npos);
}

TEST_CASE("after SIGTERM the daemon exits with code 0 although a plugin hangs in its start",
          "[sequencing][plugins][faults]") {
    PluginHost host{"fault-hang-in-start", "org.example.sample",
                    "mode = \"hang-in-start\", release = \"/nowhere\""};
    host->daemon().start();
    REQUIRE(host->daemon().serves(time_limit));
    REQUIRE(host->logs("hanging in start"));
    CHECK(host->status("/readyz") == 503);
    CHECK(host->daemon().stop(time_limit) == 0);
    CHECK(host->logged("Application failed") == 0);
}

TEST_CASE("a library whose code hangs while it is loaded does not prevent the start",
          "[sequencing][plugins][faults]") {
    PluginHost host{"fault-describe", "org.example.raw.hangs_in_describe"};
    REQUIRE(host->start_daemon());
    CHECK(host->logs(
        ".toml:6:10: plugin \\\"org.example.raw.hangs_in_describe\\\" cannot be loaded: its process hung"));
    CHECK(host->returns("conductor_sequencerHealthy", "false"));
}
