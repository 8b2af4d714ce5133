#include "core/conductor/chain_log/head_state.hpp"

#include <algorithm>

#include "core/conductor/payload/layout.hpp"

namespace conductor::chain_log {
namespace {

namespace layout = payload::layout;

constexpr std::size_t hash_end = layout::block_hash + 32;

PayloadPosition position_in(ByteSpan ssz, LogIndex index) {
    PayloadPosition position{BlockNumber{layout::u64_at(&ssz[layout::block_number])}, {}, {}, index};
    std::copy_n(&ssz[layout::block_hash], position.hash.bytes.size(), position.hash.bytes.begin());
    std::copy_n(&ssz[layout::parent_hash], position.parent.bytes.size(), position.parent.bytes.begin());
    position.timestamp_s = layout::u64_at(&ssz[layout::timestamp]);
    return position;
}

auto first_from(auto& payloads, LogIndex index) {
    if (payloads.empty() || payloads.back().index < index) return payloads.end();  // every append
    return std::ranges::lower_bound(payloads, index, {}, &PayloadPosition::index);
}

}  // namespace

std::size_t HeadState::prefix_bytes() const {
    return payload::reset_prefix.size() + hash_end;
}

void HeadState::entry_stored(LogIndex index, ByteSpan command) {
    const bool reset = payload::is_reset_entry(command);
    if (reset) command = command.subspan(payload::reset_prefix.size());
    const auto place = first_from(payloads_, index);
    const bool known = place != payloads_.end() && place->index == index;
    if (!known && command.size() >= hash_end)
        payloads_.insert(place, Indexed{position_in(command, index), reset, false});
}

void HeadState::log_truncated(LogIndex from) {
    payloads_.erase(first_from(payloads_, from), payloads_.end());
}

void HeadState::log_compacted(LogIndex first_kept) {
    payloads_.erase(payloads_.begin(), first_from(payloads_, first_kept));
}

void HeadState::ignore(LogIndex index) {
    payloads_.erase(first_from(payloads_, index), first_from(payloads_, index.next()));
}

std::optional<PayloadPosition> HeadState::head_after(LogIndex applied, LogIndex to) const {
    auto current = position_;
    for (auto entry = first_from(payloads_, applied.next()); entry != payloads_.end() && entry->index <= to;
         ++entry)
        if (entry->replaces(current)) current = *entry;
    return current;
}

std::optional<LogIndex> HeadState::last_effective(LogIndex applied, LogIndex to) const {
    const auto last = head_after(applied, to);
    return last && last->index > applied ? std::optional{last->index} : std::nullopt;
}

control::StoredChain HeadState::logged_chain(LogIndex applied) const {
    const auto newest = head_after(applied, LogIndex{UINT64_MAX});
    if (!newest) return {};
    // This function is on the path of every commit. Two words fit into a std::function without an allocation.
    return {control::Head{newest->number, newest->hash},
            [this, applied](BlockNumber number) {
                return ancestor(head_after(applied, LogIndex{UINT64_MAX}), number);
            },
            [this, applied](const control::Head& block) {
                return gave_up(head_after(applied, LogIndex{UINT64_MAX}), block);
            },
            newest->timestamp_s};
}

std::optional<PayloadPosition> HeadState::unapplied_block(LogIndex applied, BlockNumber number) const {
    const auto hash = ancestor(head_after(applied, LogIndex{UINT64_MAX}), number);
    if (!hash || hash == ancestor(position_, number)) return std::nullopt;
    const auto entry = std::ranges::find(payloads_, *hash, &PayloadPosition::hash);
    return entry == payloads_.end() ? std::nullopt : std::optional<PayloadPosition>{*entry};
}

control::StoredChain HeadState::applied_chain() const {
    if (!position_) return {};
    return {control::Head{position_->number, position_->hash},
            [this](BlockNumber number) { return ancestor(position_, number); },
            [this](const control::Head& block) { return gave_up(position_, block); }};
}

// Derived blocks leave a gap in the log. A block below that gap counts as given up, because it may be.
bool HeadState::gave_up(const std::optional<PayloadPosition>& head, const control::Head& block) const {
    if (!head || ancestor(head, block.number) == block.hash) return false;
    const auto stored = std::ranges::find(payloads_, block.hash, &PayloadPosition::hash);
    return stored != payloads_.end() &&
           std::any_of(std::next(stored), payloads_.end(),
                       [&](const Indexed& later) { return later.reset && later.index <= head->index; });
}

// Follows parent hashes, because a former head need not be an ancestor: a reset or an override may have
// replaced it.
std::optional<BlockHash> HeadState::ancestor(std::optional<PayloadPosition> from, BlockNumber number) const {
    if (!from || number > from->number) return std::nullopt;
    if (number == from->number) return from->hash;
    for (auto entry = payloads_.rbegin(); entry != payloads_.rend() && from->number != number.next(); ++entry)
        if (entry->number.next() == from->number && entry->hash == from->parent) from = *entry;
    return from->number == number.next() ? std::optional{from->parent} : std::nullopt;
}

// Also marks the payloads that the node loop skipped: a lagging sequencer may need them.
void HeadState::advance_position(LogIndex to) {
    const auto from = position_ ? position_->index.next() : LogIndex{};
    for (auto entry = first_from(payloads_, from); entry != payloads_.end() && entry->index <= to; ++entry) {
        entry->was_head = entry->replaces(position_);
        if (entry->was_head) position_ = *entry;
    }
}

Result<void, ErrorText> HeadState::apply(LogIndex index, const Bytes& command) {
    // If a skipped reset entry lowered the number, this payload must not be compared with the old head.
    const bool effective = position_ && last_effective(position_->index, index) == index;
    auto next = effective ? payload::UnsafeHead{} : head_;
    const auto result = next.apply(command);
    if (!result.accepted()) {
        ignore(index);
        return ErrorText{result.error};
    }
    if (result.effect == payload::Effect::not_newer) return {};
    head_ = std::move(next);
    advance_position(index);
    position_ = position_in(snapshot().span(), index);
    if (head_moved_) head_moved_(*head_.head());
    return {};
}

Result<void, ErrorText> HeadState::check_snapshot(const Bytes& state) const {
    if (const auto restored = payload::UnsafeHead{}.restore(state); !restored)
        return ErrorText{restored.error().text};
    return {};
}

Result<void, ErrorText> HeadState::restore(LogIndex last, const Bytes& state) {
    if (const auto restored = head_.restore(state); !restored) return ErrorText{restored.error().precise};
    const auto& envelope = head_.head();
    position_.reset();
    advance_position(last);
    if (!envelope || !position_ || position_->hash != envelope->hash) {
        log_compacted(last.next());  // the entries up to `last` do not lead to this head
        position_.reset();
        if (envelope) position_ = position_in(state.span(), last);
    }
    if (envelope && head_moved_) head_moved_(*envelope);
    return {};
}

std::optional<PayloadPosition> HeadState::former_head(BlockNumber number) const {
    const Indexed* found = nullptr;
    for (auto entry = payloads_.rbegin(); entry != payloads_.rend() && (!found || found->reset); ++entry)
        if (entry->was_head && entry->number == number && (!found || found->hash == entry->hash))
            found = &*entry;
    return found ? std::optional<PayloadPosition>{*found} : std::nullopt;
}

std::optional<BlockNumber> HeadState::oldest_ancestor() const {
    if (!position_) return std::nullopt;
    const PayloadPosition* oldest = &*position_;
    std::uint64_t seen = 0;
    for (auto entry = payloads_.rbegin(); entry != payloads_.rend() && seen < history_limit; ++entry) {
        if (!entry->was_head) continue;
        ++seen;
        if (entry->hash == oldest->parent && entry->number.next() == oldest->number) oldest = &*entry;
    }
    return oldest->number;
}

}  // namespace conductor::chain_log
