#include "tests/simnode/gossip.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/json_view.hpp"
#include "tests/simnode/timing.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {
constexpr Duration send_limit = 1s;
constexpr Duration ask_limit = 500ms;
constexpr Duration watch_interval = 1s;
}  // namespace

struct Gossip::Peer {
    Peer(const asio::any_io_executor& executor, Endpoint at)
        : endpoint{std::move(at)}, wake{executor, asio::steady_timer::time_point::max()} {}
    Endpoint endpoint;
    std::deque<std::pair<std::shared_ptr<const std::string>, Stored>> queue;
    asio::steady_timer wake;
    Link link{Link::up};
    std::string id;  ///< empty while there is no connection
    Instant heard;
    bool gone{false};
};

void Gossip::set_peers(const std::vector<Endpoint>& peers) {
    for (const auto& peer : peers_) {
        peer->gone = true;
        peer->wake.cancel();
    }
    peers_.clear();
    for (const auto& endpoint : peers) {
        peers_.push_back(std::make_shared<Peer>(executor_, endpoint));
        tasks_->spawn(executor_, send_queued(peers_.back()));
        tasks_->spawn(executor_, watch(peers_.back()));
    }
}

bool Gossip::set_link(Link link, const std::optional<std::string>& url) {
    bool found = !url;
    for (const auto& peer : peers_) {
        if (url && peer->endpoint.url != *url) continue;
        found = true;
        if (peer->link == Link::up && link == Link::silent && now() < peer->heard + 2 * watch_interval)
            peer->heard = now();
        if (link == Link::cut) peer->id.clear();
        if (link != Link::up) peer->queue.clear();
        peer->link = link;
    }
    return found;
}

std::vector<std::string> Gossip::connected() const {
    std::vector<std::string> ids;
    for (const auto& peer : peers_)
        if (!peer->id.empty() && now() < peer->heard + keepalive) ids.push_back(peer->id);
    return ids;
}

// A refusal closes the connection. A timeout is silence, and so is the null of a frozen op-node.
asio::awaitable<void> Gossip::watch(std::shared_ptr<Peer> peer) {
    while (!peer->gone) {
        const auto asked = now();
        if (peer->link == Link::up) {
            RpcCall call{1, "sim_peerId", "[]"};
            auto asking = rpc_post(peer->endpoint, std::move(call), watch_interval);
            const auto answer = co_await std::move(asking);
            if (!answer && now() < asked + watch_interval) peer->id.clear();
            if (answer && answer->text != "null" && peer->link == Link::up) {
                peer->id = json::unescape(answer->text);
                peer->heard = now();
            }
        }
        co_await sleep(asked + watch_interval - now());
    }
}

void Gossip::publish(const Envelope& block, Stored stored) {
    if (peers_.empty()) return;
    const auto text = std::make_shared<const std::string>(payload::envelope_to_json(block));
    for (const auto& peer : peers_) {
        if (peer->link != Link::up) continue;
        if (peer->queue.size() >= max_queued) {
            peer->queue.pop_front();
            ++dropped;
        }
        peer->queue.emplace_back(text, stored);
        peer->wake.cancel();
    }
}

asio::awaitable<void> Gossip::send_queued(std::shared_ptr<Peer> peer) {
    auto to = peer->endpoint;
    while (!peer->gone) {
        if (peer->queue.empty()) {
            (void)co_await peer->wake.async_wait(asio::as_tuple(asio::use_awaitable));
            continue;  // a cancelled task ends at its next co_await
        }
        const auto text = peer->queue.front().first;
        to.target = gossip_path(peer->queue.front().second);
        peer->queue.pop_front();
        auto posting = http_post(to, *text, send_limit);
        const auto reply = co_await std::move(posting);
        ++(reply && reply->status == 200 ? sent : dropped);
    }
}

asio::awaitable<std::optional<Envelope>> Gossip::ask(std::uint64_t number,
                                                     std::function<bool(const Envelope&)> wanted) const {
    const auto peers = peers_;
    for (const auto& peer : peers) {
        if (peer->link != Link::up) continue;
        RpcCall call{1, "sim_payload", "[" + std::to_string(number) + "]"};
        auto asking = rpc_post(peer->endpoint, std::move(call), ask_limit);
        const auto answer = co_await std::move(asking);
        if (!answer || answer->text == "null") continue;
        auto block = payload::envelope_from_json(answer->text);
        if (block && check_hash(*block) && wanted(*block)) co_return std::move(*block);
    }
    co_return std::nullopt;
}

}  // namespace conductor::simnode
