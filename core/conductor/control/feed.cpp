#include "core/conductor/control/feed.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

constexpr Duration import_limit = std::chrono::seconds{2};
constexpr Duration import_poll = std::chrono::milliseconds{10};
constexpr Duration next_post_after_refusal = std::chrono::seconds{1};
// Without a limit, a node that once refused the newest block would never be asked to lead and try it again.
constexpr Duration refusal_counts_for = std::chrono::seconds{20};
// The node is looked at about once a second, so one that is fed lags by that much more.
constexpr Duration tolerated_lag = std::chrono::milliseconds{1500};

BlockNumber parent_of(BlockNumber number) {
    return BlockNumber{std::max<std::uint64_t>(number.value(), 1) - 1};
}

}  // namespace

void Feed::block_stored(Instant now, BlockNumber number) {
    if (number != stored_.next()) recent_.clear();  // the blocks that were skipped count as old
    while (!recent_.empty() &&
           recent_.front().second < std::max(seen_at_, now - refusal_counts_for) - grace_ - tolerated_lag)
        recent_.pop_front();
    recent_.emplace_back(number, now);
    stored_ = number;
    fell_ = was_away_ = false;
}

void Feed::node_seen(Instant now, const NodeSeen& seen) {
    const auto& head = seen.head;
    // An answer that another one has overtaken would look like a fall.
    if (head && *head < last_seen_ && now - seen.took < answered_at_) return;
    node_ = head;
    silent_ = seen.silent;
    seen_at_ = now - seen.took;
    if (head) answered_at_ = now;
    was_away_ = !head || (was_away_ && *head < stored_);
    if (!head) return;
    const auto before = std::exchange(last_seen_, *head);
    if (*head == before) return;
    fell_ = fell_ || *head < before;
    refuses_until_ = {};
    if (posted_ && *head == posted_->number) {
        starved_ = missing_since_ ? starved_ + posted_->idle_before : Duration{};
        fed_at_ = now;
        missing_since_ = missing_since_.value_or(std::max(moved_at_, now - 2 * grace_));
    } else {
        moved_at_ = now;
        missing_since_.reset();
    }
    posted_.reset();
    wait_until_ = {};
}

void Feed::post_accepted(Instant now) {
    if (posted_) posted_->until = std::min(posted_->until, now + import_limit);
}

void Feed::refused(Instant now) {
    posted_.reset();
    missing_since_.reset();
    wait_until_ = now + next_post_after_refusal;
    refuses_until_ = now + refusal_counts_for;
}

// A block is stored before the leader's engine has seen it, and may be invalid. Such a block can damage a node,
// so a standby takes only one that another node has, or on which a stored block is built.
BlockNumber Feed::due(Duration delay, bool published) const {
    const auto young =
        std::ranges::find_if(recent_, [&](const auto& block) { return block.second > seen_at_ - delay; });
    return std::min(young == recent_.end() ? stored_ : parent_of(young->first),
                    published ? stored_ : parent_of(stored_));
}

std::optional<Task> Feed::next(Instant now, bool published) {
    if (posted_ && seen_at_ >= posted_->until) refused(now);
    if (now < wait_until_) return std::nullopt;
    if (posted_) {
        wait_until_ = now + import_poll;
        return AskHead{};
    }
    // A node that still moves is only slow. One whose head has fallen may have dropped those blocks together
    // with its engine; a new block shows that the chain still has them.
    if (!node_ || fell_ || seen_at_ < moved_at_ + grace_ || *node_ >= due(grace_, published))
        return std::nullopt;
    posted_ = {node_->next(), Instant::max(), now - fed_at_};
    return PostPayload{posted_->number};
}

peer_status::Continuation Feed::continuation(Instant now, bool published) const {
    using enum peer_status::Continuation;
    if (!node_) return silent_ ? behind : cannot;
    if (*node_ < stored_ && now < refuses_until_) return cannot;
    return *node_ < due(grace_ + tolerated_lag, published) ? behind : ready;
}

bool Feed::node_has_lost_blocks() const {
    return (fell_ || was_away_) && node_ && *node_ < due(grace_ + tolerated_lag, true) &&
           seen_at_ >= moved_at_ + grace_;
}

// A node that is busy with a late import seems to take the post of that block, and of those in its queue. Only
// one that then waits for the next post lacks gossip.
std::optional<Duration> Feed::gossip_missing(Instant now) const {
    return missing_since_ && starved_ >= grace_ * 2 / 5 ? std::optional{now - *missing_since_} : std::nullopt;
}

}  // namespace conductor::control
