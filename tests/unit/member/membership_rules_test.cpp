// Two founders at once, and what makes a sole voter give way.
#include <deque>

#include "core/conductor/member/rejoin.hpp"
#include "core/conductor/member/sole_voter_watch.hpp"
#include "tests/unit/raft/consensus/fixtures.hpp"

namespace conductor::consensus::test {
namespace {

using peer_status::MembershipAnswer;
using peer_status::PeerAnswer;

/// Member b. Each query gets `answers`, and timers fire in run_timer().
struct ScriptedPeers final : member::MembershipPorts {
    explicit ScriptedPeers(StoredState state = {}) : node{'b', std::move(state)} {}

    void ask(Purpose, Answered done) override { done(answers); }
    void ask_host_of(const Sender&, Answered done) override { done({}); }
    void after(Duration delay, std::function<void()> action) override {
        timers.emplace_back(delay, std::move(action));
    }
    [[nodiscard]] Instant now() const override { return node.now; }
    void write_log(const control::Line&) override {}
    [[nodiscard]] const Raft& raft() const override { return node.raft; }
    [[nodiscard]] const Identity& identity() const override { return own; }
    void set_vote_hold(VoteHoldChanged change) override { node.step(change); }
    void set_campaign_bar(CampaignBarChanged change) override { node.step(change); }
    void pause_founder(std::function<void()> saved) override { saved(); }
    void found_cluster() override { ++founded; }

    void run_timers(int rounds = 1) {
        for (int round = 0; round < rounds; ++round)
            for (const auto& [delay, action] : std::exchange(timers, {})) {
                node.now += delay;
                action();
            }
    }
    bool leads() {
        for (auto out = node.step(Tick{}); out.write;) out = node.persist();
        return node.raft.holds_lease(node.now);
    }

    Node node;
    Identity own{id_of('b'), ClusterId{1}};
    member::PeerAnswers answers;
    std::deque<std::pair<Duration, std::function<void()>>> timers;
    int founded{0};
};

PeerAnswer blank_peer(char name, bool founding) {
    return {.id = id_of(name),
            .membership = MembershipAnswer::no_cluster,
            .answers_as = id_of(name),
            .founding = founding};
}

PeerAnswer peer_listing(std::uint64_t version, const ClusterId& cluster) {
    return {.id = id_of('a'),
            .membership = MembershipAnswer::listed,
            .version = LogIndex{version},
            .other_voters = true,
            .cluster_id = to_text(cluster)};
}

}  // namespace

TEST_CASE("of two founders the higher id gives up, and the lower one waits for that", "[identity]") {
    const bool at_start = GENERATE(true, false);
    const char rival = GENERATE('a', 'c');
    ScriptedPeers peers;
    peers.answers = {blank_peer(rival, true)};
    member::Rejoin rejoin{{id_of('b'), at_start, false, true}, peers};
    rejoin.begin({}, {}, [] {});
    std::string refusal;
    if (!at_start) rejoin.allow_bootstrap([&](const std::string& why) { refusal = why; });
    peers.run_timers();
    CHECK(peers.founded == 0);
    CHECK(rejoin.founding() == (rival == 'c'));

    peers.answers = {blank_peer(rival, false)};
    peers.run_timers();
    CHECK(peers.founded == (rival == 'c' ? 1 : 0));
    CHECK(refusal == (rival == 'a' && !at_start ? "another bootstrap is in progress: a" : ""));
}

TEST_CASE("an interrupted bootstrap is repeated, unless another cluster has been founded since", "[identity]") {
    const bool at_start = GENERATE(true, false);
    const bool founded_since = GENERATE(true, false);
    StoredState interrupted;
    interrupted.hard_state.term = Term{1};
    ScriptedPeers peers{interrupted};
    peers.answers = {blank_peer('a', false)};
    if (founded_since) peers.answers.front().membership = MembershipAnswer::not_listed;
    member::Rejoin rejoin{{id_of('b'), at_start, false, true}, peers};
    bool allowed = false;
    rejoin.begin({}, {}, [&] { allowed = true; });
    if (!at_start) rejoin.allow_bootstrap([&](const std::string& refusal) { allowed = refusal.empty(); });
    CHECK(allowed == !founded_since);
}

TEST_CASE("a server that answers under another id releases no vote", "[identity]") {
    ScriptedPeers peers;
    peers.answers = {{.id = id_of('a'), .membership = MembershipAnswer::not_listed, .answers_as = id_of('z')}};
    member::Rejoin rejoin{{id_of('b'), false, false, true}, peers};
    rejoin.begin({}, {}, [] {});
    CHECK(peers.raft().vote_hold() == VoteHold::asking);
    peers.answers.front().answers_as = id_of('a');
    peers.run_timers();
    CHECK(peers.raft().vote_hold() == VoteHold::none);
}

TEST_CASE("only a later cluster supersedes a sole voter", "[identity]") {
    const LogIndex version{10};
    const Identity founder{id_of('b'), ClusterId{1}};
    CHECK(member::supersedes(peer_listing(11, founder.cluster), founder, version));
    CHECK(member::supersedes(peer_listing(11, {}), founder, version));
    CHECK(member::supersedes(peer_listing(5, ClusterId{2}), founder, version));
    CHECK_FALSE(member::supersedes(peer_listing(9, founder.cluster), founder, version));

    const Identity survivor{id_of('b'), ClusterId{3, Term{1002}}, {id_of('a')}};
    CHECK_FALSE(member::supersedes(peer_listing(11, founder.cluster), survivor, version));
    CHECK_FALSE(member::supersedes(peer_listing(11, {}), survivor, version));
    CHECK(member::supersedes(peer_listing(11, survivor.cluster), survivor, version));
    CHECK(member::supersedes(peer_listing(11, ClusterId{4, Term{2005}}), survivor, version));
}

TEST_CASE("a restarted sole voter leads only when every peer has responded, or after a waiver", "[identity]") {
    ScriptedPeers peers{stored("b")};
    peers.own.former = {id_of('d')};
    auto unknown = blank_peer('c', false);
    const int cause = GENERATE(0, 1, 2);
    if (cause == 0) unknown = {id_of('c')};
    if (cause == 1) unknown.status_missing = true;
    if (cause == 2) unknown.answers_as = id_of('z');
    peers.answers = {blank_peer('a', false), unknown, {id_of('d')}};
    member::SoleVoterWatch watch{{id_of('b'), false, false, true}, peers};
    watch.prepare();
    watch.begin();
    peers.run_timers(100);
    CHECK_FALSE(peers.leads());
    CHECK(watch.awaited() == std::vector<std::string>{"c"});
    CHECK_THAT(watch.objection(), Catch::Contains("waive-peer-check"));

    SECTION("the last one responds") {
        peers.answers[1] = blank_peer('c', false);
        peers.run_timers();
    }
    SECTION("a waiver") {
        CHECK(watch.waive());
    }
    CHECK(peers.leads());
    CHECK(watch.objection().empty());
    CHECK_FALSE(watch.waive());
    peers.answers[1] = unknown;
    peers.run_timers();
    CHECK(peers.leads());

    // No waiver covers an objection, and one that is withdrawn says nothing about the silent peer.
    peers.answers[0] = peer_listing(5, peers.own.cluster);
    peers.run_timers();
    CHECK_FALSE(watch.waive());
    CHECK_FALSE(peers.leads());
    peers.answers[0] = blank_peer('a', false);
    peers.run_timers();
    CHECK_FALSE(peers.leads());
}

TEST_CASE(
    "a sole voter waits only a while for fenced peers and with compat=go, and an objection outlasts silence",
    "[identity]") {
    const bool compat_go = GENERATE(false, true);
    ScriptedPeers peers{stored("b")};
    if (!compat_go) peers.own.former = {id_of('a')};
    const member::PeerAnswers silent{{id_of('a')}};
    peers.answers = silent;
    member::SoleVoterWatch watch{{.self = id_of('b'), .has_peers = true, .compat_go = compat_go}, peers};
    watch.prepare();
    CHECK_FALSE(peers.leads());
    watch.begin();
    peers.run_timers(5);
    CHECK_FALSE(peers.leads());
    peers.run_timers(5);
    CHECK(peers.leads());

    peers.answers = {peer_listing(5, peers.own.cluster)};
    peers.run_timers();
    CHECK_FALSE(peers.leads());
    peers.answers = silent;
    peers.run_timers(20);
    CHECK_FALSE(peers.leads());
    CHECK_THAT(watch.objection(), Catch::Contains("a later cluster runs on a"));

    peers.answers = {blank_peer('a', false)};
    peers.run_timers();
    CHECK(peers.leads());
}

}  // namespace conductor::consensus::test
