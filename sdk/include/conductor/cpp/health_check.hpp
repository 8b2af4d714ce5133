// Base class for health checks. Derive from it, declare `about`, implement judge(), and export the class.
#pragma once

#include <conductor/cpp/host.hpp>

namespace conductor {
inline namespace sdk_0_3 {

/// The result of a check. `reason` must be one of the declared `reasons`; `detail` is free text for the log.
struct Finding {
    std::uint32_t verdict = CONDUCTOR_UNKNOWN;
    std::uint32_t fault_class = CONDUCTOR_HARD;
    std::string reason{};
    std::string detail{};
    std::int64_t since_unix_ns = 0;

    static Finding healthy() {
        Finding f;
        f.verdict = CONDUCTOR_HEALTHY;
        return f;
    }
    /// Shown as a warning. From a gate, it makes a leader hand over to a fully healthy member.
    static Finding degraded(std::string reason, std::string detail) {
        return {CONDUCTOR_DEGRADED, CONDUCTOR_HARD, std::move(reason), std::move(detail)};
    }
    static Finding unhealthy(std::string reason, std::string detail,
                             std::uint32_t fault_class = CONDUCTOR_HARD) {
        return {CONDUCTOR_UNHEALTHY, fault_class, std::move(reason), std::move(detail)};
    }
    /// The check could not determine the state. The host keeps the last verdict for `hold_for`.
    static Finding unknown(std::string reason, std::string detail) {
        return {CONDUCTOR_UNKNOWN, CONDUCTOR_HARD, std::move(reason), std::move(detail)};
    }
};

namespace detail {
template <class T>
conductor_status judge(void* self, const conductor_call* call, conductor_finding* out) noexcept {
    return guarded(call, [&]() -> conductor_status {
        if (!CONDUCTOR_HAS(conductor_finding, out, detail))
            return CONDUCTOR_INTERNAL;  // shorter than in ABI 0.1
        const Finding found = plugin_of<T>(self).judge(*call);
        out->verdict = found.verdict;
        out->fault_class = found.fault_class;
        out->since_unix_ns = found.since_unix_ns;
        (void)write(out->reason, found.reason);
        (void)write(out->detail, found.detail);
        return CONDUCTOR_OK;
    });
}
}  // namespace detail

class HealthCheck : public Plugin {
public:
    static constexpr const char* kind = CONDUCTOR_HEALTH_CHECK;
    template <class T>
    static constexpr conductor_health_check table{sizeof(conductor_health_check), 0, &detail::judge<T>};

    /// Runs the check once and returns before the deadline. An exception gives the verdict "unknown". [worker]
    virtual Finding judge(const conductor_call& call) = 0;
};

}  // namespace sdk_0_3
}  // namespace conductor

#define CONDUCTOR_EXPORT_HEALTH_CHECK(T) CONDUCTOR_EXPORT_PLUGINS(T)
