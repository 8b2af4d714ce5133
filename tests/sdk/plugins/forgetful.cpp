// A check that has state and a secret, and a profile that wants an endpoint.
#include <conductor/cpp/health_check.hpp>
#include <conductor/cpp/network_profile.hpp>
#include <cstdlib>

class Stuck final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.stuck", "Stuck", "1.0",
                                            "Unhealthy from its third run on"};
    static constexpr std::array options{
        conductor::secret(conductor::option_string("key", nullptr, "of a server"))};
    static constexpr std::array reasons{"stuck"};

    explicit Stuck(conductor::Host /*host*/) {}

    conductor::Finding judge(const conductor_call& /*call*/) override {
        if (++runs_ < 3) return conductor::Finding::healthy();
        const auto variable = [](const char* name) -> std::string {
            const char* value = std::getenv(name);
            return value == nullptr ? "unset" : value;
        };
        return conductor::Finding::unhealthy("stuck",
                                             variable("ACME_ERROR") + " " + variable("KONA_NODE_P2P_PRIV_RAW"));
    }

private:
    int runs_{0};
};

class Inventory final : public conductor::NetworkProfile {
public:
    static constexpr conductor::About about{"org.example.inventory", "Inventory", "1.0", "Asks a server"};
    static constexpr std::array options{conductor::option_endpoint("server", "inventory", "has the profiles")};

    explicit Inventory(conductor::Host /*host*/) {}
    std::vector<std::string> list(const conductor_call& /*call*/) override { return {}; }
    std::optional<std::string> resolve(const conductor_call& /*call*/, std::string_view /*name*/) override {
        return std::nullopt;
    }
};

class Hollow final : public conductor::NetworkProfile {
public:
    static constexpr conductor::About about{"org.example.hollow", "Hollow", "1.0",
                                            "Lists a network that it lacks"};

    explicit Hollow(conductor::Host /*host*/) {}
    std::vector<std::string> list(const conductor_call& /*call*/) override { return {"ours"}; }
    std::optional<std::string> resolve(const conductor_call& /*call*/, std::string_view /*name*/) override {
        return std::nullopt;
    }
};

CONDUCTOR_EXPORT_PLUGINS(Stuck, Inventory, Hollow)
