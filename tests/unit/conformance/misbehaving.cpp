// A check that breaks one rule of conformance, or none, as its option says.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <conductor/cpp/health_check.hpp>
#include <conductor/cpp/sequencer_driver.hpp>

#include <chrono>
#include <clocale>
#include <csignal>
#include <cstdlib>
#include <thread>

namespace {

// The thread outlives the test program. If it ended earlier, it would hide a later one from the kit's count.
void start_thread() {
    std::thread{[] { std::this_thread::sleep_for(std::chrono::hours{24}); }}.detach();
}

void open_descriptor() {
    [[maybe_unused]] const int leaked = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
}

/// Like Go's runtime, it takes a few resources at the first call, and some more much later.
void run_runtime() {
    static int calls = 0;
    (void)std::signal(SIGUSR2, [](int) {});
    if (calls++ % 500 != 0) return;
    start_thread();
    open_descriptor();
}

void misbehave(const std::string& mode) {
    static int calls = 0;
    // Without `volatile`, clang removes the allocation.
    if (mode == "memory") [[maybe_unused]]
        const auto* volatile leaked = new std::array<char, 256>{};
    if (mode == "descriptor" && ++calls % 10 == 0) open_descriptor();
    if (mode == "thread" && ++calls % 3 == 0) start_thread();
    if (mode == "process" && ::fork() == 0) ::_exit(0);
    if (mode == "runtime") run_runtime();
    if (mode == "umask") (void)::umask(0);
    if (mode == "directory") (void)!::chdir("/");
    if (mode == "locale") (void)std::setlocale(LC_ALL, "C.UTF-8");
    if (mode == "environment") ::setenv("CONDUCTOR_MISBEHAVED", "1", 1);
    if (mode == "ignore-deadline") std::this_thread::sleep_for(std::chrono::milliseconds{600});
}

}  // namespace

class Misbehaving final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.misbehaving", "Misbehaving", "1.0.0", "Breaks a rule"};
    static constexpr std::array options{conductor::option_string("mode", "good", "which rule")};

    explicit Misbehaving(conductor::Host host) : mode_{host.string("mode")} {
        if (mode_ == "fail-in-create") throw conductor::Failure(CONDUCTOR_BAD_CONFIG, "not today");
    }

    conductor::Finding judge(const conductor_call&) override {
        misbehave(mode_);
        return conductor::Finding::healthy();
    }

private:
    std::string mode_;
};

/// Starts on any head without declaring CONDUCTOR_NEEDS_NO_HEAD.
class Headless final : public conductor::SequencerDriver {
public:
    static constexpr conductor::About about{"org.example.headless", "Headless", "1.0.0", "Breaks a rule"};
    static constexpr auto options = Misbehaving::options;
    explicit Headless(conductor::Host host) : mode_{host.string("mode")} {}
    conductor::Outcome start_sequencer(const conductor_call&, const std::optional<conductor::Hash>&) override {
        return conductor::Outcome::done;
    }
    conductor::Outcome stop_sequencer(const conductor_call&, conductor::Hash&) override {
        return conductor::Outcome::already;
    }
    bool active(const conductor_call&) override {
        misbehave(mode_);
        return false;
    }
    conductor_block unsafe_head(const conductor_call&) override { return {}; }
    conductor_block block_at(const conductor_call&, std::uint64_t) override { return {}; }
    conductor::Outcome post_payload(const conductor_call&, std::string_view) override {
        return conductor::Outcome::done;
    }

private:
    std::string mode_;
};

CONDUCTOR_EXPORT_PLUGINS(Misbehaving, Headless)
