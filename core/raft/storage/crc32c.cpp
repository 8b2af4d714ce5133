#include "core/raft/storage/crc32c.hpp"

#if defined(__x86_64__)
#include <nmmintrin.h>
#define CONDUCTOR_CRC_INSTRUCTION __attribute__((target("sse4.2")))
#else
#include <arm_acle.h>
#include <sys/auxv.h>
#define CONDUCTOR_CRC_INSTRUCTION __attribute__((target("+crc")))
#endif

#include <array>
#include <cstddef>
#include <cstring>

namespace conductor::storage {

namespace {

constexpr std::uint32_t polynomial = 0x82f63b78;  // reflected

#if defined(__x86_64__)
bool has_instruction() noexcept {
    return __builtin_cpu_supports("sse4.2") != 0;
}
CONDUCTOR_CRC_INSTRUCTION inline std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) noexcept {
    return _mm_crc32_u64(crc, word);
}
#else
bool has_instruction() noexcept {
    return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
}
CONDUCTOR_CRC_INSTRUCTION inline std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) noexcept {
    return __crc32cd(static_cast<std::uint32_t>(crc), word);
}
#endif

constexpr std::array<std::uint32_t, 256> crc_of_byte = [] {
    std::array<std::uint32_t, 256> table{};
    for (std::uint32_t byte = 0; byte < 256; ++byte) {
        auto crc = byte;
        for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? polynomial : 0U);
        table[byte] = crc;
    }
    return table;
}();

// The CRC instruction has a latency of three cycles and can start every cycle, so three streams run in
// parallel. To combine them, a checksum is advanced over N zero bytes. That is a linear map of its 32 bits,
// stored as one table for each byte.
struct Shift {
    std::array<std::array<std::uint32_t, 256>, 4> part{};
    [[nodiscard]] constexpr std::uint32_t operator()(std::uint32_t crc) const noexcept {
        return part[0][crc & 0xffU] ^ part[1][(crc >> 8U) & 0xffU] ^ part[2][(crc >> 16U) & 0xffU] ^
               part[3][crc >> 24U];
    }
};

using Matrix = std::array<std::uint32_t, 32>;  // column i: where bit i goes

constexpr std::uint32_t times(const Matrix& map, std::uint32_t vector) {
    std::uint32_t sum = 0;
    for (std::size_t i = 0; vector != 0; vector >>= 1U, ++i)
        if ((vector & 1U) != 0) sum ^= map[i];
    return sum;
}

constexpr Shift shift_by(std::size_t bytes_power_of_two) {
    Matrix map{};
    map[0] = polynomial;  // one zero bit
    for (std::size_t i = 1; i < 32; ++i) map[i] = 1U << (i - 1);
    for (std::size_t bits = 1; bits < bytes_power_of_two * 8; bits *= 2) {
        Matrix square{};
        for (std::size_t i = 0; i < 32; ++i) square[i] = times(map, map[i]);
        map = square;
    }
    Shift shift;
    for (std::size_t place = 0; place < 4; ++place)
        for (std::uint32_t byte = 0; byte < 256; ++byte)
            shift.part[place][byte] = times(map, byte << (8U * place));
    return shift;
}

constexpr std::size_t long_stride = 4096;
constexpr std::size_t short_stride = 256;
constexpr Shift shift_long = shift_by(long_stride);
constexpr Shift shift_short = shift_by(short_stride);

std::uint64_t word_at(const std::uint8_t* at) noexcept {
    std::uint64_t word = 0;
    std::memcpy(&word, at, sizeof word);
    return word;
}

template <std::size_t Stride>
CONDUCTOR_CRC_INSTRUCTION std::uint64_t three_streams(const std::uint8_t*& at, std::size_t& left,
                                                      std::uint64_t crc, const Shift& shift) noexcept {
    while (left >= 3 * Stride) {
        std::uint64_t second = 0;
        std::uint64_t third = 0;
        for (std::size_t i = 0; i < Stride; i += 8) {
            crc = add_word(crc, word_at(at + i));
            second = add_word(second, word_at(at + Stride + i));
            third = add_word(third, word_at(at + 2 * Stride + i));
        }
        const auto joined = shift(static_cast<std::uint32_t>(crc)) ^ static_cast<std::uint32_t>(second);
        crc = shift(joined) ^ static_cast<std::uint32_t>(third);
        at += 3 * Stride;
        left -= 3 * Stride;
    }
    return crc;
}

CONDUCTOR_CRC_INSTRUCTION std::uint32_t by_instruction(ByteSpan bytes, std::uint32_t before) noexcept {
    const auto* at = bytes.data();
    auto left = bytes.size();
    std::uint64_t crc = ~before;

    crc = three_streams<long_stride>(at, left, crc, shift_long);
    crc = three_streams<short_stride>(at, left, crc, shift_short);
    for (; left >= 8; at += 8, left -= 8) crc = add_word(crc, word_at(at));
    return crc32c_by_table({at, left}, ~static_cast<std::uint32_t>(crc));
}

}  // namespace

std::uint32_t crc32c_by_table(ByteSpan bytes, std::uint32_t before) noexcept {
    auto crc = ~before;
    for (const auto byte : bytes) crc = (crc >> 8U) ^ crc_of_byte[(crc ^ byte) & 0xffU];
    return ~crc;
}

std::uint32_t crc32c(ByteSpan bytes, std::uint32_t before) noexcept {
    static const bool fast = has_instruction();
    return fast ? by_instruction(bytes, before) : crc32c_by_table(bytes, before);
}

}  // namespace conductor::storage
