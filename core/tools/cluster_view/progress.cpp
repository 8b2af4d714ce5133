#include "core/tools/cluster_view/progress.hpp"

#include <algorithm>
#include <chrono>

#include "core/lib/base/go_duration.hpp"

namespace conductor::cluster_view {

namespace {

constexpr std::int64_t packaged_interval_ms = 12'000;
// A member is also stalled while it catches up, while its safe head is old, and while its clock is ahead.
constexpr std::int64_t stalled_quiet_ms = 2000;
// A rollup's blocks are not slower than those of Ethereum.
constexpr std::int64_t slowest_block_ms = 12'000;
// A larger block time could overflow in the sums below.
constexpr std::int64_t longest_ms = 3'600'000;
// For this long a member reports `receives_blocks`, and a leader does not start.
constexpr std::int64_t receiving_ms = 5000;

std::int64_t unsafe_interval_ms(const Report& report) {
    const auto setting = report.settings.find("healthcheck.unsafe-interval");
    if (setting == report.settings.end()) return packaged_interval_ms;
    const auto interval = parse_go_duration(setting->second);
    return interval ? std::chrono::floor<std::chrono::milliseconds>(*interval).count() : packaged_interval_ms;
}

// Three blocks are missing, and a failover would have ended.
std::int64_t missed_blocks_ms(const Report& report) {
    constexpr std::int64_t shortest = 3000;
    const auto block_ms = std::clamp<std::int64_t>(report.block_time_ms.value_or(longest_ms), 0, longest_ms);
    return std::max(4 * block_ms, shortest);
}

// The next block is overdue this long after the last one. No health verdict and no option shortens this time.
std::int64_t overdue_ms(const Cluster& cluster) {
    constexpr std::int64_t least_delay = 1000, most_delay = 2000;
    const auto block_ms = cluster.block_time_ms();
    if (!block_ms) return slowest_block_ms + least_delay;
    return std::clamp<std::int64_t>(*block_ms, 0, longest_ms) + std::clamp(*block_ms, least_delay, most_delay);
}

std::optional<std::int64_t> younger(std::optional<std::int64_t> one, std::optional<std::int64_t> other) {
    if (one && other) return std::min(*one, *other);
    return one ? one : other;
}

}  // namespace

bool builds_unstored(const Report& report) {
    return report.overridden ||
           ((report.own_override.ended || report.publishes_unstored) && !report.fork.left && !report.stranded);
}

std::optional<std::int64_t> newest_block_age_ms(const Cluster& cluster) {
    std::optional<std::int64_t> age;
    for (const auto& member : cluster.members) {
        if (!member.listed || !member.report) continue;
        age = younger(age, member.report->stored_head_age_ms);
        if ((member.report->sequencing == true || above_the_log(*member.report)) &&
            builds_unstored(*member.report))
            age = younger(age, member.report->head_age_ms);
    }
    return age;
}

bool blocks_are_on_time(const Cluster& cluster) {
    const auto age = newest_block_age_ms(cluster);
    return age && *age < overdue_ms(cluster);
}

bool stands_still(const Cluster& cluster, const Report& report) {
    auto quiet = younger(report.stored_head_age_ms, report.watched_ms);
    if (!report.leader || builds_unstored(report)) quiet = younger(quiet, report.head_age_ms);
    if (quiet && *quiet < overdue_ms(cluster)) return false;
    if (report.health == Health::stalled) return quiet.value_or(stalled_quiet_ms) >= stalled_quiet_ms;
    return quiet >= std::min(unsafe_interval_ms(report), missed_blocks_ms(report));
}

bool stores_blocks(const Cluster& cluster, const Report& report) {
    const auto lately = std::min(unsafe_interval_ms(report), missed_blocks_ms(report)) / 2;
    return report.stored_head_age_ms && *report.stored_head_age_ms < std::max(lately, overdue_ms(cluster));
}

bool above_the_log(const Report& report) {
    return report.head && report.fork.branch != Branch::forked &&
           (!report.stored_head || report.head->number > report.stored_head->number);
}

bool gets_unstored_blocks(const Cluster& cluster, const Member& member) {
    if (!member.report || cluster.forked(member)) return false;
    const auto& report = *member.report;
    if (report.sequencing == true || !report.head || !report.head_age_ms) return false;
    const auto lately = std::min(unsafe_interval_ms(report), longest_block_gap_ms(slowest_block_ms));
    if (*report.head_age_ms >= std::max(lately, overdue_ms(cluster))) return false;
    // A leader that dies takes the news of its last commit with it, so one block alone proves nothing.
    if (report.log_end && report.head->number <= report.log_end->block.number) return false;
    return !report.stored_head || report.head->number > report.stored_head->number + 1;
}

std::int64_t longest_block_gap_ms(std::int64_t block_time_ms) {
    constexpr std::int64_t late_block_ms = 3000;
    return std::max(std::min(block_time_ms, slowest_block_ms) + late_block_ms, receiving_ms);
}

bool follows_growing_branch(const Cluster& cluster, const Member& member) {
    if (!cluster.forked(member)) return false;
    const auto& report = *member.report;
    if (report.sequencing == true || report.fork.abandoned || !report.wrong_chain.empty()) return false;
    // On a slow chain `receives_blocks` ends before the next block is due.
    return report.receives_blocks ||
           (!report.fork.left && report.head_age_ms >= receiving_ms &&
            report.head_age_ms < longest_block_gap_ms(report.block_time_ms.value_or(slowest_block_ms)));
}

bool began_to_watch(const Report& report) {
    return !report.head_age_ms && report.watched_ms &&
           *report.watched_ms < longest_block_gap_ms(report.block_time_ms.value_or(slowest_block_ms));
}

std::string span_text(std::int64_t ms) {
    const auto seconds = std::max<std::int64_t>(ms, 0) / 1000;
    if (seconds < 120) return std::to_string(seconds) + " s";
    if (seconds < 7200) return std::to_string(seconds / 60) + " min";
    return seconds < 172'800 ? std::to_string(seconds / 3600) + " h"
                             : std::to_string(seconds / 86'400) + " days";
}

}  // namespace conductor::cluster_view
