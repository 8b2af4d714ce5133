// The health check for the node of lab_node.py: unhealthy while the node reports a fault in one of its parts.
#include <conductor/cpp/health_check.hpp>

class LabCheck final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.lab-check", "Lab check", "1.0.0",
                                            "One part of a lab node"};
    static constexpr std::array options{
        conductor::option_endpoint("node", "node", "the lab node"),
        conductor::required(conductor::option_string("part", nullptr, "the part to watch"))};
    static constexpr std::array<const char*, 3> reasons{"part.broken", "node.down", nullptr};

    explicit LabCheck(conductor::Host host)
        : host_{host}, node_{host.string("node")}, part_{host.string("part")} {}

    conductor::Finding judge(const conductor_call& call) override {
        const auto vitals = host_.call(call, node_, "lab_vitals");
        if (!vitals.ok()) return conductor::Finding::unhealthy("node.down", vitals.why(), CONDUCTOR_NODE_DOWN);
        if (vitals.boolean("/" + part_)) return conductor::Finding::healthy();
        return conductor::Finding::unhealthy("part.broken", "the " + part_ + " of the lab node is broken");
    }

private:
    conductor::Host host_;
    std::string node_;
    std::string part_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(LabCheck)
