// A profile plugin whose library creates the file that STAMP names as soon as it is loaded. The owner of that
// file is the user under which the library's first instruction ran.
#include <conductor/cpp/health_check.hpp>
#include <conductor/cpp/network_profile.hpp>

#include <cstdlib>
#include <fstream>

[[gnu::constructor]] static void stamp() {
    if (const char* path = std::getenv("STAMP")) std::ofstream{path} << "loaded\n";
}

struct Stamp final : conductor::NetworkProfile {
    static constexpr conductor::About about{"org.example.stamp", "Stamp", "1.0", "Knows no network"};
    explicit Stamp(conductor::Host) {}
    std::vector<std::string> list(const conductor_call&) override { return {}; }
    std::optional<std::string> resolve(const conductor_call&, std::string_view) override { return {}; }
};

struct StampCheck final : conductor::HealthCheck {
    static constexpr conductor::About about{"org.example.stamp-check", "Stamp", "1.0", "Is always healthy"};
    explicit StampCheck(conductor::Host) {}
    conductor::Finding judge(const conductor_call&) override { return conductor::Finding::healthy(); }
};

CONDUCTOR_EXPORT_PLUGINS(Stamp, StampCheck)
