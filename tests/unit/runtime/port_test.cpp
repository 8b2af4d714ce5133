#include "tests/support/port.hpp"

#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <set>

#include "core/lib/runtime/listener.hpp"

using namespace conductor;
using boost::asio::ip::make_address;
using boost::asio::ip::tcp;

TEST_CASE("a test's port stays reserved before and after the test listens on it", "[runtime][port]") {
    boost::asio::io_context context;
    std::set<std::uint16_t> given;
    for (int i = 0; i < 500; ++i) {
        const auto port = test::free_port();
        INFO(port);
        REQUIRE(given.insert(port).second);
        const tcp::endpoint place{make_address("127.0.0.1"), port};
        for (int again = 0; again < 2; ++again) {
            tcp::acceptor acceptor{context};
            REQUIRE_FALSE(listen_at(acceptor, place));
        }
    }
}
