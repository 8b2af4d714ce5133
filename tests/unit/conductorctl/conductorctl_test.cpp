// The plugin, profile and reload commands, run as a program. The cluster commands are tested in
// tests/integration/conductorctl.
#include <catch2/catch.hpp>
#include <fstream>

#include "tests/support/checkout.hpp"
#include "tests/support/conductor_daemon.hpp"
#include "tests/unit/conductorctl/tool.hpp"

using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

std::string library(const std::string& name) {
    return std::string{CONDUCTOR_TEST_PLUGINS} + "/" + name + ".so";
}

/// The line of a table that begins with `start`.
std::string line_of(const ToolRun& run, const std::string& start) {
    const auto at = run.text.find("\n" + start);
    if (at == std::string::npos) return {};
    return run.text.substr(at + 1, run.text.find('\n', at + 1) - at - 1);
}

}  // namespace

TEST_CASE("plugin list shows the installed plugins without running their code", "[ctl]") {
    const auto run = conductorctl({"plugin", "list"});
    CHECK(run.code == 0);
    CHECK(run.text.starts_with("ID "));
    const auto line = line_of(run, "io.conductord.op-node-sync ");
    CHECK(line.find("health-check") != std::string::npos);
    CHECK(line.find("bundled") != std::string::npos);
    CHECK(line.find("installed") != std::string::npos);

    // A constructor that aborts would end the tool if it ran.
    const auto more = conductorctl({"--directory", CONDUCTOR_TEST_PLUGINS, "plugin", "list"},
                                   {{"CONDUCTOR_TEST_CRASH", "1"}});
    CHECK(more.code == 0);
    CHECK(line_of(more, "org.example.sample ").find(CONDUCTOR_TEST_PLUGINS) != std::string::npos);
    CHECK(more.has("for ABI "));  // shown for other-abi instead of a state
}

TEST_CASE("plugin list finds the directories that the configuration names", "[ctl]") {
    const TempDir work{"ctl-config"};
    std::ofstream{work.path() / "conductord.toml"} << "[plugins]\ndirectories = [\"" << CONDUCTOR_TEST_PLUGINS
                                                   << "\"]\n";
    const auto run = conductorctl({"--config", work.path() / "conductord.toml", "plugin", "list"});
    CHECK_FALSE(line_of(run, "org.example.sample ").empty());
}

TEST_CASE("plugin list takes the state from a daemon that answers", "[ctl]") {
    const CannedDaemon daemon{
        R"("result":[{"instance":"sync","id":"io.conductord.op-node-sync","kind":"k","version":"1","abi":"0.1","path":"","state":"healthy, 3 ms"},)"
        R"({"instance":"a","id":"io.conductord.op-node-peers","state":"healthy"},{"instance":"b","id":"io.conductord.op-node-peers","state":"busy"}])"};
    const auto run = conductorctl({"--rpc", daemon.url(), "plugin", "list"});
    CHECK(run.code == 0);
    CHECK(line_of(run, "io.conductord.op-node-sync ").find("healthy, 3 ms; the file has ") !=
          std::string::npos);
    CHECK(line_of(run, "io.conductord.op-node-peers ").ends_with("a: healthy; b: busy"));
    CHECK(line_of(run, "io.conductord.superchain ").ends_with("installed"));
}

TEST_CASE("plugin list recognises the daemon's library under another path", "[ctl]") {
    const TempDir work{"ctl-names"};
    std::filesystem::create_directory_symlink(CONDUCTOR_TEST_PLUGINS, work.path() / "link");
    const auto running = [](const std::string& path) {
        return R"("result":[{"instance":"a","id":"org.example.sample","path":")" + path +
               R"(","state":"healthy"}])";
    };
    for (const auto& directory :
         {(work.path() / "link").string(), std::filesystem::relative(CONDUCTOR_TEST_PLUGINS).string()}) {
        const CannedDaemon daemon{running(library("sample"))};
        const auto run = conductorctl({"--rpc", daemon.url(), "--directory", directory, "plugin", "list"});
        CHECK(line_of(run, "org.example.sample ").ends_with("healthy"));
    }
    // Another file with the same id is not the running one.
    std::filesystem::copy_file(library("sample"), work.path() / "sample.so");
    const CannedDaemon daemon{running(library("sample"))};
    const auto other = conductorctl({"--rpc", daemon.url(), "--directory", work.path(), "plugin", "list"});
    CHECK(line_of(other, "org.example.sample ").ends_with("installed"));
}

TEST_CASE("plugin list ignores an invalid response of the daemon", "[ctl]") {
    const CannedDaemon daemon{R"("result":{"not":"a list"})"};
    const auto run = conductorctl({"--rpc", daemon.url(), "plugin", "list"});
    CHECK(run.code == 0);
    CHECK(line_of(run, "io.conductord.op-node-sync ").ends_with("installed"));
}

TEST_CASE("plugin inspect applies plugins.trust and plugins.allow as the daemon does", "[ctl]") {
    const TempDir work{"ctl-trust"};
    const auto copy = work.path() / "copy.so";
    std::filesystem::copy_file(library("sample"), copy);
    std::filesystem::permissions(copy, std::filesystem::perms{0644});
    const auto inspect = [&](const std::string& allow) {
        const auto file = work.path() / "conductord.toml";
        std::ofstream{file} << "[plugins]\ntrust = 'user'\nallow = ['" << allow << "']\n";
        return conductorctl({"--config", file, "plugin", "inspect", copy}).text;
    };
    CHECK_THAT(inspect("org.example.sample"), Catch::Contains("would be loaded"));
    CHECK_THAT(inspect("org.other.*"), Catch::Contains("would be refused: it is not in plugins.allow"));
}

TEST_CASE("plugin inspect shows a library's plugins and whether the daemon would load it", "[ctl]") {
    const auto bundled = conductorctl({"plugin", "inspect", "io.conductord.op-node-sync", "--options"});
    CHECK(bundled.code == 0);
    CHECK(bundled.has("would be loaded"));
    CHECK(bundled.has("unsafe_interval"));
    CHECK(bundled.has("unsafe.old"));

    const TempDir work{"ctl-inspect"};
    const auto copy = work.path() / "copy.so";
    std::filesystem::copy_file(library("sample"), copy);
    std::filesystem::permissions(copy, std::filesystem::perms::others_write,
                                 std::filesystem::perm_options::add);
    const auto open = conductorctl({"plugin", "inspect", copy});
    CHECK(open.code == 0);
    CHECK(open.has("org.example.sample"));
    CHECK(open.has("would be refused: "));
    // The temporary directory may be below /tmp, whose mode must not be changed.
    CHECK((open.has("chmod") || open.has("/usr/local/lib/conductord/plugins")));
    CHECK_FALSE(open.has("'/tmp'"));

    const auto crashing = conductorctl({"plugin", "inspect", library("crash-in-constructor"), "--options"},
                                       {{"CONDUCTOR_TEST_CRASH", "1"}});
    CHECK(crashing.code == 1);
    CHECK(crashing.has("cannot be inspected: it died of SIG"));

    const auto absent = conductorctl({"plugin", "inspect", "io.conductord.op-node-sink"});
    CHECK(absent.code == 1);
    CHECK(absent.has("did you mean \"io.conductord.op-node-sync\"?"));
    CHECK(conductorctl({"plugin", "inspect", "/etc/passwd"}).code == 1);
}

TEST_CASE("every bundled plugin keeps the contract", "[ctl]") {
    const auto all = conductorctl({"-o", "json", "plugin", "list"});
    std::size_t tried = 0;
    for (auto at = all.text.find("\"id\":\""); at != std::string::npos;
         at = all.text.find("\"id\":\"", at + 1)) {
        const auto id = all.text.substr(at + 6, all.text.find('"', at + 6) - at - 6);
        std::vector<std::string> words{"plugin", "validate", id};
        // These options have no default.
        if (id == "io.conductord.exec" || id == "io.conductord.program")
            words.insert(words.end(), {"--set", "command=/bin/true"});
        if (id == "io.conductord.disk") words.insert(words.end(), {"--set", "paths=/tmp"});
        const auto run = conductorctl(words);
        INFO(id << "\n" << run.text);
        CHECK(run.code == 0);
        CHECK(run.has("\nvalid\n"));
        ++tried;
    }
    CHECK(tried >= 12);
}

TEST_CASE("validate reports a plugin's faults and survives them", "[ctl]") {
    struct Case {
        const char *mode, *step, *problem;
    };
    const auto fault =
        GENERATE(Case{"hang-in-create", "it can be made", "hung: killed after 2 s"},
                 Case{"bad-config", "it can be made", "no such thing"},
                 Case{"throw-in-create", "it can be made", "cannot be created"},
                 Case{"hang-in-stop", "it can be made", "hung"},
                 Case{"abort", "deadline and cancellation are obeyed", "died of SIGABRT"},
                 Case{"leaves-descriptor", "a thousand instances leak nothing", "open"},
                 Case{"leaves-thread", "a thousand instances leak nothing", "threads are still running"},
                 Case{"leaves-memory-in-bulk", "a thousand instances leak nothing", "bytes per instance"},
                 Case{"leaves-memory", "a thousand instances leak nothing", "bytes per instance"});
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    if (std::string{fault.mode}.starts_with("leaves-memory")) {
        WARN("skipped: a sanitizer does not update glibc's counters of the heap");
        return;
    }
#endif
    // Only the cases that hang get a short timeout, because the machine may be busy.
    const bool hangs = std::string{fault.problem}.starts_with("hung");
    const auto run = conductorctl({"plugin", "validate", library("sample"), "--set",
                                   std::string{"mode="} + fault.mode, "--limit", hangs ? "2" : "60"});
    CAPTURE(fault.mode, run.text);
    CHECK(run.code == 1);
    CHECK(run.has(fault.step));
    CHECK(run.has(fault.problem));
    CHECK(run.has("FAILED"));
    CHECK(run.has("problem"));
}

TEST_CASE("validate detects a call that returns after its deadline", "[ctl]") {
    const auto obedient = conductorctl({"plugin", "validate", library("sample")});
    INFO(obedient.text);
    CHECK(obedient.code == 0);
    const auto late =
        conductorctl({"plugin", "validate", library("sample"), "--set", "mode=late", "--limit", "20"});
    INFO(late.text);
    CHECK(late.code == 1);
    CHECK(late.has("ms after its"));
}

TEST_CASE("validate names unknown and malformed options", "[ctl]") {
    const auto run = conductorctl(
        {"-o", "json", "plugin", "validate", library("sample"), "--set", "mod=x", "--set", "time_limit=soon"});
    CHECK(run.code == 1);
    CHECK(run.has(R"("valid":false)"));
    CHECK(run.has(R"(did you mean \"mode\"?)"));
    CHECK(run.has("time_limit"));
}

TEST_CASE("validate reports why a library cannot be loaded", "[ctl]") {
    const auto name = GENERATE("bad-magic", "no-symbol", "unlike-note", "crash-in-constructor");
    const auto run = conductorctl({"plugin", "validate", library(name)}, {{"CONDUCTOR_TEST_CRASH", "1"}});
    CAPTURE(name, run.text);
    CHECK(run.code == 1);
    CHECK(run.has("it can be mapped"));
    CHECK(run.has("FAILED"));
}

TEST_CASE("profile lists, shows and compares networks", "[ctl]") {
    const auto all = conductorctl({"profile", "list"});
    CHECK(all.code == 0);
    CHECK(std::count(all.text.begin(), all.text.end(), '\n') >= 57);  // 54, two aliases, the heading
    CHECK_FALSE(line_of(all, "base-mainnet ").empty());

    const auto one = conductorctl({"profile", "show", "op-mainnet"});
    CHECK(one.code == 0);
    CHECK(line_of(one, "facts.chain_id ").ends_with(" 10"));
    CHECK_FALSE(line_of(one, "policy.healthcheck.unsafe-interval ").empty());
    CHECK(conductorctl({"-o", "json", "profile", "show", "op-mainnet"}).has(R"("facts.chain_id":"10")"));

    const auto two = conductorctl({"profile", "diff", "op-mainnet", "base-mainnet"});
    CHECK(two.code == 0);
    CHECK(line_of(two, "facts.chain_id ").ends_with("8453"));
    CHECK(line_of(two, "facts.l1_chain_id ").empty());
    const auto same = conductorctl({"-o", "json", "profile", "diff", "mainnet", "op-mainnet"});
    CHECK(same.text == "[]\n");
    const auto defaults = conductorctl({"profile", "diff", "op-mainnet"});
    CHECK_FALSE(line_of(defaults, "policy.healthcheck.interval ").empty());
    CHECK(line_of(defaults, "facts.chain_id ").empty());

    const auto unknown = conductorctl({"profile", "show", "op-mainet"});
    CHECK(unknown.code == 1);
    CHECK(unknown.has("did you mean \"op-mainnet\"?"));
}

TEST_CASE("reload shows the outcome for each instance", "[ctl]") {
    const CannedDaemon daemon{
        R"("result":{"reloaded":["data-disk"],"kept":["sync"],"needsRestart":["driver"],"options":["raft.join"]})"};
    const auto run = conductorctl({"--rpc", daemon.url(), "reload"});
    CHECK(run.code == 1);
    CHECK(line_of(run, "data-disk ").ends_with("reloaded"));
    CHECK(line_of(run, "sync ").ends_with("kept"));
    CHECK(line_of(run, "driver ").ends_with("needs a restart"));
    CHECK(line_of(run, "raft.join ").ends_with("option of the program, needs a restart"));
    CHECK(conductorctl({"-o", "json", "--rpc", daemon.url(), "reload"}).has(R"({"reloaded":["data-disk"])"));
}

TEST_CASE("exit codes distinguish a refusal, a usage error and a missing daemon", "[ctl]") {
    CHECK(conductorctl({"reload"}).code == 3);
    CHECK(conductorctl({"--rpc", "gopher://x", "reload"}).code == 3);
    const CannedDaemon refusing{R"("error":{"code":-32000,"message":"not today"})"};
    const auto refused = conductorctl({"--rpc", refusing.url(), "reload"});
    CHECK(refused.code == 1);
    CHECK(refused.has("not today"));

    CHECK(conductorctl({}).code == 2);
    CHECK(conductorctl({"frobnicate"}).code == 2);
    CHECK(conductorctl({"-o", "xml", "plugin", "list"}).code == 2);
    CHECK(conductorctl({"plugin", "validate", "x", "--set", "novalue"}).code == 2);
    CHECK(conductorctl({"--help"}).code == 0);
    CHECK(conductorctl({"--version"}).text.starts_with("conductorctl version v"));
}

TEST_CASE("a real daemon reloads only with rpc.enable-admin", "[ctl][integration]") {
    const TempDir work{"ctl-daemon"};
    const auto program = std::filesystem::canonical("/proc/self/exe").parent_path() / "conductord";
    ConductorDaemon daemon{{program, work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.serves(10s));
    const auto url = "http://127.0.0.1:" + std::to_string(daemon.port());
    const auto list = conductorctl({"--rpc", url, "plugin", "list"});
    CHECK(list.code == 0);
    CHECK_FALSE(line_of(list, "io.conductord.op-node-sync ").empty());
    const auto refused = conductorctl({"--rpc", url, "reload"});
    CHECK(refused.code == 1);
    CHECK(daemon.stop() == 0);

    daemon.set("OP_CONDUCTOR_RPC_ENABLE_ADMIN", "true");
    daemon.start();
    REQUIRE(daemon.serves(10s));
    const auto reloaded = conductorctl({"-o", "json", "--rpc", url, "reload"});
    CHECK(reloaded.code == 0);
    CHECK(reloaded.has(R"({"reloaded":[],"kept":[],"needsRestart":[],"options":[]})"));
    CHECK(daemon.stop() == 0);
}

TEST_CASE("the manual page names every command and option of the help", "[ctl][packaging]") {
    std::ifstream in{conductor::checkout::sources() + "/packaging/man/conductorctl.1"};
    std::string page{std::istreambuf_iterator<char>{in}, {}};
    std::erase(page, '\\');
    for (const auto& words : std::vector<std::vector<std::string>>{{"--help"},
                                                                   {"plugin", "--help"},
                                                                   {"plugin", "inspect", "--help"},
                                                                   {"plugin", "validate", "--help"},
                                                                   {"profile", "--help"},
                                                                   {"profile", "diff", "--help"},
                                                                   {"reload", "--help"}}) {
        const auto help = conductorctl(words);
        for (auto at = help.text.find("--"); at != std::string::npos; at = help.text.find("--", at + 2)) {
            const auto flag =
                help.text.substr(at, help.text.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", at) - at);
            CAPTURE(words, flag);
            CHECK(page.find(flag) != std::string::npos);
        }
    }
    for (const auto* command : {"plugin list", "plugin inspect", "plugin validate", "profile list",
                                "profile show", "profile diff", "reload"})
        CHECK(page.find(command) != std::string::npos);
}
