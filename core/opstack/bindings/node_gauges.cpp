#include "core/opstack/bindings/node_gauges.hpp"

#include "core/lib/runtime/clock.hpp"

namespace conductor::opstack {

namespace {

constexpr auto max_gauge_age = std::chrono::seconds{10};
constexpr const char* node_sync = "io.conductord.op-node-sync";
constexpr const char* node_peers = "io.conductord.op-node-peers";
constexpr const char* engine_peers = "io.conductord.el-peers";

std::optional<std::uint64_t> as_count(const std::optional<double>& value) {
    if (!value || *value < 0) return std::nullopt;
    return static_cast<std::uint64_t>(*value);
}

std::optional<Duration> as_duration(const std::optional<double>& value) {
    if (!value) return std::nullopt;
    return std::chrono::duration_cast<Duration>(std::chrono::duration<double>{*value});
}

}  // namespace

void NodeGauges::add_bundled_check(const std::string& instance, const std::string& id) {
    const std::lock_guard lock{mutex_};
    ids_[instance] = id;
}

void NodeGauges::remove(const std::string& instance) {
    metrics_->plugin_removed(instance);
    const std::lock_guard lock{mutex_};
    ids_.erase(instance);
}

void NodeGauges::gauge(const plugin::MetricSeries& series, double value) {
    metrics_->plugin_gauge(series, value);
    const std::lock_guard lock{mutex_};
    const auto known = ids_.find(series.instance);
    if (known == ids_.end() || !series.label.empty()) return;
    samples_[{known->second, std::string{series.name}}] = {value, now()};
}

std::optional<double> NodeGauges::recent_value(Instant now, const char* id, const char* name) const {
    const auto found = samples_.find({id, name});
    if (found == samples_.end() || now - found->second.at > max_gauge_age) return std::nullopt;
    return found->second.value;
}

void NodeGauges::show(Instant now, metrics::ChainGauges& chain) const {
    const std::lock_guard lock{mutex_};
    chain.cl_head = as_count(recent_value(now, node_sync, "unsafe_head_number"));
    chain.unsafe_age = as_duration(recent_value(now, node_sync, "unsafe_head_age_seconds"));
    chain.safe_age = as_duration(recent_value(now, node_sync, "safe_head_age_seconds"));
    chain.cl_peers = as_count(recent_value(now, node_peers, "connected_peers"));
    chain.el_peers = as_count(recent_value(now, engine_peers, "connected_peers"));
}

}  // namespace conductor::opstack
