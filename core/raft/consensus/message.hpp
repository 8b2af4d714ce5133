// The ten Raft messages, without header and encoding. The sender is passed separately (Sender). raft/wire adds
// the fields that only hashicorp/raft needs. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::consensus {

/// Replicates entries and announces the commit index. A heartbeat does neither.
struct AppendRequest {
    Term term;
    bool heartbeat{false};  ///< if set, prev, entries and commit are zero
    Position prev;
    /// The request carries the indices [first, first + count). In an outgoing request the node loop adds the
    /// entries from its cache or the store. In an incoming request they are in `entries`.
    LogIndex first;
    std::uint64_t count{0};
    std::vector<Entry> entries;
    LogIndex commit;
};
struct AppendReply {
    Term term;
    LogIndex last_log;  ///< as it was before the request; a hint after a refusal
    bool success{false};
    bool no_retry_backoff{false};
};

enum class Ballot : std::uint8_t { pre_vote, vote };
struct VoteRequest {
    Ballot ballot{Ballot::vote};
    Term term;  ///< in a pre-vote: the current term + 1, which no voter adopts
    Position last;
    bool transfer{false};  ///< the election was asked for by the leader (TimeoutNow)
};
struct VoteReply {
    Ballot ballot{Ballot::vote};
    Term term;
    bool granted{false};
};

struct SnapshotRequest {
    Term term;
    Position last;
    Configuration configuration;
    LogIndex configuration_index;
    Bytes payload;  ///< the node loop validates an incoming payload and adds an outgoing one
};
struct SnapshotReply {
    Term term;
    bool success{false};
};

struct TimeoutNowRequest {};
struct TimeoutNowReply {};
/// Begins the error with which a member declines TimeoutNow. It is part of the protocol, because the wire
/// has no error codes: leaders and conductorctl match it.
inline constexpr const char* not_eligible = "not eligible for leadership: ";
inline constexpr const char* only_voter_elsewhere = "this node is the only voter of another cluster";

/// A response with an error string. Its body is ignored.
struct ErrorReply {
    std::string text;
};

using Message = std::variant<AppendRequest, AppendReply, VoteRequest, VoteReply, SnapshotRequest, SnapshotReply,
                             TimeoutNowRequest, TimeoutNowReply, ErrorReply>;

/// Header of a request: identity and address are opaque texts, compared byte by byte.
struct Sender {
    ServerId id;
    std::string address;
    /// The sender's mark, for Admission. No value: op-conductor, which knows no cluster ids.
    std::optional<ClusterId> cluster{};
};

/// Identifies a request until its response. The sender chooses it, and the response repeats it.
using Exchange = Ordinal<struct ExchangeTag>;

struct OutgoingMessage {
    ServerId to;  ///< only for requests; a response is routed by `exchange`
    Exchange exchange;
    Message message;
};

}  // namespace conductor::consensus
