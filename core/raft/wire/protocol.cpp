#include "core/raft/wire/protocol.hpp"

#include <string>
#include <type_traits>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/raft/wire/fields.hpp"

namespace conductor::wire {

using consensus::Ballot;
using consensus::Message;
using consensus::Sender;

namespace {

constexpr const char* wrong_protocol = "operation not supported with current protocol version";

// hashicorp/raft answers a version that it does not know with an error, before it looks at
// the request. An unknown type byte would cost the connection, and an error in its log.
constexpr std::int64_t report_version = 1001;
constexpr std::int64_t full_report_version = 1002;

// The mark travels in an address field that no receiver reads (docs/formats/wire.md#cluster-id). No address
// contains a slash.
constexpr std::string_view mark_prefix{"conductord/"};

Bytes mark_or_address(const Sender& self) {
    if (!self.cluster) return Bytes::copy_of(self.address);
    return Bytes::copy_of(std::string{mark_prefix} + consensus::to_text(*self.cluster));
}

std::optional<consensus::ClusterId> read_mark(const Bytes& field) {
    const auto written = as_text(field.span());
    if (!written.starts_with(mark_prefix)) return std::nullopt;
    return consensus::read_cluster_id(written.substr(mark_prefix.size()));
}

// For a message whose receiver ignores the header's address: a response, or TimeoutNow.
Header marked_header(const Sender& self) {
    return {protocol_version, Bytes::copy_of(self.id.text()), mark_or_address(self)};
}

Sender sender_with_marked(const Header& header) {
    const auto mark = read_mark(header.address);
    return {ServerId{std::string{as_text(header.id.span())}},
            mark ? std::string{} : std::string{as_text(header.address.span())}, mark};
}

// If the header has no address, the deprecated address field is used, as in Go.
template <class Kind>
Sender sender_of(const Kind& message) {
    if constexpr (std::is_same_v<Kind, TimeoutNow>) return sender_with_marked(message.header);
    Bytes deprecated;
    if constexpr (requires { message.leader; }) deprecated = message.leader;
    if constexpr (requires { message.candidate; }) deprecated = message.candidate;
    const auto& address = message.header.address.empty() ? deprecated : message.header.address;
    return {ServerId{std::string{as_text(message.header.id.span())}}, std::string{as_text(address.span())},
            read_mark(deprecated)};
}

std::optional<Reply> header_check(const Request& request) {
    if (const auto* append = std::get_if<AppendEntries>(&request); append != nullptr && is_heartbeat(*append))
        return std::nullopt;
    const auto version = std::visit([](const auto& message) { return message.header.version; }, request);
    if (version == 2 || version == 3) return std::nullopt;
    return Reply{wrong_protocol, {}};
}

// Rejects gaps, which hashicorp/raft would store. A predecessor of 0 means "no check": a leader that repairs a
// follower after a snapshot then starts at any index.
std::optional<ErrorText> sequence_error(const AppendEntries& message) {
    auto previous = message.prev_index.value();
    for (const auto& entry : message.entries) {
        const auto index = entry.position.index.value();
        const auto free_start = previous == 0 && &entry == &message.entries.front();
        if (index == 0 || (!free_start && index != previous + 1))
            return ErrorText{"entry " + std::to_string(index) + " follows " + std::to_string(previous)};
        previous = index;
    }
    return std::nullopt;
}

Result<Message, ErrorText> convert_request(AppendEntries message) {
    if (const auto error = sequence_error(message)) return *error;
    consensus::AppendRequest ask;
    ask.term = message.term;
    ask.heartbeat = is_heartbeat(message);
    // Without an index there is no predecessor, and its term is ignored.
    if (message.prev_index != LogIndex{}) ask.prev = {message.prev_term, message.prev_index};
    ask.first = message.entries.empty() ? message.prev_index.next() : message.entries.front().position.index;
    ask.count = message.entries.size();
    ask.entries = std::move(message.entries);
    ask.commit = message.commit;
    return Message{std::move(ask)};
}

Result<Message, ErrorText> convert_request(const RequestVote& message) {
    return Message{consensus::VoteRequest{
        Ballot::vote, message.term, {message.last_term, message.last_index}, message.transfer}};
}

Result<Message, ErrorText> convert_request(const RequestPreVote& message) {
    return Message{
        consensus::VoteRequest{Ballot::pre_vote, message.term, {message.last_term, message.last_index}, false}};
}

Result<Message, ErrorText> convert_request(const InstallSnapshot& message) {
    if (message.size < 0) return ErrorText{"snapshot of negative size"};
    // Version 0 knew only voters by address, and no index of its own for them.
    const auto legacy = message.snapshot_version == 0;
    auto configuration =
        legacy ? decode_peers(message.peers) : decode_configuration(message.configuration.span());
    if (!configuration) return configuration.error();
    consensus::SnapshotRequest ask;
    ask.term = message.term;
    ask.last = {message.last_term, message.last_index};
    ask.configuration = std::move(*configuration);
    ask.configuration_index = legacy ? message.last_index : message.configuration_index;
    return Message{std::move(ask)};
}

Result<Message, ErrorText> convert_request(const TimeoutNow&) {
    return Message{consensus::TimeoutNowRequest{}};
}

Message convert_reply(const std::monostate&) {
    return consensus::ErrorReply{"answer without a body"};
}
Message convert_reply(const AppendEntriesReply& body) {
    return consensus::AppendReply{body.term, body.last_log, body.success, body.no_retry_backoff};
}
Message convert_reply(const RequestVoteReply& body) {
    return consensus::VoteReply{Ballot::vote, body.term, body.granted};
}
Message convert_reply(const RequestPreVoteReply& body) {
    return consensus::VoteReply{Ballot::pre_vote, body.term, body.granted};
}
Message convert_reply(const InstallSnapshotReply& body) {
    return consensus::SnapshotReply{body.term, body.success};
}
Message convert_reply(const TimeoutNowReply&) {
    return consensus::TimeoutNowReply{};
}

Request append_for(const Header& header, const Bytes& mark, const consensus::AppendRequest& ask) {
    AppendEntries message;
    message.header = header;
    message.term = ask.term;
    message.leader = mark;
    message.entries_are_nil = ask.heartbeat;
    if (ask.heartbeat) return message;
    message.prev_index = ask.prev.index;
    message.prev_term = ask.prev.term;
    message.entries = ask.entries;
    message.commit = ask.commit;
    return message;
}

Request vote_for(const Header& header, const Bytes& mark, const consensus::VoteRequest& ask) {
    if (ask.ballot == Ballot::pre_vote) return RequestPreVote{header, ask.term, ask.last.index, ask.last.term};
    return RequestVote{header, ask.term, mark, ask.last.index, ask.last.term, ask.transfer};
}

Request snapshot_for(const Header& header, const Bytes& mark, const consensus::SnapshotRequest& ask,
                     std::uint64_t bytes) {
    InstallSnapshot message;
    message.header = header;
    message.snapshot_version = 1;
    message.term = ask.term;
    message.leader = mark;
    message.last_index = ask.last.index;
    message.last_term = ask.last.term;
    message.configuration = encode_configuration(ask.configuration);
    message.configuration_index = ask.configuration_index;
    message.size = static_cast<std::int64_t>(bytes);
    return message;
}

ReplyBody body_for(const Header& header, const Message& message) {
    if (const auto* reply = std::get_if<consensus::AppendReply>(&message))
        return AppendEntriesReply{header, reply->term, reply->last_log, reply->success,
                                  reply->no_retry_backoff};
    if (const auto* reply = std::get_if<consensus::VoteReply>(&message)) {
        if (reply->ballot == Ballot::pre_vote) return RequestPreVoteReply{header, reply->term, reply->granted};
        return RequestVoteReply{header, reply->term, {}, reply->granted};
    }
    if (const auto* reply = std::get_if<consensus::SnapshotReply>(&message))
        return InstallSnapshotReply{header, reply->term, reply->success};
    CONDUCTOR_CHECK(std::holds_alternative<consensus::TimeoutNowReply>(message));
    return TimeoutNowReply{header};
}

ReplyBody blank_body(const Header& header, Rpc rpc) {
    switch (rpc) {
        case Rpc::append_entries:
            return AppendEntriesReply{header, {}, {}, false, false};
        case Rpc::request_vote:
            return RequestVoteReply{header, {}, {}, false};
        case Rpc::install_snapshot:
            return InstallSnapshotReply{header, {}, false};
        case Rpc::timeout_now:
            return TimeoutNowReply{header};
        case Rpc::request_pre_vote:
            return RequestPreVoteReply{header, {}, false};
    }
    check_failed("rpc is one of five", __FILE__, __LINE__);
}

}  // namespace

Header header_of(const Sender& self) {
    return {protocol_version, Bytes::copy_of(self.id.text()), Bytes::copy_of(self.address)};
}

bool is_heartbeat(const AppendEntries& message) {
    const auto from_leader = !message.header.address.empty() || message.leader.data() != nullptr;
    return message.term != Term{} && from_leader && message.prev_index == LogIndex{} &&
           message.prev_term == Term{} && message.entries.empty() && message.commit == LogIndex{};
}

Result<DecodedRequest, ErrorText> to_consensus(Request request) {
    DecodedRequest decoded;
    decoded.from = std::visit([](const auto& message) { return sender_of(message); }, request);
    decoded.refusal = header_check(request);
    const auto* vote = std::get_if<RequestVote>(&request);
    if (vote != nullptr &&
        (vote->header.version == report_version || vote->header.version == full_report_version))
        decoded.question = {vote->header.version == full_report_version,
                            {vote->last_index.value(), vote->last_term.value()}};

    if (const auto* snapshot = std::get_if<InstallSnapshot>(&request)) {
        if (snapshot->size > 0) decoded.snapshot_bytes = static_cast<std::uint64_t>(snapshot->size);
        const auto known = snapshot->snapshot_version == 0 || snapshot->snapshot_version == 1;
        if (!decoded.refusal && !known) {
            auto why = "unsupported snapshot version " + std::to_string(snapshot->snapshot_version);
            decoded.refusal = Reply{std::move(why), InstallSnapshotReply{}};
        }
    }
    if (decoded.refusal) return decoded;

    auto message = std::visit([](auto&& held) { return convert_request(std::forward<decltype(held)>(held)); },
                              std::move(request));
    if (!message) return message.error();
    decoded.message = std::move(*message);
    return decoded;
}

Message to_consensus(Rpc rpc, const Reply& reply) {
    CONDUCTOR_CHECK(std::holds_alternative<std::monostate>(reply.body) ||
                    reply.body.index() == static_cast<std::size_t>(rpc) + 1);
    if (!reply.error.empty()) return consensus::ErrorReply{reply.error};
    return std::visit([](const auto& body) { return convert_reply(body); }, reply.body);
}

Sender responder_of(const Reply& reply) {
    return std::visit(
        [](const auto& body) -> Sender {
            if constexpr (std::is_same_v<std::decay_t<decltype(body)>, std::monostate>)
                return {};
            else
                return sender_with_marked(body.header);
        },
        reply.body);
}

Request request_of(const Sender& self, const Message& message, std::uint64_t snapshot_bytes) {
    const auto header = header_of(self);
    const auto mark = mark_or_address(self);
    if (const auto* append = std::get_if<consensus::AppendRequest>(&message))
        return append_for(header, mark, *append);
    if (const auto* vote = std::get_if<consensus::VoteRequest>(&message)) return vote_for(header, mark, *vote);
    if (const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&message))
        return snapshot_for(header, mark, *snapshot, snapshot_bytes);
    CONDUCTOR_CHECK(std::holds_alternative<consensus::TimeoutNowRequest>(message));
    return TimeoutNow{marked_header(self)};
}

Reply reply_of(const Sender& self, Rpc rpc, const Message& message) {
    const auto header = marked_header(self);
    if (const auto* error = std::get_if<consensus::ErrorReply>(&message))
        return {error->text, blank_body(header, rpc)};
    Reply reply{"", body_for(header, message)};
    CONDUCTOR_CHECK(reply.body.index() == static_cast<std::size_t>(rpc) + 1);
    return reply;
}

Request report_request(const Sender& self, const Question& question) {
    auto header = header_of(self);
    header.version = question.full ? full_report_version : report_version;
    return RequestVote{header, {}, mark_or_address(self), LogIndex{question.proof[0]}, Term{question.proof[1]},
                       false};
}

Reply report_reply(const Sender& self, std::string_view text) {
    return {"", RequestVoteReply{marked_header(self), {}, Bytes::copy_of(text), false}};
}

std::optional<std::string> report_in(const Reply& reply) {
    const auto* body = std::get_if<RequestVoteReply>(&reply.body);
    if (body == nullptr || !reply.error.empty() || body->peers.empty()) return std::nullopt;
    return std::string{as_text(body->peers.span())};
}

}  // namespace conductor::wire
