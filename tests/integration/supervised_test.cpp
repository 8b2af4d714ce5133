// The sd_notify messages of a real conductord, received on a real datagram socket.
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cerrno>

#include "tests/integration/conductord.hpp"
#include "tests/support/notify_socket.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

constexpr const char* ping = "WATCHDOG=1";

ConductorDaemon supervised(const std::filesystem::path& work, const std::string& socket,
                           std::map<std::string, std::string> more = {}) {
    more["NOTIFY_SOCKET"] = socket;
    return ConductorDaemon{{conductord_program(), work, "seq-1", std::move(more), {}}};
}

bool any_has(const std::vector<std::string>& messages, const std::string& text) {
    return std::ranges::any_of(messages, [&](const auto& m) { return m.find(text) != std::string::npos; });
}

/// Suspends one thread of a child while the others run. This simulates a hanging core thread.
class HeldThread {
public:
    explicit HeldThread(pid_t thread) : thread_{thread} {
        held_ = ::ptrace(PTRACE_SEIZE, thread_, nullptr, nullptr) == 0 &&
                ::ptrace(PTRACE_INTERRUPT, thread_, nullptr, nullptr) == 0;
        int status = 0;
        if (held_) ::waitpid(thread_, &status, __WALL);
    }
    ~HeldThread() {
        if (held_) ::ptrace(PTRACE_DETACH, thread_, nullptr, nullptr);
    }
    HeldThread(const HeldThread&) = delete;
    HeldThread& operator=(const HeldThread&) = delete;
    [[nodiscard]] bool held() const noexcept { return held_; }

private:
    pid_t thread_;
    bool held_{false};
};

}  // namespace

TEST_CASE("the service manager is notified of readiness, status and shutdown", "[integration][systemd]") {
    const TempDir work{"conductord-notify"};
    const bool abstract = GENERATE(false, true);
    const auto path =
        abstract ? "@conductord-notify-" + std::to_string(::getpid()) : (work.path() / "notify").string();
    CAPTURE(path);
    NotifySocket socket{path};
    auto daemon = supervised(work.path(), path);
    daemon.start();

    const auto start = socket.until("READY=1", time_limit);
    REQUIRE_FALSE(start.empty());
    CHECK(any_has(start, "STATUS="));
    CHECK(any_has(start, "EXTEND_TIMEOUT_USEC="));
    REQUIRE(daemon.leads());
    CHECK_FALSE(socket.until("STATUS=leads, paused", time_limit).empty());
    // No watchdog is configured, so there are no pings.
    socket.drain();
    CHECK(socket.count(ping, 1200ms) == 0);

    daemon.process().signal(SIGTERM);
    CHECK_FALSE(socket.until("STOPPING=1", time_limit).empty());
    CHECK(daemon.process().wait(time_limit) == 0);
}

TEST_CASE("the service manager is notified of the start and the end of a reload",
          "[integration][systemd][reload]") {
    const TempDir work{"conductord-notify-reload"};
    const auto path = (work.path() / "notify").string();
    NotifySocket socket{path};
    auto daemon = supervised(work.path(), path);
    daemon.start();
    REQUIRE_FALSE(socket.until("READY=1", time_limit).empty());
    REQUIRE(daemon.leads());
    daemon.process().signal(SIGHUP);
    const auto began = socket.until("RELOADING=1", time_limit);
    REQUIRE_FALSE(began.empty());
    CHECK(began.back().find("\nMONOTONIC_USEC=") != std::string::npos);
    CHECK_FALSE(socket.until("READY=1", time_limit).empty());
    daemon.process().signal(SIGTERM);
    CHECK(daemon.process().wait(time_limit) == 0);
}

TEST_CASE("a failed start never reports readiness", "[integration][systemd]") {
    const TempDir work{"conductord-notify-refused"};
    const auto path = (work.path() / "notify").string();
    NotifySocket socket{path};
    auto daemon = supervised(work.path(), path, {{"OP_CONDUCTOR_RAFT_STORAGE_DIR", "/dev/null/nowhere"}});
    daemon.start();
    CHECK(daemon.process().wait(time_limit) == 1);
    CHECK(socket.until("READY=1", 100ms).empty());
}

TEST_CASE("the watchdog is pinged twice within its period, and no longer once the core thread hangs",
          "[integration][systemd]") {
    const TempDir work{"conductord-watchdog"};
    const auto path = (work.path() / "notify").string();
    NotifySocket socket{path};
    auto daemon = supervised(work.path(), path, {{"WATCHDOG_USEC", "400000"}});
    daemon.start();
    REQUIRE_FALSE(socket.until("READY=1", time_limit).empty());
    REQUIRE(daemon.serves());

    run_steady(1s, [&](Steady& steady) {
        socket.drain();
        steady.expect(socket.count(ping, 2s) >= 5);  // ten on an idle machine
    });
    {
        const HeldThread core{daemon.process().pid()};
        if (!core.held() && errno == EPERM) {
            WARN("skipped: this system forbids ptrace");
            return;
        }
        REQUIRE(core.held());
        socket.drain();
        const auto alive = daemon.client(2s)->get("/livez");  // its other threads still work
        REQUIRE(alive.has_value());
        CHECK(alive->status == 200);
        CHECK(socket.count(ping, 1500ms) == 0);
    }
    CHECK_FALSE(socket.until(ping, time_limit).empty());
}

TEST_CASE("a watchdog of another process is not pinged", "[integration][systemd]") {
    const TempDir work{"conductord-watchdog-other"};
    const auto path = (work.path() / "notify").string();
    NotifySocket socket{path};
    auto daemon = supervised(work.path(), path, {{"WATCHDOG_USEC", "100000"}, {"WATCHDOG_PID", "1"}});
    daemon.start();
    REQUIRE_FALSE(socket.until("READY=1", time_limit).empty());
    CHECK(socket.count(ping, 700ms) == 0);
}

TEST_CASE("an unusable NOTIFY_SOCKET does not stop the start", "[integration][systemd]") {
    const TempDir work{"conductord-notify-gone"};
    const bool unsupported = GENERATE(false, true);
    const auto path = unsupported ? "vsock:2:1" : (work.path() / "absent").string();
    CAPTURE(path);
    auto daemon = supervised(work.path(), path, {{"WATCHDOG_USEC", "100000"}});
    daemon.start();
    REQUIRE(daemon.leads());
    CHECK(daemon.process().output().find("the service manager") != std::string::npos);
    CHECK(daemon.stop() == 0);
}
