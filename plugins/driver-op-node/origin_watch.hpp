// Notices that a node's own view of L1 contradicts the L1 origin of its head
// (docs/design/sequencer-node.md#recognising-a-reorganisation).
#pragma once

#include <conductor/cpp/host.hpp>

#include <mutex>
#include <optional>

namespace admin {

/// Safe for several threads, because queries run beside the driver's other calls.
class OriginWatch {
public:
    /// Takes a result of optimism_syncStatus. The contradiction shows only while derivation passes the origin's
    /// height, so it is remembered.
    void observe(const conductor::Json& status);
    [[nodiscard]] bool is_orphaned(const conductor::Hash& head) const;
    void forget();

private:
    mutable std::mutex mutex_;
    std::optional<conductor::Hash> replaced_origin_;
    std::optional<conductor::Hash> orphaned_head_;
};

}  // namespace admin
