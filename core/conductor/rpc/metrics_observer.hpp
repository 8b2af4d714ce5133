// Counts the RPC server's events in the metrics and forwards them to another observer. Any network thread.
#pragma once

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/rpc/observer.hpp"

namespace conductor::rpc {

void count_refusal(metrics::Metrics& metrics, const http::Refusal& refusal);

class MetricsObserver final : public RpcObserver {
public:
    /// Both outlive the observer.
    MetricsObserver(metrics::Metrics& metrics, RpcObserver& next) : metrics_{metrics}, next_{next} {}
    /// Creates the series of these methods at zero.
    void create_series(const std::vector<std::string>& methods);

    void call_answered(const CallRecord& record) override;
    void caller_refused(const http::Refusal& refusal) override { count_refusal(metrics_, refusal); }
    void payload_transcoded(Duration took) override;
    void commit_begins(BlockNumber number, const BlockHash& hash) override {
        next_.commit_begins(number, hash);
    }
    void commit_answered(const CommitRecord& record) override;
    void body_refused(std::uint64_t declared, std::uint64_t limit) override;
    void connection_refused() override;

private:
    metrics::Metrics& metrics_;
    RpcObserver& next_;
};

}  // namespace conductor::rpc
