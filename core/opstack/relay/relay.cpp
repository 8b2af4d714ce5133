#include "core/opstack/relay/relay.hpp"

#include <pthread.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace conductor::relay {

Relay::Relay(BuilderOptions builder, ServerOptions server, const IsLeader& is_leader, metrics::Metrics& metrics)
    : server_{thread_.next(), std::move(server), is_leader, metrics},
      builder_{std::move(builder), server_, is_leader, metrics} {
    metrics.relay_started();
    boost::asio::post(thread_.next(), [] { ::pthread_setname_np(::pthread_self(), "relay"); });
}

Relay::~Relay() {
    stop();
    thread_.join();
}

Result<std::uint16_t> Relay::start() {
    const auto port = server_.listen();
    if (port) builder_.start(thread_.next());
    return port;
}

void Relay::stop() {
    if (!std::exchange(stopped_, true)) closing_.spawn(thread_.next(), close_all());
}

boost::asio::awaitable<void> Relay::close_all() {
    co_await builder_.stop();
    co_await server_.stop();
}

}  // namespace conductor::relay
