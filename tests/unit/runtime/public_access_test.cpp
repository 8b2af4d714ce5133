#include "core/lib/runtime/public_access.hpp"

#include <catch2/catch.hpp>

using boost::asio::ip::make_address;
using namespace conductor;

TEST_CASE("the private ranges end where their standards say") {
    for (const auto* address : {"127.255.0.1", "10.255.255.255", "172.16.0.0", "172.31.255.255", "192.168.0.1",
                                "100.64.0.0", "100.127.255.255", "169.254.0.1", "198.18.0.0", "198.19.255.255",
                                "240.0.0.0", "::1", "fc00::1", "fdff::1", "fe80::1", "::ffff:10.0.0.1"}) {
        CAPTURE(address);
        CHECK(in_private_range(make_address(address)));
    }
    for (const auto* address : {"11.0.0.0", "172.15.255.255", "172.32.0.0", "192.169.0.0", "100.63.255.255",
                                "100.128.0.0", "198.17.255.255", "198.20.0.0", "239.255.255.255", "192.0.2.1",
                                "2001:db8::1", "::ffff:192.0.2.1", "64:ff9b::a00:1"}) {
        CAPTURE(address);
        CHECK_FALSE(in_private_range(make_address(address)));
    }
}

TEST_CASE("a member is no stranger, also on a dual-stack socket") {
    const PublicAccess access{.members = {make_address("192.0.2.1")}};
    CHECK_FALSE(access.is_stranger(make_address("192.0.2.1")));
    CHECK_FALSE(access.is_stranger(make_address("::ffff:192.0.2.1")));
}
