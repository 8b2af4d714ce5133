// Replays recorded requests to hashicorp/raft v1.7.3 against a conductord node, and compares the responses.
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "core/raft/wire/message.hpp"
#include "core/raft/wire/protocol.hpp"
#include "tests/unit/raft/node/cluster.hpp"
#include "tests/unit/raft/wire/recordings.hpp"

using namespace conductor;
using namespace conductor::raft_node::test;

namespace {

/// A non-blocking socket, because the member runs on the same thread.
class ClientSocket {
public:
    explicit ClientSocket(std::uint16_t port) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(port);
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        REQUIRE(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
        REQUIRE(::fcntl(socket_, F_SETFL, O_NONBLOCK) == 0);
    }
    ~ClientSocket() { ::close(socket_); }
    ClientSocket(const ClientSocket&) = delete;
    ClientSocket& operator=(const ClientSocket&) = delete;

    void send(ByteSpan bytes) const {
        REQUIRE(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
                static_cast<ssize_t>(bytes.size()));
    }
    void shutdown_send() const { ::shutdown(socket_, SHUT_WR); }
    /// Reads the available bytes. Returns true once the peer has closed.
    bool ended() {
        std::uint8_t piece[4096];
        ssize_t got = 0;
        while ((got = ::recv(socket_, piece, sizeof piece, 0)) > 0)
            received.insert(received.end(), piece, piece + got);
        return got == 0 || errno == ECONNRESET;
    }

    std::vector<std::uint8_t> received;

private:
    int socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

/// A response without its sender.
std::string summary_of(const wire::Reply& reply) {
    if (!reply.error.empty()) return reply.error;
    if (const auto* append = std::get_if<wire::AppendEntriesReply>(&reply.body))
        return "append: term " + std::to_string(append->term.value()) + ", last " +
               std::to_string(append->last_log.value()) + (append->success ? ", taken" : ", refused") +
               (append->no_retry_backoff ? ", at once" : "");
    if (const auto* vote = std::get_if<wire::RequestVoteReply>(&reply.body))
        return "vote: term " + std::to_string(vote->term.value()) + (vote->granted ? ", granted" : ", refused");
    if (const auto* vote = std::get_if<wire::RequestPreVoteReply>(&reply.body))
        return "pre-vote: term " + std::to_string(vote->term.value()) +
               (vote->granted ? ", granted" : ", refused");
    if (std::holds_alternative<wire::TimeoutNowReply>(reply.body)) return "takes over";
    return "something else";
}

/// Decodes a stream of responses, which are two objects each.
std::vector<std::string> summaries_of(ByteSpan bytes, const std::vector<wire::Rpc>& rpcs) {
    std::vector<std::string> all;
    auto rest = Bytes::copy_of(bytes);
    for (std::size_t i = 0; !rest.empty(); ++i) {
        wire::ReplyDecoder decoder;
        REQUIRE(i < rpcs.size());
        const auto framed = conductor::test::value_of(decoder.advance(rpcs[i], rest));
        REQUIRE(framed.has_value());
        all.push_back(summary_of(framed->message));
        rest = rest.slice(framed->consumed, rest.size() - framed->consumed);
    }
    return all;
}

std::vector<wire::Rpc> requests_in(const conductor::test::Recording& recording) {
    std::vector<wire::Rpc> rpcs;
    for (const auto& message : recording.messages)
        if (message.kind == "request") rpcs.push_back(static_cast<wire::Rpc>(message.rpc_type));
    return rpcs;
}

constexpr std::size_t min_response_bytes = 30;  ///< conductord sends each response in one piece

/// Sends the recorded request. The member must respond or close as hashicorp/raft did.
void compare(Cluster& cluster, const std::string& id, const conductor::test::Recording& recording) {
    INFO(recording.name);
    ClientSocket client{cluster.at(id).links->port()};
    std::vector<std::uint8_t> recorded_responses;
    for (const auto& message : recording.messages) {
        if (message.kind == "request" || message.kind == "partial") client.send(message.bytes.span());
        if (message.kind == "response")
            recorded_responses.insert(recorded_responses.end(), message.bytes.span().begin(),
                                      message.bytes.span().end());
    }
    // Go's own client waits for its answer before it closes.
    if (recording.origin == "client")
        REQUIRE(cluster.until([&] { return client.ended() || client.received.size() >= min_response_bytes; }));
    client.shutdown_send();
    REQUIRE(cluster.until([&] { return client.ended(); }));
    const auto rpcs = requests_in(recording);
    CHECK(summaries_of(client.received, rpcs) == summaries_of(recorded_responses, rpcs));
}

/// A message from seq-2, the leader of the recorded session. It fills a gap between the recordings.
void deliver(Cluster& cluster, const std::string& id, const consensus::Message& message) {
    const ClientSocket client{cluster.at(id).links->port()};
    const consensus::Sender leader{ServerId{"seq-2"}, "127.0.0.1:21193"};
    for (const auto& piece : wire::encode(wire::request_of(leader, message))) client.send(piece.span());
    cluster.run_for(50ms);
}

/// The first entries of the recorded session: the configuration, a no-op and two commands.
consensus::AppendRequest first_entries() {
    using consensus::EntryType;
    using consensus::Suffrage;
    const auto members = std::make_shared<consensus::Configuration>(
        consensus::Configuration{{{ServerId{"seq-1"}, "127.0.0.1:21192", Suffrage::voter},
                                  {ServerId{"seq-2"}, "127.0.0.1:21193", Suffrage::voter},
                                  {ServerId{"seq-3"}, "127.0.0.1:21003", Suffrage::voter},
                                  {ServerId{"seq-4"}, "127.0.0.1:21004", Suffrage::nonvoter}}});
    consensus::AppendRequest append;
    append.term = Term{2};
    append.entries = {{{Term{1}, LogIndex{1}}, EntryType::configuration, {}, members, {}, {}},
                      {{Term{2}, LogIndex{2}}, EntryType::noop, {}, nullptr, {}, {}},
                      {{Term{2}, LogIndex{3}}, EntryType::command, Bytes::copy_of("one"), nullptr, {}, {}},
                      {{Term{2}, LogIndex{4}}, EntryType::command, Bytes::copy_of("two"), nullptr, {}, {}}};
    return append;
}

}  // namespace

TEST_CASE("a member handles every recorded request as hashicorp/raft did",
          "[raft_node][wire][C-3][C-9][C-15][C-16][C-17][C-20]") {
    Cluster cluster;
    cluster.start("x");
    REQUIRE(cluster.until([&] { return cluster.at("x").ready; }));
    std::size_t seen = 0;
    // As in the recording, one empty member gets all requests and learns term and leader from the first.
    for (const auto& recording : conductor::test::recordings()) {
        if (recording.origin != "hand") continue;
        if (recording.name == "snapshot-short-read") continue;  // conductord closes instead
        compare(cluster, "x", recording);
        ++seen;
    }
    CHECK(seen == 25);
}

TEST_CASE("a follower votes, appends and refuses as hashicorp/raft did in a recorded session",
          "[raft_node][wire][C-24][C-25][C-26][C-27][C-28][C-30][C-31][C-32][C-38][C-39][C-41][C-42][C-43]") {
    constexpr auto lease = 300ms;
    Cluster cluster{
        {.election_timeout = 60s, .lease = lease}};  // no election timeout expires, even on a slow machine
    cluster.start("seq-1");
    REQUIRE(cluster.until([&] { return cluster.at("seq-1").ready; }));
    const auto as_recorded = [&](const std::vector<std::string>& names) {
        for (const auto& name : names) compare(cluster, "seq-1", conductor::test::recording(name));
    };

    as_recorded({"vote-empty-node-granted", "prevote-empty-node-granted"});
    deliver(cluster, "seq-1", first_entries());
    as_recorded({"append-duplicates", "append-gap", "append-conflict-replaced", "append-older-term",
                 "vote-refused-known-leader", "vote-refused-unknown-id", "vote-refused-old-term",
                 "prevote-granted-to-leader", "vote-transfer-log-too-short", "vote-transfer-log-older-term",
                 "vote-transfer-granted", "vote-repeat-same-candidate", "vote-repeat-worse-log"});
    // The member has just voted in a transfer. It refuses a third candidate until the old leader's lease ends.
    cluster.run_for(lease);
    as_recorded({"vote-nonvoter-candidate", "prevote-equal-term", "prevote-lower-term", "version-append-0",
                 "version-append-2", "version-append-4", "version-append-5", "version-heartbeat-9",
                 "version-vote-9", "version-prevote-9", "snapshot-unsupported-version",
                 "snapshot-version-header-9"});
    consensus::AppendRequest heartbeat;
    heartbeat.term = Term{8};
    heartbeat.heartbeat = true;
    deliver(cluster, "seq-1", heartbeat);
    as_recorded({"timeout-now-from-transport"});
}
