#include "core/opstack/bindings/flashblocks.hpp"

#include "core/conductor/rpc/metrics_observer.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/gate.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::opstack {

namespace {

relay::ServerOptions relay_server_options(const config::Settings& settings) {
    const auto& values = settings.values;
    return {
        .address = settings.relay.addr,
        .port = settings.relay.port,
        .force_text = values.flag("websocket.force-text"),
        .compression = values.flag("websocket.compression"),
        .replay_block = values.flag("websocket.replay-block"),
        .leader_only = values.flag("websocket.leader-only"),
        .skip_when_slow = values.text("websocket.slow-client") == "skip",
        .client_queue = values.count("websocket.client-queue"),
        .max_clients = values.count("websocket.max-clients"),
        .max_clients_per_address = values.count("websocket.max-clients-per-address"),
        .keep_alive = {values.duration("websocket.ping-interval"), values.duration("websocket.pong-timeout")}};
}

}  // namespace

Result<relay::BuilderOptions, ErrorText> relay_builder_options(const config::Settings& settings) {
    const auto& values = settings.values;
    if (!settings.relay.urls.empty() && !settings.relay.ca.empty()) {
        const auto trust = TlsTrust::make(settings.relay.ca);
        if (!trust) return ErrorText{"rollupboost.ws-ca: " + trust.error().text};
    }
    relay::BuilderOptions options{
        .max_message_size = values.count("rollupboost.ws-max-message-size"),
        .keep_alive = {values.duration("websocket.ping-interval"), values.duration("websocket.pong-timeout")}};
    for (const auto& url : settings.relay.urls) {
        auto address = relay::read_builder_url(url, settings.relay.ca);
        if (!address) return ErrorText{"rollupboost.ws-url: " + address.error().text};
        options.addresses.push_back(std::move(*address));
    }
    return options;
}

Result<std::unique_ptr<relay::Relay>, ErrorText> start_flashblocks_relay(
    const config::Settings& settings, const relay::IsLeader& is_leader, metrics::Metrics& metrics,
    tls::LivePolicy tls, std::shared_ptr<auth::CallerBook> callers) {
    if (settings.relay.urls.empty()) {
        logging::info("flashblocks handler disabled, no rollup boost URL configured");
        return std::unique_ptr<relay::Relay>{};
    }
    logging::info("starting flashblocks handler");
    auto builder = relay_builder_options(settings);
    if (!builder) return builder.error();
    auto server = relay_server_options(settings);
    server.tls = std::move(tls);
    const auto gate = std::make_shared<http::Gate>(http::GateOptions{
        .port = "relay",
        .tls = server.tls,
        .callers = std::move(callers),
        .count = [&metrics](const http::Refusal& refusal) { rpc::count_refusal(metrics, refusal); }});
    // The gate logs, counts and records the client. The relay writes its own response.
    server.on_plain_client = [gate](const std::string& address) {
        http::ClientInfo client;
        client.address = address;
        static_cast<void>(gate->refuse_plain(client));
    };
    auto running = std::make_unique<relay::Relay>(std::move(*builder), std::move(server), is_leader, metrics);
    const auto port = running->start();
    if (!port)
        return ErrorText{"cannot listen on " + settings.relay.addr + ":" + std::to_string(settings.relay.port) +
                         " (websocket.addr, websocket.server-port): " + text::lower(port.error().message())};
    logging::info("starting WebSocket server", {{"addr", settings.relay.addr}, {"port", *port}});
    return running;
}

}  // namespace conductor::opstack
