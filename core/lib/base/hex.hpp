// Hexadecimal text for messages, logs and tests. Commits use the faster core/conductor/payload/hex_kernel.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace conductor {

/// Two lower-case digits per byte, without a prefix.
[[nodiscard]] std::string hex(std::span<const std::uint8_t> bytes);
/// The same with the prefix `0x`.
[[nodiscard]] std::string hex_with_prefix(std::span<const std::uint8_t> bytes);
/// Accepts both cases and an optional `0x`. Returns nothing for an odd length or any other character.
[[nodiscard]] std::optional<std::vector<std::uint8_t>> from_hex(std::string_view text);

}  // namespace conductor
