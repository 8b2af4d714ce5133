#include "core/conductor/peer_status/table.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/lib/base/hex.hpp"

namespace conductor::peer_status {

namespace {

// A restart, and the time in which the standby then finds out anew that its node lacks gossip.
constexpr Duration lack_of_gossip_counts_for = std::chrono::seconds{30};
// Two poll intervals, so that one lost poll changes nothing.
constexpr int periods_an_answer_counts = 2;

std::string milliseconds(Duration duration) {
    return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count()) + "ms";
}

// The blocks of an override may exist on one node only. If that node or its conductor falls silent, they are
// still published, and a leader that forgot them would build their numbers again.
void keep_unstored_head(const std::optional<Head>& head, bool forked, Status& into) {
    if (!head || into.head || into.unstored == Tristate::no) return;
    into.unstored = Tristate::yes;
    into.head = head;
    into.forked = forked ? Tristate::yes : Tristate::unknown;
}

auto recency(const SeenOverride& entry) {
    return std::tuple{entry.since_ms, entry.changes, entry.unstored_head.value_or(Head{}).number};
}

}  // namespace

std::string_view to_text(Health health) noexcept {
    constexpr std::string_view names[] = {"", "healthy", "degraded", "stalled", "unhealthy"};
    return names[static_cast<std::size_t>(health)];
}

Health health_of(std::string_view text) noexcept {
    for (const auto health : {Health::healthy, Health::degraded, Health::stalled, Health::unhealthy})
        if (text == to_text(health)) return health;
    return Health::unknown;
}

std::string_view to_text(Continuation continuation) noexcept {
    constexpr std::string_view names[] = {"cannot", "behind", "", "ready"};
    return names[static_cast<std::size_t>(continuation)];
}

Continuation continuation_of(std::string_view text) noexcept {
    for (const auto known : {Continuation::cannot, Continuation::behind, Continuation::ready})
        if (text == to_text(known)) return known;
    return Continuation::unknown;
}

bool View::first_poll_ended() const {
    return std::ranges::all_of(rows, &PeerEntry::asked);
}

bool View::all_voters_known() const {
    return std::ranges::all_of(rows, [](const PeerEntry& row) { return row.known || !row.member.voter; });
}

const PeerEntry* View::find(const ServerId& id) const {
    const auto found = std::ranges::find_if(rows, [&](const PeerEntry& row) { return row.member.id == id; });
    return found == rows.end() ? nullptr : &*found;
}

void View::expire(Instant now) {
    for (auto& row : rows) {
        if (!row.expires || now < *row.expires) continue;
        row.known = false;
        const auto last = std::exchange(row.status, {});
        if (last.overridden == Tristate::yes) row.status.overridden = last.overridden;
        if (last.unstored == Tristate::yes)
            keep_unstored_head(last.head, last.forked == Tristate::yes, row.status);
        row.expires.reset();
    }
}

bool fit(const PeerEntry& row) {
    return row.known && (row.status.health == Health::healthy || row.status.health == Health::degraded ||
                         row.status.health == Health::stalled);
}

void degrade_without_builder(Status& status) {
    if (status.builder == Tristate::no && status.health == Health::healthy) status.health = Health::degraded;
}

void Table::set_members(const std::vector<Member>& members) {
    std::vector<Record> records;
    for (const auto& member : members) {
        if (member.id == settings_.self) continue;
        const auto* before = find(member.id);
        const bool stays =
            before != nullptr && (before->member.reach == member.reach || before->member.reach == Reach::none);
        records.push_back(stays ? *before : Record{});
        records.back().member = member;
    }
    for (const auto& before : std::exchange(records_, std::move(records)))
        if (find(before.member.id) == nullptr) set_held(before.member.id, false);
}

Table::Record* Table::find(const ServerId& id) {
    const auto found =
        std::ranges::find_if(records_, [&](const Record& record) { return record.member.id == id; });
    return found == records_.end() ? nullptr : &*found;
}

std::vector<Note> Table::answered(Instant now, const ServerId& id, Status status) {
    std::vector<Note> notes;
    auto* const found = find(id);
    if (found == nullptr) return notes;  // removed while the poll was under way
    auto& record = *found;
    record.asked = true;

    const bool foreign = !cluster_id_.empty() && !status.cluster_id.empty() && status.cluster_id != cluster_id_;
    if (foreign || (!status.id.empty() && status.id != id)) {
        // Another server responds at this address. The earlier responses may have come from it too.
        if (record.noted_id != status.id)
            notes.push_back(
                {NoteKind::another_id, id,
                 "answers as " + status.id.text() + (foreign ? " of cluster " + status.cluster_id : "")});
        record.noted_id = status.id;
        record.heard.reset();
        record.status = {};
        record.claim = {};
        note_silence(notes, record, "another server answers");
        return notes;
    }

    if (record.missed) notes.push_back({NoteKind::back, id, {}});
    record.missed = false;
    record.noted_id = {};
    if (status.lease_timeout && *status.lease_timeout != settings_.lease_timeout &&
        status.lease_timeout != record.noted_lease)
        notes.push_back(
            {NoteKind::lease_differs, id,
             milliseconds(*status.lease_timeout) + ", ours " + milliseconds(settings_.lease_timeout)});
    record.noted_lease = status.lease_timeout;
    record.heard = now;
    // A member that has just restarted names no chain until its node has answered.
    if (status.chain.known()) record.claim = {status.chain, status.chain_proven};
    if (const auto lack = status.gossip_missing;
        lack && (lack >= record.lacked_gossip || now >= record.lack_counts_until)) {
        record.lacked_gossip = *lack;
        record.lack_counts_until = now + lack_of_gossip_counts_for;
    }
    record.status = std::move(status);
    note_overrides(now, record);
    return notes;
}

std::vector<Note> Table::silent(Instant now, const ServerId& id, const std::string& why) {
    std::vector<Note> notes;
    auto* const found = find(id);
    if (found == nullptr) return notes;
    auto& record = *found;
    record.asked = true;
    if (!known(now, record))
        note_silence(notes, record,
                     (record.heard ? "no answer" : "never answered") + (why.empty() ? "" : ": " + why));
    return notes;
}

View Table::view(Instant now) const {
    View view;
    const bool builders = settings_.builder || std::ranges::any_of(records_, [](const Record& record) {
                              return record.status.builder == Tristate::yes;
                          });
    for (const auto& record : records_) {
        auto& row = view.rows.emplace_back();
        row.member = record.member;
        row.member.voter = record.member.voter && !record.status.witness;
        row.asked = record.asked;
        if (!record.heard) continue;
        row.age = now - *record.heard;
        row.witness = record.status.witness;
        row.was_drained = record.status.drained;
        row.claim = record.claim;
        if (now < record.lack_counts_until) row.lacked_gossip = record.lacked_gossip;
        row.blind_to_reorganisations = !record.status.follows_reorganisations;
        row.has_certificate_gate = record.status.certificates_passed.has_value();
        row.known = known(now, record);
        if (!row.known) continue;
        row.status = record.status;
        row.asked_at = record.heard;
        if (builders) degrade_without_builder(row.status);
        row.expires = *record.heard + periods_an_answer_counts * settings_.poll_interval;
    }
    // Silence is no denial: the node of that member may go on publishing without its conductor.
    for (auto& row : view.rows) {
        if (held(row.member.id)) row.status.overridden = Tristate::yes;
        const auto seen = std::ranges::find(seen_, row.member.id, &SeenOverride::id);
        if (seen != seen_.end()) keep_unstored_head(seen->unstored_head, seen->forked, row.status);
    }
    return view;
}

bool Table::held(const ServerId& id) const {
    const auto found = std::ranges::find(seen_, id, &SeenOverride::id);
    return found != seen_.end() && found->held();
}

void Table::set_held(const ServerId& id, bool on, std::uint64_t since_ms) {
    if (on) adopt({id, since_ms, 1});
    const auto found = std::ranges::find(seen_, id, &SeenOverride::id);
    if (found != seen_.end() && found->held() != on) ++found->changes;
}

void Table::adopt(const SeenOverride& told) {
    const auto own = std::ranges::find(seen_, told.id, &SeenOverride::id);
    if (own == seen_.end()) return seen_.push_back(told);
    if (recency(told) > recency(*own)) *own = told;
}

void Table::note_unstored(const ServerId& id, const Status& status) {
    if (status.unstored == Tristate::no) forget_unstored(id);
    if (status.unstored != Tristate::yes || !status.head) return;
    adopt({id});
    auto& entry = *std::ranges::find(seen_, id, &SeenOverride::id);
    if (entry.unstored_head && entry.unstored_head->number > status.head->number) return;
    entry.unstored_head = status.head;
    entry.forked = status.forked == Tristate::yes;
}

// The count must grow, or another member would bring the head back. A step of two leaves the hold as it is.
void Table::forget_unstored(const ServerId& id) {
    const auto found = std::ranges::find(seen_, id, &SeenOverride::id);
    if (found != seen_.end() && found->unstored_head) *found = {id, found->since_ms, found->changes + 2};
}

// Members pass on what they know, so that the next leader knows of an override, of its end and of a waiver.
void Table::note_overrides(Instant now, const Record& from) {
    const auto& status = from.status;
    for (const auto& told : status.seen_overrides) {
        auto* subject = find(told.id);
        if (subject == nullptr) continue;
        const bool held_before = held(told.id);
        adopt(told);
        if (held_before != held(told.id)) subject->change_told = now;
    }
    // The response to an earlier poll may have been written before that override began or ended.
    if (now < from.change_told) return;
    // A member that has lost its data directory knows of no override, while its node may still publish.
    const bool may_have_forgotten =
        status.overridden == Tristate::no && status.ready == Tristate::no &&
        (status.active == Tristate::yes || (status.active == Tristate::unknown && status.cluster_id.empty()));
    if (status.overridden != Tristate::unknown && !may_have_forgotten)
        set_held(from.member.id, status.overridden == Tristate::yes, status.override_since_ms);
    if (!may_have_forgotten) note_unstored(from.member.id, status);
}

void Table::restore(const std::vector<SeenOverride>& saved) {
    for (const auto& entry : saved) adopt(entry);
}

std::vector<ServerId> Table::held_overrides() const {
    std::vector<ServerId> ids;
    for (const auto& record : records_)
        if (held(record.member.id)) ids.push_back(record.member.id);
    return ids;
}

void Table::waive_overrides(Instant now) {
    for (const auto& record : records_) {
        if (known(now, record) && record.status.overridden == Tristate::yes) continue;
        set_held(record.member.id, false);
        forget_unstored(record.member.id);
    }
}

bool Table::known(Instant now, const Record& record) const {
    return record.heard && now - *record.heard <= periods_an_answer_counts * settings_.poll_interval;
}

void Table::note_silence(std::vector<Note>& notes, Record& record, std::string why) {
    if (record.missed || !record.member.voter) return;
    record.missed = true;
    notes.push_back({NoteKind::silent, record.member.id, std::move(why)});
}

}  // namespace conductor::peer_status
