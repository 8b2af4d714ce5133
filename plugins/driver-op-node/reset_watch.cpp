#include "plugins/driver-op-node/reset_watch.hpp"

#include <algorithm>
#include <utility>

namespace admin {

namespace {

// The call only marks the pipeline. op-node resets at its next step, which may be the next block of L1.
constexpr std::chrono::seconds reset_begins_within{15};
constexpr std::chrono::seconds head_found_within{10};

}  // namespace

bool ResetWatch::may_ask(Time now) const {
    const std::scoped_lock lock{mutex_};
    return !request_ || (request_->ignored && now >= request_->at + reset_begins_within);
}

void ResetWatch::asked(Time now, std::string why) {
    const std::scoped_lock lock{mutex_};
    request_ = {now, std::move(why), request_ && request_->ignored};
}

ResetWatch::Outcome ResetWatch::status_seen(Time now, const SyncStatus& status, bool needs_reset) {
    const std::scoped_lock lock{mutex_};
    // After a silence this may be another process, which has only just begun to look for its head.
    if (now - std::exchange(seen_at_, now) >= head_found_within / 2) headless_since_.reset();
    headless_since_ = status.has_head() ? std::nullopt : std::optional{headless_since_.value_or(now)};
    safe_head_ = status.safe.number;
    if (!request_ || headless_since_) return Outcome::none;
    if (!needs_reset) {
        request_.reset();
        return Outcome::done;
    }
    if (now < request_->at + reset_begins_within) return Outcome::none;
    return std::exchange(request_->ignored, true) ? Outcome::none : Outcome::ignored;
}

void ResetWatch::engine_stuck(std::uint64_t head, std::string obstacle) {
    const std::scoped_lock lock{mutex_};
    engine_stuck_at_ = head;
    engine_obstacle_ = std::move(obstacle);
}

void ResetWatch::engine_seen(std::uint64_t head) {
    const std::scoped_lock lock{mutex_};
    highest_engine_head_ = std::max(highest_engine_head_, head);
    if (engine_stuck_at_ != head) engine_obstacle_.clear();
}

bool ResetWatch::node_is_headless() const {
    const std::scoped_lock lock{mutex_};
    return headless_since_.has_value();
}

bool ResetWatch::node_follows_source() const {
    const std::scoped_lock lock{mutex_};
    return follows_source();
}

bool ResetWatch::follows_source() const {
    return request_ && request_->ignored && safe_head_ > highest_engine_head_;
}

// op-node reports neither its way of syncing nor light mode, so the texts name the symptom and its usual cause.
std::string ResetWatch::obstacle(Time now, const std::string& node) const {
    const std::scoped_lock lock{mutex_};
    if (!engine_obstacle_.empty()) return engine_obstacle_;
    if (headless_since_ && now >= *headless_since_ + head_found_within)
        return "op-node has no head. With --syncmode=execution-layer it waits for a block, which it would mark "
               "as "
               "finalized, so none is posted; restart op-node with --syncmode=consensus-layer. If it has that "
               "mode "
               "already, it is still looking for its head: check its L1 endpoint";
    if (follows_source())
        return node + " has moved ahead of its execution client, as it does when it catches up in light mode " +
               "(--l2.follow.source); wait until that client has synced from its peers. If its log shows no " +
               "progress, check its peers";
    if (!headless_since_ && request_ && request_->ignored)
        return request_->why + ", and " + node + " ignores the request to reset" +
               (node == "op-node" ? ", as it does in light mode (--l2.follow.source)" : "") + "; restart " +
               node + ". The log has the blocks";
    return {};
}

}  // namespace admin
