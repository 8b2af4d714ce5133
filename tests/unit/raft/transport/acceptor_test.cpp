#include <algorithm>
#include <catch2/catch.hpp>

#include "core/lib/base/hex.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/transport/acceptor.hpp"
#include "core/raft/wire/message.hpp"
#include "tests/unit/raft/transport/fixtures.hpp"
#include "tests/unit/raft/wire/recordings.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t answer_size = 88;  // of an AppendEntries response, such as vector A-2

Bytes joined(const wire::Pieces& pieces) {
    std::vector<std::uint8_t> all;
    for (const auto& piece : pieces) all.insert(all.end(), piece.span().begin(), piece.span().end());
    return Bytes::adopt(std::move(all));
}

Bytes heartbeat_bytes() {
    return reference_vector("A-1");
}

// An append of one entry, so that requests can be told apart.
Bytes append_at(std::uint64_t index, std::size_t bytes = 8) {
    consensus::AppendRequest request;
    request.term = Term{2};
    request.prev = {Term{2}, LogIndex{index - 1}};
    request.first = LogIndex{index};
    consensus::Entry entry;
    entry.position = {Term{2}, LogIndex{index}};
    entry.data = Bytes::adopt(std::vector<std::uint8_t>(bytes, 0x5a));
    request.entries.push_back(entry);
    return joined(wire::encode(wire::request_of(leader, request)));
}

std::uint64_t last_log_in(const std::vector<std::uint8_t>& answer) {
    wire::ReplyDecoder decoder;
    const auto framed = value_of(decoder.advance(wire::Rpc::append_entries, Bytes::adopt(answer)));
    return framed ? std::get<wire::AppendEntriesReply>(framed->message.body).last_log.value() : 0;
}

bool knows_no_member(const std::string&, const std::string&) {
    return false;
}
bool leader_only(const std::string&, const std::string& address) {
    return address == leader.address;
}

}  // namespace

TEST_CASE("a heartbeat is answered with the bytes that Go would send", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      acceptor.reply(request.exchange,
                                     consensus::AppendReply{Term{2}, LogIndex{2}, true, false});
                  }};
    ClientSocket client{member.port()};
    client.send(heartbeat_bytes());
    CHECK(hex(client.read(answer_size)) == hex(reference_vector("A-2").span()));
    const auto received = member.requests().all();
    REQUIRE(received.size() == 1);
    CHECK(std::get<consensus::AppendRequest>(received.front().message).heartbeat);
    CHECK(received.front().from.id == leader.id);
}

TEST_CASE("a connection that closes without data leaves no state", "[transport][C-1]") {
    Member member;
    ClientSocket{member.port()}.close();
    REQUIRE(eventually([&] { return member.stats().accepted == 1 && member.connections() == 0; }));
    CHECK(member.stats().undecodable == 0);
}

TEST_CASE("bytes that begin no request close the connection without an answer", "[transport][C-2]") {
    Member member;
    for (const auto* bytes : {"05", "ff", "00c1", "0081a000"}) {
        ClientSocket client{member.port()};
        client.send(bytes_of(bytes));
        INFO(bytes);
        CHECK(client.closed_by_peer());
    }
    CHECK(member.stats().undecodable == 4);
    CHECK(member.requests().all().empty());
    ClientSocket another{member.port()};
    another.send(heartbeat_bytes());
    CHECK(another.read(1).size() == 1);
}

TEST_CASE("requests before invalid bytes are still answered", "[transport][C-2][C-9]") {
    std::vector<Request> held;
    Member member{{}, [&held](auto&, const auto& request) { held.push_back(request); }};
    ClientSocket client{member.port()};
    std::vector<std::uint8_t> bytes;
    for (const auto& piece : {append_at(7), append_at(8), bytes_of("ff")})
        bytes.insert(bytes.end(), piece.span().begin(), piece.span().end());
    client.send(bytes);
    REQUIRE(eventually([&] { return member.stats().undecodable == 1; }));
    member.core().on([&] {
        for (const auto& request : held) Member::accept(member.acceptor(), request);
    });
    CHECK(last_log_in(client.read(answer_size)) == 6);
    CHECK(last_log_in(client.read(answer_size)) == 7);
    CHECK(client.closed_by_peer());
    CHECK(held.size() == 2);
}

TEST_CASE("a member's undecodable entry is logged once", "[transport]") {
    const logging::Capture capture{logging::Level::warn};
    Member member{{}, Member::accept, leader_only};
    const auto good_one = append_at(7);
    std::vector<std::uint8_t> unknown_type{good_one.span().begin(), good_one.span().end()};
    const std::string_view key = "Type";
    *(std::search(unknown_type.begin(), unknown_type.end(), key.begin(), key.end()) + 4) = 6;
    for (int i = 0; i < 2; ++i) {
        ClientSocket client{member.port()};
        client.send(good_one);
        CHECK(last_log_in(client.read(answer_size)) == 6);
        client.send(unknown_type);
        CHECK(client.closed_by_peer());
    }
    ClientSocket outsider{member.port()};
    outsider.send(bytes_of("ff"));
    CHECK(outsider.closed_by_peer());
    REQUIRE(capture.lines().size() == 1);
    CHECK(capture.contains("id=seq-a why=\"unknown type 6 of entry 7\" event=raft_unreadable"));
}

TEST_CASE("crafted requests get the recorded reaction of hashicorp/raft", "[transport][C-3][C-9]") {
    for (const auto& recording : recordings()) {
        if (recording.origin != "hand") continue;
        Member member;
        ClientSocket client{member.port()};
        std::size_t answers = 0;
        for (const auto& message : recording.messages) {
            if (message.kind == "request" || message.kind == "partial") client.send(message.bytes);
            if (message.kind == "response") ++answers;
        }
        INFO(recording.name);
        if (recording.name == "snapshot-short-read") answers = 0;  // we close the connection instead
        client.shutdown_send();
        for (std::size_t i = 0; i < answers; ++i) CHECK(client.read(1).size() == 1);
        if (answers == 0) CHECK(client.closed_by_peer());
    }
}

TEST_CASE("responses are sent in request order, even if they become ready in another order",
          "[transport][C-4]") {
    std::vector<Request> held;
    transport::AcceptorOptions options;
    options.max_pending_requests = 100;
    Member member{options, [&held](auto& acceptor, const auto& request) {
                      held.push_back(request);
                      if (held.size() < 100) return;
                      for (auto late = held.rbegin(); late != held.rend(); ++late)
                          Member::accept(acceptor, *late);
                  }};
    ClientSocket client{member.port()};
    for (std::uint64_t index = 1; index <= 100; ++index) client.send(append_at(index));
    const auto first = client.read(answer_size);
    CHECK(last_log_in(first) == 0);
    for (std::uint64_t index = 2; index <= 100; ++index) {
        const auto answer = client.read(answer_size);
        REQUIRE(last_log_in(answer) == index - 1);
    }
}

TEST_CASE("reading pauses while too many responses are pending", "[transport]") {
    transport::AcceptorOptions options;
    options.max_pending_requests = 4;
    Member member{options, [](auto&, const auto&) {}};
    ClientSocket client{member.port()};
    for (std::uint64_t index = 1; index <= 20; ++index) client.send(append_at(index));
    REQUIRE(member.requests().wait_for(4));
    std::this_thread::sleep_for(50ms);
    CHECK(member.requests().all().size() == 4);
    const auto first = member.requests().all().front();
    member.core().on([&] { Member::accept(member.acceptor(), first); });
    CHECK(member.requests().wait_for(5));
}

TEST_CASE("a half-closed connection still gets its pending responses", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    ClientSocket client{member.port()};
    client.send(append_at(7));
    client.shutdown_send();
    REQUIRE(member.requests().wait_for(1));
    const auto received = member.requests().all().front();
    member.core().on([&] { Member::accept(member.acceptor(), received); });
    CHECK(last_log_in(client.read(answer_size)) == 6);
    CHECK(client.closed_by_peer());
}

TEST_CASE("a TimeoutNow whose sender has disconnected is ignored", "[transport][transfer]") {
    Member member;
    const auto timeout_now = reference_vector("A-8");
    const auto request = timeout_now.span().first(48);
    ClientSocket given_up{member.port()};
    member.core().on([&] {  // the member reads nothing between these two calls
        given_up.send({request.begin(), request.end()});
        given_up.close();
    });
    REQUIRE(eventually([&] { return member.stats().accepted == 1 && member.connections() == 0; }));
    ClientSocket waiting{member.port()};
    waiting.send({request.begin(), request.end()});
    REQUIRE(member.requests().wait_for(1));
    CHECK(member.requests().all().size() == 1);
}

TEST_CASE("close_connection() closes without a response, and a late response is ignored", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) { acceptor.close_connection(request.exchange); }};
    ClientSocket client{member.port()};
    client.send(append_at(7));
    CHECK(client.closed_by_peer());
    CHECK(eventually([&] { return member.connections() == 0; }));
    const auto received = member.requests().all().front();
    member.core().on([&] { Member::accept(member.acceptor(), received); });  // too late, and harmless
}

TEST_CASE("a message that arrives byte by byte is decoded", "[transport]") {
    Member member;
    ClientSocket client{member.port()};
    const auto bytes = append_at(7);
    for (std::size_t i = 0; i < bytes.size(); ++i) client.send(bytes.span().subspan(i, 1));
    CHECK(last_log_in(client.read(answer_size)) == 6);
}

TEST_CASE("a connection that stalls inside a message is closed", "[transport]") {
    transport::AcceptorOptions short_limits;
    short_limits.member_time_limit = 50ms;
    short_limits.unidentified_timeout = 50ms;
    Member member{short_limits};
    ClientSocket client{member.port()};
    client.send(heartbeat_bytes().span().first(60));
    CHECK(client.closed_by_peer());
    CHECK(member.requests().all().empty());
}

TEST_CASE("an unknown peer has one time limit per message, a member one per read", "[transport]") {
    transport::AcceptorOptions short_limits;
    short_limits.member_time_limit = 10s;
    short_limits.unidentified_timeout = 200ms;
    Member member{short_limits, Member::accept, knows_no_member};
    ClientSocket slow{member.port()};
    const auto bytes = heartbeat_bytes();
    bool failed = false;
    for (std::size_t i = 0; i < bytes.size() && !failed; ++i) {
        failed = slow.send_fails(bytes.span().subspan(i, 1));
        std::this_thread::sleep_for(10ms);
    }
    CHECK(slow.closed_by_peer());

    Member known{short_limits, Member::accept, leader_only};
    ClientSocket steady{known.port()};
    steady.send(bytes.span().first(24));
    std::this_thread::sleep_for(300ms);
    steady.send(bytes.span().subspan(24));
    CHECK(steady.read(answer_size).size() == answer_size);
}

TEST_CASE("a member's request above the limit ends its connection, and no other", "[transport]") {
    transport::AcceptorOptions options;
    options.max_message_bytes = 1 << 20;
    Member member{options, Member::accept, leader_only};
    ClientSocket large{member.port()};
    static_cast<void>(large.send_fails(append_at(7, 4 << 20).span()));
    CHECK(large.closed_by_peer());

    ClientSocket small{member.port()};
    small.send(append_at(7, 1 << 19));
    CHECK(last_log_in(small.read(answer_size)) == 6);
}

TEST_CASE("a connection may be idle between messages", "[transport][C-7]") {
    transport::AcceptorOptions short_limits;
    short_limits.member_time_limit = 20ms;
    short_limits.unidentified_timeout = 20ms;
    Member member{short_limits, Member::accept, knows_no_member};
    ClientSocket client{member.port()};
    std::this_thread::sleep_for(100ms);
    for (int i = 0; i < 2; ++i) {
        client.send(heartbeat_bytes());
        CHECK(client.read(answer_size).size() == answer_size);
        std::this_thread::sleep_for(100ms);
    }
}

TEST_CASE("unknown peers share a memory limit that does not affect members", "[transport][C-95]") {
    transport::AcceptorOptions options;
    options.unidentified.bytes = 1 << 20;
    Member member{options, Member::accept, leader_only};
    std::vector<std::unique_ptr<ClientSocket>> unidentified;
    // Each announces a gibibyte and sends 64 KiB of it.
    std::vector<std::uint8_t> flood = from_hex("0081a15ac640000000").value();
    flood.resize(64 << 10);
    for (int i = 0; i < 40; ++i) {
        unidentified.push_back(std::make_unique<ClientSocket>(member.port()));
        static_cast<void>(unidentified.back()->send_fails(flood));
    }
    CHECK(eventually([&] { return member.stats().unidentified_closed > 0; }));
    const auto held = member.core().on([&] { return member.acceptor().unidentified().bytes(); });
    CHECK(held <= options.unidentified.bytes);

    ClientSocket client{member.port()};
    client.send(append_at(7, 4 << 20));
    CHECK(last_log_in(client.read(answer_size)) == 6);
}

TEST_CASE("200 unknown peers that announce 1 GiB each hold 64 MiB and disturb no member", "[transport][C-95]") {
    Member member{{}, Member::accept, leader_only};
    std::vector<std::unique_ptr<ClientSocket>> unidentified;
    std::vector<std::uint8_t> flood = from_hex("0081a15ac640000000").value();
    flood.resize(512 << 10);
    std::size_t most = 0;
    for (int i = 0; i < 200; ++i) {
        unidentified.push_back(std::make_unique<ClientSocket>(member.port()));
        static_cast<void>(unidentified.back()->send_fails(flood));
        most = std::max(most, member.core().on([&] { return member.acceptor().unidentified().bytes(); }));
        if (i % 20 != 0) continue;
        ClientSocket known{member.port()};
        known.send(heartbeat_bytes());
        REQUIRE(known.read(answer_size).size() == answer_size);
        known.send(append_at(7, 1 << 20));
        REQUIRE(last_log_in(known.read(answer_size)) == 6);
    }
    CHECK(eventually([&] { return member.stats().unidentified_closed > 0; }));
    CHECK(most <= 64U << 20U);
    CHECK(most >= 32U << 20U);
}

TEST_CASE("the oldest of too many unidentified connections is closed", "[transport]") {
    transport::AcceptorOptions options;
    options.unidentified.sockets = 3;
    Member member{options, Member::accept, leader_only};
    ClientSocket known{member.port()};
    known.send(heartbeat_bytes());
    CHECK(known.read(answer_size).size() == answer_size);

    ClientSocket first{member.port()};
    REQUIRE(eventually([&] { return member.connections() == 2; }));
    std::vector<std::unique_ptr<ClientSocket>> others;
    for (int i = 0; i < 3; ++i) others.push_back(std::make_unique<ClientSocket>(member.port()));
    CHECK(first.closed_by_peer());
    known.send(heartbeat_bytes());
    CHECK(known.read(answer_size).size() == answer_size);
}

TEST_CASE("a connection from outside the allowed networks is closed before a byte is read", "[transport]") {
    transport::AcceptorOptions closed;
    closed.allowed = value_of(transport::AllowList::parse({"10.0.0.0/8", "fd00::/8"}));
    const logging::Capture capture{logging::Level::warn};
    Member member{closed};
    for (int i = 0; i < 2; ++i) CHECK(ClientSocket{member.port()}.closed_by_peer());
    CHECK(member.stats().not_allowed == 2);
    REQUIRE(capture.lines().size() == 1);  // or a member that dials again for ever would fill the log
    CHECK(capture.contains("lvl=warn"));
    CHECK(capture.contains("from=127.0.0.1 event=raft_not_allowed"));
    CHECK(member.stats().accepted == 0);
}

TEST_CASE("a snapshot is delivered whole, and the bytes after it are the next request", "[transport]") {
    Member member;
    ClientSocket client{member.port()};
    const auto request = reference_vector("A-10");
    std::vector<std::uint8_t> payload(200);
    for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<std::uint8_t>(i);
    client.send(request);
    client.send(payload);
    client.send(heartbeat_bytes());
    REQUIRE(member.requests().wait_for(2));
    const auto received = member.requests().all();
    CHECK(std::get<consensus::SnapshotRequest>(received[0].message).payload == Bytes::adopt(payload));
    CHECK(std::holds_alternative<consensus::AppendRequest>(received[1].message));
}

TEST_CASE("a refused snapshot is read to its end before the refusal", "[transport][C-66]") {
    const auto recorded = recording("snapshot-unsupported-version");
    Member member;
    ClientSocket client{member.port()};
    client.send(recorded.messages.front().bytes);
    client.send(heartbeat_bytes());
    wire::ReplyDecoder decoder;
    const auto answer = client.read(recorded.messages[1].bytes.size());
    const auto framed = value_of(decoder.advance(wire::Rpc::install_snapshot, Bytes::adopt(answer)));
    REQUIRE(framed.has_value());
    CHECK(framed->message.error == "unsupported snapshot version 7");
    CHECK(member.requests().wait_for(1));
    CHECK(client.read(answer_size).size() == answer_size);
}

TEST_CASE("a truncated snapshot is not delivered", "[transport][C-61]") {
    Member member;
    ClientSocket client{member.port()};
    client.send(reference_vector("A-10"));
    client.send(std::vector<std::uint8_t>(199));
    client.shutdown_send();
    CHECK(client.closed_by_peer());
    CHECK(member.requests().all().empty());
}

TEST_CASE("heartbeats are answered while a large append arrives beside them", "[transport][C-10]") {
    Member member;
    ClientSocket bulk{member.port()};
    const auto large = append_at(7, 32 << 20);
    bulk.send(large.span().first(large.size() / 2));
    ClientSocket beats{member.port()};
    for (int i = 0; i < 20; ++i) {
        beats.send(heartbeat_bytes());
        REQUIRE(beats.read(answer_size).size() == answer_size);
    }
    CHECK(member.requests().all().size() == 20);
    bulk.send(large.span().subspan(large.size() / 2));
    CHECK(last_log_in(bulk.read(answer_size)) == 6);
}

TEST_CASE("listening on a port in use returns an error", "[transport]") {
    Member member;
    CoreThread core;
    transport::Acceptor second{core.io().get_executor(), leader, {}, {}};
    const auto taken = core.on([&] { return second.listen("127.0.0.1", member.port()); });
    CHECK(taken.error() == boost::system::errc::address_in_use);
    const auto nowhere = core.on([&] { return second.listen("not an address", 0); });
    CHECK(nowhere.has_error());
}

TEST_CASE("an allow list takes addresses with or without a prefix length", "[transport]") {
    const auto list = value_of(transport::AllowList::parse({"10.0.0.0/8", "192.168.1.7", "fd00::/8"}));
    const auto admits = [&](const char* address) {
        return list.admits(boost::asio::ip::make_address(address));
    };
    CHECK(admits("10.255.0.1"));
    CHECK(admits("192.168.1.7"));
    CHECK(admits("::ffff:10.1.1.1"));
    CHECK(admits("fd12::1"));
    CHECK_FALSE(admits("192.168.1.8"));
    CHECK_FALSE(admits("11.0.0.1"));
    CHECK_FALSE(admits("fe80::1"));
    CHECK(transport::AllowList::parse({"10.0.0.0/8", "ten/8"}).error().text ==
          "'ten/8' is not a network such as 10.0.0.0/8");
    CHECK(transport::AllowList{}.admits(boost::asio::ip::make_address("8.8.8.8")));
}

TEST_CASE("on_left is called when the last connection with a server's requests closes", "[transport][C-91]") {
    Member member;
    ClientSocket first{member.port()};
    ClientSocket second{member.port()};
    ClientSocket outsider{member.port()};
    for (auto* client : {&first, &second}) {
        client->send(heartbeat_bytes());
        REQUIRE_FALSE(client->read(1).empty());
    }
    outsider.close();  // it never identified itself
    first.close();
    REQUIRE(eventually([&] { return member.connections() == 1; }));
    CHECK(member.left().all().empty());
    second.close();
    REQUIRE(member.left().wait_for(1));
    CHECK(member.left().all() == std::vector{leader.id});

    ClientSocket{member.port()}.close();
    REQUIRE(eventually([&] { return member.stats().accepted == 4 && member.connections() == 0; }));
    CHECK(member.left().all().size() == 1);
}

TEST_CASE("on_left is called at the half-close, even with a response pending", "[transport][C-91]") {
    Member member{{}, [](auto&, const auto&) {}};
    ClientSocket client{member.port()};
    client.send(heartbeat_bytes());
    REQUIRE(member.requests().wait_for(1));
    client.shutdown_send();
    CHECK(member.left().wait_for(1));
}

TEST_CASE("an expired TimeoutNow is declined without reaching consensus", "[transport][C-80]") {
    Member member;
    ClientSocket client{member.port()};
    const auto timeout_now = joined(wire::encode(wire::request_of(leader, consensus::TimeoutNowRequest{})));
    SECTION("an entry follows it") {
        client.send(joined({timeout_now, heartbeat_bytes(), append_at(5)}));
    }
    SECTION("it waited while the process was frozen") {
        if (!client.has_tcp_info()) {
            WARN("skipped: this system does not tell when data has arrived");
            return;
        }
        member.core().on([&] {
            client.send(timeout_now);
            std::this_thread::sleep_for(1s);
        });
    }
    const std::string error{"not eligible for leadership: the request has expired"};
    const auto response = client.read(3 + error.size());
    CHECK(as_text(response).ends_with(error));
    for (const auto& request : member.requests().all())
        CHECK_FALSE(std::holds_alternative<consensus::TimeoutNowRequest>(request.message));
}
