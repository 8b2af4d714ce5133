#include "core/conductor/rpc/metrics_route.hpp"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "core/conductor/rpc/metrics_observer.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/gzip.hpp"

namespace conductor::rpc {

namespace {

// The q-value of `coding` or `*` in Accept-Encoding, as Go's metrics handler reads it; -1 if neither is listed.
double weight_of(std::string_view accepted, std::string_view coding) {
    double weight = -1;
    for (const auto item : text::split(accepted, ',')) {
        const auto entry = text::trim(item);
        const auto name = entry.substr(0, entry.find_first_of("; \t"));
        if (name != coding && name != "*") continue;
        const auto q = entry.find("q=");
        const auto wanted =
            q == std::string_view::npos ? 1.0 : std::strtod(std::string{entry.substr(q + 2)}.c_str(), nullptr);
        weight = std::max(weight, wanted);
    }
    return weight;
}

}  // namespace

MetricsRoute::MetricsRoute(metrics::Metrics& metrics, tls::LivePolicy tls,
                           std::shared_ptr<auth::CallerBook> callers)
    : metrics_{metrics},
      gate_{{.port = "metrics",
             .tls = std::move(tls),
             .callers = std::move(callers),
             .count = [&metrics](const http::Refusal& refusal) { count_refusal(metrics, refusal); }}} {}

// Responds from the head alone. A body is discarded.
http::Admission MetricsRoute::admit(const http::RequestHead& head) {
    if (auto refusal = gate_.refuse_plain(head.client)) return {std::move(refusal)};
    http::HttpResponse response;
    response.fields.emplace_back("Content-Type",
                                 "text/plain; version=0.0.4; charset=utf-8; escaping=underscores");
    response.body = metrics_.scrape();
    const auto gzip_weight = weight_of(head.accept_encoding, "gzip");
    if (gzip_weight > 0 && gzip_weight > weight_of(head.accept_encoding, "identity")) {
        response.body = http::gzip(response.body);
        response.fields.emplace_back("Content-Encoding", "gzip");
    }
    return {std::move(response)};
}

boost::asio::awaitable<http::HttpResponse> MetricsRoute::answer(http::HttpRequest&) {
    co_return http::HttpResponse{};  // admit() has answered
}

}  // namespace conductor::rpc
