// The daemon's metrics and the text of a scrape. Callers update most families of the catalogue directly. The
// functions here are for events that need several labels or families. Any thread; an update takes a short lock
// and never fails.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/metrics/catalogue.hpp"
#include "core/conductor/metrics/gauge_values.hpp"

namespace conductor::metrics {

/// `success="true"` or `success="false"`.
[[nodiscard]] Labels success_label(bool success);

/// One series of a plugin, as its descriptor declares it.
struct PluginSeries {
    std::string_view instance;
    std::string_view name;
    std::string_view summary;
    std::string_view label;  ///< empty if the metric has no label
    std::string_view label_value;
};

class Metrics : public Catalogue {
public:
    /// `version` as `--version` prints it.
    explicit Metrics(const std::string& version);

    /// The response of the metrics port: Prometheus text v0.0.4, families and series sorted as Go sorts them.
    /// Counts the scrape.
    [[nodiscard]] std::string scrape();

    /// One combined health result. `error` is op-conductor's fixed text, or empty if the sequencer is healthy.
    void health_checked(std::string_view error);
    /// One result of one check.
    void check_answered(std::string_view check, Duration took, bool passed, bool degraded = false);
    void state_entered(const NodeState& state);
    /// Both values become labels, so they must be fixed words, never an error text.
    void action_failed(std::string_view action, std::string_view reason);
    /// Creates the relay's series at zero. Without a relay they are absent, so its alerts cannot fire.
    void relay_started();
    /// `source` must not contain credentials.
    void builder_connection_tried(const std::string& source, bool success);

    // ---- gauges: an unknown value has no series
    void show(const RaftGauges& raft);
    void show(const ChainGauges& chain);
    void show(const std::vector<PeerRpc>& peers);
    /// A scrape shows it while it is current.
    void show(DiagnosisGauges found);

    // ---- plugins: `op_conductor_plugin_NAME{plugin="INSTANCE",…}`
    /// If the name is invalid, or another plugin uses it for the other type, the value is refused and counted.
    void plugin_gauge(const PluginSeries& series, double value);
    void plugin_counter(const PluginSeries& series, std::uint64_t delta);
    /// Removes the gauges of this instance, because their last values could keep an alert firing.
    void plugin_removed(const std::string& instance);

private:
    /// With the gauges of the diagnosis as they are at this moment.
    [[nodiscard]] std::vector<prometheus::MetricFamily> collect();

    std::mutex diagnosis_mutex_;
    std::optional<DiagnosisGauges> diagnosis_;
    std::atomic<int> scraping_{0};
    std::mutex plugin_mutex_;  ///< guards the families of plugins, which are created with their first value
    std::map<std::string, Gauges> plugin_gauges_;
    std::map<std::string, Counters> plugin_counters_;
};

}  // namespace conductor::metrics
