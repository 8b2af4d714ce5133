// Elections after a short silence, where all voters are conductord. See
// docs/design/raft.md#unresponsive-leader.
#include "fixtures.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

TEST_CASE("a short silence counts only if all voters are fast failover peers", "[consensus][election]") {
    const auto [names, fast] =
        GENERATE(table<std::string, bool>({{"abc", true}, {"abcD", true}, {"abcd", false}}));
    Node node{'a', stored(names)};
    node.raft.set_fast_failover_peers({id_of('b'), id_of('c')});
    node.after(700ms);
    node.receive('b', heartbeat_of_term(2));
    const auto wait = node.raft.next_deadline() - node.now;
    CHECK(wait >= (fast ? 550ms : 1000ms));
    CHECK(wait < (fast ? 600ms : 2000ms));

    const VoteRequest request{Ballot::pre_vote, Term{3}, at(2, 9), false};
    node.after(500ms);
    CHECK_FALSE(only<VoteReply>(node.receive('c', request)).granted);
    node.after(10ms);
    CHECK(only<VoteReply>(node.receive('c', request)).granted == fast);
}

TEST_CASE("a spared leader gets the whole election timeout, also if it is gone", "[consensus][election]") {
    const auto spared = GENERATE('b', 'c');
    Node node{'a', stored("abc")};
    node.raft.set_fast_failover_peers({id_of('b'), id_of('c')}, {id_of(spared)});
    node.receive('b', heartbeat_of_term(2));
    if (GENERATE(false, true)) (void)node.raft.step(node.now, LeaderGone{});
    CHECK((node.raft.next_deadline() - node.now >= 1s) == (spared == 'b'));
}

TEST_CASE("a failed early pre-vote does not delay the usual election", "[consensus][election]") {
    auto settings = settings_of('a');
    settings.seed = GENERATE(range(1U, 20U));
    Node node{settings, stored("abc")};
    node.raft.set_fast_failover_peers({id_of('b'), id_of('c')});
    node.receive('b', heartbeat_of_term(2));
    const auto heard = node.now;
    node.answer('c', node.wake(), VoteReply{Ballot::pre_vote, Term{2}, false});
    CHECK(sent<VoteRequest>(node.wake()).size() == 2);
    CHECK(node.now - heard >= 1s);
    CHECK(node.now - heard < 2s);
}

TEST_CASE("of two requests for pre-votes that cross, the longer log and then the lower id goes on",
          "[consensus][election]") {
    const auto [rival, last, goes_on] =
        GENERATE(table<char, std::uint64_t, bool>({{'a', 2, false}, {'c', 2, true}, {'c', 3, false}}));
    Node node{'b', stored("abc", {1})};
    const auto asked = node.wake();
    const VoteRequest request{Ballot::pre_vote, Term{2}, at(1, last), false};
    CHECK(only<VoteReply>(node.receive(rival, request)).granted);
    node.answer(rival, asked, VoteReply{Ballot::pre_vote, Term{2}, true});
    CHECK(node.raft.role() == (goes_on ? Role::candidate : Role::follower));
}

TEST_CASE("a pre-candidate that cannot win gets one head start", "[consensus][election]") {
    Node node{'b', stored("abc", {1})};
    node.wake();
    const VoteRequest request{Ballot::pre_vote, Term{2}, at(1, 2), false};
    node.receive('a', request);
    const auto granted = node.now;
    const auto asked = node.wake();
    CHECK(node.now - granted == 500ms);
    node.receive('a', request);
    node.answer('c', asked, VoteReply{Ballot::pre_vote, Term{2}, true});
    CHECK(node.raft.role() == Role::candidate);
}

TEST_CASE("a voter's election timeout counts from the flush of its vote", "[consensus][election]") {
    Node node{'b', stored("abc", {1})};
    node.after(700ms);
    node.receive('a', vote(2, at(1, 2)));
    node.now += 950ms;
    node.persist();
    const auto flushed = node.now;
    while (node.raft.role() == Role::follower) node.wake();
    CHECK(node.now - flushed >= 1s);
}
