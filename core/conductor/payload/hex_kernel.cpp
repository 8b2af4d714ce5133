#include "core/conductor/payload/hex_kernel.hpp"

#if defined(__x86_64__)
#include <immintrin.h>
#else
#include <arm_neon.h>
#endif

#include <array>

namespace conductor::payload {
namespace {

// 0xff marks a non-digit. Its high bits survive the OR into `all_bits` below.
constexpr std::array<std::uint8_t, 256> digit_values = [] {
    std::array<std::uint8_t, 256> values{};
    values.fill(0xff);
    for (std::uint8_t i = 0; i < 10; ++i) values['0' + std::size_t{i}] = i;
    for (std::uint8_t i = 0; i < 6; ++i) {
        values['a' + std::size_t{i}] = static_cast<std::uint8_t>(10 + i);
        values['A' + std::size_t{i}] = static_cast<std::uint8_t>(10 + i);
    }
    return values;
}();

bool decode_portable(const char* text, std::size_t digits, std::uint8_t* out) noexcept {
    unsigned all_bits = 0;
    for (std::size_t i = 0; i + 1 < digits; i += 2) {
        const unsigned high = digit_values[static_cast<unsigned char>(text[i])];
        const unsigned low = digit_values[static_cast<unsigned char>(text[i + 1])];
        all_bits |= high | low;
        *out++ = static_cast<std::uint8_t>(high << 4U | (low & 15U));
    }
    return all_bits < 16;
}

#if defined(__x86_64__)

// Decodes 16 characters to 8 bytes, one in the low half of each 16-bit element. A non-digit clears its byte in
// `valid`. A character c is a digit if c − '0' ≤ 9 or (c | 0x20) − 'a' ≤ 5, unsigned.
__attribute__((target("ssse3"))) inline __m128i decode_16(const char* text, __m128i& valid) noexcept {
    const auto c = _mm_loadu_si128(reinterpret_cast<const __m128i*>(text));
    const auto number = _mm_sub_epi8(c, _mm_set1_epi8('0'));
    const auto letter = _mm_sub_epi8(_mm_or_si128(c, _mm_set1_epi8(0x20)), _mm_set1_epi8('a'));
    const auto is_number = _mm_cmpeq_epi8(_mm_min_epu8(number, _mm_set1_epi8(9)), number);
    const auto is_letter = _mm_cmpeq_epi8(_mm_min_epu8(letter, _mm_set1_epi8(5)), letter);
    valid = _mm_and_si128(valid, _mm_or_si128(is_number, is_letter));
    const auto value = _mm_or_si128(_mm_and_si128(is_number, number),
                                    _mm_andnot_si128(is_number, _mm_add_epi8(letter, _mm_set1_epi8(10))));
    return _mm_maddubs_epi16(value, _mm_set1_epi16(0x0110));  // first of a pair × 16 + second × 1
}

__attribute__((target("ssse3"))) inline void decode_32(const char* text, std::uint8_t* out,
                                                       __m128i& valid) noexcept {
    const auto low = decode_16(text, valid);
    const auto high = decode_16(text + 16, valid);
    _mm_storeu_si128(reinterpret_cast<__m128i*>(out), _mm_packus_epi16(low, high));
}

// A short tail is handled by decoding the last 32 digits, which writes some bytes twice.
__attribute__((target("ssse3"))) bool decode_ssse3(const char* text, std::size_t digits,
                                                   std::uint8_t* out) noexcept {
    if (digits < 32) return decode_portable(text, digits, out);
    auto valid = _mm_set1_epi8(-1);
    std::size_t done = 0;
    for (; done + 32 <= digits; done += 32) decode_32(text + done, out + done / 2, valid);
    if (done < digits) decode_32(text + digits - 32, out + digits / 2 - 16, valid);
    return _mm_movemask_epi8(valid) == 0xffff;
}

// As decode_16, twice as wide.
__attribute__((target("avx2"))) inline __m256i decode_32(const char* text, __m256i& valid) noexcept {
    const auto c = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(text));
    const auto number = _mm256_sub_epi8(c, _mm256_set1_epi8('0'));
    const auto letter = _mm256_sub_epi8(_mm256_or_si256(c, _mm256_set1_epi8(0x20)), _mm256_set1_epi8('a'));
    const auto is_number = _mm256_cmpeq_epi8(_mm256_min_epu8(number, _mm256_set1_epi8(9)), number);
    const auto is_letter = _mm256_cmpeq_epi8(_mm256_min_epu8(letter, _mm256_set1_epi8(5)), letter);
    valid = _mm256_and_si256(valid, _mm256_or_si256(is_number, is_letter));
    const auto value = _mm256_blendv_epi8(_mm256_add_epi8(letter, _mm256_set1_epi8(10)), number, is_number);
    return _mm256_maddubs_epi16(value, _mm256_set1_epi16(0x0110));
}

// Packing works within each half of the register, so the quarters come out as 0 2 1 3.
__attribute__((target("avx2"))) inline void decode_64(const char* text, std::uint8_t* out,
                                                      __m256i& valid) noexcept {
    const auto low = decode_32(text, valid);
    const auto high = decode_32(text + 32, valid);
    const auto bytes = _mm256_permute4x64_epi64(_mm256_packus_epi16(low, high), 0xd8);
    _mm256_storeu_si256(reinterpret_cast<__m256i*>(out), bytes);
}

__attribute__((target("avx2"))) bool decode_avx2(const char* text, std::size_t digits,
                                                 std::uint8_t* out) noexcept {
    if (digits < 64) return decode_ssse3(text, digits, out);
    auto valid = _mm256_set1_epi8(-1);
    std::size_t done = 0;
    for (; done + 64 <= digits; done += 64) decode_64(text + done, out + done / 2, valid);
    if (done < digits) decode_64(text + digits - 64, out + digits / 2 - 32, valid);
    return _mm256_movemask_epi8(valid) == -1;
}

#else

// The values of 16 characters. A non-digit clears its byte in `valid`.
uint8x16_t digit_values_of(uint8x16_t c, uint8x16_t& valid) noexcept {
    const auto number = vsubq_u8(c, vdupq_n_u8('0'));
    const auto letter = vsubq_u8(vorrq_u8(c, vdupq_n_u8(0x20)), vdupq_n_u8('a'));
    const auto is_number = vcleq_u8(number, vdupq_n_u8(9));
    valid = vandq_u8(valid, vorrq_u8(is_number, vcleq_u8(letter, vdupq_n_u8(5))));
    return vbslq_u8(is_number, number, vaddq_u8(letter, vdupq_n_u8(10)));
}

// The load separates the first and the second digits of the pairs. A short tail writes some bytes twice.
bool decode_neon(const char* text, std::size_t digits, std::uint8_t* out) noexcept {
    if (digits < 32) return decode_portable(text, digits, out);
    auto valid = vdupq_n_u8(0xff);
    for (std::size_t done = 0; done < digits; done += 32) {
        const auto at = done + 32 <= digits ? done : digits - 32;
        const auto pairs = vld2q_u8(reinterpret_cast<const std::uint8_t*>(text + at));
        const auto high = digit_values_of(pairs.val[0], valid);
        vst1q_u8(out + at / 2, vsliq_n_u8(digit_values_of(pairs.val[1], valid), high, 4));
    }
    return vminvq_u8(valid) == 0xff;
}

#endif

const HexKernel in_use{best_hex_kernel()};

}  // namespace

HexKernel best_hex_kernel() noexcept {
#if defined(__x86_64__)
    static const HexKernel best = __builtin_cpu_supports("avx2")    ? HexKernel::avx2
                                  : __builtin_cpu_supports("ssse3") ? HexKernel::ssse3
                                                                    : HexKernel::portable;
    return best;
#else
    return HexKernel::neon;  // part of every ARMv8
#endif
}

bool decode_hex_with(HexKernel kernel, const char* text, std::size_t digits, std::uint8_t* out) noexcept {
#if defined(__x86_64__)
    if (kernel == HexKernel::avx2) return decode_avx2(text, digits, out);
    if (kernel == HexKernel::ssse3) return decode_ssse3(text, digits, out);
#else
    if (kernel == HexKernel::neon) return decode_neon(text, digits, out);
#endif
    return decode_portable(text, digits, out);
}

bool decode_hex(const char* text, std::size_t digits, std::uint8_t* out) noexcept {
    return decode_hex_with(in_use, text, digits, out);
}

}  // namespace conductor::payload
