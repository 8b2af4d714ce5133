// The operator's cluster commands and their error texts, on a real Raft node.
#include "core/daemon/cluster/cluster_admin.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/raft/transport/dial_errors.hpp"
#include "core/runtime/logging.hpp"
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
            cluster_admin.transfer(ServerId{id}, address, std::move(done));
        });
    }
    std::string transfer_to_any() {
        return outcome(
            [&](control::OperatorDone done) { cluster_admin.transfer(std::nullopt, {}, std::move(done)); });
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
    peer_status::View view;
    std::vector<BlockHash> fetched;
    /// The sequencer node's newest payload. While this is empty, the node does not respond.
    std::optional<Result<payload::Envelope, ErrorText>> newest;
    ClusterAdmin cluster_admin{node.core,
                               ServerId{"a"},
                               5s,
                               {[this] { return view; },
                                [this](BlockHash hash, const ClusterAdmin::PayloadDone& done) {
                                    fetched.push_back(hash);
                                    if (newest) done(*newest);
                                }}};
};

peer_status::PeerEntry member(const std::string& id, peer_status::Protocol protocol) {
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
        // Go dials these: this host, and port 0.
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
    AdminFixture cluster_admin;
    cluster_admin.lead();
    const Listener listener{cluster_admin.node.core};
    REQUIRE(cluster_admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    CHECK(cluster_admin.members() == 2);
    const auto version = cluster_admin.node.raft_node->membership().version.value();
    CHECK(cluster_admin.change(MemberChange::remove, "b", {}, version + 7) ==
          "configuration changed since " + std::to_string(version + 7) + " (latest is " +
              std::to_string(version) + ")");
    CHECK(cluster_admin.change(MemberChange::remove, "b", {}, version).empty());
    CHECK(cluster_admin.members() == 1);
    CHECK(cluster_admin.change(MemberChange::remove, "nobody").empty());
    CHECK(cluster_admin.change(MemberChange::demote_voter, "nobody").empty());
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
    AdminFixture cluster_admin;
    cluster_admin.lead();
    const Listener listener{cluster_admin.node.core};
    const auto port = listener.address().substr(listener.address().rfind(':'));
    REQUIRE(cluster_admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    for (const auto change : {MemberChange::add_voter, MemberChange::add_nonvoter})
        CHECK(cluster_admin.change(change, "c", "localhost" + port) ==
              "found duplicate address in configuration: localhost" + port + " leads to b at " +
                  listener.address());
    CHECK(cluster_admin.members() == 2);
    // The same member may be called otherwise.
    CHECK(cluster_admin.change(MemberChange::add_nonvoter, "b", "localhost" + port).empty());
    CHECK(cluster_admin.members() == 2);
}

TEST_CASE("a configuration without a voter or with an empty id is refused in Go's words", "[daemon][admin]") {
    AdminFixture cluster_admin;
    cluster_admin.lead();
    CHECK(cluster_admin.change(MemberChange::remove, "a")
              .starts_with("need at least one voter in configuration: "));
    const Listener listener{cluster_admin.node.core};
    CHECK(cluster_admin.change(MemberChange::add_nonvoter, "", listener.address())
              .starts_with("empty ID in configuration: {[{Voter a 10.0.0.1:50050} {Nonvoter  127.0.0.1:"));
}

TEST_CASE("a sole voter cannot transfer leadership", "[daemon][admin]") {
    AdminFixture cluster_admin;
    CHECK(cluster_admin.transfer("a") == "cannot transfer leadership to itself");
    CHECK(cluster_admin.transfer("b") == "node is not the leader");
    CHECK(cluster_admin.transfer("") == "node is not the leader");
    CHECK(cluster_admin.transfer_to_any() == "node is not the leader");
    cluster_admin.lead();
    CHECK(cluster_admin.transfer("a") == "cannot transfer leadership to itself");
    CHECK(cluster_admin.transfer_to_any() == "cannot find peer");
    CHECK(cluster_admin.transfer("") ==
          "cannot find replication state for \"\"");  // an empty variable of a script
    CHECK(cluster_admin.transfer("nobody", "127.0.0.1:1") == "cannot find replication state for nobody");
}

TEST_CASE("a second transfer is rejected, also after TimeoutNow was sent", "[daemon][admin]") {
    const logging::Capture quiet;
    MemoryDisk disk;
    raft_node::test::ScriptedCluster group{disk};
    ClusterAdmin cluster_admin{group.core, ServerId{"a"}, 5s};
    group.lead();
    cluster_admin.open(*group.raft_node);
    cluster_admin.transfer(ServerId{"b"}, {}, [](const std::string&) {});
    REQUIRE(group.until([&] { return group.handed_over(); }));

    std::optional<std::string> second;
    cluster_admin.transfer(std::nullopt, {}, [&](std::string error) { second = std::move(error); });
    REQUIRE(group.until([&] { return second.has_value(); }));
    CHECK(second == "leadership transfer in progress");

    bool stopped = false;
    boost::asio::co_spawn(group.core, cluster_admin.stop(), [&](const std::exception_ptr&) { stopped = true; });
    CHECK(group.until([&] { return stopped; }));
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
    raft_node::test::ScriptedCluster group{disk, options};
    ClusterAdmin cluster_admin{group.core, ServerId{"a"}, 20s};
    group.lead();
    cluster_admin.open(*group.raft_node);
    const auto last = group.raft_node->raft().last();
    std::optional<std::string> reply;
    cluster_admin.transfer(ServerId{"b"}, {}, [&](std::string error) { reply = std::move(error); });
    REQUIRE(group.until([&] { return group.handed_over(); }));
    CHECK_FALSE(reply.has_value());

    if (winner != "a") {
        group.lagging = {ServerId{"b"}, ServerId{"c"}};
        if (late) REQUIRE(group.until([&] { return group.raft_node->raft().last() > last; }));
        consensus::Entry noop;
        noop.position = {last.term.next(), last.index.next()};
        noop.type = consensus::EntryType::noop;
        const consensus::AppendRequest append{noop.position.term, false, last, noop.position.index, 1, {noop},
                                              noop.position.index};
        group.raft_node->receive(
            {consensus::Exchange{1'000'001}, {ServerId{winner}, winner + ":50050"}, append, {}});
    }
    REQUIRE(group.until([&] { return reply.has_value(); }));
    CHECK(*reply == expected);
    CHECK(log.contains("leader_id=b addr=b:50050 event=handed_over") == expected.empty());
    bool stopped = false;
    boost::asio::co_spawn(group.core, cluster_admin.stop(), [&](const std::exception_ptr&) { stopped = true; });
    CHECK(group.until([&] { return stopped; }));
}

TEST_CASE("a transfer to a member that does not catch up fails without further waiting", "[daemon][admin]") {
    const logging::Capture quiet;
    MemoryDisk disk;
    chain_log::Options options;
    options.raft.heartbeat_timeout = options.raft.election_timeout = 200ms;
    raft_node::test::ScriptedCluster group{disk, options};
    ClusterAdmin cluster_admin{group.core, ServerId{"a"}, 30s};
    group.lead();
    cluster_admin.open(*group.raft_node);
    group.lagging.insert(ServerId{"b"});
    REQUIRE(group.committed(raft_node::test::block(7)) == "ok");
    std::optional<std::string> reply;
    cluster_admin.transfer(ServerId{"b"}, {}, [&](std::string error) { reply = std::move(error); });
    CHECK(group.until([&] { return reply.has_value(); }));
    CHECK(reply == "leadership transfer timeout: the leader is a");
    CHECK_FALSE(group.handed_over());
    bool stopped = false;
    boost::asio::co_spawn(group.core, cluster_admin.stop(), [&](const std::exception_ptr&) { stopped = true; });
    CHECK(group.until([&] { return stopped; }));
}

TEST_CASE("a reset sets the head to the node's newest block, only if all members are conductord",
          "[daemon][admin]") {
    AdminFixture cluster_admin;
    const auto wanted = raft_node::test::block(7);
    cluster_admin.newest = wanted;
    CHECK(cluster_admin.reset(wanted.hash) == "node is not the leader");
    cluster_admin.lead();
    REQUIRE(cluster_admin.node.committed(raft_node::test::block(10)) == "ok");
    CHECK(cluster_admin.node.committed(wanted) == "ok");
    CHECK(cluster_admin.node.head() == 10);  // as any lower number

    CHECK(cluster_admin.reset(wanted.hash).empty());
    CHECK(cluster_admin.fetched == std::vector<BlockHash>{wanted.hash});
    CHECK(cluster_admin.node.head() == 7);
    CHECK(cluster_admin.node.committed(raft_node::test::block(8)) == "ok");
    CHECK(cluster_admin.node.head() == 8);

    const Listener listener{cluster_admin.node.core};
    REQUIRE(cluster_admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    const std::string refusal{"cannot reset: not every member is known to be conductord: b"};
    CHECK(cluster_admin.reset(wanted.hash) == refusal);
    cluster_admin.view.rows = {member("b", peer_status::Protocol::go)};
    CHECK(cluster_admin.reset(wanted.hash) == refusal);
    cluster_admin.view.rows = {member("b", peer_status::Protocol::conductord)};
    cluster_admin.view.rows[0].known = false;
    CHECK(cluster_admin.reset(wanted.hash) == refusal);
    CHECK(cluster_admin.fetched.size() == 1);  // nothing was asked of the node
    CHECK(cluster_admin.node.head() == 8);
}

TEST_CASE("a reset without the payload changes nothing, and only one runs at a time", "[daemon][admin]") {
    AdminFixture cluster_admin;
    cluster_admin.lead();
    REQUIRE(cluster_admin.node.committed(raft_node::test::block(10)) == "ok");
    cluster_admin.newest = ErrorText{"context deadline exceeded"};
    CHECK(cluster_admin.reset(raft_node::test::block(7).hash) == "cannot reset: context deadline exceeded");
    cluster_admin.newest.reset();
    cluster_admin.cluster_admin.reset_head(raft_node::test::block(7).hash,
                                           [](const std::string&) { FAIL("the node is silent"); });
    CHECK(cluster_admin.reset(raft_node::test::block(7).hash) == "cannot reset: another reset is under way");
    CHECK(cluster_admin.node.head() == 10);
}

TEST_CASE("a transfer with a wrong address for the target is rejected", "[daemon][admin]") {
    AdminFixture cluster_admin;
    cluster_admin.lead();
    const Listener listener{cluster_admin.node.core};
    REQUIRE(cluster_admin.change(MemberChange::add_nonvoter, "b", listener.address()).empty());
    CHECK(cluster_admin.transfer("b", "127.0.0.1:1") ==
          "failed to make TimeoutNow RPC to b: 127.0.0.1:1 is not its address, " + listener.address() + " is");
    CHECK(cluster_admin.transfer("b", listener.address()) == "node is not a voter");
    const auto port = listener.address().substr(listener.address().rfind(':'));
    CHECK(cluster_admin.transfer("b", "localhost" + port) == "node is not a voter");  // the same place
    CHECK(cluster_admin.node.raft_node->holds_lease());
}

TEST_CASE("stop does not wait for a hanging membership change", "[daemon][admin]") {
    bool answered = false;
    {
        AdminFixture cluster_admin;
        cluster_admin.lead();
        cluster_admin.disk.hang();
        cluster_admin.cluster_admin.change({MemberChange::remove, ServerId{"x"}, {}, {}},
                                           [&](const std::string&) { answered = true; });
        REQUIRE(cluster_admin.node.until([&] { return cluster_admin.disk.hangs(); }));
    }
    CHECK_FALSE(answered);
}
