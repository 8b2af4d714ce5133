// Minimal V4 payloads for the tests of the state machine.
#pragma once

#include <vector>

#include "core/conductor/payload/layout.hpp"

namespace conductor::test {

/// The hash encodes number and `fork`. The parent is the previous block of fork 0.
inline Bytes small_block(std::uint64_t number, std::uint8_t fork = 0) {
    namespace layout = payload::layout;
    std::vector<std::uint8_t> ssz(592);
    layout::put_u64(&ssz[layout::block_number], number);
    layout::put_u64(&ssz[layout::block_hash], number);
    layout::put_u64(&ssz[layout::parent_hash], number - 1);
    ssz[layout::block_hash + 31] = fork;
    for (const auto at : {layout::extra_data_offset, layout::transactions_offset, layout::withdrawals_offset})
        layout::put_u32(&ssz[at], 560);
    return Bytes::adopt(std::move(ssz));
}

}  // namespace conductor::test
