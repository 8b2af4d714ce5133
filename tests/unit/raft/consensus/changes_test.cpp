// Membership changes and leadership transfers.
#include <algorithm>

#include "core/raft/consensus/membership.hpp"
#include "leader_fixture.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

namespace {

ConfChangeRequest change(std::uint64_t request_id, Change kind, char name, std::uint64_t prev = 0) {
    return {RequestId{request_id}, kind, id_of(name), server(name).address, LogIndex{prev}};
}
Node leader(const std::string& names = "abc") {
    Node node{'a', stored(names)};
    settle(node, win(node), names);
    REQUIRE(node.raft.commit_index() == LogIndex{2});
    return node;
}
std::vector<OutgoingMessage> timeout_now_requests(const Output& out) {
    std::vector<OutgoingMessage> found;
    for (const auto& [outgoing, message] : sent<TimeoutNowRequest>(out)) found.push_back(outgoing);
    return found;
}

}  // namespace

TEST_CASE("a new voter is a nonvoter until it has the leader's no-op", "[consensus][changes][C-89]") {
    auto node = leader();
    const auto first = node.step(change(1, Change::add_voter, 'd'));
    CHECK(first.accepted.empty());
    CHECK(*first.write.value().entries.at(0).configuration == members("abcD"));
    settle(node, first, "bc");
    CHECK(node.raft.latest_configuration() == members("abcD"));

    const auto probe = append_to(first, 'd');
    CHECK(probe.second.prev.index.value() + 1 == probe.second.first.value());
    const auto second = node.receive('d', append_ok(2, 0), probe.first.exchange);
    REQUIRE(second.accepted.size() == 1);
    CHECK(second.accepted[0].position == at(2, 4));
    CHECK(node.raft.latest_configuration() == members("abcd"));
}

TEST_CASE("a silent new voter is removed after 5 s, and the lease continues", "[consensus][changes][C-89]") {
    const auto names = GENERATE(as<std::string>{}, "abc", "a");
    auto node = [&] {
        if (names == "abc") return leader();
        Node sole{'a', stored("a")};
        sole.wake();
        sole.persist();
        sole.persist();
        return sole;
    }();
    const auto start = node.now;
    settle(node, node.step(change(1, Change::add_voter, 'd')), "bc");
    while (node.now - start < 6s) {
        CHECK(node.refusals.empty() == (node.now - start < 5s));
        auto out = node.wake();
        settle(node, std::move(out), "bc");
        REQUIRE(node.raft.holds_lease(node.now));
        if (node.raft.next_deadline() == Instant::max()) break;
    }
    REQUIRE(node.refusals.size() == 1);
    CHECK(client_text(node.refusals[0]) == "failed to add voter: d did not catch up");
    CHECK(node.raft.latest_configuration() == members(names));
}

// Seed 800355 of tests/sim: changes wait during a transfer, so the expired deadline fired again and again.
TEST_CASE("an expired promotion causes no busy loop during a transfer", "[consensus][changes][transfer]") {
    auto node = leader();
    settle(node, node.step(change(1, Change::add_voter, 'd')), "bc");
    const auto start = node.now;
    while (node.now - start < 4500ms) settle(node, node.wake(), "bc");
    settle(node, node.step(TransferLeadershipRequest{RequestId{2}, id_of('b')}), "bc");
    while (node.now - start < 5200ms) {
        settle(node, node.wake(), "bc");
        REQUIRE(node.raft.next_deadline() > node.now);
    }
    CHECK(node.refusals.empty());
    while (node.now - start < 7s && node.refusals.size() < 2) settle(node, node.wake(), "bc");
    CHECK(node.refusals.size() == 2);  // the transfer, and then the new voter
}

TEST_CASE("the error of a failed promotion includes the member's response", "[consensus][changes]") {
    auto node = leader();
    auto out = node.step(change(1, Change::add_voter, 'd'));
    settle(node, out, "bc");
    const auto asked = append_to(out, 'd');
    (void)node.receive('d', ErrorReply{"no, thank you"}, asked.first.exchange);
    const auto start = node.now;
    while (node.now - start < 6s && node.refusals.empty()) settle(node, node.wake(), "bc");
    REQUIRE(node.refusals.size() == 1);
    CHECK(client_text(node.refusals[0]) == "failed to add voter: d did not catch up, it says: no, thank you");
}

TEST_CASE("compat: a voter is added in one entry", "[consensus][changes]") {
    auto settings = settings_of('a');
    settings.add_voter_at_once = true;
    Node node{settings, stored("abc")};
    settle(node, win(node), "bc");
    const auto out = node.step(change(1, Change::add_voter, 'd'));
    CHECK(out.accepted.size() == 1);
    CHECK(node.raft.latest_configuration() == members("abcd"));
}

TEST_CASE("compat: the second voter of a cluster has one lease timeout to respond", "[consensus][changes]") {
    auto settings = settings_of('a');
    settings.add_voter_at_once = true;
    Node node{settings, stored("a")};
    node.wake();
    node.persist();
    node.persist();
    node.now += GENERATE(450ms, 10'000ms);  // within and after the first lease timeout of the term
    const bool silent = GENERATE(true, false);
    const auto start = node.now;
    settle(node, node.step(change(1, Change::add_voter, 'b')), silent ? "" : "b");
    CHECK(node.raft.role() == Role::leader);
    CHECK(node.raft.holds_lease(node.now) != silent);
    while (silent && node.raft.role() == Role::leader) node.wake();
    CHECK(node.now - start == (silent ? 2 * settings.lease_timeout : 0s));
}

TEST_CASE("a nonvoter that has caught up and is gone gets no vote", "[consensus][changes][C-89]") {
    Node node{'a', stored("aB")};
    node.wake();
    settle(node, node.persist(), "b");
    node.now += 1s;
    CHECK(node.step(change(1, Change::add_voter, 'b')).accepted.empty());
    while (node.refusals.empty() && node.raft.role() == Role::leader) node.wake();
    REQUIRE(node.refusals.size() == 1);
    CHECK(client_text(node.refusals[0]) == "failed to add voter: b did not catch up");
    CHECK(node.raft.latest_configuration() == members("aB"));
    CHECK(node.raft.holds_lease(node.now));
}

TEST_CASE("a second voter needs the whole log, because every commit depends on it",
          "[consensus][changes][C-89]") {
    auto settings = settings_of('a');
    settings.max_append_entries = 2;
    Node node{settings, stored("a")};
    node.wake();
    node.persist();
    node.persist();
    for (std::uint64_t request_id = 10; request_id < 16; ++request_id) {
        node.step(Proposed{RequestId{request_id}, Bytes::copy_of("block")});
        node.persist();
    }
    auto out = node.step(change(1, Change::add_voter, 'b'));
    const auto probe = append_to(out, 'b');
    node.persist();
    out = node.receive('b', append_rejected(probe.second.term.value(), 0), probe.first.exchange);
    const auto everything = node.raft.last().index.value();
    std::uint64_t match = 0;
    const auto pace = GENERATE(0s, 2s);  // five responses take longer than the wait for a silent member
    while (match < everything) {
        for (const auto until = node.now + pace; node.now < until;)
            for (const auto& [beat, append] : sent<AppendRequest>(node.wake()))
                if (append.heartbeat)
                    node.receive('b', append_ok(append.term.value(), everything), beat.exchange);
        CHECK(node.raft.latest_configuration() == members("aB"));
        const auto [outgoing, append] = append_to(out, 'b');
        match = append.prev.index.value() + append.count;
        out = node.receive('b', append_ok(append.term.value(), match), outgoing.exchange);
    }
    CHECK(node.refusals.empty());
    CHECK(node.raft.latest_configuration() == members("ab"));
}

TEST_CASE("a new voter needs the whole log if another voter is still catching up",
          "[consensus][changes][C-89]") {
    Node node{'a', stored("abcD")};
    run(node, win(node), "bcd", 2);
    std::vector<Output> undelivered;
    for (std::uint64_t block = 10; block < 14; ++block) {
        undelivered.push_back(node.step(command(block)));
        settle(node, undelivered.back(), "b");
    }
    REQUIRE(node.raft.commit_index() == node.raft.last().index);
    for (const auto until = node.now + 1s; node.now < until;) {
        const auto out = node.wake();
        answer_heartbeats(node, out, "cd");
        settle(node, out, "b");
    }
    node.step(change(1, Change::add_voter, 'd'));  // a commit would need three of four voters
    node.step(Tick{});
    CHECK(node.raft.latest_configuration() == members("abcD"));
    for (const auto& out : undelivered) settle(node, out, "d");
    CHECK(node.raft.latest_configuration() == members("abcd"));
}

TEST_CASE("a member whose latency exceeds the block time is promoted", "[consensus][changes]") {
    auto state = stored("abC");
    auto configuration = members("abC");
    configuration.servers[2].suffrage = Suffrage::staging;  // it lost acknowledged entries
    state.entries[0].configuration = std::make_shared<Configuration>(configuration);
    Node node{'a', state};
    std::vector<Output> undelivered;
    std::vector<Output> todo{win(node)};
    for (std::uint64_t block = 10; block < 20; ++block) {
        const auto before = std::exchange(undelivered, {});
        todo.push_back(node.after(100ms, command(block)));
        while (!todo.empty()) {
            const auto out = std::move(todo.back());
            todo.pop_back();
            for (auto& next : serve(node, out, "b")) todo.push_back(std::move(next));
            if (out.write) todo.push_back(node.persist());
            undelivered.push_back(out);
        }
        for (const auto& out : before)
            for (auto& next : serve(node, out, "c")) todo.push_back(std::move(next));
    }
    CHECK(node.raft.latest_configuration() == members("abc"));
}

TEST_CASE("acknowledgements from a nonvoter's old address do not count for its promotion",
          "[consensus][changes][C-89]") {
    Node node{'a', stored("abC")};
    settle(node, win(node), "bc");
    auto moved = change(1, Change::add_voter, 'c');
    moved.address = "elsewhere.test:50050";
    const auto asked = node.step(moved);
    CHECK(asked.accepted.empty());
    CHECK(asked.reconnect == std::vector{id_of('c')});

    const bool answers = GENERATE(true, false);
    settle(node, asked, answers ? "bc" : "b");
    const auto start = node.now;
    while (node.now - start < 6s && node.refusals.empty()) settle(node, node.wake(), answers ? "bc" : "b");
    CHECK(node.refusals.empty() == answers);
    const auto& server = node.raft.latest_configuration().servers.at(2);
    CHECK(server.address == moved.address);
    CHECK(server.suffrage == (answers ? Suffrage::voter : Suffrage::nonvoter));
}

TEST_CASE("a member that moves to an empty host gets as much time as a new one", "[consensus][changes][C-89]") {
    auto settings = settings_of('a');
    settings.max_append_entries = 2;
    Node node{settings, stored("abC", {1, 1, 1, 1, 1, 1})};
    run(node, win(node), "bc", 2);
    auto moved = change(1, Change::add_voter, 'c');
    moved.address = "elsewhere.test:50050";
    auto out = node.step(moved);
    std::uint64_t stored_index = 0;
    Instant disk_free_at = node.now;  // its disk takes two seconds for a batch
    std::vector<std::pair<OutgoingMessage, AppendRequest>> asked;
    while (node.refusals.empty() && !is_voter(node.raft.latest_configuration(), id_of('c'))) {
        for (const auto& one : sent<AppendRequest>(out))
            if (one.first.to == id_of('c')) asked.push_back(one);
        settle(node, out, "b");
        out = node.wake();
        const auto ready = std::find_if(asked.begin(), asked.end(), [&](const auto& one) {
            return one.second.count == 0 || node.now >= disk_free_at;
        });
        if (ready == asked.end()) continue;
        settle(node, out, "b");
        const auto [outgoing, append] = *ready;
        asked.erase(ready);
        const bool follows = append.heartbeat || append.prev.index.value() <= stored_index;
        const auto before = stored_index;
        if (append.count > 0) disk_free_at = node.now + 2s;
        if (follows && !append.heartbeat)
            stored_index = std::max(stored_index, append.prev.index.value() + append.count);
        out = node.receive('c', follows ? append_ok(2, before) : append_rejected(2, before), outgoing.exchange);
    }
    CHECK(node.refusals.empty());
}

TEST_CASE("a queued change fails with not_leader when leadership is lost", "[consensus][changes]") {
    auto node = leader();
    REQUIRE(node.step(change(1, Change::add_nonvoter, 'd')).accepted.size() == 1);
    CHECK(node.step(change(2, Change::add_nonvoter, 'e')).accepted.empty());
    AppendRequest other;
    other.term = Term{9};
    const auto out = node.receive('b', other);
    REQUIRE(out.refused.size() == 1);
    CHECK(out.refused[0].request_id == RequestId{2});
    CHECK(client_text(out.refused[0]) == "node is not the leader");
}

TEST_CASE("a change waits for the no-op and for the previous change, until its timeout",
          "[consensus][changes][C-69][C-70]") {
    auto settings = settings_of('a');
    settings.change_timeout = 1s;
    Node node{settings, stored("abc")};
    const auto first_output = win(node);
    CHECK(node.step(change(1, Change::add_nonvoter, 'd')).accepted.empty());
    settle(node, first_output, "bc");
    CHECK(node.raft.latest_configuration() == members("abcD"));

    CHECK(node.step(change(2, Change::add_nonvoter, 'e')).accepted.size() == 1);
    CHECK(node.step(change(3, Change::add_nonvoter, 'f')).accepted.empty());  // 2 is not committed
    while (node.refusals.empty()) answer_heartbeats(node, node.wake(), "bc");
    CHECK(node.raft.role() == Role::leader);
    CHECK(node.refusals.at(0).request_id == RequestId{3});
    CHECK(client_text(node.refusals.at(0)) == "timed out enqueuing operation");
}

TEST_CASE("a change that names another version is refused, and the error names both versions",
          "[consensus][changes][C-71]") {
    auto node = leader();
    const auto out = node.step(change(1, Change::add_nonvoter, 'd', 9));
    CHECK(client_text(out.refused.at(0)) == "configuration changed since 9 (latest is 1)");
    CHECK(node.step(change(2, Change::add_nonvoter, 'd', 1)).accepted.size() == 1);
}

TEST_CASE("a change of an unknown id appends an entry, and the last voter cannot be removed",
          "[consensus][changes][C-73][C-74]") {
    Node node{'a', stored("a")};
    node.wake();
    node.persist();
    node.persist();
    CHECK(node.step(change(1, Change::remove_server, 'z')).accepted.size() == 1);
    node.persist();
    const auto out = node.step(change(2, Change::demote_voter, 'a'));
    CHECK(client_text(out.refused.at(0)) ==
          "need at least one voter in configuration: {[{Nonvoter a a.test:50050}]}");
    CHECK(node.raft.role() == Role::leader);
}

// Seed 11076 of tests/sim: b removed c and lost the entry, and then c's longer log blocked b's election.
TEST_CASE("a membership change is sent only after it is on the leader's disk", "[consensus][changes]") {
    auto node = leader();
    const auto held_back = node.step(change(1, Change::remove_server, 'c'));
    REQUIRE(held_back.accepted.size() == 1);
    CHECK(sent<AppendRequest>(held_back).empty());
    CHECK(sent<AppendRequest>(node.step(command(2))).empty());  // later entries wait too

    const auto out = node.persist();
    CHECK(append_to(out, 'b').second.count == 2);
    CHECK_FALSE(sends_append_to(out, 'c'));  // the removed member must not be the only one with the entry
    const auto committed = node.receive('b', append_ok(2, 2), append_to(out, 'b').first.exchange);
    CHECK(append_to(committed, 'c').second.count == 2);  // and learns of it once
    CHECK(append_to(committed, 'c').second.commit == LogIndex{4});
    for (int i = 0; i < 20; ++i)
        for (const auto& outgoing : node.wake().send_now) CHECK(outgoing.to == id_of('b'));
}

TEST_CASE("a leader that removes itself commits the change with the other voters, steps down and can return",
          "[consensus][changes][C-75]") {
    auto node = leader();
    REQUIRE(node.step(change(1, Change::remove_server, 'a')).accepted.size() == 1);
    const auto asked = node.persist();
    node.receive('b', append_ok(2, 2), append_to(asked, 'b').first.exchange);
    CHECK(node.raft.role() == Role::leader);  // its own disk does not count
    const auto out = node.receive('c', append_ok(2, 2), append_to(asked, 'c').first.exchange);
    CHECK(out.commit == LogIndex{3});
    CHECK(append_to(out, 'b').second.commit == LogIndex{3});
    REQUIRE(out.stepped_down);
    CHECK(std::string{out.stepped_down->why} == "no longer a voter");
    CHECK(sent<VoteRequest>(node.after(10s)).empty());
    CHECK(node.step(command(2)).refused.at(0).why == RejectReason::not_leader);

    AppendRequest back;
    back.term = Term{3};
    back.prev = at(2, 3);
    back.first = LogIndex{4};
    back.entries = {configuration_entry(3, 4, "bca")};
    back.count = 1;
    CHECK(only<AppendReply>(node.receive('b', back)).success);
    CHECK(sent<VoteRequest>(node.wake()).size() == 2);
}

// Seed 40419 of tests/sim: after a later vote for itself, the restarted member did not recognise its own entry.
TEST_CASE("a leader that removed itself completes the change after a lost election and a restart",
          "[consensus][changes]") {
    auto state = stored("ab");
    state.entries.push_back(
        {at(2, 2), EntryType::configuration, 0, std::make_shared<Configuration>(members("Ab"))});
    state.hard_state = {Term{5}, Term{4}, GENERATE(as<std::string>{}, HardState::itself, address_of('a'))};
    Node node{'a', state};
    CHECK(only<VoteRequest>(node.wake()).ballot == Ballot::pre_vote);

    state.hard_state = {Term{5}, Term{4}, address_of('b')};  // another leader appended the entry
    Node follower{'a', state};
    CHECK(follower.raft.next_deadline() == Instant::max());  // it never campaigns
}

TEST_CASE("a leader that removed itself and stepped down campaigns to complete the change",
          "[consensus][changes]") {
    auto node = leader("ab");
    node.step(change(1, Change::remove_server, 'a'));
    node.persist();
    Output out;
    do out = node.wake();
    while (!out.stepped_down);
    CHECK(only<VoteRequest>(node.wake()).ballot == Ballot::pre_vote);
}

TEST_CASE("a member that another leader removed does not campaign after a restart",
          "[consensus][changes][C-36]") {
    const auto vote =
        GENERATE(HardState{Term{2}, Term{1}, address_of('a')}, HardState{Term{2}, Term{2}, address_of('b')},
                 HardState{Term{5}, Term{4}, address_of('b')});
    auto state = stored("abc", {2});
    state.entries.push_back(
        {at(2, 3), EntryType::configuration, 0, std::make_shared<Configuration>(members("Abc"))});
    state.hard_state = vote;
    Node node{'a', state};
    CHECK(sent<VoteRequest>(node.after(10s)).empty());
}

TEST_CASE("a transfer waits for the target, sends one TimeoutNow, and refuses writes",
          "[consensus][transfer][C-78]") {
    auto node = leader();
    const auto pending = node.step(command(1));
    const auto asked = node.step(TransferLeadershipRequest{RequestId{2}, id_of('c')});
    CHECK(timeout_now_requests(asked).empty());
    CHECK(client_text(node.step(command(3)).refused.at(0)) == "leadership transfer in progress");
    CHECK(client_text(node.step(change(4, Change::remove_server, 'b')).refused.at(0)) ==
          "leadership transfer in progress");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{5}, {}}).refused.at(0)) ==
          "leadership transfer in progress");
    CHECK(node.raft.holds_lease(node.now));

    const auto output = node.receive('c', append_ok(2, 2), append_to(pending, 'c').first.exchange);
    REQUIRE(timeout_now_requests(output).size() == 1);
    CHECK(timeout_now_requests(output)[0].to == id_of('c'));
    CHECK_FALSE(node.raft.holds_lease(node.now));  // the target may win at any moment now

    const auto done = node.receive('c', VoteRequest{Ballot::vote, Term{3}, at(2, 3), true});
    REQUIRE(done.done.size() == 1);
    CHECK(done.done[0].request_id == RequestId{2});
    CHECK(done.stepped_down);
    CHECK(only<VoteReply>(done).granted);
}

TEST_CASE("an invalid transfer target is reported, and the leader stays", "[consensus][transfer][C-79]") {
    auto node = leader("abC");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{1}, id_of('a')}).refused.at(0)) ==
          "cannot transfer leadership to itself");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{2}, id_of('z')}).refused.at(0)) ==
          "cannot find replication state for z");
    CHECK(client_text(node.step(TransferLeadershipRequest{RequestId{3}, id_of('c')}).refused.at(0)) ==
          "node is not a voter");
    const auto out = node.step(TransferLeadershipRequest{RequestId{4}, id_of('b')});
    const auto failed = node.step(
        Unanswered{id_of('b'), timeout_now_requests(out).at(0).exchange, "dial tcp: connection refused"});
    CHECK(client_text(failed.refused.at(0)) ==
          "failed to make TimeoutNow RPC to b: dial tcp: connection refused");
    CHECK(node.raft.role() == Role::leader);

    Node sole{'a', stored("aB")};
    sole.wake();
    sole.persist();
    CHECK(client_text(sole.step(TransferLeadershipRequest{RequestId{5}, {}}).refused.at(0)) ==
          "cannot find peer");
}

TEST_CASE("writes resume at most 2E after a transfer began", "[consensus][transfer][C-80]") {
    const bool silent = GENERATE(true, false);
    auto node = leader();
    const auto start = node.now;
    if (silent) node.step(command(9));
    auto out = node.step(TransferLeadershipRequest{RequestId{1}, id_of('b')});
    while (node.now - start < 2100ms) {
        out = node.wake();
        for (const auto& [outgoing, append] : sent<AppendRequest>(out))
            if (append.heartbeat) node.receive(outgoing.to.text().at(0), append_ok(2, 2), outgoing.exchange);
    }
    REQUIRE(node.refusals.size() == 1);
    CHECK(client_text(node.refusals[0]) == "leadership transfer timeout");
    CHECK(node.step(command(2)).accepted.size() == 1);
}

// Seed 801620 of tests/sim with control loops: the target obeyed TimeoutNow after its sender led again.
TEST_CASE("after an abandoned transfer the lease resumes only when a new no-op is committed",
          "[consensus][transfer][C-80]") {
    auto node = leader();
    node.step(TransferLeadershipRequest{RequestId{1}, id_of('b')});
    const auto start = node.now;
    Output out;
    while (node.raft.last().index == LogIndex{2}) {
        REQUIRE(node.now - start < 1100ms);
        out = node.wake();
        for (const auto& [outgoing, append] : sent<AppendRequest>(out))
            if (append.heartbeat) node.receive(outgoing.to.text().at(0), append_ok(2, 2), outgoing.exchange);
    }
    CHECK(client_text(node.refusals.at(0)) == "leadership transfer timeout");
    CHECK(node.raft.last() == at(2, 3));
    CHECK(append_to(out, 'b').second.count == 1);
    CHECK_FALSE(node.raft.holds_lease(node.now));
    CHECK_FALSE(node.receive('c', append_ok(2, 3), append_to(out, 'c').first.exchange).elected);
    CHECK_FALSE(node.raft.holds_lease(node.now));  // one disk of three
    node.persist();
    CHECK(node.raft.holds_lease(node.now));
}

TEST_CASE("a declined transfer needs no new no-op", "[consensus][transfer]") {
    auto node = leader();
    const auto asked =
        timeout_now_requests(node.step(TransferLeadershipRequest{RequestId{1}, id_of('b')})).at(0);
    const ErrorReply declined{"not eligible for leadership: paused"};
    node.receive('b', declined,
                 timeout_now_requests(node.receive('b', declined, asked.exchange)).at(0).exchange);
    CHECK(node.raft.holds_lease(node.now));
    CHECK(node.raft.last().index == LogIndex{2});
}

TEST_CASE("an unsent TimeoutNow keeps the lease, and the next voter is tried if none was named",
          "[consensus][transfer][C-79]") {
    auto node = leader();
    const bool named = GENERATE(true, false);
    const auto timeout_now = timeout_now_requests(node.step(TransferLeadershipRequest{
                                                      RequestId{1}, named ? id_of('b') : ServerId{}}))
                                 .at(0);
    CHECK_FALSE(node.raft.holds_lease(node.now));
    const auto out = node.step(Unanswered{id_of('b'), timeout_now.exchange, "connection refused", true});
    CHECK(out.refused.size() == (named ? 1 : 0));
    CHECK(timeout_now_requests(out).size() == (named ? 0 : 1));
    CHECK(node.raft.holds_lease(node.now) == named);
}

TEST_CASE("a follower accepts TimeoutNow only from its leader", "[consensus][transfer]") {
    Node node{'a', stored("abc")};
    node.receive('c', heartbeat_of_term(2));
    const auto late = only<ErrorReply>(node.receive('b', TimeoutNowRequest{}, Exchange{2}));
    CHECK(late.text == "not eligible for leadership: another member leads");
    CHECK(node.raft.role() == Role::follower);
    CHECK(sent<TimeoutNowReply>(node.receive('c', TimeoutNowRequest{}, Exchange{3})).size() == 1);
    CHECK(node.raft.role() == Role::candidate);
}

TEST_CASE("TimeoutNow from a deposed leader is declined, however long its successor is silent",
          "[consensus][transfer]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    node.after(1s);
    SECTION("the successor was heard") {
        node.receive('c', heartbeat_of_term(3));
        node.wake();  // the election timeout expires, but others may still hear that leader
        CHECK(node.raft.leader().id.empty());
    }
    SECTION("the successor got this node's vote") {
        CHECK(only<VoteReply>(node.receive('c', vote(3, at(1, 1)))).granted);
    }
    node.persist();
    CHECK(sent<ErrorReply>(node.receive('b', TimeoutNowRequest{}, Exchange{2})).size() == 1);
    CHECK(node.raft.term() == Term{3});
    node.receive('b', heartbeat_of_term(4));
    node.persist();
    CHECK(sent<TimeoutNowReply>(node.receive('b', TimeoutNowRequest{}, Exchange{3})).size() == 1);
}

TEST_CASE("a declining target is skipped, or asked twice if it was named", "[consensus][transfer]") {
    auto node = leader();
    const ErrorReply declined{"not eligible for leadership: paused"};
    SECTION("the leader chose the target: it tries the next voter") {
        const auto first = timeout_now_requests(node.step(TransferLeadershipRequest{RequestId{1}, {}})).at(0);
        CHECK(first.to == id_of('b'));
        const auto second = timeout_now_requests(node.receive('b', declined, first.exchange)).at(0);
        CHECK(second.to == id_of('c'));
        const auto out = node.receive('c', declined, second.exchange);
        CHECK(client_text(out.refused.at(0)) ==
              "failed to make TimeoutNow RPC to c: not eligible for leadership: paused");
        CHECK(node.raft.holds_lease(node.now));
    }
    SECTION("the caller named the target: the leader repeats the request at once") {
        const auto first =
            timeout_now_requests(node.step(TransferLeadershipRequest{RequestId{1}, id_of('b')})).at(0);
        const auto second = timeout_now_requests(node.receive('b', declined, first.exchange)).at(0);
        CHECK(second.to == id_of('b'));
        CHECK(node.receive('b', declined, second.exchange).refused.size() == 1);
    }
}

TEST_CASE("TimeoutNow makes a voter a candidate without a pre-vote, and its requests carry the transfer flag",
          "[consensus][transfer][C-77]") {
    Node node{'a', stored("abc")};
    const auto out = node.receive('b', TimeoutNowRequest{});
    CHECK(sent<TimeoutNowReply>(out).size() == 1);
    CHECK(out.send_now.size() == 1);
    CHECK(out.write.value().hard_state == HardState{Term{2}, Term{2}, HardState::itself});
    const auto asked = sent<VoteRequest>(node.persist());
    REQUIRE(asked.size() == 2);
    CHECK(asked[0].second.ballot == Ballot::vote);
    CHECK(asked[0].second.transfer);
}

TEST_CASE("TimeoutNow to a nonvoter raises no term and is answered with the reason",
          "[consensus][transfer][C-81]") {
    Node node{'a', stored("bcA")};
    const auto out = node.receive('b', TimeoutNowRequest{});
    CHECK(only<ErrorReply>(out).text == "not eligible for leadership: not a voter");
    CHECK(node.raft.term() == Term{1});
}

TEST_CASE("a paused node declines once, and only if another member is known to be eligible",
          "[consensus][transfer][C-88]") {
    Node node{'a', stored("abc")};
    node.step(EligibilityChanged{false, true, "paused 100%"});
    const auto first = node.receive('b', TimeoutNowRequest{});
    CHECK(only<ErrorReply>(first).text == "not eligible for leadership: paused 100 ");
    CHECK_FALSE(first.write);
    SECTION("the second within 10 s is obeyed") {
        node.now += 9s;
        CHECK(sent<TimeoutNowReply>(node.receive('b', TimeoutNowRequest{}, Exchange{2})).size() == 1);
        CHECK(node.raft.role() == Role::candidate);
    }
    SECTION("after that it may decline again") {
        node.now += 11s;
        CHECK(sent<ErrorReply>(node.receive('b', TimeoutNowRequest{}, Exchange{2})).size() == 1);
    }
    SECTION("it obeys if no other member is eligible") {
        node.step(EligibilityChanged{false, false, "paused"});
        CHECK(sent<TimeoutNowReply>(node.receive('c', TimeoutNowRequest{}, Exchange{2})).size() == 1);
    }
}

TEST_CASE("on slow disks a leader waits for a target whose vote follows an earlier flush",
          "[consensus][transfer]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.now += 800ms;
    settle(node, node.answer('b', node.persist(), VoteReply{Ballot::vote, Term{2}, true}), "bc");
    const auto asked =
        timeout_now_requests(node.step(TransferLeadershipRequest{RequestId{1}, id_of('b')})).at(0);
    node.receive('b', TimeoutNowReply{}, asked.exchange);
    const auto began = node.now;
    while (node.refusals.empty() && node.now < began + 9s) settle(node, node.wake(), "c");
    CHECK(node.now > began + 1500ms);
    CHECK(node.now <= began + 2s);
}

TEST_CASE("on slow disks a target keeps its candidacy while its vote waits for an earlier flush",
          "[consensus][transfer]") {
    Node node{'a', stored("abc")};
    for (std::uint64_t term = 2; term < 40; term += 2) {
        node.receive('b', heartbeat_of_term(term));
        node.now += 800ms;
        node.persist();
        node.receive('b', TimeoutNowRequest{});
        node.after(1500ms);
        REQUIRE(sent<VoteRequest>(node.persist()).size() == 2);
    }
}
