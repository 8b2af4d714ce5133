#include "core/plugin/process/crash.hpp"

#include <sys/wait.h>

#include <csignal>
#include <cstdio>
#include <future>
#include <optional>
#include <thread>

#include "core/plugin/process/crash_report.hpp"
#include "core/plugin/process/process_guard.hpp"
#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

struct ChildExit {
    std::string last_line;
    int signal{0};
    int code{0};
};

// Runs `body` in a child process and captures its standard error.
ChildExit in_child(const std::function<void()>& body) {
    int pipe_fds[2];
    REQUIRE(::pipe(pipe_fds) == 0);
    const auto child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        ::dup2(pipe_fds[1], STDERR_FILENO);
        ::close(pipe_fds[0]);
        ::alarm(20);
        body();
        ::_exit(0);
    }
    ::close(pipe_fds[1]);
    std::string output;
    char chunk[4096];
    for (ssize_t got = 0; (got = ::read(pipe_fds[0], chunk, sizeof chunk)) > 0;)
        output.append(chunk, static_cast<std::size_t>(got));
    ::close(pipe_fds[0]);
    int status = 0;
    ::waitpid(child, &status, 0);
    output = output.substr(0, output.find("qemu: uncaught target signal"));  // the emulator's own last line
    while (!output.empty() && output.back() == '\n') output.pop_back();
    const auto newline = output.rfind('\n');
    return {newline == std::string::npos ? output : output.substr(newline + 1),
            WIFSIGNALED(status) ? WTERMSIG(status) : 0, WIFEXITED(status) ? WEXITSTATUS(status) : 0};
}

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool sanitized = true;
#else
constexpr bool sanitized = false;
#endif

bool can_observe_segfault() {
    if (sanitized) WARN("skipped: a sanitizer handles SIGSEGV itself, on its own signal stack");
    return !sanitized;
}

void check_in_mode(const std::string& mode, const fs::path& mark) {
    (void)install_crash_handler(mark);
    PluginHostFixture world;
    const auto instance = world.sample(mode);
    (void)world.judge(*instance);
}

CrashMarks marks_of(const TemporaryDirectory& directory, const std::string& text, std::int64_t now) {
    return CrashMarks::read(directory.write("crashes", text), now);
}

}  // namespace

TEST_CASE("a crash in a library's constructor names the library", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const auto ended = in_child([&] {
        (void)install_crash_handler(mark);
        ::setenv("CONDUCTOR_TEST_CRASH", "1", 1);
        const auto notes = read_notes(library("crash-in-constructor"));
        (void)load_library(library("crash-in-constructor"), *notes);
    });
    const auto path = library("crash-in-constructor").string();
    CHECK(ended.signal == SIGABRT);
    CHECK(ended.last_line == "conductord: plugin \"" + path + "\" (org.example.unborn, " + path +
                                 ") crashed in its constructors: abort");
    CHECK(content(mark).ends_with(" org.example.unborn\n"));
}

TEST_CASE("a crash in a call names the instance and the call, and leaves a mark", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "new/directory/crashes";
    const auto ended = in_child([&] { check_in_mode("abort", mark); });
    CHECK(ended.signal == SIGABRT);
    CHECK(ended.last_line.starts_with("conductord: plugin \"test\" (org.example.sample, "));
    CHECK(ended.last_line.ends_with(") crashed in judge: abort"));
    CHECK(content(mark).ends_with(" org.example.sample\n"));
}

TEST_CASE("no log line follows the crash report", "[plugin][crash]") {
    const bool labelled = GENERATE(false, true);
    const auto ended = in_child([labelled] {
        ::dup2(STDERR_FILENO, STDOUT_FILENO);
        (void)prepare_crash_report({});
        if (labelled)
            write_crash_report({"test", "org.example.sample", "sample.so", false}, "crashed", "judge", "abort");
        else
            write_last_line("abort\n");
        ::dprintf(STDOUT_FILENO, "a line of another thread\n");
    });
    CHECK(ended.last_line.ends_with("abort"));
}

TEST_CASE("a crash in a thread that a plugin has created names its library", "[plugin][crash]") {
    if (!can_observe_segfault()) return;
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const auto ended = in_child([&] {
        check_in_mode("segfault-in-thread", mark);
        ::pause();
    });
    const auto path = library("sample").string();
    CHECK(ended.signal == SIGSEGV);
    CHECK(ended.last_line == "conductord: plugin \"" + path + "\" (org.example.sample, " + path +
                                 ") crashed in a thread of its own: segmentation fault");
    CHECK(content(mark).ends_with(" org.example.sample\n"));
}

TEST_CASE("exit() in a plugin's thread ends the process with code 1", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto ended = in_child([&] {
        check_in_mode("exit-in-thread", directory.path() / "crashes");
        ::pause();
    });
    CHECK(ended.signal == 0);
    CHECK(ended.code == 1);
    CHECK(ended.last_line == "conductord: a plugin's thread called exit: exiting");
}

TEST_CASE("exit() on the main thread keeps its exit code", "[plugin][crash]") {
    const auto ended = in_child([] {
        (void)install_crash_handler({});
        std::exit(7);
    });
    CHECK(ended.code == 7);
    CHECK(ended.last_line.empty());
}

TEST_CASE("a segmentation fault in a call is named as such", "[plugin][crash]") {
    if (!can_observe_segfault()) return;
    const TemporaryDirectory directory;
    const auto ended = in_child([&] { check_in_mode("segfault", directory.path() / "crashes"); });
    CHECK(ended.signal == SIGSEGV);
    CHECK(ended.last_line.ends_with(") crashed in judge: segmentation fault"));
}

TEST_CASE("exit() in a plugin call is reported, counted, and ends the process with code 1", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const auto ended = in_child([&] { check_in_mode("exit", mark); });
    CHECK(ended.signal == 0);
    CHECK(ended.code == 1);
    CHECK(ended.last_line.ends_with(") called exit in judge: exiting"));
    CHECK(content(mark).ends_with(" org.example.sample\n"));
}

TEST_CASE("a plugin that closes descriptors which are not its own is named, marked, and ends the process",
          "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const auto ended = in_child([&] {
        (void)install_crash_handler(mark);
        arm_process_guard([](const std::string&) {});
        PluginHostFixture world;
        const auto instance = world.sample("close-descriptors");
        (void)world.judge(*instance);
    });
    CHECK(ended.signal == SIGABRT);
    CHECK(ended.last_line.find(") closed descriptors of the daemon in judge: exiting") != std::string::npos);
    CHECK(content(mark).ends_with(" org.example.sample\n"));
}

TEST_CASE("closed descriptors are blamed on a running third-party plugin before a bundled one",
          "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const bool third_party_running = GENERATE(true, false);
    const auto ended = in_child([&] {
        (void)install_crash_handler(mark);
        arm_process_guard([](const std::string&) {});
        const CrashLabel other{"extra", "org.example.sample", "/sample.so"};
        const CrashLabel bundled{"sync", "io.conductord.op-node-sync", "/sync.so", true};
        std::promise<void> entered;
        std::thread calls{[&] {
            std::optional<CrashScope> scope;
            if (third_party_running) scope.emplace(other, "judge");
            entered.set_value();
            ::pause();
        }};
        entered.get_future().wait();
        for (int fd = 0; fd <= 100; ++fd) (void)::close(fd);
        const CrashScope scope{bundled, "probe"};
        verify_descriptors(bundled, "probe");
    });
    CHECK(ended.signal == SIGABRT);
    const std::string blamed =
        third_party_running ? "plugin \"extra\" (org.example.sample, /sample.so) closed" : "plugin \"sync\"";
    CHECK(ended.last_line.find(blamed) != std::string::npos);
    CHECK(ended.last_line.find(third_party_running ? " in judge: exiting" : " in probe: exiting") !=
          std::string::npos);
}

TEST_CASE("damage to the process is also detected while a library is loaded", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto load_in_child = [&](const std::string& name) {
        return in_child([&] {
            (void)install_crash_handler(directory.path() / "crashes");
            ::signal(SIGTERM, SIG_DFL);
            arm_process_guard([](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); });
            const auto notes = read_notes(library(name));
            const bool mapped = load_library(library(name), *notes).has_value();
            if (mapped) ::raise(SIGTERM);
        });
    };
    const auto closed = load_in_child("closes-in-constructor");
    CHECK(closed.signal == SIGABRT);
    CHECK(closed.last_line.find(") closed descriptors of the daemon in its constructors: exiting") !=
          std::string::npos);
    CHECK(content(directory.path() / "crashes").ends_with(" org.example.raw.closes_in_constructor\n"));
    const auto replaced = load_in_child("takes-in-describe");
    CHECK(replaced.signal == SIGTERM);
    CHECK(replaced.last_line.ends_with(") replaced the handler of SIGTERM in describe, which is now restored"));
}

TEST_CASE("a replaced signal handler is restored, and the plugin is named", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto ended = in_child([&] {
        (void)install_crash_handler(directory.path() / "crashes");
        ::signal(SIGTERM, SIG_DFL);
        arm_process_guard([](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); });
        PluginHostFixture world;
        const auto instance = world.sample("take-handler");
        const bool healthy = world.judge(*instance).status == CheckStatus::healthy;
        world.close(*instance);  // the worker checks the handlers after delivering the result
        if (healthy) ::raise(SIGTERM);
    });
    CHECK(ended.signal == SIGTERM);
    CHECK(ended.last_line.ends_with(") replaced the handler of SIGTERM in judge, which is now restored"));
}

TEST_CASE("a stack overflow is reported", "[plugin][crash]") {
    if (!can_observe_segfault()) return;
    const TemporaryDirectory directory;
    const auto ended = in_child([&] { check_in_mode("overflow", directory.path() / "crashes"); });
    CHECK(ended.signal == SIGSEGV);
    CHECK(ended.last_line.ends_with(") crashed in judge: segmentation fault"));
}

TEST_CASE("a crash outside of plugins blames none", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.path() / "crashes";
    const auto ended = in_child([&] {
        (void)install_crash_handler(mark);
        std::abort();
    });
    CHECK(ended.signal == SIGABRT);
    CHECK(ended.last_line.starts_with("conductord: backtrace of SIGABRT: /"));
    CHECK_FALSE(fs::exists(mark));
}

TEST_CASE("two crashes within ten minutes leave a plugin out at the next start", "[plugin][crash]") {
    const TemporaryDirectory directory;
    CHECK(marks_of(directory, "1000 a\n1500 a\n", 1510).excluded("a"));
    CHECK_FALSE(marks_of(directory, "1000 a\n1500 b\n", 1510).excluded("a"));
    CHECK_FALSE(marks_of(directory, "1000 a\n1700 a\n", 1710).excluded("a"));  // too far apart
    CHECK_FALSE(marks_of(directory, "1000 a\n1500 a\n", 2200).excluded("a"));  // long ago
    CHECK_FALSE(marks_of(directory, "9000 a\n9100 a\n", 1510).excluded("a"));  // the clock has been set back
    CHECK(marks_of(directory, "1000 a\n1500 a\n9000 a\n", 1510).excluded("a"));
    CHECK(marks_of(directory, "nonsense\n100 a\n1000 a\n\n1500 a\n", 1510).excluded("a"));
    CHECK_FALSE(CrashMarks::read(directory.path() / "absent", 0).excluded("a"));
}

TEST_CASE("an unwritable mark file is reported at the start", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto mark = directory.write("file", "") / "crashes";
    // The handler keeps its standard error for good, so the children of later cases must not inherit it.
    const auto ended = in_child([&] {
        if (const auto result = install_crash_handler(mark); !result)
            std::fputs(result.error().text.c_str(), stderr);
    });
    CHECK(ended.last_line == mark.string() + ": Not a directory");
}

TEST_CASE("without a crash, neither the mark file nor its directory is created", "[plugin][crash]") {
    const TemporaryDirectory directory;
    const auto ended = in_child([&] { check_in_mode("healthy", directory.path() / "data/crashes"); });
    CHECK(ended.signal == 0);
    CHECK(fs::is_empty(directory.path()));
}
