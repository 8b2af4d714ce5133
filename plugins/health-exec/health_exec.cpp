// A health check that runs a program. Exit codes 0 to 3 mean healthy, degraded, unhealthy and unknown.
#include <conductor/cpp/health_check.hpp>

#include "plugins/health-exec/program.hpp"

using conductor::Failure;
using conductor::Finding;

class Exec final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"io.conductord.exec", "Program", CONDUCTOR_VERSION,
                                            "Runs a program and checks its exit code"};
    static constexpr auto options = Program::options;
    static constexpr std::array<const char*, 4> reasons{"exec.degraded", "exec.unhealthy", "exec.unknown",
                                                        nullptr};

    explicit Exec(conductor::Host host) : program_{host} {}

    Finding judge(const conductor_call& call) override {
        auto [code, output] = program_.run(call);
        switch (code) {
            case 0:
                return Finding::healthy();
            case 1:
                return Finding::degraded("exec.degraded", std::move(output));
            case 2:
                return Finding::unhealthy("exec.unhealthy", std::move(output));
            case 3:
                return Finding::unknown("exec.unknown", std::move(output));
            default:
                throw Failure(CONDUCTOR_REMOTE_ERROR, program_.path() + " exited with " + std::to_string(code) +
                                                          ", expected 0 to 3: " + output);
        }
    }

private:
    Program program_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(Exec)
