// A check in C++23 that relies on the libraries of GCC. It is always unhealthy, so that a test can read its
// text.
#include <pthread.h>

#include <chrono>
#include <conductor/cpp/health_check.hpp>
#include <format>
#include <thread>

struct Runtime final : conductor::HealthCheck {
    static constexpr conductor::About about{"org.example.runtime", "Runtime", "1.0", "It uses the C++ library"};
    static constexpr std::array reasons{"runtime.used"};

    explicit Runtime(conductor::Host) {}

    conductor::Finding judge(const conductor_call&) override {
        // glibc unwinds this thread with the shared libgcc_s, through a frame that has a destructor.
        std::thread{[] {
            [[maybe_unused]] const std::string destroyed(100, 'x');
            ::pthread_exit(nullptr);
        }}.join();
        const auto zones = std::chrono::get_tzdb().zones.size();
        return conductor::Finding::unhealthy("runtime.used", std::format("{:.1f} and {} zones", 0.5, zones));
    }
};
CONDUCTOR_EXPORT_HEALTH_CHECK(Runtime)
