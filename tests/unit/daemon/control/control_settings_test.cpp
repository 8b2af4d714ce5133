// How the options reach the control loop and the servers.
#include "core/daemon/control/control_settings.hpp"

#include <catch2/catch.hpp>

#include "core/daemon/cluster/peer_watch.hpp"
#include "core/daemon/node/execution_head.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/rpc/metrics_route.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;

namespace {

config::Settings settings() {
    config::Settings built;
    built.raft.server_id = "seq-1";
    built.values.set("raft.apply-timeout", "6s");
    built.raft.transfer_timeout = 7s;
    built.node.timeout = 8s;
    built.health.interval = 2s;
    built.health.unsafe_interval = 12s;
    built.values.set("control.startup-grace", "3s");
    built.values.set("control.recovery-grace", "31s");
    built.values.set("control.catchup-timeout", "9s");
    built.values.set("control.stop-soft-timeout", "1500ms");
    built.values.set("control.retry-min", "60ms");
    built.values.set("control.retry-max", "3s");
    built.values.set("unsafe-repair-depth", "32");
    return built;
}

}  // namespace

TEST_CASE("each option of the control loop reaches its setting", "[daemon][settings]") {
    auto built = settings();
    built.values.set("paused", "true");
    built.values.set("control.warn-active-sequencer", "false");
    const auto policy = policy_settings(built, 7);
    CHECK(policy.self == ServerId{"seq-1"});
    CHECK(policy.paused);
    CHECK_FALSE(policy.fencing);
    CHECK_FALSE(policy.ready);
    CHECK(policy.active == control::Active::unknown);
    CHECK(policy.confirm_limit == 6s);
    CHECK(policy.transfer_limit == 7s);
    CHECK(policy.node_limit == 8s);
    CHECK(policy.rules.startup_grace_span == 3s);
    CHECK(policy.rules.recovery_grace == 31s);
    CHECK(policy.rules.recovery_settle == 6s);
    CHECK(policy.start.catchup_timeout == 9s);
    CHECK(policy.start.depth == 32);
    CHECK(policy.stop_soft_timeout == 1500ms);
    CHECK(policy.backoff.min == 60ms);
    CHECK(policy.backoff.max == 3s);
    CHECK(policy.backoff.seed == 7);
    const auto rounds = health_scheduler_settings(built, {});
    CHECK(rounds.beat == 2s);
    CHECK(rounds.wall_tolerance == 12s);
}

TEST_CASE("a recovering leader gets five block times to make progress", "[daemon][settings]") {
    const auto span = [](const ChainFacts& chain) {
        return policy_settings(settings(), 1, chain).rules.progress_span;
    };
    CHECK(span({{"block_time_s", "1"}}) == 5s);
    CHECK(span({{"block_time_s", "12"}}) == 60s);
    CHECK(span({{"block_time_s", GENERATE(as<std::string>{}, "0", "soon", "")}}) == 10s);
    CHECK(span({}) == 10s);
}

TEST_CASE("automatic timeouts follow the election timeout and the unsafe interval", "[daemon][settings]") {
    config::Settings built;
    built.raft.election_timeout = 1s;
    built.health.unsafe_interval = 12s;
    const auto policy = policy_settings(built, 1);
    CHECK(policy.rules.startup_grace_span == 3s);
    CHECK(policy.start.catchup_timeout == 36s);
    CHECK(policy.rules.recovery_grace == 36s);
    built.health.unsafe_interval = config::longest_duration;
    CHECK(policy_settings(built, 1).start.catchup_timeout > config::longest_duration);
}

TEST_CASE("a startup grace of zero is off, a catch-up timeout of zero has no limit", "[daemon][settings]") {
    auto built = settings();
    built.values.set("control.startup-grace", "0s");
    built.values.set("control.catchup-timeout", "0s");
    const auto policy = policy_settings(built, 1);
    CHECK(policy.rules.startup_grace_span == 0s);
    CHECK(policy.start.catchup_timeout > 24h);
}

TEST_CASE("compat=go disables the rules that have no option, and an explicit depth wins",
          "[daemon][settings][S-74]") {
    auto built = settings();
    built.compat_go = true;
    built.values.set("unsafe-repair-depth", "1");
    const auto go = policy_settings(built, 1);
    CHECK_FALSE(go.start.repairs);
    CHECK_FALSE(go.start.empty_rule);
    CHECK_FALSE(go.start.peers_withhold);
    CHECK_FALSE(go.rules.start_after_failed_transfer);
    built.values.set("unsafe-repair-depth", "5");
    CHECK(policy_settings(built, 1).start.repairs);
    built.compat_go = false;
    built.values.set("unsafe-repair-depth", "1");
    CHECK(policy_settings(built, 1).start.repairs);
}

TEST_CASE("an unsafe interval of zero still tolerates a clock step of one second", "[daemon][settings]") {
    auto built = settings();
    built.health.unsafe_interval = 0s;
    CHECK(health_scheduler_settings(built, {}).wall_tolerance == 1s);
}

TEST_CASE("peers that cannot be dialled as configured are refused at start, by name", "[daemon][settings]") {
    auto built = settings();
    const auto refusal = [&](config::PeerRpc entry) {
        built.peers.rpc = {std::move(entry)};
        const auto book = address_book(built);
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

TEST_CASE("an address that does not resolve is named after its server", "[daemon][settings]") {
    metrics::Metrics figures{"v1"};
    rpc::MetricsRoute route{figures};
    rpc::RpcObserver silent;
    boost::asio::io_context net;
    auto built = settings();
    built.rpc.addr = built.metrics.addr = std::string(64, 'x');  // too long for DNS, so no query is sent
    const auto listen_error = [&](const http::HttpServerOptions& options) {
        http::HttpServer server{[&] { return net.get_executor(); }, route, silent, options};
        return server.listen().error().text;
    };
    CHECK(listen_error(rpc_server_options(built.rpc)).starts_with("cannot resolve rpc address xxx"));
    CHECK(
        listen_error(metrics_server_options(built.metrics)).starts_with("cannot resolve metrics address xxx"));
}

TEST_CASE("the execution layer's head is read whole or not at all", "[daemon]") {
    const std::string hash{"0x" + std::string(62, '0') + "2a"};
    const auto head = head_in(R"({"number":"0x1b4","parentHash":"0x00","hash":")" + hash + "\"}");
    REQUIRE(head);
    CHECK(head->number == BlockNumber{436});
    CHECK(to_hex(head->hash) == hash);
    for (const std::string text : {"null", "[]", "{}", R"({"number":"0x1"})", R"({"number":1,"hash":"0x00"})"})
        CHECK_FALSE(head_in(text));
    CHECK_FALSE(head_in(R"({"number":"0x","hash":")" + hash + "\"}"));
    CHECK_FALSE(head_in(R"({"number":"0xg","hash":")" + hash + "\"}"));
}
