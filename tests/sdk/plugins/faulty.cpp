// A check, an observer and a strategy with the bug that their option names. It strikes from call number `from`
// on.
#include <conductor/cpp/health_check.hpp>
#include <conductor/cpp/leader_transfer.hpp>
#include <conductor/cpp/observer.hpp>

#include <unistd.h>

#include <cstdio>
#include <thread>

namespace {

constexpr const char* version = "1.0";

class Bug {
public:
    static constexpr std::array options{
        conductor::option_choice(
            "bug", "none", "none|crash|spin|hang|exit|memory|descriptors|threads|babble|print", "what it does"),
        conductor::option_integer("from", "4", 0, 1000, "0: in the constructor"),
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
    }

private:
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
