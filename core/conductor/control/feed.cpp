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

// The node keeps the blocks in flight in its memory. The last one may exceed the limit.
constexpr std::size_t most_bytes_in_flight = std::size_t{16} << 20U;
constexpr std::size_t widest_window = 128;
constexpr std::size_t window_growth = 3;  // for each imported block
constexpr Duration single_posts_last = std::chrono::minutes{1};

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
    wait_until_ = {};
    if (!posted_.empty() && *head >= posted_.front().number && *head <= posted_.back().number)
        return imported(now, *head);
    moved_at_ = now;
    if (*head > before) missing_since_.reset();  // a reorganisation needs no gossip
    abandon();
}

// The window opens only as the node takes blocks, so one that refuses them gets no flood.
void Feed::imported(Instant now, BlockNumber head) {
    starved_ = missing_since_ ? starved_ + posted_.front().idle_before : Duration{};
    fed_at_ = now;
    missing_since_ = missing_since_.value_or(std::max(moved_at_, now - 2 * grace_));
    const auto count = std::erase_if(posted_, [&](const Posted& block) { return block.number <= head; });
    if (now >= single_until_) window_ = std::min(window_ + window_growth * count, widest_window);
    if (!posted_.empty()) posted_.front().until = std::max(posted_.front().until, now + import_limit);
}

void Feed::post_accepted(Instant now, std::size_t bytes) {
    if (posted_.empty()) return;
    posted_.back().until = now + import_limit;
    posted_.back().bytes = bytes;
}

// A node without a queue takes only the child of its head. That is no fault, so it gets one block at a time.
void Feed::post_failed(Instant now) {
    if (std::ranges::none_of(posted_, &Posted::ahead)) return refused(now);
    abandon();
    single_until_ = now + single_posts_last;
    wait_until_ = now + next_post_after_refusal;
}

void Feed::refused(Instant now) {
    abandon();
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
    if (!posted_.empty() && seen_at_ >= posted_.front().until) post_failed(now);
    if (now < wait_until_) return std::nullopt;
    if (!posted_.empty()) {
        // A question for the head costs as much as two posts, so it waits until nothing can be posted.
        if (const auto last = posted_.back().number; has_room() && last < due(grace_, published)) {
            posted_.push_back({last.next(), Instant::max(), {}, true});
            return PostPayload{last.next()};
        }
        wait_until_ = now + import_poll;
        return AskHead{};
    }
    // A node that still moves is only slow. One whose head has fallen may have dropped those blocks together
    // with its engine; a new block shows that the chain still has them.
    if (!node_ || fell_ || seen_at_ < moved_at_ + grace_ || *node_ >= due(grace_, published))
        return std::nullopt;
    posted_.push_back({node_->next(), Instant::max(), now - fed_at_, false});
    return PostPayload{node_->next()};
}

bool Feed::has_room() const {
    std::size_t bytes = 0;
    for (const auto& block : posted_) bytes += block.bytes;
    return posted_.size() < window_ && bytes < most_bytes_in_flight;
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

Duration Feed::grace_for(Duration block_timeout) {
    constexpr Duration longest = std::chrono::seconds{2};
    return block_timeout > Duration::zero() ? std::clamp(block_timeout / 2, longest / 4, longest) : longest;
}

std::optional<Line> Feed::line_for(Instant now, const PostPayload& post) {
    if (!lines_.pass(now, "posted")) return std::nullopt;
    return Line{Level::warn,
                "gossip has not delivered a block, posting it from the log",
                "gossip_missing",
                {{"number", post.number.value()}}};
}

}  // namespace conductor::control
