// The interface behind the RPC methods that report this member's state, the other members, health checks and
// plugins. The daemon implements it.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/health_status.hpp"
#include "core/conductor/peer_status/table.hpp"

namespace conductor::control {

using UnixTime = std::chrono::nanoseconds;  ///< since the Unix epoch, by the wall clock

/// The start of a check's current state. The check's own value wins, unless it is missing or in the future.
[[nodiscard]] inline std::optional<UnixTime> shown_since(const CheckReport& report,
                                                         const std::optional<UnixTime>& counted, UnixTime now) {
    const bool plausible = report.since_unix > UnixTime::zero() && report.since_unix <= now;
    return plausible ? std::optional<UnixTime>{report.since_unix} : counted;
}

struct HealthReport {
    struct Check {
        CheckReport report;
        std::string plugin;             ///< its id
        std::optional<UnixTime> since;  ///< start of its state; empty before the first result
        std::optional<UnixTime> broken_since{};
    };
    HealthStatus health;
    std::optional<UnixTime> since;  ///< empty before the first result
    std::vector<Check> checks;      ///< in configured order
};

/// One plugin instance, as `conductor_plugins` shows it.
struct PluginRow {
    static constexpr const char* working = "at work";

    std::string instance;
    std::string id;
    std::string kind;
    std::string version;
    std::string abi;    ///< of the library, `0.1`
    std::string path;   ///< of the library
    std::string state;  ///< `healthy, 3 ms` for a check with a result, `working`, or why it fails
    std::string note;   ///< a remark on its configuration, appended to `state`; usually empty
};

/// Any thread. Each `done` runs exactly once on the core thread, unless the provider has been stopped.
class StatusProvider {
public:
    virtual ~StatusProvider() = default;
    /// First asks the execution client for its head. If that takes longer than a polling member would wait, the
    /// head is reported as unknown.
    virtual void own_status(std::function<void(peer_status::Status)> done) = 0;
    virtual void peers(std::function<void(peer_status::View)> done) = 0;
    virtual void health(std::function<void(HealthReport)> done) = 0;
    /// Checks first, in configured order.
    virtual void plugins(std::function<void(std::vector<PluginRow>)> done) = 0;
};

}  // namespace conductor::control
