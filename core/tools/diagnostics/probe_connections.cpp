#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/redirect_error.hpp>
#include <sstream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/raft/transport/dial.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/opstack/relay/builder_link.hpp"
#include "core/tools/cluster_view/certificate_check.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::diagnostics {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

class ConnectionProbe {
public:
    explicit ConnectionProbe(const ProbeTargets& targets)
        : targets_{targets},
          settings_{targets.settings},
          node_{opstack::consensus_node(settings_)},
          engine_{opstack::execution_node(settings_)} {}

    std::string run(const std::vector<consensus::Server>& servers) {
        for (const auto& server : servers)
            if (server.id.text() != settings_.raft.server_id) start(dial_raft(server));
        const auto contacts = servers.empty() ? targets_.peers.listed() : targets_.peers.contacts(servers);
        for (const auto& contact : contacts) start(call_conductor(contact));
        start_certificate_checks(contacts);
        start(ask_node());
        start(ask_engine());
        io_.run();

        const auto& network = settings_.network;
        json::Object out;
        out.add("links", links_).add("certificates", certificates_);
        if (!targets_.chain.empty())
            out.add("network", network.profile.empty() ? "rollup.config" : network.profile);
        return out.add("node", node_json_).add("engine", engine_json_).text();
    }

private:
    using Target = Result<http::Endpoint, ErrorText>;
    using Reply = Result<std::string, http::RpcFailure>;
    static constexpr Duration step_limit = 2s;

    void start(asio::awaitable<void> task) {
        asio::co_spawn(io_, std::move(task), [](const std::exception_ptr& failure) {
            if (failure) std::rethrow_exception(failure);
        });
    }

    void add_link(const ServerId& id, const char* port, const std::string& address, const char* result,
                  const std::string& detail = {}) {
        json::Object link;
        link.add("id", id.text()).add("port", port).add("address", address);
        links_.add(link.add("result", result).add("detail", detail));
    }

    static asio::awaitable<void> readable(asio::ip::tcp::socket& socket) {
        boost::system::error_code ignored;
        co_await socket.async_wait(asio::socket_base::wait_read,
                                   asio::redirect_error(asio::use_awaitable, ignored));
    }

    // Sends nothing. A Raft port stays silent, unless it closes the connection because of `raft.allow-cidr`.
    asio::awaitable<void> dial_raft(const consensus::Server& server) {
        auto socket = co_await transport::dial(server.address, step_limit);
        if (!socket) co_return add_link(server.id, "raft", server.address, "failed", socket.error().message());
        boost::system::error_code ignored;
        const auto source = socket->local_endpoint(ignored).address().to_string();
        const auto closed = co_await within(500ms, readable(*socket));
        add_link(server.id, "raft", server.address, closed ? "closed" : "ok", source);
    }

    asio::awaitable<Reply> call(const Target& target, const char* method, std::string params) {
        if (!target) {
            http::RpcFailure failure;
            failure.message = target.error().text;
            co_return failure;
        }
        http::RpcCall request{*target, method, std::move(params)};
        request.limit = step_limit;
        request.repeat = http::Repeat::once;
        co_return co_await rpc_.call(std::move(request));
    }

    asio::awaitable<void> call_conductor(const peer_status::Contact& contact) {
        const auto& id = contact.member.id;
        if (contact.member.reach == peer_status::Reach::none) co_return add_link(id, "rpc", "", "no_address");
        Target peer = http::Endpoint{contact.url, contact.trust};
        if (!contact.token.empty()) peer->url.authorization = "Bearer " + contact.token;
        auto reply = co_await call(peer, "conductor_peerStatus", "[]");
        // op-conductor does not have that method.
        if (!reply && reply.error().kind == http::RpcFailure::Kind::remote)
            reply = co_await call(peer, "conductor_leader", "[]");
        if (!reply) co_return add_link(id, "rpc", peer->shown(), "failed", reply.error().message);
        const auto responder = json::View::parse(*reply)["id"].string().value_or(id.text());
        add_link(id, "rpc", peer->shown(), responder == id.text() ? "ok" : "other_member", responder);
    }

    void start_certificate_checks(const std::vector<peer_status::Contact>& contacts) {
        start(check_tls("node.rpc", node_));
        start(check_tls("execution.rpc", engine_));
        for (const auto& contact : contacts)
            start(check_tls("peers.rpc", http::Endpoint{contact.url, contact.trust}));
        for (const auto& url : settings_.relay.urls)
            start(check_tls("rollupboost.ws-url", relay::read_builder_url(url, settings_.relay.ca)));
        for (const auto& named : settings_.plugins.endpoints)
            if (named.name != "node" && named.name != "execution")
                start(check_tls("endpoints." + named.name, http::read_endpoint(named.url, named.ca)));
    }

    asio::awaitable<void> check_tls(std::string option, Target server) {
        if (server && !server->trust) co_return;
        cluster_view::CertificateState state;
        json::Object out;
        out.add("option", option);
        if (server) {
            out.add("address", server->url.place());
            co_await cluster_view::check_certificate(*server, step_limit, state);
        } else {
            state.error = server.error().text;  // the CA file has become unreadable since the start
        }
        if (!state.error.empty()) out.add("error", state.error);
        if (state.expires_in) out.add("expiresInSeconds", state.expires_in->count());
        certificates_.add(out);
    }

    void add_facts(json::Object& out, const Reply& reply, opstack::ChainFacts (*read)(std::string_view)) const {
        const auto facts = reply ? read(*reply) : opstack::ChainFacts{};
        if (facts.empty()) out.add("error", reply ? "the response names no chain" : reply.error().message);
        json::Object listed;
        for (const auto& [name, value] : facts) listed.add(name, value);
        json::Array different;
        for (const auto& mismatch : opstack::mismatches(targets_.chain, facts))
            different.add(json::Object{}
                              .add("fact", mismatch.fact)
                              .add("expected", mismatch.configured)
                              .add("found", mismatch.node));
        out.add("facts", listed).add("mismatches", different);
    }

    // Also asks the engine for the block that op-node calls genesis. Test networks often share a chain id.
    asio::awaitable<void> ask_node() {
        const auto config = co_await call(node_, "optimism_rollupConfig", "[]");
        add_facts(node_json_, config, &opstack::facts_in_rollup_config);
        if (!config) co_return;
        std::ostringstream params;
        params << "[\"0x" << std::hex << json::View::parse(*config)["genesis"]["l2"]["number"].u64().value_or(0)
               << "\",false]";
        const auto block = co_await call(engine_, "eth_getBlockByNumber", params.str());
        if (block) engine_json_.add("genesisHash", json::View::parse(*block)["hash"].string());
    }

    asio::awaitable<void> ask_engine() {
        const auto chain_id = co_await call(engine_, "eth_chainId", "[]");
        add_facts(engine_json_, chain_id, &opstack::facts_in_chain_id);
    }

    const ProbeTargets& targets_;
    const config::Settings& settings_;
    const Target node_;
    const Target engine_;
    json::Array links_;
    json::Array certificates_;
    json::Object node_json_;
    json::Object engine_json_;
    asio::io_context io_{1};
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
};

}  // namespace

std::string probe_connections(const ProbeTargets& targets, const std::vector<consensus::Server>& servers) {
    return ConnectionProbe{targets}.run(servers);
}

}  // namespace conductor::diagnostics
