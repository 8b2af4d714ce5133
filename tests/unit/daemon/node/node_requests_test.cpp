// The daemon's requests to its nodes from outside the control loop: through a driver, over TLS.
#include <array>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <catch2/catch.hpp>
#include <csignal>
#include <optional>

#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/node/node_port.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/plugin/services/blocking_http.hpp"
#include "tests/unit/http/tls_server.hpp"
#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace std::chrono_literals;
using conductor::test::Certificate;
using conductor::test::TlsServer;

namespace {

config::Endpoint endpoint(const std::string& name, const std::string& url, const std::string& ca) {
    config::Endpoint out;
    out.name = name;
    out.url = url;
    out.ca = ca;
    return out;
}

/// One server acts as both nodes. The endpoints trust its certificate.
struct TlsNodes {
    Certificate certificate{"IP:127.0.0.1"};
    TlsServer server;
    config::Settings settings;
    boost::asio::io_context core;

    explicit TlsNodes(const std::string& result)
        : server{certificate,
                 [result](const auto& request) { return conductor::test::rpc_answer(request, result); }} {
        ::signal(SIGPIPE, SIG_IGN);  // as the daemon does
        settings.node.url = settings.execution.url = server.url();
        settings.node.timeout = 5s;
        for (const auto* name : {"node", "execution"})
            settings.plugins.endpoints.push_back(endpoint(name, server.url(), certificate.file()));
    }
};

enum class DriverKind : std::uint8_t { op_node, of_abi_0_1 };

/// An open driver in front of `nodes`. The one of ABI 0.1 has its chain in memory and runs one call at a time.
struct DrivenNodes {
    DrivenNodes(TlsNodes& nodes, DriverKind kind)
        : core{nodes.core}, driver{make_driver(nodes, kind)}, calls{core.get_executor(), port, nodes.settings} {
        bool opened = false;
        driver->open(30s, [&](const auto& result) { opened = result.has_value(); });
        run_until([&] { return opened; });
        port.driver_opened();
    }
    ~DrivenNodes() {
        bool closed = false;
        driver->close(30s, [&](bool) { closed = true; });
        while (!closed) core.run_one();
    }
    DrivenNodes(const DrivenNodes&) = delete;
    DrivenNodes& operator=(const DrivenNodes&) = delete;

    static std::unique_ptr<plugin::Instance> make_driver(TlsNodes& nodes, DriverKind kind) {
        using Host = plugin::test::PluginHostFixture;
        const auto loaded =
            kind == DriverKind::op_node
                ? Host::load_plugin("driver-op-node", "io.conductord.op-node")
                : Host::load_plugin(CONDUCTOR_SAMPLE_PLUGINS "/memory-frozen", "org.example.memory-driver");
        plugin::HttpEndpoints endpoints;
        for (const auto& named : nodes.settings.plugins.endpoints) {
            endpoints[named.name].url = named.url;
            endpoints[named.name].ca = named.ca;
        }
        plugin::Ports ports;
        ports.http = *plugin::BlockingHttp::make(endpoints);
        auto options = plugin::check_options("driver", {}, *loaded.descriptor, {}, {"node", "execution"});
        REQUIRE(options);
        return std::make_unique<plugin::Instance>(
            plugin::InstanceSpec{"driver", loaded, std::move(*options)}, ports,
            std::make_shared<plugin::TimerThread>(),
            [&io = nodes.core](std::function<void()> work) { boost::asio::post(io, std::move(work)); });
    }
    void run_until(const std::function<bool()>& done) {
        while (!done()) REQUIRE(core.run_one_for(30s) == 1);
    }
    template <class T>
    auto begin(boost::asio::awaitable<T> call) {
        auto result = std::make_shared<std::optional<T>>();
        boost::asio::co_spawn(core, keep(std::move(call), result), [](const std::exception_ptr&) {});
        return result;
    }
    template <class T>
    static boost::asio::awaitable<void> keep(boost::asio::awaitable<T> call,
                                             std::shared_ptr<std::optional<T>> result) {
        auto value = co_await std::move(call);
        result->emplace(std::move(value));
    }
    template <class T>
    T finish(boost::asio::awaitable<T> call) {
        const auto result = begin(std::move(call));
        run_until([&] { return result->has_value(); });
        return result->value();
    }
    void attempt(ChainCheck& check) { (void)finish(check.ask()); }

    boost::asio::io_context& core;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{core.get_executor()};
    AsioLoop loop{core};
    FetchedPayload fetched;
    std::unique_ptr<plugin::Instance> driver;
    NodePort port{{loop, *driver, fetched, {}, {}}};
    opstack::NodeCalls calls;
};

}  // namespace

TEST_CASE("the proxy uses the CA of the node's endpoint, by default the system's CAs", "[daemon][tls]") {
    TlsNodes nodes{"null"};
    REQUIRE(opstack::proxied_nodes(nodes.settings));
    CHECK(opstack::proxied_nodes(nodes.settings)->consensus.shown() == nodes.server.url());

    nodes.settings.plugins.endpoints[0].ca = "/no/such/ca.pem";
    REQUIRE_FALSE(opstack::proxied_nodes(nodes.settings));
    CHECK(opstack::proxied_nodes(nodes.settings)
              .error()
              .text.starts_with("node.rpc: ca /no/such/ca.pem cannot be"));

    nodes.settings.plugins.endpoints.clear();
    CHECK(opstack::proxied_nodes(nodes.settings)->execution.trust != nullptr);
}

TEST_CASE("the head is read over TLS, also from a block with 100,000 transactions", "[daemon][tls]") {
    const auto hash = "0x" + std::string(64, '1');
    const std::vector<std::string> transactions(GENERATE(0U, 100'000U), hash);
    json::Object block;
    block.add("number", "0x7").add("hash", hash).add("parentHash", hash).add("timestamp", "0x1");
    TlsNodes nodes{block.add("transactions", transactions).text()};
    DrivenNodes driven{nodes, DriverKind::op_node};
    const auto head = driven.finish(driven.calls.head(30s));
    REQUIRE(head);
    CHECK(head->number == BlockNumber{7});
}

TEST_CASE("a block without a valid number and hash gives no head", "[daemon]") {
    const auto rest = R"("timestamp":"0x1","parentHash":"0x)" + std::string(64, '1') + "\"}";
    const auto hash = R"("hash":"0x)" + std::string(64, '2') + "\",";
    const std::vector<std::string> blocks{"null",
                                          "[]",
                                          "{}",
                                          R"({"number":"0x1",)" + rest,
                                          R"({"number":1,"hash":"0x00",)" + rest,
                                          R"({"number":"0x",)" + hash + rest,
                                          R"({"number":"0xg",)" + hash + rest};
    for (const auto& text : blocks) {
        TlsNodes nodes{text};
        DrivenNodes driven{nodes, DriverKind::op_node};
        CHECK_FALSE(driven.finish(driven.calls.head(30s)));
    }
}

TEST_CASE("the driver reads the same facts from a rollup config as the daemon", "[daemon][profile]") {
    const auto config =
        R"({"genesis":{"l1":{"number":17},"l2":{"number":3,"hash":"0x)" + std::string(64, 'A') +
        R"("},"l2_time":16},"block_time":2,"max_sequencer_drift":600,"seq_window_size":3600,"l1_chain_id":1,)"
        R"("l2_chain_id":8453,"regolith_time":0,"pectra_blob_schedule_time":7,"jovian_time":null})";
    TlsNodes nodes{config};
    DrivenNodes driven{nodes, GENERATE(DriverKind::op_node, DriverKind::of_abi_0_1)};
    const auto facts = driven.finish(driven.calls.chain(30s)).node.facts;
    CHECK(facts == opstack::facts_in_rollup_config(config));
    CHECK(facts.size() == 11);
}

TEST_CASE("a wrong network is reported in one line for both nodes and all facts", "[daemon][profile][tls]") {
    TlsNodes nodes{R"({"l2_chain_id":901,"block_time":1,"canyon_time":0})"};
    const TlsNodes engine{"\"0x385\""};
    nodes.settings.execution = engine.settings.execution;
    nodes.settings.plugins.endpoints[1] = engine.settings.plugins.endpoints[1];
    DrivenNodes driven{nodes, GENERATE(DriverKind::op_node, DriverKind::of_abi_0_1)};
    const logging::Capture capture;
    ChainCheck check{
        driven.calls, nodes.settings, {{"chain_id", "10"}, {"block_time_s", "2"}, {"forks.canyon", "5"}}};
    driven.attempt(check);
    CHECK(capture.lines().size() == 1);
    CHECK(
        capture.contains("fact=chain_id configured=10 node=901 part=execution,node "
                         "differences=block_time_s,chain_id,forks.canyon event=network_mismatch"));
}

TEST_CASE("an unknown network is an error only if the node rejects optimism_rollupConfig",
          "[daemon][profile]") {
    const bool rejects = GENERATE(false, true);
    TlsNodes nodes{rejects ? R"(null,"error":{"code":-32601,"message":"no"})" : R"({"l2_chain_id":901})"};
    nodes.settings.network.profile = "our-chain";
    nodes.settings.network.unknown = true;
    DrivenNodes driven{nodes, GENERATE(DriverKind::op_node, DriverKind::of_abi_0_1)};
    const logging::Capture capture;
    ChainCheck check{driven.calls, nodes.settings, {}};
    driven.attempt(check);
    CHECK(capture.contains("event=network_unidentified") == rejects);
}

TEST_CASE("the comparison of the network goes on after one refusal", "[daemon][profile][slow]") {
    TlsNodes nodes{"\"0xa\""};
    const std::array results{R"({"l2_chain_id":10})", R"(null,"error":{"code":-32601,"message":"no"})",
                             R"({"l2_chain_id":901})"};
    std::atomic<std::size_t> asked{0};
    const TlsServer node{nodes.certificate, [&](const auto& request) {
                             return conductor::test::rpc_answer(request, results.at(asked++ % results.size()));
                         }};
    nodes.settings.node.url = nodes.settings.plugins.endpoints[0].url = node.url();
    DrivenNodes driven{nodes, DriverKind::of_abi_0_1};
    const logging::Capture capture{logging::Level::warn};
    ChainCheck check{driven.calls, nodes.settings, {{"chain_id", "10"}}};
    driven.attempt(check);
    CHECK(capture.contains("configured=10 node=901"));
}

TEST_CASE("a stop interrupts a query that hangs in a driver with one thread, and the query is repeated",
          "[daemon][node]") {
    TlsNodes nodes{"null"};
    DrivenNodes driven{nodes, DriverKind::of_abi_0_1};
    REQUIRE(driven.finish(driven.calls.start_sequencer(driven.finish(driven.calls.head(30s))->hash)));
    // The driver hangs on this block for as long as its sequencer runs.
    const auto query = driven.begin(driven.calls.block_at(BlockNumber{999}));
    driven.run_until([&] { return driven.driver->busy(); });

    const bool by_control_loop = GENERATE(false, true);
    if (by_control_loop) {
        std::optional<control::Answer> answer;
        driven.port.make({control::Call{1}, control::StopSequencer{}, 30s},
                         [&](control::Answer given) { answer = std::move(given); });
        driven.run_until([&] { return answer.has_value(); });
        CHECK(std::holds_alternative<control::Done>(answer.value()));
    } else {
        CHECK(driven.finish(driven.calls.stop_sequencer()));
    }
    CHECK_FALSE(query->has_value());
    driven.run_until([&] { return query->has_value(); });
    const auto block = query->value();
    REQUIRE(block);
    CHECK_FALSE(block->has_value());
}
