// CRC-32C (Castagnoli; RFC 3720 B.4): the checksum of everything the store writes. Pure; any thread.
#pragma once

#include <cstdint>

#include "core/lib/base/bytes.hpp"

namespace conductor::storage {

/// Continues the checksum `before` over `bytes`. Uses SSE4.2, which the program requires.
[[nodiscard]] std::uint32_t crc32c(ByteSpan bytes, std::uint32_t before = 0) noexcept;

}  // namespace conductor::storage
