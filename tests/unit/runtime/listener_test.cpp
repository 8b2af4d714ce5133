#include "core/lib/runtime/listener.hpp"

#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>

using namespace conductor;
using boost::asio::ip::make_address;
using boost::asio::ip::tcp;
using boost::system::error_code;

namespace {

bool host_has(const std::string& address) {
    boost::asio::io_context context;
    tcp::acceptor acceptor{context};
    return !listen_at(acceptor, {make_address(address), 0});
}

}  // namespace

TEST_CASE("a wildcard listener accepts IPv4 and IPv6, and reports IPv4 clients as IPv4",
          "[runtime][listener]") {
    const auto* const wildcard = GENERATE("0.0.0.0", "::");
    boost::asio::io_context context;
    tcp::acceptor acceptor{context};
    REQUIRE_FALSE(listen_at(acceptor, {make_address(wildcard), 0}));
    for (const std::string from : {"127.0.0.1", "::1"}) {
        if (!host_has(from)) {
            WARN("skipped: this system has no address " << from);
            continue;
        }
        tcp::socket client{context};
        error_code refused;
        client.connect({make_address(from), acceptor.local_endpoint().port()}, refused);
        REQUIRE_FALSE(refused);
        CHECK(unmap_ipv4(acceptor.accept().remote_endpoint().address()).to_string() == from);
    }
}

TEST_CASE("a listener on one address binds only that address, exclusively", "[runtime][listener]") {
    boost::asio::io_context context;
    tcp::acceptor acceptor{context};
    REQUIRE_FALSE(listen_at(acceptor, {make_address("127.0.0.1"), 0}));
    CHECK(acceptor.local_endpoint().address().to_string() == "127.0.0.1");
    for (const std::string place : {"127.0.0.1", "0.0.0.0"}) {
        tcp::acceptor second{context};
        CHECK(listen_at(second, {make_address(place), acceptor.local_endpoint().port()}) ==
              boost::asio::error::address_in_use);
    }
}

TEST_CASE("the local port of an outgoing connection can be bound during and after the connection",
          "[runtime][listener]") {
    // Use a separate address. Linux lets outgoing connections of one address share a port, and a connection of
    // another process without SO_REUSEADDR would block the listener.
    const auto loopback = make_address("127.0.49.1");
    boost::asio::io_context context;
    tcp::acceptor server{context};
    REQUIRE_FALSE(listen_at(server, {loopback, 0}));
    tcp::socket caller{context};
    open_outgoing(caller, server.local_endpoint());
    caller.bind({loopback, 0});
    caller.connect(server.local_endpoint());
    const auto port = caller.local_endpoint().port();
    const auto accepted = server.accept();
    const bool alive = GENERATE(true, false);
    if (!alive) caller.close();
    tcp::acceptor acceptor{context};
    CHECK_FALSE(listen_at(acceptor, {loopback, port}));
}

TEST_CASE("the first IPv4 address of a name is preferred", "[runtime][listener]") {
    const tcp::endpoint six{make_address("::1"), 1};
    const tcp::endpoint four{make_address("127.0.0.1"), 1};
    const tcp::endpoint other{make_address("127.0.0.2"), 1};
    CHECK(preferred({six, four, other}) == four);
    CHECK(preferred({six}) == six);
}
