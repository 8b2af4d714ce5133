#include "plugins/driver-op-node/l1_evidence.hpp"

#include <algorithm>
#include <utility>

namespace admin {

namespace {

constexpr std::size_t most_l1_blocks = 1024;
// The engine is read about once a second. In a longer pause it may have crashed and fetched its blocks again.
constexpr std::chrono::seconds longest_engine_pause{3};

}  // namespace

// A node that resets beside a crashed engine falls too, so a fall counts only if the engine has kept the
// blocks.
void L1Evidence::engine_seen(Time now, std::optional<std::uint64_t> newest) {
    const std::scoped_lock lock{mutex_};
    engine_ = newest.value_or(0);
    const auto kept = now - engine_at_ <= longest_engine_pause ? engine_ : 0;
    engine_at_ = now;
    reached_ = std::min(reached_, kept);
    if (kept <= fell_to_.number) falls_ = 0;
    if (kept == 0) shared_ = left_ = std::nullopt;
}

// A crashed engine falls too. But it is down meanwhile, and op-node stays above it until it is reset.
void L1Evidence::follow_shared_head(const conductor_block& head) {
    if (shared_ && head.number > shared_->number) left_.reset();
    if (head.number > engine_) {
        if (shared_ && engine_ < shared_->number) shared_ = left_ = std::nullopt;
        return;
    }
    if (shared_ && head.number < shared_->number) left_ = shared_;
    shared_ = head;
}

std::optional<conductor_block> L1Evidence::left_with_engine() const {
    const std::scoped_lock lock{mutex_};
    return left_;
}

void L1Evidence::status_seen(Time asked, Time now, const SyncStatus& status) {
    const std::scoped_lock lock{mutex_};
    // Another thread's status has overtaken this one, which would look like a fall.
    if (asked < status_at_) return;
    status_at_ = now;
    remember_l1(status);
    if (!status.has_head()) return;
    if (status.unsafe.number < reached_) {
        falls_ = hash_of(status.unsafe) == hash_of(fell_to_) ? falls_ + 1 : 1;
        fell_to_ = status.unsafe;
    }
    reached_ = std::min(status.unsafe.number, engine_);
    follow_shared_head(status.unsafe);

    // The contradiction may show only while derivation passes the origin's height, so it is remembered.
    if (const auto canonical = status.origin ? is_canonical(*status.origin) : std::nullopt)
        replaced_origin_ = *canonical ? std::nullopt : status.origin;
    orphaned_head_.reset();
    if (replaced_origin_ && replaced_origin_ == status.origin) orphaned_head_ = hash_of(status.unsafe);
}

bool L1Evidence::origins_differ(bool differ) {
    const std::scoped_lock lock{mutex_};
    if (std::exchange(origins_differ_, differ) == differ) return false;
    overruled_.reset();
    return true;
}

// The cluster gives up published blocks on this answer. That the node is below its engine proves nothing,
// however long it lasts: op-node fills a gap by letting its engine sync, and follows only when something
// prompts it.
bool L1Evidence::overrules(const SyncStatus& status, const conductor_block& next, std::optional<L1Block> origin,
                           bool had_it) {
    const std::scoped_lock lock{mutex_};
    if (origins_differ_) origin.reset();
    // A replaced origin drops whole epochs, so a node that stands inside one is behind.
    if (origin && status.origin && origin->id.number != status.origin->number + 1) return false;
    // A block that replaces another one has a later slot. A node whose L1 is no newer than the origin may
    // itself be stuck on the replaced branch.
    const auto is_outdated = [&](const L1Block& tip) { return tip.timestamp_s <= origin->timestamp_s; };
    if (origin && !tips_.empty() && std::ranges::all_of(tips_, is_outdated)) return false;
    const auto falls = std::max(hash_of(status.unsafe) == hash_of(fell_to_) ? falls_ : 0U, had_it ? 1U : 0U);
    if (const auto canonical = origin ? is_canonical(origin->id) : std::nullopt) {
        overruled_ = *canonical ? std::nullopt : std::optional{hash_of(next)};
    } else if (falls >= (origin && forks_from(origin->id.number) ? 1U : 2U)) {
        // No status has shown the new branch at the origin's height. But op-node leaves a block that its engine
        // has only after it has read another hash there. If no change of L1 was seen either, the node must take
        // the block once more and drop it again.
        overruled_ = hash_of(next);
    }
    return overruled_ == hash_of(next);
}

bool L1Evidence::is_orphaned(const conductor::Hash& head) const {
    const std::scoped_lock lock{mutex_};
    return orphaned_head_ == head && !origins_differ_;
}

std::uint64_t L1Evidence::engine_head() const {
    const std::scoped_lock lock{mutex_};
    return engine_;
}

void L1Evidence::remember_l1(const SyncStatus& status) {
    tips_ = status.l1;
    for (const auto& block : tips_) {
        if (block.id.number == 0 || block.parent == conductor::Hash{}) continue;
        parents_[block.id] = block.parent;
        parents_.try_emplace({block.id.number - 1, block.parent});
    }
    while (parents_.size() > most_l1_blocks) parents_.erase(parents_.begin());
}

// A remembered block counts only as an ancestor of one that the node names now, because L1 may have replaced it
// unseen. The highest tip decides, because derivation can lag on an old branch.
std::optional<bool> L1Evidence::is_canonical(const L1Id& block) const {
    for (const auto& tip : tips_) {
        auto at = tip.id;
        while (at.number > block.number) {
            const auto found = parents_.find(at);
            const auto parent = found == parents_.end() ? std::nullopt : found->second;
            if (!parent) break;
            at = {at.number - 1, *parent};
        }
        if (at.number == block.number) return at == block;
    }
    return std::nullopt;
}

bool L1Evidence::forks_from(std::uint64_t height) const {
    const auto same_height = [](const auto& one, const auto& other) {
        return one.first.number == other.first.number;
    };
    return std::adjacent_find(parents_.lower_bound({height, {}}), parents_.end(), same_height) !=
           parents_.end();
}

}  // namespace admin
