#include <algorithm>
#include <fstream>

#include "core/plugin/kinds/leader_transfer.hpp"
#include "core/plugin/kinds/network_profile.hpp"
#include "core/plugin/kinds/sequencer_driver.hpp"
#include "tests/sdk/installed_sdk.hpp"
#include "tests/support/checkout.hpp"
#include "tests/support/conductor_daemon.hpp"
#include "tests/support/port.hpp"

#define CONDUCTOR_TEST_PLUGINS ::conductor::test::examples()
#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor;
using namespace conductor::plugin;
using namespace conductor::plugin::test;
using conductor::test::compilers;
using conductor::test::examples;
using conductor::test::run_script;
using conductor::test::TempDir;

namespace {

const std::vector<std::string> example_files{"health-disk-space", "health-node-peers", "health-l1-age",
                                             "health-load",       "driver-memory",     "transfer-preferred",
                                             "profile-devnet"};

/// The concatenated `sh` blocks of the README.
std::string shell_commands(const std::string& readme) {
    std::string script;
    const std::string begin{"\n```sh\n"};
    for (auto at = readme.find(begin); at != std::string::npos; at = readme.find(begin, at)) {
        at += begin.size();
        script += readme.substr(at, readme.find("```", at) - at);
    }
    return script;
}

std::string replaced(std::string text, const std::string& what, const std::string& with) {
    for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
        text.replace(at, what.size(), with);
    return text;
}

bool installed(const std::string& command) {
    return std::system(("command -v " + command + " > /dev/null 2>&1").c_str()) == 0;
}

/// An opened instance of one example plugin.
struct Example {
    PluginHostFixture world;
    std::unique_ptr<Instance> instance;

    Example(const std::string& library, const std::string& id, std::vector<TomlEntry> options)
        : instance{world.make(library, id, std::move(options))} {
        REQUIRE(world.open(*instance));
    }
    ~Example() { world.close(*instance); }
    template <class T, class Ask>
    T answer(Ask ask) {
        std::optional<T> got;
        ask([&](auto result) { got = std::move(result); });
        REQUIRE(world.core.run_until([&] { return got.has_value(); }));
        return std::move(*got);
    }
};

}  // namespace

TEST_CASE("the examples build outside the tree with every compiler, and the host loads each", "[sdk]") {
    for (const auto& pair : compilers()) {
        for (const auto& name : example_files) {
            CAPTURE(pair.cxx, name);
            const auto file = examples(pair) / (name + ".so");
            const auto notes = read_notes(file);
            if (!notes) FAIL(notes.error().text);
            const auto mapped = load_library(file, *notes);
            if (!mapped) FAIL(mapped.error().text);
            CHECK((*mapped)->plugins.size() == 1);
        }
    }
}

TEST_CASE("the examples, built outside the tree, pass the suites of the test kit and of conductorctl",
          "[sdk]") {
    for (const auto& pair : compilers()) {
        const auto ran = run_script("ctest --output-on-failure\n", examples(pair));
        INFO(pair.cxx << ":\n" << ran.output);
        CHECK(ran.code == 0);
        CHECK(ran.output.contains("100% tests passed out of 9"));
    }
}

TEST_CASE("the commands of the README lead from an empty folder to a running check", "[sdk]") {
    if (!installed("curl") || !installed("pkg-config")) {
        WARN("skipped: curl or pkg-config is not installed");
        return;
    }
    const auto readme = content(fs::path{checkout::sources()} / "sdk/README.md");
    // Another port, so that tests may run side by side.
    const conductor::test::HeldPort port;
    const auto script = replaced(shell_commands(readme), "18545", std::to_string(port.number()));
    REQUIRE(script.find("find_package(Conductor REQUIRED)") != std::string::npos);
    REQUIRE(script.find("conductor_healthReport") != std::string::npos);
    REQUIRE(script.find("plugin list") != std::string::npos);
    const TempDir folder{"conductord-readme"};
    const auto ran = run_script(script, folder.path());
    INFO(ran.output);
    INFO(content(folder.path() / "conductord.log"));
    CHECK(ran.code == 0);
    const auto at = ran.output.find(R"("instance":"free-memory","plugin":"org.example.free-memory")");
    REQUIRE(at != std::string::npos);
    CHECK(ran.output.find(R"("verdict":"healthy")", at) != std::string::npos);
    CHECK(ran.output.contains("100% tests passed out of 1"));
    const auto listed = ran.output.find("\norg.example.free-memory ");
    REQUIRE(listed != std::string::npos);
    const auto line = ran.output.substr(listed + 1, ran.output.find('\n', listed + 1) - listed - 1);
    CHECK(line.find(" healthy, ") != std::string::npos);
    CHECK(line.ends_with(" ms"));
    // The library built with pkg-config has the same id.
    const auto notes = read_notes(folder.path() / "health-free-memory.so");
    REQUIRE(notes);
    CHECK(notes->front().id == "org.example.free-memory");
}

TEST_CASE("the health check in the README has at most 30 lines", "[sdk]") {
    const auto script = shell_commands(content(fs::path{checkout::sources()} / "sdk/README.md"));
    const auto begin = script.find("<<'EOF'\n") + 8;
    const auto code = script.substr(begin, script.find("\nEOF", begin) - begin);
    CHECK(std::ranges::count(code, '\n') + 1 <= 30);
}

TEST_CASE("the example checks return the expected verdicts", "[sdk]") {
    Example disk{"health-disk-space", "org.example.disk-space", {raw("path", "/"), raw("min_free", "1B")}};
    CHECK(disk.world.judge(*disk.instance).status == CheckStatus::healthy);
    CHECK(disk.world.metrics->gauges.at("free_bytes/") > 1);
    Example full{"health-disk-space", "org.example.disk-space", {raw("path", "/"), raw("min_free", "4000TiB")}};
    CHECK(full.world.judge(*full.instance).reason == "disk.low");

    Example load{"health-load", "org.example.load", {raw("max", 1e9)}};
    CHECK(load.world.judge(*load.instance).status == CheckStatus::healthy);
    Example busy{"health-load", "org.example.load", {raw("max", -1.0)}};
    const auto finding = busy.world.judge(*busy.instance);
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.reason == "load.high");
    CHECK(finding.detail.ends_with("at most -1.00"));

    Example peers{"health-node-peers", "org.example.node-peers", {}};
    peers.world.http->answer = [](const HttpCall&) {
        return HttpReply{200, R"({"jsonrpc":"2.0","id":1,"result":{"connected":0}})"};
    };
    CHECK(peers.world.judge(*peers.instance).reason == "peers.few");
}

TEST_CASE("the example driver, strategy and provider do their work", "[sdk]") {
    Example driver_example{"driver-memory", "org.example.memory", {}};
    SequencerDriver driver{*driver_example.instance};
    const auto head =
        driver_example.answer<Result<Block, CallError>>([&](auto done) { driver.unsafe_head(5s, done); });
    REQUIRE(head);
    CHECK(head->number == BlockNumber{0});

    Example strategy{
        "transfer-preferred", "org.example.preferred", {raw_list<std::string>("order", {"c", "b"})}};
    TransferRequest request{Cause::unhealthy, ServerId{"a"}, {}, {}};
    for (const auto* id : {"a", "b", "c", "d"}) {
        TransferMember member;
        member.id = ServerId{id};
        member.voter = true;
        member.health = Health::healthy;
        member.paused = Tristate::no;
        request.members.push_back(member);
    }
    const auto order = strategy.answer<Result<std::vector<ServerId>, CallError>>(
        [&](auto done) { LeaderTransfer{*strategy.instance}.rank(request, 5s, done); });
    REQUIRE(order);
    CHECK(*order == std::vector{ServerId{"c"}, ServerId{"b"}});

    Example provider{"profile-devnet", "org.example.devnet", {}};
    const auto profile = provider.answer<Result<std::optional<std::string>, CallError>>(
        [&](auto done) { NetworkProfile{*provider.instance}.resolve("example-devnet", 5s, done); });
    REQUIRE(profile);
    REQUIRE(*profile);
    CHECK((*profile)->find("chain_id = 424242") != std::string::npos);
}
