#include "core/opstack/relay/builder_link.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/connect.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/late_connection.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::relay {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr Duration shortest_backoff = 100ms;
constexpr Duration longest_backoff = 5s;
constexpr Duration connect_limit = 5s;  ///< each for the name, the TCP connection and the handshakes
constexpr std::size_t chunk_size = std::size_t{128} << 10U;

/// A builder's name that hangs must not use up the lookups for nodes and members.
LookupBudget builder_lookups{4};

/// Without user, path and query, which may contain a key.
std::string shown_url(const http::Endpoint& builder) {
    return (builder.trust ? "wss://" : "ws://") + builder.url.place();
}

asio::awaitable<void> look_up_into(const http::Url& url, Result<Endpoints>& found) {
    found = co_await resolve_with_budget(builder_lookups, url.host, url.port);
}

asio::awaitable<Result<Endpoints>> look_up_builder(const http::Url& url) {
    Result<Endpoints> found;
    const auto in_time = co_await within(connect_limit, look_up_into(url, found));
    if (!in_time) co_return in_time.error();
    co_return found;
}

}  // namespace

Result<http::Endpoint, ErrorText> read_builder_url(const std::string& url, const std::string& ca) {
    const auto parts = parse_url(url);
    const auto scheme = text::lower(parts.scheme);
    if (scheme != "ws" && scheme != "wss") return http::read_endpoint(url, ca);
    // The error must show the scheme that the user wrote.
    if (parts.fault != UrlFault::none)
        return ErrorText{text::concat("URL \"", masked_url(url), "\": ", conductor::to_text(parts.fault))};
    return http::read_endpoint("http" + url.substr(2), ca);
}

BuilderLink::BuilderLink(BuilderOptions options, Server& server, IsLeader is_leader, metrics::Metrics& metrics)
    : options_{std::move(options)},
      server_{server},
      is_leader_{std::move(is_leader)},
      metrics_{metrics},
      chunk_(chunk_size, '\0') {}

void BuilderLink::start(const asio::any_io_executor& executor) {
    tasks_.spawn(executor, run());
}

asio::awaitable<void> BuilderLink::run() {
    const auto count = options_.addresses.size();
    auto backoff = shortest_backoff;
    std::size_t failures = 0;
    for (std::size_t attempt = 0; !stopping_; ++attempt) {
        const auto& builder = options_.addresses[attempt % count];
        const auto url = shown_url(builder);
        logging::info("reconnecting to rollup boost WebSocket", {{"url", url}});
        const auto error = co_await connect(builder);
        if (stopping_) co_return;
        metrics_.builder_connection_tried(url, error.empty());
        if (error.empty()) {
            logging::info("successfully connected to rollup boost WebSocket", {{"url", url}});
            metrics_.builder_connected.set(connected_ = true);
            const auto since = now();
            bool delivered = false;
            for (bool open = true; open; delivered = delivered || open) open = co_await relay_message();
            metrics_.builder_connected.set(connected_ = false);
            server_.forget_block();
            if (stopping_) co_return;
            logging::warn("error reading from rollup boost WebSocket",
                          {{"url", url}, {"err", socket_->error()}, {"event", "builder_lost"}});
            // A builder that accepts and closes at once does not reset the back-off.
            if (delivered || now() - since >= longest_backoff) {
                backoff = shortest_backoff;
                failures = 0;
            }
        }
        socket_.reset();
        // The back-off applies after each round over all addresses.
        auto wait = shortest_backoff;
        if (++failures % count == 0) wait = std::exchange(backoff, std::min(2 * backoff, longest_backoff));
        if (!error.empty())
            logging::warn("failed to connect to rollup boost WebSocket, will retry",
                          {{"url", url}, {"err", error}, {"retryIn", wait}, {"event", "builder_unreachable"}});
        co_await pause_for(wait);
    }
}

asio::awaitable<std::string> BuilderLink::connect(const http::Endpoint& builder) {
    const auto look_up = [&] { return look_up_builder(builder.url); };
    const auto endpoints = co_await look_up();
    if (!endpoints) co_return "lookup " + builder.url.host + ": " + endpoints.error().message();
    const auto found_at = now();
    auto connected = co_await connect_any(*endpoints, connect_limit);
    if (!connected) co_return "dial tcp " + builder.url.place() + ": " + connected.error().code.message();
    const bool moved = co_await address_has_moved(*connected, found_at, look_up);
    if (moved) co_return "lookup " + builder.url.host + ": the address has moved";
    if (stopping_) co_return std::string{};

    socket_ = std::make_unique<WebSocket>(std::move(*connected));
    socket_->channel().close_after(connect_limit, "no WebSocket handshake within 5s");
    const bool open = co_await socket_->handshake(builder);
    if (!open) co_return socket_->error();
    socket_->keep_alive(options_.keep_alive);
    co_return std::string{};
}

// A message is forwarded only if this member led from its first byte to its last. One that began to arrive
// before a promotion is older than the promotion.
asio::awaitable<bool> BuilderLink::relay_message() {
    std::string payload;
    std::size_t size = 0;
    bool leads = true;
    do {
        const auto got = co_await socket_->read_some(chunk_);
        if (!got) co_return false;
        size += *got;
        leads = leads && is_leader_();
        if (leads && size <= options_.max_message_size) payload.append(chunk_, 0, *got);
    } while (!socket_->message_done());

    metrics_.relay_received.add({}, size);
    const bool too_large = size > options_.max_message_size;
    if (leads && !too_large) {
        metrics_.relay_messages.add({{"result", "forwarded"}});
        forwarded_at_ = now();
        server_.publish(payload, socket_->message_type(), now());
        co_return true;
    }
    server_.forget_block();
    metrics_.relay_messages.add({{"result", too_large ? "too_large" : "not_leader"}});
    if (too_large && size_log_.due(now()))
        logging::warn(
            "discarding a message larger than rollupboost.ws-max-message-size",
            {{"bytes", size}, {"limit", options_.max_message_size}, {"event", "flashblock_too_large"}});
    co_return true;
}

bool BuilderLink::forwards() const {
    return forwarded_at_.load() > now() - std::chrono::seconds{1};
}

asio::awaitable<void> BuilderLink::stop() {
    stopping_ = true;
    if (socket_) {
        socket_->close(CloseCode::normal, "shutting down");
        socket_->channel().close("shutting down");
    }
    co_await tasks_.stop();
    socket_.reset();
}

}  // namespace conductor::relay
