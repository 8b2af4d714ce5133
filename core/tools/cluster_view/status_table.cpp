#include "core/tools/cluster_view/status_table.hpp"

#include <algorithm>

#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

constexpr std::int64_t lost_contact_ms = 1000;

Tone when(bool condition, Tone tone) {
    return condition ? tone : Tone::plain;
}

std::string number_text(const std::optional<std::uint64_t>& number) {
    return number ? std::to_string(*number) : "";
}

std::string flag_text(const std::optional<bool>& flag) {
    if (!flag) return "";
    return *flag ? "yes" : "no";
}

std::string age_text(std::int64_t ms) {
    if (ms < 0 || ms >= 10'000) return span_text(ms);
    return std::to_string(ms / 1000) + "." + std::to_string(ms / 100 % 10) + " s";
}

Tone health_tone(Health health) {
    if (health == Health::healthy) return Tone::good;
    return health == Health::unhealthy ? Tone::bad : Tone::warning;
}

/// The cells from HEALTH to LAG. The problems below the table give the reasons.
std::vector<Cell> node_cells(const Cluster& cluster, const Member& member) {
    if (!member.report) return std::vector<Cell>(5);
    const auto& report = *member.report;
    const Cell paused{flag_text(report.paused), when(report.paused, Tone::warning)};
    if (report.witness) return {{"witness"}, paused, {}, {}, {}};
    const auto lag = cluster.lag(member);
    return {
        {report.health.text(), health_tone(report.health.value())},
        paused,
        {flag_text(report.sequencing), when(report.sequencing == true, report.leader ? Tone::good : Tone::bad)},
        {report.head ? std::to_string(report.head->number) : ""},
        cluster.forked(member) ? Cell{"forked", Tone::bad}
                               : Cell{number_text(lag), when(lag > cluster.tolerated_lag(), Tone::warning)}};
}

}  // namespace

std::string production_text(const Cluster& cluster, ChainState state) {
    std::string text =
        "No responding member reports that it produces blocks, but the chain may still be running.";
    if (state == ChainState::running) text = "Blocks are being produced.";
    if (state == ChainState::unpublished) text = "The leader's blocks reach no other member's node.";
    if (state == ChainState::stopped) text = "No blocks are being produced.";
    const auto age = newest_block_age_ms(cluster);
    if (state == ChainState::unknown && !age && cluster.leader() != nullptr)
        text = "No member has seen a block since its start, so it is unknown whether blocks are produced.";
    const auto* newest = state == ChainState::unknown ? " The newest known block came " : " The newest came ";
    return age ? text + newest + age_text(*age) + " ago." : text;
}

std::vector<std::string> status_headings() {
    return {"ID",  "ROLE",     "HEALTH",  "PAUSED", "SEQUENCING", "HEAD",
            "LAG", "RAFT-LAG", "CONTACT", "TERM",   "VERSION",    "ADDRESS"};
}

std::vector<Cell> status_row(const Cluster& cluster, const Member& member) {
    const Report none;
    const auto& report = member.report ? *member.report : none;
    const auto tone = member.report ? when(report.leader, Tone::strong) : Tone::bad;
    std::vector<Cell> row{{member.id, tone}, {std::string{role_of(member)}, tone}};
    if (report.overridden) row.back() = {row.back().text + "+override", Tone::warning};
    for (auto& cell : node_cells(cluster, member)) row.push_back(std::move(cell));
    const auto contact = cluster.raft_contact(member);
    row.push_back({number_text(contact.lag), when(contact.lag > cluster.tolerated_lag(), Tone::warning)});
    row.push_back(
        {contact.age_ms ? age_text(*contact.age_ms) : "", when(contact.age_ms >= lost_contact_ms, Tone::bad)});
    row.insert(row.end(), {{number_text(report.term)}, {report.version}, {member.address}});
    for (auto& cell : row) cell = cell.text.empty() ? Cell{"-"} : Cell{printable(cell.text), cell.tone};
    return row;
}

}  // namespace conductor::cluster_view
