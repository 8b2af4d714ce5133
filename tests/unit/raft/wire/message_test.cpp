#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "core/lib/base/hex.hpp"
#include "core/raft/wire/message.hpp"
#include "core/raft/wire/protocol.hpp"
#include "tests/unit/raft/wire/recordings.hpp"

using namespace conductor;
using namespace conductor::wire;
using conductor::test::bytes_of;
using conductor::test::reference_vector;
using conductor::test::value_of;

namespace {

std::string joined(const Pieces& pieces) {
    std::string all;
    for (const auto& piece : pieces) all += hex(piece.span());
    return all;
}
std::string encoded(const Request& request) {
    return joined(encode(request));
}
std::string encoded(const Reply& reply) {
    return hex(encode(reply).span());
}

Framed<Request> one_request(const Bytes& bytes) {
    RequestDecoder decoder;
    auto framed = value_of(decoder.advance(bytes));
    REQUIRE(framed.has_value());
    return std::move(*framed);
}
Framed<Reply> one_reply(Rpc rpc, const Bytes& bytes) {
    ReplyDecoder decoder;
    auto framed = value_of(decoder.advance(rpc, bytes));
    REQUIRE(framed.has_value());
    return std::move(*framed);
}
std::string refusal(const std::string& digits) {
    RequestDecoder decoder;
    const auto result = decoder.advance(bytes_of(digits));
    return result.has_error() ? result.error().text : "";
}
consensus::Sender sender_of(const Request& request) {
    const auto header = std::visit([](const auto& message) { return message.header; }, request);
    return {ServerId{std::string{as_text(header.id.span())}}, std::string{as_text(header.address.span())}};
}

const consensus::Sender node_a{ServerId{"seq-a"}, "10.0.0.1:50050"};
const consensus::Sender node_b{ServerId{"seq-b"}, "10.0.0.2:50050"};

}  // namespace

TEST_CASE("the reference requests decode and encode to the same bytes", "[wire][C-14]") {
    for (const auto* name : {"A-1", "A-3", "A-5", "A-6", "A-7", "A-8", "A-10"}) {
        const auto bytes = reference_vector(name);
        const auto framed = one_request(bytes);
        INFO(name);
        CHECK(framed.consumed == bytes.size());
        CHECK(encoded(framed.message) == hex(bytes.span()));
    }
}

TEST_CASE("the reference responses decode and encode to the same bytes", "[wire][C-14]") {
    const std::map<std::string, Rpc> answers{{"A-2", Rpc::append_entries},     {"A-6r", Rpc::request_vote},
                                             {"A-7r", Rpc::request_pre_vote},  {"A-8r", Rpc::timeout_now},
                                             {"A-10r", Rpc::install_snapshot}, {"A-11", Rpc::append_entries},
                                             {"A-12", Rpc::append_entries}};
    for (const auto& [name, rpc] : answers) {
        const auto bytes = reference_vector(name);
        const auto framed = one_reply(rpc, bytes);
        INFO(name);
        CHECK(framed.consumed == bytes.size());
        CHECK(encoded(framed.message) == hex(bytes.span()));
    }
}

TEST_CASE("consensus messages encode to the reference bytes", "[wire][C-14]") {
    using namespace conductor::consensus;
    const auto sent = [](const Sender& self, const Message& message, std::uint64_t bytes = 0) {
        return encoded(request_of(self, message, bytes));
    };
    const auto vector = [](const char* name) { return hex(reference_vector(name).span()); };

    AppendRequest heartbeat;
    heartbeat.term = Term{2};
    heartbeat.heartbeat = true;
    CHECK(sent(node_a, heartbeat) == vector("A-1"));

    AppendRequest announcement;
    announcement.term = Term{2};
    announcement.prev = {Term{2}, LogIndex{300}};
    announcement.commit = LogIndex{300};
    CHECK(sent(node_a, announcement) == vector("A-5"));

    CHECK(sent(node_b, VoteRequest{Ballot::vote, Term{3}, {Term{2}, LogIndex{300}}, true}) == vector("A-6"));
    CHECK(sent(node_b, VoteRequest{Ballot::pre_vote, Term{3}, {Term{2}, LogIndex{300}}, false}) ==
          vector("A-7"));
    CHECK(sent(node_a, TimeoutNowRequest{}) == vector("A-8"));

    SnapshotRequest snapshot;
    snapshot.term = Term{2};
    snapshot.last = {Term{2}, LogIndex{300}};
    snapshot.configuration = {
        {{node_a.id, node_a.address, Suffrage::voter}, {node_b.id, node_b.address, Suffrage::nonvoter}}};
    snapshot.configuration_index = LogIndex{3};
    auto request = std::get<InstallSnapshot>(request_of(node_a, snapshot, 200));
    request.peers = bytes_of("91ae31302e302e302e313a3530303530");  // Go adds this for version 0
    CHECK(encoded(Request{request}) == vector("A-10"));

    CHECK(encoded(reply_of(node_b, Rpc::append_entries, AppendReply{Term{2}, LogIndex{2}, true, false})) ==
          vector("A-2"));
    CHECK(encoded(reply_of(node_b, Rpc::append_entries, AppendReply{Term{2}, LogIndex{0}, false, true})) ==
          vector("A-12"));
    CHECK(encoded(reply_of(node_a, Rpc::request_vote, VoteReply{Ballot::vote, Term{3}, true})) ==
          vector("A-6r"));
    CHECK(encoded(reply_of(node_a, Rpc::request_pre_vote, VoteReply{Ballot::pre_vote, Term{2}, false})) ==
          vector("A-7r"));
}

TEST_CASE("every request that Go encoded decodes and encodes to the same bytes", "[wire][C-14]") {
    std::size_t seen = 0;
    for (const auto& recording : test::recordings()) {
        if (recording.origin == "hand") continue;
        for (const auto& message : recording.messages) {
            if (message.kind != "request") continue;
            INFO(recording.name);
            const auto framed = one_request(message.bytes);
            REQUIRE(encoded(framed.message) == hex(message.bytes.span().first(framed.consumed)));
            REQUIRE(static_cast<int>(rpc_of(framed.message)) == message.rpc_type);
            const auto snapshot_bytes = message.bytes.size() - framed.consumed;
            if (const auto* snapshot = std::get_if<InstallSnapshot>(&framed.message)) {
                REQUIRE(static_cast<std::size_t>(snapshot->size) == snapshot_bytes);
            } else {
                REQUIRE(snapshot_bytes == 0);
            }
            ++seen;
        }
    }
    CHECK(seen == 118);
}

TEST_CASE("every answer that Go encoded decodes and encodes to the same bytes", "[wire][C-14]") {
    std::size_t seen = 0;
    for (const auto& recording : test::recordings())
        for (const auto& message : recording.messages) {
            if (message.kind != "response") continue;
            INFO(recording.name);
            const auto framed = one_reply(static_cast<Rpc>(message.rpc_type), message.bytes);
            REQUIRE(framed.consumed == message.bytes.size());
            REQUIRE(encoded(framed.message) == hex(message.bytes.span()));
            ++seen;
        }
    CHECK(seen == 134);
}

TEST_CASE("our messages have the same bytes as those of a Go node", "[wire][C-18]") {
    std::size_t seen = 0;
    for (const auto& recording : test::recordings()) {
        if (recording.origin != "go") continue;
        for (const auto& message : recording.messages) {
            if (message.kind != "request") continue;
            INFO(recording.name);
            const auto framed = one_request(message.bytes);
            auto fields = framed.message;
            if (sender_of(fields).id.text() != message.from || recording.name == "protocol-2-leader") continue;
            const auto decoded = value_of(to_consensus(fields));
            REQUIRE_FALSE(decoded.refusal.has_value());
            CHECK(decoded.from.id.text() == message.from);
            auto rebuilt = request_of(decoded.from, decoded.message, decoded.snapshot_bytes);
            if (auto* snapshot = std::get_if<InstallSnapshot>(&rebuilt))
                snapshot->peers = std::get<InstallSnapshot>(fields).peers;  // conductord sends nil
            REQUIRE(encoded(rebuilt) == hex(message.bytes.span().first(framed.consumed)));
            ++seen;
        }
    }
    CHECK(seen == 72);
}

TEST_CASE("a crafted request decodes exactly if hashicorp/raft responded to it", "[wire][C-9]") {
    const std::set<std::string> closed{"empty-key",        "float-term",       "negative-term",
                                       "unknown-type-255", "vote-flag-as-two", "stamp-raw16-15",
                                       "stamp-str8-15"};
    std::size_t seen = 0;
    for (const auto& recording : test::recordings()) {
        if (recording.origin != "hand") continue;
        const auto answered = recording.messages.end() !=
                              std::find_if(recording.messages.begin(), recording.messages.end(),
                                           [](const auto& message) { return message.kind == "response"; });
        for (const auto& message : recording.messages) {
            if (message.kind != "request") continue;
            INFO(recording.name);
            CHECK(answered != closed.contains(recording.name));
            RequestDecoder decoder;
            const auto result = decoder.advance(message.bytes);
            CHECK(result.has_value() == answered);
            if (result) {
                REQUIRE(result->has_value());
                CHECK(to_consensus((*result)->message).has_value());
            }
            ++seen;
        }
    }
    CHECK(seen == 25);
}

TEST_CASE("unknown keys are skipped with any value", "[wire][C-16]") {
    const auto plain = hex(reference_vector("A-1").span());
    for (const auto* value : {"c0",
                              "c3",
                              "07",
                              "ff",
                              "cc80",
                              "cd0100",
                              "ce00010000",
                              "cf0000000100000000",
                              "d080",
                              "d18000",
                              "d280000000",
                              "d38000000000000000",
                              "ca3f800000",
                              "cb3ff0000000000000",
                              "a161",
                              "d90161",
                              "da000161",
                              "db0000000161",
                              "c40161",
                              "c5000161",
                              "c60000000161",
                              "9101",
                              "dc000101",
                              "dd0000000101",
                              "81a16181a16291c0",
                              "de0001a16101",
                              "df00000001a16101",
                              "d40100",
                              "d5010000",
                              "d6ff00000000",
                              "d7ff0000000000000000",
                              "d80100000000000000000000000000000000",
                              "c7020100ff",
                              "c800020100ff",
                              "c9000000020100ff"}) {
        INFO(value);
        const auto framed = one_request(bytes_of("008a" + ("a15a" + std::string{value}) + plain.substr(4)));
        CHECK(encoded(framed.message) == plain);
    }
}

TEST_CASE("values without keys are taken in the order in which Go declares the fields", "[wire][C-15]") {
    const std::string at_a = "ae31302e302e302e313a3530303530";
    const std::string at_b = "ae31302e302e302e323a3530303530";
    const auto a = "03a57365712d61" + at_a;
    const auto b = "03a57365712d62" + at_b;
    const std::string noop = "96020201c0c0af010000000edce5e800075bcd150000";
    const auto configuration = "da0060" + hex(reference_vector("A-9").span());
    const std::map<std::string, std::string> bare{
        {"A-3", "0099" + a + "02" + at_a + "010191" + noop + "00"},
        {"A-6", "0198" + b + "03" + at_b + "cd012c02c3"},
        {"A-7", "0496" + b + "03cd012c02"},
        {"A-8", "0393" + a},
        {"A-10", "029c" + a + "0102" + at_a + "cd012c02b091" + at_a + configuration + "03d100c8"}};
    for (const auto& [name, digits] : bare) {
        INFO(name);
        CHECK(encoded(one_request(bytes_of(digits)).message) == hex(reference_vector(name).span()));
    }
    const auto few = std::get<AppendEntries>(one_request(bytes_of("0093" + a)).message);
    CHECK(few.header.id == Bytes::copy_of("seq-a"));
    CHECK(few.entries_are_nil);
}

TEST_CASE("a missing or nil field is zero", "[wire][C-17]") {
    const auto empty = std::get<AppendEntries>(one_request(bytes_of("0080")).message);
    CHECK(empty.header.version == 0);
    CHECK(empty.header.id.data() == nullptr);
    CHECK(empty.term == Term{});
    CHECK(empty.entries_are_nil);

    std::string nil;
    for (const auto* key : {"Addr", "Entries", "ID", "Leader", "LeaderCommitIndex", "PrevLogEntry",
                            "PrevLogTerm", "ProtocolVersion", "Term"}) {
        const std::string name{key};
        const auto length = static_cast<std::uint8_t>(0xa0U + name.size());
        nil += hex({&length, 1}) + hex(byte_view(name)) + "c0";
    }
    CHECK(encoded(one_request(bytes_of("0089" + nil)).message) == encoded(Request{empty}));
    // Go takes a nil body for a struct of zeros, and answers it.
    CHECK(encoded(one_request(bytes_of("00c0")).message) == encoded(Request{empty}));
}

TEST_CASE("an unfinished request asks for more, wherever it was cut") {
    const auto bytes = reference_vector("A-10");
    for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
        RequestDecoder decoder;
        REQUIRE_FALSE(value_of(decoder.advance(bytes.slice(0, cut))).has_value());
        REQUIRE(value_of(decoder.advance(bytes)).has_value());
    }
}

TEST_CASE("a message ends exactly where the next one begins") {
    const auto one = hex(reference_vector("A-1").span());
    const auto two = bytes_of(one + one);
    RequestDecoder decoder;
    const auto first = value_of(decoder.advance(two));
    REQUIRE(first.has_value());
    CHECK(first->consumed == two.size() / 2);
    const auto second = value_of(decoder.advance(two.slice(first->consumed, two.size() - first->consumed)));
    REQUIRE(second.has_value());
    CHECK(second->consumed == two.size() / 2);
}

TEST_CASE("a response is complete only with both objects", "[wire][C-3][C-5]") {
    const auto bytes = reference_vector("A-11");
    ReplyDecoder decoder;
    CHECK_FALSE(value_of(decoder.advance(Rpc::append_entries, bytes.slice(0, bytes.size() - 1))).has_value());
    const auto framed = value_of(decoder.advance(Rpc::append_entries, bytes));
    REQUIRE(framed.has_value());
    const auto message = to_consensus(Rpc::append_entries, framed->message);
    CHECK(std::get<consensus::ErrorReply>(message).text ==
          "operation not supported with current protocol version");
}

TEST_CASE("bytes that begin no request close the connection", "[wire][C-2]") {
    for (std::size_t type = 5; type <= 255; ++type) {
        const auto byte = static_cast<std::uint8_t>(type);
        CHECK(refusal(hex({&byte, 1})) == "unknown rpc type " + std::to_string(type));
    }
    CHECK(refusal("00c1") == "byte c1 is not valid msgpack");
    CHECK(refusal("0001") == "expected a map, found a number");
    CHECK(refusal("0081a7456e747269657391c0") == "nil in place of an entry");
}

TEST_CASE("a message of many tiny entries is refused before it takes their memory") {
    std::string many = "0081a7456e7472696573dd00010000";
    for (int i = 0; i < 65536; ++i) many += "80";
    CHECK(refusal(many) == "asks for more memory than its bytes allow");
}

TEST_CASE("a received payload and a sent one are never copied") {
    const auto bytes = test::recording("payload-262144").messages.front().bytes;
    const auto framed = one_request(bytes);
    const auto& data = std::get<AppendEntries>(framed.message).entries.front().data;
    CHECK(data.size() == 262144);
    CHECK(data.data() > bytes.data());
    CHECK(data.data() + data.size() < bytes.data() + bytes.size());
    const auto pieces = encode(framed.message);
    CHECK(pieces.size() == 3);
    CHECK(pieces[1].data() == data.data());
}

TEST_CASE("sixteen entries are an array of the 16-bit form", "[wire][C-23]") {
    const auto framed = one_request(test::recording("batch-16").messages.front().bytes);
    CHECK(encoded(framed.message).find("a7456e7472696573dc0010") != std::string::npos);
    std::vector<EncodedEntry> entries;
    for (const auto& entry : std::get<AppendEntries>(framed.message).entries)
        entries.push_back(encode_entry(entry));
    auto fields = std::get<AppendEntries>(framed.message);
    fields.entries.clear();
    CHECK(joined(encode(fields, entries)) == encoded(framed.message));
}

TEST_CASE("the sender of an unfinished request is known as soon as its address has come") {
    const auto bytes = test::recording("payload-262144").messages.front().bytes;
    const auto full = std::get<AppendEntries>(one_request(bytes).message).header;
    CHECK(sender_so_far(bytes.slice(0, 4)).address.empty());
    const auto early = sender_so_far(bytes.slice(0, 64));
    CHECK(early.address == as_text(full.address.span()));
    CHECK(early.id.empty());
    CHECK(sender_so_far(bytes).id == as_text(full.id.span()));
}
