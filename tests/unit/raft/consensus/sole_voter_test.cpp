// One member alone: bootstrap, election at once, proposals, reads, restart, and long sleep when idle.
#include "fixtures.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

namespace {

// Bootstrapped, elected, Noop committed.
Node sole_leader(Settings settings = settings_of('a')) {
    Node node{std::move(settings), stored("a")};
    node.wake();
    node.persist();
    node.persist();
    REQUIRE(node.raft.role() == Role::leader);
    REQUIRE(node.raft.commit_index() == LogIndex{2});
    return node;
}

}  // namespace

TEST_CASE("bootstrap writes the configuration as entry 1 of term 1, and the first leader has term 2",
          "[consensus][bootstrap][C-84]") {
    Node node{'a'};
    CHECK(node.raft.next_deadline() == Instant::max());

    const auto made = node.step(Bootstrap{RequestId{1}, members("a")});
    REQUIRE(made.accepted.size() == 1);
    CHECK(made.accepted[0].position == Position{Term{1}, LogIndex{1}});
    REQUIRE(made.write);
    CHECK(made.write->hard_state == HardState{Term{1}, Term{}, {}});
    REQUIRE(made.write->entries.size() == 1);
    CHECK(made.write->entries[0].type == EntryType::configuration);
    CHECK(made.write->entries[0].appended_at == Stamp{});
    node.persist();
    CHECK(node.raft.next_deadline() <= node.now);

    const auto campaign = node.wake();
    REQUIRE(campaign.write);
    CHECK(campaign.write->hard_state == HardState{Term{2}, Term{2}, HardState::itself});
    CHECK_FALSE(campaign.elected);

    const auto won = node.persist();
    CHECK_FALSE(won.elected);
    REQUIRE(won.write);
    CHECK(won.write->entries.at(0).position == Position{Term{2}, LogIndex{2}});
    CHECK(won.write->entries.at(0).type == EntryType::noop);
    CHECK_FALSE(won.commit);

    const auto led = node.persist();
    CHECK(led.commit == LogIndex{2});
    REQUIRE(led.elected);
    CHECK(led.elected->term == Term{2});
}

TEST_CASE("a second bootstrap is refused and changes nothing", "[consensus][bootstrap][C-85]") {
    auto node = sole_leader();
    const auto again = node.step(Bootstrap{RequestId{9}, members("a")});
    REQUIRE(again.refused.size() == 1);
    CHECK(client_text(again.refused[0]) == "bootstrap only works on new clusters");
    CHECK_FALSE(again.write);
}

TEST_CASE("a bootstrap without this node or without voters is refused with the reason",
          "[consensus][bootstrap]") {
    Node node{'a'};
    const auto not_listed = node.step(Bootstrap{RequestId{1}, members("bc")});
    CHECK(client_text(not_listed.refused.at(0)) == "node is not a voter");
    const auto no_voters = node.step(Bootstrap{RequestId{2}, members("")});
    CHECK(client_text(no_voters.refused.at(0)) == "need at least one voter in configuration: {[]}");
    CHECK(node.step(Bootstrap{RequestId{3}, members("a")}).accepted.size() == 1);
}

TEST_CASE("a bootstrap that a crash interrupted can be repeated", "[consensus][bootstrap]") {
    StoredState half;
    half.hard_state.term = Term{1};
    Node node{'a', half};
    CHECK(node.step(Bootstrap{RequestId{1}, members("a")}).accepted.size() == 1);
}

TEST_CASE("term 2 waits until entry 1 is on disk, so that a crash cannot leave it beside an empty log",
          "[consensus][bootstrap]") {
    Node node{'a'};
    node.step(Bootstrap{RequestId{1}, members("a")});
    node.step(StoreChanged{StoreCondition::stalled});
    node.step(StoreChanged{StoreCondition::working});
    node.now += std::chrono::minutes{1};
    CHECK_FALSE(node.step(Tick{}).write);
    CHECK(node.raft.next_deadline() > node.now);
    node.persist();
    CHECK(node.step(Tick{}).write.value().hard_state.value().term == Term{2});
}

TEST_CASE("a sole voter that restarts leads at once and commits its whole log again", "[consensus][start]") {
    Node node{'a', stored("a", {2, 2, 2})};
    CHECK(node.raft.next_deadline() <= node.now);
    CHECK(node.raft.commit_index() == LogIndex{});
    node.wake();
    node.persist();
    CHECK_FALSE(node.raft.holds_lease(node.now));
    CHECK(node.persist().commit == LogIndex{5});
    CHECK(node.raft.holds_lease(node.now));
}

TEST_CASE("a proposal is committed when it is on disk, not before", "[consensus][propose]") {
    auto node = sole_leader();
    const auto asked = node.step(command(7));
    REQUIRE(asked.accepted.size() == 1);
    CHECK(asked.accepted[0].position == Position{Term{2}, LogIndex{3}});
    CHECK(as_text(asked.write.value().entries.at(0).data.span()) == "block");
    CHECK_FALSE(asked.commit);
    CHECK(node.persist().commit == LogIndex{3});
}

TEST_CASE("a read waits for the first commit of the term, then is answered at once", "[consensus][read]") {
    Node node{'a', stored("a", {1})};
    node.wake();
    node.persist();
    CHECK(node.step(ReadIndexRequest{RequestId{1}}).reads.empty());
    const auto first = node.persist();
    REQUIRE(first.reads.size() == 1);
    CHECK(first.reads[0].index == LogIndex{3});
    const auto later = node.step(ReadIndexRequest{RequestId{2}});
    REQUIRE(later.reads.size() == 1);
    CHECK(later.reads[0].request_id == RequestId{2});
}

TEST_CASE("an idle sole leader never asks to be woken", "[consensus][idle]") {
    auto node = sole_leader();
    CHECK(node.raft.next_deadline() == Instant::max());
    CHECK(node.raft.holds_lease(node.now + 24h));
}

TEST_CASE("a follower rejects requests that need a leader", "[consensus][refusal]") {
    Node node{'a', stored("abc")};
    CHECK(client_text(node.step(command(1)).refused.at(0)) == "node is not the leader");
    CHECK(client_text(node.step(ReadIndexRequest{RequestId{2}}).refused.at(0)) == "node is not the leader");
    CHECK(client_text(node.step(ConfChangeRequest{RequestId{3}, Change::remove_server, id_of('b'), {}, {}})
                          .refused.at(0)) == "node is not the leader");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{4}, {}}).refused.at(0)) ==
          "node is not the leader");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{5}, id_of('a')}).refused.at(0)) ==
          "cannot transfer leadership to itself");
}

TEST_CASE("a node with an unreadable entry never campaigns", "[consensus][corrupt]") {
    auto state = stored("a", {1, 1});
    state.corrupt.push_back(LogIndex{3});
    Node node{'a', state};
    CHECK(node.raft.next_deadline() == Instant::max());
    node.after(1h);
    CHECK(node.raft.role() == Role::follower);
    CHECK(node.raft.term() == Term{1});
}

TEST_CASE("a sole voter with an unreadable unapplied entry steps down for good", "[consensus][corrupt]") {
    auto node = sole_leader();
    REQUIRE(node.step(Unreadable{LogIndex{1}}).stepped_down);
    CHECK(node.raft.next_deadline() == Instant::max());
    CHECK(node.raft.unreadable() == LogIndex{1});
}

TEST_CASE("a stalled store ends leadership at once, until the store recovers", "[consensus][stall]") {
    auto node = sole_leader();
    const auto asked = node.step(ReadIndexRequest{RequestId{3}});
    CHECK(asked.reads.size() == 1);
    const auto out = node.step(StoreChanged{StoreCondition::stalled});
    REQUIRE(out.stepped_down);
    CHECK(out.stepped_down->term == Term{2});
    CHECK_FALSE(node.raft.holds_lease(node.now));
    CHECK(node.raft.next_deadline() == Instant::max());
    node.step(StoreChanged{StoreCondition::working});
    node.wake();
    node.persist();
    CHECK(node.raft.role() == Role::leader);
    CHECK(node.raft.term() == Term{3});
}

TEST_CASE("a local snapshot waits for a head, and keeps the trailing entries", "[consensus][snapshot][C-60]") {
    auto settings = settings_of('a');
    settings.snapshot_threshold = 4;
    settings.trailing_logs = 3;
    settings.trailing_payloads = 2;
    auto node = sole_leader(settings);
    for (std::uint64_t i = 0; i < 6; ++i) {
        node.step(command(i));
        node.persist();
    }
    node.now += 1h;
    CHECK_FALSE(node.step(Applied{LogIndex{8}, false}).write);

    const auto out = node.step(Applied{LogIndex{8}, true});
    REQUIRE(out.write);
    REQUIRE(out.write->snapshot);
    CHECK(out.write->snapshot->last == Position{Term{2}, LogIndex{8}});
    CHECK(out.write->snapshot->configuration == members("a"));
    CHECK(out.write->snapshot->configuration_index == LogIndex{1});
    CHECK(out.write->snapshot->first_kept == LogIndex{6});
    CHECK_FALSE(out.write->snapshot_payload);
    CHECK(node.raft.first_index() == LogIndex{6});
    CHECK_FALSE(node.step(Applied{LogIndex{8}, true}).write);
}

TEST_CASE("a snapshot is taken by size long before the interval is over", "[consensus][snapshot]") {
    auto settings = settings_of('a');
    settings.retain_bytes = 4000;
    settings.trailing_payloads = 2;
    auto node = sole_leader(settings);
    bool taken = false;
    for (std::uint64_t i = 0; i < 8 && !taken; ++i) {
        node.step(command(i, std::string(200, 'x')));
        const auto commit = node.persist().commit;
        taken = node.step(Applied{*commit, true}).write.has_value();
        CHECK(taken == (i == 5));
    }
}

// A leader that demoted itself leads until that entry is committed, and this node cannot know whether it is.
TEST_CASE("a restarted new sole voter waits for the old leader's lease", "[consensus][membership]") {
    auto state = stored("ab", {1});
    state.entries.push_back(
        {at(1, 3), EntryType::configuration, 0, std::make_shared<Configuration>(members("aB"))});
    Node node{'a', std::move(state)};
    CHECK(node.raft.next_deadline() >= node.now + settings_of('a').lease_timeout);

    node.wake();
    node.persist();
    CHECK(node.raft.role() == Role::leader);
}

TEST_CASE("a sole voter starts an election at once if a later change shows that the demotion is committed",
          "[consensus][membership]") {
    auto state = stored("ab", {1});
    for (const auto& [index, names] : {std::pair{3U, "aB"}, {4U, "a"}})
        state.entries.push_back(
            {at(1, index), EntryType::configuration, 0, std::make_shared<Configuration>(members(names))});
    Node node{'a', std::move(state)};
    CHECK(node.raft.next_deadline() <= node.now);
}

TEST_CASE("a sole voter answers other leaders with an error that has no term",
          "[consensus][follower][members]") {
    auto node = sole_leader();
    const auto term = GENERATE(1U, 2U, 9U);  // older, its own, newer
    AppendRequest heartbeat;
    heartbeat.term = Term{term};
    heartbeat.heartbeat = true;
    AppendRequest append;
    append.term = Term{term};
    append.prev = {Term{2}, LogIndex{2}};  // the node has this position, but from another cluster
    SnapshotRequest snapshot;
    snapshot.term = Term{term};
    snapshot.last = {Term{1}, LogIndex{9}};
    snapshot.configuration = members("bca");
    snapshot.configuration_index = LogIndex{1};
    for (const Message& message : {Message{heartbeat}, Message{append}, Message{snapshot}}) {
        const auto out = node.receive('b', message);
        CHECK(only<ErrorReply>(out).text == "this node is the only voter of another cluster");
        CHECK_FALSE(out.write);
        CHECK_FALSE(out.stepped_down);
        CHECK(out.close_connection.empty());
    }
    CHECK(node.raft.role() == Role::leader);
    CHECK(node.raft.term() == Term{2});
}

TEST_CASE("a sole voter with a damaged log accepts the lost entries", "[consensus][follower][members]") {
    auto state = stored("a", {2, 2});
    state.corrupt = {LogIndex{3}};
    Node node{'a', std::move(state)};
    AppendRequest heartbeat;
    heartbeat.term = Term{3};
    heartbeat.heartbeat = true;
    CHECK(only<AppendReply>(node.receive('b', heartbeat)).success);
}

TEST_CASE("a wiped bootstrap node does not elect itself from the first entries that it receives",
          "[consensus][follower][members][C-67]") {
    AppendRequest old;
    old.term = Term{3};
    old.first = LogIndex{1};
    old.entries = {configuration_entry(1, 1, "a"), entry(2, 2, EntryType::noop)};
    old.count = 2;
    old.commit = LogIndex{2};
    Node node{'a'};
    CHECK(only<AppendReply>(node.receive('b', old)).success);
    node.persist();
    CHECK(only<AppendReply>(node.receive('b', heartbeat_of_term(3))).success);
    CHECK(node.raft.next_deadline() > node.now);
    node.after(1h);  // the leader stopped before it had sent the whole log
    CHECK(node.raft.role() == Role::follower);
    CHECK(node.raft.term() == Term{3});

    auto state = stored("a", {2});  // after a restart in the middle of it too
    state.hard_state.term = Term{3};
    Node again{'a', std::move(state)};
    CHECK(again.raft.next_deadline() > again.now);
    again.after(1h);
    CHECK(again.raft.term() == Term{3});
    CHECK(only<AppendReply>(again.receive('b', heartbeat_of_term(3))).success);
}

TEST_CASE("a sole voter whose first election was interrupted leads under another address, too",
          "[consensus][start]") {
    Node node{'a', stored("a")};
    auto state = stored("a");
    state.hard_state = node.wake().write.value().hard_state.value();  // and no Noop: the disk was full
    auto settings = settings_of('a');
    settings.self.address = "10.0.9.9:50050";
    Node moved{settings, std::move(state)};
    CHECK(moved.raft.next_deadline() <= moved.now);
    moved.wake();
    moved.persist();
    CHECK(moved.raft.role() == Role::leader);
}
