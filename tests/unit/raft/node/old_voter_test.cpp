// A cluster with a voter of hashicorp/raft v1.6. That version closes the connection on a pre-vote, and
// campaigns without one.
#include <boost/asio/co_spawn.hpp>

#include "tests/unit/raft/node/cluster.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

/// Grants every vote and stores nothing.
class OldVoter {
public:
    explicit OldVoter(Cluster& cluster)
        : cluster_{cluster},
          acceptor_{cluster.core().get_executor(), {ServerId{"old"}, {}}, {}, events()},
          link_{cluster.core().get_executor(),
                {ServerId{"old"}, "127.0.0.1:1"},
                {ServerId{"a"}, cluster.address("a")},
                {},
                {[](auto, const auto&) {}, [](auto, const auto&, auto) {}, {}}} {
        REQUIRE(acceptor_.listen("127.0.0.1", 0));
    }
    ~OldVoter() {
        finish(link_.stop());
        finish(acceptor_.stop());
    }
    OldVoter(const OldVoter&) = delete;
    OldVoter& operator=(const OldVoter&) = delete;

    [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(acceptor_.port()); }
    /// Claims an empty log, so the vote is refused.
    void ask_for_vote(Term term, bool transfer = false) {
        link_.send(consensus::Exchange{++last_exchange_},
                   consensus::VoteRequest{consensus::Ballot::vote, term, {}, transfer});
    }

    int pre_votes{0};  ///< received so far
    int votes{0};
    bool silent{false};  ///< it is cut off: pre-votes have no answer at all

private:
    transport::AcceptorEvents events() {
        transport::AcceptorEvents events;
        events.knows = [](const auto&, const auto&) { return true; };
        events.on_request = [this](auto, consensus::Exchange exchange, const auto&, const auto& message) {
            if (const auto* append = std::get_if<consensus::AppendRequest>(&message))
                return acceptor_.reply(exchange,
                                       consensus::AppendReply{append->term, append->prev.index, true, false});
            const auto* request = std::get_if<consensus::VoteRequest>(&message);
            REQUIRE(request != nullptr);
            if (request->ballot == consensus::Ballot::pre_vote) {
                ++pre_votes;
                return silent ? void() : acceptor_.close_connection(exchange);
            }
            ++votes;
            acceptor_.reply(exchange, consensus::VoteReply{request->ballot, request->term, true});
        };
        return events;
    }
    void finish(boost::asio::awaitable<void> last) {
        bool ended = false;
        boost::asio::co_spawn(cluster_.core(), std::move(last),
                              [&](const std::exception_ptr&) { ended = true; });
        CHECK(cluster_.until([&] { return ended; }));
    }

    Cluster& cluster_;
    transport::Acceptor acceptor_;
    transport::PeerLink link_;
    std::uint64_t last_exchange_{0};
};

}  // namespace

TEST_CASE("a closed connection refuses a pre-vote, unless that voter campaigns without pre-votes",
          "[raft_node][cluster][C-34]") {
    Cluster cluster;
    cluster.start("a");
    OldVoter old{cluster};
    REQUIRE(cluster.until([&] { return cluster.at("a").ready; }));
    cluster.at("a").raft_node->bootstrap({{{ServerId{"a"}, cluster.address("a"), consensus::Suffrage::voter},
                                           {ServerId{"old"}, old.address(), consensus::Suffrage::voter}}},
                                         [](const auto& refusal) { CHECK_FALSE(refusal); });
    REQUIRE(cluster.until([&] { return old.pre_votes >= 2; }));
    old.ask_for_vote(Term{1}, true);  // all versions skip the pre-vote in a transfer
    REQUIRE(cluster.until([&] { return old.pre_votes >= 4; }));
    CHECK(old.votes == 0);

    old.silent = GENERATE(false, true);
    old.ask_for_vote(Term{2});
    const auto leads = cluster.until([&] { return cluster.current_leader() == "a"; }, old.silent ? 4s : 20s);
    CHECK(leads != old.silent);
    CHECK(old.votes == (old.silent ? 0 : 1));
}
