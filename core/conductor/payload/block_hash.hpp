// Computes a payload's block hash, for `commit.check-hash`. This takes milliseconds per megabyte, so by default
// it runs outside the commit path. Pure.
#pragma once

#include <functional>

#include "core/conductor/payload/envelope.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::payload {

/// Called before each transaction is hashed. It may block, to leave the processor to more urgent work.
using HashPause = std::function<void()>;

/// keccak256(RLP(header)), with the header rebuilt from the payload. Fails on an empty transaction, which a
/// trie cannot hold (op-node omits it silently), and on a number of 2^63 or more (op-node computes a wrong
/// hash).
[[nodiscard]] Result<BlockHash, ErrorText> block_hash(const Envelope& envelope, const HashPause& pause = {});

/// Compares the payload's blockHash with the computed one. The error has op-node's text.
[[nodiscard]] Result<void, ErrorText> check_block_hash(const Envelope& envelope, const HashPause& pause = {});

enum class HashIs : std::uint8_t { right, not_checked };
/// As check_block_hash(), but a payload with unknown keys never fails, because its hash may cover them.
[[nodiscard]] Result<HashIs, ErrorText> judge_block_hash(const Envelope& envelope, const HashPause& pause = {});

}  // namespace conductor::payload
