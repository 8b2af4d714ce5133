// Election timeouts, pre-votes, votes, and the vote hold.
#include "fixtures.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

namespace {

VoteRequest pre_vote(std::uint64_t term, Position last) {
    return {Ballot::pre_vote, Term{term}, last, false};
}

/// How long a node with a held vote ignores leaders: 2E + 2L with the default settings.
constexpr Duration ignore_time = 3s;

/// An append whose predecessor has the index `after` and the leader's term.
AppendRequest append_after(std::uint64_t term, std::uint64_t after, std::vector<Entry> entries,
                           std::uint64_t commit) {
    AppendRequest request;
    request.term = Term{term};
    request.prev = after == 0 ? Position{} : at(term, after);
    request.first = LogIndex{after + 1};
    request.count = entries.size();
    request.entries = std::move(entries);
    request.commit = LogIndex{commit};
    return request;
}

}  // namespace

TEST_CASE("a follower campaigns between T and 3T after it last heard the leader",
          "[consensus][election][C-37]") {
    for (char seed = 'a'; seed < 'a' + 20; ++seed) {
        auto settings = settings_of('a');
        settings.seed = static_cast<std::uint64_t>(seed);
        Node node{settings, stored("abc")};
        node.after(700ms);
        node.receive('b', heartbeat_of_term(2));
        const auto heard = node.now;
        const auto out = node.wake();
        CHECK(sent<VoteRequest>(out).size() == 2);
        CHECK(node.now - heard >= 1s);
        CHECK(node.now - heard <= 3s);
    }
}

TEST_CASE("a pre-vote names the next term and costs neither a write nor a term",
          "[consensus][election][C-33]") {
    Node node{'a', stored("abc", {1})};
    for (int round = 0; round < 40; ++round) {
        const auto out = node.wake();
        CHECK_FALSE(out.write);
        for (const auto& [outgoing, request] : sent<VoteRequest>(out)) {
            CHECK(request.ballot == Ballot::pre_vote);
            CHECK(request.term == Term{2});
            CHECK(request.last == at(1, 2));
        }
        for (const auto& outgoing : out.send_now) node.step(Unanswered{outgoing.to, outgoing.exchange});
    }
    CHECK(node.now - Instant{} > 140s);
    CHECK(node.raft.term() == Term{1});
}

TEST_CASE("a candidate requests votes after its own is on disk, and wins with a majority",
          "[consensus][election]") {
    Node node{'a', stored("abc")};
    const auto asked = node.wake();
    const auto won = node.answer('b', asked, VoteReply{Ballot::pre_vote, Term{2}, true});
    CHECK(node.raft.role() == Role::candidate);
    CHECK(sent<VoteRequest>(won).empty());
    REQUIRE(won.write);
    CHECK(won.write->hard_state == HardState{Term{2}, Term{2}, HardState::itself});

    const auto round = node.persist();
    CHECK(sent<VoteRequest>(round).size() == 2);
    const auto first_output = node.answer('c', round, VoteReply{Ballot::vote, Term{2}, true});
    CHECK(node.raft.role() == Role::leader);
    CHECK(first_output.write.value().entries.at(0).type == EntryType::noop);
}

TEST_CASE(
    "votes give no lease: Elected waits for a quorum that has heard the new leader and holds its first entry",
    "[consensus][election][lease]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    const auto first_output = node.answer('b', node.persist(), VoteReply{Ballot::vote, Term{2}, true});
    CHECK_FALSE(first_output.elected);
    CHECK_FALSE(node.raft.holds_lease(node.now));
    const auto beats = sent<AppendRequest>(first_output);
    REQUIRE(beats.size() == 4);  // a heartbeat and an append to each
    CHECK(beats[0].second.heartbeat);
    CHECK_FALSE(node.persist().elected);
    CHECK_FALSE(
        node.receive('b', AppendReply{Term{2}, LogIndex{1}, true, false}, beats[0].first.exchange).elected);
    CHECK_FALSE(node.raft.holds_lease(node.now));
    const auto& append = beats[1].first.to == id_of('b') ? beats[1] : beats[2];
    REQUIRE_FALSE(append.second.heartbeat);
    CHECK(node.receive('b', AppendReply{Term{2}, LogIndex{2}, true, false}, append.first.exchange).elected);
    CHECK(node.raft.holds_lease(node.now));
}

TEST_CASE("a closed connection is a refusal, `unexpected command` is consent", "[consensus][election][C-34]") {
    Node node{'a', stored("abc")};
    const auto asked = node.wake();
    node.step(Unanswered{id_of('b'), asked.send_now[0].exchange});
    CHECK(node.raft.role() == Role::pre_candidate);
    node.answer('c', asked, ErrorReply{"something else"});
    CHECK(node.raft.role() == Role::pre_candidate);
    node.answer('c', node.wake(), ErrorReply{"unexpected command"});
    CHECK(node.raft.role() == Role::candidate);
}

TEST_CASE("the election timeout starts when the candidate's own vote is on disk", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.after(900ms, StoreChanged{});
    const auto asked = node.persist();
    CHECK(node.raft.next_deadline() - node.now >= 1s);
    CHECK(node.raft.next_deadline() - node.now <= 2s);
    node.after(950ms);
    node.answer('b', asked, VoteReply{Ballot::vote, Term{2}, true});
    CHECK(node.raft.role() == Role::leader);
}

TEST_CASE("a split vote is repeated soon once no pending response can decide it", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    const auto round = node.persist();
    node.answer('b', round, VoteReply{Ballot::vote, Term{2}, false});
    CHECK(node.raft.next_deadline() - node.now >= 1s);
    const auto asked = sent<VoteRequest>(round);
    const auto other = asked[0].first.to == id_of('c') ? asked[0].first : asked[1].first;
    node.step(Unanswered{id_of('c'), other.exchange});
    CHECK(node.raft.next_deadline() - node.now >= 20ms);
    CHECK(node.raft.next_deadline() - node.now <= 220ms);

    const auto again = node.wake();  // again with a pre-vote first
    REQUIRE(sent<VoteRequest>(again).size() == 2);
    CHECK(sent<VoteRequest>(again)[0].second.ballot == Ballot::pre_vote);
    node.answer('b', again, VoteReply{Ballot::pre_vote, Term{3}, false});
    node.answer('c', again, VoteReply{Ballot::pre_vote, Term{3}, false});
    CHECK(node.raft.next_deadline() - node.now >= 1s);  // a lost pre-vote waits
}

TEST_CASE("a split vote is repeated soon, though the leader that has fallen silent does not answer",
          "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(1));
    node.answer('c', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.answer('c', node.persist(), VoteReply{Ballot::vote, Term{2}, false});
    CHECK(node.raft.role() == Role::candidate);
    CHECK(node.raft.next_deadline() - node.now <= 220ms);
}

TEST_CASE("a split vote is repeated soon, though an old leader whose disk hangs has given its pre-vote",
          "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(1));
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.answer('c', node.persist(), VoteReply{Ballot::vote, Term{2}, false});
    CHECK(node.raft.next_deadline() - node.now <= 220ms);
}

TEST_CASE("after a split vote the higher id waits until the request of the lower one can arrive",
          "[consensus][election]") {
    const bool request_first = GENERATE(true, false);
    const auto wait_of = [&](char self, char rival) {
        Node node{self, stored("abc")};
        node.receive('c', heartbeat_of_term(1));
        node.answer(rival, node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
        node.now += 600ms;  // its own vote on a slow disk
        const auto round = node.persist();
        if (request_first) node.receive(rival, vote(2, at(1, 1)));
        node.answer(rival, round, VoteReply{Ballot::vote, Term{2}, false});
        if (!request_first) node.receive(rival, vote(2, at(1, 1)));
        return node.raft.next_deadline() - node.now;
    };
    CHECK(wait_of('a', 'b') <= 220ms);
    CHECK(wait_of('b', 'a') > 220ms + 600ms);
}

TEST_CASE("a candidate on a slow disk allows for the disks of the voters", "[consensus][election]") {
    auto settings = settings_of('a');
    settings.seed = GENERATE(1U, 2U, 3U, 4U, 5U, 6U);
    Node node{settings, stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.now += 700ms;
    node.persist();
    CHECK(node.raft.next_deadline() - node.now >= 1700ms);
    CHECK(node.raft.next_deadline() - node.now <= 2s);
}

TEST_CASE("an old leader that responds again gets the whole round to vote", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(1));
    const auto asked = node.wake();
    node.answer('b', asked, VoteReply{Ballot::pre_vote, Term{2}, true});
    const auto round = node.persist();
    for (const auto& [outgoing, request] : sent<VoteRequest>(round))
        if (outgoing.to == id_of('c')) node.step(Unanswered{id_of('c'), outgoing.exchange});
    CHECK(node.raft.next_deadline() - node.now >= 1s);
    node.now += 900ms;  // a slow disk or a slow link
    node.answer('b', round, VoteReply{Ballot::vote, Term{2}, true});
    CHECK(node.raft.role() == Role::leader);
}

TEST_CASE("only a term beyond the one asked for ends a pre-vote round", "[consensus][election]") {
    Node node{'a', stored("abc")};
    const auto asked = node.wake();
    node.answer('b', asked, VoteReply{Ballot::pre_vote, Term{2}, false});
    CHECK(node.raft.term() == Term{1});
    node.answer('c', asked, VoteReply{Ballot::pre_vote, Term{7}, false});
    CHECK(node.raft.term() == Term{7});
    CHECK(node.raft.role() == Role::follower);
}

TEST_CASE("an unknown candidate is rejected and its term ignored", "[consensus][election][C-24]") {
    Node node{'a', stored("abc")};
    const auto out = node.receive('z', vote(9, at(1, 1)));
    CHECK_FALSE(only<VoteReply>(out).granted);
    CHECK(only<VoteReply>(out).term == Term{1});
    CHECK(out.votes_refused.at(0).why == VoteDecision::unknown_member);
    CHECK_FALSE(out.write);
}

TEST_CASE("a voter that hears a leader rejects candidates, except in a transfer",
          "[consensus][election][C-25][C-26][C-35]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    node.persist();
    const auto refused = node.receive('c', vote(5, at(2, 9)));
    CHECK(only<VoteReply>(refused).term == Term{2});
    CHECK(refused.votes_refused.at(0).why == VoteDecision::leader_alive);
    CHECK_FALSE(refused.write);

    const auto granted = node.receive('c', vote(5, at(2, 9), true));
    CHECK(only<VoteReply>(granted).granted);
    CHECK(granted.send_now.empty());
    REQUIRE(granted.send_when_durable.size() == 1);
    CHECK(granted.send_when_durable[0].kept_by == granted.write.value().ticket);
    CHECK(granted.write->hard_state == HardState{Term{5}, Term{5}, address_of('c')});
}

TEST_CASE("a voter accepts candidates after T without contact", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    node.after(999ms, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote(3, at(2, 9)))).granted);
    node.after(1ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('c', pre_vote(3, at(2, 9)))).granted);
}

// Seed 3002741 of tests/sim: the voter had answered the leader just before its restart.
TEST_CASE("a restarted voter rejects candidates while an old lease may run", "[consensus][election]") {
    auto state = stored("abc");
    state.hard_state = {Term{2}, Term{2}, address_of('c')};
    Node node{'a', std::move(state)};
    node.after(499ms, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(node.receive('b', pre_vote(3, at(2, 9)))).granted);
    CHECK(only<VoteReply>(node.receive('c', vote(2, at(2, 9)))).granted);  // repeats the stored vote
    CHECK(only<VoteReply>(node.receive('b', vote(3, at(2, 9), true))).granted);
    node.after(1ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('b', pre_vote(4, at(2, 9)))).granted);
}

TEST_CASE("a late answer with a higher term does not end the lease of the leader that is followed",
          "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.after(500ms, StoreChanged{});
    node.receive('b', heartbeat_of_term(2));
    node.persist();
    node.receive('c', AppendReply{Term{4}, LogIndex{1}, false, false});  // to a leader that this node once was
    CHECK(node.raft.term() == Term{4});
    node.persist();
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote(5, at(2, 9)))).granted);
    CHECK_FALSE(only<VoteReply>(node.receive('c', vote(5, at(2, 9)))).granted);
    node.after(500ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('c', vote(5, at(2, 9)))).granted);
}

TEST_CASE("a late TimeoutNow does not let a third candidate win within the lease",
          "[consensus][election][transfer]") {
    Node node{'a', stored("abc", {1})};
    node.after(500ms, StoreChanged{});
    node.receive('b', heartbeat_of_term(2));
    node.persist();
    SECTION("another voter, whose log is behind, obeys it") {
        const auto late = node.receive('c', vote(3, at(1, 1), true));
        CHECK(late.votes_refused.at(0).why == VoteDecision::log_behind);
    }
    SECTION("this node obeys it") {
        node.receive('b', TimeoutNowRequest{});
    }
    CHECK(node.raft.term() == Term{3});
    node.persist();
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote(4, at(2, 9)))).granted);
    CHECK_FALSE(only<VoteReply>(node.receive('c', vote(4, at(2, 9)))).granted);
    node.after(500ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('c', vote(4, at(2, 9)))).granted);
}

TEST_CASE("a restarted voter with an empty log also respects an old lease", "[consensus][election]") {
    StoredState state;
    state.hard_state.term = Term{2};
    Node node{'a', std::move(state)};
    node.after(499ms, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(node.receive('b', vote(3, at(2, 9)))).granted);
    node.after(1ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('b', vote(3, at(2, 9)))).granted);
}

TEST_CASE("a pre-vote moves no term or vote, and echoes the term", "[consensus][election][C-31][C-32]") {
    Node node{'a', stored("abc", {1})};
    node.after(500ms, StoreChanged{});
    const auto before = node.raft.next_deadline();
    const auto granted = node.receive('b', pre_vote(2, at(1, 2)));
    CHECK(only<VoteReply>(granted).granted);
    CHECK(only<VoteReply>(granted).term == Term{2});
    const auto behind = node.receive('b', pre_vote(9, at(1, 1)));
    CHECK_FALSE(only<VoteReply>(behind).granted);
    CHECK(only<VoteReply>(behind).term == Term{9});
    CHECK_FALSE(behind.write);
    CHECK(node.raft.next_deadline() == before);
    CHECK(node.raft.term() == Term{1});
}

TEST_CASE("on a slow disk a granted pre-vote delays the voter's own election, once in a term",
          "[consensus][election]") {
    Node node{'a', stored("abc", {1})};
    node.after(500ms, StoreChanged{});
    REQUIRE(only<VoteReply>(node.receive('b', vote(2, at(1, 2)))).granted);
    node.after(400ms, Persisted{node.ticket});
    const auto time_to_campaign = [](Node& voter) {
        Duration waited{};
        for (; voter.raft.role() == Role::follower; waited += 10ms) voter.after(10ms);
        return waited;
    };
    Node undisturbed{'a', stored("abc", {1})};
    undisturbed.after(500ms, StoreChanged{});
    undisturbed.receive('b', vote(2, at(1, 2)));
    undisturbed.after(400ms, Persisted{undisturbed.ticket});
    for (auto left = time_to_campaign(undisturbed); left > 100ms; left -= 10ms) node.after(10ms);

    REQUIRE(only<VoteReply>(node.receive('c', pre_vote(3, at(1, 2)))).granted);
    for (int step = 0; step < 40; ++step) node.after(10ms);
    REQUIRE(node.raft.role() == Role::follower);
    REQUIRE(only<VoteReply>(node.receive('c', pre_vote(3, at(1, 2)))).granted);
    CHECK(time_to_campaign(node) == 600ms);  // L and five fourths of the flush, from the first grant
}

TEST_CASE("a repeated vote request gets the same response without another write",
          "[consensus][election][C-28]") {
    Node node{'a', stored("abc")};
    node.after(500ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('b', vote(2, at(1, 1)))).granted);
    node.persist();
    const auto again = node.receive('b', vote(2, at(0, 0)));
    CHECK(only<VoteReply>(again).granted);
    CHECK_FALSE(again.write);
    const auto other = node.receive('c', vote(2, at(9, 9)));
    CHECK(other.votes_refused.at(0).why == VoteDecision::already_voted);
}

TEST_CASE("of two candidates with the same address only one gets the vote", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.after(500ms, StoreChanged{});
    CHECK(only<VoteReply>(node.receive('b', vote(2, at(1, 1)))).granted);
    node.persist();
    const auto out = node.step(Received{Exchange{7}, {id_of('c'), address_of('b')}, vote(2, at(9, 9))});
    CHECK_FALSE(only<VoteReply>(out).granted);
    CHECK(only<VoteReply>(node.receive('b', vote(2, at(1, 1)))).granted);
}

TEST_CASE("after a restart the own vote does not go to a candidate with the same address",
          "[consensus][election]") {
    Node node{'a', stored("abc")};
    auto state = stored("abc");
    state.hard_state = node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true})
                           .write.value()
                           .hard_state.value();
    auto settings = settings_of('a');
    settings.self.address = address_of('z');
    Node moved{settings, std::move(state)};
    moved.now += 1s;
    const auto out = moved.step(Received{Exchange{1}, {id_of('c'), address_of('a')}, vote(2, at(1, 1))});
    CHECK_FALSE(only<VoteReply>(out).granted);
}

TEST_CASE("a nonvoter's candidacy is refused, its term adopted", "[consensus][election][C-27]") {
    Node node{'a', stored("abC")};
    node.after(500ms, StoreChanged{});
    const auto out = node.receive('c', vote(4, at(1, 1)));
    CHECK_FALSE(only<VoteReply>(out).granted);
    CHECK(only<VoteReply>(out).term == Term{4});
    CHECK(out.send_now.empty());  // an answer that names a term waits for the disk to hold it
    CHECK(node.raft.term() == Term{4});
}

// Seeds 1148, 12137 and 12693 of tests/sim: a voter with an old configuration refused the only possible
// candidate.
TEST_CASE("an unlisted candidate gets the vote if its log is newer and it still asks after 2E",
          "[consensus][election][C-24][C-27]") {
    const auto candidate = GENERATE('c', 'z');
    Node node{'a', stored("abC")};
    node.after(500ms, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(node.receive(candidate, pre_vote(2, at(1, 2)))).granted);
    node.after(1999ms, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(node.receive(candidate, pre_vote(2, at(1, 2)))).granted);

    SECTION("no leader has spoken since") {
        node.after(1ms, StoreChanged{});
        CHECK_FALSE(only<VoteReply>(node.receive(candidate, pre_vote(2, at(1, 1)))).granted);
        CHECK(only<VoteReply>(node.receive(candidate, pre_vote(2, at(1, 2)))).granted);
        CHECK(only<VoteReply>(node.receive(candidate, vote(2, at(1, 2)))).granted);
    }
    SECTION("a leader has spoken") {
        node.receive('b', heartbeat_of_term(3));
        node.persist();
        node.after(1100ms, StoreChanged{});
        CHECK_FALSE(only<VoteReply>(node.receive(candidate, pre_vote(9, at(9, 9)))).granted);
        CHECK(node.raft.term() == Term{3});
    }
}

TEST_CASE("a node without a vote or a configuration never campaigns", "[consensus][election][C-36]") {
    const auto names = GENERATE(as<std::string>{}, "", "bcA", "bc");
    Node node{'a', stored(names)};
    for (int i = 0; i < 20; ++i) CHECK(node.after(1s).send_now.empty());
    CHECK(node.raft.next_deadline() == Instant::max());
    CHECK(node.raft.role() == Role::follower);
}

TEST_CASE("refused connections shorten the timeout to L + 50 ms until the leader is heard again",
          "[consensus][election][C-91]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    const auto heard = node.now;
    node.after(200ms, LeaderGone{});
    CHECK(node.raft.next_deadline() - heard >= 550ms);
    CHECK(node.raft.next_deadline() - heard <= 600ms);
    // The leader may be alive, and reports leadership until its lease expires.
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote(3, at(2, 9)))).granted);
    node.after(300ms, Tick{});
    CHECK(only<VoteReply>(node.receive('c', pre_vote(3, at(2, 9)))).granted);  // 500 ms after it was heard

    node.receive('b', heartbeat_of_term(2));
    CHECK(node.raft.next_deadline() - node.now >= 1s);
    CHECK_FALSE(only<VoteReply>(node.receive('c', pre_vote(3, at(2, 9)))).granted);
}

TEST_CASE("a paused node waits 2T to 3T, never longer", "[consensus][election][C-37]") {
    Node node{'a', stored("abc")};
    node.receive('b', heartbeat_of_term(2));
    const auto heard = node.now;
    node.step(EligibilityChanged{false, true, "paused"});
    CHECK(node.raft.next_deadline() - heard >= 2s);
    CHECK(node.raft.next_deadline() - heard <= 3s);
    node.step(EligibilityChanged{});
    CHECK(node.raft.next_deadline() - heard <= 2s);
}

TEST_CASE("after a step-down a node skips one election timeout and campaigns at the second", "[consensus]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    node.answer('b', node.persist(), VoteReply{Ballot::vote, Term{2}, true});
    node.step(StoreChanged{StoreCondition::stalled});
    node.step(StoreChanged{StoreCondition::working});
    CHECK(sent<VoteRequest>(node.wake()).empty());
    CHECK(sent<VoteRequest>(node.wake()).size() == 2);
}

TEST_CASE("a held vote survives a restart and ends when a leader's whole log is stored",
          "[consensus][election][C-38][C-86]") {
    Node node{'a'};
    CHECK(only<VoteReply>(node.receive('z', pre_vote(1, {}))).granted);  // the bootstrap case
    const auto held = node.step(VoteHoldChanged{VoteHold::held});
    REQUIRE(held.write.value().hard_state);
    StoredState on_disk;
    on_disk.hard_state = *held.write->hard_state;

    Node again{'a', on_disk};
    CHECK(again.raft.vote_hold() == VoteHold::held);
    CHECK(again.step(Bootstrap{RequestId{1}, members("a")}).refused.size() == 1);
    CHECK_FALSE(only<VoteReply>(again.receive('b', vote(3, at(2, 9)))).granted);
    CHECK_FALSE(only<VoteReply>(again.receive('b', pre_vote(4, at(2, 9)))).granted);

    again.after(ignore_time);
    again.receive('b', append_after(4, 0, {configuration_entry(1, 1, "abc"), entry(4, 2)}, 2));
    again.persist();
    CHECK(again.raft.vote_hold() == VoteHold::held);  // more entries may follow
    again.receive('b', append_after(4, 2, {}, 2));    // the whole log is on disk now
    CHECK(again.raft.vote_hold() == VoteHold::none);
    CHECK(again.raft.term() == Term{4});
    again.persist();
    again.after(5s, StoreChanged{});
    CHECK_FALSE(only<VoteReply>(again.receive('c', vote(4, at(9, 9)))).granted);
    // That leader gets no vote either: the node may have voted for another candidate in this term (seed 904551
    // of tests/sim).
    CHECK_FALSE(only<VoteReply>(again.receive('b', vote(4, at(9, 9)))).granted);
    CHECK(only<VoteReply>(again.receive('c', vote(5, at(9, 9)))).granted);
}

// Seed 11149 of tests/sim: the snapshot covered less than this member had acknowledged.
TEST_CASE("neither a snapshot nor a commit index of an earlier term ends the hold", "[consensus][election]") {
    Node node{'a'};
    node.step(VoteHoldChanged{VoteHold::held});
    node.persist();
    node.after(ignore_time);
    SnapshotRequest snapshot;
    snapshot.term = Term{4};
    snapshot.last = at(3, 7);
    snapshot.configuration = members("abc");
    snapshot.configuration_index = LogIndex{1};
    CHECK(only<SnapshotReply>(node.receive('b', snapshot)).success);
    node.persist();
    CHECK(node.raft.vote_hold() == VoteHold::held);

    AppendRequest probe =
        append_after(4, 7, {}, 7);  // the whole log of a leader that has not committed its Noop
    probe.prev = at(3, 7);
    CHECK(only<AppendReply>(node.receive('b', probe)).success);
    node.persist();
    CHECK(node.raft.vote_hold() == VoteHold::held);

    AppendRequest noop = append_after(4, 7, {entry(4, 8, EntryType::noop)}, 7);
    noop.prev = at(3, 7);
    CHECK(only<AppendReply>(node.receive('b', noop)).success);
    node.persist();
    CHECK(node.raft.vote_hold() == VoteHold::held);
    node.receive('b', append_after(4, 8, {}, 8));
    node.persist();
    CHECK(node.raft.vote_hold() == VoteHold::none);
}

TEST_CASE("a node that may have forgotten a vote ignores leaders for 2E + 2L", "[consensus][election]") {
    const auto hold = GENERATE(VoteHold::asking, VoteHold::held);
    Node node{'a'};
    node.step(VoteHoldChanged{hold});
    node.persist();
    node.after(ignore_time - 1ms, StoreChanged{});
    CHECK(node.receive('b', heartbeat_of_term(2)).close_connection.size() == 1);
    CHECK(
        node.receive('b', append_after(2, 0, {configuration_entry(1, 1, "abc")}, 1)).close_connection.size() ==
        1);
    CHECK(node.receive('b', SnapshotRequest{}).close_connection.size() == 1);
    CHECK(node.raft.term() == Term{});
    CHECK(node.raft.leader().id.empty());
    node.after(1ms, StoreChanged{});
    CHECK(only<AppendReply>(node.receive('b', heartbeat_of_term(2))).success);
    node.step(VoteHoldChanged{VoteHold::held});  // the result of the query does not restart the wait
    CHECK(only<AppendReply>(node.receive('b', heartbeat_of_term(2))).success);
}

TEST_CASE("a new member answers leaders at once, and a vote waits until it is known whether one was forgotten",
          "[consensus][election][C-38]") {
    Node node{'a'};
    node.step(VoteHoldChanged{VoteHold::asking, false});
    node.persist();
    CHECK(only<AppendReply>(node.receive('b', heartbeat_of_term(1))).success);
    node.persist();
    node.after(1100ms);
    const auto asked = node.receive('c', vote(2, {}), Exchange{7});
    CHECK(asked.send_now.empty());
    CHECK(asked.votes_waiting.size() == 1);
    CHECK(node.raft.term() == Term{1});

    const auto hold = GENERATE(VoteHold::none, VoteHold::asking, VoteHold::held);
    node.after(1s, StoreChanged{});
    const auto answer = node.step(VoteHoldChanged{hold, false});
    REQUIRE(sent<VoteReply>(answer).size() == 1);
    CHECK(sent<VoteReply>(answer)[0].first.exchange == Exchange{7});
    CHECK(sent<VoteReply>(answer)[0].second.granted == (hold == VoteHold::none));
}

TEST_CASE("each restart ignores leaders again, unless no member lists this node", "[consensus][election]") {
    StoredState on_disk;
    on_disk.hard_state = {Term{3}, HardState::held, {}};
    Node node{'a', on_disk};
    CHECK(node.receive('b', heartbeat_of_term(3)).close_connection.size() == 1);
    node.step(VoteHoldChanged{VoteHold::none});
    node.persist();
    CHECK(only<AppendReply>(node.receive('b', heartbeat_of_term(3))).success);
}

// It has a term by then, so it does not look as if it had started empty.
TEST_CASE("the state asking survives a restart, also after the node adopted a term", "[consensus][election]") {
    Node node{'a'};
    StoredState on_disk;
    on_disk.hard_state = node.step(VoteHoldChanged{VoteHold::asking}).write.value().hard_state.value();
    node.persist();
    node.after(ignore_time);
    on_disk.hard_state = node.receive('b', heartbeat_of_term(3)).write.value().hard_state.value();

    Node again{'a', on_disk};
    CHECK(again.raft.vote_hold() == VoteHold::asking);
    CHECK(again.receive('c', vote(4, at(2, 9))).votes_waiting.size() == 1);
    CHECK_FALSE(only<VoteReply>(again.step(VoteHoldChanged{VoteHold::asking})).granted);
    again.step(VoteHoldChanged{VoteHold::none});
    again.persist();
    again.after(500ms, StoreChanged{});  // b may lead until then
    CHECK(only<VoteReply>(again.receive('c', vote(4, at(2, 9)))).granted);
}

TEST_CASE("the operator can end a vote hold", "[consensus][election][C-86]") {
    Node node{'a'};
    node.step(VoteHoldChanged{VoteHold::asking});
    CHECK(node.receive('b', vote(1, {})).votes_waiting.size() == 1);
    CHECK_FALSE(only<VoteReply>(node.step(VoteHoldChanged{VoteHold::held})).granted);
    node.step(VoteHoldChanged{VoteHold::none});
    node.persist();
    CHECK(only<VoteReply>(node.receive('b', vote(2, {}))).granted);
}

TEST_CASE("a candidate of the same term yields to the leader that won it", "[consensus][election]") {
    Node node{'a', stored("abc")};
    node.answer('b', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, true});
    REQUIRE(node.raft.role() == Role::candidate);
    node.receive('c', heartbeat_of_term(2));
    CHECK(node.raft.role() == Role::follower);
    CHECK(node.raft.leader().id == id_of('c'));
    CHECK(sent<VoteRequest>(node.persist()).empty());
}

TEST_CASE("an implausible term is ignored", "[consensus][total]") {
    Node node{'a', stored("abc")};
    const auto out = node.receive('b', heartbeat_of_term(~std::uint64_t{0}));
    CHECK(out.close_connection.size() == 1);
    CHECK(node.raft.term() == Term{1});
}

TEST_CASE("an append with entries ends the hold only if it ends the leader's log",
          "[consensus][election][C-86]") {
    Node node{'a'};
    node.step(VoteHoldChanged{VoteHold::held});
    node.after(ignore_time);
    const auto held_after = [&](std::uint64_t count, std::uint64_t commit) {
        const auto last = node.raft.last().index.value();
        std::vector<Entry> entries;
        for (auto index = last + 1; index <= last + count; ++index) entries.push_back(entry(4, index));
        node.receive('b', append_after(4, last, std::move(entries), commit));
        CHECK(node.raft.vote_hold() == VoteHold::held);  // not on disk yet
        node.persist();
        return node.raft.vote_hold() == VoteHold::held;
    };
    CHECK(held_after(64, 10));  // a full batch: acknowledged entries may follow
    CHECK(held_after(2, 66));   // the commit index may be capped
    SECTION("the commit index is below the end") {
        CHECK_FALSE(held_after(1, 66));
    }
    SECTION("the leader does not cap its commit index") {
        CHECK(held_after(2, 70));
        CHECK_FALSE(held_after(2, 70));
    }
}
