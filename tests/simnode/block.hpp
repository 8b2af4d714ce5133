// Makes small, valid blocks: V4 envelopes with a correct hash and a deposit as the first transaction. Equal
// requests give equal blocks in every process. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/conductor/payload/envelope.hpp"

namespace conductor::simnode {

using payload::Envelope;

/// What a later hard fork changes.
enum class HardFork : std::uint8_t {
    none,
    fields,     ///< the payload has `blockAccessList` and `slotNumber`, and the hash covers both
    hash_rule,  ///< only the hash
};

/// The inputs of a block, apart from its parent.
struct BlockRequest {
    std::uint64_t seed{0};         ///< of the chain
    std::uint64_t salt{0};         ///< tells siblings apart
    std::uint64_t timestamp_s{0};  ///< unix seconds
    std::size_t padding{0};        ///< bytes of transaction data beside the deposit
    bool invalid{false};           ///< the block has a correct hash, but no engine accepts it
    std::uint64_t l1_branch{0};    ///< on which its origin lies
    HardFork hard_fork{HardFork::none};
    std::string rules{};  ///< `ForkTimes::rules_at` of the builder
};

[[nodiscard]] Envelope make_genesis(std::uint64_t seed, std::uint64_t timestamp_s);
[[nodiscard]] Envelope make_block(const Envelope& parent, const BlockRequest& request);
/// As op-node checks a block that it gets. It knows the hard forks, so it refuses a block that lacks a field.
[[nodiscard]] Result<void, ErrorText> check_hash(const Envelope& block);
/// Whether an engine accepts the block. One that has transactions and has used no gas is invalid.
[[nodiscard]] bool is_valid(const Envelope& block);

/// Whether the block was built under these rules.
[[nodiscard]] bool follows_rules(const Envelope& block, const std::string& rules);

/// The hash of the block's L1 origin, which has the block's own number. So L1 can drop any block.
[[nodiscard]] BlockHash origin_of(const Envelope& block, std::uint64_t seed);
[[nodiscard]] BlockHash l1_hash(std::uint64_t seed, std::uint64_t l1_number, std::uint64_t branch = 0);

/// The block in op-geth's JSON format.
enum class Detail : std::uint8_t { hashes, transactions };
enum class StateRoot : std::uint8_t { correct, wrong };
[[nodiscard]] std::string block_json(const Envelope& block, Detail detail,
                                     StateRoot state_root = StateRoot::correct, bool shows_new_fields = true);

}  // namespace conductor::simnode
