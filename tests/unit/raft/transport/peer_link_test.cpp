#include <array>
#include <atomic>
#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>
#include <set>

#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/peer_link.hpp"
#include "core/raft/transport/receive_buffer.hpp"
#include "tests/support/certificates.hpp"
#include "tests/unit/raft/transport/fixtures.hpp"
#include "tests/unit/raft/wire/recordings.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using consensus::Exchange;

namespace {

struct RequestOutcome {
    std::uint64_t exchange{0};
    std::optional<consensus::Message> reply;
    std::string why;
    bool unsent{false};
};

// A link to one peer, on its own thread.
class LinkFixture {
public:
    explicit LinkFixture(const std::string& address, transport::RpcConnectionOptions options = {},
                         const ServerId& peer_id = ServerId{"seq-b"}, const tls::LivePolicy& policy = {}) {
        transport::LinkEvents events;
        events.on_reply = [this](Exchange exchange, const consensus::Message& message) {
            outcomes.add({exchange.value(), message, "", false});
        };
        events.on_unanswered = [this](Exchange exchange, const std::string& why, transport::Sent sent) {
            outcomes.add({exchange.value(), std::nullopt, why, sent == transport::Sent::never});
        };
        core_.on([&] {
            link_ = std::make_unique<transport::PeerLink>(core_.io().get_executor(), leader,
                                                          consensus::Sender{peer_id, address}, options,
                                                          std::move(events), policy);
        });
    }
    ~LinkFixture() { core_.finish(link_->stop()); }

    void send(std::uint64_t exchange, const consensus::Message& message,
              const std::vector<wire::EncodedEntry>& entries = {}, const Bytes& payload = {}) {
        core_.on([&] { link_->send(Exchange{exchange}, message, entries, payload); });
    }
    void on_link(const std::function<void(transport::PeerLink&)>& function) {
        core_.on([&] { function(*link_); });
    }
    RequestOutcome only_outcome() {
        REQUIRE(outcomes.wait_for(1));
        return outcomes.all().front();
    }
    EventList<RequestOutcome> outcomes;

private:
    CoreThread core_;
    std::unique_ptr<transport::PeerLink> link_;
};

consensus::AppendRequest heartbeat() {
    consensus::AppendRequest beat;
    beat.term = Term{2};
    beat.heartbeat = true;
    return beat;
}

consensus::AppendRequest empty_append(std::uint64_t prev) {
    consensus::AppendRequest append;
    append.term = Term{2};
    append.prev = {Term{2}, LogIndex{prev}};
    append.first = LogIndex{prev + 1};
    return append;
}

consensus::AppendRequest append_of(const std::vector<wire::EncodedEntry>& entries) {
    auto append = empty_append(entries.front().facts.position.index.value() - 1);
    append.count = entries.size();
    return append;
}

std::vector<wire::EncodedEntry> entries_from(std::uint64_t first, std::size_t count, const Bytes& data) {
    std::vector<wire::EncodedEntry> entries;
    for (std::size_t i = 0; i < count; ++i) {
        consensus::Entry entry;
        entry.position = {Term{2}, LogIndex{first + i}};
        entry.data = data;
        entries.push_back(wire::encode_entry(entry));
    }
    return entries;
}

const consensus::AppendReply& append_reply(const RequestOutcome& outcome) {
    REQUIRE(outcome.reply.has_value());
    return std::get<consensus::AppendReply>(*outcome.reply);
}

tls::LivePolicy policy_of(tls::Mode mode, std::shared_ptr<const TlsTrust> trust) {
    return std::make_shared<const Live<tls::Policy>>(tls::Policy{mode, std::move(trust)});
}

transport::AcceptorOptions with_tls(tls::Mode mode, Authority& authority) {
    transport::AcceptorOptions options;
    options.tls = policy_of(mode, authority.trust(authority.issue("seq-b")));
    return options;
}

}  // namespace

TEST_CASE("every kind of request gets its answer", "[transport]") {
    Member member;
    LinkFixture client{member.address()};
    client.send(1, heartbeat());
    client.send(2, empty_append(4));
    client.send(3, consensus::VoteRequest{consensus::Ballot::pre_vote, Term{3}, {}, false});
    client.send(4, consensus::VoteRequest{consensus::Ballot::vote, Term{3}, {}, true});
    client.send(5, consensus::TimeoutNowRequest{});
    client.send(6, consensus::SnapshotRequest{}, {}, Bytes::copy_of("state"));
    REQUIRE(client.outcomes.wait_for(6));
    for (const auto& outcome : client.outcomes.all()) {
        INFO(outcome.exchange << outcome.why);
        CHECK(outcome.reply.has_value());
    }
    for (const auto& received : member.requests().all())
        if (const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&received.message))
            CHECK(snapshot->payload == Bytes::copy_of("state"));
}

TEST_CASE("heartbeats, elections and appends have a connection each", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    LinkFixture client{member.address()};
    client.send(1, empty_append(4));
    client.send(2, heartbeat());
    client.send(3, consensus::VoteRequest{});
    REQUIRE(member.requests().wait_for(3));
    std::set<consensus::Connection> connections;
    for (const auto& received : member.requests().all()) connections.insert(received.connection);
    CHECK(connections.size() == 3);
}

TEST_CASE("a candidate opens the connections that it needs as leader", "[transport]") {
    Member server;
    LinkFixture client{server.address()};
    client.send(1, consensus::VoteRequest{consensus::Ballot::vote, Term{3}, {}, false});
    CHECK(eventually([&] { return server.connections() == 3; }));
}

TEST_CASE("a second append does not wait for the first one's answer, a third does", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    LinkFixture client{member.address()};
    for (std::uint64_t i = 1; i <= 5; ++i) client.send(i, empty_append(i));
    REQUIRE(member.requests().wait_for(2));
    std::this_thread::sleep_for(50ms);
    REQUIRE(member.requests().all().size() == 2);
    const auto first = member.requests().all().front();
    member.core().on([&] { Member::accept(member.acceptor(), first); });
    CHECK(member.requests().wait_for(3));
    CHECK(append_reply(client.only_outcome()).last_log == LogIndex{1});
}

TEST_CASE("four heartbeats are pipelined, and late responses are matched in order", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    LinkFixture client{member.address()};
    for (std::uint64_t i = 1; i <= 5; ++i) client.send(i, heartbeat());
    REQUIRE(member.requests().wait_for(4));
    std::this_thread::sleep_for(50ms);
    const auto received = member.requests().all();
    REQUIRE(received.size() == 4);
    // The first request is answered last, so that all responses are sent in one write.
    member.core().on([&] {
        for (const std::size_t of : {3U, 1U, 2U, 0U})
            member.acceptor().reply(received[of].exchange,
                                    consensus::AppendReply{Term{2}, LogIndex{of + 1}, true, false});
    });
    REQUIRE(client.outcomes.wait_for(4));
    CHECK(member.requests().wait_for(5));
    const auto outcomes = client.outcomes.all();
    for (std::uint64_t i = 1; i <= 4; ++i) {
        CHECK(outcomes[i - 1].exchange == i);
        CHECK(append_reply(outcomes[i - 1]).last_log == LogIndex{i});
    }
}

TEST_CASE("sixty-four entries of four mebibytes arrive as they were sent", "[transport][C-8][C-95]") {
    Member member;
    transport::RpcConnectionOptions long_limits;
    long_limits.answer_limit = 60s;  // sanitizers on a busy machine need more than the default of 5 s
    LinkFixture client{member.address(), long_limits};
    const auto data = Bytes::adopt(std::vector<std::uint8_t>(4 << 20, 0xab));
    const auto entries = entries_from(5, 64, data);
    client.send(1, append_of(entries), entries);
    REQUIRE(client.outcomes.wait_for(1, 60s));
    const auto outcome = client.only_outcome();
    INFO(outcome.why);
    REQUIRE(append_reply(outcome).success);
    const auto all = member.requests().all();
    const auto& append = std::get<consensus::AppendRequest>(all.front().message);
    REQUIRE(append.entries.size() == 64);
    CHECK(append.first == LogIndex{5});
    for (const auto& entry : append.entries) REQUIRE(entry.data == data);
}

TEST_CASE("an error string counts as a response, and the connection stays open", "[transport][C-5]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      acceptor.reply(request.exchange,
                                     consensus::ErrorReply{"not eligible for leadership: paused"});
                  }};
    LinkFixture client{member.address()};
    client.send(1, consensus::TimeoutNowRequest{});
    REQUIRE(client.outcomes.wait_for(1));
    client.send(2, consensus::TimeoutNowRequest{});
    REQUIRE(client.outcomes.wait_for(2));
    for (const auto& outcome : client.outcomes.all())
        CHECK(std::get<consensus::ErrorReply>(outcome.reply.value()).text ==
              "not eligible for leadership: paused");
    CHECK(member.stats().accepted == 1);
}

TEST_CASE("a request to a closed port fails with address and reason", "[transport]") {
    std::string address;
    {
        Member gone;
        address = gone.address();
    }
    LinkFixture client{address};
    client.send(1, heartbeat());
    CHECK(client.only_outcome().why == "dial tcp " + address + ": connect: connection refused");
}

TEST_CASE("a request counts as unsent only if no byte can have arrived", "[transport]") {
    std::atomic<int> seen{0};
    auto member =
        std::make_unique<Member>(transport::AcceptorOptions{}, [&](auto& acceptor, const auto& request) {
            if (++seen == 1) return Member::accept(acceptor, request);
            if (seen == 2) acceptor.close_connection(request.exchange);
        });
    LinkFixture client{member->address()};
    const auto outcome = [&](std::size_t count) {
        REQUIRE(client.outcomes.wait_for(count));
        return client.outcomes.all().back();
    };
    client.send(1, consensus::TimeoutNowRequest{});
    REQUIRE(outcome(1).reply.has_value());
    client.send(2, consensus::TimeoutNowRequest{});
    CHECK_FALSE(outcome(2).unsent);  // it was read

    member.reset();
    client.send(3, consensus::TimeoutNowRequest{});
    CHECK(outcome(3).unsent);
    client.send(4, consensus::SnapshotRequest{}, {}, Bytes::copy_of("state"));
    CHECK(outcome(4).unsent);
}

TEST_CASE("a request counts as sent even if its retry cannot connect", "[transport]") {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor listener{io, {boost::asio::ip::address_v4::loopback(), 0}};
    LinkFixture client{"127.0.0.1:" + std::to_string(listener.local_endpoint().port())};
    client.send(1, consensus::VoteRequest{consensus::Ballot::pre_vote, Term{3}, {}, false});
    auto peer = listener.accept();
    listener.close();
    std::array<char, 4096> some{};
    REQUIRE(peer.read_some(boost::asio::buffer(some)) != 0);
    const auto granted = wire::encode(wire::reply_of(
        leader, wire::Rpc::request_pre_vote, consensus::VoteReply{consensus::Ballot::pre_vote, Term{3}, true}));
    boost::asio::write(peer, boost::asio::buffer(granted.data(), granted.size()));
    REQUIRE(client.outcomes.wait_for(1));

    client.send(2, consensus::VoteRequest{consensus::Ballot::pre_vote, Term{3}, {}, false});
    REQUIRE(peer.read_some(boost::asio::buffer(some)) != 0);
    peer.close();
    REQUIRE(client.outcomes.wait_for(2));
    const auto lost = client.outcomes.all().back();
    INFO(lost.why);
    CHECK(lost.why.starts_with("dial "));
    CHECK_FALSE(lost.unsent);
}

TEST_CASE("a request to an invalid address fails", "[transport]") {
    LinkFixture client{"nowhere"};
    client.send(1, heartbeat());
    CHECK(client.only_outcome().why == "dial tcp: address nowhere: missing port in address");
}

TEST_CASE("a request without a response in time fails, and the next one dials again", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    transport::RpcConnectionOptions short_limits;
    short_limits.answer_limit = 50ms;
    LinkFixture client{member.address(), short_limits};
    client.send(1, empty_append(1));
    CHECK(client.only_outcome().why == "no answer in time");
    client.send(2, empty_append(2));
    REQUIRE(member.requests().wait_for(2));
    const auto received = member.requests().all();
    CHECK(received[0].connection != received[1].connection);
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(client.outcomes.all()[1].exchange == 2);
}

TEST_CASE("a large append has more time for its answer than a small one", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      std::this_thread::sleep_for(500ms);
                      Member::accept(acceptor, request);
                  }};
    transport::RpcConnectionOptions short_limits;
    short_limits.answer_limit = 100ms;
    LinkFixture client{member.address(), short_limits};
    const auto entries = entries_from(5, 1, Bytes::adopt(std::vector<std::uint8_t>(20 << 20, 0xab)));
    client.send(1, append_of(entries), entries);
    const auto outcome = client.only_outcome();
    INFO(outcome.why);
    CHECK(append_reply(outcome).success);
}

TEST_CASE("a used connection that breaks is replaced once, without the protocol noticing", "[transport]") {
    std::atomic<int> seen{0};
    Member member{{}, [&seen](auto& acceptor, const auto& request) {
                      if (++seen == 2) return acceptor.close_connection(request.exchange);
                      Member::accept(acceptor, request);
                  }};
    LinkFixture client{member.address()};
    client.send(1, empty_append(1));
    REQUIRE(client.outcomes.wait_for(1));
    client.send(2, empty_append(2));
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(append_reply(client.outcomes.all()[1]).last_log == LogIndex{2});
    CHECK(seen == 3);
}

TEST_CASE("a request fails after one retry if the peer keeps closing the connection", "[transport]") {
    std::atomic<int> seen{0};
    Member member{{}, [&seen](auto& acceptor, const auto& request) {
                      if (++seen == 1) return Member::accept(acceptor, request);
                      acceptor.close_connection(request.exchange);
                  }};
    LinkFixture client{member.address()};
    client.send(1, empty_append(1));
    REQUIRE(client.outcomes.wait_for(1));
    client.send(2, empty_append(2));
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(client.outcomes.all()[1].why == "closed by the peer");
    CHECK(seen == 3);
}

TEST_CASE("a TimeoutNow is never sent twice", "[transport]") {
    std::atomic<int> seen{0};
    Member member{{}, [&seen](auto& acceptor, const auto& request) {
                      if (++seen == 1) return Member::accept(acceptor, request);
                      acceptor.close_connection(request.exchange);
                  }};
    LinkFixture client{member.address()};
    client.send(1, consensus::VoteRequest{});
    REQUIRE(client.outcomes.wait_for(1));
    client.send(2, consensus::TimeoutNowRequest{});
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(client.outcomes.all()[1].why == "closed by the peer");
    CHECK(seen == 2);
}

TEST_CASE("when one connection breaks, the idle ones to that peer are closed", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      if (std::holds_alternative<consensus::TimeoutNowRequest>(request.message))
                          return acceptor.close_connection(request.exchange);
                      Member::accept(acceptor, request);
                  }};
    LinkFixture client{member.address()};
    client.send(1, empty_append(1));
    client.send(2, heartbeat());
    REQUIRE(client.outcomes.wait_for(2));
    client.send(3, consensus::TimeoutNowRequest{});
    REQUIRE(client.outcomes.wait_for(3));
    CHECK(eventually([&] { return member.connections() == 0; }));
}

TEST_CASE("when a request times out, the idle connections to that peer are closed", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      if (!std::get<consensus::AppendRequest>(request.message).heartbeat)
                          Member::accept(acceptor, request);
                  }};
    LinkFixture client{member.address()};
    client.send(1, empty_append(1));
    REQUIRE(client.only_outcome().reply);
    // A timeout that a stall of the machine delays does not count, so this may take several.
    bool replaced = false;
    for (std::size_t sent = 1; sent < 20 && !replaced; sent += 2) {
        client.send(sent + 1, heartbeat());
        REQUIRE(client.outcomes.wait_for(sent + 1));
        client.send(sent + 2, empty_append(1));
        REQUIRE(client.outcomes.wait_for(sent + 2));
        const auto requests = member.requests().all();
        replaced = requests.back().connection != requests.front().connection;
    }
    CHECK(replaced);
}

TEST_CASE("an append outlasts the timeout of a heartbeat, but not the next candidacy", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    transport::RpcConnectionOptions options;
    options.answer_limit = 250ms;
    LinkFixture client{member.address(), options};
    const auto entries = entries_from(1, 1, Bytes::copy_of(std::string(16 << 20, 'x')));  // it gets 17 s
    client.send(1, append_of(entries), entries);
    REQUIRE(member.requests().wait_for(1));
    constexpr std::size_t heartbeats = 8;  // a timeout that a stall of the machine delays does not count
    for (std::size_t sent = 1; sent <= heartbeats; ++sent) {
        client.send(1 + sent, heartbeat());
        REQUIRE(client.outcomes.wait_for(sent));
        REQUIRE(client.outcomes.all().back().exchange == 1 + sent);
    }
    CHECK(std::ranges::count_if(member.requests().all(), [](const Request& request) {
              return !std::get<consensus::AppendRequest>(request.message).heartbeat;
          }) == 1);
    client.send(100, consensus::VoteRequest{consensus::Ballot::vote, Term{3}, {}, false});
    REQUIRE(client.outcomes.wait_for(heartbeats + 1));
    CHECK(client.outcomes.all().at(heartbeats).why == "closed to be opened again");
}

TEST_CASE("a snapshot's connection is closed after the response", "[transport][C-6]") {
    Member member;
    LinkFixture client{member.address()};
    client.send(1, consensus::SnapshotRequest{}, {}, Bytes::adopt(std::vector<std::uint8_t>(1 << 20, 7)));
    const auto outcome = client.only_outcome();
    REQUIRE(outcome.reply.has_value());
    CHECK(std::get<consensus::SnapshotReply>(*outcome.reply).success);
    CHECK(eventually([&] { return member.connections() == 0; }));
    CHECK(member.stats().undecodable == 0);
}

TEST_CASE("a snapshot gets one timeout for each 256 KiB, as in hashicorp/raft", "[transport][C-59]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      std::this_thread::sleep_for(500ms);
                      Member::accept(acceptor, request);
                  }};
    transport::RpcConnectionOptions short_limits;
    short_limits.answer_limit = 200ms;
    const bool large = GENERATE(true, false);
    LinkFixture client{member.address(), short_limits};
    const std::size_t bytes = large ? 4U << 20U : 400U << 10U;
    client.send(1, consensus::SnapshotRequest{}, {}, Bytes::adopt(std::vector<std::uint8_t>(bytes, 7)));
    const auto outcome = client.only_outcome();
    CHECK(outcome.why == (large ? "" : "no answer in time"));
    CHECK(outcome.reply.has_value() == large);
}

TEST_CASE("reopen_bulk() closes only the connection for appends", "[transport]") {
    Member member{{}, [](auto& acceptor, const auto& request) {
                      const auto* append = std::get_if<consensus::AppendRequest>(&request.message);
                      if (append != nullptr && append->heartbeat) Member::accept(acceptor, request);
                  }};
    LinkFixture client{member.address()};
    client.send(1, heartbeat());
    REQUIRE(client.outcomes.wait_for(1));
    client.send(2, empty_append(1));
    REQUIRE(member.requests().wait_for(2));
    client.on_link([](auto& link) { link.reopen_bulk(); });
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(client.outcomes.all()[1].why == "closed to be opened again");
    client.send(3, heartbeat());
    REQUIRE(client.outcomes.wait_for(3));
    CHECK(member.requests().all()[2].connection == member.requests().all()[0].connection);
}

TEST_CASE("a new address is dialled next", "[transport]") {
    Member first;
    Member second;
    LinkFixture client{first.address()};
    client.send(1, heartbeat());
    REQUIRE(client.outcomes.wait_for(1));
    client.on_link([&](auto& link) { link.set_address(second.address()); });
    first.stop();
    client.send(2, heartbeat());
    REQUIRE(client.outcomes.wait_for(2));
    CHECK(client.outcomes.all()[1].reply.has_value());
    CHECK(second.requests().all().size() == 1);
}

TEST_CASE("an open connection survives an address change, unless another member responds on it",
          "[transport]") {
    const Member::Answer refuse = [](auto& acceptor, const auto& request) {
        acceptor.reply(request.exchange, consensus::ErrorReply{"not here"});
    };
    const auto& [answer, peer_id, stays] = GENERATE_COPY(table<Member::Answer, const char*, bool>(
        {{Member::accept, "seq-b", true}, {refuse, "seq-b", false}, {Member::accept, "seq-c", false}}));
    CAPTURE(peer_id, stays);
    Member first{{}, answer};
    Member second;
    LinkFixture client{first.address(), {}, ServerId{peer_id}};
    for (std::uint64_t exchange = 1; exchange <= 2; ++exchange) {
        client.send(exchange, empty_append(4));
        REQUIRE(client.outcomes.wait_for(exchange));
    }
    CHECK(first.requests().all().size() == 2);
    client.on_link([&](auto& link) { link.set_address(second.address()); });
    client.send(3, empty_append(4));
    REQUIRE(client.outcomes.wait_for(3));
    CHECK((stays ? first : second).requests().all().size() == (stays ? 3 : 1));
}

TEST_CASE("a host name is resolved at the dial", "[transport][C-76]") {
    Member member;
    LinkFixture client{"localhost:" + std::to_string(member.port())};
    client.send(1, heartbeat());
    const auto outcome = client.only_outcome();
    INFO(outcome.why);
    CHECK(outcome.reply.has_value());
}

TEST_CASE("a full queue fails the request after the call has returned", "[transport]") {
    Member member{{}, [](auto&, const auto&) {}};
    transport::RpcConnectionOptions options;
    options.queued_bytes = 300;
    LinkFixture client{member.address(), options};
    for (std::uint64_t i = 1; i <= 8; ++i) client.send(i, empty_append(i));
    REQUIRE(client.outcomes.wait_for(1));
    CHECK(client.outcomes.all().front().why == "the queue to this peer is full");
}

TEST_CASE("an invalid response closes the connection", "[transport]") {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor listener{io, {boost::asio::ip::address_v4::loopback(), 0}};
    LinkFixture client{"127.0.0.1:" + std::to_string(listener.local_endpoint().port())};
    client.send(1, heartbeat());
    auto peer = listener.accept();
    const auto nonsense = bytes_of("a001");
    boost::asio::write(peer, boost::asio::buffer(nonsense.data(), nonsense.size()));
    CHECK(client.only_outcome().why == "answer: expected a map, found a number");
}

TEST_CASE("a handshake that the peer refuses costs no request, not even a TimeoutNow", "[transport][tls]") {
    Authority authority{"ours"};
    Authority foreign{"foreign"};
    const auto mode = GENERATE(tls::Mode::prefer, tls::Mode::require);
    const auto speaks_tls = GENERATE(true, false);
    Member member{speaks_tls ? with_tls(tls::Mode::prefer, authority) : transport::AcceptorOptions{}};
    LinkFixture link{
        member.address(), {}, ServerId{"seq-b"}, policy_of(mode, authority.trust(foreign.issue("seq-a")))};
    std::uint64_t sent = 0;
    // On a machine that stalls, a TimeoutNow can expire before the connection is open.
    do {
        link.send(++sent, consensus::TimeoutNowRequest{});
        REQUIRE(link.outcomes.wait_for(sent));
    } while (sent < 20 && link.outcomes.all().back().why == "no connection in time");
    const auto outcome = link.outcomes.all().back();
    INFO(outcome.why);
    CHECK(outcome.unsent == (mode == tls::Mode::require));
    CHECK(member.requests().all().size() == (mode == tls::Mode::require ? 0U : 1U));
}

TEST_CASE("a TimeoutNow that has waited for the handshake with a frozen peer is not sent", "[transport][tls]") {
    Authority authority{"ours"};
    Member member{with_tls(tls::Mode::require, authority)};
    LinkFixture link{member.address(),
                     {},
                     ServerId{"seq-b"},
                     policy_of(tls::Mode::require, authority.trust(authority.issue("seq-a")))};
    member.core().on([&] {
        link.send(1, consensus::TimeoutNowRequest{});
        std::this_thread::sleep_for(1s);
    });
    CHECK(link.only_outcome().unsent);
    link.send(2, empty_append(7));
    REQUIRE(link.outcomes.wait_for(2));
    CHECK(append_reply(link.outcomes.all().back()).success);
    CHECK(member.requests().all().size() == 1);
}

TEST_CASE("addresses are a host and a port", "[transport]") {
    const auto split = [](const char* text) {
        const auto place = transport::split_address(text);
        return place ? place->host + "|" + std::to_string(place->port) : "";
    };
    CHECK(split("10.0.0.1:50050") == "10.0.0.1|50050");
    CHECK(split("seq-1.example:1") == "seq-1.example|1");
    CHECK(split("[fd00::1]:50050") == "fd00::1|50050");
    for (const auto* none :
         {"", "host", "host:", ":1", "host:0", "host:65536", "host:1x", "fd00::1:50050", "[]:1"}) {
        INFO(none);
        CHECK(split(none).empty());
    }
}

TEST_CASE("the buffer grows at once to the last block's size, and shrinks when idle", "[transport][C-95]") {
    transport::ReceiveBuffer buffer;
    constexpr std::size_t at_rest = 16 << 10;
    // Bytes that were copied to make room.
    const auto receive = [&](std::size_t bytes) {
        std::size_t copied = 0;
        for (auto missing = bytes; missing != 0;) {
            if (buffer.growth() != 0) copied += buffer.size();
            const auto some = std::min(buffer.room().size(), missing);
            buffer.grew(some);
            missing -= some;
        }
        static_cast<void>(buffer.take(bytes));
        CHECK(buffer.capacity() <= at_rest);
        return copied;
    };
    CHECK(receive(1'300'000) > 1'000'000);
    for (const std::size_t bytes : {135U, 1'300'000U, 135U, 135U, 1'400'000U}) CHECK(receive(bytes) <= at_rest);

    CHECK(receive(20'000) <= at_rest);
    CHECK(receive(1'300'000) > 1'000'000);  // blocks had turned small
}

TEST_CASE("one read takes at most 256 KiB of a large message", "[transport]") {
    transport::ReceiveBuffer buffer;
    std::size_t largest = 0;
    while (buffer.size() < (64U << 20U)) {
        const auto some = buffer.room().size();
        largest = std::max(largest, some);
        buffer.grew(some);
    }
    CHECK(largest == 256U << 10U);
}

TEST_CASE("a large message keeps the buffer it came in, a small one does not", "[transport]") {
    transport::ReceiveBuffer buffer;
    const auto fill = [&](std::size_t bytes) {
        while (bytes != 0) {
            const auto room = buffer.room();
            const auto some = std::min(room.size(), bytes);
            std::fill_n(room.begin(), some, std::uint8_t{9});
            buffer.grew(some);
            bytes -= some;
        }
    };
    fill(100);
    const auto* before = buffer.span().data();
    CHECK(buffer.take(60).data() != before);
    CHECK(buffer.size() == 40);

    fill(100000);
    CHECK(buffer.capacity() <= 2 * buffer.size());
    const auto* large = buffer.span().data();
    const auto message = buffer.take(90000);
    CHECK(message.data() == large);
    CHECK(buffer.size() == 10040);
    CHECK(buffer.span().front() == 9);
}
