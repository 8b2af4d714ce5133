// A check that runs a shell command at each call, and waits for it unless it is told to forget that.
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <conductor/cpp/health_check.hpp>

struct Starter final : conductor::HealthCheck {
    static constexpr conductor::About about{"org.example.starter", "Starter", "1.0", "Runs a command"};
    static constexpr std::array options{conductor::option_string("command", "true", "for the shell"),
                                        conductor::option_bool("waits", "true", "calls waitpid()"),
                                        conductor::secret(conductor::option_string("key", nullptr, "unused"))};
    conductor::Host host;

    explicit Starter(conductor::Host given) : host{given} {}

    conductor::Finding judge(const conductor_call&) override {
        std::string shell{"/bin/sh"}, flag{"-c"}, command{host.string("command")};
        const std::array<char*, 4> words{shell.data(), flag.data(), command.data(), nullptr};
        pid_t child = 0;
        if (::posix_spawn(&child, words[0], nullptr, nullptr, words.data(), environ) == 0 &&
            host.boolean("waits"))
            ::waitpid(child, nullptr, 0);
        return conductor::Finding::healthy();
    }
};

CONDUCTOR_EXPORT_HEALTH_CHECK(Starter)
