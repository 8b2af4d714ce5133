// Combines the results of the health checks into one status (docs/design/control-loop.md#health-status). Only
// gates decide, and the first failing gate in configured order gives the error text. Thresholds suppress single
// outliers. A gate that has no result yet neither passes nor fails. Pure; core thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::control {

enum class CheckStatus : std::uint8_t { unknown, healthy, unhealthy, degraded };
/// Empty for unknown.
[[nodiscard]] constexpr std::string_view to_text(CheckStatus status) noexcept {
    constexpr std::string_view names[] = {"", "healthy", "unhealthy", "degraded"};
    return names[static_cast<std::size_t>(status)];
}

enum class FaultClass : std::uint8_t {
    hard,
    stale,  ///< only the head's age is wrong
    node_down,
    supervisor_down,
    builder_unreachable,
    builder_partial,
    builder_down,
};

/// The result of one run. `reason` is one of the check's declared reasons; `detail` is for the log.
struct Finding {
    CheckStatus status{CheckStatus::unknown};
    FaultClass fault{FaultClass::hard};
    std::string reason;
    std::string detail;
    std::chrono::nanoseconds since_unix{
        0};  ///< start of this state according to the check, or 0; only displayed
};

/// The combined health of the sequencer.
struct HealthStatus {
    bool healthy{true};                  ///< true before the first check, as in op-conductor
    FaultClass fault{FaultClass::hard};  ///< of the first failing gate; unused while healthy
    std::string text;                    ///< error text and metric label; empty while healthy
    std::string detail;                  ///< of the first failing gate, or else of the first degraded one
    bool only_stale{false};              ///< every failing gate is STALE: the chain has stalled
    bool only_partial{false};            ///< every failing gate is BUILDER_PARTIAL
    bool only_certificates{false};       ///< every failing gate tests a certificate
    bool only_faults{false};             ///< unhealthy only because checks gave no result for too long
    bool degraded{false};                ///< healthy, but a gate reports "degraded"
    bool unproven{false};                ///< a gate has had no result yet
    bool unreliable{false};              ///< a run of a gate has had no result within its `fault_cooldown`
    /// The minimum time between two transfers that are caused by `only_faults`: the largest value among the
    /// failing gates.
    Duration fault_cooldown{};
    std::string gate{};  ///< the name of the first failing gate
    /// The names of the failing gates. An old head and a missing builder do not count.
    std::set<std::string> failing{};
    std::optional<Instant> failed_at{};  ///< when the last of those began to fail
    friend bool operator==(const HealthStatus&, const HealthStatus&) = default;
};

/// The error text for a class of fault. A non-empty `reason` is appended for `hard` only.
[[nodiscard]] std::string error_text(FaultClass fault, const std::string& reason);

/// The health that this member reports to the others.
[[nodiscard]] peer_status::Health own_health(const HealthStatus& health,
                                             const std::optional<peer_status::Head>& el_head,
                                             const std::optional<peer_status::Head>& fsm_head);

enum class CheckRole : std::uint8_t { gate, advice };
enum class OnUnknown : std::uint8_t { hold, unhealthy, healthy };

struct CheckSettings {
    std::string instance;
    std::string plugin{};  ///< its id
    CheckRole role{CheckRole::gate};
    bool names_reason{true};  ///< false for bundled checks, whose error text is that of op-conductor
    bool logs_itself{false};  ///< the check writes op-conductor's log lines, so the daemon adds none
    bool tests_certificate{
        false};  ///< it presents a client certificate, and those of all members may expire at once
    std::uint32_t failures_to_unhealthy{1};
    std::uint32_t successes_to_healthy{1};
    OnUnknown on_unknown{OnUnknown::hold};
    Duration hold_for{std::chrono::seconds{3}};
    Duration fault_cooldown{std::chrono::seconds{60}};  ///< between two transfers for its faults
};

/// One check as `conductor_healthReport` shows it.
struct CheckReport {
    std::string instance;
    CheckRole role{CheckRole::gate};
    CheckStatus status{CheckStatus::unknown};  ///< the effective status, after thresholds
    FaultClass fault{FaultClass::hard};
    std::string reason;
    std::string detail;
    std::optional<Instant> since;            ///< last change of `status`; empty before the first result
    std::chrono::nanoseconds since_unix{0};  ///< the same according to the check, or 0
    std::optional<Duration> took;            ///< duration of the last run; empty if none has ended
    std::string plugin{};
    /// The first of the runs without a result, if the last run had none.
    std::optional<Instant> broken_since{};
    std::string error{};  ///< why the last run had no result
};

class HealthAggregator {
public:
    explicit HealthAggregator(std::vector<CheckSettings> checks);

    /// A check keeps its state if its name and its plugin stay. A new gate only gives advice until its first
    /// result.
    void replace(std::vector<CheckSettings> checks);
    /// Null if no check has this name.
    [[nodiscard]] const CheckSettings* settings_of(std::string_view instance) const;

    /// Records a result of check number `check`, and returns the new status.
    [[nodiscard]] HealthStatus record(Instant now, std::size_t check, const Finding& finding);
    /// The current status. It changes without a new result when `hold_for` runs out.
    [[nodiscard]] HealthStatus health(Instant now) const;
    /// When health() may change by itself.
    [[nodiscard]] std::optional<Instant> next_deadline(Instant now) const;
    /// Drops the next result of every check, after a jump of the wall clock.
    void skip_next();
    [[nodiscard]] std::vector<CheckReport> report(Instant now) const;

private:
    struct Check {
        CheckSettings settings;
        std::optional<Finding> counted;  ///< the last finding that passed the thresholds
        std::uint32_t streak{0};         ///< consecutive results that contradict `counted`
        std::optional<Instant> since;
        std::optional<Instant> unknown_since;
        Instant unreliable_until{Instant::min()};
        std::string error;
        bool skip{false};
        bool untried{false};  ///< it became a gate at run time, and has had no result since

        [[nodiscard]] CheckRole role() const { return untried ? CheckRole::advice : settings.role; }
    };
    struct CheckState {
        CheckStatus status{CheckStatus::unknown};
        const Finding* finding{nullptr};
        bool fault{false};  ///< unhealthy because it gave no result for too long
    };
    [[nodiscard]] static CheckState state_of(Instant now, const Check& check);

    std::vector<Check> checks_;
};

/// Detects jumps of the wall clock.
class ClockJumpDetector {
public:
    explicit ClockJumpDetector(Duration tolerance) : tolerance_{tolerance} {}
    /// Whether the wall clock has moved against the steady one by more than the tolerance since the last call.
    [[nodiscard]] bool jumped(Instant now, std::chrono::nanoseconds wall_since_epoch);

private:
    Duration tolerance_;
    std::optional<std::chrono::nanoseconds> offset_;
};

}  // namespace conductor::control
