// A leader whose heartbeats arrive while its entries do not. See
// docs/design/raft.md#leader-that-cannot-commit.
#include <deque>

#include "leader_fixture.hpp"

using namespace conductor;
using namespace conductor::consensus;
using namespace conductor::consensus::test;

TEST_CASE("if only heartbeats arrive, the leader reconnects once, then steps down and lets others lead",
          "[consensus][leader][C-93]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.step(command(1, std::string(1'000'000, 'x')));
    node.persist();
    const auto start = node.now;
    std::optional<Duration> reconnected;
    Output out;
    do {
        out = node.wake();
        answer_heartbeats(node, out, "bc");
        if (!out.reconnect.empty()) {
            CHECK(out.reconnect.size() == 2);
            CHECK_FALSE(reconnected);
            reconnected = node.now - start;
        }
    } while (!out.stepped_down);
    REQUIRE(reconnected);
    CHECK(*reconnected >= 3s);
    CHECK(*reconnected <= 3050ms);
    CHECK(node.now - start <= 5100ms);
    CHECK(sent<VoteRequest>(node.wake()).empty());  // the hold-off
}

TEST_CASE("with fast blocks, a commit that is stuck deposes the leader no sooner than a silent quorum",
          "[consensus][leader][C-93]") {
    auto settings = settings_of('a');
    settings.heartbeat_timeout = settings.election_timeout = 3s;
    settings.lease_timeout = GENERATE(500ms, 2000ms, 3000ms);
    Node node{settings, stored("abc")};
    settle(node, win(node), "bc");
    node.raft.set_proposal_interval(200ms);
    node.step(command(1));
    node.persist();
    const auto start = node.now;
    while (node.raft.role() == Role::leader) answer_heartbeats(node, node.wake(), "bc");
    CHECK(node.now - start > settings.lease_timeout);
    CHECK(node.now - start < 2 * settings.lease_timeout);
}

TEST_CASE("a leader waits up to 5 s while a voter is receiving the entry", "[consensus][leader][C-93]") {
    const auto [receiver, until, patience] =
        GENERATE(table<char, Duration, Duration>({{'b', 1s, 1300ms}, {'b', 60s, 5s}, {'d', 60s, 500ms}}));
    Node node{'a', stored("abcD")};
    settle(node, win(node), "bcd");
    node.raft.set_proposal_interval(250ms);
    node.step(command(1));
    node.persist();
    const auto start = node.now;
    Output out;
    do {
        if (node.now - start <= until) node.raft.note_delivery(node.now, id_of(receiver));
        out = node.wake();
        answer_heartbeats(node, out, "bcd");
    } while (out.reconnect.empty());
    CHECK(node.now - start >= patience);
    CHECK(node.now - start <= patience + 200ms);
}

TEST_CASE("on a long link a leader gives the new connection six round trips", "[consensus][leader][C-93]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.raft.set_proposal_interval(250ms);
    node.step(command(1));
    node.persist();
    std::deque<std::pair<Instant, Output>> in_flight;
    std::optional<Instant> reconnected;
    while (node.raft.role() == Role::leader) {
        auto out = node.after(10ms);
        if (!out.reconnect.empty()) reconnected = node.now;
        in_flight.emplace_back(node.now + 150ms, std::move(out));
        for (; in_flight.front().first <= node.now; in_flight.pop_front())
            answer_heartbeats(node, in_flight.front().second, "bc");
    }
    CHECK(node.now - reconnected.value() == 900ms);
}

TEST_CASE("a leader steps down if its members keep refusing entries", "[consensus][leader][C-93]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.step(command(1));
    node.persist();
    const auto start = node.now;
    while (node.raft.role() == Role::leader) {
        REQUIRE(node.now - start < 10s);
        for (const auto& [outgoing, append] : sent<AppendRequest>(node.wake())) {
            const auto name = outgoing.to.text().at(0);
            AppendReply reply = append_ok(2, 2);
            if (append.count > 0)
                reply = {Term{2}, LogIndex{2}, false, false};  // as hashicorp/raft responds on a full disk
            node.receive(name, reply, outgoing.exchange);
        }
    }
    CHECK(node.now - start >= 2s);
}

// The second follower is dead, and the first was away for a while: each batch takes a second and a half.
TEST_CASE("a leader stays as long as a needed member is catching up", "[consensus][leader][C-93]") {
    auto behind = stored("abc");
    for (std::uint64_t index = 2; index <= 640; ++index)
        behind.entries.push_back({at(1, index), EntryType::command, 1'000, nullptr});
    Node node{'a', behind};
    const auto first_output = win(node);
    node.persist();
    auto out = node.receive('b', append_rejected(2, 1), append_to(first_output, 'b').first.exchange);
    int batches = 0;
    while (node.raft.commit_index() == LogIndex{}) {
        REQUIRE(++batches < 20);
        const auto batch = append_to(out, 'b');
        const auto arrives = node.now + 1500ms;
        while (node.now < arrives) answer_heartbeats(node, node.wake(), "b");
        REQUIRE(node.raft.role() == Role::leader);
        out = node.receive('b', append_ok(2, batch.second.prev.index.value()), batch.first.exchange);
    }
    CHECK(batches > 5);
}

TEST_CASE("with fast blocks, a leader that is cut off does not blame its entries",
          "[consensus][leader][C-93]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.raft.set_proposal_interval(200ms);
    node.step(command(1));
    node.persist();
    Output out;
    for (int wakes = 0; wakes < 100 && !out.stepped_down; ++wakes) out = node.wake();
    REQUIRE(out.stepped_down);
    CHECK_FALSE(sent<VoteRequest>(node.wake()).empty());  // no hold-off
}

TEST_CASE("a link that returns without large packets still deposes the leader", "[consensus][leader][C-93]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    node.raft.set_proposal_interval(200ms);
    node.step(command(1));
    node.persist();
    const auto delayed = node.after(400ms);
    node.after(450ms);
    answer_heartbeats(node, delayed, "b");
    const auto returned = node.now;
    while (node.raft.role() == Role::leader && node.now - returned < 5s)
        answer_heartbeats(node, node.wake(), "b");
    CHECK(node.now - returned == 800ms);  // two new grace periods
}

TEST_CASE("a leader whose lease has lapsed and returned stays in office", "[consensus][leader]") {
    Node node{'a', stored("abc")};
    settle(node, win(node), "bc");
    const auto delayed = node.after(400ms);
    node.after(200ms);
    REQUIRE(node.raft.leading_until() <= node.now);
    settle(node, delayed, "bc");
    const auto returned = node.now;
    while (node.raft.role() == Role::leader && node.now - returned < 3s) settle(node, node.wake(), "bc");
    CHECK(node.raft.role() == Role::leader);
}
