// The control loop's calls to the cluster, on a real Raft node that is the sole voter.
#include "core/daemon/cluster/cluster_port.hpp"

#include "tests/unit/daemon/port_doubles.hpp"
#include "tests/unit/raft/node/one_node.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::daemon::test::CallResult;
using conductor::raft_node::test::block;
using conductor::raft_node::test::MemoryDisk;
using conductor::raft_node::test::Node;
using control::FailureKind;
using namespace std::chrono_literals;

namespace {

class SoleVoter {
public:
    SoleVoter() { port.open(*node.raft_node); }
    CallResult ask(control::Task task) {
        CallResult outcome;
        port.make({control::Call{++calls_}, std::move(task), 5s}, outcome.done());
        REQUIRE(node.until([&] { return outcome.arrived(); }));
        return outcome;
    }

private:
    std::uint64_t calls_{0};
    MemoryDisk disk_;

public:
    Node node{disk_};
    FetchedPayload fetched_payload;
    ClusterPort port{ServerId{"a"}, fetched_payload};
};

/// A ClusterPort with a real transfer strategy. The cluster has four voters, and only `a` runs.
class RankingFixture {
public:
    RankingFixture(const std::string& library, const std::string& id)
        : instance_{world_.make(library, id, {})} {
        REQUIRE(world_.open(*instance_));
        REQUIRE(node_.until([&] { return node_.ready; }));
        consensus::Configuration four;
        for (const auto* name : {"a", "b", "c", "d"})
            four.servers.push_back({ServerId{name},
                                    "10.0.0." + std::to_string(four.servers.size() + 1) + ":50050",
                                    consensus::Suffrage::voter});
        node_.raft_node->bootstrap(four, [](auto) {});
        REQUIRE(node_.until([&] { return node_.raft_node->membership().servers.size() == 4; }));
        port_.open(*node_.raft_node);
        port_.set_strategy(strategy_, [this] { return view; });
    }
    ~RankingFixture() { world_.close(*instance_); }
    RankingFixture(const RankingFixture&) = delete;
    RankingFixture& operator=(const RankingFixture&) = delete;

    control::Ranked ranked(std::vector<control::FailedTarget> failed = {}) {
        const CallResult outcome;
        port_.make({control::Call{1}, control::RankTargets{control::Cause::unhealthy, std::move(failed)}, 5s},
                   outcome.done());
        REQUIRE(world_.core.run_until([&] { return outcome.arrived(); }));
        return outcome.as<control::Ranked>();
    }

    peer_status::View view;

private:
    plugin::test::PluginHostFixture world_;
    std::unique_ptr<plugin::Instance> instance_;
    plugin::LeaderTransfer strategy_{*instance_};
    MemoryDisk disk_;
    Node node_{disk_};
    FetchedPayload fetched_payload_;
    ClusterPort port_{ServerId{"a"}, fetched_payload_};
};

peer_status::PeerEntry peer_reporting(const std::string& id, peer_status::Health health) {
    peer_status::PeerEntry row;
    row.member = {ServerId{id}, true, peer_status::Reach::configured};
    row.known = row.asked = true;
    row.age = 100ms;
    row.status.health = health;
    row.status.paused = peer_status::Tristate::no;
    row.status.ready = peer_status::Tristate::yes;
    return row;
}

peer_status::Head head_of(const payload::Envelope& envelope) {
    return {envelope.number, envelope.hash};
}

}  // namespace

TEST_CASE("the node is not the leader before its log is open", "[daemon][cluster]") {
    FetchedPayload fetched_payload;
    ClusterPort port{ServerId{"a"}, fetched_payload};
    const CallResult outcome;
    port.make({control::Call{1}, control::ConfirmLeadership{}, 5s}, outcome.done());
    CHECK(outcome.as<control::Failed>().kind == FailureKind::not_leader);
}

TEST_CASE("a leader's confirmation carries term, head and the oldest stored block", "[daemon][cluster]") {
    SoleVoter cluster;
    cluster.node.bootstrap();
    const auto empty = cluster.ask(control::ConfirmLeadership{}).as<control::Confirmed>();
    CHECK(empty.term == Term{2});
    CHECK_FALSE(empty.head.has_value());
    REQUIRE(cluster.node.committed(block(5)) == "ok");
    const auto full = cluster.ask(control::ConfirmLeadership{}).as<control::Confirmed>();
    CHECK(full.head == head_of(block(5)));
    CHECK(full.postable_from == BlockNumber{5});
}

TEST_CASE("a follower cannot confirm", "[daemon][cluster]") {
    SoleVoter cluster;
    REQUIRE(cluster.node.until([&] { return cluster.node.ready; }));
    CHECK(cluster.ask(control::ConfirmLeadership{}).as<control::Failed>().kind == FailureKind::not_leader);
}

TEST_CASE("a fetched payload is committed once, as an ordinary entry", "[daemon][cluster]") {
    SoleVoter cluster;
    cluster.node.bootstrap();
    const auto payload = block(9);
    cluster.fetched_payload.put(payload);
    (void)cluster.ask(control::CommitPayload{head_of(payload)}).as<control::Done>();
    CHECK(cluster.node.head() == 9);
    const auto again = cluster.ask(control::CommitPayload{head_of(payload)}).as<control::Failed>();
    CHECK(again.text == "the payload that was fetched is gone");
}

TEST_CASE("without a strategy no target is ranked, and consensus finds no peer", "[daemon][cluster][S-24]") {
    SoleVoter cluster;
    cluster.node.bootstrap();
    CHECK(
        cluster.ask(control::RankTargets{control::Cause::unhealthy, {}}).as<control::Ranked>().targets.empty());
    CHECK(cluster.ask(control::TransferLeadership{}).as<control::Failed>().text == "cannot find peer");
}

TEST_CASE("the strategy gets the peer table, and its order of targets is kept", "[daemon][cluster]") {
    RankingFixture cluster{"transfer-health-aware", "io.conductord.health-aware"};
    cluster.view.rows = {peer_reporting("b", peer_status::Health::unhealthy),
                         peer_reporting("c", peer_status::Health::stalled),
                         peer_reporting("d", peer_status::Health::healthy)};
    CHECK(cluster.ranked().targets == std::vector{ServerId{"d"}, ServerId{"c"}});
    CHECK(cluster.ranked({{ServerId{"d"}, 5s}}).targets == std::vector{ServerId{"c"}, ServerId{"d"}});
    cluster.view.rows.clear();
    CHECK(cluster.ranked().targets.empty());
}

TEST_CASE("the round-robin strategy supplies the fields of op-conductor's log lines", "[daemon][cluster]") {
    RankingFixture cluster{"transfer-round-robin", "io.conductord.round-robin"};
    const auto ranked = cluster.ranked();
    CHECK(ranked.targets == std::vector{ServerId{"b"}, ServerId{"c"}, ServerId{"d"}});
    REQUIRE(ranked.round_robin.has_value());
    CHECK(ranked.round_robin->voters == 4);
    CHECK(ranked.round_robin->addresses.back() == "10.0.0.4:50050");
}

TEST_CASE("eligibility that is set before the log is open reaches consensus", "[daemon][cluster]") {
    MemoryDisk disk;
    {
        Node first{disk};
        first.bootstrap();
    }
    Node node{disk};
    FetchedPayload fetched_payload;
    ClusterPort port{ServerId{"a"}, fetched_payload};
    port.set_eligibility({false, false, "paused"});
    port.open(*node.raft_node);
    // A sole voter leads even if it is not eligible.
    CHECK(node.until([&] { return node.raft_node->holds_lease(); }));
}
