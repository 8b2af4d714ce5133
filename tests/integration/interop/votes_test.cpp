// conductord with hashicorp/raft: a vote survives a kill, and a paused member declines a transfer.
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "core/raft/wire/protocol.hpp"
#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// Sends one request on a new connection. Returns nothing if the member closes it without a response.
std::optional<wire::Reply> ask_once(const Member& member, wire::Rpc rpc, const wire::Pieces& request) {
    sockaddr_in there{};
    there.sin_family = AF_INET;
    const auto address = member.address();
    there.sin_port = htons(static_cast<std::uint16_t>(std::stoul(address.substr(address.rfind(':') + 1))));
    there.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const timeval time_limit{10, 0};
    ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &time_limit, sizeof time_limit);
    std::optional<wire::Reply> reply;
    if (::connect(socket, reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0) {
        for (const auto& piece : request) (void)::send(socket, piece.data(), piece.size(), MSG_NOSIGNAL);
        std::vector<std::uint8_t> answer;
        wire::ReplyDecoder decoder;
        std::uint8_t bytes[512];
        for (ssize_t got = 0; !reply && (got = ::recv(socket, bytes, sizeof bytes, 0)) > 0;) {
            answer.insert(answer.end(), bytes, bytes + got);
            const auto framed = decoder.advance(rpc, Bytes::adopt(answer));
            if (framed && *framed) reply = (*framed)->message;
        }
    }
    ::close(socket);
    return reply;
}

/// Requests a vote as after TimeoutNow, and returns whether it was granted. conductord closes the connection
/// until its log is open.
bool votes_for(const Member& voter, const ServerAddress& candidate, std::uint64_t term) {
    consensus::VoteRequest ask;
    ask.term = Term{term};
    ask.last = {Term{term - 1}, LogIndex{1'000'000}};
    ask.transfer = true;
    const auto request = wire::encode(wire::request_of({ServerId{candidate.id}, candidate.address}, ask));
    std::optional<wire::Reply> reply;
    REQUIRE(eventually(time_limit, [&] {
        reply = ask_once(voter, wire::Rpc::request_vote, request);
        return reply.has_value();
    }));
    return std::get<wire::RequestVoteReply>(reply->body).granted;
}

}  // namespace

TEST_CASE("the vote of a conductord outlives SIGKILL right after it was given",
          "[integration][interop][C-28][C-29]") {
    NEEDS_GO();
    MixedCluster cluster{{Kind::go, Kind::conductord, Kind::go}};
    REQUIRE(cluster.form() == "");
    REQUIRE(cluster.commit_many(3) == "");
    for (const std::size_t i : {0U, 2U}) cluster.at(i).signal(SIGSTOP);
    auto& voter = cluster.at(1);
    for (std::uint64_t term = 100; term < 105; ++term) {
        REQUIRE(votes_for(voter, cluster.at(0).server_address(), term));
        voter.kill();
        REQUIRE(voter.start());
        CHECK_FALSE(votes_for(voter, cluster.at(2).server_address(), term));
        CHECK(votes_for(voter, cluster.at(0).server_address(), term));
        CHECK_FALSE(votes_for(voter, cluster.at(0).server_address(), term - 1));
    }
    for (const std::size_t i : {0U, 2U}) cluster.at(i).signal(SIGCONT);
    CHECK(cluster.commit_many(3) == "");
    CHECK(cluster.compare() == "");
}

TEST_CASE("a paused conductord declines Go's transfer once, and Go stays leader",
          "[integration][interop][transfer][C-88]") {
    NEEDS_GO();
    run_steady(default_stall, [&](Steady& steady) {
        const TempDir work{"interop-paused"};
        SimnodeProcess node{{conductord_program().parent_path() / "simnode",
                             work.path(),
                             "node",
                             {"--block-time-ms=100", "--genesis-seed=7",
                              "--genesis-time=" + std::to_string(std::time(nullptr) - 10)}}};
        node.start();
        REQUIRE(node.serves());
        (void)node.sim("sim_peerCount", "[3]");
        GoPeer leader{"go-1", work.path() / "go-1", {true, {}, {}, {}}};
        ConductordPeer unpaused{"cpp-2",
                                work.path() / "cpp-2",
                                {},
                                {{"OP_CONDUCTOR_PAUSED", "false"},
                                 {"OP_CONDUCTOR_NODE_RPC", node.cl_url()},
                                 {"OP_CONDUCTOR_EXECUTION_RPC", node.el_url()}}};
        ConductordPeer paused{"cpp-3", work.path() / "cpp-3", {}};
        REQUIRE(leader.start());
        REQUIRE(unpaused.start());
        paused.daemon().set("OP_CONDUCTOR_PEERS_RPC",
                            "cpp-2=http://127.0.0.1:" + std::to_string(unpaused.daemon().port()));
        REQUIRE(paused.start());
        REQUIRE(eventually(time_limit, [&] { return leader.leads(); }));
        for (const auto* member : {&unpaused, &paused})
            REQUIRE(leader.add_voter(member->server_address()) == "");
        // No block is committed: the node of cpp-2 would lack it, and cpp-2 could not be the successor.
        REQUIRE(eventually(time_limit, [&] {
            const auto table = paused.call("conductor_peers");
            const auto row = table.find("\"id\":\"cpp-2\"");
            if (row == std::string::npos) return false;
            const auto cells = table.substr(row, table.find('}', row) - row);
            return cells.find("\"health\":\"healthy\"") != std::string::npos &&
                   cells.find("\"ready\":true") != std::string::npos;
        }));
        REQUIRE(paused.daemon().process().line_with("event=vote_free", time_limit));  // it started without data

        const auto term = leader.term();
        const auto error = leader.transfer_to(paused.server_address());
        REQUIRE(error == "failed to make TimeoutNow RPC to cpp-3: not eligible for leadership: paused");
        REQUIRE(leader.add_voter(unpaused.server_address()) == "");  // it still commits
        steady.expect(leader.term() == term);
        REQUIRE(leader.transfer_to(paused.server_address()) == "");
        // The member becomes leader, and transfers leadership again because it is paused.
        REQUIRE(
            paused.daemon().process().line_with("transferring leadership to target", time_limit).has_value());
        REQUIRE(
            eventually(time_limit, [&] { return leader.term() > term && leader.leader_id() != paused.id(); }));
    });
}
