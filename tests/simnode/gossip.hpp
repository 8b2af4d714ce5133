// Sends blocks to other nodes, with one bounded queue and one task for each peer. A second task watches
// the connection. One thread.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/lib/runtime/task_group.hpp"
#include "tests/simnode/block.hpp"
#include "tests/simnode/http_post.hpp"

namespace conductor::simnode {

/// Whether a conductor has acknowledged a block. Only such blocks reach the batcher and become safe.
enum class Stored : std::uint8_t { yes, no };
[[nodiscard]] constexpr const char* gossip_path(Stored stored) {
    return stored == Stored::yes ? "/gossip" : "/gossip-unstored";
}

enum class Link : std::uint8_t {
    up,
    cut,     ///< the connection is closed
    silent,  ///< its packets vanish
};

class Gossip {
public:
    static constexpr std::size_t max_queued = 32;
    /// libp2p sends a keepalive after 30 s of silence, and waits 10 s for the answer.
    static constexpr Duration default_keepalive = std::chrono::seconds{40};

    explicit Gossip(boost::asio::any_io_executor executor) : executor_{std::move(executor)} {}

    void set_tasks(TaskGroup& tasks) noexcept { tasks_ = &tasks; }
    /// Replaces the peers. The endpoints are their control ports.
    void set_peers(const std::vector<Endpoint>& peers);
    [[nodiscard]] std::size_t peer_count() const noexcept { return peers_.size(); }
    /// Changes this end of the link to the peer with that URL, or of all links. False if there is no such peer.
    bool set_link(Link link, const std::optional<std::string>& url);
    /// The ids of the peers that op-node would list as connected.
    [[nodiscard]] std::vector<std::string> connected() const;
    /// If a peer's queue is full, its oldest block is dropped.
    void publish(const Envelope& block, Stored stored);
    /// The block of that number from the first peer that has one that is `wanted`.
    boost::asio::awaitable<std::optional<Envelope>> ask(std::uint64_t number,
                                                        std::function<bool(const Envelope&)> wanted) const;

    Duration keepalive{default_keepalive};  ///< for which a silent peer stays listed
    std::uint64_t sent{0};
    std::uint64_t dropped{0};

private:
    struct Peer;
    boost::asio::awaitable<void> send_queued(std::shared_ptr<Peer> peer);
    static boost::asio::awaitable<void> watch(std::shared_ptr<Peer> peer);

    boost::asio::any_io_executor executor_;
    TaskGroup* tasks_{nullptr};
    std::vector<std::shared_ptr<Peer>> peers_;
};

}  // namespace conductor::simnode
