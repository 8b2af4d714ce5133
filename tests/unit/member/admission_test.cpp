// Which requests and answers reach Raft, and how a cluster comes to have exactly one id.
#include "core/raft/consensus/admission.hpp"

#include "tests/unit/raft/consensus/fixtures.hpp"

namespace conductor::consensus::test {
namespace {

constexpr ClusterId ours{0xaaaa};
constexpr ClusterId theirs{0xbbbb};
constexpr ClusterId no_id{};
constexpr std::optional<ClusterId> unmarked{};
constexpr std::uint64_t random_id = 0x77;

Sender marked(char name, std::optional<ClusterId> cluster) {
    return {id_of(name), address_of(name), cluster};
}

AppendRequest beat_in(std::uint64_t term) {
    AppendRequest request;
    request.term = Term{term};
    request.heartbeat = true;
    return request;
}

/// Member a.
struct Guarded {
    explicit Guarded(const StoredState& state, ClusterId cluster = {}, std::vector<ServerId> former = {})
        : node{'a', state}, admission{{id_of('a'), cluster, std::move(former)}, state, random_id} {}

    bool admits(const Sender& from, const Message& request) {
        if (admission.check_request(node.raft, from, request)) return false;
        node.step(Received{Exchange{900}, from, request});
        return true;
    }
    bool counts(char addressee, const Sender& from, std::optional<Term> term = {}) {
        const AppendReply reply{term.value_or(node.raft.term()), {}, true, false};
        return !admission.check_answer(node.raft, node.now, id_of(addressee), from, reply);
    }
    /// b grants and acknowledges everything, unseen by `admission`.
    void lead() {
        std::vector<Output> outputs{node.wake()};
        for (int steps = 0; steps < 100 && !node.raft.holds_lease(node.now); ++steps) {
            if (outputs.empty()) outputs.push_back(node.wake());
            const auto out = std::move(outputs.back());
            outputs.pop_back();
            if (out.write) outputs.push_back(node.persist());
            for (const auto& request : out.send_now) {
                if (request.to != id_of('b')) continue;
                const auto* vote = std::get_if<VoteRequest>(&request.message);
                const auto reply =
                    vote != nullptr
                        ? Message{VoteReply{vote->ballot, vote->term, true}}
                        : Message{AppendReply{node.raft.term(), node.raft.last().index, true, false}};
                outputs.push_back(node.receive('b', reply, request.exchange));
            }
        }
        REQUIRE(node.raft.holds_lease(node.now));
        admission.elected(node.raft, node.now);
    }
    [[nodiscard]] ClusterId id() const { return admission.mark(node.raft); }

    Node node;
    Admission admission;
};

}  // namespace

TEST_CASE("every request of another cluster is refused, also from an id that is listed", "[identity]") {
    Guarded member{stored("abc", {2}), ours};
    SnapshotRequest snapshot;
    snapshot.term = Term{9};
    const VoteRequest vote{Ballot::vote, Term{9}, at(9, 9), true};
    for (const Message& request : std::vector<Message>{beat_in(9), vote, snapshot, TimeoutNowRequest{}})
        CHECK_FALSE(member.admits(marked('b', theirs), request));
    CHECK(member.node.raft.term() == Term{2});
    CHECK_FALSE(member.admission.take_unsaved());

    CHECK(member.admits(marked('z', ours), beat_in(3)));
    CHECK(member.admits(marked('y', unmarked), beat_in(4)));
    CHECK(member.admits(marked('b', no_id), beat_in(5)));
    CHECK_FALSE(member.admits(marked('x', no_id), beat_in(6)));
    CHECK(member.id() == ours);
}

TEST_CASE("an answer under another id or from another cluster does not count", "[identity]") {
    Guarded member{stored("abc", {2}), ours};
    CHECK(member.counts('b', marked('b', ours)));
    CHECK(member.counts('b', marked('b', no_id)));
    CHECK(member.counts('b', marked('b', unmarked)));
    CHECK(member.counts('b', Sender{}));
    CHECK_FALSE(member.counts('b', marked('b', theirs)));
    CHECK_FALSE(member.counts('b', marked('c', ours)));
    CHECK_FALSE(member.counts('b', marked('z', unmarked)));
}

TEST_CASE("members that recover left behind are refused without a mark", "[identity]") {
    const ClusterId recovered{0xcccc, Term{1002}};
    const VoteRequest pre_vote{Ballot::pre_vote, Term{3}, at(2, 9), false};
    SECTION("by the survivor, whatever their term") {
        Guarded survivor{stored("ad", {1002}), recovered, {id_of('b')}};
        CHECK_FALSE(survivor.admits(marked('b', unmarked), beat_in(2000)));
        CHECK(survivor.admits(marked('d', unmarked), beat_in(1003)));
    }
    SECTION("by their term, also if their id was added again") {
        Guarded member{stored("abd", {1002}), recovered, {id_of('b')}};
        CHECK_FALSE(member.admits(marked('b', unmarked), pre_vote));
        CHECK_FALSE(member.admits(marked('b', unmarked), beat_in(2)));
        CHECK(member.admits(marked('b', unmarked), beat_in(1003)));
    }
    SECTION("and one that was upgraded afterwards does not join with its old log") {
        Guarded old{stored("abc", {2})};
        CHECK_FALSE(old.admits(marked('c', recovered), beat_in(1003)));
        CHECK_FALSE(old.counts('c', marked('c', recovered), Term{1003}));
    }
}

TEST_CASE("a member without an id takes only that of its current leader", "[identity]") {
    Guarded member{stored("abc", {2})};
    CHECK_FALSE(member.admits(marked('z', theirs), beat_in(9)));
    CHECK(member.admits(marked('b', theirs), beat_in(1)));
    CHECK(member.id().empty());
    CHECK(member.admits(marked('b', ours), beat_in(2)));
    CHECK(member.admission.take_unsaved().value().cluster == ours);
}

TEST_CASE("an empty member belongs to the leader that gives it entries", "[identity]") {
    Guarded member{StoredState{}, theirs};
    CHECK(member.admission.take_unsaved().value().cluster.empty());
    CHECK(member.admits(marked('z', theirs), beat_in(2)));
    CHECK(member.id().empty());
    AppendRequest first;
    first.term = Term{2};
    first.entries.push_back(configuration_entry(1, 1, "b"));
    CHECK(member.admits(marked('b', ours), first));
    CHECK(member.id() == ours);
    CHECK_FALSE(member.admits(marked('z', theirs), beat_in(3)));
}

TEST_CASE("a leader creates an id only after every member has said in its term that it knows none",
          "[identity]") {
    Guarded leader{stored("abC", {2})};
    leader.lead();
    CHECK(leader.counts('b', marked('b', no_id)));
    CHECK(leader.counts('c', marked('c', unmarked)));
    CHECK(leader.counts('c', marked('c', no_id), Term{2}));
    CHECK(leader.id().empty());
    const auto last = GENERATE(as<ClusterId>{}, no_id, ours);
    CHECK(leader.counts('c', marked('c', last)));
    CHECK(leader.id() == (last.empty() ? ClusterId{random_id} : ours));
}

TEST_CASE("a cluster id is read as it is written", "[identity]") {
    CHECK(to_text(ClusterId{0xab, Term{1003}}) == "00000000000000ab-1003");
    for (const auto& id : {no_id, ours, ClusterId{~0ULL, Term{7}}}) CHECK(read_cluster_id(to_text(id)) == id);
    for (const auto* bad :
         {"ab", "0000000000000000", "00000000000000ab-", "00000000000000ab+1", "10.0.0.100:50050"})
        CHECK_FALSE(read_cluster_id(bad));
}

}  // namespace conductor::consensus::test
