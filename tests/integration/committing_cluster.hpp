// A cluster that commits blocks, and checks at the end that none was lost.
#pragma once

#include <catch2/catch.hpp>
#include <cstddef>
#include <cstdint>

#include "tests/integration/three_hosts.hpp"
#include "tests/support/steady.hpp"

namespace conductor::test {

/// Commits through `leader`. If that member has lost leadership, records it and commits through its successor.
inline void commit_steadily(Steady& steady, Sites& sites, std::size_t leader, CommitAccount& account,
                            const RecordedBlock& block) {
    auto error = account.commit(*sites.at(leader).daemon.client(), block, sites.at(leader).node);
    steady.expect(!lost_leadership(error), error);
    if (lost_leadership(error)) error = sites.commit(account, block);
    REQUIRE(error == "");
}

struct CommittingCluster {
    explicit CommittingCluster(SitesSetup setup) : sites{std::move(setup)} {}

    /// Forms the cluster and commits `count` blocks through its first leader.
    void begin(int count) {
        REQUIRE(sites.form() == "");
        leader = sites.leader_index();
        commit(count);
    }
    void commit(int count) {
        for (int i = 0; i < count; ++i) REQUIRE(sites.commit(account, small_block(++number)) == "");
    }
    /// Stops all members and checks that every log contains all acknowledged blocks.
    void verify_logs() {
        REQUIRE(sites.all_reach(number));
        for (std::size_t i = 0; i < sites.size(); ++i) {
            INFO(sites.at(i).id);
            REQUIRE(sites.stop(i) == 0);
            REQUIRE(compare_log(sites.at(i).daemon.store(), account) == "");
        }
    }

    Sites sites;
    CommitAccount account;
    std::uint64_t number{1'000'000};
    std::size_t leader{0};
};

}  // namespace conductor::test
