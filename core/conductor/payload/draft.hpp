// An envelope that is being decoded from JSON. Keys arrive in any order, and the version is known only at the
// end. Scalars are written directly to their SSZ offsets, which are the same in all versions. Pure.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <span>

#include "core/conductor/payload/json_keys.hpp"

namespace conductor::payload {

struct Draft {
    std::array<std::uint8_t, layout::withdrawals_root + 32> fixed{};  ///< root and fixed part, as in V4
    std::array<std::uint8_t, layout::max_extra_data> extra{};
    std::size_t extra_size{0};
    std::bitset<key::count> present;  ///< for optional keys, null counts as absent
    bool root_present{false};

    [[nodiscard]] std::span<std::uint8_t> at(const Key& field) noexcept {
        return std::span{fixed}.subspan(field.offset, field.size);
    }
    [[nodiscard]] bool withdrawals_root_is_empty_trie() const noexcept;
    /// 1 to 4, depending on the keys present (docs/formats/payloads.md#version).
    [[nodiscard]] unsigned version() const noexcept;
    /// Bytes of root and fixed part in that version.
    [[nodiscard]] std::size_t fixed_size() const noexcept;
    /// Writes the SSZ offsets for `count` transactions with a total of `bytes`.
    void set_offsets(std::size_t count, std::size_t bytes) noexcept;
};

}  // namespace conductor::payload
