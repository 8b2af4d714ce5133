// The ten messages of hashicorp/raft v1.7.3, field by field (docs/formats/wire.md#stream). Decoding and
// encoding a Go message gives the same bytes, so nil and empty are kept apart. protocol.hpp converts them for
// consensus. Pure; one owner at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/wire/entry.hpp"
#include "core/raft/wire/msgpack.hpp"

namespace conductor::wire {

inline constexpr std::int64_t protocol_version = 3;

/// The first byte of a request.
enum class Rpc : std::uint8_t {
    append_entries = 0,
    request_vote = 1,
    install_snapshot = 2,
    timeout_now = 3,
    request_pre_vote = 4,
};

/// Bytes fields are nil on the wire where data() is null.
struct Header {
    std::int64_t version{0};
    Bytes id;
    Bytes address;
};

struct AppendEntries {
    Header header;
    Term term;
    Bytes leader;
    LogIndex prev_index;
    Term prev_term;
    bool entries_are_nil{true};  ///< as in heartbeats; an empty array otherwise
    std::vector<consensus::Entry> entries;
    LogIndex commit;
};
struct AppendEntriesReply {
    Header header;
    Term term;
    LogIndex last_log;
    bool success{false};
    bool no_retry_backoff{false};
};
struct RequestVote {
    Header header;
    Term term;
    Bytes candidate;
    LogIndex last_index;
    Term last_term;
    bool transfer{false};
};
struct RequestVoteReply {
    Header header;
    Term term;
    Bytes peers;
    bool granted{false};
};
struct RequestPreVote {
    Header header;
    Term term;
    LogIndex last_index;
    Term last_term;
};
struct RequestPreVoteReply {
    Header header;
    Term term;
    bool granted{false};
};
struct InstallSnapshot {
    Header header;
    std::int64_t snapshot_version{0};
    Term term;
    Bytes leader;
    LogIndex last_index;
    Term last_term;
    Bytes peers;
    Bytes configuration;
    LogIndex configuration_index;
    std::int64_t size{0};  ///< bytes that follow the message, without a frame
};
struct InstallSnapshotReply {
    Header header;
    Term term;
    bool success{false};
};
struct TimeoutNow {
    Header header;
};
struct TimeoutNowReply {
    Header header;
};

/// In the order of Rpc.
using Request = std::variant<AppendEntries, RequestVote, InstallSnapshot, TimeoutNow, RequestPreVote>;
[[nodiscard]] Rpc rpc_of(const Request& request);

/// Both objects of an answer. The body is nil (monostate) where the header check failed or the command is
/// unknown; a client ignores it when the error is not empty.
using ReplyBody = std::variant<std::monostate, AppendEntriesReply, RequestVoteReply, InstallSnapshotReply,
                               TimeoutNowReply, RequestPreVoteReply>;
struct Reply {
    std::string error;
    ReplyBody body;
};

/// Bytes to be sent one after the other; large bodies are shared, small ones gathered.
using Pieces = std::vector<Bytes>;
[[nodiscard]] std::size_t size_of(const Pieces& pieces);

/// All fields, sorted, behind the type byte.
[[nodiscard]] Pieces encode(const Request& request);
/// With these entries instead of `fields.entries`; never nil.
[[nodiscard]] Pieces encode(const AppendEntries& fields, std::span<const EncodedEntry> entries);
[[nodiscard]] Bytes encode(const Reply& reply);

template <class Message>
struct Framed {
    Message message;
    std::size_t consumed{0};  ///< length of the message; the next message or snapshot data follows
};

/// Takes one request from bytes that arrive piece by piece.
class RequestDecoder {
public:
    /// The length of the first request in `received`, with its type byte. Lets the caller decode it later from
    /// a buffer of the right size. Empty results and errors are as in advance().
    [[nodiscard]] Result<std::optional<std::size_t>, ErrorText> find_end(ByteSpan received);
    /// `received` begins with the type byte. An empty result means that the request is incomplete: call again
    /// with the same bytes and more. After a message the decoder expects the next one. After an error the
    /// connection must be closed, and the decoder is unusable.
    [[nodiscard]] Result<std::optional<Framed<Request>>, ErrorText> advance(const Bytes& received);

private:
    msgpack::Extent extent_;
};

/// One whole request, as find_end() has measured it.
[[nodiscard]] Result<Request, ErrorText> decode_request(const Bytes& whole);

/// Decodes responses. The caller passes the type of the request, because a response has no type byte.
class ReplyDecoder {
public:
    /// As RequestDecoder::advance.
    [[nodiscard]] Result<std::optional<Framed<Reply>>, ErrorText> advance(Rpc rpc, const Bytes& received);

private:
    msgpack::Extent error_;
    msgpack::Extent body_;
};

/// The sender of an incomplete request; Go writes the address first. Fields not yet received are empty.
struct SenderSoFar {
    std::string id;
    std::string address;
};
[[nodiscard]] SenderSoFar sender_so_far(const Bytes& received);

}  // namespace conductor::wire
