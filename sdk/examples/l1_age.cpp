#include <conductor/cpp/health_check.hpp>

/// Unhealthy if the newest block of L1 is older than `max_age`.
class L1Age final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.l1-age", "L1 age", "1.0", "Age of L1's newest block"};
    static constexpr std::array options{
        conductor::option_endpoint("l1", "l1", "a node of L1"),
        conductor::option_duration("max_age", "1m", 0, INT64_MAX, "unhealthy above this")};
    static constexpr std::array reasons{"l1.old"};
    static constexpr std::array metrics{conductor::gauge("age_seconds", "Age of the newest block")};

    explicit L1Age(conductor::Host host)
        : host_{host}, l1_{host.string("l1")}, max_age_{seconds(host.integer("max_age"))} {}

    conductor::Finding judge(const conductor_call& call) override {
        const auto block = host_.call(call, l1_, "eth_getBlockByNumber", R"(["latest", false])");
        // A failed call says nothing about the age, so the check gives no result.
        if (!block.ok()) throw conductor::Failure(block.status, block.why());
        const auto age = seconds(host_.unix_ns()) - block.real("/timestamp");
        host_.gauge("age_seconds", age);
        if (age <= max_age_) return conductor::Finding::healthy();
        return conductor::Finding::unhealthy(
            "l1.old", "the newest block is " + std::to_string(static_cast<std::int64_t>(age)) + " s old");
    }

private:
    static double seconds(std::int64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; }

    conductor::Host host_;
    std::string l1_;
    double max_age_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(L1Age)
