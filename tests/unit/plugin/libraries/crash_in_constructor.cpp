// A library that aborts the process while it is loaded.
#include <conductor/cpp/health_check.hpp>

#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace {
// Reports whether the bundled driver was loaded first.
void report_loaded_driver() {
    std::ifstream maps{"/proc/self/maps"};
    for (std::string line; std::getline(maps, line);)
        if (line.find("driver-op-node.so") != std::string::npos)
            return (void)std::fputs("the driver is mapped\n", stderr);
}

struct AbortOnLoad {
    AbortOnLoad() {
        if (std::getenv("CONDUCTOR_TEST_CRASH") == nullptr) return;
        report_loaded_driver();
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
