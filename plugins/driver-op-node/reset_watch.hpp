// Follows the resets of op-node, and knows when only an operator can help
// (docs/design/sequencer-node.md#resetting-op-node). Any thread.
#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "plugins/driver-op-node/sync_status.hpp"

namespace admin {

class ResetWatch {
public:
    using Time = std::chrono::nanoseconds;  ///< of the steady clock
    enum class Outcome : std::uint8_t { none, done, ignored };

    /// False if op-node is still expected to carry out an earlier request.
    [[nodiscard]] bool may_ask(Time now) const;
    /// op-node has answered a request. `why` is a clause for operators.
    void asked(Time now, std::string why);
    /// `needs_reset`: a reason for a reset still holds. Each outcome is returned once.
    [[nodiscard]] Outcome status_seen(Time now, const SyncStatus& status, bool needs_reset);

    /// The obstacle counts while the engine stays at `head`.
    void engine_stuck(std::uint64_t head, std::string obstacle);
    void engine_seen(std::uint64_t head);

    /// At its last answer.
    [[nodiscard]] bool node_is_headless() const;
    /// op-node has ignored a reset, and calls a block safe that its engine was never seen to have. It takes
    /// that head from its source, so a restart would lead it there again.
    [[nodiscard]] bool node_follows_source() const;
    /// A cause, `; ` and its remedy. Empty while the node may recover by itself.
    [[nodiscard]] std::string obstacle(Time now, const std::string& node = "op-node") const;

private:
    struct Request {
        Time at;
        std::string why;
        bool ignored{false};
    };
    [[nodiscard]] bool follows_source() const;

    mutable std::mutex mutex_;
    std::optional<Request> request_;
    std::optional<Time> headless_since_;
    std::string engine_obstacle_;
    std::uint64_t engine_stuck_at_{0};
    std::uint64_t highest_engine_head_{0};
    std::uint64_t safe_head_{0};
    Time seen_at_{};
};

}  // namespace admin
