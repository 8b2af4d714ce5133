#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "core/daemon/startup/descriptor_plan.hpp"
#include "core/lib/http/crowding.hpp"
#include "core/lib/http/memory_budget.hpp"
#include "core/lib/http/side_thread.hpp"

namespace conductor::http {
namespace {

Instant at_ms(int ms) {
    return Instant{std::chrono::milliseconds{ms}};
}

struct Holder {
    explicit Holder(const std::shared_ptr<MemoryBudget>& budget) : claim{budget, [this] { gave_way = true; }} {}
    bool gave_way{false};
    MemoryClaim claim;
};

TEST_CASE("a holder gives way to a smaller one at once, and to an equal one after a second", "[http][limits]") {
    const auto budget = std::make_shared<MemoryBudget>(100, 5);
    Holder first{budget};
    Holder second{budget};
    REQUIRE(first.claim.resize(100, 100, at_ms(0)));
    CHECK(second.claim.resize(5, 100, at_ms(1)));  // not counted
    CHECK_FALSE(second.claim.resize(6, 100, at_ms(999)));
    CHECK_FALSE(first.gave_way);

    CHECK((GENERATE(true, false) ? second.claim.resize(6, 99, at_ms(999))
                                 : second.claim.resize(6, 100, at_ms(1000))));
    CHECK(first.gave_way);
    CHECK_FALSE(first.claim.pin());
    CHECK_FALSE(first.claim.resize(10, 10, at_ms(1000)));
    first.claim.release();
    CHECK(first.claim.resize(94, 100, at_ms(1000)));
    CHECK_FALSE(second.gave_way);
}

TEST_CASE("nobody gives way while it works, or in vain", "[http][limits]") {
    const auto budget = std::make_shared<MemoryBudget>(100, 0);
    Holder working{budget};
    Holder stalled{budget};
    Holder late{budget};
    REQUIRE(working.claim.resize(60, 60, at_ms(0)));
    REQUIRE(working.claim.pin());
    REQUIRE(stalled.claim.resize(40, 40, at_ms(0)));
    CHECK_FALSE(late.claim.resize(41, 41, at_ms(5000)));
    CHECK_FALSE(stalled.gave_way);
    working.claim.unpin(at_ms(5000));
    CHECK(late.claim.resize(40, 40, at_ms(5000)));
    CHECK(stalled.gave_way);
    CHECK_FALSE(working.gave_way);
}

TEST_CASE("a full server spares the latest commits, and running calls while they are few", "[http][limits]") {
    std::vector<Occupant> all;
    all.reserve(20);
    for (int i = 0; i < 20; ++i) all.push_back({at_ms(i), {}, false});
    CHECK(first_to_close(all) == 0);
    for (std::size_t i = 0; i < 8; ++i) all[i].committed = all[i].active;
    CHECK(first_to_close(all) == 8);
    for (std::size_t i = 8; i < 18; ++i) all[i].working = true;
    CHECK(first_to_close(all) == 18);
    all[18].working = true;
    CHECK(first_to_close(all) == 8);
    all[19].committed = all[19].active;
    CHECK(first_to_close(all) == 0);
}

TEST_CASE("a side thread takes one large job, and smaller ones up to a total and a number", "[http][limits]") {
    const auto [bytes, admitted] = GENERATE(
        table<std::size_t, int>({{SideThread::large_job + 1, 1}, {SideThread::large_job, 8}, {1, 32}}));
    boost::asio::io_context network;
    boost::asio::io_context side;
    SideThread thread{side.get_executor()};
    int done = 0;
    int refused = 0;
    const auto count = [&]() -> boost::asio::awaitable<void> {
        ++done;
        co_return;
    };
    const auto offer = [&](std::size_t size) -> boost::asio::awaitable<void> {
        auto work = count();
        const bool ran = co_await thread.try_run(size, work);
        if (!ran) ++refused;
    };
    for (int i = 0; i <= admitted; ++i)
        boost::asio::co_spawn(network, offer(bytes), [](const std::exception_ptr&) {});
    network.poll();
    CHECK(refused == 1);
    CHECK(done == 0);
    side.run();
    network.run();
    CHECK(done == admitted);
    CHECK(thread.has_room(bytes));
}

TEST_CASE("the ports leave more than a third of the descriptors to the daemon", "[daemon][limits]") {
    const auto limit = GENERATE(as<std::size_t>{}, 256, 1024, 4096, 65536);
    const bool relay = GENERATE(false, true);
    const auto plan = daemon::plan_descriptors(limit, relay);
    const auto shared = relay ? limit / 2 : limit;
    CHECK(3 * (shared - plan.rpc - plan.proxy - plan.metrics - plan.raft) > shared);
    CHECK((plan.rpc == 1024) == (shared >= 4096));
}

}  // namespace
}  // namespace conductor::http
