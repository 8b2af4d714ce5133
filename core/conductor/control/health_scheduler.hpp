// Decides when each health check runs and when the health status is reported
// (docs/design/control-loop.md#health-status). Each check has its own interval and timeout, without jitter. A
// check that is still running when it is due is skipped once. A round begins every `healthcheck.interval`. It
// ends when its checks have ended or the next round begins, and then reports the status even if that is
// unchanged. A change is reported at once. Pure; core thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/control/health_status.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::control {

/// Identifies one run of one check; never reused.
using CheckRunId = Ordinal<struct CheckRunIdTag>;

struct CheckPlan {
    CheckSettings settings;
    Duration interval{std::chrono::seconds{1}};
    Duration limit{std::chrono::seconds{5}};
};

struct HealthSchedulerSettings {
    Duration round_interval{std::chrono::seconds{1}};  ///< `healthcheck.interval`
    /// If the wall clock jumps by more than this, the next result of every check is dropped.
    Duration wall_tolerance{std::chrono::seconds{3}};
    std::vector<CheckPlan> checks;
};

struct SchedulerOutput {
    struct Begin {
        CheckRunId run_id;
        std::size_t check{0};
        Duration limit{};
        std::string instance{};
    };
    std::vector<Begin> begin;
    std::optional<HealthStatus> health;  ///< the status to report now
    bool ended{false};                   ///< a round has ended
    bool again{false};                   ///< this round has already reported the same status
    bool wall_jumped{false};             ///< the next finding of every check will be dropped
};

class HealthScheduler {
public:
    /// Every check runs with the first round at the latest.
    HealthScheduler(const HealthSchedulerSettings& settings, Instant now);

    /// Processes all deadlines up to `now`. `wall` is the time since the Unix epoch.
    [[nodiscard]] SchedulerOutput wake(Instant now, std::chrono::nanoseconds wall);
    /// A run has ended. `finding` is empty if the check was busy; it then runs with the next round. A run that
    /// has timed out before is ignored.
    [[nodiscard]] SchedulerOutput found(Instant now, CheckRunId run_id, const std::optional<Finding>& finding);
    /// As HealthAggregator::replace(). Every check runs with the next round, and the run of a removed one is
    /// ignored.
    [[nodiscard]] SchedulerOutput replace(Instant now, const std::vector<CheckPlan>& plans);
    [[nodiscard]] const CheckSettings* settings_of(std::string_view instance) const {
        return aggregator_.settings_of(instance);
    }
    [[nodiscard]] bool unproven(Instant now) const { return aggregator_.health(now).unproven; }

    /// The latest time for the next wake().
    [[nodiscard]] Instant next_deadline(Instant now) const;
    [[nodiscard]] std::vector<CheckReport> report(Instant now) const;
    /// Every gate that tests a certificate has passed a run that began then or later. Empty without such a
    /// gate.
    [[nodiscard]] std::optional<Instant> certificates_passed_at(Instant now) const;

private:
    struct Running {
        CheckRunId run_id;
        Instant begun;
        Instant deadline;
    };
    struct Check {
        std::string instance;
        Duration interval;
        Duration limit;
        Instant due;
        std::optional<Running> running;
        std::optional<Duration> took;
        std::optional<Instant> passed_at{};  ///< when the last run began that has passed
    };
    void expire(Instant now);
    void begin_due(Instant now, bool round_begins, SchedulerOutput& step);
    void close_if_over(Instant now, SchedulerOutput& step);
    void close(Instant now, SchedulerOutput& step);
    void report_if_changed(Instant now, SchedulerOutput& step);

    Duration round_interval_;
    std::vector<Check> checks_;
    HealthAggregator aggregator_;
    ClockJumpDetector wall_;
    Instant next_round_;
    bool open_{false};
    bool reported_early_{false};    ///< the open round has already reported `reported_`
    std::set<CheckRunId> awaited_;  ///< runs that the open round waits for
    std::uint64_t runs_{0};
    HealthStatus reported_;
};

}  // namespace conductor::control
