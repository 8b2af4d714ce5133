// A check that posts to its endpoint and quotes the response. Its library does not finish loading while the
// file that the variable HOLD names exists.
#include <conductor/cpp/health_check.hpp>

#include <unistd.h>

#include <cstdlib>

namespace {

[[gnu::constructor]] void load() {
    const char* const hold = std::getenv("HOLD");
    while (hold != nullptr && ::access(hold, F_OK) == 0) ::usleep(100'000);
}

}  // namespace

class Late final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.late", "Late", "1.0",
                                            "Loads late, and quotes its server"};
    static constexpr std::array options{
        conductor::option_endpoint("server", "execution", "gets a POST"),
        conductor::option_string("alarm", "never", "the response that fails the check")};
    static constexpr std::array reasons{"late.alarm"};

    explicit Late(conductor::Host host) : host_{host} {}
    conductor::Finding judge(const conductor_call& call) override {
        const auto body = host_.post(call, host_.string("server"), "", "{}").body;
        if (body != host_.string("alarm")) return conductor::Finding::healthy();
        host_.log(CONDUCTOR_LOG_WARN, "quoted", {{"body", body}});
        return conductor::Finding::unhealthy("late.alarm", body);
    }

private:
    conductor::Host host_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(Late)
