#include <catch2/catch.hpp>

#include "core/lib/base/hex.hpp"
#include "core/raft/wire/protocol.hpp"
#include "tests/unit/raft/wire/recordings.hpp"

using namespace conductor;
using namespace conductor::wire;
using conductor::test::bytes_of;
using conductor::test::value_of;

namespace {

const consensus::Sender leader{ServerId{"seq-a"}, "10.0.0.1:50050"};

AppendEntries heartbeat() {
    AppendEntries message;
    message.header = header_of(leader);
    message.leader = message.header.address;
    message.term = Term{2};
    return message;
}
AppendEntries append_at(std::uint64_t prev, std::vector<std::uint64_t> indices) {
    auto message = heartbeat();
    message.entries_are_nil = false;
    message.prev_index = LogIndex{prev};
    for (const auto index : indices) {
        message.entries.emplace_back();
        message.entries.back().position = {Term{2}, LogIndex{index}};
    }
    return message;
}

}  // namespace

TEST_CASE("a heartbeat is an append with only term and sender set") {
    CHECK(is_heartbeat(heartbeat()));
    auto by_leader_field = heartbeat();
    by_leader_field.header.address = {};
    CHECK(is_heartbeat(by_leader_field));
    auto empty_array = heartbeat();
    empty_array.entries_are_nil = false;
    CHECK(is_heartbeat(empty_array));

    const auto changed = [](auto change) {
        auto message = heartbeat();
        change(message);
        return is_heartbeat(message);
    };
    CHECK_FALSE(changed([](auto& m) { m.term = Term{}; }));
    CHECK_FALSE(changed([](auto& m) { m.prev_index = LogIndex{1}; }));
    CHECK_FALSE(changed([](auto& m) { m.prev_term = Term{1}; }));
    CHECK_FALSE(changed([](auto& m) { m.commit = LogIndex{1}; }));
    CHECK_FALSE(changed([](auto& m) { m.entries.emplace_back(); }));
    CHECK_FALSE(changed([](auto& m) { m.leader = {}, m.header.address = {}; }));
}

TEST_CASE("the deprecated address field identifies a sender without a header address") {
    auto append = heartbeat();
    append.header.address = {};
    CHECK(value_of(to_consensus(append)).from.address == leader.address);
    append.leader = Bytes::copy_of("10.0.0.9:50050");
    append.header.address = Bytes::copy_of(leader.address);
    CHECK(value_of(to_consensus(append)).from.address == leader.address);

    RequestVote vote;
    vote.header.version = 2;
    vote.candidate = Bytes::copy_of(leader.address);
    CHECK(value_of(to_consensus(vote)).from.address == leader.address);

    InstallSnapshot snapshot;
    snapshot.header.version = 2;
    snapshot.leader = Bytes::copy_of(leader.address);
    snapshot.peers = bytes_of("90");
    CHECK(value_of(to_consensus(snapshot)).from.address == leader.address);
}

TEST_CASE("versions 2 and 3 are served, others refused with a nil body") {
    for (const std::int64_t version : {0, 1, 2, 3, 4, 9}) {
        auto message = append_at(4, {5});
        message.header.version = version;
        const auto decoded = value_of(to_consensus(message));
        INFO(version);
        REQUIRE(decoded.refusal.has_value() == (version < 2 || version > 3));
        if (!decoded.refusal) continue;
        CHECK(hex(encode(*decoded.refusal).span()) == hex(test::reference_vector("A-11").span()));
    }
}

TEST_CASE("a heartbeat's version is not looked at") {
    auto message = heartbeat();
    message.header.version = 9;
    CHECK_FALSE(value_of(to_consensus(message)).refusal.has_value());
}

TEST_CASE("entries that do not directly follow their predecessor close the connection") {
    const auto error_of = [](std::uint64_t prev, std::vector<std::uint64_t> indices) {
        const auto decoded = to_consensus(append_at(prev, std::move(indices)));
        return decoded ? "" : decoded.error().text;
    };
    CHECK(error_of(4, {5, 6, 7}) == "");
    CHECK(error_of(0, {1, 2}) == "");
    CHECK(error_of(4, {5, 7}) == "entry 7 follows 5");
    CHECK(error_of(4, {6}) == "entry 6 follows 4");
    CHECK(error_of(4, {5, 5}) == "entry 5 follows 5");
    CHECK(error_of(4, {4}) == "entry 4 follows 4");
    CHECK(error_of(0, {0}) == "entry 0 follows 0");
    CHECK(error_of(~std::uint64_t{0}, {0}) == "entry 0 follows 18446744073709551615");
}

TEST_CASE("an append without a predecessor may begin at any index, to repair a log after a snapshot") {
    const auto decoded = value_of(to_consensus(append_at(0, {301, 302})));
    const auto& append = std::get<consensus::AppendRequest>(decoded.message);
    CHECK(append.first == LogIndex{301});
    CHECK(append.count == 2);
    CHECK_FALSE(append.heartbeat);
}

TEST_CASE("the previous term of an append without a predecessor is ignored") {
    auto message = append_at(0, {1, 2});
    message.prev_term = Term{9};
    const auto decoded = value_of(to_consensus(message));
    CHECK(std::get<consensus::AppendRequest>(decoded.message).prev == consensus::Position{});
}

TEST_CASE("snapshots of versions 0 and 1 are understood, others are refused after their bytes are read") {
    InstallSnapshot message;
    message.header = header_of(leader);
    message.size = 7;
    message.last_index = LogIndex{300};
    message.configuration = bytes_of("81a753657276657273c0");
    message.configuration_index = LogIndex{3};
    message.peers = bytes_of("91a5613a313233");

    message.snapshot_version = 1;
    const auto present = value_of(to_consensus(message));
    CHECK(present.snapshot_bytes == 7);
    CHECK(std::get<consensus::SnapshotRequest>(present.message).configuration_index == LogIndex{3});

    message.snapshot_version = 0;
    const auto legacy = std::get<consensus::SnapshotRequest>(value_of(to_consensus(message)).message);
    CHECK(legacy.configuration_index == LogIndex{300});
    REQUIRE(legacy.configuration.servers.size() == 1);
    CHECK(legacy.configuration.servers.front().id == ServerId{"a:123"});

    message.snapshot_version = 7;
    const auto refused = value_of(to_consensus(message));
    REQUIRE(refused.refusal.has_value());
    CHECK(refused.refusal->error == "unsupported snapshot version 7");
    CHECK(refused.snapshot_bytes == 7);
    CHECK(std::holds_alternative<InstallSnapshotReply>(refused.refusal->body));
}

TEST_CASE("a snapshot that cannot be understood closes the connection") {
    InstallSnapshot message;
    message.header = header_of(leader);
    message.snapshot_version = 1;
    message.configuration = bytes_of("01");
    CHECK(to_consensus(message).error().text == "configuration: expected a map, found a number");
    message.configuration = bytes_of("81a753657276657273c0");
    message.size = -1;
    CHECK(to_consensus(message).error().text == "snapshot of negative size");
}

TEST_CASE("a declined request is an error string with an ordinary body") {
    const auto reply =
        reply_of(leader, Rpc::timeout_now, consensus::ErrorReply{"not eligible for leadership: paused"});
    CHECK(reply.error == "not eligible for leadership: paused");
    CHECK(std::holds_alternative<TimeoutNowReply>(reply.body));
    const auto understood = to_consensus(Rpc::timeout_now, reply);
    CHECK(std::get<consensus::ErrorReply>(understood).text == reply.error);
}

TEST_CASE("a response without error and without body counts as an error") {
    CHECK(std::holds_alternative<consensus::ErrorReply>(to_consensus(Rpc::request_vote, Reply{})));
}

TEST_CASE("every message but a pre-vote carries the cluster's id, and addresses that Go reads stay",
          "[wire][identity]") {
    const auto cluster =
        GENERATE(as<consensus::ClusterId>{}, consensus::ClusterId{}, consensus::ClusterId{5, Term{1002}});
    const consensus::Sender self{ServerId{"a"}, "10.0.0.1:50050", cluster};
    const auto received = [&](const consensus::Message& message) {
        return to_consensus(request_of(self, message))->from;
    };
    consensus::VoteRequest vote;
    for (const auto& message :
         std::vector<consensus::Message>{consensus::AppendRequest{}, vote, consensus::SnapshotRequest{}}) {
        CHECK(received(message).cluster == cluster);
        CHECK(received(message).address == self.address);
    }
    CHECK(received(consensus::TimeoutNowRequest{}).cluster == cluster);
    CHECK(responder_of(reply_of(self, Rpc::request_pre_vote, consensus::ErrorReply{"no"})).cluster == cluster);
    vote.ballot = consensus::Ballot::pre_vote;
    CHECK(received(vote).address == self.address);
    CHECK_FALSE(received(vote).cluster.has_value());
}
