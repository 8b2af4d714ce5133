// Builds a payload envelope from a block header and raw transactions. The daemon verifies the block hash.
#pragma once

#include <conductor/cpp/host.hpp>

#include <string>
#include <vector>

/// `block` is an answer of eth_getBlockByNumber, `transactions` the raw ones in order, as `0x…`.
/// Throws REMOTE_ERROR where the block lacks a member that every block since Ecotone has.
std::string envelope_of(const conductor::Json& block, const std::vector<std::string>& transactions);
