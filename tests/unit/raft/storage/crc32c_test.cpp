#include <catch2/catch.hpp>
#include <random>

#include "core/raft/storage/crc32c.hpp"

using namespace conductor;
using storage::crc32c;

namespace {

/// The definition, bit by bit.
std::uint32_t crc32c_portable(ByteSpan bytes, std::uint32_t before = 0) {
    auto crc = ~before;
    for (const auto byte : bytes) {
        crc ^= byte;
        for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82f63b78U : 0U);
    }
    return ~crc;
}

}  // namespace

TEST_CASE("CRC-32C gives the values of RFC 3720", "[storage][crc]") {
    CHECK(crc32c(byte_view("123456789")) == 0xe3069283);
    CHECK(crc32c(std::vector<std::uint8_t>(32, 0x00)) == 0x8a9136aa);
    CHECK(crc32c(std::vector<std::uint8_t>(32, 0xff)) == 0x62a8ab43);
    CHECK(crc32c({}) == 0);
}

TEST_CASE("the CRC instruction and the definition agree for any length, alignment and initial value",
          "[storage][crc]") {
    std::mt19937 draw{1};
    std::vector<std::uint8_t> bytes(40'000);
    for (auto& byte : bytes) byte = static_cast<std::uint8_t>(draw());

    for (std::size_t length = 0; length < 1700; ++length) {
        const auto part = ByteSpan{bytes}.subspan(length % 9, length);
        REQUIRE(crc32c(part, 77) == crc32c_portable(part, 77));
        REQUIRE(storage::crc32c_by_table(part, 77) == crc32c_portable(part, 77));
    }
    for (const std::size_t length : {12'287UL, 12'288UL, 12'289UL, 25'000UL, 39'999UL})
        REQUIRE(crc32c(ByteSpan{bytes}.subspan(1, length)) ==
                crc32c_portable(ByteSpan{bytes}.subspan(1, length)));
}

TEST_CASE("a checksum over pieces equals the checksum of the whole", "[storage][crc]") {
    const std::vector<std::uint8_t> bytes(10'000, 0xa5);
    const ByteSpan all{bytes};
    for (const std::size_t cut : {0UL, 1UL, 767UL, 768UL, 4096UL, 9'999UL})
        CHECK(crc32c(all.subspan(cut), crc32c(all.first(cut))) == crc32c(all));
}
