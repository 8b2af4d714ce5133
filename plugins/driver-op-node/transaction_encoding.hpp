// Converts transactions from the JSON objects of a full block body back to their binary form (EIP-2718). This
// is needed for execution clients that do not serve raw transactions. The daemon verifies the result by
// computing the block hash. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace admin {

/// The elements of a valid JSON array, or the alternating keys and values of an object, each as it is written.
/// Throws REMOTE_ERROR with `name` unless the text begins with `bracket`.
[[nodiscard]] std::vector<std::string_view> children(std::string_view json, char bracket,
                                                     std::string_view name);

/// `block` must be valid JSON: the result of eth_getBlockByNumber with full transactions. Returns each
/// transaction as `0x…`. Throws REMOTE_ERROR for an unknown type and for a missing or malformed field.
[[nodiscard]] std::vector<std::string> encode_transactions(std::string_view block);

}  // namespace admin
