// Decides when a connection that carries entries is replaced, because packet loss has slowed it
// (docs/design/raft.md#packet-loss). After a loss CUBIC widens its window only while packets are in flight, so
// between our blocks it stays narrow. A new connection doubles its window with each round trip. Pure.
#pragma once

#include <cstddef>
#include <map>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::transport {

/// What TCP knows of one connection.
struct SendWindow {
    std::size_t packet_bytes{0};
    std::size_t packets{0};    ///< the congestion window
    std::size_t threshold{0};  ///< in packets; the window doubles up to it
    bool has_resent{false};
    Duration round_trip{};  ///< smoothed, with the time in queues
    Duration shortest_round_trip{};

    /// On a shorter link even a narrow window costs little.
    [[nodiscard]] bool is_long() const { return shortest_round_trip > std::chrono::milliseconds{10}; }
};

/// One object judges the connections to all followers.
class LossRule {
public:
    struct Response {
        std::size_t request_bytes{0};
        Duration took{};
        SendWindow window{};
    };

    /// Call it for each response. True: open a new connection, and report no more responses of this one.
    [[nodiscard]] bool replaces(const ServerId& follower, const Response& response, Instant now);
    /// The follower has a new connection, for whatever reason.
    void opened(const ServerId& follower, Instant now);

private:
    struct Follower {
        void measure(const Response& response);
        void count_replacement(Instant now);

        std::size_t block_bytes{0};  ///< the size of its recent large requests
        std::size_t round_trips{0};  ///< for such a request on the connection as it is now
        Instant heard{};
        bool link_is_full{false};
        double best_pace{0};  ///< in seconds per byte, on this connection; 0 before its first block
        double last_pace{0};
        double worst_pace{0};  ///< of the connections that were lately replaced
        unsigned in_vain{0};   ///< replacements in a row that have not helped
        Instant not_before{};
    };

    [[nodiscard]] bool is_due(const Follower& own, std::size_t when_new, Instant now) const;

    std::map<ServerId, Follower> followers_;
};

}  // namespace conductor::transport
