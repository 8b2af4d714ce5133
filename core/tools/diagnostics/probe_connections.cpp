#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <future>

#include "core/conductor/rpc/methods.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"
#include "core/opstack/relay/builder_link.hpp"
#include "core/tools/cluster_view/certificate_check.hpp"
#include "core/tools/cluster_view/member_query.hpp"
#include "core/tools/diagnostics/probe_path.hpp"
#include "core/tools/diagnostics/probe_port.hpp"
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
        for (const auto& contact : contacts) {
            start(call_conductor(contact));
            start(shake_hands_on_rpc(contact));
        }
        start_certificate_checks(contacts);
        if (engine_ && !settings_.witness && opstack::drives_op_node(settings_)) start(ask_for_miner_api());
        const auto until = std::chrono::steady_clock::now() + chain_limit + 1s;
        auto asked = ask_for_chain();
        io_.run();
        const auto chain = wait_for_chain(std::move(asked), until);
        auto engine = facts_json(chain.execution ? &*chain.execution : nullptr);
        engine.add("minerApi", has_miner_api_);
        if (chain.execution_genesis) engine.add("genesisHash", chain.execution_genesis);

        const auto& network = settings_.network;
        json::Object out;
        out.add("links", links_).add("handshakes", handshakes_).add("certificates", certificates_);
        if (!targets_.chain.empty())
            out.add("network", network.profile.empty() ? "rollup.config" : network.profile);
        if (chain.not_offered) out.add("networkNotChecked", chain.node.error);
        return out.add("node", facts_json(&chain.node).add("peerId", chain.gossip.own_id))
            .add("engine", engine)
            .text();
    }

private:
    using Target = Result<http::Endpoint, ErrorText>;
    using Reply = Result<std::string, http::RpcFailure>;
    static constexpr Duration step_limit = 2s;
    static constexpr Duration chain_limit = 4s;
    static constexpr Duration raft_limit = 5s;

    void start(asio::awaitable<void> task) {
        asio::co_spawn(io_, std::move(task), [](const std::exception_ptr& failure) {
            if (failure) std::rethrow_exception(failure);
        });
    }

    // Without arguments the call changes nothing, and only the code of its error counts.
    asio::awaitable<void> ask_for_miner_api() {
        http::RpcCall call{*engine_, "miner_setMaxDASize"};
        call.limit = step_limit;
        const Reply reply = co_await rpc_.call(std::move(call));
        if (reply || reply.error().kind != http::RpcFailure::Kind::remote) co_return;
        if (reply.error().code == rpc::code::method_not_found) has_miner_api_ = false;
        if (reply.error().code == rpc::code::invalid_params) has_miner_api_ = true;
    }

    void add_link(const ServerId& id, const char* port, const std::string& address, const char* result,
                  const std::string& detail = {}) {
        json::Object link;
        link.add("id", id.text()).add("port", port).add("address", address);
        links_.add(link.add("result", result).add("detail", detail));
    }

    asio::awaitable<void> dial_raft(const consensus::Server& server) {
        const auto until = now() + raft_limit;
        const auto port = co_await probe_port(server.address, server.id.text(), tls_, step_limit);
        // A handshake has large packets too, so a black hole may be the reason why it stalls.
        if (std::string_view{port.result} == "ok" || port.handshake_stalled) {
            const bool with_tls = port.handshake_stalled || port.tls_error == "";
            RaftPath path{port.remote, with_tls ? tls_.trust : nullptr, settings_.raft.server_id,
                          server.id.text()};
            const bool lost = co_await loses_large_packets(std::move(path), until);
            if (lost)
                co_return add_link(server.id, "raft", server.address, "mtu_black_hole",
                                   "small packets arrive, but large ones are lost; check the MTU");
        }
        add_link(server.id, "raft", server.address, port.result, port.detail);
        add_handshake(server.id, "raft", port);
    }

    asio::awaitable<void> shake_hands_on_rpc(const peer_status::Contact& contact) {
        // A peer with an https URL may be behind a proxy. check_tls() covers it.
        if (tls_.mode == tls::Mode::off || contact.trust || contact.member.reach == peer_status::Reach::none)
            co_return;
        const auto port = co_await probe_port(contact.url.place(), contact.member.id.text(), tls_, step_limit);
        add_handshake(contact.member.id, "rpc", port);
    }

    void add_handshake(const ServerId& id, const char* name, const PortState& port) {
        if (!port.tls_error) return;
        json::Object handshake;
        handshake.add("id", id.text()).add("port", name);
        if (!port.tls_error->empty()) handshake.add("error", *port.tls_error);
        handshakes_.add(handshake);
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
        Target peer = http::Endpoint{contact.url, contact.trust, contact.access};
        if (!contact.token.empty()) peer->url.authorization = "Bearer " + contact.token;
        auto reply = co_await call(peer, "conductor_peerStatus", "[]");
        // op-conductor does not have that method.
        if (!reply && reply.error().kind == http::RpcFailure::Kind::remote)
            reply = co_await call(peer, "conductor_leader", "[]");
        if (!reply)
            co_return add_link(id, "rpc", peer->shown(),
                               !contact.trust && cluster_view::is_lockout(reply.error()) ? "locked" : "failed",
                               reply.error().message);
        const auto responder = json::View::parse(*reply)["id"].string().value_or(id.text());
        add_link(id, "rpc", peer->shown(), responder == id.text() ? "ok" : "other_member", responder);
    }

    void start_certificate_checks(const std::vector<peer_status::Contact>& contacts) {
        if (!settings_.witness && !settings_.node.url.empty()) start(check_tls("node.rpc", node_));
        if (!settings_.witness && !settings_.execution.url.empty()) start(check_tls("execution.rpc", engine_));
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
        if (state.expires_in)
            out.add("expiresInSeconds", state.expires_in->count())
                .add("lifetimeSeconds", state.lifetime.count());
        certificates_.add(out);
    }

    [[nodiscard]] std::future<opstack::ChainReport> ask_for_chain() const {
        const auto promise = std::make_shared<std::promise<opstack::ChainReport>>();
        auto chain = promise->get_future();
        targets_.read_chain(chain_limit,
                            [promise](opstack::ChainReport report) { promise->set_value(std::move(report)); });
        return chain;
    }

    static opstack::ChainReport wait_for_chain(std::future<opstack::ChainReport> chain,
                                               std::chrono::steady_clock::time_point until) {
        opstack::ChainReport none;
        none.node.error = "the driver did not respond";
        try {
            return chain.wait_until(until) == std::future_status::ready ? chain.get() : none;
        } catch (const std::future_error&) {  // the daemon is stopping
            return none;
        }
    }

    /// `part` is null if the node has no such process.
    [[nodiscard]] json::Object facts_json(const opstack::ChainPart* part) const {
        json::Object out;
        json::Object listed;
        json::Array different;
        if (part != nullptr) {
            if (part->facts.empty())
                out.add("error", part->error.empty() ? "the response names no chain" : part->error);
            for (const auto& [name, value] : part->facts) listed.add(name, value);
            for (const auto& mismatch : opstack::mismatches(targets_.chain, part->facts))
                different.add(json::Object{}
                                  .add("fact", mismatch.fact)
                                  .add("expected", mismatch.configured)
                                  .add("found", mismatch.node));
        }
        return out.add("facts", listed).add("mismatches", different);
    }

    const ProbeTargets& targets_;
    const config::Settings& settings_;
    const Target node_;
    const Target engine_;
    const tls::Policy tls_{tls::current(targets_.tls)};
    std::optional<bool> has_miner_api_;
    json::Array links_;
    json::Array handshakes_;
    json::Array certificates_;
    asio::io_context io_{1};
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
};

}  // namespace

std::string probe_connections(const ProbeTargets& targets, const std::vector<consensus::Server>& servers) {
    return ConnectionProbe{targets}.run(servers);
}

}  // namespace conductor::diagnostics
