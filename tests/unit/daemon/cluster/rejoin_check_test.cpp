// Voting after a start with an empty disk, with a real Raft node on a disk in memory and scripted conductors.
#include "core/daemon/cluster/membership_queries.hpp"

#include <boost/asio/co_spawn.hpp>
#include <catch2/catch.hpp>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/member/rejoin.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/control/control_settings.hpp"
#include "core/lib/runtime/logging.hpp"
#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/raft/node/memory_store.hpp"
#include "tests/unit/raft/node/recording_links.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::raft_node::test::RecordingLinks;
using conductor::test::MemoryDisk;
using consensus::VoteHold;
using namespace std::chrono_literals;

namespace {

const consensus::Sender candidate{ServerId{"seq-2"}, "127.0.0.1:50050"};
const std::string own_address{"10.0.0.1:50050"};

// seq-9 is listed with the address of the node under test.
std::string membership(const std::string& ids) {
    std::string servers;
    for (const char id : ids)
        servers += (servers.empty() ? "" : ",") + std::string{R"({"id":"seq-)"} + id + R"(","addr":")" +
                   (id == '9' ? own_address : std::string{"10.0.0.7"} + id + ":50050") + "\"}";
    return R"({"servers":)" + (ids.empty() ? "null" : "[" + servers + "]") + R"(,"version":1})";
}

/// A conductor that always returns the same membership. Each digit of `ids` is a member: "12" lists seq-1 and
/// seq-2. An empty `ids` means that the conductor is in no cluster.
conductor::test::Peer conductor_listing(const std::string& ids) {
    return conductor::test::Peer{
        std::vector<conductor::test::Script>(20, [ids](conductor::test::PeerConnection& line) {
            while (true) {
                const auto request = line.read_request();
                const auto id = request.find("\"id\":");
                if (id == std::string::npos) return;
                const auto end = request.find_first_of(",}", id);
                const auto answer = R"({"jsonrpc":"2.0",)" + request.substr(id, end - id) + R"(,"result":)" +
                                    membership(ids) + "}";
                if (!line.send(conductor::test::ok(answer))) return;
            }
        })};
}

config::Settings settings_of(bool bootstrap) {
    config::Settings settings;
    settings.raft.server_id = "seq-1";
    settings.raft.bootstrap = bootstrap;
    settings.peers.poll_interval = 20ms;
    settings.peers.poll_timeout = 300ms;
    return settings;
}

/// A node that has just started on `disk`.
class StartedNode final : member::MembershipPorts {
public:
    StartedNode(MemoryDisk& disk, const config::Settings& settings, const std::vector<std::uint16_t>& listed,
                std::uint16_t rpc_port = 0)
        : queries{core, settings, book(listed, rpc_port)}, rejoin{with_peers(settings, listed), *this} {
        chain_log::Options options;
        options.raft.self = {ServerId{"seq-1"}, own_address};
        options.raft.heartbeat_timeout = options.raft.election_timeout =
            60ms;  // a held vote means no responses for 2 election timeouts and a lease
        options.raft.lease_timeout = 50ms;
        chain_log::Events events;
        events.vote_waits = [this](const auto& asking) {
            clock.post([this, asking] { rejoin.vote_requested(asking); });
        };
        events.members_changed = [this] { clock.post([this] { rejoin.members_changed(); }); };
        events.vote_hold_changed = [this](VoteHold hold) { rejoin.vote_hold_changed(hold); };
        node.emplace(core, std::move(options), disk.open(), links, std::move(events));
        node->start([this] {
            rejoin.begin({own_address}, queries.introduce({own_address, own_address}),
                         [this] { ++bootstraps; });
        });
        REQUIRE(until([&] { return node->vote_hold().has_value(); }));
    }
    ~StartedNode() override {
        bool stopped = false;
        rejoin.stop();
        node->stop(2s);
        boost::asio::co_spawn(core, queries.stop(), [&](const std::exception_ptr&) { stopped = true; });
        CHECK(until([&] { return stopped; }));
        core.restart();
        core.poll();
    }
    template <class Condition>
    bool until(Condition condition) {
        const auto end = std::chrono::steady_clock::now() + 10s;
        while (!condition() && std::chrono::steady_clock::now() < end) {
            core.restart();
            core.run_one_for(5ms);
        }
        return condition();
    }
    [[nodiscard]] bool reaches(VoteHold hold) {
        return until([&] { return node->vote_hold() == hold; });
    }
    /// Sends a vote request from `candidate`, waits for the response, and returns whether the vote was granted.
    [[nodiscard]] bool votes(std::uint64_t term) {
        const consensus::VoteRequest ask{consensus::Ballot::vote, Term{term}, {Term{9}, LogIndex{9}}, false};
        const consensus::Exchange exchange{1000 + term};
        node->receive({exchange, candidate, ask, {}});
        const auto answer = [&]() -> const consensus::VoteReply* {
            for (const auto& posted : links.posted)
                if (posted.exchange == exchange) return std::get_if<consensus::VoteReply>(&posted.message);
            return nullptr;
        };
        REQUIRE(until([&] { return answer() != nullptr; }));
        return answer()->granted;
    }
    /// `candidate` acts as leader and replicates its log to this node.
    void replicate() {
        consensus::AppendRequest replicate;
        replicate.term = Term{4};
        replicate.first = LogIndex{1};
        replicate.count = 1;
        replicate.commit = LogIndex{1};
        consensus::Entry first;
        first.position = {Term{4}, LogIndex{1}};
        first.type = consensus::EntryType::configuration;
        first.configuration = std::make_shared<consensus::Configuration>(consensus::Configuration{
            {{candidate.id, candidate.address, {}}, {ServerId{"seq-1"}, own_address, {}}}});
        replicate.entries.push_back(first);
        node->receive({consensus::Exchange{77}, candidate, replicate, {}});
        replicate.entries.clear();
        replicate.count = 0;
        replicate.prev = first.position;
        node->receive({consensus::Exchange{78}, candidate, replicate, {}});
    }
    [[nodiscard]] bool votes_after_replication() {
        auto next = std::chrono::steady_clock::now();
        return until([&] {
            if (std::chrono::steady_clock::now() >= next) {
                replicate();
                next = std::chrono::steady_clock::now() + 20ms;  // not faster than it is processed
            }
            return node->vote_hold() == VoteHold::none;
        });
    }
    [[nodiscard]] bool logged(const std::string& text) const { return lines.contains(text); }

    logging::Capture lines;
    boost::asio::io_context core;
    RecordingLinks links;
    const consensus::Identity own_identity{ServerId{"seq-1"}};
    int bootstraps{0};
    AsioLoop clock{core};
    MembershipQueries queries;
    member::Rejoin rejoin;
    std::optional<chain_log::ChainLog> node;

private:
    void ask(Purpose purpose, Answered done) override { queries.ask(purpose, std::move(done)); }
    void ask_host_of(const consensus::Sender& asking, Answered done) override {
        queries.ask_host_of(asking, std::move(done));
    }
    void after(Duration delay, std::function<void()> action) override { clock.after(delay, std::move(action)); }
    [[nodiscard]] Instant now() const override { return clock.now(); }
    void write_log(const control::Line& line) override {
        const auto field = line.fields.empty() ? control::LogField{"-", std::string{}} : line.fields.front();
        logging::warn(line.message, {{field.key, std::get<std::string>(field.value)}, {"event", line.event}});
    }
    [[nodiscard]] const consensus::Raft& raft() const override { return node->raft(); }
    [[nodiscard]] const consensus::Identity& identity() const override { return own_identity; }
    void set_vote_hold(consensus::VoteHoldChanged change) override { node->set_vote_hold(change); }
    void set_campaign_bar(consensus::CampaignBarChanged change) override { node->set_campaign_bar(change); }
    void pause_founder(std::function<void()> saved) override { saved(); }
    void found_cluster() override {}

    static member::MembershipSettings with_peers(const config::Settings& settings,
                                                 const std::vector<std::uint16_t>& listed) {
        auto out = membership_settings(settings);
        out.has_peers = !listed.empty();
        return out;
    }
    static peer_status::AddressBook book(const std::vector<std::uint16_t>& listed, std::uint16_t rpc_port) {
        std::vector<peer_status::Listed> out;
        for (const auto port : listed)
            out.push_back(
                {ServerId{"seq-" + std::to_string(out.size() + 2)}, {"127.0.0.1", port, "/", {}}, {}});
        return {ServerId{"seq-1"}, rpc_port, std::move(out)};
    }
};

}  // namespace

TEST_CASE("an empty node that a conductor lists holds its vote until it has a leader's log",
          "[daemon][vote][C-86]") {
    const auto listing = conductor_listing("0123");
    MemoryDisk disk;
    {
        StartedNode node{disk, settings_of(false), {listing.port(), conductor::test::free_port()}};
        REQUIRE(node.reaches(VoteHold::held));
        CHECK_FALSE(node.votes(3));
        CHECK(node.node->not_ready() == "vote is held");
        CHECK(node.logged("listed by seq-2"));
    }
    StartedNode restarted{disk, settings_of(false), {}};  // the state is on disk
    REQUIRE(restarted.node->vote_hold() == VoteHold::held);
    CHECK_FALSE(restarted.votes(3));
    REQUIRE(restarted.votes_after_replication());
    CHECK(restarted.node->not_ready().empty());
    CHECK(restarted.logged("this node votes again"));
    CHECK(restarted.votes(5));
}

TEST_CASE("neither a silent conductor nor conductors without a cluster release the vote",
          "[daemon][vote][C-86]") {
    const auto not_listing = conductor_listing("02");
    const auto no_cluster = conductor_listing("");
    const auto second_no_cluster = conductor_listing("");
    const bool silent = GENERATE(true, false);
    MemoryDisk disk;
    StartedNode node{disk,
                     settings_of(false),
                     {silent ? not_listing.port() : second_no_cluster.port(),
                      silent ? conductor::test::free_port() : no_cluster.port()}};
    REQUIRE(node.until([&] { return not_listing.accepted() + no_cluster.accepted() > 0; }));
    for (std::uint64_t term = 1; term < 6; ++term) {
        CHECK_FALSE(node.votes(term));
        REQUIRE(node.until([end = std::chrono::steady_clock::now() + 50ms] {
            return std::chrono::steady_clock::now() > end;
        }));
    }
    CHECK(node.node->vote_hold() == VoteHold::asking);
}

TEST_CASE("while a cluster is being formed, conductors that are not in it yet do not block the vote",
          "[daemon][vote]") {
    const auto not_listing = conductor_listing("0");
    const auto no_cluster = conductor_listing("");
    MemoryDisk disk;
    StartedNode node{disk, settings_of(false), {not_listing.port(), no_cluster.port()}};
    CHECK(node.reaches(VoteHold::none));
    CHECK(node.votes(1));
}

TEST_CASE("a node that no conductor lists votes, and repeats a query that a restart interrupted",
          "[daemon][vote][C-38]") {
    MemoryDisk disk;
    {
        StartedNode node{disk, settings_of(false), {conductor::test::free_port()}};
        REQUIRE(node.node->vote_hold() == VoteHold::asking);
        CHECK_FALSE(node.votes(3));  // it has a term from now on, and does not look empty any more
    }
    const auto not_listing = conductor_listing("02");
    StartedNode restarted{disk, settings_of(false), {not_listing.port()}};
    REQUIRE(restarted.reaches(VoteHold::none));
    std::uint64_t term = 4;
    // It may have answered a leader just before its restart, and waits for the end of that lease.
    CHECK(restarted.until([&] { return restarted.votes(term++); }));
}

TEST_CASE("a node that receives entries during its query holds its vote until they are on disk",
          "[daemon][vote][C-86]") {
    MemoryDisk disk;
    StartedNode node{disk, settings_of(false), {conductor::test::free_port()}};
    REQUIRE(node.node->vote_hold() == VoteHold::asking);
    REQUIRE(node.votes_after_replication());
    CHECK(node.logged("a leader sends it entries"));
    CHECK(node.votes(5));
}

TEST_CASE("without peers.rpc the candidate's host is asked, and if that fails the node votes",
          "[daemon][vote][C-38]") {
    MemoryDisk disk;
    SECTION("the candidate's conductor lists it") {
        const auto listing = conductor_listing("12");
        StartedNode node{disk, settings_of(false), {}, listing.port()};
        CHECK_FALSE(node.votes(2));
        CHECK(node.reaches(VoteHold::held));
        CHECK_FALSE(node.votes(3));
    }
    SECTION("the candidate's conductor lists its address, under the id that it had before") {
        const auto listing = conductor_listing("29");
        StartedNode node{disk, settings_of(false), {}, listing.port()};
        CHECK_FALSE(node.votes(2));
        CHECK(node.reaches(VoteHold::held));
    }
    SECTION("the candidate's conductor does not list it") {
        const auto not_listing = conductor_listing("2");
        StartedNode node{disk, settings_of(false), {}, not_listing.port()};
        CHECK(node.votes(2));
    }
    SECTION("the candidate has no conductor that responds") {
        StartedNode node{disk, settings_of(false), {}, conductor::test::free_port()};
        CHECK(node.votes(2));  // after one try
        CHECK(node.logged("cannot ask any conductor"));
    }
}

TEST_CASE("raft.join=new releases a held vote and skips the query", "[daemon][vote][C-38]") {
    const auto listing = conductor_listing("12");
    MemoryDisk disk;
    {
        StartedNode node{disk, settings_of(false), {listing.port()}};
        REQUIRE(node.reaches(VoteHold::held));
    }
    auto settings = settings_of(false);
    settings.raft.join = config::Join::fresh;
    {
        StartedNode restarted{disk, settings, {listing.port()}};
        REQUIRE(restarted.reaches(VoteHold::none));
        CHECK(restarted.votes(3));
    }
    MemoryDisk new_disk;
    StartedNode fresh{new_disk, settings, {listing.port()}};
    CHECK(fresh.node->vote_hold() == VoteHold::none);
    CHECK(fresh.votes(1));
}

TEST_CASE("an empty node with the bootstrap flag creates a cluster unless a conductor is in one",
          "[daemon][vote]") {
    MemoryDisk disk;
    SECTION("without peers.rpc, after it has listened") {
        StartedNode node{disk, settings_of(true), {}};
        CHECK(node.bootstraps == 0);
        REQUIRE(node.until([&] { return node.bootstraps == 1; }));
        CHECK(node.node->vote_hold() == VoteHold::none);
    }
    SECTION("with a warning if a conductor is silent") {
        StartedNode node{disk, settings_of(true), {conductor::test::free_port()}};
        REQUIRE(node.until([&] { return node.bootstraps == 1; }));
        CHECK(node.node->vote_hold() == VoteHold::none);
        CHECK(node.logged("seq-2"));
    }
    SECTION("if the others are in no cluster") {
        const auto no_cluster = conductor_listing("");
        StartedNode node{disk, settings_of(true), {no_cluster.port()}};
        CHECK(node.until([&] { return node.bootstraps == 1; }));
    }
    SECTION("not if a cluster lists it, and the vote is held") {
        const auto listing = conductor_listing("12");
        StartedNode node{disk, settings_of(true), {conductor::test::free_port(), listing.port()}};
        REQUIRE(node.reaches(VoteHold::held));
        CHECK(node.logged("not bootstrapping"));
        CHECK(node.bootstraps == 0);
    }
    SECTION("not if a cluster exists that does not list it") {
        const auto not_listing = conductor_listing("2");
        StartedNode node{disk, settings_of(true), {not_listing.port()}};
        REQUIRE(node.reaches(VoteHold::none));
        CHECK(node.logged("not bootstrapping"));
        CHECK(node.bootstraps == 0);
    }
}

TEST_CASE("a node with a log makes no query, with or without the bootstrap flag", "[daemon][vote]") {
    MemoryDisk disk;
    {
        StartedNode node{disk, settings_of(false), {}};
        REQUIRE(node.votes_after_replication());
    }
    const auto bootstrap = GENERATE(true, false);
    const auto listing = conductor_listing("12");
    StartedNode restarted{disk, settings_of(bootstrap), {listing.port()}};
    CHECK(restarted.node->vote_hold() == VoteHold::none);
    CHECK(restarted.bootstraps == (bootstrap ? 1 : 0));  // consensus refuses it, and the log says so
    CHECK(listing.accepted() == 0);
}
