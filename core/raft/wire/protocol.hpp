// Converts between wire messages and consensus messages. It recognises heartbeats, checks versions, checks that
// entries are contiguous, and decodes configurations. Pure.
#pragma once

#include <array>
#include <optional>

#include "core/lib/base/result.hpp"
#include "core/raft/consensus/message.hpp"
#include "core/raft/wire/message.hpp"

namespace conductor::wire {

/// This node's header, without its mark.
[[nodiscard]] Header header_of(const consensus::Sender& self);

/// Whether hashicorp/raft would answer this append outside its main loop, without checking the header.
[[nodiscard]] bool is_heartbeat(const AppendEntries& message);

/// A question for the short report of a server, or for its full one.
struct Question {
    using Proof = std::array<std::uint64_t, 2>;
    bool full{false};
    Proof proof{};            ///< of a credential; only the application reads it
    bool of_stranger{false};  ///< it is sent without the id of the sender's cluster
};

/// A request for consensus.
struct DecodedRequest {
    consensus::Sender from;
    consensus::Message message;        ///< a SnapshotRequest still without its payload
    std::uint64_t snapshot_bytes{0};   ///< that follow on the connection and must be read before any answer
    std::optional<Question> question;  ///< `refusal` is then the response of a server that gives no report
    std::optional<Reply> refusal;      ///< if set, send this response without involving consensus
};

/// Converts a request; entries keep sharing the receive buffer. The connection must be closed on an error: a
/// gap before or between the entries, an undecodable configuration, or a negative size.
[[nodiscard]] Result<DecodedRequest, ErrorText> to_consensus(Request request);

/// Converts a response. An error string or a nil body becomes ErrorReply.
[[nodiscard]] consensus::Message to_consensus(Rpc rpc, const Reply& reply);

/// Who has sent the response. Go leaves the header empty for snapshots and TimeoutNow.
[[nodiscard]] consensus::Sender responder_of(const Reply& reply);

/// Converts an outgoing request. The caller adds the entries of an append or the payload of a snapshot.
/// `message` must be a request.
[[nodiscard]] Request request_of(const consensus::Sender& self, const consensus::Message& message,
                                 std::uint64_t snapshot_bytes = 0);
/// Converts the response to a request of type `rpc`. An ErrorReply gets an ordinary body, all zero, as Go's
/// handlers give it.
/// `message` must be a response of the matching type.
[[nodiscard]] Reply reply_of(const consensus::Sender& self, Rpc rpc, const consensus::Message& message);

// A report is a text of the application, which consensus never sees (docs/formats/wire.md#reports).
[[nodiscard]] Request report_request(const consensus::Sender& self, const Question& question);
[[nodiscard]] Reply report_reply(const consensus::Sender& self, std::string_view text);
/// Empty if the server has given none.
[[nodiscard]] std::optional<std::string> report_in(const Reply& reply);

}  // namespace conductor::wire
