// Blocks of a simulated chain: minimal real envelopes whose hash depends on their parent.
#pragma once

#include <cstdint>
#include <optional>

#include "core/conductor/payload/envelope.hpp"

namespace conductor::sim {

/// Equal arguments give equal bytes. Different arguments give a different block hash.
[[nodiscard]] Bytes make_block(BlockNumber number, const BlockHash& parent, std::uint64_t salt,
                               std::optional<std::uint64_t> timestamp_s = {});
[[nodiscard]] std::uint64_t digest(ByteSpan bytes) noexcept;
/// The digest of a block. Recent results are cached, because all members ask for the same bytes.
[[nodiscard]] std::uint64_t digest(const Bytes& bytes);

}  // namespace conductor::sim
