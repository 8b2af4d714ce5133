#include "core/raft/storage/log_view.hpp"

#include <algorithm>
#include <iterator>

#include "core/lib/base/check.hpp"

namespace conductor::storage {

namespace {

constexpr std::uint64_t max_lost = 1ULL << 20U;

}  // namespace

std::size_t LogView::offset_of(LogIndex index) const {
    CONDUCTOR_CHECK(index > base_.index);
    CONDUCTOR_CHECK(index <= last().index);
    return index.value() - base_.index.value() - 1;
}

consensus::Position LogView::last_known() const noexcept {
    const auto guessed = !slots_.empty() && slots_.back().term_guessed;
    return guessed ? consensus::Position{Term{}, last().index} : last();
}

bool LogView::apply(const LocatedRecord& record) {
    const auto& header = record.header;
    const auto lost = header.sequence > next_sequence_ ? header.sequence - next_sequence_ : 0;
    reconcile(header.previous, lost);
    next_sequence_ = header.sequence + 1;

    switch (header.kind) {
        case RecordKind::entry:
            apply_entry(record);
            break;
        case RecordKind::snapshot:
            return apply_snapshot(record);
        case RecordKind::truncation:
            return apply_truncation(header.position.index);
        case RecordKind::seal:
            break;
    }
    return false;
}

// The previous record was an entry below the start of the view. If the log still ends where it did before, that
// entry was a refetched copy and replaced nothing, so the earlier view is restored.
void LogView::resolve_earlier_view(consensus::Position end) {
    auto before = std::exchange(earlier_view_, std::nullopt);
    if (!before) return;
    const auto last = before->slots.empty() ? before->base : before->slots.back().position;
    if (last.index != end.index || (end.term != Term{} && end.term != last.term)) return;
    slots_ = std::move(before->slots);
    base_ = before->base;
}

void LogView::reconcile(LogIndex end) {
    resolve_earlier_view({Term{}, end});
    if (last().index > end) {
        cut(end.next());
    } else if (last().index < end) {
        add_lost_up_to({Term{}, end});
    }
}

// Every record names the entry that was last when it was written. If the view ends elsewhere, records were
// lost: truncations if the view is longer, entries if it is shorter or has another term.
void LogView::reconcile(consensus::Position previous, std::uint64_t lost_records) {
    resolve_earlier_view(previous);
    if (last_known() == previous) return;
    if (last().index > previous.index) cut(previous.index.next());
    const auto missing = previous.index.value() - last().index.value();
    if (missing > 0) add_lost_up_to(previous);
    if (slots_.empty()) {
        base_ = previous;
        return;
    }
    if (missing == 0 && (last().term == previous.term || previous.term == Term{})) return;

    // Each lost record may have replaced one entry.
    auto count = std::min<std::uint64_t>(std::max<std::uint64_t>({lost_records, missing, 1}), slots_.size());
    for (auto slot = slots_.rbegin(); count > 0; ++slot, --count) {
        slot->readable = false;
        slot->term_guessed = true;
    }
    learn_last_term(previous.term);
    highest_lost_ = last().index;
}

void LogView::add_lost_up_to(consensus::Position position) {
    auto missing = position.index.value() - last().index.value();
    if (missing > max_lost) {  // a later snapshot may cover the older ones
        missing = max_lost;
        restart_after({last().term, LogIndex{position.index.value() - missing}});
    }
    for (std::uint64_t i = 0; i < missing; ++i) {
        LogSlot slot;
        slot.position = {last().term, last().index.next()};
        slot.readable = false;
        slot.term_guessed = true;
        slots_.push_back(slot);
    }
    learn_last_term(position.term);
    highest_lost_ = position.index;
}

void LogView::learn_last_term(Term term) {
    if (term == Term{}) return;
    slots_.back().position.term = term;
    slots_.back().term_guessed = false;
}

// Terms never decrease along a log, so the nearest known terms bound a lost one. Guessed terms are no bound: a
// guess may be the term of an entry that was replaced.
bool LogView::term_fits(Term term, std::size_t at) const {
    const auto place = slots_.begin() + static_cast<std::ptrdiff_t>(at);
    if (!place->term_guessed) return place->position.term == term;
    const auto is_known = [](const LogSlot& slot) { return !slot.term_guessed; };
    const auto before = std::find_if(std::make_reverse_iterator(place), slots_.rend(), is_known);
    const auto after = std::find_if(place, slots_.end(), is_known);
    const auto lowest = before == slots_.rend() ? base_.term : before->position.term;
    const auto highest = after == slots_.end() ? last().term : after->position.term;
    return lowest <= term && term <= highest;
}

void LogView::apply_entry(const LocatedRecord& record) {
    const auto& header = record.header;
    LogSlot slot;
    slot.position = header.position;
    slot.type = header.type;
    slot.readable = record.body_good;
    slot.data_at = header.data_at;
    slot.body_bytes = header.body_bytes;
    slot.data_bytes = header.data_bytes;
    slot.segment = header.segment;
    slot.offset = record.offset;

    const auto index = header.position.index;
    if (index > base_.index && index <= last().index) {
        const auto at = offset_of(index);
        if (term_fits(header.position.term, at)) {  // refetched: later entries stay valid
            slots_[at] = slot;
            return;
        }
        cut(index);
    } else if (index != last().index.next()) {
        // Either a snapshot covers the whole view, or recovery started in the middle of the log and a later
        // snapshot covers the gap. The next record shows whether the current view is obsolete.
        if (index <= base_.index) earlier_view_ = EarlierView{std::move(slots_), base_};
        const auto covered = snapshot_ && snapshot_->mark.last.index.next() == index;
        restart_after(covered ? snapshot_->mark.last
                              : consensus::Position{header.previous.term, index_before(index)});
    }
    slots_.push_back(slot);
}

bool LogView::apply_snapshot(const LocatedRecord& record) {
    if (!record.snapshot) return false;  // unreadable: the previous snapshot applies if the log reaches it
    const auto& mark = record.snapshot->mark;
    snapshot_ = SnapshotSlot{mark, record.offset, record.header};
    if (record.snapshot->discard_log || last().index < mark.last.index) {
        restart_after(mark.last);
        return true;
    }
    drop_below(mark.first_kept);
    return false;
}

// A truncation reaches into the snapshot only when the whole log is replaced.
bool LogView::apply_truncation(LogIndex from) {
    cut(from);
    if (!snapshot_ || from > snapshot_->mark.last.index) return false;
    snapshot_.reset();
    return true;
}

void LogView::cut(LogIndex from) {
    if (from <= base_.index) {
        restart_after({base_.term, index_before(from)});
        return;
    }
    while (!slots_.empty() && slots_.back().position.index >= from) slots_.pop_back();
}

void LogView::drop_below(LogIndex index) {
    while (!slots_.empty() && slots_.front().position.index < index) {
        base_ = slots_.front().position;
        if (slots_.front().term_guessed) base_.term = Term{};  // the guess may be the term of a replaced entry
        slots_.pop_front();
    }
}

void LogView::restart_after(consensus::Position position) {
    slots_.clear();
    base_ = position;
}

}  // namespace conductor::storage
