// Migration from op-conductor to conductord and back, as docs/migration.md describes it: one member after the
// other, each under the id and the address of its predecessor, while blocks are committed.
#include <algorithm>
#include <catch2/catch.hpp>
#include <csignal>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/port.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t cluster_size = 3;

class RollingCluster {
public:
    RollingCluster() : node_{{conductord_program().parent_path() / "simnode", work_.path(), "node", {}}} {
        node_.start();
        REQUIRE(node_.serves());
        for (std::size_t i = 0; i < cluster_size; ++i) {
            addresses_.push_back("127.0.0.1:" + std::to_string(free_port()));
            members_.push_back(make(Kind::go, i, {i == 0, {}, {}, {}}));
            REQUIRE(members_.back()->start());
        }
        REQUIRE(eventually(time_limit, [&] { return members_[0]->leads(); }));
        for (std::size_t i = 1; i < cluster_size; ++i)
            REQUIRE(members_[0]->add_voter(members_[i]->server_address()) == "");
    }

    Member& leader() {
        Member* found = nullptr;
        REQUIRE(eventually(time_limit, [&] {
            for (const auto& member : members_)
                if (found == nullptr && member->runs() && member->leads()) found = member.get();
            return found != nullptr;
        }));
        return *found;
    }

    void commit(int blocks) {
        for (int i = 0; i < blocks; ++i) {
            const auto block = small_block(++number_);
            REQUIRE(ask_each_leader([&] { return leader().commit(block); }) == "");
        }
    }

    void replace(std::size_t index, Kind by) {
        const auto server = members_[index]->server_address();
        INFO(server.id << " becomes " << (by == Kind::go ? "op-conductor" : "conductord"));
        if (members_[index]->leads()) REQUIRE(members_[index]->transfer() == "");
        REQUIRE(eventually(time_limit, [&] { return &leader() != members_[index].get(); }));
        REQUIRE(leader().remove(server.id) == "");
        members_[index]->kill();
        commit(3);
        members_[index] = make(by, index, {});
        REQUIRE(members_[index]->start());
        REQUIRE(members_[index]->address() == server.address);
        REQUIRE(leader().add_nonvoter(server) == "");
        commit(3);
        REQUIRE(eventually(time_limit, [&] { return members_[index]->head_number() == number_; }));
        REQUIRE(leader().add_voter(server) == "");
        commit(3);
    }

    /// That member comes back as a conductord with an empty directory and `raft.bootstrap`.
    Member& empty_with_the_flag(std::size_t index) {
        members_[index]->kill();
        members_[index] = make(Kind::conductord, index, {true, {}, {}, {}});
        REQUIRE(members_[index]->start());
        return *members_[index];
    }
    void signal_followers(int number) {
        for (std::size_t index = 1; index < cluster_size; ++index) members_[index]->signal(number);
    }
    [[nodiscard]] std::uint64_t newest() const { return number_; }

    /// Checks that all members have each block once and in the same order. All of them must be hashicorp/raft.
    void compare() {
        REQUIRE(eventually(time_limit, [&] {
            return std::ranges::all_of(members_,
                                       [&](const auto& one) { return one->head_number() == number_; });
        }));
        const auto log = members_[0]->log();
        CHECK(std::ranges::count(log, 0, &EntrySummary::type) ==
              static_cast<std::ptrdiff_t>(number_ - before_first));
        for (const auto& member : members_) CHECK(member->log() == log);
    }

private:
    static constexpr std::uint64_t before_first = 1'000'000;

    std::unique_ptr<Member> make(Kind kind, std::size_t index, const MemberOptions& member_options) {
        const auto id = "seq-" + std::to_string(index + 1);
        const auto work = work_.path() / (id + "-" + std::to_string(++made_));
        const auto& address = addresses_.at(index);
        if (kind == Kind::go) return std::make_unique<GoPeer>(id, work, member_options, address);
        return std::make_unique<ConductordPeer>(
            id, work, member_options,
            std::map<std::string, std::string>{
                {"OP_CONDUCTOR_NODE_RPC", node_.cl_url()},
                {"OP_CONDUCTOR_EXECUTION_RPC", node_.el_url()},
                {"OP_CONDUCTOR_CONSENSUS_PORT", address.substr(address.rfind(':') + 1)}});
    }

    TempDir work_{"interop-replacement"};
    SimnodeProcess node_;
    std::vector<std::unique_ptr<Member>> members_;
    std::vector<std::string> addresses_;
    std::uint64_t number_{before_first};
    int made_{0};
};

}  // namespace

TEST_CASE("a cluster of op-conductors becomes one of conductords, member by member, and goes back",
          "[integration][interop][membership][S-54]") {
    NEEDS_GO();
    RollingCluster cluster;
    cluster.commit(5);
    for (const std::size_t index : {0U, 2U, 1U}) cluster.replace(index, Kind::conductord);
    for (const std::size_t index : {1U, 0U, 2U}) cluster.replace(index, Kind::go);
    cluster.compare();
}

TEST_CASE("an emptied founder returns to a cluster of op-conductors", "[integration][interop][membership]") {
    NEEDS_GO();
    RollingCluster cluster;
    cluster.commit(5);
    auto& founder = cluster.empty_with_the_flag(0);
    CHECK(eventually(time_limit, [&] { return founder.head_number() == cluster.newest(); }));
}

TEST_CASE("an emptied founder gives way to an op-conductor that calls late",
          "[integration][interop][membership]") {
    NEEDS_GO();
    RollingCluster cluster;
    cluster.commit(5);
    cluster.signal_followers(SIGSTOP);
    auto& founder = cluster.empty_with_the_flag(0);
    REQUIRE(eventually(time_limit, [&] { return founder.leads(); }));
    cluster.signal_followers(SIGCONT);
    REQUIRE(eventually(time_limit, [&] { return !founder.leads(); }));
    CHECK(founder.commit(small_block(cluster.newest() + 1)) != "");
}
