#include "block.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "core/conductor/payload/layout.hpp"
#include "core/raft/consensus/random.hpp"

namespace conductor::sim {

namespace layout = payload::layout;

std::uint64_t digest(ByteSpan bytes) noexcept {
    std::uint64_t sum = 0xcbf29ce484222325ULL ^ bytes.size();
    std::size_t at = 0;
    for (; at + 8 <= bytes.size(); at += 8) {
        sum = (sum ^ layout::u64_at(bytes.data() + at)) * 0x100000001b3ULL;
        sum ^= sum >> 29U;
    }
    for (; at < bytes.size(); ++at) sum = (sum ^ bytes[at]) * 0x100000001b3ULL;
    return sum;
}

std::uint64_t digest(const Bytes& bytes) {
    struct CachedDigest {
        Bytes bytes;  // keeps the memory from being reused
        std::uint64_t digest;
    };
    static std::array<CachedDigest, 64> last;
    if (bytes.empty()) return digest(bytes.span());
    auto& known = last[reinterpret_cast<std::uintptr_t>(bytes.data()) / 16 % last.size()];
    if (known.bytes.data() != bytes.data() || known.bytes.size() != bytes.size())
        known = {bytes, digest(bytes.span())};
    return known.digest;
}

Bytes make_block(BlockNumber number, const BlockHash& parent, std::uint64_t salt,
                 std::optional<std::uint64_t> timestamp_s) {
    const std::uint32_t fixed = layout::fixed_part[3];
    std::vector<std::uint8_t> ssz(layout::root_size + fixed);
    std::ranges::copy(parent.bytes, ssz.begin() + layout::parent_hash);
    layout::put_u64(&ssz[layout::block_number], number.value());
    layout::put_u64(&ssz[layout::timestamp], timestamp_s.value_or(number.value()));
    layout::put_u64(&ssz[layout::gas_used], salt);
    layout::put_u32(&ssz[layout::extra_data_offset], fixed);
    layout::put_u32(&ssz[layout::transactions_offset], fixed);
    layout::put_u32(&ssz[layout::withdrawals_offset], fixed);
    consensus::Random hash{digest(ssz)};
    for (std::size_t i = 0; i < 32; i += 8) layout::put_u64(&ssz[layout::block_hash + i], hash.next());
    return Bytes::adopt(std::move(ssz));
}

}  // namespace conductor::sim
