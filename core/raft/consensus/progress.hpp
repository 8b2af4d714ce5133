// The leader's view of one other member: matching log prefix, requests in flight, and last contact. Pure data;
// replication.cpp and leader.cpp update it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/message.hpp"

namespace conductor::consensus {

/// One request in flight. Lease and read-index count from `sent_at`, never from the arrival of the response.
struct InFlight {
    Exchange exchange;
    Instant sent_at;
    LogIndex prev;  ///< the request carries (prev, last]; for a snapshot both are its last index
    LogIndex last;
    LogIndex acknowledged;       ///< the peer's match index at `sent_at`
    bool without_prev{false};    ///< sent without a predecessor (hashicorp/raft #697)
    bool reaches_commit{false};  ///< reaches the commit index of `sent_at`
    std::uint64_t bytes{0};      ///< of its entries
};

enum class Mode : std::uint8_t {
    probe,     ///< looks for the point where the logs agree: one request, then wait
    stream,    ///< the logs match: requests are pipelined
    snapshot,  ///< a snapshot is in flight
};

struct Progress {
    ServerId id;
    bool voter{false};
    bool lost_log{false};       ///< lost acknowledged entries; counts for no quorum until promoted
    bool change_queued{false};  ///< its demotion or promotion is queued

    Mode mode{Mode::probe};
    LogIndex next;
    LogIndex match;
    LogIndex announced;        ///< the last commit index sent to it
    LogIndex restored;         ///< index of the snapshot just installed; 0 once later entries were accepted
    bool omit_prev{false};     ///< the next append goes without a predecessor
    bool wants_contact{true};  ///< an append is due even if it carries nothing
    std::vector<InFlight> bulk;
    std::optional<std::uint64_t> append_bytes;  ///< a lower limit for one append, since one has got no response
    unsigned failures{0};
    bool silent{false};  ///< the last request got no response, so no snapshot is sent
    Instant bulk_at{};   ///< no append or snapshot is sent before this time
    Instant quiet_at{};  ///< time of the next empty append, which keeps the connection warm

    std::vector<InFlight> heartbeats;
    unsigned heartbeat_failures{0};
    Instant heartbeat_at{};
    std::optional<Duration> round_trip;  ///< of the last heartbeat

    Instant contact{Instant::min()};       ///< send time of the newest accepted request
    Instant caught_up_at{Instant::min()};  ///< the same, among requests with Flight::reaches_commit
    Instant answered_at{Instant::min()};   ///< arrival of the last acceptance; gives no lease
    Exchange confirmed;                    ///< the newest request it answered with Success in this term
};

/// After an append that took less, one of twice the size will not time out.
inline constexpr Duration quick_append = std::chrono::seconds{2};
inline constexpr std::size_t max_bulk_in_flight = 2;        ///< each costs a Go follower an fsync
inline constexpr std::size_t max_heartbeats_in_flight = 4;  ///< answers may take almost a lease

}  // namespace conductor::consensus
