// Members join, fail and return: three real nodes that use the wire format of hashicorp/raft.
#include <catch2/catch.hpp>

#include "tests/unit/raft/node/cluster.hpp"
#include "tests/unit/raft/node/recording_links.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;

namespace {

consensus::SnapshotRequest snapshot_of(Bytes payload) {
    consensus::SnapshotRequest request;
    request.term = Term{3};
    request.last = {Term{2}, LogIndex{20}};
    request.configuration = {{{ServerId{"b"}, "10.0.0.2:50050", consensus::Suffrage::voter}}};
    request.configuration_index = LogIndex{1};
    request.payload = std::move(payload);
    return request;
}

const consensus::Sender leader_b{ServerId{"b"}, "10.0.0.2:50050"};

}  // namespace

TEST_CASE("three members elect one leader, and blocks of 1 KB to 10 MB reach every log",
          "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    std::uint64_t number = 0;
    for (const std::size_t bytes : {1UL << 10U, 64UL << 10U, 1UL << 20U, 5UL << 20U, 10UL << 20U})
        REQUIRE(cluster.commit(padded_block(++number, bytes)));
    REQUIRE(cluster.all_reach(number));

    for (const auto* id : {"a", "b", "c"}) {
        INFO(id);
        CHECK(cluster.holds_all(id));
        CHECK(cluster.until([&] { return cluster.log(id) == cluster.log("a"); }));  // time stamps are kept too
        CHECK(cluster.until([&] {
            const auto known = cluster.at(id).raft_node->leader();
            const auto leader_name = cluster.current_leader();
            return !leader_name.empty() && known.id == ServerId{leader_name} &&
                   known.address == cluster.address(leader_name);
        }));
    }
}

TEST_CASE("a restarted follower catches up from the leader's disk, in order", "[raft_node][cluster]") {
    Cluster cluster{{.cache_bytes = 4096}};
    cluster.bootstrap({"a", "b", "c"});
    const auto away = cluster.follower();
    cluster.kill(away);
    for (std::uint64_t number = 1; number <= 150; ++number) REQUIRE(cluster.commit(block(number)));
    const auto read_before = cluster.disk(cluster.leader()).bodies_read();

    cluster.start(away);
    REQUIRE(cluster.commit(block(151)));
    REQUIRE(cluster.all_reach(151));
    CHECK(cluster.holds_all(away));
    CHECK(cluster.disk(cluster.leader()).bodies_read() >= read_before + 100);
}

TEST_CASE("a follower that is too far behind gets the snapshot and the later entries", "[raft_node][cluster]") {
    Cluster cluster{{.snapshot_threshold = 5, .trailing = 1}};
    cluster.bootstrap({"a", "b", "c"});
    const auto away = cluster.follower();
    cluster.kill(away);
    for (std::uint64_t number = 1; number <= 20; ++number) {
        REQUIRE(cluster.commit(padded_block(number, 700'000)));
        cluster.run_for(10ms);
    }
    REQUIRE(cluster.until([&] { return cluster.snapshot(cluster.leader()).has_value(); }));

    cluster.start(away);
    REQUIRE(cluster.all_reach(20));
    REQUIRE(cluster.snapshot(away).has_value());
    REQUIRE(cluster.commit(block(21)));
    REQUIRE(cluster.all_reach(21));
    CHECK(cluster.holds_all(away));

    cluster.kill(away);  // it must restart from the installed snapshot
    cluster.start(away);
    REQUIRE(cluster.all_reach(21));
}

TEST_CASE("when the leader dies another leads, and nothing acknowledged is missing", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    std::uint64_t number = 0;
    for (int round = 0; round < 3; ++round) {
        for (int i = 0; i < 5; ++i) REQUIRE(cluster.commit(block(++number)));
        const auto dead = cluster.leader();
        cluster.kill(dead);
        REQUIRE_FALSE(cluster.leader().empty());
        CHECK(cluster.leader() != dead);
        for (int i = 0; i < 5; ++i) REQUIRE(cluster.commit(block(++number)));
        cluster.start(dead);
    }
    REQUIRE(cluster.all_reach(number));
    for (const auto* id : {"a", "b", "c"}) {
        INFO(id);
        CHECK(cluster.holds_all(id));
    }
}

TEST_CASE("entries that only a dead leader had are replaced when it returns", "[raft_node][cluster]") {
    Cluster cluster{{.election_timeout = 2s, .lease = 2s}};  // the leader must outlast its followers
    cluster.bootstrap({"a", "b", "c"});
    REQUIRE(cluster.commit(block(1)));
    REQUIRE(cluster.all_reach(1));
    const auto dead = cluster.leader();
    std::vector<std::string> others;
    for (const auto* id : {"a", "b", "c"})
        if (id != dead) others.emplace_back(id);
    for (const auto& id : others) cluster.kill(id);
    const Outcome lost;
    REQUIRE(cluster.holds_all(dead));  // the followers may have stored block 1 first
    const auto before = cluster.disk(dead).entries();
    cluster.at(dead).raft_node->append(block(100), lost.done());
    REQUIRE(cluster.until([&] { return cluster.disk(dead).entries() == before + 1; }));
    cluster.kill(dead);
    CHECK(lost.arrived());
    CHECK_FALSE(lost.good());

    for (const auto& id : others) cluster.start(id);
    REQUIRE(cluster.commit(block(2)));
    cluster.start(dead);
    REQUIRE(cluster.all_reach(2));
    REQUIRE(cluster.until([&] { return cluster.log(dead) == cluster.log(others.front()); }));
    CHECK(cluster.holds_all(dead));
}

TEST_CASE("a member is added as voter, counts, and is removed again", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a"});
    for (std::uint64_t number = 1; number <= 70; ++number) REQUIRE(cluster.commit(block(number)));
    cluster.start("b");
    CHECK(cluster.change(consensus::Change::add_voter, "b") == "ok");
    REQUIRE(cluster.all_reach(70));
    CHECK(cluster.at("b").raft_node->membership().servers.size() == 2);

    cluster.kill("b");  // a quorum of two needs it
    const Outcome waiting;
    cluster.at("a").raft_node->append(block(71), waiting.done());
    CHECK_FALSE(cluster.until([&] { return waiting.good(); }, 1s));
    cluster.start("b");
    REQUIRE(cluster.commit(block(72)));

    CHECK(cluster.change(consensus::Change::remove_server, cluster.leader() == "b" ? "a" : "b") == "ok");
    const auto stays = cluster.leader();
    const std::string gone = stays == "a" ? "b" : "a";
    CHECK(cluster.at(stays).raft_node->membership().servers.size() == 1);
    CHECK(cluster.until([&] { return cluster.at(gone).raft_node->membership().servers.size() == 1; }));
    REQUIRE(cluster.commit(block(73)));
    cluster.run_for(1500ms);  // the link to the removed member has closed by then
    REQUIRE(cluster.commit(block(74)));
    CHECK(cluster.at(gone).raft_node->head().head()->number < BlockNumber{74});
}

TEST_CASE("a member whose address leads back to the leader does not depose it, and never counts",
          "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b"});
    REQUIRE(cluster.commit(block(1)));
    const auto leader_name = cluster.leader();
    const auto port = cluster.address(leader_name).substr(cluster.address(leader_name).rfind(':'));
    CHECK(cluster.change(consensus::Change::add_nonvoter, "c", "0.0.0.0" + port) == "ok");
    REQUIRE(cluster.commit(block(2)));
    CHECK(cluster.change(consensus::Change::add_voter, "c", "0.0.0.0" + port)
              .find("this is " + leader_name + " itself") != std::string::npos);
    REQUIRE(cluster.commit(block(3)));
    CHECK(cluster.current_leader() == leader_name);
}

TEST_CASE("a member that is reached by two addresses does not count for two", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b"});
    REQUIRE(cluster.commit(block(1)));
    const auto leader_name = cluster.leader();
    const auto follower_name = cluster.follower();
    const auto port = cluster.address(follower_name).substr(cluster.address(follower_name).rfind(':'));
    CHECK(
        cluster.change(consensus::Change::add_voter, "c", "0.0.0.0" + port).find("this is " + follower_name) !=
        std::string::npos);
    REQUIRE(cluster.commit(block(2)));
    CHECK(cluster.current_leader() == leader_name);
    CHECK(cluster.at(leader_name).raft_node->membership().servers.size() == 2);
}

TEST_CASE("a leader that removes itself reports success", "[raft_node][cluster][C-75]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    REQUIRE(cluster.commit(block(1)));
    const auto gone = cluster.leader();
    CHECK(cluster.change(consensus::Change::remove_server, gone) == "ok");
    CHECK(cluster.until([&] { return !cluster.current_leader().empty() && cluster.current_leader() != gone; }));
    REQUIRE(cluster.commit(block(2)));
}

TEST_CASE("leadership is transferred to a named member", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    REQUIRE(cluster.commit(block(1)));
    const auto target = cluster.follower();
    std::optional<bool> transferred;
    cluster.at(cluster.leader()).raft_node->transfer(ServerId{target}, [&](const auto& result) {
        transferred = result.has_value();
    });
    REQUIRE(cluster.until([&] { return transferred.has_value(); }));
    CHECK(*transferred);
    CHECK(cluster.until([&] { return cluster.current_leader() == target; }));
    REQUIRE(cluster.commit(block(2)));
}

TEST_CASE("a follower whose disk hangs answers heartbeats, but acknowledges nothing", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    REQUIRE(cluster.commit(block(1)));
    REQUIRE(cluster.all_reach(1));
    const auto leader_name = cluster.leader();
    const auto slow = cluster.follower();
    for (const std::string id : {"a", "b", "c"})
        if (id != leader_name && id != slow) cluster.kill(id);
    cluster.disk(slow).hang();
    const Outcome outcome;
    cluster.at(leader_name).raft_node->append(block(2), outcome.done());
    REQUIRE(cluster.until([&] { return cluster.disk(slow).hangs(); }));

    CHECK_FALSE(
        cluster.until([&] { return !cluster.at(leader_name).raft_node->holds_lease(); }, 2s));  // four leases
    CHECK_FALSE(outcome.arrived());
    cluster.disk(slow).resume();
    REQUIRE(cluster.commit(block(3)));
}

TEST_CASE("a member with a failed disk stops responding, and the others continue", "[raft_node][cluster]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    REQUIRE(cluster.commit(block(1)));
    REQUIRE(cluster.all_reach(1));
    const auto broken = cluster.follower();
    cluster.disk(broken).fail_next(storage::StoreErrc::no_space);
    for (std::uint64_t number = 2; number <= 10; ++number) REQUIRE(cluster.commit(block(number)));
    CHECK(cluster.until([&] { return cluster.at(broken).failed; }));
    CHECK(cluster.at(broken).raft_node->not_ready() == "store is mute");
    REQUIRE(cluster.all_reach(10));
    CHECK(cluster.at(broken).raft_node->head().head()->number < BlockNumber{10});
}

TEST_CASE("a member refetches its unreadable head from the leader and keeps running",
          "[raft_node][cluster][corrupt]") {
    Cluster cluster;
    cluster.bootstrap({"a", "b", "c"});
    for (std::uint64_t number = 1; number <= 5; ++number) REQUIRE(cluster.commit(block(number)));
    REQUIRE(cluster.all_reach(5));
    REQUIRE(cluster.holds_all("a"));  // a leader may apply an entry before its own disk has it
    const auto whole = cluster.log("a");
    const auto broken = cluster.follower();
    REQUIRE(cluster.until([&] { return cluster.log(broken).size() == whole.size(); }));
    cluster.kill(broken);
    const auto newest = std::ranges::find_if(whole.rbegin(), whole.rend(), [](const auto& entry) {
                            return entry.type == consensus::EntryType::command;
                        })->position.index;
    cluster.disk(broken).corrupt(newest);
    cluster.start(broken);
    CHECK(cluster.all_reach(5));
    CHECK_FALSE(cluster.at(broken).failed);
    CHECK(cluster.until([&] { return cluster.at(broken).raft_node->not_ready().empty(); }));
    auto repaired = cluster.log(broken);
    REQUIRE(repaired.size() >= whole.size());
    repaired.resize(whole.size());  // ignores the later entries that suspended this member's vote
    CHECK(repaired == whole);
    REQUIRE(cluster.commit(block(6)));
    CHECK(cluster.all_reach(6));
}

TEST_CASE("a leader that cannot read the entries for a follower sends its snapshot and stays leader",
          "[raft_node][cluster][corrupt]") {
    Cluster cluster{{.cache_bytes = 4096}};
    cluster.bootstrap({"a", "b", "c"});
    const auto away = cluster.follower();
    const auto leader_name = cluster.leader();
    cluster.kill(away);
    for (std::uint64_t number = 1; number <= 40; ++number) REQUIRE(cluster.commit(block(number)));
    REQUIRE(cluster.leader() == leader_name);
    cluster.disk(leader_name).corrupt(LogIndex{10});
    cluster.start(away);
    REQUIRE(cluster.all_reach(40));
    CHECK(cluster.leader() == leader_name);
    CHECK_FALSE(cluster.at(leader_name).failed);
    CHECK(cluster.snapshot(leader_name).has_value());
    REQUIRE(cluster.commit(block(41)));
    CHECK(cluster.all_reach(41));
}

TEST_CASE("a member with a corrupt snapshot gets the leader's log or snapshot",
          "[raft_node][cluster][corrupt]") {
    const std::uint64_t trailing = GENERATE(3U, 10240U);
    Cluster cluster{{.snapshot_threshold = 10, .trailing = trailing}};
    cluster.bootstrap({"a", "b", "c"});
    const auto broken = cluster.follower();
    for (std::uint64_t number = 1; number <= 40; ++number) REQUIRE(cluster.commit(block(number)));
    REQUIRE(cluster.all_reach(40));
    REQUIRE(cluster.until([&] { return cluster.snapshot(broken).has_value(); }));
    cluster.kill(broken);
    cluster.disk(broken).corrupt_snapshot();
    cluster.start(broken);
    CHECK(cluster.all_reach(40));
    CHECK_FALSE(cluster.at(broken).failed);
    CHECK(cluster.until([&] { return cluster.at(broken).raft_node->not_ready().empty(); }));
    REQUIRE(cluster.commit(block(41)));
    CHECK(cluster.all_reach(41));
    CHECK(cluster.holds_all(broken));
    cluster.kill(broken);
    cluster.start(broken);
    CHECK(cluster.all_reach(41));
}

TEST_CASE("a leader with a corrupt snapshot still brings followers up to date",
          "[raft_node][cluster][corrupt]") {
    Cluster cluster{{.cache_bytes = 4096, .snapshot_threshold = 10, .trailing = 3}};
    cluster.bootstrap({"a", "b", "c"});
    const auto away = cluster.follower();
    const auto leader_name = cluster.leader();
    cluster.kill(away);
    for (std::uint64_t number = 1; number <= 40; ++number) REQUIRE(cluster.commit(block(number)));
    REQUIRE(cluster.until([&] { return cluster.snapshot(leader_name).has_value(); }));
    REQUIRE(cluster.leader() == leader_name);
    cluster.disk(leader_name).corrupt_snapshot();
    cluster.start(away);
    CHECK(cluster.all_reach(40));
    CHECK(cluster.leader() == leader_name);
    CHECK_FALSE(cluster.at(leader_name).failed);
    REQUIRE(cluster.commit(block(41)));
    CHECK(cluster.all_reach(41));
}

TEST_CASE("a received snapshot becomes the head before it is acknowledged", "[raft_node][cluster][C-62]") {
    MemoryDisk disk;
    RecordingLinks links;
    boost::asio::io_context core;
    Options options;
    options.raft.self = {ServerId{"a"}, "10.0.0.1:50050"};
    ChainLog raft_node{core, options, disk.open(), links, {}};
    bool ready = false;
    raft_node.start([&] { ready = true; });
    const auto turn_until = [&](const auto& condition) {
        const auto end = std::chrono::steady_clock::now() + 10s;
        while (!condition() && std::chrono::steady_clock::now() < end) {
            core.restart();
            core.run_one_for(5ms);
        }
        return condition();
    };

    raft_node.receive({consensus::Exchange{1}, leader_b, snapshot_of(block(7).ssz), {}});
    CHECK(links.closed == std::vector{consensus::Exchange{1}});  // the log is not even open
    REQUIRE(turn_until([&] { return ready; }));

    raft_node.receive({consensus::Exchange{2}, leader_b, snapshot_of(Bytes::copy_of("no payload")), {}});
    REQUIRE(links.posted.size() == 1);
    const auto& refused = std::get<consensus::ErrorReply>(links.posted.front().message);
    CHECK(refused.text.starts_with("failed to restore snapshot 2-20: "));
    CHECK_FALSE(raft_node.head().head().has_value());

    disk.hang();
    raft_node.receive({consensus::Exchange{3}, leader_b, snapshot_of(block(7).ssz), {}});
    REQUIRE(raft_node.head().head().has_value());
    CHECK(raft_node.head().head()->number == BlockNumber{7});
    CHECK(raft_node.applied_index() == LogIndex{20});
    CHECK(links.configuration.servers.size() == 1);
    CHECK(links.posted.size() == 1);
    disk.resume();
    REQUIRE(turn_until([&] { return links.posted.size() == 2; }));
    CHECK(std::get<consensus::SnapshotReply>(links.posted.back().message).success);

    // A deposed leader gets the current term, even for an invalid snapshot.
    auto late = snapshot_of(Bytes::copy_of("no payload"));
    late.term = Term{2};
    raft_node.receive({consensus::Exchange{4}, leader_b, std::move(late), {}});
    REQUIRE(turn_until([&] { return links.posted.size() == 3; }));
    const auto* response = std::get_if<consensus::SnapshotReply>(&links.posted.back().message);
    REQUIRE(response != nullptr);
    CHECK_FALSE(response->success);
    CHECK(response->term == Term{3});

    auto newer = snapshot_of(Bytes::copy_of("no payload"));
    newer.last = {Term{3}, LogIndex{30}};
    raft_node.receive({consensus::Exchange{5}, leader_b, std::move(newer), {}});
    REQUIRE(turn_until([&] { return links.posted.size() == 4; }));
    CHECK(std::holds_alternative<consensus::ErrorReply>(links.posted.back().message));
    CHECK(raft_node.head().head()->number == BlockNumber{7});
    raft_node.stop(5s);
    core.restart();
    core.poll();

    ChainLog again{core, options, disk.open(), links, {}};
    ready = false;
    again.start([&] { ready = true; });
    REQUIRE(turn_until([&] { return ready; }));
    REQUIRE(again.head().head().has_value());
    CHECK(again.head().head()->number == BlockNumber{7});
    again.stop(5s);
    core.restart();
    core.poll();
}

namespace {

/// Three voters whose election timeout exceeds all time limits of these tests.
void start_three_voters(Cluster& cluster) {
    cluster.bootstrap({"a"});
    for (const auto* id : {"b", "c"}) {
        cluster.start(id);
        REQUIRE(cluster.until([&] { return cluster.at(id).ready; }));
        REQUIRE(cluster.change(consensus::Change::add_voter, id) == "ok");
    }
    REQUIRE(cluster.commit(block(1)));
}

}  // namespace

TEST_CASE("a leader whose port refuses connections is replaced before the election timeout",
          "[raft_node][cluster][C-91]") {
    Cluster cluster{{.election_timeout = 60s, .lease = 3s}};
    start_three_voters(cluster);
    cluster.kill("a");
    CHECK(cluster.until([&] { return !cluster.current_leader().empty(); }));
    CHECK(cluster.commit(block(2)));
    CHECK(cluster.holds_all(cluster.current_leader()));
}

TEST_CASE("without fast failover the followers of a killed leader wait for the election timeout",
          "[raft_node][cluster][C-91]") {
    Cluster cluster{{.election_timeout = 60s, .lease = 3s, .fast_failover = false}};
    start_three_voters(cluster);
    cluster.kill("a");
    cluster.run_for(5s);
    CHECK(cluster.current_leader().empty());
    for (const auto* id : {"b", "c"}) CHECK(cluster.at(id).raft_node->leader().id == ServerId{"a"});
}
