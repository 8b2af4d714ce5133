// How the options reach the control loop and the servers.
#include "core/daemon/control/control_settings.hpp"

#include <catch2/catch.hpp>

#include "core/conductor/rpc/metrics_route.hpp"
#include "core/daemon/cluster/peer_watch.hpp"
#include "core/daemon/startup/part_options.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;

namespace {

config::Settings settings() {
    config::Settings configured;
    configured.raft.server_id = "seq-1";
    configured.values.set("raft.apply-timeout", "6s");
    configured.raft.transfer_timeout = 7s;
    configured.node.timeout = 8s;
    configured.health.interval = 2s;
    configured.health.unsafe_interval = 12s;
    configured.values.set("control.startup-grace", "3s");
    configured.values.set("control.recovery-grace", "31s");
    configured.values.set("control.catchup-timeout", "9s");
    configured.values.set("control.stop-soft-timeout", "1500ms");
    configured.values.set("control.retry-min", "60ms");
    configured.values.set("control.retry-max", "3s");
    configured.values.set("unsafe-repair-depth", "32");
    return configured;
}

}  // namespace

TEST_CASE("each option of the control loop reaches its setting", "[daemon][settings]") {
    auto configured = settings();
    configured.values.set("paused", "true");
    configured.values.set("priority", "4");
    configured.values.set("control.warn-active-sequencer", "false");
    const auto policy = policy_settings(configured, 7);
    CHECK(policy.self == ServerId{"seq-1"});
    CHECK(policy.paused);
    CHECK_FALSE(policy.warn_active_sequencer);
    CHECK_FALSE(policy.ready);
    CHECK(policy.active == control::Active::unknown);
    CHECK(policy.confirm_limit == 6s);
    CHECK(policy.transfer_limit == 7s);
    CHECK(policy.node_limit == 8s);
    CHECK(policy.rules.startup_grace_span == 3s);
    CHECK(policy.recovery_grace == 31s);
    CHECK(policy.succession.settle == 6s);
    CHECK(policy.catchup_timeout == 9s);
    CHECK(policy.depth == 32);
    CHECK(policy.priority == 4);
    CHECK(policy.protection.stop_wait == 1500ms);
    CHECK(policy.backoff.min == 60ms);
    CHECK(policy.backoff.max == 3s);
    CHECK(policy.backoff.seed == 7);
    const auto scheduler = health_scheduler_settings(configured, {});
    CHECK(scheduler.round_interval == 2s);
    CHECK(scheduler.wall_tolerance == 12s);
}

TEST_CASE(
    "a turn lasts 10 s, or 5 s with a block timeout, or 2.5 block times, and no longer than the unsafe "
    "interval",
    "[daemon][settings]") {
    auto configured = settings();
    const auto turn = [&](const opstack::ChainFacts& chain) {
        return policy_settings(configured, 1, chain).turn;
    };
    CHECK(turn({}) == 10s);
    configured.values.set("control.block-timeout", "1s");
    CHECK(turn({{"block_time_s", "0.2"}}) == 5s);
    CHECK(turn({{"block_time_s", "3"}}) == 7500ms);
    CHECK(turn({{"block_time_s", "12"}}) == 12s);
    CHECK(turn({{"block_time_s", GENERATE(as<std::string>{}, "0", "soon", "")}}) == 5s);
    CHECK(turn({}) == 5s);
}

TEST_CASE("automatic timeouts follow the election timeout and the unsafe interval", "[daemon][settings]") {
    config::Settings configured;
    configured.raft.election_timeout = 1s;
    configured.health.unsafe_interval = 12s;
    const auto policy = policy_settings(configured, 1);
    CHECK(policy.rules.startup_grace_span == 3s);
    CHECK(policy.catchup_timeout == 36s);
    CHECK(policy.recovery_grace == 36s);
    configured.health.unsafe_interval = config::longest_duration;
    CHECK(policy_settings(configured, 1).catchup_timeout > config::longest_duration);
}

TEST_CASE("a startup grace of zero is off, a catch-up timeout of zero has no limit", "[daemon][settings]") {
    auto configured = settings();
    configured.values.set("control.startup-grace", "0s");
    configured.values.set("control.catchup-timeout", "0s");
    const auto policy = policy_settings(configured, 1);
    CHECK(policy.rules.startup_grace_span == 0s);
    CHECK(policy.catchup_timeout > 24h);
}

TEST_CASE("compat=go disables the rules that have no option, and an explicit depth wins",
          "[daemon][settings][S-74]") {
    auto configured = settings();
    configured.compat_go = true;
    configured.values.set("unsafe-repair-depth", "1");
    const auto go = policy_settings(configured, 1);
    CHECK_FALSE(go.start.repairs);
    CHECK_FALSE(go.start.waits_for_peers);
    CHECK(go.rules.go_table);
    configured.values.set("unsafe-repair-depth", "5");
    CHECK(policy_settings(configured, 1).start.repairs);
    configured.compat_go = false;
    configured.values.set("unsafe-repair-depth", "1");
    CHECK(policy_settings(configured, 1).start.repairs);
}

TEST_CASE("an unsafe interval of zero still tolerates a clock step of one second", "[daemon][settings]") {
    auto configured = settings();
    configured.health.unsafe_interval = 0s;
    CHECK(health_scheduler_settings(configured, {}).wall_tolerance == 1s);
}

TEST_CASE("an invalid entry of peers.rpc fails the start, and the error names it", "[daemon][settings]") {
    auto configured = settings();
    const auto refusal = [&](config::PeerRpc entry) {
        configured.peers.rpc = {std::move(entry)};
        const auto book = address_book(configured);
        return book ? std::string{} : book.error().text;
    };
    CHECK(refusal({"seq-2", "http://10.0.0.2:8547", {}, {}}).empty());
    CHECK(refusal({"seq-2", "https://10.0.0.2:8547", {}, {}}).empty());
    CHECK(refusal({"seq-2", "gopher://10.0.0.2", {}, {}}).find("\"seq-2\": ") != std::string::npos);
    CHECK(refusal({"seq-2", "https://10.0.0.2", "/no/such/ca.pem", {}}).find("ca /no/such/ca.pem cannot be") !=
          std::string::npos);
    CHECK(refusal({"seq-2", "http://10.0.0.2", "/ca.pem", {}}).find("ca is for https") != std::string::npos);
    CHECK(refusal({"seq-2", "http://10.0.0.2", {}, "/no/such/token"}).find("/no/such/token") !=
          std::string::npos);
    // All members can use one list, so a member's own entry is not checked.
    CHECK(refusal({"seq-1", "https://10.0.0.1:8547", "/ca.pem", {}}).empty());
}

TEST_CASE("the error for a listen address that does not resolve names the server", "[daemon][settings]") {
    metrics::Metrics registry{"v1"};
    rpc::MetricsRoute route{registry};
    rpc::RpcObserver silent;
    boost::asio::io_context net;
    auto configured = settings();
    configured.rpc.addr = configured.metrics.addr =
        std::string(64, 'x');  // too long for DNS, so no query is sent
    const auto listen_error = [&](const http::HttpServerOptions& options) {
        http::HttpServer server{[&] { return net.get_executor(); }, route, silent, options};
        return server.listen().error().text;
    };
    CHECK(listen_error(rpc_server_options(configured.rpc)).starts_with("cannot resolve rpc address xxx"));
    CHECK(listen_error(metrics_server_options(configured.metrics))
              .starts_with("cannot resolve metrics address xxx"));
}

TEST_CASE("a stop timeout holds for a dead node too, and a long one spares the node's commits", "[daemon]") {
    config::Settings configured;
    control::NodeTraits node;
    const auto rules = [&] {
        const auto derived = control::protections_for(node, policy_settings(configured, 1, {}).protection);
        return std::pair{derived.overdue_stop_wait / 1ms, derived.guards_commits};
    };
    CHECK(rules() == std::pair{100L, false});
    SECTION("the option") {
        configured.values.set("control.stop-soft-timeout", "1s");
        CHECK(rules() == std::pair{1000L, false});
        configured.values.set("control.stop-soft-timeout", "20s");
        CHECK(rules() == std::pair{20'000L, true});
    }
    SECTION("compat=go") {
        configured.compat_go = true;
        configured.values = config::Resolved{true};
        CHECK(rules() == std::pair{10'000L, false});
    }
    SECTION("the driver") {
        configured.plugins.driver.emplace().plugin = "io.conductord.kona";
        CHECK(rules() == std::pair{100L, false});
        node.refusal_harms = true;
        CHECK(rules() == std::pair{10'000L, true});
        configured.values.set("control.stop-soft-timeout", "1s");
        CHECK(rules() == std::pair{1000L, true});
    }
}
