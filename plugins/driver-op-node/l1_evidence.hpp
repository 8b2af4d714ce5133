// Tells a node that has followed L1 from one that is merely behind its engine
// (docs/design/sequencer-node.md#recognising-a-reorganisation). It knows L1 only from the node's statuses.
// Any thread, because queries run beside the driver's other calls.
#pragma once

#include <chrono>
#include <map>
#include <mutex>

#include "plugins/driver-op-node/sync_status.hpp"

namespace admin {

class L1Evidence {
public:
    using Time = std::chrono::nanoseconds;  ///< of the steady clock

    /// The engine's newest block; empty if the engine is down.
    void engine_seen(Time now, std::optional<std::uint64_t> newest);
    void status_seen(Time asked, Time now, const SyncStatus& status);

    /// Whether a block's first transaction, as it is read here, names another origin than the node does. Then
    /// one of the two is wrong, and neither counts. Returns true if this has changed.
    bool origins_differ(bool differ);

    /// Whether L1 has overruled `next`, the child of the node's head. `origin` is empty if that
    /// block's origin cannot be read. `had_it`: the node has left that block together with its engine.
    [[nodiscard]] bool overrules(const SyncStatus& status, const conductor_block& next,
                                 std::optional<L1Block> origin, bool had_it = false);
    /// The block from which the node and its running engine have fallen to their present head.
    [[nodiscard]] std::optional<conductor_block> left_with_engine() const;
    /// The node is still at `head`, although its own L1 has replaced that block's origin.
    [[nodiscard]] bool is_orphaned(const conductor::Hash& head) const;
    /// As last seen; 0 if the engine was down.
    [[nodiscard]] std::uint64_t engine_head() const;

private:
    void follow_shared_head(const conductor_block& head);
    void remember_l1(const SyncStatus& status);
    /// Whether the node's L1 has `block` now. Empty if the known parents do not lead down to its height.
    [[nodiscard]] std::optional<bool> is_canonical(const L1Id& block) const;
    /// Two L1 blocks of one height were seen, at this height or above.
    [[nodiscard]] bool forks_from(std::uint64_t height) const;

    mutable std::mutex mutex_;
    std::map<L1Id, std::optional<conductor::Hash>> parents_;  ///< of the highest L1 blocks that were seen
    std::vector<L1Block> tips_;                               ///< as the last status names them
    Time status_at_{};
    Time engine_at_{};
    std::uint64_t engine_{0};
    std::uint64_t reached_{0};   ///< the node was last seen at this block, and the engine has had it since
    conductor_block fell_to_{};  ///< from a block that the engine has kept
    unsigned falls_{0};          ///< to that block
    std::optional<conductor_block> shared_;  ///< the last head of the node that its engine had too
    std::optional<conductor_block> left_;    ///< the one before it, if that was higher
    std::optional<conductor::Hash> overruled_;
    bool origins_differ_{false};
    std::optional<L1Id> replaced_origin_;
    std::optional<conductor::Hash> orphaned_head_;
};

}  // namespace admin
