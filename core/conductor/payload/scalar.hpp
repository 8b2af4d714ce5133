// Decodes JSON tokens as go-ethereum's hex types do, with the same error texts. Escapes are not resolved, so
// they count as invalid digits. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::payload {

/// The path and Go type of a value. They are formatted only if there is an error.
struct Place {
    std::string_view parent;  ///< `executionPayload.` and the like, or empty
    std::string_view key;     ///< empty: the whole argument
    std::string_view type;
};

/// `json: cannot unmarshal {found} into Go struct field … of type …`
[[nodiscard]] ErrorText cannot_unmarshal(std::string_view found, const Place& place);

/// DATA of exactly out.size() bytes.
[[nodiscard]] Result<void, ErrorText> read_fixed(const json::RawValue& value, const Place& place,
                                                 std::span<std::uint8_t> out);
/// DATA of any length, appended to `out`.
[[nodiscard]] Result<void, ErrorText> read_data(const json::RawValue& value, const Place& place,
                                                std::vector<std::uint8_t>& out);
/// QUANTITY of up to 8 × out.size() bits, written little-endian.
[[nodiscard]] Result<void, ErrorText> read_quantity(const json::RawValue& value, const Place& place,
                                                    std::span<std::uint8_t> out);

}  // namespace conductor::payload
