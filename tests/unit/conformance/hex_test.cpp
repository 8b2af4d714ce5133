// The SDK's conversions of hashes and of quantities of 256 bits.
#include <catch2/catch.hpp>
#include <conductor/testing/host.hpp>

TEST_CASE("a plugin reads a quantity exactly, or as the nearest real", "[sdk][hex]") {
    const conductor::testing::Host host;
    const auto json = conductor::Host{&host}.json(
        R"(["0x15af1d78b58c40000", "0x15AF1D78B58C40001", "0xff", "0x", "0x1g", 7])");
    CHECK(json.real("/0") == 25e18);
    CHECK(json.quantity("/0") < json.quantity("/1"));
    CHECK(json.quantity("/2") < json.quantity("/0"));
    CHECK(conductor::hash_to_hex(json.quantity("/1")) == "0x" + std::string(47, '0') + "15af1d78b58c40001");
    CHECK_THROWS_AS(json.natural("/0"), conductor::Failure);
    for (const auto* wrong : {"/3", "/4", "/5", "/6"})
        CHECK_THROWS_AS(json.quantity(wrong), conductor::Failure);
}

TEST_CASE("a hash has exactly 64 digits", "[sdk][hex]") {
    const auto text = "0x01ab" + std::string(58, '0') + "ff";
    const auto hash = conductor::hash_from_hex(text).value_or(conductor::Hash{});
    CHECK((hash[0] == 1 && hash[1] == 0xab && hash[31] == 0xff));
    CHECK(conductor::hash_to_hex(hash) == text);
    CHECK_FALSE(conductor::hash_from_hex(text.substr(0, 65)));
    CHECK_FALSE(conductor::hash_from_hex(text + "0"));
    CHECK_FALSE(conductor::hash_from_hex("00" + text.substr(2)));
}
