// A check, an observer and a strategy with the bug that their option names. It strikes from call number `from`
// on.
#include <conductor/cpp/health_check.hpp>
#include <conductor/cpp/leader_transfer.hpp>
#include <conductor/cpp/observer.hpp>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>
#include <thread>

namespace {

constexpr const char* version = "1.0";

class Bug {
public:
    static constexpr std::array options{
        conductor::option_choice("bug", "none",
                                 "none|crash|spin|hang|exit|memory|descriptors|threads|babble|print|zombies|"
                                 "strays|fat-helpers|terminate|fork|unreachable|smash",
                                 "what it does"),
        conductor::option_integer("from", "4", 0, 1000, "0: in the constructor"),
        conductor::option_string("file", "", "`unreachable` ends when this file exists"),
        conductor::secret(conductor::option_string("token", nullptr, "is only printed"))};

    explicit Bug(conductor::Host host)
        : host_{host}, kind_{host.string("bug")}, calls_left_{host.integer("from")} {
        call();
    }

    void call() {
        if (calls_left_-- > 0) return;
        if (kind_ == "crash") *nowhere_ = 1;
        while (kind_ == "spin" && nowhere_ == nullptr) {
        }
        while (kind_ == "hang") ::pause();
        if (kind_ == "exit") std::exit(0);
        if (kind_ == "memory") leaked_.emplace_back(std::size_t{100} << 20U, 'x');
        for (int i = 0; kind_ == "descriptors" && i < 200 && ::dup(1) >= 0;) ++i;
        for (int i = 0; kind_ == "threads" && i < 100; ++i) std::thread{&::pause}.detach();
        if (kind_ == "babble") ::dprintf(3, "a descriptor that is not mine");
        while (kind_ == "print") std::puts(("my token is " + host_.string("token")).c_str());
        if (kind_ == "unreachable" && ::access(host_.string("file").c_str(), F_OK) != 0)
            throw conductor::Failure(CONDUCTOR_UNREACHABLE, "my server is down");
        if (kind_ == "smash") smash();
        start_programs();
    }

private:
    [[gnu::noinline]] void smash() {
        std::memset(__builtin_frame_address(0), 0x41, 64);
        *nowhere_ = 2;
    }

    static pid_t shell(std::string script) {
        std::string name{"sh"};
        std::string flag{"-c"};
        const std::array<char*, 4> arguments{name.data(), flag.data(), script.data(), nullptr};
        pid_t pid = 0;
        if (::posix_spawn(&pid, "/bin/sh", nullptr, nullptr, arguments.data(), environ) != 0)
            throw conductor::Failure(CONDUCTOR_INTERNAL, "cannot start a program");
        return pid;
    }

    // `terminate` and `fork` are correct.
    void start_programs() const {
        for (int i = 0; kind_ == "zombies" && i < 20; ++i) shell("exit");
        if (kind_ == "strays") ::waitpid(shell("for i in $(seq 20); do setsid sleep 600 & done"), nullptr, 0);
        if (kind_ == "fat-helpers" && ::fork() == 0)
            for (const std::string held(std::size_t{100} << 20U, 'x'); !held.empty();) ::pause();
        if (kind_ == "terminate")
            for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGPIPE, SIGALRM, SIGUSR1}) {
                const auto pid = shell("exec sleep 600");
                ::kill(pid, number);
                ::waitpid(pid, nullptr, 0);
            }
        for (const bool exits : {true, false}) {
            if (kind_ != "fork") break;
            const auto pid = ::fork();
            if (pid == 0 && exits) std::exit(0);
            if (pid == 0) ::_exit(::pause());
            if (!exits) ::kill(pid, SIGTERM);
            int status = 0;
            ::waitpid(pid, &status, 0);
            if (exits && status != 0) throw conductor::Failure(CONDUCTOR_INTERNAL, "my fork has failed");
        }
    }

    conductor::Host host_;
    std::string kind_;
    std::int64_t calls_left_;
    int* volatile nowhere_{nullptr};
    std::vector<std::string> leaked_;
};

}  // namespace

class FaultyCheck final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.faulty", "Faulty", version, "Has a bug"};
    static constexpr auto options = Bug::options;
    static constexpr std::array metrics{conductor::counter("runs", "Runs that have begun")};

    explicit FaultyCheck(conductor::Host host) : host_{host}, bug_{host} {}
    conductor::Finding judge(const conductor_call&) override {
        host_.add("runs", 1);
        bug_.call();
        return conductor::Finding::healthy();
    }

private:
    conductor::Host host_;
    Bug bug_;
};

class FaultyObserver final : public conductor::Observer {
public:
    static constexpr conductor::About about{"org.example.faulty-observer", "Faulty", version, "Has a bug"};
    static constexpr auto options = Bug::options;

    explicit FaultyObserver(conductor::Host host) : bug_{host} {}
    void observe(const conductor_call&, const conductor_event&) override { bug_.call(); }

private:
    Bug bug_;
};

class FaultyStrategy final : public conductor::LeaderTransfer {
public:
    static constexpr conductor::About about{"org.example.faulty-strategy", "Faulty", version, "Has a bug"};
    static constexpr auto options = Bug::options;

    explicit FaultyStrategy(conductor::Host host) : bug_{host} {}
    void rank(const conductor_call&, const conductor::Transfer&) override { bug_.call(); }

private:
    Bug bug_;
};

CONDUCTOR_EXPORT_PLUGINS(FaultyCheck, FaultyObserver, FaultyStrategy)
