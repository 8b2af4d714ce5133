// Forwards all plugin metrics, and keeps the head number, head ages and peer counts of the bundled checks for
// the daemon's own gauges. A value that is older than ten seconds is unknown. Any thread.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/conductor/metrics/metrics.hpp"
#include "core/lib/base/clock.hpp"
#include "core/plugin/services/ports.hpp"

namespace conductor::opstack {

class NodeGauges final : public plugin::PluginMetrics {
public:
    /// Shared ownership, because an abandoned call may report a value after shutdown has begun.
    explicit NodeGauges(std::shared_ptr<metrics::Metrics> registry) : metrics_{std::move(registry)} {}

    /// Registers an instance of the bundled plugin `id`. Call before it runs.
    void add_bundled_check(const std::string& instance, const std::string& id);
    /// Forgets an instance that has been removed, and its gauges.
    void remove(const std::string& instance);

    void gauge(const plugin::MetricSeries& series, double value) override;
    void count(const plugin::MetricSeries& series, std::uint64_t delta) override {
        metrics_->plugin_counter(series, delta);
    }

    /// Sets the fields of `chain` to the values that are current at `now`.
    void show(Instant now, metrics::ChainGauges& chain) const;

private:
    struct Sample {
        double value{0};
        Instant at;
    };
    [[nodiscard]] std::optional<double> recent_value(Instant now, const char* id, const char* name) const;

    std::shared_ptr<metrics::Metrics> metrics_;
    mutable std::mutex mutex_;  // workers and the core thread use both maps
    std::map<std::string, std::string, std::less<>> ids_;
    std::map<std::pair<std::string, std::string>, Sample> samples_;
};

}  // namespace conductor::opstack
