// A cluster that commits blocks, and checks at the end that none was lost.
#pragma once

#include <catch2/catch.hpp>
#include <cstddef>
#include <cstdint>

#include "tests/integration/three_hosts.hpp"

namespace conductor::test {

struct CommittingCluster {
    explicit CommittingCluster(SitesSetup setup) : sites{std::move(setup)} {}

    /// Forms the cluster and commits `count` blocks through its first leader.
    void begin(int count) {
        REQUIRE(sites.form() == "");
        leader = static_cast<std::size_t>(sites.leader());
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
            CHECK(sites.stop(i) == 0);
            CHECK(compare_log(sites.at(i).daemon.store(), account) == "");
        }
    }

    Sites sites;
    CommitAccount account;
    std::uint64_t number{1'000'000};
    std::size_t leader{0};
};

}  // namespace conductor::test
