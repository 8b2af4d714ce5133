#include "core/conductor/member/saved_state.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/report/pause_mark.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::member {

namespace {

constexpr std::string_view since_key{"since_unix_ms "};
constexpr std::string_view until_key{"until_unix_ms "};
constexpr std::string_view by_key{"by "};
constexpr std::string_view reason_key{"reason "};
constexpr std::string_view highest_key{"highest_block "};
/// Begins each line of the pause beneath a hold.
constexpr std::string_view own_pause_key{"own_pause "};
/// A drain of 0.14 has neither of these lines.
constexpr std::string_view host_drain{"host_drain"}, member_drain{"member_drain"};
/// Each is a line of its own if it is true.
constexpr std::pair<std::string_view, bool OrderRecord::*> record_flags[]{
    {"drained", &OrderRecord::drained},
    {"after_override", &OrderRecord::after_override},
    {"sequenced", &OrderRecord::sequenced},
    {"needs_probe", &OrderRecord::needs_probe},
    {"called_back", &OrderRecord::called_back}};
constexpr std::pair<std::string_view, control::PauseLasts> lasting_pauses[]{
    {"until_first_block", control::PauseLasts::until_first_block},
    {"until_resume", control::PauseLasts::until_resume}};

std::string line(std::string_view key, OrderRecord::Wall when) {
    return std::string{key} + std::to_string(when.time_since_epoch().count()) + "\n";
}

std::optional<OrderRecord::Wall> wall_of(std::string_view digits) {
    const auto value = text::to_integer<std::int64_t>(digits);
    if (!value || *value < 0) return std::nullopt;
    return OrderRecord::Wall{std::chrono::milliseconds{*value}};
}

/// Reads `NUMBER HASH`. The number counts even if the hash is damaged.
std::optional<control::Head> block_of(std::string_view words) {
    const auto blank = std::min(words.find(' '), words.size());
    const auto number = text::to_integer<std::uint64_t>(words.substr(0, blank));
    if (!number) return std::nullopt;
    control::Head block{BlockNumber{*number}, {}};
    const auto hash = from_hex(text::trim(words.substr(blank)));
    if (hash && hash->size() == block.hash.bytes.size()) std::ranges::copy(*hash, block.hash.bytes.begin());
    return block;
}

OrderRecord parse_lines(const std::vector<std::string_view>& lines) {
    OrderRecord record;
    for (const auto entry : lines) {
        if (entry.starts_with(since_key)) record.since = wall_of(entry.substr(since_key.size()));
        if (entry.starts_with(until_key)) record.until = wall_of(entry.substr(until_key.size()));
        if (entry.starts_with(by_key)) record.by = entry.substr(by_key.size());
        if (entry.starts_with(reason_key)) record.reason = entry.substr(reason_key.size());
        if (entry.starts_with(highest_key)) record.highest = block_of(entry.substr(highest_key.size()));
        for (const auto& [word, flag] : record_flags)
            if (entry == word) record.*flag = true;
        for (const auto& [word, lasts] : lasting_pauses)
            if (entry == word) record.lasts = lasts;
    }
    return record;
}

}  // namespace

std::string shown_reason(const OrderRecord& pause) {
    return pause.own_pause ? report::pause_mark_of(pause.reason).with : pause.reason;
}

std::string to_text(const OrderRecord& record) {
    std::string out;
    if (record.since) out += line(since_key, *record.since);
    if (record.until) out += line(until_key, *record.until);
    if (!record.by.empty()) out.append(by_key).append(record.by).append("\n");
    if (const auto reason = shown_reason(record); !reason.empty())
        out.append(reason_key).append(reason).append("\n");
    if (const auto& block = record.highest)
        out += text::concat(highest_key, std::to_string(block->number.value()), " ", to_hex(block->hash), "\n");
    for (const auto& [word, flag] : record_flags)
        if (record.*flag) out.append(word).append("\n");
    for (const auto& [word, lasts] : lasting_pauses)
        if (record.lasts == lasts) out.append(word).append("\n");
    if (record.drained) out.append(record.held ? host_drain : member_drain).append("\n");
    if (const auto& own = record.own_pause) {
        const auto lines = to_text({own->since, std::nullopt, own->by, own->reason, own->drained});
        for (const auto entry : text::split(lines, '\n')) out.append(own_pause_key).append(entry).append("\n");
    }
    return out;
}

OrderRecord parse_record(std::string_view text) {
    std::vector<std::string_view> lines, of_own_pause;
    for (const auto entry : text::split(text, '\n')) {
        const bool is_own = entry.starts_with(own_pause_key);
        (is_own ? of_own_pause : lines).push_back(entry.substr(is_own ? own_pause_key.size() : 0));
    }
    auto record = parse_lines(lines);
    record.held = record.drained && !std::ranges::contains(lines, member_drain);
    if (!record.held) return record;
    const auto mark = report::pause_mark_of(record.reason);
    if (!mark.present) return record;
    record.reason = mark.without;
    const auto own = parse_lines(of_own_pause);
    const bool is_told = std::ranges::contains(lines, host_drain);
    record.own_pause = {own.since, own.by, is_told ? own.reason : report::lost_pause_reason, own.drained};
    return record;
}

control::SavedOrders read_orders(SavedState& saved) {
    const auto record = [&](const char* name) -> std::optional<OrderRecord> {
        const auto text = saved.read(name);
        return text ? std::optional{parse_record(*text)} : std::nullopt;
    };
    return {record(saved_name::overridden), record(saved_name::paused), record(saved_name::override_ended)};
}

}  // namespace conductor::member
