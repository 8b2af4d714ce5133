#include "core/raft/wire/message.hpp"

#include <array>
#include <utility>

#include "core/lib/base/check.hpp"
#include "core/raft/wire/fields.hpp"

namespace conductor::wire {

using consensus::Entry;
using msgpack::Extent;
using msgpack::Reader;

namespace {

template <class Message>
struct ValueReader {
    Reader& reader;
    Message& message;

    void operator()(Bytes& value) const { value = reader.bytes(); }
    void operator()(bool& value) const { value = reader.boolean(); }
    void operator()(std::int64_t& value) const { value = reader.signed_number(); }
    void operator()(Term& value) const { value = Term{reader.unsigned_number()}; }
    void operator()(LogIndex& value) const { value = LogIndex{reader.unsigned_number()}; }
    void operator()(std::vector<Entry>& entries) const {
        entries = reader.list(read_entry, &message.entries_are_nil);
    }
};

// Go's declaration order, for requests that are encoded as arrays.
constexpr std::array<std::string_view, 3> header_fields{"ProtocolVersion", "ID", "Addr"};
constexpr std::array<std::string_view, 9> append_fields{
    "ProtocolVersion",  "ID", "Addr", "Term", "Leader", "PrevLogEntry", "PrevLogTerm", "Entries",
    "LeaderCommitIndex"};
constexpr std::array<std::string_view, 8> vote_fields{
    "ProtocolVersion", "ID", "Addr", "Term", "Candidate", "LastLogIndex", "LastLogTerm", "LeadershipTransfer"};
constexpr std::array<std::string_view, 12> snapshot_fields{
    "ProtocolVersion", "ID",    "Addr",          "SnapshotVersion",    "Term", "Leader", "LastLogIndex",
    "LastLogTerm",     "Peers", "Configuration", "ConfigurationIndex", "Size"};
constexpr std::array<std::string_view, 6> pre_vote_fields{"ProtocolVersion", "ID",         "Addr", "Term",
                                                          "LastLogIndex",    "LastLogTerm"};

template <class Message>
Message read_message(Reader& reader, std::span<const std::string_view> declared = {}) {
    Message message;
    reader.fields(declared, [&](std::string_view key) {
        bool known = false;
        for_each_field(message, [&](std::string_view name, auto& value) {
            if (name != key) return;
            known = true;
            ValueReader<Message>{reader, message}(value);
        });
        return known;
    });
    return message;
}

std::optional<Rpc> rpc_named(std::uint8_t byte) {
    if (byte > static_cast<std::uint8_t>(Rpc::request_pre_vote)) return std::nullopt;
    return static_cast<Rpc>(byte);
}

Request read_request(Rpc rpc, Reader& reader) {
    switch (rpc) {
        case Rpc::append_entries:
            return read_message<AppendEntries>(reader, append_fields);
        case Rpc::request_vote:
            return read_message<RequestVote>(reader, vote_fields);
        case Rpc::install_snapshot:
            return read_message<InstallSnapshot>(reader, snapshot_fields);
        case Rpc::timeout_now:
            return read_message<TimeoutNow>(reader, header_fields);
        case Rpc::request_pre_vote:
            return read_message<RequestPreVote>(reader, pre_vote_fields);
    }
    check_failed("rpc is one of five", __FILE__, __LINE__);
}

ReplyBody read_reply(Rpc rpc, Reader& reader) {
    if (const auto head = reader.peek(); head && head->kind == msgpack::Kind::nil) return {};
    switch (rpc) {
        case Rpc::append_entries:
            return read_message<AppendEntriesReply>(reader);
        case Rpc::request_vote:
            return read_message<RequestVoteReply>(reader);
        case Rpc::install_snapshot:
            return read_message<InstallSnapshotReply>(reader);
        case Rpc::timeout_now:
            return read_message<TimeoutNowReply>(reader);
        case Rpc::request_pre_vote:
            return read_message<RequestPreVoteReply>(reader);
    }
    check_failed("rpc is one of five", __FILE__, __LINE__);
}

}  // namespace

Rpc rpc_of(const Request& request) {
    return static_cast<Rpc>(request.index());
}

Result<std::optional<std::size_t>, ErrorText> RequestDecoder::find_end(ByteSpan received) {
    std::optional<std::size_t> none;
    if (received.empty()) return none;
    if (!rpc_named(received.front())) return ErrorText{"unknown rpc type " + std::to_string(received.front())};
    const auto end = extent_.find(received.subspan(1));
    if (!end) return end.error();
    if (!*end) return none;
    extent_ = Extent{};
    return std::optional<std::size_t>{1 + **end};
}

Result<Request, ErrorText> decode_request(const Bytes& whole) {
    CONDUCTOR_CHECK(!whole.empty());
    const auto rpc = rpc_named(whole.span().front());
    CONDUCTOR_CHECK(rpc.has_value());
    Reader reader{whole.slice(1, whole.size() - 1)};
    auto request = read_request(*rpc, reader);
    if (!reader.ok()) return reader.failure();
    return request;
}

Result<std::optional<Framed<Request>>, ErrorText> RequestDecoder::advance(const Bytes& received) {
    std::optional<Framed<Request>> framed;
    const auto end = find_end(received.span());
    if (!end) return end.error();
    if (!*end) return framed;
    auto request = decode_request(received.slice(0, **end));
    if (!request) return request.error();
    framed = Framed<Request>{std::move(*request), **end};
    return framed;
}

Result<std::optional<Framed<Reply>>, ErrorText> ReplyDecoder::advance(Rpc rpc, const Bytes& received) {
    std::optional<Framed<Reply>> framed;
    const auto error_end = error_.find(received.span());
    if (!error_end) return error_end.error();
    if (!*error_end) return framed;
    const auto body_end = body_.find(received.span().subspan(**error_end));
    if (!body_end) return body_end.error();
    if (!*body_end) return framed;

    error_ = Extent{};
    body_ = Extent{};
    Reader error{received.slice(0, **error_end)};
    Reader body{received.slice(**error_end, **body_end)};
    Reply reply;
    reply.error = error.text();
    reply.body = read_reply(rpc, body);
    framed = Framed<Reply>{std::move(reply), **error_end + **body_end};
    if (!error.ok()) return error.failure();
    if (!body.ok()) return body.failure();
    return framed;
}

SenderSoFar sender_so_far(const Bytes& received) {
    SenderSoFar sender;
    if (received.empty()) return sender;
    Reader reader{received.slice(1, received.size() - 1)};
    reader.fields(header_fields, [&](std::string_view key) {
        if (key == "Addr") return sender.address = reader.text(), true;
        if (key == "ID") return sender.id = reader.text(), true;
        return false;
    });
    return sender;
}

}  // namespace conductor::wire
