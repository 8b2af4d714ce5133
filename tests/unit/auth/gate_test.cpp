// What many different strangers can do to the log and to the labels of a metric.
#include "core/lib/http/gate.hpp"

#include <catch2/catch.hpp>
#include <set>

#include "core/lib/runtime/logging.hpp"

using namespace conductor;

TEST_CASE("strangers from many addresses cause few lines and labels, and a known caller keeps its label",
          "[auth]") {
    const auto file = auth::read_credentials("grafana monitor 0123456789abcdef", "tokens");
    REQUIRE(file.has_value());
    std::set<std::string> labels;
    const http::Gate gate{{.port = "rpc",
                           .auth = std::make_shared<Live<auth::Policy>>(auth::Policy{auth::Mode::warn, *file}),
                           .count = [&](const http::Refusal& refusal) { labels.emplace(refusal.caller); }}};
    const logging::Capture log;
    http::RequestHead head;
    for (int i = 0; i < 1000; ++i) {
        head.client.address = "fd00::" + std::to_string(i);
        REQUIRE(gate.pass(head).refusal("m", auth::Role::node).empty());
    }
    CHECK(labels.size() == 65);
    CHECK(labels.contains("other"));
    CHECK(log.contains("address=fd00::0 method=m needs=node"));
    CHECK(log.lines().size() < 100);

    head.authorization = "Bearer 0123456789abcdef";
    CHECK(gate.pass(head).refusal("m", auth::Role::node).empty());
    CHECK(labels.contains("grafana"));
}
