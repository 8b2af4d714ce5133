#include "tests/unit/plugins/recorded.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

TomlEntry code_list(const std::string& key, std::vector<std::int64_t> codes) {
    return raw_list(key, codes);
}

struct Page {
    PluginHostFixture world;
    ScriptedNodes nodes{world};
    std::unique_ptr<Instance> instance;
    explicit Page(std::vector<TomlEntry> options)
        : instance{world.make("health-http", "io.conductord.http", with_endpoint(std::move(options)))} {
        REQUIRE(world.open(*instance));
    }
    ~Page() { world.close(*instance); }
    static std::vector<TomlEntry> with_endpoint(std::vector<TomlEntry> options) {
        options.push_back(raw("endpoint", "node"));
        return options;
    }
    Finding judge() { return world.judge(*instance); }
};

}  // namespace

TEST_CASE("a page is healthy with 200, unhealthy with another status and without an answer",
          "[plugins][health-http]") {
    Page page{{raw("path", "/healthz")}};
    CHECK(page.judge().reason == "http.down");
    page.nodes.page("/healthz", {200, "fine"});
    page.nodes.page("/healthz", {503, "not fine"});
    CHECK(page.judge().status == CheckStatus::healthy);
    const auto finding = page.judge();
    CHECK(finding.status == CheckStatus::unhealthy);
    CHECK(finding.fault == FaultClass::hard);
    CHECK(finding.reason == "http.status");
    CHECK(finding.detail == "status 503");
    CHECK(page.world.metrics->gauges.at("status/") == 503);
    CHECK(page.nodes.asked().back() == "node GET /healthz");
}

TEST_CASE("healthy and degraded status codes are configurable", "[plugins][health-http]") {
    Page page{{code_list("healthy", {200, 204}), code_list("degraded", {206})}};
    for (const auto status : {204, 206, 201}) page.nodes.page("", {status, ""});
    CHECK(page.judge().status == CheckStatus::healthy);
    const auto finding = page.judge();
    CHECK(finding.status == CheckStatus::degraded);
    CHECK(finding.reason == "http.degraded");
    CHECK(page.judge().reason == "http.status");
}

TEST_CASE("a good status without the wanted text is unhealthy", "[plugins][health-http]") {
    Page page{{raw("contains", "\"synced\":true")}};
    page.nodes.page("", {200, R"({"synced":true})"});
    page.nodes.page("", {200, R"({"synced":false})"});
    CHECK(page.judge().status == CheckStatus::healthy);
    CHECK(page.judge().reason == "http.body");
}

TEST_CASE("an oversized page gives an unknown result, and an invalid path is refused at the start",
          "[plugins][health-http]") {
    Page page{{}};
    page.nodes.fails("GET ", {HttpError::Kind::too_large, "answer above 4 MiB"});
    CHECK(check_failed(page.judge()));

    PluginHostFixture world;
    auto bad = world.make("health-http", "io.conductord.http", Page::with_endpoint({raw("path", "healthz")}));
    const auto opened = world.open(*bad);
    REQUIRE_FALSE(opened.has_value());
    CHECK(opened.error().text == "path: begins neither with / nor with ?");
}
