// The metrics of one daemon with one simnode.

#include <catch2/catch.hpp>

#include "tests/integration/sequencing.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

bool above_zero(SequencingHost& host, const std::string& series) {
    return eventually(time_limit, [&] { return host.metric(series).value_or(0) > 0; });
}

}  // namespace

TEST_CASE("every metric that applies to a single member has a value", "[sequencing][metrics]") {
    SequencingHost host{"metrics", with_metrics()};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_paused", "true"));
    CHECK(above_zero(host, "time_without_active_sequencer_seconds_total"));
    REQUIRE(host.ask("conductor_resume") == "null");
    REQUIRE(host.produces(3));
    for (const auto* series : {"healthchecks_count{error=\"\",success=\"true\"}",
                               "health_check_duration_seconds_count{check=\"op-node-sync\"}",
                               "health_check_duration_seconds_count{check=\"op-node-peers\"}",
                               "health_check_ok{check=\"op-node-sync\"}",
                               "loop_execution_time_count",
                               "fsm_apply_duration_seconds_count",
                               "raft_log_store_duration_seconds_count",
                               "commit_raft_apply_duration_seconds_count",
                               "commit_marshal_duration_seconds_count",
                               "commit_payload_size_bytes_count",
                               "commit_duration_seconds_count{transport=\"json\"}",
                               "commit_total{result=\"success\"}",
                               "sequencer_starts_count{success=\"true\"}",
                               "unsafe_head_number{source=\"fsm\"}",
                               "unsafe_head_number{source=\"el\"}",
                               "unsafe_head_number{source=\"cl\"}",
                               "peers_connected{layer=\"cl\"}",
                               "leader",
                               "active",
                               "healthy",
                               "raft_term",
                               "raft_commit_index",
                               "raft_applied_index",
                               "cluster_servers{suffrage=\"voter\"}",
                               "cluster_version"}) {
        INFO(series);
        CHECK(above_zero(host, series));
    }
    CHECK(host.metric("unsafe_head_age_seconds").has_value());
}

TEST_CASE("metrics show a failing check, and omit values that no check reads from the node",
          "[sequencing][metrics]") {
    SequencingHost host{"metrics-unhealthy", with_metrics()};
    REQUIRE(host.sequence());
    host.make_head_stale(true);
    CHECK(host.returns("conductor_sequencerHealthy", "false"));
    CHECK(eventually(time_limit, [&] {
        return host.metric("health_check_ok{check=\"op-node-sync\"}") == 0.0 &&
               host.metric("health_check_ok{check=\"op-node-peers\"}") == 1.0 &&
               host.metric("unsafe_head_age_seconds").value_or(0) > 1000;
    }));
    host.fault("cl", R"({"method":"admin_stopSequencer","kind":"error","text":"not now","times":1})");
    host.provoke_stop();
    CHECK(above_zero(host, "sequencer_stops_count{success=\"true\"}"));
    CHECK(above_zero(host, "action_failures_total{action=\"stop\",reason=\"remote_error\"}"));
    host.node().kill();
    CHECK(eventually(time_limit, [&] { return !host.metric("unsafe_head_number{source=\"el\"}"); }));
}
