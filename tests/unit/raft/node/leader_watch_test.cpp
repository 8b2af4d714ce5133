// A leader counts as gone only after two refused connections with no message in between.
#include "core/raft/node/leader_watch.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <catch2/catch.hpp>
#include <map>
#include <vector>

using namespace conductor;
using namespace conductor::raft_node;
using namespace std::chrono_literals;

namespace {

const ServerId leader_id{"chief"};

/// A watch with scripted dial results. After the script, all dials are refused.
class WatchFixture {
public:
    explicit WatchFixture(std::vector<bool> refusals) : refusals_{std::move(refusals)} {}
    ~WatchFixture() {
        bool stopped = false;
        boost::asio::co_spawn(core, watch.stop(), [&](const std::exception_ptr&) { stopped = true; });
        core.restart();
        core.run();
        CHECK(stopped);
    }
    /// Runs until the watch is idle.
    void run() {
        core.restart();
        core.run_for(10s);
    }

    boost::asio::io_context core;
    std::map<ServerId, Suspect> suspects{{leader_id, {"10.0.0.1:50050", Term{3}, Instant{5s}}}};
    std::vector<std::string> dialled;
    std::vector<ServerId> gone;
    std::function<void()> on_dial = [] {};
    LeaderWatch watch{core,
                      {[this](const ServerId& id) {
                           const auto known = suspects.find(id);
                           return known == suspects.end() ? std::nullopt : std::optional{known->second};
                       },
                       [this](std::string address) { return dial(std::move(address)); },
                       [this](const ServerId& id, const Suspect&) { gone.push_back(id); }}};

private:
    boost::asio::awaitable<bool> dial(std::string address) {
        co_await boost::asio::post(core, boost::asio::use_awaitable);
        dialled.push_back(std::move(address));
        on_dial();
        co_return dialled.size() > refusals_.size() || refusals_[dialled.size() - 1];
    }

    std::vector<bool> refusals_;
};

bool refuses(std::uint16_t port) {
    boost::asio::io_context core;
    bool refused = false;
    boost::asio::co_spawn(core, refuses_connections("127.0.0.1:" + std::to_string(port)),
                          [&](const std::exception_ptr&, bool answer) { refused = answer; });
    core.run();
    return refused;
}

}  // namespace

TEST_CASE("two refusals in a row prove that the leader is gone", "[raft_node][leader-watch][C-91]") {
    WatchFixture fixture{{true, true}};
    fixture.watch.left(leader_id);
    fixture.run();
    CHECK(fixture.gone == std::vector{leader_id});
    CHECK(fixture.dialled == std::vector<std::string>(2, "10.0.0.1:50050"));
}

TEST_CASE("a dial that is not refused proves nothing, nor does one refusal",
          "[raft_node][leader-watch][C-91]") {
    WatchFixture fixture{{true, false, true, false, false, true, true}};
    fixture.watch.left(leader_id);
    fixture.run();
    CHECK(fixture.gone == std::vector{leader_id});
    CHECK(fixture.dialled.size() == 7);
}

TEST_CASE("a message, a new term or a new leader cancels the watch", "[raft_node][leader-watch][C-91]") {
    const auto cause = GENERATE(1, 2, 3);
    WatchFixture fixture{{true, true}};
    fixture.on_dial = [&] {
        if (fixture.dialled.size() < 2) return;
        if (cause == 1) fixture.suspects[leader_id].heard += 1ms;
        if (cause == 2) fixture.suspects[leader_id].term = Term{4};
        if (cause == 3) fixture.suspects.clear();
    };
    fixture.watch.left(leader_id);
    fixture.run();
    CHECK(fixture.gone.empty());
    CHECK(fixture.dialled.size() == 2);
}

TEST_CASE("a member that is not the leader is not dialled when it disconnects", "[raft_node][leader-watch]") {
    WatchFixture fixture{{}};
    fixture.watch.left(ServerId{"somebody"});
    fixture.run();
    CHECK(fixture.dialled.empty());
    CHECK(fixture.gone.empty());
}

TEST_CASE("a leader that came back and left again is watched again", "[raft_node][leader-watch]") {
    WatchFixture fixture{{true, false}};
    fixture.on_dial = [&] {
        if (fixture.dialled.size() != 2) return;
        fixture.suspects[leader_id].heard += 1ms;
        fixture.watch.left(leader_id);
    };
    fixture.watch.left(leader_id);
    fixture.run();
    CHECK(fixture.gone == std::vector{leader_id});
    CHECK(fixture.dialled.size() == 4);
}

TEST_CASE("a closed port refuses, an open one does not", "[raft_node][leader-watch]") {
    boost::asio::io_context core;
    boost::asio::ip::tcp::acceptor acceptor{core, {boost::asio::ip::address_v4::loopback(), 0}};
    const auto port = acceptor.local_endpoint().port();
    CHECK_FALSE(refuses(port));
    acceptor.close();
    CHECK(refuses(port));
    CHECK_FALSE(refuses(0));  // an invalid address is not a refusal
}
