#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>

#include "core/lib/runtime/clock.hpp"
#include "core/raft/transport/dial.hpp"
#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/http/run.hpp"

using namespace conductor;
using namespace std::chrono_literals;

namespace {

using boost::system::error_code;

boost::asio::awaitable<error_code> dialled(Endpoints endpoints, Duration limit) {
    const auto socket = co_await connect_any(std::move(endpoints), limit);
    co_return socket ? error_code{} : socket.error().code;
}

error_code outcome_of(std::initializer_list<std::uint16_t> ports, Duration limit) {
    Endpoints endpoints;
    for (const auto port : ports) endpoints.emplace_back(boost::asio::ip::address_v4::loopback(), port);
    boost::asio::io_context context;
    return test::run(context, dialled(std::move(endpoints), limit));
}

}  // namespace

TEST_CASE("an address that drops packets leaves time for the host's next address", "[transport][dial]") {
    const test::BlackHole hole;
    const test::Peer peer{{[](test::PeerConnection& line) { line.wait_for_close(); }}};
    CHECK(outcome_of({hole.port(), peer.port()}, 2s) == error_code{});
}

TEST_CASE("the next address is dialled early, even with a long time limit", "[transport][dial]") {
    const test::BlackHole hole;
    const test::Peer peer{{[](test::PeerConnection& line) { line.wait_for_close(); }}};
    const auto began = now();
    CHECK(outcome_of({hole.port(), peer.port()}, 4min) == error_code{});
    CHECK(now() - began < 1min);  // waiting for it would take 2 minutes
}

TEST_CASE("if all addresses drop packets, the dial uses its whole time limit", "[transport][dial]") {
    const test::BlackHole hole;
    const auto began = now();
    CHECK(outcome_of({hole.port(), hole.port()}, 1s) == boost::asio::error::timed_out);
    CHECK(now() - began >= 1s);
}

TEST_CASE("a dial is refused only if every address of the host refuses", "[transport][dial]") {
    const test::BlackHole hole;
    const auto closed = test::free_port();
    CHECK(outcome_of({closed, closed}, 1s) == boost::asio::error::connection_refused);
    CHECK(outcome_of({closed, hole.port()}, 100ms) == boost::asio::error::timed_out);
    CHECK(outcome_of({hole.port(), closed}, 100ms) == boost::asio::error::timed_out);
}
