// The handler of the metrics port. As in op-conductor, every path and method returns the metrics. The format is
// always Prometheus text v0.0.4, regardless of the Accept field. Any network thread.
#pragma once

#include "core/conductor/metrics/metrics.hpp"
#include "core/lib/http/gate.hpp"
#include "core/lib/http/handler.hpp"

namespace conductor::rpc {

class MetricsRoute final : public http::HttpHandler {
public:
    /// `metrics` outlives the route.
    explicit MetricsRoute(metrics::Metrics& metrics, tls::LivePolicy tls = {},
                          std::shared_ptr<auth::CallerBook> callers = {});

    http::Admission admit(const http::RequestHead& head) override;
    boost::asio::awaitable<http::HttpResponse> answer(http::HttpRequest& request) override;

private:
    metrics::Metrics& metrics_;
    http::Gate gate_;
};

}  // namespace conductor::rpc
