// A library that aborts the process while it is loaded.
#include <conductor/cpp/health_check.hpp>

#include <cstdlib>

namespace {
struct AbortOnLoad {
    AbortOnLoad() {
        if (std::getenv("CONDUCTOR_TEST_CRASH") == nullptr) return;
        std::abort();
    }
};
const AbortOnLoad abort_on_load;
}  // namespace

class NeverCreated final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.unborn", "Never created", "1.0.0",
                                            "Aborts while it is loaded"};
    explicit NeverCreated(conductor::Host) {}
    conductor::Finding judge(const conductor_call&) override { return conductor::Finding::healthy(); }
};
CONDUCTOR_EXPORT_HEALTH_CHECK(NeverCreated)
