#include <conductor/cpp/health_check.hpp>
#include <format>

/// Always unhealthy, so that a test can read the text that std::format has made.
struct Modern final : conductor::HealthCheck {
    static constexpr conductor::About about{"org.example.modern", "Modern", "1.0", "It calls std::format"};
    static constexpr std::array reasons{"modern.formatted"};

    explicit Modern(conductor::Host) {}

    conductor::Finding judge(const conductor_call&) override {
        return conductor::Finding::unhealthy("modern.formatted", std::format("a third is {:.3f}", 1.0 / 3));
    }
};
CONDUCTOR_EXPORT_HEALTH_CHECK(Modern)
