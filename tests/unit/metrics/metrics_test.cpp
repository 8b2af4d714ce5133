#include "core/conductor/metrics/metrics.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <catch2/catch.hpp>
#include <cmath>
#include <thread>

#include "core/conductor/rpc/metrics_observer.hpp"
#include "core/conductor/rpc/metrics_route.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/http/server.hpp"
#include "core/lib/runtime/io_threads.hpp"
#include "tests/unit/metrics/scrape.hpp"
#include "tests/unit/rpc/raw_client.hpp"

using namespace conductor;
using namespace conductor::metrics;
using namespace std::chrono_literals;
using metrics::test::parse_scrape;
using metrics::test::Scrape;

namespace {

const std::string prefix{"op_conductor_"};

Scrape scrape_of(Metrics& metrics) {
    return parse_scrape(metrics.scrape());
}

}  // namespace

TEST_CASE("a float is spelled as Go spells it", "[metrics]") {
    const auto [value, text] =
        GENERATE(table<double, std::string>({{0, "0"},
                                             {1, "1"},
                                             {-1, "-1"},
                                             {0.005, "0.005"},
                                             {0.00025, "0.00025"},
                                             {0.0001, "0.0001"},
                                             {0.00001, "1e-05"},
                                             {2.5, "2.5"},
                                             {100000, "100000"},
                                             {999999, "999999"},
                                             {1e6, "1e+06"},
                                             {1.5e6, "1.5e+06"},
                                             {-2.5e6, "-2.5e+06"},
                                             {1507876, "1.507876e+06"},
                                             {1.79541384084e9, "1.79541384084e+09"},
                                             {18446744073709551615.0, "1.8446744073709552e+19"},
                                             {1e100, "1e+100"},
                                             {HUGE_VAL, "+Inf"},
                                             {-HUGE_VAL, "-Inf"},
                                             {std::nan(""), "NaN"}}));
    CHECK(go_float(value) == text);
}

TEST_CASE("a scrape shows no problem of an outdated diagnosis", "[metrics]") {
    Metrics metrics{"v1"};
    bool current = true;
    const std::string shown = R"(op_conductor_problem{code="paused",member="seq-2",severity="warning"} 1)";
    metrics.show(DiagnosisGauges{{{"paused", false, "seq-2"}}, {"seq-2"}, true, true, [&] { return current; }});
    CHECK_THAT(metrics.scrape(), Catch::Contains(shown) && Catch::Contains(R"(diagnosis{state="complete"} 1)"));
    current = false;
    CHECK_THAT(metrics.scrape(), Catch::Contains(R"(diagnosis{state="outdated"} 1)") &&
                                     !Catch::Contains(shown) &&
                                     !Catch::Contains("\nop_conductor_maintenance") &&
                                     !Catch::Contains("\nop_conductor_can_lead"));
}

TEST_CASE("counters are at zero before their first event", "[metrics]") {
    Metrics metrics{"v1"};
    rpc::RpcObserver no_op;
    rpc::MetricsObserver observer{metrics, no_op};
    observer.create_series({"conductor_leader"});
    auto scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "info"].value({{"version", "v1"}}) == 1);
    CHECK(scrape[prefix + "up"].value({}) == 0);
    CHECK(scrape[prefix + "state_changes_count"].samples.size() == 8);
    CHECK(scrape[prefix + "leader_transfers_count"].value({{"success", "false"}}) == 0);
    CHECK(scrape[prefix + "sequencer_stops_count"].value({{"success", "true"}}) == 0);
    CHECK(scrape[prefix + "healthchecks_count"].value({{"success", "true"}, {"error", ""}}) == 0);
    CHECK(scrape[prefix + "rpc_server_requests_total"].value(
              {{"rpc", "main"}, {"method", "conductor_leader"}}) == 0);
    CHECK(scrape[prefix + "loop_execution_time"].value({}, "_count") == 0);
    // A gauge is absent until its value is known.
    CHECK_FALSE(scrape.contains(prefix + "leader"));
    CHECK_FALSE(scrape.contains(prefix + "raft_term"));
}

TEST_CASE("gauges show the last value, and unknown values have no series", "[metrics]") {
    Metrics metrics{"v1"};
    RaftGauges raft;
    raft.term = 7;
    raft.commit_index = 90;
    raft.voters = 3;
    raft.peers = {{"b", 150ms, 91}, {"c", std::nullopt, 12}};
    metrics.show(raft);
    ChainGauges chain;
    chain.el_head = 41;
    chain.unsafe_age = 1500ms;
    metrics.show(chain);
    metrics.leader.set(true);
    metrics.healthy.set(false);
    metrics.paused.set(true);
    metrics.show(std::vector<PeerRpc>{{"b", true, true}});

    auto scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "raft_term"].value({}) == 7);
    CHECK(scrape[prefix + "cluster_servers"].value({{"suffrage", "voter"}}) == 3);
    CHECK(scrape[prefix + "raft_last_contact_seconds"].value({{"peer", "b"}}) == 0.15);
    CHECK_FALSE(scrape[prefix + "raft_last_contact_seconds"].has({{"peer", "c"}}));
    CHECK(scrape[prefix + "raft_peer_next_index"].value({{"peer", "c"}}) == 12);
    CHECK(scrape[prefix + "unsafe_head_number"].value({{"source", "el"}}) == 41);
    CHECK_FALSE(scrape[prefix + "unsafe_head_number"].has({{"source", "fsm"}}));
    CHECK(scrape[prefix + "unsafe_head_age_seconds"].value({}) == 1.5);
    CHECK_FALSE(scrape.contains(prefix + "safe_head_age_seconds"));
    CHECK(scrape[prefix + "leader"].value({}) == 1);
    CHECK(scrape[prefix + "healthy"].value({}) == 0);
    CHECK(scrape[prefix + "paused"].value({}) == 1);
    CHECK(scrape[prefix + "peer_rpc_known"].value({{"peer", "b"}, {"guessed", "true"}}) == 1);

    raft.peers = {{"c", 2s, std::nullopt}};
    metrics.show(raft);
    metrics.show(ChainGauges{});
    metrics.show(std::vector<PeerRpc>{});
    scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "raft_last_contact_seconds"].value({{"peer", "c"}}) == 2);
    CHECK_FALSE(scrape[prefix + "raft_last_contact_seconds"].has({{"peer", "b"}}));
    CHECK_FALSE(scrape.contains(prefix + "raft_peer_next_index"));
    CHECK_FALSE(scrape.contains(prefix + "unsafe_head_number"));
    CHECK_FALSE(scrape.contains(prefix + "unsafe_head_age_seconds"));
    CHECK_FALSE(scrape.contains(prefix + "peer_rpc_known"));
}

TEST_CASE("each event counts in its family", "[metrics]") {
    Metrics metrics{"v1"};
    metrics.action_failed("start", "timed_out");
    metrics.start_failures.add();
    metrics.stop_failures.add();
    metrics.time_without_sequencer.add({}, 2500ms);
    metrics.failover_time.observe(700ms);
    metrics.check_answered("el", 3ms, false);
    metrics.bodies_refused.add();
    metrics.connections_refused.add();
    metrics.relay_drops.add();
    metrics.relay_clients.set(4);
    metrics.builder_connection_tried("ws://builder", false);

    auto scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "action_failures_total"].value({{"action", "start"}, {"reason", "timed_out"}}) == 1);
    CHECK(scrape[prefix + "sequencer_start_failures_total"].value({}) == 1);
    CHECK(scrape[prefix + "sequencer_stop_failures_total"].value({}) == 1);
    CHECK(scrape[prefix + "time_without_active_sequencer_seconds_total"].value({}) == 2.5);
    CHECK(scrape[prefix + "failover_duration_seconds"].value({{"le", "0.5"}}) == 0);
    CHECK(scrape[prefix + "failover_duration_seconds"].value({{"le", "1"}}) == 1);
    CHECK(scrape[prefix + "health_check_ok"].value({{"check", "el"}}) == 0);
    CHECK(scrape[prefix + "health_check_duration_seconds"].value({{"check", "el"}}, "_count") == 1);
    CHECK(scrape[prefix + "rpc_server_bodies_refused_total"].value({}) == 1);
    CHECK(scrape[prefix + "rpc_server_connections_refused_total"].value({}) == 1);
    CHECK(scrape[prefix + "ws_slow_client_drops_total"].value({}) == 1);
    CHECK(scrape[prefix + "websocket_clients_connected"].value({}) == 4);
    CHECK(scrape[prefix + "rollup_boost_connection_attempts_count"].value(
              {{"success", "false"}, {"source", "ws://builder"}}) == 1);
}

TEST_CASE("the unsafe head also has the labels of newer op-conductor", "[metrics]") {
    Metrics metrics{"v1"};
    ChainGauges chain;
    chain.fsm_head = 52;
    chain.el_head = 105;
    chain.cl_head = 106;
    metrics.show(chain);
    const auto head = scrape_of(metrics)[prefix + "unsafe_head_number"];
    CHECK(head.value({{"source", "raft"}}) == 52);
    CHECK(head.value({{"source", "fsm"}}) == 52);
    CHECK(head.value({{"source", "node"}}) == 106);
}

TEST_CASE("a duration on a bucket's bound is within that bucket", "[metrics]") {
    Metrics metrics{"v1"};
    metrics.loop_time.observe(5ms);
    CHECK(scrape_of(metrics)[prefix + "loop_execution_time"].value({{"le", "0.005"}}) == 1);
}

TEST_CASE("a label value may be any text, and the number of series is limited", "[metrics]") {
    Metrics metrics{"v1"};
    const std::string odd{"a\"b\\c\nd"};
    metrics.health_checked(odd);
    for (int i = 0; i < 2000; ++i) metrics.health_checked("error " + std::to_string(i));
    auto scrape = scrape_of(metrics);
    const auto& checks = scrape[prefix + "healthchecks_count"];
    CHECK(metrics.scrape().find(R"(error="a\"b\\c\nd")") != std::string::npos);
    CHECK(checks.samples.size() <= 513);
    double sum = 0;
    for (const auto& sample : checks.samples) sum += sample.value;
    CHECK(sum == 2001);  // nothing is lost
}

TEST_CASE("a plugin's metrics carry its name, and an invalid one is refused and counted", "[metrics]") {
    const auto served = std::make_shared<Metrics>("v1");
    served->plugin_gauge({"el", "connected", "Connected peers", "layer", "el"}, 5);
    served->plugin_gauge({"cl", "connected", "Other words", {}, {}}, 6);
    served->plugin_counter({"el", "asked", "Questions", {}, {}}, 2);
    served->plugin_counter({"el", "asked", "Questions", {}, {}}, 3);
    served->plugin_counter({"cl", "connected", "Of the other type", {}, {}}, 1);
    served->plugin_gauge({"cl", "no name", "Blank", {}, {}}, 1);
    served->plugin_gauge({"cl", "", "Nothing", {}, {}}, 1);
    served->plugin_gauge({"cl", "own", "Reserved label", "__name__", "x"}, 1);

    auto scrape = scrape_of(*served);
    const auto& connected = scrape[prefix + "plugin_connected"];
    CHECK(connected.type == "gauge");
    CHECK(connected.help == "Connected peers");
    CHECK(connected.value({{"plugin", "el"}, {"layer", "el"}}) == 5);
    CHECK(connected.value({{"plugin", "cl"}}) == 6);
    CHECK(scrape[prefix + "plugin_asked"].value({{"plugin", "el"}}) == 5);
    CHECK(scrape[prefix + "plugin_own"].value({{"plugin", "cl"}}) == 1);
    CHECK(scrape[prefix + "plugin_metrics_refused_total"].value({}) == 3);
}

TEST_CASE("a scrape describes this process and counts itself", "[metrics]") {
    Metrics metrics{"v1"};
    (void)metrics.scrape();
    auto scrape = scrape_of(metrics);
    CHECK(scrape["promhttp_metric_handler_requests_total"].value({{"code", "200"}}) == 1);
    CHECK(scrape["promhttp_metric_handler_requests_in_flight"].value({}) == 1);
    CHECK(scrape["process_open_fds"].value({}) >= 3);
    CHECK(scrape["process_resident_memory_bytes"].value({}) > 1e5);
    const auto now = std::chrono::duration<double>{std::chrono::system_clock::now().time_since_epoch()}.count();
    const auto age = now - scrape["process_start_time_seconds"].value({});
    CHECK(age > -5);
    CHECK(age < 3600);
}

TEST_CASE("events from many threads are all counted while others scrape", "[metrics][threads]") {
    Metrics metrics{"v1"};
    std::vector<std::thread> threads;
    for (int t = 0; t < 4; ++t)
        threads.emplace_back([&metrics, t] {
            rpc::RpcObserver no_op;
            rpc::MetricsObserver observer{metrics, no_op};
            rpc::CallRecord call;
            call.method = "conductor_leader";
            RaftGauges raft;
            for (int i = 0; i < 200; ++i) {
                observer.call_answered(call);
                metrics.health_checked("error " + std::to_string(i % 7));
                raft.peers = {{std::to_string((i + t) % 3), 1ms, 1}};
                metrics.show(raft);
                metrics.plugin_counter({"p", "asked", "Questions", "l", std::to_string(i % 5)}, 1);
                if (i % 50 == 0) (void)metrics.scrape();
            }
        });
    for (auto& thread : threads) thread.join();
    auto scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "rpc_server_requests_total"].value(
              {{"rpc", "main"}, {"method", "conductor_leader"}}) == 800);
    CHECK(scrape["promhttp_metric_handler_requests_total"].value({{"code", "200"}}) == 16);
}

TEST_CASE("the metrics port answers every path and verb with the scrape", "[metrics][http]") {
    Metrics metrics{"v1"};
    rpc::MetricsRoute route{metrics};
    rpc::RpcObserver no_op;
    IoThreads threads{1};
    http::HttpServerOptions options;
    options.address = "127.0.0.1";
    options.port = 0;
    http::HttpServer server{[&] { return threads.next(); }, route, no_op, options};
    const auto port = server.listen();
    REQUIRE(port.has_value());

    const std::string request = GENERATE(
        as<std::string>{}, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
        "GET /foo?x=1 HTTP/1.1\r\nHost: x\r\nAccept: application/openmetrics-text\r\n\r\n",
        "POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}",
        "HEAD /metrics HTTP/1.1\r\nHost: x\r\n\r\n",
        "GET /metrics HTTP/1.1\r\nHost: x\r\nAccept-Encoding: gzip\r\n\r\n");
    INFO(request);
    const bool head = request.starts_with("HEAD");
    rpc::test::RawClient client{*port};
    REQUIRE(client.send(request));
    const auto answer = client.receive(head);
    REQUIRE(answer);
    CHECK(answer->status == 200);
    CHECK(answer->field("Content-Type") == "text/plain; version=0.0.4; charset=utf-8; escaping=underscores");
    const bool compressed = request.find("gzip") != std::string::npos;
    CHECK(answer->field("Content-Encoding").has_value() == compressed);
    if (head) {
        CHECK(answer->body.empty());
    } else {
        const auto text = compressed ? rpc::test::gunzip(answer->body) : answer->body;
        CHECK(parse_scrape(text)[prefix + "info"].value({{"version", "v1"}}) == 1);
    }
    boost::asio::co_spawn(threads.next(), server.stop(), boost::asio::use_future).get();
}

TEST_CASE("the scrape is compressed for a client that prefers gzip", "[metrics][http]") {
    const auto [accepted, compressed] = GENERATE(table<std::string, bool>({
        {"gzip", true},
        {"deflate, gzip", true},
        {"gzip;q=0.5", true},
        {"gzip;q=1.0, identity;q=0.5", true},
        {"zstd,gzip;q=0.8", true},
        {"gzip, *;q=0", true},
        {"gzip;q=0", false},
        {"gzip;q=0.0, deflate", false},
        {"identity, gzip", false},
        {"*", false},
        {"xgzip", false},
        {"", false},
    }));
    CAPTURE(accepted);
    Metrics metrics{"v1"};
    rpc::MetricsRoute route{metrics};
    http::RequestHead head;
    head.accept_encoding = accepted;
    const auto admission = route.admit(head);
    REQUIRE(admission.at_once.has_value());
    const auto& fields = admission.at_once->fields;
    CHECK(std::ranges::any_of(fields, [](const auto& field) { return field.first == "Content-Encoding"; }) ==
          compressed);
}

TEST_CASE("events of the RPC server are counted and passed on", "[metrics][rpc]") {
    struct Next final : rpc::RpcObserver {
        int events{0};
        void call_answered(const rpc::CallRecord&) override { ++events; }
        void payload_transcoded(Duration) override { ++events; }
        void commit_begins(BlockNumber, const BlockHash&) override { ++events; }
        void commit_answered(const rpc::CommitRecord&) override { ++events; }
        void body_refused(std::uint64_t, std::uint64_t) override { ++events; }
        void connection_refused() override { ++events; }
    };
    Metrics metrics{"v1"};
    Next next;
    rpc::MetricsObserver observer{metrics, next};
    rpc::CallRecord record;
    record.method = "conductor_leader";
    record.error_code = -32000;
    record.params_bytes = 2;
    observer.call_answered(record);
    observer.payload_transcoded(1ms);
    observer.commit_begins(BlockNumber{7}, BlockHash{});
    observer.commit_answered({rpc::CommitVia::json, BlockNumber{7}, {}, 4ms, 2000, {}});
    observer.commit_answered({rpc::CommitVia::binary, BlockNumber{8}, {}, 6ms, 3000, "node is not the leader"});
    observer.body_refused(9, 8);
    observer.connection_refused();

    CHECK(next.events == 7);
    auto scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "rpc_server_responses_total"].value(
              {{"rpc", "main"}, {"method", "conductor_leader"}, {"error", "rpc_-32000"}}) == 1);
    CHECK(scrape[prefix + "commit_total"].value({{"result", "success"}}) == 1);
    CHECK(scrape[prefix + "commit_total"].value({{"result", "failure"}}) == 1);
    CHECK(scrape[prefix + "commit_payload_size_bytes"].value({}, "_sum") == 2000);
    CHECK(scrape[prefix + "commit_marshal_duration_seconds"].value({}, "_count") == 1);
    CHECK(scrape[prefix + "commit_raft_apply_duration_seconds"].value({}, "_count") == 1);
    CHECK(scrape[prefix + "binary_commit_request_duration_seconds"].value({{"success", "false"}}, "_count") ==
          1);
    CHECK(scrape[prefix + "binary_commit_request_duration_seconds"].value({{"success", "true"}}, "_count") ==
          0);
    CHECK(scrape[prefix + "commit_duration_seconds"].value({{"transport", "json"}}, "_count") == 1);

    observer.commit_answered({rpc::CommitVia::binary, BlockNumber{8}, {}, 6ms, 3000, {}});
    scrape = scrape_of(metrics);
    CHECK(scrape[prefix + "binary_commit_request_duration_seconds"].value({{"success", "true"}}, "_sum") ==
          0.006);
    CHECK(scrape[prefix + "commit_payload_size_bytes"].value({}, "_sum") == 5000);
}
