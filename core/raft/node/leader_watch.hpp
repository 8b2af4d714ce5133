// Detects that the leader's process has exited (docs/design/raft.md#fast-failover). The host of an exited
// process refuses connections. Closed connections, timeouts and resets prove nothing. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::raft_node {

/// The leader's state at one moment. If two values differ, the leader has sent a message or has changed.
struct Suspect {
    std::string address;  ///< from the configuration
    Term term;
    Instant heard;
    friend bool operator==(const Suspect&, const Suspect&) = default;
};

class LeaderWatch {
public:
    struct Dependencies {
        /// Empty if the member is not this node's leader.
        std::function<std::optional<Suspect>(const ServerId&)> suspect;
        /// Whether a dial ends with "connection refused".
        std::function<boost::asio::awaitable<bool>(std::string address)> refuses;
        std::function<void(const ServerId&, const Suspect&)> gone;
    };
    LeaderWatch(boost::asio::io_context& core, Dependencies deps) : core_{core}, deps_{std::move(deps)} {}

    /// Call when a member's last connection has closed. If it is the leader, dials it every 50 ms until two
    /// dials in a row are refused, it sends a message, or the election timeout expires.
    void left(const ServerId& member);
    /// Must finish before destruction.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> probe(ServerId member, Suspect suspect, std::uint64_t round);
    [[nodiscard]] bool is_unchanged(const ServerId& member, const Suspect& suspect, std::uint64_t round) const;

    boost::asio::io_context& core_;
    Dependencies deps_;
    std::uint64_t round_{0};
    TaskGroup tasks_;
};

/// For Dependencies::refuses.
[[nodiscard]] boost::asio::awaitable<bool> refuses_connections(std::string address);

}  // namespace conductor::raft_node
