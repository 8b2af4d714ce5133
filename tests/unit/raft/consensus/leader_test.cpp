// A leader of three voters: replication, commit, lease, reads, and stepping down.
#include <deque>

#include "leader_fixture.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

TEST_CASE("a leader with an unreadable unapplied entry steps down and receives it again",
          "[consensus][leader][corrupt]") {
    Node node{'a', stored("abc", {1, 1})};
    run(node, win(node), "bc", 2);
    REQUIRE(node.raft.holds_lease(node.now));
    const auto out = node.step(Unreadable{LogIndex{2}});
    REQUIRE(out.stepped_down);
    CHECK(std::string{out.stepped_down->why} == "an entry of the log cannot be read");
    CHECK(node.raft.role() == Role::follower);
    CHECK(sent<VoteRequest>(node.after(9s)).empty());

    AppendRequest again;
    again.term = Term{3};
    again.prev = at(1, 1);
    again.first = LogIndex{2};
    again.count = 1;
    again.entries = {entry(1, 2)};
    CHECK(only<AppendReply>(node.receive('b', again)).success);
    node.persist();
    CHECK(sent<VoteRequest>(node.wake()).size() == 2);
}

TEST_CASE("a leader with an unreadable applied entry stays, and sends the snapshot instead",
          "[consensus][leader][corrupt][snapshot]") {
    Node node{'a', stored("abc", {1, 1})};
    run(node, win(node), "b", 2);
    node.step(Applied{node.raft.commit_index(), true});
    const auto out = node.step(Unreadable{LogIndex{2}});
    CHECK_FALSE(out.stepped_down);
    CHECK(out.write.value().snapshot.value().first_kept == LogIndex{3});
    CHECK(node.raft.first_index() == LogIndex{3});
    CHECK(node.raft.holds_lease(node.now));
}

TEST_CASE("the Noop comes first, and nothing of an older term is committed by counting",
          "[consensus][leader][C-49]") {
    auto settings = settings_of('a');
    settings.max_append_entries = 1;
    Node node{settings, stored("abc", {1, 1})};
    const auto first_output = win(node);
    const auto& noop = first_output.write.value().entries.at(0);
    CHECK(noop.type == EntryType::noop);
    CHECK(noop.data.empty());
    CHECK(noop.position == at(2, 4));

    // Entry 2 is on a quorum of disks, and that alone commits nothing.
    node.persist();
    const auto next = node.receive('b', append_rejected(2, 1), append_to(first_output, 'b').first.exchange);
    CHECK(append_to(next, 'b').second.first == LogIndex{2});
    CHECK(append_to(next, 'b').second.count == 1);
    auto rest = node.receive('b', append_ok(2, 1), append_to(next, 'b').first.exchange);
    CHECK_FALSE(rest.commit);
    for (std::uint64_t index = 3; index <= 4; ++index) {
        CHECK(node.raft.commit_index() == LogIndex{});
        for (const auto& [outgoing, append] : sent<AppendRequest>(rest))
            if (append.first == LogIndex{index}) node.receive('b', append_ok(2, index - 1), outgoing.exchange);
    }
    CHECK(node.raft.commit_index() == LogIndex{4});
}

TEST_CASE("heartbeats have the form that hashicorp/raft answers outside its main loop",
          "[consensus][leader][C-11]") {
    Node node{'a', stored("abc", {1, 1})};
    const auto beat = heartbeat_to(win(node), 'b').second;
    CHECK(beat.prev == Position{});
    CHECK(beat.count == 0);
    CHECK(beat.commit == LogIndex{});
    CHECK(beat.term == Term{2});
}

TEST_CASE("heartbeats leave every T/10 to 2T/10, one at a time", "[consensus][leader][C-56]") {
    Node node{'a', stored("abc")};
    auto last = heartbeat_to(win(node), 'b');
    for (int i = 0; i < 15; ++i) {
        node.receive('b', append_ok(2, 1), last.first.exchange);
        const auto before = node.now;
        Output out;
        do {
            out = node.wake();
            serve(node, out, "c");
        } while (!sends_heartbeat_to(out, 'b'));
        last = heartbeat_to(out, 'b');
        CHECK(node.now - before <= 200ms);
    }
}

TEST_CASE("two heartbeats fit into a lease, but the interval stays between T/10 and 2T/10",
          "[consensus][leader][C-56]") {
    const auto [lease, apart] =
        GENERATE(table<Duration, Duration>({{500ms, 200ms}, {400ms, 160ms}, {200ms, 100ms}}));
    auto settings = settings_of('a');
    settings.lease_timeout = lease;
    Node node{settings, stored("abc")};
    settle(node, win(node), "bc");
    std::vector<Instant> beats;
    while (beats.size() < 8) {
        const auto out = node.wake();
        if (sends_heartbeat_to(out, 'b')) beats.push_back(node.now);
        settle(node, out, "bc");
    }
    for (std::size_t i = 3; i < beats.size(); ++i) CHECK(beats[i] - beats[i - 1] == apart);
}

TEST_CASE("heartbeats leave in rounds, and a member that answered late is back in step soon",
          "[consensus][leader][C-56]") {
    Node node{'a', stored("abc")};
    auto out = win(node);
    auto held = heartbeat_to(out, 'b').first.exchange;
    settle(node, out, "c");
    for (int i = 0; i < 4; ++i) settle(node, node.wake(), "c");  // c has had rounds of its own meanwhile
    settle(node, node.receive('b', append_ok(2, 1), held), "bc");
    settle(node, node.receive('b', append_ok(2, 1), append_to(out, 'b').first.exchange), "bc");
    int rounds = 0;
    int together = 0;
    for (int i = 0; i < 60; ++i) {
        out = node.wake();
        const bool both = sends_heartbeat_to(out, 'b') && sends_heartbeat_to(out, 'c');
        if (sends_heartbeat_to(out, 'b') || sends_heartbeat_to(out, 'c')) ++rounds;
        if (both) ++together;
        settle(node, out, "bc");
    }
    CHECK(rounds > 10);
    CHECK(together >= rounds - 6);
}

TEST_CASE("a member gets a heartbeat every T/10 while a block is on its way", "[consensus][leader][C-56]") {
    Node node{'a', stored("abc")};
    run(node, win(node), "bc", 5);
    node.step(command(1));
    std::vector<Instant> beats;
    while (beats.size() < 4) {
        const auto out = node.wake();
        if (sends_heartbeat_to(out, 'b')) beats.push_back(node.now);
        answer_heartbeats(node, out, "bc");
    }
    CHECK(beats.back() - beats.front() == 300ms);
}

TEST_CASE("two disks commit while the leader's own is slow", "[consensus][leader][commit]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    auto out = node.step(command(1));  // never persisted here
    CHECK_FALSE(node.raft.commit_index() == LogIndex{3});
    node.receive('b', append_ok(2, 2), append_to(out, 'b').first.exchange);
    CHECK(node.raft.commit_index() == LogIndex{2});
    node.receive('c', append_ok(2, 2), append_to(out, 'c').first.exchange);
    CHECK(node.raft.commit_index() == LogIndex{3});
}

TEST_CASE("a new commit index is announced at once, and an idle leader then announces nothing",
          "[consensus][leader][C-57]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    const auto out = node.step(command(1));
    node.persist();
    const auto commit = node.receive('b', append_ok(2, 2), append_to(out, 'b').first.exchange);
    REQUIRE(commit.commit == LogIndex{3});
    CHECK(append_to(commit, 'b').second.commit == LogIndex{3});
    CHECK(append_to(commit, 'b').second.count == 0);
}

TEST_CASE("the connection for entries is never idle for TCP's shortest retransmission timeout",
          "[consensus][leader][idle]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    auto last = node.now;
    for (const auto end = node.now + 3s; node.now < end;) {
        const auto out = node.wake();
        REQUIRE(node.now - last < 200ms);
        if (sends_append_to(out, 'b')) last = node.now;
        settle(node, out, "bc");
    }
}

TEST_CASE("at most two requests are on their way to one member, and a batch is bounded by bytes and count",
          "[consensus][leader][batch]") {
    auto settings = settings_of('a');
    settings.max_append_entries = 4;
    settings.max_append_bytes = 100;
    Node node{settings, stored("abc")};
    settle(node, win(node), "bc");
    auto first = node.step(command(1, std::string(300, 'x')));  // exceeds the limit, so it is sent alone
    CHECK(append_to(first, 'b').second.count == 1);
    auto second = node.step(command(2, std::string(40, 'x')));
    CHECK(sends_append_to(second, 'b'));
    for (std::uint64_t i = 3; i < 9; ++i)
        CHECK_FALSE(sends_append_to(node.step(command(i, std::string(40, 'x'))), 'b'));
    auto third = node.receive('b', append_ok(2, 2), append_to(first, 'b').first.exchange);
    CHECK(append_to(third, 'b').second.first == LogIndex{5});
    CHECK(append_to(third, 'b').second.count == 2);

    for (std::uint64_t i = 9; i < 20; ++i) node.step(command(i, "x"));
    node.receive('b', append_ok(2, 3), append_to(second, 'b').first.exchange);
    auto last = node.receive('b', append_ok(2, 4), append_to(third, 'b').first.exchange);
    CHECK(append_to(last, 'b').second.count == 4);
}

TEST_CASE("a refusal moves the search to the hint, a lost request repeats it after a pause",
          "[consensus][leader][C-52]") {
    Node node{'a', stored("abc", {1, 1, 1, 1, 1, 1})};
    const auto first_output = win(node);
    auto next = node.receive('b', append_rejected(2, 3), append_to(first_output, 'b').first.exchange);
    CHECK(append_to(next, 'b').second.prev == at(1, 3));
    CHECK(append_to(next, 'b').second.count == 5);

    const auto lost = node.step(Unanswered{id_of('b'), append_to(next, 'b').first.exchange});
    CHECK_FALSE(sends_append_to(lost, 'b'));
    Output again;
    const auto before = node.now;
    do again = node.wake();
    while (!sends_append_to(again, 'b'));
    CHECK(node.now - before <= 20ms);
    // An empty probe comes before the entries are read and sent again.
    CHECK(append_to(again, 'b').second.prev == at(1, 3));
    CHECK(append_to(again, 'b').second.count == 0);
    next = node.receive('b', append_ok(2, 3), append_to(again, 'b').first.exchange);
    // The lost append may have been too large for the link, so its entries come in smaller ones.
    CHECK(append_to(next, 'b').second.count == 2);
    for (const auto& [outgoing, append] : sent<AppendRequest>(next))
        if (outgoing.to == id_of('b') && !append.heartbeat)
            node.receive('b', append_ok(2, 3), outgoing.exchange);
    node.persist();
    CHECK(node.raft.commit_index() == LogIndex{8});
}

// Otherwise it would end the hold of a wiped voter in the middle of the log.
TEST_CASE("a probe after a failure announces no commit index", "[consensus][leader]") {
    Node node{'a', stored("abc", {1, 1, 1, 1, 1, 1})};
    settle(node, win(node), "bc");
    REQUIRE(node.raft.commit_index() == LogIndex{8});
    auto out = node.step(command(1));
    node.step(Unanswered{id_of('b'), append_to(out, 'b').first.exchange});
    do out = node.wake();
    while (!sends_append_to(out, 'b'));
    const auto probe = append_to(out, 'b');
    CHECK(probe.second.count == 0);
    CHECK(probe.second.commit == LogIndex{});
    const auto next = node.receive('b', append_ok(2, 8), probe.first.exchange);
    CHECK(append_to(next, 'b').second.commit == LogIndex{8});
}

TEST_CASE("a leader with an answer outstanding sleeps", "[consensus][leader][idle]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.step(command(1));  // never answered
    for (int wakes = 0; wakes < 100; ++wakes) {
        const auto before = node.now;
        serve(node, node.wake(), "");
        if (node.raft.role() != Role::leader) break;
        CHECK(node.now > before);
    }
}

TEST_CASE("the pause between lost requests never exceeds T/2", "[consensus][leader]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    auto out = node.step(command(1));
    Duration longest{};
    auto failed = node.now;
    for (int i = 0; i < 15; ++i) {
        node.step(Unanswered{id_of('b'), append_to(out, 'b').first.exchange});
        failed = node.now;
        int wakes = 0;
        do {
            out = node.wake();
            serve(node, out, "c");
            REQUIRE(++wakes < 100);
            REQUIRE(node.raft.role() == Role::leader);
        } while (!sends_append_to(out, 'b'));
        longest = std::max(longest, node.now - failed);
    }
    CHECK(longest == 500ms);
}

TEST_CASE("a sign of life ends the pause after lost requests, and is no contact", "[consensus][leader]") {
    Node node{'a', stored("abc")};
    const auto first = win(node);
    settle(node, first, "c");
    node.step(Unanswered{id_of('b'), heartbeat_to(first, 'b').first.exchange});
    node.step(Unanswered{id_of('b'), append_to(first, 'b').first.exchange});
    const auto lease = node.raft.leading_until();
    node.now += 1ms;
    CHECK(node.step(SignOfLife{id_of('x')}).send_now.empty());

    const auto out = node.step(SignOfLife{id_of('b')});
    CHECK(sends_heartbeat_to(out, 'b'));
    CHECK(sends_append_to(out, 'b'));
    CHECK(node.raft.leading_until() == lease);
    // A quick restart can fall between two heartbeats, so that none fails.
    CHECK(sends_heartbeat_to(node.step(SignOfLife{id_of('c')}), 'c'));
}

TEST_CASE("a higher term in any response makes the leader step down", "[consensus][leader][C-53]") {
    const bool heartbeat = GENERATE(true, false);
    Node node{'a', stored("abc")};
    const auto first_output = win(node);
    settle(node, first_output, "c");
    const auto out = node.receive('b', AppendReply{Term{9}, LogIndex{1}, false, false},
                                  request_to(first_output, 'b', heartbeat).first.exchange);
    REQUIRE(out.stepped_down);
    CHECK(out.stepped_down->term == Term{2});
    CHECK(node.raft.term() == Term{9});
    CHECK(node.raft.role() == Role::follower);
}

TEST_CASE("a leader that steps down for its successor names no other cause", "[consensus][leader][transfer]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    const auto out = node.receive('b', vote(3, at(2, 9), true));
    REQUIRE(out.stepped_down);
    CHECK(std::string{out.stepped_down->why} == "its successor has begun the election");
}

TEST_CASE("a leader whose members respond after 300 ms stays leader, because heartbeats are pipelined",
          "[consensus][leader][C-90]") {
    Node node{'a', stored("abc")};
    std::deque<std::pair<Instant, OutgoingMessage>> in_flight;
    const auto post = [&](const Output& out) {
        for (const auto& [outgoing, append] : sent<AppendRequest>(out))
            in_flight.emplace_back(node.now + 300ms, outgoing);
    };
    post(win(node));
    node.persist();
    const auto start = node.now;
    std::size_t most = 0;
    while (node.now < start + 5s) {
        const auto wakes = node.raft.next_deadline();
        if (in_flight.front().first > wakes) {
            post(node.wake());
        } else {
            node.now = in_flight.front().first;
            const auto outgoing = in_flight.front().second;
            in_flight.pop_front();
            post(node.receive(outgoing.to.text().at(0), append_ok(2, 2), outgoing.exchange));
        }
        REQUIRE(node.raft.role() == Role::leader);
        most = std::max(most, in_flight.size());
    }
    CHECK(most <= 2 * (4 + 2));
}

TEST_CASE("the lease counts from the send time of the request", "[consensus][leader][C-90]") {
    Node node{'a', stored("abc")};
    const auto first_output = win(node);
    const auto left = node.now;
    node.persist();
    node.now += 300ms;
    node.receive('b', append_ok(2, 2), append_to(first_output, 'b').first.exchange);
    CHECK(node.raft.holds_lease(left + 499ms));
    CHECK_FALSE(node.raft.holds_lease(left + 500ms));
}

TEST_CASE("a leader without responses from a quorum falls silent after L, and steps down after 2L",
          "[consensus][leader][C-54]") {
    Node node{'a', stored("abc")};
    const auto first_output = win(node);
    node.persist();
    node.receive('b', append_ok(2, 2), append_to(first_output, 'b').first.exchange);
    const auto left = node.now;
    Output out;
    do {
        out = node.wake();
        // Failures free the pipeline, so that only the rule keeps the leader from sending.
        for (const auto& outgoing : out.send_now) node.step(Unanswered{outgoing.to, outgoing.exchange});
        if (node.now - left < 500ms) continue;
        CHECK_FALSE(node.raft.holds_lease(node.now));
        CHECK(out.send_now.empty());
    } while (!out.stepped_down);
    CHECK(node.now - left == 1s);
    CHECK(std::string{out.stepped_down->why} == "no contact with a quorum");
}

TEST_CASE("a leader whose lease has ended waits for late responses, but hinders no candidate",
          "[consensus][leader][lease]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    const auto proposed = node.step(command(1));
    node.persist();
    const VoteRequest pre_vote{Ballot::pre_vote, Term{3}, at(2, 3), false};
    node.after(490ms);
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote)).granted);
    CHECK_FALSE(node.after(300ms).stepped_down);
    CHECK(node.step(command(2)).refused.at(0).why == RejectReason::not_leader);

    SECTION("the responses come") {
        const auto late = node.receive('b', append_ok(2, 2), append_to(proposed, 'b').first.exchange);
        CHECK(late.commit == LogIndex{3});
        CHECK_FALSE(node.raft.holds_lease(node.now));
        settle(node, late, "b");
        CHECK(node.raft.holds_lease(node.now));
        CHECK(node.raft.term() == Term{2});
    }
    SECTION("a candidate asks") {
        CHECK(only<VoteReply>(node.receive('c', pre_vote)).granted);
        const auto out = node.receive('c', vote(3, at(2, 3)));
        CHECK(out.stepped_down);
        CHECK(only<VoteReply>(out).granted);
    }
}

TEST_CASE("a leader steps down if all responses come too late for a lease", "[consensus][leader][lease]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    std::deque<std::pair<Instant, Output>> in_flight;
    const auto start = node.now;
    while (node.raft.role() == Role::leader) {
        REQUIRE(node.now - start < 2s);
        auto out = node.after(10ms);
        in_flight.emplace_back(node.now + 550ms, std::move(out));
        for (; in_flight.front().first <= node.now; in_flight.pop_front())
            for (auto& next : serve(node, in_flight.front().second, "bc"))
                in_flight.emplace_back(node.now + 550ms, std::move(next));
    }
    CHECK(node.now - start <= 1s);
}

TEST_CASE("a leader that was frozen rejects its first request", "[consensus][leader][C-90]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    CHECK(node.raft.holds_lease(node.now));
    node.now += 10s;
    CHECK_FALSE(node.raft.holds_lease(node.now));
    const auto out = node.step(command(1));
    CHECK(out.stepped_down);
    CHECK(out.refused.at(0).why == RejectReason::not_leader);
}

TEST_CASE("a rejected append does not extend the lease", "[consensus][lease]") {
    Node node{'a', stored("abc", {1, 1})};
    const auto first_output = win(node);
    node.receive('b', append_rejected(2, 1), append_to(first_output, 'b').first.exchange);
    CHECK_FALSE(node.raft.holds_lease(node.now));
}

TEST_CASE("a read is confirmed only by responses to later requests", "[consensus][read][C-92]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    Output beat;
    do beat = node.wake();
    while (!sends_heartbeat_to(beat, 'b'));

    const auto asked = node.step(ReadIndexRequest{RequestId{5}});
    CHECK(asked.reads.empty());
    CHECK(node.receive('b', append_ok(2, 2), heartbeat_to(beat, 'b').first.exchange)
              .reads.empty());  // sent before the read
    const auto fresh = heartbeat_to(asked, 'b');
    CHECK(node.receive('b', append_rejected(2, 2), fresh.first.exchange).reads.empty());
    const auto ready = node.receive('c', append_ok(2, 2), heartbeat_to(asked, 'c').first.exchange);
    REQUIRE(ready.reads.size() == 1);
    CHECK(ready.reads[0].index == LogIndex{2});
}

TEST_CASE("a nonvoter confirms no read", "[consensus][read][C-92]") {
    Node node{'a', stored("abC")};
    settle(node, win(node), "bc");
    auto out = node.step(ReadIndexRequest{RequestId{5}});
    const auto fresh = heartbeat_to(out, 'b');
    while (!sends_heartbeat_to(out, 'c')) out = node.wake();
    CHECK(node.receive('c', append_ok(2, 2), heartbeat_to(out, 'c').first.exchange).reads.empty());
    CHECK(node.receive('b', append_ok(2, 2), fresh.first.exchange).reads.size() == 1);
}

TEST_CASE("waiting reads are refused when leadership is lost", "[consensus][read]") {
    Node node{'a', stored("abc")};
    const auto first_output = win(node);
    node.step(ReadIndexRequest{RequestId{5}});
    const auto out = node.receive('b', AppendReply{Term{9}, LogIndex{1}, false, false},
                                  heartbeat_to(first_output, 'b').first.exchange);
    CHECK(out.refused.at(0).why == RejectReason::leadership_lost);
}

namespace {

Configuration with_b_staging() {
    auto waiting = members("abc");
    waiting.servers.at(1).suffrage = Suffrage::staging;
    return waiting;
}

}  // namespace

TEST_CASE("a member that lost acknowledged entries does not count until it has caught up",
          "[consensus][leader][C-87]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    Output beat;
    do {
        beat = node.wake();
        serve(node, beat, "c");
    } while (!sends_heartbeat_to(beat, 'b'));

    const auto alarm = node.receive('b', append_ok(2, 0), heartbeat_to(beat, 'b').first.exchange);
    CHECK(alarm.lost_log == std::vector{id_of('b')});
    REQUIRE(alarm.write);
    CHECK(*alarm.write->entries.at(0).configuration == with_b_staging());

    SECTION("the leader promotes it again") {
        run(node, alarm, "bc", 40);
        CHECK(node.raft.latest_configuration() == members("abc"));
    }
    SECTION("unless an operator takes its vote meanwhile") {
        run(node, alarm, "c", 1);
        settle(node, node.step(ConfChangeRequest{RequestId{1}, Change::demote_voter, id_of('b'), {}, {}}), "c");
        run(node, node.wake(), "bc", 40);
        CHECK(node.raft.latest_configuration() == members("aBc"));
    }
    CHECK(node.raft.commit_index() == node.raft.last().index);
}

// Others may have been told that a block is committed because this member had it.
TEST_CASE("an operator cannot promote a member that lost its log before it has caught up",
          "[consensus][leader][C-87]") {
    auto settings = settings_of('a');
    settings.max_append_entries = 1;
    Node node{settings, stored("abc")};
    settle(node, win(node), "bc");
    settle(node, node.step(command(1)), "bc");
    Output beat;
    do {
        beat = node.wake();
        serve(node, beat, "c");
    } while (!sends_heartbeat_to(beat, 'b'));
    settle(node, node.receive('b', append_ok(2, 0), heartbeat_to(beat, 'b').first.exchange), "c");
    std::vector<Output> todo{
        node.step(ConfChangeRequest{RequestId{9}, Change::add_voter, id_of('b'), server('b').address, {}})};
    std::uint64_t match = 0;
    while (node.raft.latest_configuration() != members("abc")) {
        if (todo.empty()) todo.push_back(node.wake());
        const auto out = std::move(todo.back());
        todo.pop_back();
        for (auto& more : serve(node, out, "c")) todo.push_back(std::move(more));
        for (const auto& [outgoing, append] : sent<AppendRequest>(out)) {
            if (outgoing.to != id_of('b') || append.heartbeat) continue;
            match = append.prev.index.value() + append.count;
            const auto committed = node.raft.commit_index().value();
            todo.push_back(node.receive('b', append_ok(append.term.value(), match), outgoing.exchange));
            if (match < committed) CHECK(node.raft.latest_configuration() == with_b_staging());
        }
        if (out.write) todo.push_back(node.persist());
    }
    CHECK(match > 3);
}

// Seed 9200145 of tests/sim: its response arrived long after it had been cut off.
TEST_CASE("a member that lost its log is promoted only while it is reachable", "[consensus][leader][C-87]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    Output beat;
    do beat = node.wake();
    while (!sends_heartbeat_to(beat, 'b'));
    std::vector<Output> todo{node.receive('b', append_ok(2, 0), heartbeat_to(beat, 'b').first.exchange)};
    std::optional<OutgoingMessage> last;
    while (!last) {
        if (todo.empty()) todo.push_back(node.wake());
        const auto out = std::move(todo.back());
        todo.pop_back();
        for (const auto& [outgoing, append] : sent<AppendRequest>(out))
            if (outgoing.to == id_of('b') && append.first.value() + append.count == 4) last = outgoing;
        for (auto& more : serve(node, out, last ? "c" : "bc")) todo.push_back(std::move(more));
        if (out.write) todo.push_back(node.persist());
    }
    const auto late = node.now + 600ms;
    while (node.now < late) settle(node, node.wake(), "c");
    const auto answered = node.receive('b', append_ok(2, 2), last->exchange);
    CHECK(node.raft.latest_configuration() == with_b_staging());
    run(node, answered, "bc", 40);
    CHECK(node.raft.latest_configuration() == members("abc"));
}

TEST_CASE("a delayed response is not mistaken for a lost log", "[consensus][leader][C-87]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    Output beat;
    do beat = node.wake();
    while (!sends_heartbeat_to(beat, 'b'));
    const auto asked = node.step(command(1));
    node.receive('b', append_ok(2, 2), append_to(asked, 'b').first.exchange);
    CHECK(node.receive('b', append_ok(2, 2), heartbeat_to(beat, 'b').first.exchange).lost_log.empty());
}

TEST_CASE("a lagging member gets the snapshot and later entries, and a conflicting tail is repaired",
          "[consensus][leader][snapshot][C-51][C-59][C-65]") {
    auto state = stored("abc");
    state.entries.clear();
    state.snapshot = SnapshotMark{at(1, 10), members("abc"), LogIndex{1}, LogIndex{11}};
    state.snapshot_has_payload = true;
    Node node{'a', state};
    const auto first_output = win(node);
    node.persist();
    const auto snap = node.receive('b', append_rejected(2, 3), append_to(first_output, 'b').first.exchange);
    const auto offered = only<SnapshotRequest>(snap);
    CHECK(offered.last == at(1, 10));
    CHECK(offered.configuration == members("abc"));

    const auto exchange = sent<SnapshotRequest>(snap).at(0).first.exchange;
    auto next = node.receive('b', SnapshotReply{Term{2}, true}, exchange);
    CHECK(append_to(next, 'b').second.prev == at(1, 10));
    SECTION("it accepts the later entries") {
        node.receive('b', append_ok(2, 10), append_to(next, 'b').first.exchange);
        CHECK(node.raft.commit_index() == LogIndex{11});
    }
    SECTION("it rejects the later entries (hashicorp/raft #697)") {
        const auto repair = node.receive('b', append_rejected(2, 14), append_to(next, 'b').first.exchange);
        const auto request = append_to(repair, 'b').second;
        CHECK(request.prev == Position{});
        CHECK(request.first == LogIndex{11});
        CHECK(request.count == 1);
        node.receive('b', append_ok(2, 14), append_to(repair, 'b').first.exchange);
        CHECK(node.raft.commit_index() == LogIndex{11});
    }
    SECTION("a refused snapshot is offered again after a pause") {
        Node other{'a', state};
        const auto first = win(other);
        const auto offer = other.receive('b', append_rejected(2, 3), append_to(first, 'b').first.exchange);
        const auto failed =
            other.receive('b', ErrorReply{"short read"}, sent<SnapshotRequest>(offer).at(0).first.exchange);
        CHECK(sent<SnapshotRequest>(failed).empty());
        Output again;
        do again = other.wake();
        while (sent<SnapshotRequest>(again).empty());
        CHECK(sent<SnapshotRequest>(again).at(0).first.to == id_of('b'));
    }
}

TEST_CASE("an empty snapshot is not sent to members that may be unable to restore it",
          "[consensus][snapshot][C-60]") {
    auto state = stored("abc");
    state.entries.clear();
    state.snapshot = SnapshotMark{at(1, 10), members("abc"), LogIndex{1}, LogIndex{11}};
    auto settings = settings_of('a');
    settings.empty_snapshots = GENERATE(true, false);
    Node node{settings, state};
    const auto first_output = win(node);
    const auto out = node.receive('b', append_rejected(2, 3), append_to(first_output, 'b').first.exchange);
    CHECK(sent<SnapshotRequest>(out).empty() != settings.empty_snapshots);
}
