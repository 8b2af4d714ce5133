// The root of the Merkle Patricia trie of a list, as in block headers: the keys are RLP(index). The recursion
// is bounded by the eight nibbles of a key. Pure.
#pragma once

#include <cstddef>
#include <functional>

#include "core/conductor/payload/keccak.hpp"
#include "core/lib/base/bytes.hpp"

namespace conductor::payload {

/// `item(i)` for i below `count`, which is at most 2^24; no item may be empty, since a trie cannot hold it.
[[nodiscard]] Digest list_root(std::size_t count, const std::function<ByteSpan(std::size_t)>& item);

}  // namespace conductor::payload
