// Keccak-256 as Ethereum uses it, with the original padding 0x01. OpenSSL 3.0 offers only SHA-3, which pads
// with 0x06. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/lib/base/bytes.hpp"

namespace conductor::payload {

using Digest = std::array<std::uint8_t, 32>;

class Keccak256 {
public:
    Keccak256& update(ByteSpan bytes) noexcept;
    /// Returns the digest. The object must not be used afterwards.
    [[nodiscard]] Digest finish() noexcept;

private:
    static constexpr std::size_t rate = 136;
    void absorb(const std::uint8_t* block) noexcept;

    std::array<std::uint64_t, 25> lanes_{};
    std::array<std::uint8_t, rate> pending_{};
    std::size_t pending_size_{0};
};

[[nodiscard]] inline Digest keccak256(ByteSpan bytes) noexcept {
    return Keccak256{}.update(bytes).finish();
}

}  // namespace conductor::payload
