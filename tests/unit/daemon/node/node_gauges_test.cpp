#include "core/opstack/bindings/node_gauges.hpp"

#include <catch2/catch.hpp>

#include "core/lib/runtime/clock.hpp"

using namespace conductor;
using namespace std::chrono_literals;

namespace {

plugin::MetricSeries series(std::string_view instance, std::string_view name) {
    return {instance, name, "", "", ""};
}

}  // namespace

TEST_CASE("gauges of bundled checks are kept for ten seconds, and all metrics are forwarded",
          "[daemon][gauges]") {
    const auto registry = std::make_shared<metrics::Metrics>("v1");
    opstack::NodeGauges gauges{registry};
    gauges.add_bundled_check("sync", "io.conductord.op-node-sync");
    gauges.add_bundled_check("peers", "io.conductord.op-node-peers");
    gauges.gauge(series("sync", "unsafe_head_number"), 41);
    gauges.gauge(series("sync", "unsafe_head_age_seconds"), 2);
    gauges.gauge(series("peers", "connected_peers"), 5);
    gauges.gauge(series("foreign", "connected_peers"), 99);
    gauges.count(series("foreign", "looks_total"), 1);
    const auto scrape = registry->scrape();
    for (const auto* line :
         {R"(unsafe_head_number{plugin="sync"} 41)", R"(unsafe_head_age_seconds{plugin="sync"} 2)",
          R"(connected_peers{plugin="peers"} 5)", R"(connected_peers{plugin="foreign"} 99)",
          R"(looks_total{plugin="foreign"} 1)"})
        CHECK_THAT(scrape, Catch::Contains(line));

    metrics::ChainGauges chain;
    gauges.show(now(), chain);
    CHECK(chain.cl_head == 41U);
    CHECK(chain.unsafe_age == Duration{2s});
    CHECK(chain.cl_peers == 5U);
    CHECK_FALSE(chain.safe_age.has_value());
    CHECK_FALSE(chain.el_peers.has_value());

    gauges.show(now() + 11s, chain);
    CHECK_FALSE(chain.cl_head.has_value());
    CHECK_FALSE(chain.cl_peers.has_value());
}
