// Makes small, valid blocks: V4 envelopes with a correct hash and a deposit as the first transaction. Equal
// requests give equal blocks in every process. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/conductor/payload/envelope.hpp"

namespace conductor::simnode {

using payload::Envelope;

/// The inputs of a block, apart from its parent.
struct BlockRequest {
    std::uint64_t seed{0};         ///< of the chain
    std::uint64_t salt{0};         ///< tells siblings apart
    std::uint64_t timestamp_s{0};  ///< unix seconds
    std::size_t padding{0};        ///< bytes of transaction data beside the deposit
    bool invalid{false};           ///< the block has a correct hash, but no engine accepts it
};

[[nodiscard]] Envelope make_genesis(std::uint64_t seed, std::uint64_t timestamp_s);
[[nodiscard]] Envelope make_block(const Envelope& parent, const BlockRequest& request);
/// Whether an engine accepts the block. One that has transactions and has used no gas is invalid.
[[nodiscard]] bool is_valid(const Envelope& block);

/// The L1 origin of an L2 block. It advances every twelve L2 blocks.
struct L1Origin {
    std::uint64_t number{0};
    std::uint64_t sequence_number{0};
};
[[nodiscard]] L1Origin origin_of(std::uint64_t number) noexcept;
[[nodiscard]] BlockHash l1_hash(std::uint64_t seed, std::uint64_t l1_number);

/// The block in op-geth's JSON format.
enum class Detail : std::uint8_t { hashes, transactions };
enum class StateRoot : std::uint8_t { correct, wrong };
[[nodiscard]] std::string block_json(const Envelope& block, Detail detail,
                                     StateRoot state_root = StateRoot::correct);

}  // namespace conductor::simnode
