// Voting after a start with an empty disk, with a real Raft node on a disk in memory and scripted conductors.
#include "core/daemon/cluster/rejoin_check.hpp"

#include <boost/asio/co_spawn.hpp>
#include <catch2/catch.hpp>

#include "core/runtime/logging.hpp"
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

const consensus::Sender rival{ServerId{"seq-2"}, "127.0.0.1:50050"};
const std::string own_place{"10.0.0.1:50050"};

// seq-9 is listed with the address of the node under test.
std::string membership(const std::string& ids) {
    std::string servers;
    for (const char id : ids)
        servers += (servers.empty() ? "" : ",") + std::string{R"({"id":"seq-)"} + id + R"(","addr":")" +
                   (id == '9' ? own_place : std::string{"10.0.0.7"} + id + ":50050") + "\"}";
    return R"({"servers":)" + (ids.empty() ? "null" : "[" + servers + "]") + R"(,"version":1})";
}

/// A conductor that always returns the same membership.
conductor::test::Peer conductor_in(const std::string& ids) {
    return conductor::test::Peer{std::vector<conductor::test::Script>(20, [ids](conductor::test::Line& line) {
        while (true) {
            const auto request = line.read_request();
            const auto id = request.find("\"id\":");
            if (id == std::string::npos) return;
            const auto end = request.find_first_of(",}", id);
            const auto answer =
                R"({"jsonrpc":"2.0",)" + request.substr(id, end - id) + R"(,"result":)" + membership(ids) + "}";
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
class Blank {
public:
    Blank(MemoryDisk& disk, const config::Settings& settings, const std::vector<std::uint16_t>& listed,
          std::uint16_t rpc_port = 0)
        : question{core, settings, book(listed, rpc_port)} {
        chain_log::Options options;
        options.raft.self = {ServerId{"seq-1"}, own_place};
        options.raft.heartbeat_timeout = options.raft.election_timeout =
            60ms;  // a held vote means no responses for 2 election timeouts and a lease
        options.raft.lease_timeout = 50ms;
        chain_log::Events events;
        question.listen_to(events);
        node.emplace(core, std::move(options), disk.open(), links, std::move(events));
        node->start([this] { question.begin(*node, {own_place, own_place}, [this] { ++bootstraps; }); });
        REQUIRE(until([&] { return node->vote_hold().has_value(); }));
    }
    ~Blank() {
        bool stopped = false;
        node->stop(2s);
        boost::asio::co_spawn(core, question.stop(), [&](const std::exception_ptr&) { stopped = true; });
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
    [[nodiscard]] bool comes_to(VoteHold hold) {
        return until([&] { return node->vote_hold() == hold; });
    }
    /// Whether it gives its vote to `rival`, once it answers.
    [[nodiscard]] bool votes(std::uint64_t term) {
        const consensus::VoteRequest ask{consensus::Ballot::vote, Term{term}, {Term{9}, LogIndex{9}}, false};
        const consensus::Exchange exchange{1000 + term};
        node->receive({exchange, rival, ask, {}});
        const auto answer = [&]() -> const consensus::VoteReply* {
            for (const auto& posted : links.posted)
                if (posted.exchange == exchange) return std::get_if<consensus::VoteReply>(&posted.message);
            return nullptr;
        };
        REQUIRE(until([&] { return answer() != nullptr; }));
        return answer()->granted;
    }
    /// `rival` leads and stores its log here.
    void replicate() {
        consensus::AppendRequest replicate;
        replicate.term = Term{4};
        replicate.first = LogIndex{1};
        replicate.count = 1;
        replicate.commit = LogIndex{1};
        consensus::Entry first;
        first.position = {Term{4}, LogIndex{1}};
        first.type = consensus::EntryType::configuration;
        first.configuration = std::make_shared<consensus::Configuration>(
            consensus::Configuration{{{rival.id, rival.address, {}}, {ServerId{"seq-1"}, own_place, {}}}});
        replicate.entries.push_back(first);
        node->receive({consensus::Exchange{77}, rival, replicate, {}});
        replicate.entries.clear();
        replicate.count = 0;
        replicate.prev = first.position;
        node->receive({consensus::Exchange{78}, rival, replicate, {}});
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
    [[nodiscard]] bool logged(const std::string& text) const { return log.contains(text); }

    logging::Capture log;
    boost::asio::io_context core;
    RecordingLinks links;
    int bootstraps{0};
    RejoinCheck question;
    std::optional<chain_log::ChainLog> node;

private:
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
    const auto lists = conductor_in("0123");
    MemoryDisk disk;
    {
        Blank node{disk, settings_of(false), {lists.port(), conductor::test::free_port()}};
        REQUIRE(node.comes_to(VoteHold::held));
        CHECK_FALSE(node.votes(3));
        CHECK(node.node->not_ready() == "vote is held");
        CHECK(node.logged("listed by seq-2"));
    }
    Blank again{disk, settings_of(false), {}};  // the state is on disk
    REQUIRE(again.node->vote_hold() == VoteHold::held);
    CHECK_FALSE(again.votes(3));
    REQUIRE(again.votes_after_replication());
    CHECK(again.node->not_ready().empty());
    CHECK(again.logged("this node votes again"));
    CHECK(again.votes(5));
}

TEST_CASE("neither a silent conductor nor conductors without a cluster release the vote",
          "[daemon][vote][C-86]") {
    const auto does_not = conductor_in("02");
    const auto in_none = conductor_in("");
    const auto in_none_either = conductor_in("");
    const bool silent = GENERATE(true, false);
    MemoryDisk disk;
    Blank node{disk,
               settings_of(false),
               {silent ? does_not.port() : in_none_either.port(),
                silent ? conductor::test::free_port() : in_none.port()}};
    REQUIRE(node.until([&] { return does_not.accepted() + in_none.accepted() > 0; }));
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
    const auto does_not = conductor_in("0");
    const auto in_none = conductor_in("");
    MemoryDisk disk;
    Blank node{disk, settings_of(false), {does_not.port(), in_none.port()}};
    CHECK(node.comes_to(VoteHold::none));
    CHECK(node.votes(1));
}

TEST_CASE("a node that no conductor lists votes, and repeats a query that a restart interrupted",
          "[daemon][vote][C-38]") {
    MemoryDisk disk;
    {
        Blank node{disk, settings_of(false), {conductor::test::free_port()}};
        REQUIRE(node.node->vote_hold() == VoteHold::asking);
        CHECK_FALSE(node.votes(3));  // it has a term from now on, and does not look empty any more
    }
    const auto does_not = conductor_in("02");
    Blank again{disk, settings_of(false), {does_not.port()}};
    REQUIRE(again.comes_to(VoteHold::none));
    std::uint64_t term = 4;
    // It may have answered a leader just before its restart, and waits for the end of that lease.
    CHECK(again.until([&] { return again.votes(term++); }));
}

TEST_CASE("a node that receives entries during its query holds its vote until they are on disk",
          "[daemon][vote][C-86]") {
    MemoryDisk disk;
    Blank node{disk, settings_of(false), {conductor::test::free_port()}};
    REQUIRE(node.node->vote_hold() == VoteHold::asking);
    REQUIRE(node.votes_after_replication());
    CHECK(node.logged("a leader sends it entries"));
    CHECK(node.votes(5));
}

TEST_CASE("without peers.rpc the candidate's host is asked, and if that fails the node votes",
          "[daemon][vote][C-38]") {
    MemoryDisk disk;
    SECTION("the candidate's conductor lists it") {
        const auto lists = conductor_in("12");
        Blank node{disk, settings_of(false), {}, lists.port()};
        CHECK_FALSE(node.votes(2));
        CHECK(node.comes_to(VoteHold::held));
        CHECK_FALSE(node.votes(3));
    }
    SECTION("the candidate's conductor lists its address, under the id that it had before") {
        const auto lists = conductor_in("29");
        Blank node{disk, settings_of(false), {}, lists.port()};
        CHECK_FALSE(node.votes(2));
        CHECK(node.comes_to(VoteHold::held));
    }
    SECTION("the candidate's conductor does not") {
        const auto does_not = conductor_in("2");
        Blank node{disk, settings_of(false), {}, does_not.port()};
        CHECK(node.votes(2));
    }
    SECTION("there is none") {
        Blank node{disk, settings_of(false), {}, conductor::test::free_port()};
        CHECK(node.votes(2));  // after one try
        CHECK(node.logged("cannot ask any conductor"));
    }
}

TEST_CASE("raft.join=new releases a held vote and skips the query", "[daemon][vote][C-38]") {
    const auto lists = conductor_in("12");
    MemoryDisk disk;
    {
        Blank node{disk, settings_of(false), {lists.port()}};
        REQUIRE(node.comes_to(VoteHold::held));
    }
    auto settings = settings_of(false);
    settings.raft.join = config::Join::fresh;
    {
        Blank again{disk, settings, {lists.port()}};
        REQUIRE(again.comes_to(VoteHold::none));
        CHECK(again.votes(3));
    }
    MemoryDisk new_disk;
    Blank fresh{new_disk, settings, {lists.port()}};
    CHECK(fresh.node->vote_hold() == VoteHold::none);
    CHECK(fresh.votes(1));
}

TEST_CASE("an empty node with the bootstrap flag creates a cluster unless a conductor is in one",
          "[daemon][vote]") {
    MemoryDisk disk;
    SECTION("at once without peers.rpc") {
        Blank node{disk, settings_of(true), {}};
        CHECK(node.bootstraps == 1);
        CHECK(node.node->vote_hold() == VoteHold::none);
    }
    SECTION("with a warning if a conductor is silent") {
        Blank node{disk, settings_of(true), {conductor::test::free_port()}};
        REQUIRE(node.until([&] { return node.bootstraps == 1; }));
        CHECK(node.node->vote_hold() == VoteHold::none);
        CHECK(node.logged("seq-2"));
    }
    SECTION("if the others are in no cluster") {
        const auto in_none = conductor_in("");
        Blank node{disk, settings_of(true), {in_none.port()}};
        CHECK(node.until([&] { return node.bootstraps == 1; }));
    }
    SECTION("a group that lists it: the vote is held") {
        const auto lists = conductor_in("12");
        Blank node{disk, settings_of(true), {conductor::test::free_port(), lists.port()}};
        REQUIRE(node.comes_to(VoteHold::held));
        CHECK(node.logged("not bootstrapping"));
        CHECK(node.bootstraps == 0);
    }
    SECTION("a group that does not list it") {
        const auto does_not = conductor_in("2");
        Blank node{disk, settings_of(true), {does_not.port()}};
        REQUIRE(node.comes_to(VoteHold::none));
        CHECK(node.logged("not bootstrapping"));
        CHECK(node.bootstraps == 0);
    }
}

TEST_CASE("a node with a log makes no query, with or without the bootstrap flag", "[daemon][vote]") {
    MemoryDisk disk;
    {
        Blank node{disk, settings_of(false), {}};
        REQUIRE(node.votes_after_replication());
    }
    const auto bootstrap = GENERATE(true, false);
    const auto lists = conductor_in("12");
    Blank again{disk, settings_of(bootstrap), {lists.port()}};
    CHECK(again.node->vote_hold() == VoteHold::none);
    CHECK(again.bootstraps == (bootstrap ? 1 : 0));  // consensus refuses it, and the log says so
    CHECK(lists.accepted() == 0);
}
