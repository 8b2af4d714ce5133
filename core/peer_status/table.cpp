#include "core/peer_status/table.hpp"

#include <algorithm>

namespace conductor::peer_status {

namespace {

// Two poll intervals, so that one lost poll changes nothing.
constexpr int periods_an_answer_counts = 2;

std::string milliseconds(Duration duration) {
    return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count()) + "ms";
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

bool View::first_poll_ended() const {
    return std::ranges::all_of(
        rows, [](const PeerEntry& row) { return row.asked || row.member.reach == Reach::none; });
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
        row.status = {};
        row.expires.reset();
    }
}

bool fit(const PeerEntry& row) {
    return row.known && (row.status.health == Health::healthy || row.status.health == Health::degraded ||
                         row.status.health == Health::stalled);
}

bool candidate(const PeerEntry& row) {
    return row.member.voter && fit(row) && row.status.paused == Tristate::no &&
           row.status.overridden != Tristate::yes && row.status.ready != Tristate::no;
}

bool eligible(const PeerEntry& row) {
    return candidate(row) && row.status.ready == Tristate::yes;
}

bool healthy_candidate(const PeerEntry& row) {
    return candidate(row) && row.status.health == Health::healthy;
}

void Table::set_members(const std::vector<Member>& members) {
    std::vector<Member> others;
    std::map<ServerId, Record> records;
    for (const auto& member : members) {
        if (member.id == settings_.self) continue;
        others.push_back(member);
        const auto before = std::ranges::find(members_, member.id, &Member::id);
        const bool same_way = before != members_.end() && before->reach == member.reach;
        if (same_way) records[member.id] = std::move(records_[member.id]);
    }
    members_ = std::move(others);
    records_ = std::move(records);
}

std::vector<Note> Table::answered(Instant now, const ServerId& id, Status status) {
    std::vector<Note> notes;
    const auto member = std::ranges::find(members_, id, &Member::id);
    if (member == members_.end()) return notes;  // removed while the poll was under way
    auto& record = records_[id];
    record.asked = true;

    if (!status.id.empty() && status.id != id) {
        // Another server responds at this address. The earlier responses may have come from it too.
        if (record.noted_id != status.id)
            notes.push_back({NoteKind::another_id, id, "answers as " + status.id.text()});
        record.noted_id = status.id;
        record.heard.reset();
        record.status = {};
        note_silence(notes, *member, record, "another server answers");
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
    record.status = std::move(status);
    return notes;
}

std::vector<Note> Table::silent(Instant now, const ServerId& id, const std::string& why) {
    std::vector<Note> notes;
    const auto member = std::ranges::find(members_, id, &Member::id);
    if (member == members_.end()) return notes;
    auto& record = records_[id];
    record.asked = true;
    if (!known(now, record))
        note_silence(notes, *member, record,
                     (record.heard ? "no answer" : "never answered") + (why.empty() ? "" : ": " + why));
    return notes;
}

View Table::view(Instant now) const {
    View view;
    view.rows.reserve(members_.size());
    for (const auto& member : members_) {
        PeerEntry row{.member = member, .known = false, .asked = false, .age = std::nullopt, .status = {}};
        const auto found = records_.find(member.id);
        if (found != records_.end()) {
            const auto& record = found->second;
            row.asked = record.asked;
            row.known = known(now, record);
            if (record.heard) row.age = now - *record.heard;
            if (row.known && record.heard) {
                row.status = record.status;
                row.expires = *record.heard + periods_an_answer_counts * settings_.poll_interval;
            }
        }
        view.rows.push_back(std::move(row));
    }
    return view;
}

bool Table::known(Instant now, const Record& record) const {
    return record.heard && now - *record.heard <= periods_an_answer_counts * settings_.poll_interval;
}

void Table::note_silence(std::vector<Note>& notes, const Member& member, Record& record,
                         std::string why) const {
    if (record.missed || !member.voter) return;
    record.missed = true;
    notes.push_back({NoteKind::silent, member.id, std::move(why)});
}

}  // namespace conductor::peer_status
