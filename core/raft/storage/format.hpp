// The first 16 bytes of segments and vote slots, in all format versions: magic, version and their checksum. The
// checksum keeps a flipped bit from being mistaken for a newer format. Pure.
#pragma once

#include <array>
#include <cstdint>

#include "core/lib/base/bytes.hpp"
#include "core/raft/storage/file.hpp"

namespace conductor::storage {

using FileMagic = std::array<char, 8>;

inline constexpr std::uint32_t format_version = 1;
inline constexpr std::size_t preamble_bytes = 16;

enum class Preamble : std::uint8_t { current, newer, bad };

void put_preamble(ByteSpace at, const FileMagic& magic);
[[nodiscard]] Preamble check_preamble(ByteSpan bytes, const FileMagic& magic);

}  // namespace conductor::storage
