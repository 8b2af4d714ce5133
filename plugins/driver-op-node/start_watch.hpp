// Tells from a node's status whether it is still starting. Base's node shows the head of its engine at once,
// and its derivation begins only when its first reset has ended. Any thread.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>

#include "plugins/driver-op-node/sync_status.hpp"

namespace admin {

class StartWatch {
public:
    using Time = std::chrono::nanoseconds;

    /// Returns true if this status is the first of a new start.
    bool status_seen(Time now, const SyncStatus& status) {
        const std::scoped_lock lock{mutex_};
        const bool begins = !start_ && !(status.has_head() && status.derives);
        if (begins || (start_ && start_->head == conductor::Hash{}))
            start_ = Start{now, hash_of(status.unsafe)};
        if (status.has_head() && status.derives) start_.reset();
        // A node that gets its derivation from another one may work without it for good. So a head that moves
        // ends the wait, and so does the time.
        starting_ = start_ && hash_of(status.unsafe) == start_->head && now < start_->at + longest_start;
        known_to_run_ = !starting_;
        return begins;
    }
    void node_is_down() {
        const std::scoped_lock lock{mutex_};
        start_.reset();
        known_to_run_ = false;
    }

    /// By the last status.
    [[nodiscard]] bool is_starting() const {
        const std::scoped_lock lock{mutex_};
        return starting_;
    }
    /// It was not starting at the last status, and has not been down since.
    [[nodiscard]] bool is_known_to_run() const {
        const std::scoped_lock lock{mutex_};
        return known_to_run_;
    }

private:
    static constexpr std::chrono::minutes longest_start{5};
    struct Start {
        Time at;
        conductor::Hash head;
    };

    mutable std::mutex mutex_;
    std::optional<Start> start_;
    bool starting_{false};
    bool known_to_run_{false};
};

}  // namespace admin
