// What a driver needs to know of its conductor's log. Each function throws Failure if the host cannot tell.
// Any thread.
#pragma once

#include <conductor/draft/stored_blocks.h>

#include <mutex>

#include "plugins/driver-op-node/sync_status.hpp"

namespace admin {

class StoredChain {
public:
    struct Block {
        conductor_block header{};  ///< without its timestamp
        std::optional<L1Block> origin;
    };
    explicit StoredChain(const conductor::Host& host) : host_{host} {}

    /// Empty unless the log has this block, and all from it up to the replicated head.
    [[nodiscard]] std::optional<conductor::Hash> hash_at(const conductor_call& call,
                                                         std::uint64_t number) const;
    [[nodiscard]] bool has(const conductor_call& call, const conductor_block& block) const {
        return hash_at(call, block.number) == hash_of(block);
    }
    /// The JSON envelope of this block, as its node has committed it. Empty unless the log has it.
    [[nodiscard]] std::optional<std::string> envelope_of(const conductor_call& call,
                                                         const conductor_block& block) const;
    /// Empty under the condition of hash_at(). The last result is kept, because it costs a read of the whole
    /// block.
    [[nodiscard]] std::optional<Block> block_at(const conductor_call& call, std::uint64_t number);

private:
    [[nodiscard]] std::optional<conductor::Hash> read(const conductor_call& call, std::uint64_t number,
                                                      conductor_sink envelope) const;

    const conductor::Host& host_;
    std::mutex mutex_;
    Block last_;
};

}  // namespace admin
