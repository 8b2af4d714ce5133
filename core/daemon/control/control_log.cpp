#include "core/daemon/control/control_log.hpp"

#include <utility>
#include <vector>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

void ControlLog::count(const control::Count& counted) {
    const auto success = metrics::success_label(counted.success);
    switch (counted.counter) {
        case control::Counter::starts:
            return metrics_.sequencer_starts.add(success);
        case control::Counter::stops:
            return metrics_.sequencer_stops.add(success);
        case control::Counter::transfers:
            return metrics_.transfers.add(success);
        case control::Counter::state_changes:
            return metrics_.state_entered(
                {counted.loop_state.leader, counted.loop_state.healthy, counted.loop_state.active});
        case control::Counter::start_failures:
            return metrics_.start_failures.add();
        case control::Counter::stop_failures:
            return metrics_.stop_failures.add();
        case control::Counter::failures:
            return metrics_.action_failed(counted.action, counted.reason);
        case control::Counter::fed:
            return metrics_.blocks_fed.add();
        case control::Counter::two_active:  // not an action of the loop, so the label is fixed
            return metrics_.action_failed("fence", "two_active");
        case control::Counter::reorganisations:
            metrics_.reorganisation_depth.set(counted.depth);
            return metrics_.reorganisations.add({{"cause", counted.reason}});
    }
}

void ControlLog::write_log(const control::Line& line) {
    auto& logger = logging::global();
    // A new leader's node often lacks the last block, and the start then posts it.
    const bool ordinary = !compat_ && std::string_view{line.event} == "head_mismatch";
    const auto level = ordinary ? logging::Level::info : line.level;
    if (!logger.enabled(level)) return;
    std::vector<logging::Field> fields;
    fields.reserve(line.fields.size() + 1);
    for (const auto& field : line.fields)
        std::visit([&](const auto& value) { fields.push_back({field.key, value}); }, field.value);
    if (*line.event != '\0') fields.push_back({"event", line.event});
    logger.log(level, line.message, fields);
}

// The health status has one of a few fixed texts, for alerts and labels. These lines add the check and its
// reason.
void ControlLog::check_ended(const control::CheckSettings& settings, Duration took,
                             const control::Finding& found) {
    const auto& name = settings.instance;
    const bool degraded = found.status == control::CheckStatus::degraded;
    metrics_.check_answered(name, took, degraded || found.status == control::CheckStatus::healthy, degraded);
    auto& repeats = repeats_[name];
    if (degraded) {
        if (!repeats.pass(now(), "degraded " + found.reason)) return;
        logging::warn(
            "health check reports a degraded sequencer",
            {{"check", name}, {"reason", found.reason}, {"detail", found.detail}, {"event", "check_degraded"}});
        return;
    }
    if (settings.logs_itself) return repeats.reset();
    if (found.status == control::CheckStatus::unknown) {
        if (!repeats.pass(now(), found.detail)) return;
        logging::warn("health check gave no result",
                      {{"check", name}, {"err", found.detail}, {"event", "check_faulty"}});
        return;
    }
    if (found.status != control::CheckStatus::unhealthy) return repeats.reset();
    if (!repeats.pass(now(), found.reason)) return;
    logging::error(
        "health check reports an unhealthy sequencer",
        {{"check", name}, {"reason", found.reason}, {"detail", found.detail}, {"event", "check_unhealthy"}});
}

void ControlLog::round_ended(const control::HealthStatus& health) {
    metrics_.health_checked(health.text);
    const bool was_healthy = std::exchange(was_healthy_, health.healthy);
    if (!health.healthy) return;
    logging::log(compat_ || !was_healthy ? logging::Level::info : logging::Level::debug,
                 "sequencer is healthy");
}

}  // namespace conductor::daemon
