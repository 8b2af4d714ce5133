// The operator's cluster commands and their error texts, on a real Raft node.
#include "core/daemon/cluster/cluster_admin.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/daemon/cluster/raft_node_port.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/transport/dial_errors.hpp"
#include "tests/unit/raft/node/one_node.hpp"
#include "tests/unit/raft/node/scripted_cluster.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::raft_node::test::MemoryDisk;
using conductor::raft_node::test::Node;
using control::MemberChange;
using namespace std::chrono_literals;

namespace {

/// A port that accepts connections.
class Listener {
public:
    explicit Listener(boost::asio::io_context& core)
        : acceptor_{core, {boost::asio::ip::address_v4::loopback(), 0}} {}
    [[nodiscard]] std::string address() const {
        return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port());
    }

private:
    boost::asio::ip::tcp::acceptor acceptor_;
};

/// The part of a member that ClusterAdmin calls.
struct MemberPart {
    MemberPart(boost::asio::io_context& core, chain_log::ChainLog& log, Duration limit)
        : clock{core}, raft{ServerId{"a"}, log, calls}, moves{ServerId{"a"}, limit, dependencies()} {
        raft.open(log, nullptr);
    }
    member::OperatorMoves::Dependencies dependencies() {
        return {clock,
                raft,
                [this] { return view; },
                [](const auto& then) { then(); },
                [](const auto& chosen) { chosen({}, {}); },
                [](const auto&...) {},
                [this](BlockHash hash, const auto& done) {
                    fetched.push_back(hash);
                    if (newest) done(*newest);
                },
                [] { return false; },
                [this](const control::Line& line) { last_event = line.event; }};
    }
    peer_status::View view;
    std::vector<BlockHash> fetched;
    /// The sequencer node's newest payload. While this is empty, the node does not respond.
    std::optional<Result<payload::Envelope, ErrorText>> newest;
    std::string last_event;
    AsioLoop clock;
    FetchedPayload payload;
    ClusterPort calls{ServerId{"a"}, payload};
    RaftNodePort raft;
    member::OperatorMoves moves;
};

class AdminFixture {
public:
    ~AdminFixture() {
        bool stopped = false;
        boost::asio::co_spawn(node.core, cluster_admin.stop(),
                              [&](const std::exception_ptr&) { stopped = true; });
        CHECK(node.until([&] { return stopped; }));
        disk.resume();
    }
    std::string change(MemberChange change, const std::string& id, const std::string& address = {},
                       std::uint64_t version = 0) {
        return outcome([&](control::OperatorDone done) {
            cluster_admin.change({change, ServerId{id}, address, LogIndex{version}}, std::move(done));
        });
    }
    std::string transfer(const std::string& id, const std::string& address = {}) {
        return outcome([&](control::OperatorDone done) {
            cluster_admin.transfer(ServerId{id}, address, {}, std::move(done));
        });
    }
    std::string transfer_to_any() {
        return outcome(
            [&](control::OperatorDone done) { cluster_admin.transfer(std::nullopt, {}, {}, std::move(done)); });
    }
    std::string reset(const BlockHash& hash) {
        return outcome([&](control::OperatorDone done) { cluster_admin.reset_head(hash, std::move(done)); });
    }
    void lead() {
        node.bootstrap();
        cluster_admin.open(*node.raft_node);
    }
    [[nodiscard]] std::size_t members() const { return node.raft_node->membership().servers.size(); }

private:
    std::string outcome(const std::function<void(control::OperatorDone)>& ask) {
        std::optional<std::string> error;
        ask([&](std::string text) { error = std::move(text); });
        REQUIRE(node.until([&] { return error.has_value(); }, 20s));
        return *error;
    }
    logging::Capture quiet_;

public:
    MemoryDisk disk;
    Node node{disk};
    MemberPart part{node.core, *node.raft_node, 5s};
    ClusterAdmin cluster_admin{node.core, ServerId{"a"}, part.moves, [this] { return part.view; }};
};

peer_status::PeerEntry peer_row(const std::string& id, peer_status::Protocol protocol) {
    peer_status::PeerEntry row;
    row.member.id = ServerId{id};
    row.known = true;
    row.status.protocol = protocol;
    return row;
}

}  // namespace

TEST_CASE("a new member must accept a connection, even if a follower gets the call", "[daemon][admin]") {
    AdminFixture follower;
    for (const auto change : {MemberChange::add_voter, MemberChange::add_nonvoter}) {
        CHECK(follower.change(change, "x", "127.0.0.1:1") ==
              "dial tcp 127.0.0.1:1: connect: connection refused");
        CHECK(follower.change(change, "x", "127.0.0.1") ==
              "dial tcp: address 127.0.0.1: missing port in address");
        CHECK(follower.change(change, "x", "") == "dial tcp: missing address");
        CHECK(follower.change(change, "x", "127.0.0.1:99999") == "dial tcp: address 99999: invalid port");
        CHECK(follower.change(change, "x", "::::") == "dial tcp: address ::::: too many colons in address");
    }
    const Listener listener{follower.node.core};
    CHECK(follower.change(MemberChange::add_nonvoter, "x", listener.address()) == "node is not the leader");
    CHECK(follower.change(MemberChange::remove, "x") == "node is not the leader");
    CHECK(follower.change(MemberChange::demote_voter, "x") == "node is not the leader");
}

TEST_CASE("an invalid address is rejected with Go's error text", "[daemon][admin]") {
    const auto [address, fault] = GENERATE(table<std::string, std::string>({
        {"", "missing address"},
        {"host", "address host: missing port in address"},
        {"[::1]", "address [::1]: missing port in address"},
        {"[::1]x", "address [::1]x: missing port in address"},
        {"[::1]x:1", "address [::1]x:1: missing port in address"},
        {"[::1:1", "address [::1:1: missing ']' in address"},
        {"[::1]:1:2", "address [::1]:1:2: too many colons in address"},
        {"::1:1", "address ::1:1: too many colons in address"},
        {"http://host:1", "address http://host:1: too many colons in address"},
        {"a[b:1", "address a[b:1: unexpected '[' in address"},
        {"a]b:1", "address a]b:1: unexpected ']' in address"},
        {"[a[b]:1", "address [a[b]:1: unexpected '[' in address"},
        {"[::1]:1]", "address [::1]:1]: unexpected ']' in address"},
        {"host:65536", "address 65536: invalid port"},
        {"host:-1", "address -1: invalid port"},
        {"host:nosuchservice", "lookup tcp/nosuchservice: unknown port"},
        {"host:1x", "lookup tcp/1x: unknown port"},
        // Go accepts these, and dials the local host or port 0.
        {":1", "address :1: missing host in address"},
        {"[]:1", "address []:1: missing host in address"},
        {"host:", "address host:: no port to connect to"},
        {"host:0", "address host:0: no port to connect to"},
        {"host:1", ""},
        {"[::1]:65535", ""},
    }));
    CAPTURE(address);
    CHECK(transport::fault_of(address) == fault);
}

TEST_CASE("membership changes check the version that the caller gives", "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    const Listener listener{admin.node.core};
    REQUIRE(admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    CHECK(admin.members() == 2);
    const auto version = admin.node.raft_node->membership().version.value();
    CHECK(admin.change(MemberChange::remove, "b", {}, version + 7) ==
          "configuration changed since " + std::to_string(version + 7) + " (latest is " +
              std::to_string(version) + ")");
    CHECK(admin.change(MemberChange::remove, "b", {}, version).empty());
    CHECK(admin.members() == 1);
    CHECK(admin.change(MemberChange::remove, "nobody").empty());
    CHECK(admin.change(MemberChange::demote_voter, "nobody").empty());
}

TEST_CASE("the leader waits for the Raft port of a member that is starting", "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    boost::asio::ip::tcp::acceptor port{admin.node.core, boost::asio::ip::tcp::v4()};
    port.bind({boost::asio::ip::address_v4::loopback(), 0});
    boost::asio::steady_timer later{admin.node.core, 200ms};
    later.async_wait([&](const boost::system::error_code& error) {
        if (!error) port.listen();
    });
    CHECK(admin.change(MemberChange::add_nonvoter, "b",
                       "127.0.0.1:" + std::to_string(port.local_endpoint().port())) == "");
}

TEST_CASE("another name for a member's address is rejected as a duplicate", "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    const Listener listener{admin.node.core};
    const auto port = listener.address().substr(listener.address().rfind(':'));
    REQUIRE(admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    for (const auto change : {MemberChange::add_voter, MemberChange::add_nonvoter})
        CHECK(admin.change(change, "c", "localhost" + port) ==
              "found duplicate address in configuration: localhost" + port + " leads to b at " +
                  listener.address());
    CHECK(admin.members() == 2);
    // The member itself may be added again under the other name.
    CHECK(admin.change(MemberChange::add_nonvoter, "b", "localhost" + port).empty());
    CHECK(admin.members() == 2);
}

TEST_CASE("a configuration without a voter or with an empty id is rejected with Go's error text",
          "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    CHECK(admin.change(MemberChange::remove, "a").starts_with("need at least one voter in configuration: "));
    const Listener listener{admin.node.core};
    CHECK(admin.change(MemberChange::add_nonvoter, "", listener.address())
              .starts_with("empty ID in configuration: {[{Voter a 10.0.0.1:50050} {Nonvoter  127.0.0.1:"));
}

TEST_CASE("a sole voter cannot transfer leadership", "[daemon][admin]") {
    AdminFixture admin;
    CHECK(admin.transfer("a") == "cannot transfer leadership to itself");
    CHECK(admin.transfer("b") == "node is not the leader");
    CHECK(admin.transfer("") == "node is not the leader");
    CHECK(admin.transfer_to_any() == "node is not the leader");
    admin.lead();
    CHECK(admin.transfer("a") == "cannot transfer leadership to itself");
    CHECK(admin.transfer_to_any() == "cannot find peer");
    CHECK(admin.transfer("") ==
          "cannot find replication state for \"\"");  // as from an unset variable in a script
    CHECK(admin.transfer("nobody", "127.0.0.1:1") == "cannot find replication state for nobody");
}

TEST_CASE("a second transfer is rejected, also after TimeoutNow was sent", "[daemon][admin]") {
    const logging::Capture quiet;
    MemoryDisk disk;
    raft_node::test::ScriptedCluster cluster{disk};
    MemberPart part{cluster.core, *cluster.raft_node, 5s};
    ClusterAdmin cluster_admin{cluster.core, ServerId{"a"}, part.moves, {}};
    cluster.lead();
    cluster_admin.open(*cluster.raft_node);
    cluster_admin.transfer(ServerId{"b"}, {}, {}, [](const std::string&) {});
    REQUIRE(cluster.until([&] { return cluster.handed_over(); }));

    std::optional<std::string> second;
    cluster_admin.transfer(std::nullopt, {}, {}, [&](std::string error) { second = std::move(error); });
    REQUIRE(cluster.until([&] { return second.has_value(); }));
    CHECK(second == "leadership transfer in progress");

    bool stopped = false;
    boost::asio::co_spawn(cluster.core, cluster_admin.stop(),
                          [&](const std::exception_ptr&) { stopped = true; });
    CHECK(cluster.until([&] { return stopped; }));
}

TEST_CASE("a transfer succeeds only if the named member leads, also after a timeout", "[daemon][admin]") {
    const auto [late, winner, expected] = GENERATE(table<bool, std::string, std::string>({
        {false, "b", ""},
        {false, "c", "leadership transfer failed: the leader is c"},
        {true, "b", ""},
        {true, "c", "leadership transfer timeout: the leader is c"},
        {true, "a", "leadership transfer timeout: the leader is a"},
    }));
    const logging::Capture log;
    MemoryDisk disk;
    chain_log::Options options;
    options.raft.heartbeat_timeout = 200ms;
    options.raft.election_timeout = late ? 200ms : 20s;
    raft_node::test::ScriptedCluster cluster{disk, options};
    MemberPart part{cluster.core, *cluster.raft_node, 20s};
    ClusterAdmin cluster_admin{cluster.core, ServerId{"a"}, part.moves, {}};
    cluster.lead();
    cluster_admin.open(*cluster.raft_node);
    const auto last = cluster.raft_node->raft().last();
    std::optional<std::string> reply;
    cluster_admin.transfer(ServerId{"b"}, {}, {}, [&](std::string error) { reply = std::move(error); });
    REQUIRE(cluster.until([&] { return cluster.handed_over(); }));
    CHECK_FALSE(reply.has_value());

    if (winner != "a") {
        cluster.lagging = {ServerId{"b"}, ServerId{"c"}};
        if (late) REQUIRE(cluster.until([&] { return cluster.raft_node->raft().last() > last; }));
        consensus::Entry noop;
        noop.position = {last.term.next(), last.index.next()};
        noop.type = consensus::EntryType::noop;
        const consensus::AppendRequest append{noop.position.term, false, last, noop.position.index, 1, {noop},
                                              noop.position.index};
        cluster.raft_node->receive(
            {consensus::Exchange{1'000'001}, {ServerId{winner}, winner + ":50050"}, append, {}});
    }
    REQUIRE(cluster.until([&] { return reply.has_value(); }));
    CHECK(*reply == expected);
    CHECK((part.last_event == "handed_over") == expected.empty());
    bool stopped = false;
    boost::asio::co_spawn(cluster.core, cluster_admin.stop(),
                          [&](const std::exception_ptr&) { stopped = true; });
    CHECK(cluster.until([&] { return stopped; }));
}

TEST_CASE("a transfer to a member that does not catch up fails without further waiting", "[daemon][admin]") {
    const logging::Capture quiet;
    MemoryDisk disk;
    chain_log::Options options;
    options.raft.heartbeat_timeout = options.raft.election_timeout = 200ms;
    raft_node::test::ScriptedCluster cluster{disk, options};
    MemberPart part{cluster.core, *cluster.raft_node, 30s};
    ClusterAdmin cluster_admin{cluster.core, ServerId{"a"}, part.moves, {}};
    cluster.lead();
    cluster_admin.open(*cluster.raft_node);
    cluster.lagging.insert(ServerId{"b"});
    REQUIRE(cluster.committed(raft_node::test::block(7)) == "ok");
    std::optional<std::string> reply;
    cluster_admin.transfer(ServerId{"b"}, {}, {}, [&](std::string error) { reply = std::move(error); });
    CHECK(cluster.until([&] { return reply.has_value(); }));
    CHECK(reply == "leadership transfer timeout: the leader is a");
    CHECK_FALSE(cluster.handed_over());
    bool stopped = false;
    boost::asio::co_spawn(cluster.core, cluster_admin.stop(),
                          [&](const std::exception_ptr&) { stopped = true; });
    CHECK(cluster.until([&] { return stopped; }));
}

TEST_CASE("a reset sets the head to the node's newest block, only if all members are conductord",
          "[daemon][admin]") {
    AdminFixture admin;
    const auto wanted = raft_node::test::block(7);
    admin.part.newest = wanted;
    CHECK(admin.reset(wanted.hash) == "node is not the leader");
    admin.lead();
    REQUIRE(admin.node.committed(raft_node::test::block(10)) == "ok");
    CHECK(admin.node.committed(wanted) == "conflicting payload at head");
    CHECK(admin.node.head() == 10);  // a commit never lowers the head

    CHECK(admin.reset(wanted.hash).empty());
    CHECK(admin.part.fetched == std::vector<BlockHash>{wanted.hash});
    CHECK(admin.node.head() == 7);
    CHECK(admin.node.committed(raft_node::test::block(8)) == "ok");
    CHECK(admin.node.head() == 8);

    const Listener listener{admin.node.core};
    REQUIRE(admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    const std::string refusal{"cannot reset: not every member is known to be conductord: b"};
    CHECK(admin.reset(wanted.hash) == refusal);
    admin.part.view.rows = {peer_row("b", peer_status::Protocol::go)};
    CHECK(admin.reset(wanted.hash) == refusal);
    admin.part.view.rows = {peer_row("b", peer_status::Protocol::conductord)};
    admin.part.view.rows[0].known = false;
    CHECK(admin.reset(wanted.hash) == refusal);
    CHECK(admin.part.fetched.size() == 1);  // nothing was asked of the node
    CHECK(admin.node.head() == 8);
}

TEST_CASE("a reset without the payload changes nothing, and only one runs at a time", "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    REQUIRE(admin.node.committed(raft_node::test::block(10)) == "ok");
    admin.part.newest = ErrorText{"context deadline exceeded"};
    CHECK(admin.reset(raft_node::test::block(7).hash) == "cannot reset: context deadline exceeded");
    admin.part.newest.reset();
    admin.cluster_admin.reset_head(raft_node::test::block(7).hash,
                                   [](const std::string&) { FAIL("the node is silent"); });
    CHECK(admin.reset(raft_node::test::block(7).hash) == "cannot reset: another reset is under way");
    CHECK(admin.node.head() == 10);
}

TEST_CASE("a transfer with a wrong address for the target is rejected", "[daemon][admin]") {
    AdminFixture admin;
    admin.lead();
    const Listener listener{admin.node.core};
    REQUIRE(admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    CHECK(admin.transfer("b", "127.0.0.1:1") ==
          "failed to make TimeoutNow RPC to b: 127.0.0.1:1 is not its address, " + listener.address() + " is");
    CHECK(admin.transfer("b", listener.address()) == "node is not a voter");
    const auto port = listener.address().substr(listener.address().rfind(':'));
    CHECK(admin.transfer("b", "localhost" + port) == "node is not a voter");  // the same address
    CHECK(admin.node.raft_node->holds_lease());
}

TEST_CASE("stop does not wait for a hanging membership change", "[daemon][admin]") {
    bool answered = false;
    {
        AdminFixture admin;
        admin.lead();
        admin.disk.hang();
        admin.cluster_admin.change({MemberChange::remove, ServerId{"x"}, {}, {}},
                                   [&](const std::string&) { answered = true; });
        REQUIRE(admin.node.until([&] { return admin.disk.hangs(); }));
    }
    CHECK_FALSE(answered);
}
