// What the consensus node and the blocks tell about L1, as values.
#pragma once

#include <conductor/cpp/host.hpp>

#include <optional>
#include <string_view>
#include <vector>

namespace admin {

struct L1Id {
    std::uint64_t number{0};
    conductor::Hash hash{};
    friend auto operator<=>(const L1Id&, const L1Id&) = default;
};

struct L1Block {
    L1Id id;
    conductor::Hash parent{};  ///< zero if it is not known
    std::uint64_t timestamp_s{0};
};

/// A result of optimism_syncStatus.
struct SyncStatus {
    conductor_block unsafe{};    ///< the block on which the node builds; zero while it starts or resets
    conductor_block safe{};      ///< the newest block that was derived from L1
    std::optional<L1Id> origin;  ///< of `unsafe`
    std::vector<L1Block> l1;     ///< the L1 blocks that it names, the highest first
    bool derives{true};          ///< false: its derivation has not begun, so `current_l1` is zero

    [[nodiscard]] bool has_head() const;
    [[nodiscard]] bool has_safe_head() const;
    /// It shows a head that it has only passed on to its engine, as with `--syncmode=execution-layer`.
    [[nodiscard]] bool awaits_engine() const { return has_head() && !(has_safe_head() && derives); }
};

[[nodiscard]] conductor::Hash hash_of(const conductor_block& block);
[[nodiscard]] conductor::Hash parent_of(const conductor_block& block);

/// Takes a block of the engine, or a head of the consensus node. Throws Failure if it is neither.
[[nodiscard]] conductor_block read_block(const conductor::Json& json);
/// Throws Failure if a head is missing. Facts about L1 that cannot be read are left out.
[[nodiscard]] SyncStatus read_sync_status(const conductor::Json& json);
/// The origin that a block's first transaction names. Empty unless `hex` is such a deposit.
[[nodiscard]] std::optional<L1Block> read_origin(std::string_view hex);

}  // namespace admin
