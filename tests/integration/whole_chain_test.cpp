// Several failures in a row. At the end, every block of the chain is compared in all engines and all logs.
#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "core/conductor/payload/transcode.hpp"
#include "tests/integration/sequencing.hpp"
#include "tests/integration/three_hosts.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

/// The blocks of a node from 1 to its head. Each must be a child of the previous one.
BlocksByHash chain_of(const SimnodeProcess& node) {
    BlocksByHash chain;
    BlockHash parent;
    const auto head = node.head_number();
    for (std::uint64_t number = 1; number <= head; ++number) {
        INFO("block " << number);
        const auto block =
            payload::envelope_from_json(node.sim("sim_payload", "[" + std::to_string(number) + "]"));
        REQUIRE(block.has_value());
        REQUIRE((number == 1 || block->parent == parent));
        parent = block->hash;
        chain.emplace(block->hash, block->ssz);
    }
    return chain;
}

/// The hashes of the blocks that this node has published since its start.
std::set<std::string> published_by(const SimnodeProcess& node) {
    const std::string key{R"("hash":")"};
    std::set<std::string> hashes;
    const auto list = node.sim("sim_produced", "[0]");
    for (auto at = list.find(key); at != std::string::npos; at = list.find(key, at + 1))
        hashes.insert(list.substr(at + key.size(), 66));
    return hashes;
}

/// Three hosts, and the blocks that their nodes have published.
class WatchedCluster {
public:
    WatchedCluster() : sites{setup()} {}

    SimnodeProcess& node(std::size_t which) { return sites.at(which).node; }
    void order(std::size_t which, const std::string& method, const std::string& params = "[]") {
        REQUIRE_THAT(sites.call(which, method, params), Catch::Contains(R"("result":null)"));
    }
    /// Call it before a node is killed or restarted, because the node forgets what it has published.
    void collect() {
        for (std::size_t i = 0; i < sites.size(); ++i)
            if (node(i).process().running()) published.merge(published_by(node(i)));
    }
    /// Waits until the leader's node has published five more blocks and the others follow it. Returns the
    /// leader.
    std::size_t settle() {
        std::uint64_t head = 0;
        for (std::size_t i = 0; i < sites.size(); ++i) head = std::max(head, node(i).head_number());
        std::size_t leader = 0;
        const auto settled = [&] {
            leader = sites.leader_index();
            for (std::size_t i = 0; i < sites.size(); ++i) {
                if (!sites.at(i).runs) continue;
                if (node(i).flag("active") != (i == leader) || node(i).head_number() < head + 5) return false;
            }
            return true;
        };
        REQUIRE(eventually(time_limit, settled));
        return leader;
    }

    Sites sites;
    std::set<std::string> published;

private:
    static SitesSetup setup() {
        auto setup = networked_hosts("whole-chain");
        // A node that has lost power must sync faster than the chain grows, under TSan too.
        setup.node_flags = {"--block-time-ms=200", "--payload-bytes=1000"};
        return setup;
    }
};

/// The blocks that a node has published under an override, without a commit.
struct Uncommitted {
    std::set<std::string> hashes;
    std::string newest;
};

/// Both followers' hosts lose power. The survivor sequences under an override until they are back.
Uncommitted survive_disaster(WatchedCluster& cluster) {
    auto& sites = cluster.sites;
    const auto last = cluster.settle();
    auto& node = cluster.node(last);
    const auto lost = Sites::others(last);
    cluster.collect();
    for (const auto i : lost) sites.kill_with_node(i);
    REQUIRE(eventually(time_limit, [&] { return !sites.leads(last) && !node.flag("active"); }));
    const auto committed = published_by(node);

    cluster.order(last, "conductor_pause");
    cluster.order(last, "conductor_overrideLeader", "[true]");
    (void)node.cl("admin_overrideLeader");
    REQUIRE(result_of(node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]")) == "null");
    const auto produces = [&](std::uint64_t more) {
        const auto from = node.head_number();
        return eventually(time_limit, [&] { return node.head_number() >= from + more; });
    };
    REQUIRE(produces(10));

    for (const auto i : lost) REQUIRE(sites.start_node(i));
    for (const auto i : lost) REQUIRE(sites.start(i));
    // An overridden member names itself, so another one is asked.
    REQUIRE(eventually(time_limit, [&] {
        return sites.call(lost[0], "conductor_leaderWithID").find(R"("id":"seq-)") != std::string::npos;
    }));
    REQUIRE(produces(10));
    for (const auto i : lost) REQUIRE_FALSE(cluster.node(i).flag("active"));

    (void)node.cl("admin_stopSequencer");
    Uncommitted uncommitted{published_by(node), node.head_hash()};
    std::erase_if(uncommitted.hashes, [&](const auto& hash) { return committed.contains(hash); });
    cluster.collect();
    (void)node.sim("sim_restart", "[0]");
    cluster.order(last, "conductor_overrideLeader", "[false]");
    cluster.order(last, "conductor_resume");
    return uncommitted;
}

}  // namespace

TEST_CASE("after an outage of its engine a sole voter's log has exactly the node's chain",
          "[sequencing][chain]") {
    SequencingHost host{"engine-outage",
                        patient_timeouts(with_metrics({{"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", "2"}})),
                        {"--block-time-ms=50", "--payload-bytes=50000"}};
    auto& node = host.node();
    REQUIRE(host.sequence(10));
    (void)node.sim("sim_listener", R"(["el",false])");
    (void)node.sim("sim_stall", "[true]");
    REQUIRE(host.returns("conductor_sequencerHealthy", "false"));
    CHECK(host.logs("waiting for sequencing to become healthy"));
    const std::string failed_checks{R"(healthchecks_count{error="sequencer is not healthy",success="false"})"};
    CHECK(eventually(time_limit, [&] { return host.metric(failed_checks).value_or(0) > 0; }));
    (void)node.sim("sim_listener", R"(["el",true])");
    (void)node.sim("sim_stall", "[false]");
    REQUIRE(host.produces(10));
    CHECK(host.returns("conductor_sequencerHealthy", "true"));

    REQUIRE(host.pause_and_stop());
    const auto chain = chain_of(node);
    CHECK(host.daemon().stop() == 0);
    CHECK(compare_log(host.daemon().store(), {chain, chain}) == "");
    CHECK(node.stop() == 0);
}

TEST_CASE("after a kill, a transfer, a cut and a disaster all engines and logs have every published block",
          "[cluster][chain]") {
    WatchedCluster cluster;
    auto& sites = cluster.sites;
    REQUIRE(sites.form() == "");
    // No block is stored yet and no node is ahead, so the leader starts its node by itself.
    for (std::size_t i = 0; i < sites.size(); ++i) {
        cluster.order(i, "conductor_resume");
        sites.at(i).daemon.set("OP_CONDUCTOR_PAUSED", "false");
    }

    const auto killed = cluster.settle();
    sites.kill(killed);
    cluster.settle();
    REQUIRE(sites.start(killed));

    cluster.order(cluster.settle(), "conductor_transferLeader");

    const auto isolated = cluster.settle();
    sites.network().cut_off(sites.at(isolated).id);
    sites.at(isolated).runs = false;  // its node cannot follow
    cluster.settle();
    sites.network().heal();
    sites.at(isolated).runs = true;

    const auto uncommitted = survive_disaster(cluster);
    auto& active = cluster.node(cluster.settle());
    for (std::size_t i = 0; i < sites.size(); ++i) cluster.order(i, "conductor_pause");
    REQUIRE(result_of(active.cl("admin_stopSequencer")) != "");
    REQUIRE(eventually(time_limit, [&] {
        return cluster.node(0).head_hash() == cluster.node(1).head_hash() &&
               cluster.node(1).head_hash() == cluster.node(2).head_hash();
    }));
    cluster.collect();

    CommitAccount account{chain_of(active), {}};
    auto missing = cluster.published;
    for (const auto& [hash, ssz] : account.sent) {
        const auto text = to_hex(hash);
        missing.erase(text);
        // Raft continues from the newest block of the override, so the logs have that one.
        if (!uncommitted.hashes.contains(text) || text == uncommitted.newest)
            account.acknowledged.emplace(hash, ssz);
    }
    CHECK(cluster.published.size() > 40);
    CHECK(missing == std::set<std::string>{});
    REQUIRE(sites.all_reach(active.head_number()));
    for (std::size_t i = 0; i < sites.size(); ++i) {
        INFO(sites.at(i).id);
        CHECK((chain_of(cluster.node(i)) == account.sent));
        CHECK(sites.stop(i) == 0);
        CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
    }
}
