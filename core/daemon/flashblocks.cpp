#include "core/daemon/flashblocks.hpp"

#include "core/base/text.hpp"
#include "core/relay/relay.hpp"
#include "core/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

Result<relay::BuilderOptions, ErrorText> relay_builder_options(const config::RelaySettings& settings) {
    if (!settings.urls.empty() && !settings.ca.empty()) {
        const auto trust = TlsTrust::make(settings.ca);
        if (!trust) return ErrorText{"rollupboost.ws-ca: " + trust.error().text};
    }
    relay::BuilderOptions options{.max_message_size = settings.max_message_size,
                                  .keep_alive = {settings.ping_interval, settings.pong_timeout}};
    for (const auto& url : settings.urls) {
        auto address = relay::read_builder_url(url, settings.ca);
        if (!address) return ErrorText{"rollupboost.ws-url: " + address.error().text};
        options.addresses.push_back(std::move(*address));
    }
    return options;
}

relay::ServerOptions relay_server_options(const config::RelaySettings& settings) {
    return {.address = settings.addr,
            .port = settings.port,
            .force_text = settings.force_text,
            .compression = settings.compression,
            .replay_block = settings.replay_block,
            .leader_only = settings.leader_only,
            .skip_when_slow = settings.skip_when_slow,
            .client_queue = settings.client_queue,
            .max_clients = settings.max_clients,
            .max_clients_per_address = settings.max_clients_per_address,
            .keep_alive = {settings.ping_interval, settings.pong_timeout}};
}

}  // namespace

Flashblocks::Flashblocks() = default;
Flashblocks::~Flashblocks() = default;

Result<void, ErrorText> Flashblocks::check(const config::RelaySettings& settings) {
    const auto builder = relay_builder_options(settings);
    if (!builder) return builder.error();
    return {};
}

Result<void, ErrorText> Flashblocks::start(const config::RelaySettings& settings,
                                           const std::function<bool()>& is_leader, metrics::Metrics& metrics) {
    if (settings.urls.empty()) {
        logging::info("flashblocks handler disabled, no rollup boost URL configured");
        return {};
    }
    logging::info("starting flashblocks handler");
    auto builder = relay_builder_options(settings);
    if (!builder) return builder.error();
    relay_ =
        std::make_unique<relay::Relay>(std::move(*builder), relay_server_options(settings), is_leader, metrics);
    const auto port = relay_->start();
    if (!port)
        return ErrorText{"cannot listen on " + settings.addr + ":" + std::to_string(settings.port) +
                         " (websocket.addr, websocket.server-port): " + text::lower(port.error().message())};
    logging::info("starting WebSocket server", {{"addr", settings.addr}, {"port", *port}});
    return {};
}

void Flashblocks::stop() {
    if (!relay_) return;
    logging::info("stopping flashblocks handler");
    relay_->stop();
}

}  // namespace conductor::daemon
