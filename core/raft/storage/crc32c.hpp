// CRC-32C (Castagnoli; RFC 3720 B.4): the checksum of everything the store writes. Pure; any thread.
#pragma once

#include <cstdint>

#include "core/lib/base/bytes.hpp"

namespace conductor::storage {

/// Continues the checksum `before` over `bytes`. Uses the instruction of SSE4.2 or ARMv8 if the processor has
/// it.
[[nodiscard]] std::uint32_t crc32c(ByteSpan bytes, std::uint32_t before = 0) noexcept;
/// The same without that instruction.
[[nodiscard]] std::uint32_t crc32c_by_table(ByteSpan bytes, std::uint32_t before = 0) noexcept;

}  // namespace conductor::storage
