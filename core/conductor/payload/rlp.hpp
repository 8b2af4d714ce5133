// Ethereum's Recursive Length Prefix, writing only, as far as headers and tries need it. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "core/lib/base/bytes.hpp"

namespace conductor::payload::rlp {

using ByteVector = std::vector<std::uint8_t>;

/// The bytes that encode the type and length of a body.
struct Prefix {
    std::array<std::uint8_t, 9> bytes{};
    std::size_t size{0};
    [[nodiscard]] ByteSpan span() const noexcept { return {bytes.data(), size}; }
};
/// `base` is 0x80 for a string and 0xc0 for a list.
[[nodiscard]] Prefix prefix(std::uint8_t base, std::uint64_t body) noexcept;
/// The prefix of a string. A single byte below 0x80 has none.
[[nodiscard]] Prefix string_prefix(ByteSpan text) noexcept;

void append(ByteVector& out, ByteSpan bytes);
void append_string(ByteVector& out, ByteSpan text);
/// Minimal big-endian; zero is the empty string.
void append_integer(ByteVector& out, std::uint64_t value);
void append_integer_le(ByteVector& out, ByteSpan little_endian);
/// `body`, which holds encoded items, as a list.
[[nodiscard]] ByteVector list(ByteSpan body);

}  // namespace conductor::payload::rlp
