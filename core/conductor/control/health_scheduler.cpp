#include "core/conductor/control/health_scheduler.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

std::vector<CheckSettings> settings_in(const std::vector<CheckPlan>& plans) {
    std::vector<CheckSettings> settings;
    settings.reserve(plans.size());
    for (const auto& plan : plans) settings.push_back(plan.settings);
    return settings;
}

// Missed runs are skipped.
void move_past(Instant& due, Duration interval, Instant now) {
    if (due > now) return;
    due += ((now - due) / interval + 1) * interval;
}

// Ignores the detail, which is only logged and changes with every run, and what can wait for the round's end.
bool same_status(HealthStatus a, const HealthStatus& b) {
    a.detail = b.detail;
    a.unproven = b.unproven;
    a.unreliable = b.unreliable;
    return a == b;
}

}  // namespace

HealthScheduler::HealthScheduler(const HealthSchedulerSettings& settings, Instant now)
    : round_interval_{settings.round_interval},
      aggregator_{settings_in(settings.checks)},
      wall_{settings.wall_tolerance},
      next_round_{now + settings.round_interval} {
    CONDUCTOR_CHECK(round_interval_ > Duration::zero());
    checks_.reserve(settings.checks.size());
    for (const auto& plan : settings.checks) {
        CONDUCTOR_CHECK(plan.interval > Duration::zero());
        checks_.push_back({plan.settings.instance, plan.interval, plan.limit,
                           std::min(now + plan.interval, next_round_), std::nullopt, std::nullopt});
    }
}

SchedulerOutput HealthScheduler::wake(Instant now, std::chrono::nanoseconds wall) {
    SchedulerOutput step;
    expire(now);
    close_if_over(now, step);
    const bool round_begins = now >= next_round_;
    if (round_begins) {
        if (open_) close(now, step);
        move_past(next_round_, round_interval_, now);
        open_ = true;
        reported_early_ = false;
        step.wall_jumped = wall_.jumped(now, wall);
        if (step.wall_jumped) aggregator_.skip_next();
    }
    begin_due(now, round_begins, step);
    close_if_over(now, step);
    report_if_changed(now, step);
    return step;
}

SchedulerOutput HealthScheduler::found(Instant now, CheckRunId run_id, const std::optional<Finding>& finding) {
    SchedulerOutput step;
    const auto check = std::find_if(checks_.begin(), checks_.end(), [&](const Check& candidate) {
        return candidate.running && candidate.running->run_id == run_id;
    });
    if (check == checks_.end()) return step;
    if (finding) check->took = now - check->running->begun;
    if (finding && (finding->status == CheckStatus::healthy || finding->status == CheckStatus::degraded))
        check->passed_at = check->running->begun;
    if (!finding) check->due = std::min(check->due, next_round_);
    check->running.reset();
    awaited_.erase(run_id);
    if (finding) (void)aggregator_.record(now, static_cast<std::size_t>(check - checks_.begin()), *finding);
    close_if_over(now, step);
    report_if_changed(now, step);
    return step;
}

SchedulerOutput HealthScheduler::replace(Instant now, const std::vector<CheckPlan>& plans) {
    auto removed = std::exchange(checks_, {});
    for (const auto& plan : plans) {
        CONDUCTOR_CHECK(plan.interval > Duration::zero());
        const auto& name = plan.settings.instance;
        if (const auto same = std::ranges::find(removed, name, &Check::instance); same != removed.end()) {
            checks_.push_back({name, plan.interval, plan.limit, std::min(same->due, next_round_), same->running,
                               same->took, same->passed_at});
            removed.erase(same);
        } else {
            checks_.push_back({name, plan.interval, plan.limit, next_round_, std::nullopt, std::nullopt});
        }
    }
    for (const auto& check : removed)
        if (check.running) awaited_.erase(check.running->run_id);
    aggregator_.replace(settings_in(plans));
    SchedulerOutput step;
    close_if_over(now, step);
    report_if_changed(now, step);
    return step;
}

Instant HealthScheduler::next_deadline(Instant now) const {
    auto next = next_round_;
    for (const auto& check : checks_) {
        next = std::min(next, check.due);
        if (check.running) next = std::min(next, check.running->deadline);
    }
    if (const auto held = aggregator_.next_deadline(now)) next = std::min(next, *held);
    return next;
}

std::vector<CheckReport> HealthScheduler::report(Instant now) const {
    auto reports = aggregator_.report(now);
    for (std::size_t i = 0; i < reports.size(); ++i) reports[i].took = checks_[i].took;
    return reports;
}

std::optional<Instant> HealthScheduler::certificates_passed_at(Instant now) const {
    std::optional<Instant> oldest;
    for (const auto& check : checks_) {
        const auto* settings = aggregator_.settings_of(check.instance);
        if (settings == nullptr || !settings->tests_certificate || settings->role != CheckRole::gate) continue;
        const auto passed_at = std::max(check.passed_at.value_or(Instant::min()), now - peer_status::long_ago);
        oldest = std::min(oldest.value_or(Instant::max()), passed_at);
    }
    return oldest;
}

// A timeout proves nothing about the sequencer, so its result is "unknown". HealthAggregator decides how long
// that is tolerated.
void HealthScheduler::expire(Instant now) {
    for (std::size_t i = 0; i < checks_.size(); ++i) {
        auto& running = checks_[i].running;
        if (!running || now < running->deadline) continue;
        awaited_.erase(running->run_id);
        checks_[i].took = now - running->begun;
        running.reset();
        (void)aggregator_.record(now, i,
                                 {CheckStatus::unknown, FaultClass::hard, {}, "no answer within its limit"});
    }
}

void HealthScheduler::begin_due(Instant now, bool round_begins, SchedulerOutput& step) {
    for (std::size_t i = 0; i < checks_.size(); ++i) {
        auto& check = checks_[i];
        if (now < check.due) continue;
        move_past(check.due, check.interval, now);
        if (check.running) continue;
        const CheckRunId run_id{++runs_};
        check.running = {run_id, now, now + check.limit};
        if (round_begins) awaited_.insert(run_id);
        step.begin.push_back({run_id, i, check.limit, check.instance});
    }
}

void HealthScheduler::close_if_over(Instant now, SchedulerOutput& step) {
    if (open_ && awaited_.empty()) close(now, step);
}

void HealthScheduler::close(Instant now, SchedulerOutput& step) {
    open_ = false;
    awaited_.clear();
    auto health = aggregator_.health(now);
    step.again = reported_early_ && same_status(health, reported_);
    step.health = reported_ = std::move(health);
    step.ended = true;
}

void HealthScheduler::report_if_changed(Instant now, SchedulerOutput& step) {
    auto health = aggregator_.health(now);
    if (same_status(health, reported_)) return;
    step.health = reported_ = std::move(health);
    reported_early_ = open_;
}

}  // namespace conductor::control
