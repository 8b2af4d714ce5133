#include "core/conductor/control/health_status.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

bool fails(CheckStatus status) {
    return status == CheckStatus::unhealthy;
}

}  // namespace

std::string error_text(FaultClass fault, const std::string& reason) {
    switch (fault) {
        case FaultClass::stale:
            return "sequencer is not healthy";
        case FaultClass::node_down:
            return "cannot connect to sequencer rpc endpoints";
        case FaultClass::supervisor_down:
            return "cannot connect to supervisor rpc endpoint";
        case FaultClass::builder_unreachable:
            return "cannot connect to rollup boost rpc endpoints";
        case FaultClass::builder_partial:
            return "rollup boost is partially healthy, meaning that rbuilder is not healthy but the execution "
                   "client is healthy";
        case FaultClass::builder_down:
            return "rollup boost is not healthy";
        case FaultClass::hard:
            break;
    }
    return reason.empty() ? "sequencer is not healthy" : "sequencer is not healthy: " + reason;
}

peer_status::Health own_health(const HealthStatus& health, const std::optional<peer_status::Head>& el_head,
                               const std::optional<peer_status::Head>& fsm_head) {
    if (health.healthy) return health.degraded ? peer_status::Health::degraded : peer_status::Health::healthy;
    if (health.only_partial) return peer_status::Health::degraded;
    // A node that responds and has the replicated head can lead, however old that head is.
    if (health.only_stale && el_head && fsm_head && *el_head == *fsm_head) return peer_status::Health::stalled;
    return peer_status::Health::unhealthy;
}

HealthAggregator::HealthAggregator(std::vector<CheckSettings> checks) {
    for (auto& settings : checks) checks_.emplace_back().settings = std::move(settings);
}

// An operator adds a check to all members at once. If it cannot run at all, as after a typo in its endpoint, it
// would otherwise make every member unhealthy.
void HealthAggregator::replace(std::vector<CheckSettings> checks) {
    const auto earlier = std::exchange(checks_, {});
    for (auto& settings : checks) {
        const auto same = std::ranges::find_if(earlier, [&](const Check& check) {
            return check.settings.instance == settings.instance && check.settings.plugin == settings.plugin;
        });
        auto& check = checks_.emplace_back(same == earlier.end() ? Check{} : *same);
        if (same == earlier.end() || same->settings.role != settings.role)
            check.untried = !check.counted || check.unknown_since;
        check.settings = std::move(settings);
    }
}

const CheckSettings* HealthAggregator::settings_of(std::string_view instance) const {
    for (const auto& check : checks_)
        if (check.settings.instance == instance) return &check.settings;
    return nullptr;
}

HealthStatus HealthAggregator::record(Instant now, std::size_t number, const Finding& finding) {
    CONDUCTOR_CHECK(number < checks_.size());
    auto& check = checks_[number];
    if (std::exchange(check.skip, false)) return health(now);

    if (finding.status == CheckStatus::unknown) {
        if (!check.unknown_since) check.unknown_since = now;
        check.unreliable_until = now + check.settings.fault_cooldown;
        check.error = finding.detail.empty() ? finding.reason : finding.detail;
        return health(now);
    }
    // The thresholds count from what the member shows. Otherwise a failure after timeouts would make it
    // healthy.
    const auto shown = state_of(now, check).status;
    if (!check.untried && fails(shown) != (check.counted && fails(check.counted->status))) {
        check.counted = Finding{.status = shown, .reason = {}, .detail = {}};
        check.streak = 0;
        check.since = check.unknown_since;
    }
    const bool shows_fault = state_of(now, check).fault;
    const auto unknown_since = std::exchange(check.unknown_since, {});
    check.untried = false;

    const bool turns = !check.counted || fails(check.counted->status) != fails(finding.status);
    if (!turns) {
        if (check.counted->status != finding.status) check.since = now;
        check.streak = 0;
        check.counted = finding;
        return health(now);
    }
    ++check.streak;
    const auto& settings = check.settings;
    const auto needed = fails(finding.status) ? settings.failures_to_unhealthy : settings.successes_to_healthy;
    // The thresholds protect an earlier result against outliers. Without one, a restart would hide a failure.
    if (check.streak >= needed || !check.counted) {
        check.counted = finding;
        check.streak = 0;
        check.since = now;
    } else if (shows_fault && !fails(finding.status)) {
        // It stays a fault of the check, which may cause only one transfer.
        check.unknown_since = unknown_since;
    }
    return health(now);
}

HealthAggregator::CheckState HealthAggregator::state_of(Instant now, const Check& check) {
    const auto* counted = check.counted ? &*check.counted : nullptr;
    const auto last = counted ? counted->status : CheckStatus::unknown;
    if (!check.unknown_since) return {last, counted, false};

    switch (check.settings.on_unknown) {
        case OnUnknown::healthy:
            return {CheckStatus::healthy, counted, false};
        case OnUnknown::unhealthy:
            return {CheckStatus::unhealthy, nullptr, true};
        case OnUnknown::hold:
            break;
    }
    if (now - *check.unknown_since < check.settings.hold_for) return {last, counted, false};
    return {CheckStatus::unhealthy, nullptr, true};
}

HealthStatus HealthAggregator::health(Instant now) const {
    HealthStatus health;
    bool stale = true;
    bool partial = true;
    bool faults = true;
    bool certificates = true;
    for (const auto& check : checks_) {
        if (check.settings.role == CheckRole::gate && (!check.counted || check.untried)) health.unproven = true;
        if (check.role() != CheckRole::gate) continue;
        if (now < check.unreliable_until) health.unreliable = true;
        const auto state = state_of(now, check);
        if (state.status == CheckStatus::degraded && !std::exchange(health.degraded, true) && health.healthy)
            health.detail = "check " + check.settings.instance + " is degraded: " +
                            (state.finding->detail.empty() ? state.finding->reason : state.finding->detail);
        if (!fails(state.status)) continue;

        const auto fault = state.finding ? state.finding->fault : FaultClass::hard;
        stale = stale && fault == FaultClass::stale;
        partial = partial && fault == FaultClass::builder_partial;
        faults = faults && state.fault;
        certificates = certificates && check.settings.tests_certificate;
        if (fault != FaultClass::stale && fault != FaultClass::builder_partial) {
            health.failing.insert(check.settings.instance);
            health.failed_at = std::max(health.failed_at, state.fault ? check.unknown_since : check.since);
        }
        health.fault_cooldown = std::max(health.fault_cooldown, check.settings.fault_cooldown);
        if (!std::exchange(health.healthy, false)) continue;  // the first failing gate gives the text

        health.fault = fault;
        health.gate = check.settings.instance;
        if (state.finding) {
            health.text = error_text(fault, check.settings.names_reason ? state.finding->reason : "");
            health.detail = state.finding->detail;
        } else {
            health.text = error_text(fault, check.settings.names_reason ? "other" : "");
            health.detail = "check " + check.settings.instance + " has no result" +
                            (check.error.empty() ? "" : ": " + check.error);
        }
    }
    if (health.healthy) return health;
    health.only_stale = stale;
    health.only_certificates = certificates;
    health.only_partial = partial;
    health.only_faults = faults;
    health.degraded = false;
    return health;
}

std::optional<Instant> HealthAggregator::next_deadline(Instant now) const {
    std::optional<Instant> next;
    for (const auto& check : checks_) {
        if (!check.unknown_since || check.settings.on_unknown != OnUnknown::hold) continue;
        const auto ends = *check.unknown_since + check.settings.hold_for;
        if (ends > now && (!next || ends < *next)) next = ends;
    }
    return next;
}

void HealthAggregator::skip_next() {
    for (auto& check : checks_) check.skip = true;
}

std::vector<CheckReport> HealthAggregator::report(Instant now) const {
    std::vector<CheckReport> reports;
    for (const auto& check : checks_) {
        const auto state = state_of(now, check);
        auto& report = reports.emplace_back();
        report.instance = check.settings.instance;
        report.role = check.role();
        report.status = state.status;
        report.plugin = check.settings.plugin;
        report.since = state.fault ? check.unknown_since : check.since;
        report.broken_since = check.unknown_since;
        if (check.unknown_since) report.error = check.error;
        if (state.finding) {
            report.fault = state.finding->fault;
            report.reason = state.finding->reason;
            report.detail = state.finding->detail;
            report.since_unix = state.finding->since_unix;
        }
    }
    return reports;
}

bool ClockJumpDetector::jumped(Instant now, std::chrono::nanoseconds wall_since_epoch) {
    const auto offset = wall_since_epoch - now.time_since_epoch();
    const auto before = std::exchange(offset_, offset);
    return before && std::chrono::abs(offset - *before) > tolerance_;
}

}  // namespace conductor::control
