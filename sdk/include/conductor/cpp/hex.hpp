// Hashes and quantities of 256 bits, and their hex form in a node's JSON. C++17, header only.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conductor {
inline namespace sdk_0_3 {

using Hash = std::array<std::uint8_t, 32>;  ///< bytes in printed order
/// An unsigned number with its most significant byte first, so `<` compares two of them.
using Quantity = std::array<std::uint8_t, 32>;

/// `0x` and 64 digits.
inline std::string hash_to_hex(const Hash& hash) {
    constexpr std::string_view digits{"0123456789abcdef"};
    std::string out{"0x"};
    for (const auto byte : hash) out.append({digits[byte / 16U], digits[byte % 16U]});
    return out;
}

/// Empty unless `hex` is `0x` and 1 to 64 digits.
inline std::optional<Quantity> quantity_from_hex(std::string_view hex) {
    constexpr std::string_view digits{"0123456789abcdef0123456789ABCDEF"};
    if (hex.size() < 3 || hex.size() > 66 || hex[0] != '0' || (hex[1] != 'x' && hex[1] != 'X')) return {};
    Quantity out{};
    auto place = 66 - hex.size();
    for (const char c : hex.substr(2)) {
        const auto digit = digits.find(c);
        if (digit == std::string_view::npos) return {};
        auto& byte = out[place++ / 2];
        byte = static_cast<std::uint8_t>(std::size_t{byte} * 16 + digit % 16);
    }
    return out;
}

/// Empty unless `hex` is `0x` and 64 digits.
inline std::optional<Hash> hash_from_hex(std::string_view hex) {
    return hex.size() == 66 ? quantity_from_hex(hex) : std::nullopt;
}

}  // namespace sdk_0_3
}  // namespace conductor
