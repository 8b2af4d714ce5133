// Blocks of a simulated chain: real envelopes of the smallest size, named by what they stand on.
#pragma once

#include <cstdint>

#include "core/payload/envelope.hpp"

namespace conductor::sim {

/// Equal arguments give equal bytes; any difference, another hash.
[[nodiscard]] Bytes make_block(BlockNumber number, const BlockHash& parent, std::uint64_t salt);
[[nodiscard]] std::uint64_t digest(ByteSpan bytes) noexcept;
/// The same, and remembers the last few: everybody who writes or applies a block asks about the same bytes.
[[nodiscard]] std::uint64_t digest(const Bytes& bytes);

}  // namespace conductor::sim
