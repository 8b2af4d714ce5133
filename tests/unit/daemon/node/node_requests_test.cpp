// The daemon's own requests to its nodes, without plugins, over TLS.
#include <catch2/catch.hpp>
#include <optional>

#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/node/execution_head.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/logging.hpp"
#include "tests/unit/http/tls_server.hpp"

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
        settings.node.url = settings.execution.url = server.url();
        settings.node.timeout = 5s;
        for (const auto* name : {"node", "execution"})
            settings.plugins.endpoints.push_back(endpoint(name, server.url(), certificate.file()));
    }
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
    TlsNodes nodes{
        json::Object{}.add("number", "0x7").add("hash", hash).add("transactions", transactions).text()};
    ExecutionHead head{nodes.core, opstack::execution_node(nodes.settings), 5s};
    std::optional<peer_status::Head> reported;
    head.ask([&](const auto& newest) { reported = newest; });
    nodes.core.run_for(10s);
    REQUIRE(reported);
    CHECK(reported->number == BlockNumber{7});
}

TEST_CASE("the network check queries both nodes over TLS", "[daemon][tls]") {
    TlsNodes nodes{"\"0x385\""};
    ChainCheck check{nodes.core, nodes.settings, {{"chain_id", "901"}}};
    check.begin();
    nodes.core.run_for(10s);
    CHECK(nodes.server.requests == 2);
}

TEST_CASE("a wrong network is reported in one line for both nodes and all facts", "[daemon][profile]") {
    TlsNodes nodes{R"({"l2_chain_id":901,"block_time":1,"canyon_time":0})"};
    const TlsNodes engine{"\"0x385\""};
    nodes.settings.execution = engine.settings.execution;
    nodes.settings.plugins.endpoints[1] = engine.settings.plugins.endpoints[1];
    const logging::Capture capture;
    ChainCheck check{
        nodes.core, nodes.settings, {{"chain_id", "10"}, {"block_time_s", "2"}, {"forks.canyon", "5"}}};
    check.begin();
    nodes.core.run_for(10s);
    CHECK(capture.lines().size() == 1);
    CHECK(
        capture.contains("fact=chain_id configured=10 node=901 method=eth_chainId,optimism_rollupConfig "
                         "differences=block_time_s,chain_id,forks.canyon event=network_mismatch"));
}

TEST_CASE("an unknown network is an error only if the node rejects optimism_rollupConfig",
          "[daemon][profile]") {
    const bool rejects = GENERATE(false, true);
    TlsNodes nodes{rejects ? R"(null,"error":{"code":-32601,"message":"no"})" : R"({"l2_chain_id":901})"};
    nodes.settings.network.profile = "our-chain";
    nodes.settings.network.unknown = true;
    const logging::Capture capture;
    ChainCheck check{nodes.core, nodes.settings, {}};
    check.begin();
    nodes.core.run_for(10s);
    CHECK(nodes.server.requests == 1);
    CHECK(capture.contains("event=network_unidentified") == rejects);
}

TEST_CASE("a block without a valid number and hash gives no head", "[daemon]") {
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
