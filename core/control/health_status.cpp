#include "core/control/health_status.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"

namespace conductor::control {

namespace {

bool fails(CheckStatus status) {
    return status == CheckStatus::unhealthy;
}

}  // namespace

std::string identity(FaultClass fault, const std::string& reason) {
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

peer_status::Health own_health(const HealthStatus& verdict, const std::optional<peer_status::Head>& el_head,
                               const std::optional<peer_status::Head>& fsm_head) {
    if (verdict.healthy) return verdict.degraded ? peer_status::Health::degraded : peer_status::Health::healthy;
    if (verdict.only_partial) return peer_status::Health::degraded;
    // A node that responds and has the replicated head can lead, however old that head is.
    if (verdict.only_stale && el_head && fsm_head && *el_head == *fsm_head) return peer_status::Health::stalled;
    return peer_status::Health::unhealthy;
}

HealthAggregator::HealthAggregator(std::vector<CheckSettings> checks) {
    for (auto& settings : checks) checks_.emplace_back().settings = std::move(settings);
}

HealthStatus HealthAggregator::record(Instant now, std::size_t number, const Finding& finding) {
    CONDUCTOR_CHECK(number < checks_.size());
    auto& check = checks_[number];
    if (std::exchange(check.skip, false)) return verdict(now);

    if (finding.status == CheckStatus::unknown) {
        if (!check.unknown_since) check.unknown_since = now;
        return verdict(now);
    }
    check.unknown_since.reset();

    const bool turns = !check.counted || fails(check.counted->status) != fails(finding.status);
    if (!turns) {
        check.streak = 0;
        check.counted = finding;
        return verdict(now);
    }
    ++check.streak;
    const auto& settings = check.settings;
    const auto needed = fails(finding.status) ? settings.failures_to_unhealthy : settings.successes_to_healthy;
    // A check without a result counts as healthy, so its first success needs no streak.
    const bool first_success = !check.counted && !fails(finding.status);
    if (check.streak >= needed || first_success) {
        check.counted = finding;
        check.streak = 0;
        check.since = now;
    }
    return verdict(now);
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

HealthStatus HealthAggregator::verdict(Instant now) const {
    HealthStatus verdict;
    bool stale = true;
    bool partial = true;
    bool faults = true;
    for (const auto& check : checks_) {
        if (check.settings.role != CheckRole::gate) continue;
        const auto state = state_of(now, check);
        if (state.status == CheckStatus::degraded) verdict.degraded = true;
        if (!fails(state.status)) continue;

        const auto fault = state.finding ? state.finding->fault : FaultClass::hard;
        stale = stale && fault == FaultClass::stale;
        partial = partial && fault == FaultClass::builder_partial;
        faults = faults && state.fault;
        verdict.fault_cooldown =
            std::max(verdict.fault_cooldown.value_or(Duration::zero()), check.settings.fault_cooldown);
        if (!std::exchange(verdict.healthy, false)) continue;  // the first failing gate gives the text

        verdict.fault = fault;
        if (state.finding) {
            verdict.text = identity(fault, check.settings.names_reason ? state.finding->reason : "");
            verdict.detail = state.finding->detail;
        } else {
            verdict.text = identity(fault, check.settings.names_reason ? "other" : "");
            verdict.detail = "check " + check.settings.instance + " could not tell";
        }
    }
    if (verdict.healthy) return verdict;
    verdict.only_stale = stale;
    verdict.only_partial = partial;
    verdict.only_faults = faults;
    verdict.degraded = false;
    return verdict;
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
        report.role = check.settings.role;
        report.status = state.status;
        report.since = check.since;
        if (state.finding) {
            report.fault = state.finding->fault;
            report.reason = state.finding->reason;
            report.detail = state.finding->detail;
            report.since_unix = state.finding->since_unix;
        }
    }
    return reports;
}

bool WallWatch::jumped(Instant now, std::chrono::nanoseconds wall_since_epoch) {
    const auto offset = wall_since_epoch - now.time_since_epoch();
    const auto before = std::exchange(offset_, offset);
    return before && std::chrono::abs(offset - *before) > tolerance_;
}

}  // namespace conductor::control
