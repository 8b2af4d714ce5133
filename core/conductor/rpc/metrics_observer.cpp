#include "core/conductor/rpc/metrics_observer.hpp"

namespace conductor::rpc {

namespace {

metrics::Labels method_labels(std::string_view method) {
    return {{"rpc", "main"}, {"method", std::string{method}}};
}

metrics::Labels response_labels(metrics::Labels labels, const std::optional<int>& error_code) {
    labels.emplace("error", error_code ? "rpc_" + std::to_string(*error_code) : "<nil>");
    return labels;
}

}  // namespace

void count_refusal(metrics::Metrics& metrics, const http::Refusal& refusal) {
    metrics.access_refusals.add({{"port", std::string{refusal.port}},
                                 {"caller", std::string{refusal.caller}},
                                 {"missing", std::string{refusal.missing}},
                                 {"enforced", refusal.enforced ? "true" : "false"}});
}

void MetricsObserver::create_series(const std::vector<std::string>& methods) {
    for (const auto& method : methods) {
        const auto labels = method_labels(method);
        for (auto* counter : {&metrics_.rpc_requests, &metrics_.rpc_params, &metrics_.rpc_results})
            counter->add(labels, 0);
        metrics_.rpc_responses.add(response_labels(labels, std::nullopt), 0);
        metrics_.rpc_time.create(labels);
    }
}

void MetricsObserver::call_answered(const CallRecord& record) {
    const auto labels = method_labels(record.method);
    if (record.notification) {
        metrics_.rpc_notifications.add(labels);  // and nothing else, as in Go
    } else {
        metrics_.rpc_requests.add(labels);
        metrics_.rpc_time.observe(labels, record.took);
        metrics_.rpc_responses.add(response_labels(labels, record.error_code));
        metrics_.rpc_params.add(labels, record.params_bytes);
        if (!record.error_code) metrics_.rpc_results.add(labels, record.result_bytes);
    }
    next_.call_answered(record);
}

void MetricsObserver::payload_transcoded(Duration took) {
    metrics_.transcode_time.observe(took);
    next_.payload_transcoded(took);
}

void MetricsObserver::commit_answered(const CommitRecord& record) {
    const bool stored = record.error.empty();
    const bool binary = record.via == CommitVia::binary;
    metrics_.commits.add({{"result", stored ? "success" : "failure"}});
    metrics_.commit_time.observe({{"transport", binary ? "binary" : "json"}}, record.took);
    if (binary) metrics_.binary_commit_time.observe(metrics::success_label(stored), record.took);
    // Base's fork of op-conductor counts only successful commits in these two families.
    if (stored) {
        metrics_.payload_bytes.observe(record.bytes);
        metrics_.replication_time.observe(record.took);
    }
    next_.commit_answered(record);
}

void MetricsObserver::body_refused(std::uint64_t declared, std::uint64_t limit) {
    metrics_.bodies_refused.add();
    next_.body_refused(declared, limit);
}

void MetricsObserver::connection_refused() {
    metrics_.connections_refused.add();
    next_.connection_refused();
}

}  // namespace conductor::rpc
