#include <sys/stat.h>

#include <csignal>
#include <thread>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

TomlEntry string_list(const std::string& key, const std::vector<std::string>& all) {
    return raw_list(key, all);
}

struct Program {
    PluginHostFixture world;
    TemporaryDirectory directory;
    fs::path file;
    std::unique_ptr<Instance> instance;

    explicit Program(const std::string& script, std::vector<TomlEntry> more = {},
                     std::vector<std::string> arguments = {})
        : file{directory.write("check", "#!/bin/sh\n" + script)} {
        ::chmod(file.c_str(), 0755);
        arguments.insert(arguments.begin(), file.string());
        more.push_back(string_list("command", arguments));
        instance = world.make("health-exec", "io.conductord.exec", std::move(more));
        REQUIRE(world.open(*instance));
    }
    ~Program() { world.close(*instance); }
    Finding judge(std::chrono::nanoseconds limit = 20s) { return world.judge(*instance, limit); }
};

bool ended_soon(pid_t pid) {
    for (int i = 0; i < 200; ++i) {
        if (::kill(pid, 0) != 0) return true;
        std::this_thread::sleep_for(10ms);
    }
    return false;
}

}  // namespace

TEST_CASE("exit codes 0 to 3 are the four verdicts, the output is the detail", "[plugins][health-exec]") {
    CHECK(Program{"echo fine; exit 0"}.judge().status == CheckStatus::healthy);
    auto finding = Program{"echo slow >&2; exit 1"}.judge();
    CHECK(finding.status == CheckStatus::degraded);
    CHECK(finding.reason == "exec.degraded");
    CHECK(finding.detail == "slow");
    finding = Program{"echo broken; exit 2"}.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::hard);
    CHECK(finding.reason == "exec.unhealthy");
    CHECK(finding.detail == "broken");
    finding = Program{"exit 3"}.judge();
    CHECK(finding.status == CheckStatus::unknown);
    CHECK(finding.reason == "exec.unknown");
    CHECK_FALSE(check_failed(finding));
}

TEST_CASE("other exit codes, a signal and a missing program give an unknown result", "[plugins][health-exec]") {
    auto finding = Program{"echo usage; exit 64"}.judge();
    CHECK(check_failed(finding));
    CHECK(finding.detail.find("exited with 64, expected 0 to 3: usage") != std::string::npos);
    finding = Program{"echo out of memory >&2; kill -9 $$"}.judge();
    CHECK(check_failed(finding));
    CHECK(finding.detail.find("was ended by signal 9: out of memory") != std::string::npos);
    Program gone{"exit 0"};
    fs::remove(gone.file);
    finding = gone.judge();
    CHECK(check_failed(finding));
    CHECK(finding.detail == gone.file.string() + ": No such file or directory");
}

TEST_CASE("no shell reads the arguments, and no variable of the daemon is inherited",
          "[plugins][health-exec]") {
    ::setenv("CONDUCTOR_TEST_SECRET", "leaked", 1);
    Program program{"echo \"$1|$2|$CONDUCTOR_INSTANCE|$MINE|$CONDUCTOR_TEST_SECRET|$PWD\"; exit 2",
                    {string_list("environment", {"MINE=yes"})},
                    {"two words", "$(id)"}};
    CHECK(program.judge().detail == "two words|$(id)|test|yes||/");
    ::unsetenv("CONDUCTOR_TEST_SECRET");
}

TEST_CASE("a program that hangs is killed in time, with everything that it has started",
          "[plugins][health-exec]") {
    TemporaryDirectory directory;
    const auto pid_file = directory.path() / "pid";
    Program hangs{"sleep 300 & echo $! > " + pid_file.string() + "; wait"};
    const auto finding = hangs.judge(500ms);
    CHECK(check_failed(finding));
    CHECK(finding.detail.find("did not end in time and was killed") != std::string::npos);
    CHECK_FALSE(hangs.instance->busy());
    CHECK(ended_soon(std::stoi(content(pid_file))));
}

TEST_CASE("children are killed when the program exits, even if they keep its output open",
          "[plugins][health-exec]") {
    TemporaryDirectory directory;
    const auto pid_file = directory.path() / "pid";
    Program program{"sleep 300 & echo $! > " + pid_file.string() + "; echo done; exit 2"};
    CHECK(program.judge().detail == "done");
    CHECK(ended_soon(std::stoi(content(pid_file))));
}

TEST_CASE("output above 4 KiB is truncated and does not block the program", "[plugins][health-exec]") {
    Program program{"head -c 1000000 /dev/zero | tr '\\0' x; exit 2"};
    CHECK(program.judge().detail == std::string(4096, 'x'));
}

TEST_CASE("a program that other users can modify is not run", "[plugins][health-exec]") {
    Program program{"exit 0"};
    ::chmod(program.file.c_str(), 0777);
    auto finding = program.judge();
    CHECK(check_failed(finding));
    CHECK(finding.detail.find("fix it with: chmod go-w ") != std::string::npos);
    ::chmod(program.file.c_str(), 0755);
    CHECK(program.judge().status == CheckStatus::healthy);
    const auto folder = fs::path{program.file}.parent_path();
    ::chmod(folder.c_str(), 0777);
    CHECK(program.judge().detail.find("a directory above the program is writable") != std::string::npos);
    ::chmod(folder.c_str(), 01777);  // sticky: other users cannot replace the file
    CHECK(program.judge().status == CheckStatus::healthy);
    ::chmod(folder.c_str(), 0700);
}

TEST_CASE("a program of another user is not run", "[plugins][health-exec][root]") {
    if (::geteuid() != 0) {
        WARN("skipped: only root can give a file to another user");
        return;
    }
    Program program{"exit 0"};
    REQUIRE(::chown(program.file.c_str(), 12345, 0) == 0);
    const auto finding = program.judge();
    CHECK(finding.detail.find("is owned by uid 12345; fix it with: chown root:root ") != std::string::npos);
}

TEST_CASE("a program without an absolute path is refused at start", "[plugins][health-exec]") {
    PluginHostFixture world;
    auto instance = world.make("health-exec", "io.conductord.exec", {string_list("command", {"check"})});
    const auto opened = world.open(*instance);
    REQUIRE_FALSE(opened.has_value());
    CHECK(opened.error().text == "command: the program must be an absolute path");
}
