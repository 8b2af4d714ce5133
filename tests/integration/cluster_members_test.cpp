// Conflicting members: duplicate ids and addresses, and a member of another cluster.
#include <catch2/catch.hpp>

#include "tests/integration/three_hosts.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// A conductor beside the cluster, with no node.
class ExtraConductor {
public:
    ExtraConductor(Sites& sites, const std::string& id, const std::string& folder, bool bootstrap)
        : daemon_{{conductord_program(),
                   created(sites.work() / folder),
                   id,
                   sites.with_timeouts({{"OP_CONDUCTOR_RAFT_BOOTSTRAP", bootstrap ? "true" : "false"},
                                        {"OP_CONDUCTOR_PAUSED", "true"},
                                        {"OP_CONDUCTOR_METRICS_ENABLED", "true"},
                                        {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
                                        {"OP_CONDUCTOR_METRICS_PORT", "0"}}),
                   {}}} {
        daemon_.start();
        REQUIRE(daemon_.serves());
        address_ = daemon_.raft_address();
        REQUIRE(address_ != "");
    }
    ConductorDaemon& daemon() { return daemon_; }
    [[nodiscard]] const std::string& address() const { return address_; }

private:
    static std::filesystem::path created(const std::filesystem::path& directory) {
        std::filesystem::create_directories(directory);
        return directory;
    }

    ConductorDaemon daemon_;
    std::string address_;
};

double head_of(ConductorDaemon& daemon) {
    return metric_of(daemon, "op_conductor_unsafe_head_number{source=\"fsm\"}").value_or(0);
}

struct FormedCluster {
    explicit FormedCluster(const SitesSetup& setup) : sites{setup} {
        REQUIRE(sites.form() == "");
        commit(20);
    }
    void commit(int count) {
        for (int i = 0; i < count; ++i) REQUIRE(sites.commit(account, small_block(++number)) == "");
    }
    std::size_t leader() { return sites.leader_index(); }
    std::string add(const std::string& id, const std::string& address) {
        return sites.call(leader(), "conductor_addServerAsVoter", "[\"" + id + "\",\"" + address + "\",0]");
    }
    std::string members() { return sites.call(leader(), "conductor_clusterMembership"); }

    Sites sites;
    CommitAccount account;
    std::uint64_t number{1'000'000};
};

}  // namespace

TEST_CASE("a member's address is refused for another id, and its id at another address moves the member",
          "[cluster][members]") {
    run_steady(default_stall, [&](Steady& steady) {
        // The old process's election timeout must pass while the test watches.
        FormedCluster cluster{with_product_timeouts(three_hosts("cluster-duplicates"))};
        const auto leader = cluster.leader();
        const auto moved = (leader + 1) % 3;
        const auto& id = cluster.sites.at(moved).id;
        const auto address = cluster.sites.at(moved).daemon.raft_address();
        const auto before = cluster.members();
        REQUIRE(cluster.add("seq-9", address).find("found duplicate address in configuration") !=
                std::string::npos);
        REQUIRE(cluster.members() == before);

        // Adding the same id at another address moves the member. Open connections stay with the old process.
        // When that stops, the empty new one must catch up before it counts.
        ExtraConductor twin{cluster.sites, id, "twin", false};
        INFO(cluster.add(id, twin.address()));
        REQUIRE(eventually(time_limit,
                           [&] { return cluster.members().find(twin.address()) != std::string::npos; }));
        REQUIRE(cluster.members().find(address) == std::string::npos);
        const auto commit_under_same_leader = [&](std::chrono::milliseconds span) {
            const auto until = std::chrono::steady_clock::now() + span;
            while (std::chrono::steady_clock::now() < until) {
                cluster.commit(1);
                steady.expect(cluster.sites.leads(leader));
            }
        };
        commit_under_same_leader(3s);
        steady.expect(!cluster.sites.leads(moved));
        REQUIRE(cluster.sites.stop(moved) == 0);
        commit_under_same_leader(1s);
        REQUIRE(eventually(time_limit, [&] {
            return head_of(twin.daemon()) == static_cast<double>(cluster.number) &&
                   cluster.members().find("\"" + twin.address() + "\",\"suffrage\":0") != std::string::npos;
        }));
        // Without the third member, the majority depends on the new process.
        cluster.sites.kill(3 - leader - moved);
        commit_under_same_leader(1s);
        REQUIRE(twin.daemon().stop() == 0);
        REQUIRE(compare_log(twin.daemon().store(), cluster.account) == "");
    });
}

TEST_CASE("the leader of another cluster is not added, and neither cluster is disturbed",
          "[cluster][members]") {
    const int restarts = GENERATE(0, 4);  // four restarts raise its term above the cluster's
    INFO(restarts << " restarts");
    run_steady(patient_stall, [&](Steady& steady) {
        FormedCluster cluster{three_hosts("cluster-foreign")};
        const auto leader = cluster.leader();
        const auto before = cluster.members();
        ExtraConductor foreign{cluster.sites, "seq-4", "foreign", true};
        CommitAccount foreign_account;
        for (std::uint64_t i = 0; i < 50; ++i) {
            if (i == 0 || (i % 10 == 0 && static_cast<int>(i / 10) <= restarts)) {
                if (i != 0) {
                    REQUIRE(foreign.daemon().stop() == 0);
                    foreign.daemon().start();
                }
                REQUIRE(foreign.daemon().leads());
            }
            REQUIRE(foreign_account.commit(*foreign.daemon().client(), small_block(5'000'000 + i)) == "");
        }

        const auto answer = cluster.add("seq-4", foreign.address());
        REQUIRE(
            answer.find("failed to add voter: seq-4 did not catch up, it says: this node is the only voter of "
                        "another cluster") != std::string::npos);
        REQUIRE(eventually(time_limit, [&] { return cluster.members().find("seq-4") == std::string::npos; }));
        cluster.commit(20);
        steady.expect(cluster.sites.leads(leader));
        REQUIRE(foreign.daemon().leads());
        REQUIRE(cluster.sites.all_reach(cluster.number));
        for (std::size_t i = 0; i < 3; ++i) {
            INFO(cluster.sites.at(i).id);
            REQUIRE(cluster.sites.stop(i) == 0);
            REQUIRE(compare_log(cluster.sites.at(i).daemon.store(), cluster.account) == "");
        }
        REQUIRE(foreign.daemon().stop() == 0);
        REQUIRE(compare_log(foreign.daemon().store(), foreign_account) == "");
    });
}
