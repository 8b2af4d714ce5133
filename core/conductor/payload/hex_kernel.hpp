// Fast decoding of hexadecimal digits. Of several implementations, the best that the processor supports is
// chosen at the start. Tests compare the others with the portable one. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

namespace conductor::payload {

/// Decodes an even number of digits, of either case, to digits/2 bytes at `out`. Accesses no memory outside the
/// two ranges, which must not overlap. If a character is not a digit, returns false and `out` is unspecified.
[[nodiscard]] bool decode_hex(const char* text, std::size_t digits, std::uint8_t* out) noexcept;

enum class HexKernel : std::uint8_t { portable, ssse3, avx2, neon };
/// For tests and benchmarks. The processor must support the kernel, unless it is of another architecture.
[[nodiscard]] bool decode_hex_with(HexKernel kernel, const char* text, std::size_t digits,
                                   std::uint8_t* out) noexcept;
[[nodiscard]] HexKernel best_hex_kernel() noexcept;

}  // namespace conductor::payload
