// Knows when this member's node last got a block by gossip
// (docs/design/conductorctl.md#blocks-that-reach-no-other-node). No conductor posts a stored block before the
// grace of its feed is over, so a stopped node that has a younger one has heard it. Pure.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::member {

class GossipHearing {
public:
    /// `grace` is that of control::Feed.
    explicit GossipHearing(Duration grace) : grace_{grace} {}

    /// `by_others`: this member's node has not built it.
    void block_stored(Instant now, const peer_status::Head& block, bool by_others) {
        forget_old(now);
        // After a start, a reset or a gap, the node may have had the block for long. So it may if blocks come
        // in a burst, because then this member's log is catching up.
        const bool is_new = stored_ && stored_->next() == block.number && now >= stored_at_ + burst;
        stored_ = block.number;
        stored_at_ = now;
        is_new ? young_.push_back({block, now, by_others}) : young_.clear();
    }
    /// The node has this block now.
    void node_has(Instant now, const std::optional<peer_status::Head>& block) {
        forget_old(now);
        if (std::ranges::any_of(young_, [&](const Young& one) { return one.by_others && one.block == block; }))
            heard_at_ = now;
    }

    [[nodiscard]] std::optional<Instant> heard_at() const { return heard_at_; }
    /// The time since the node last heard a block, or peer_status::long_ago. Empty until it has had a chance.
    [[nodiscard]] std::optional<Duration> unheard(Instant now) const {
        if (heard_at_) return now - *heard_at_;
        return had_chance_ ? std::optional{peer_status::long_ago} : std::nullopt;
    }

private:
    struct Young {
        peer_status::Head block;
        Instant stored_at;
        bool by_others;
    };
    void forget_old(Instant now) {
        for (; !young_.empty() && young_.front().stored_at + grace_ <= now; young_.pop_front())
            had_chance_ = true;
    }

    static constexpr Duration burst = std::chrono::milliseconds{5};  ///< no sequencer builds faster

    Duration grace_;
    std::optional<BlockNumber> stored_;
    Instant stored_at_{};
    std::deque<Young> young_;
    std::optional<Instant> heard_at_;
    bool had_chance_{false};
};

}  // namespace conductor::member
