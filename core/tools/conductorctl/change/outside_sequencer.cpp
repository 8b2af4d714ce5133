// The check that no sequencer outside the cluster runs (docs/adoption.md#what-conductorctl-checks). No report
// shows such a sequencer: it has no conductor, or a silent one. Only its blocks do, at the members' nodes.
// A wrong pass forks the chain, and a wrong refusal or a needless wait keeps it stopped.
#include <algorithm>
#include <set>
#include <utility>

#include "core/lib/base/json_view.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

/// The last blocks of a sequencer that has stopped may still be in gossip, or wait for their import.
constexpr std::chrono::seconds last_blocks_time{5};
constexpr std::chrono::milliseconds watch_period{200};
/// Well above the L1 confirmations that a synced node waits for.
constexpr std::uint64_t synced_l1_distance = 32;
/// A block of this age is not fresh from gossip. It decides only the words of a refusal.
constexpr std::uint64_t old_block_s = 60;

/// The result as JSON, or an empty text. A node that is known to be silent would only cost a timeout.
std::string read_node(Change& change, const Member& member, const std::string& method,
                      const std::string& argument = {}) {
    if (node_is_silent(member)) return {};
    try {
        const auto response = change.session.call_node(member.id, method, argument);
        return response ? *response : "";
    } catch (const CommandError&) {
        return {};  // the tool has no address for this node
    }
}

/// 0 if the node cannot tell. A conductor knows the block time only once it has stored blocks.
std::int64_t read_block_time_ms(Change& change, const Member& member) {
    if (member.report->block_time_ms) return *member.report->block_time_ms;
    std::optional<std::uint64_t> seconds, later;
    if (member.conductord) {
        const auto head = member.report->head->number;
        // The shorter of two intervals, because some nodes skip the slots of a standstill.
        for (std::uint64_t depth = 0; depth <= std::min<std::uint64_t>(head, 2); ++depth) {
            const auto block = read_node(change, member, "block_at", std::to_string(head - depth));
            const auto time = json::View::parse(block)["timestamp"].u64();
            if (!time) break;
            if (later) seconds = std::min(seconds.value_or(UINT64_MAX), *later - *time);
            later = time;
        }
    } else {
        const auto config = read_node(change, member, "optimism_rollupConfig");
        seconds = json::View::parse(config)["block_time"].u64();
    }
    return static_cast<std::int64_t>(std::min<std::uint64_t>(seconds.value_or(0), INT32_MAX)) * 1000;
}

/// What a node tells about the source of its head. If it tells nothing, the head counts as a sequencer's.
struct HeadSource {
    bool derived{false};  ///< from L1
    bool syncing{false};  ///< the chain may be far ahead, so the node could not show a sequencer's blocks
    bool old{false};
};

HeadSource read_head_source(Change& change, const Member& member) {
    const auto response = read_node(change, member, "optimism_syncStatus");
    const auto status = json::View::parse(response);
    const auto number = [&](const char* key) { return status[key]["number"].u64().value_or(0); };
    const auto head = member.report->head->number;
    // An engine shows block 0 until its first sync has ended.
    if (head == 0) return {.syncing = number("unsafe_l2") > 0};
    const auto safe = std::max({number("safe_l2"), number("local_safe_l2"), number("pending_safe_l2")});
    // The report may be seconds old, so the status decides. The engine has a derived block a moment before it.
    const bool derived = safe > 0 && number("unsafe_l2") <= safe && head <= safe + 1;
    // In a halt a node derives from the newest blocks of L1, and in a sync from old ones.
    const bool behind_l1 =
        number("current_l1") > 0 && number("current_l1") + synced_l1_distance < number("head_l1");
    const auto made_s = status["unsafe_l2"]["timestamp"].u64();
    return {derived, derived && behind_l1,
            made_s && *made_s + old_block_s < static_cast<std::uint64_t>(change.session.unix_ms() / 1000)};
}

bool shows_chain(const Member& member) {
    return member.report && member.report->head && member.report->wrong_chain.empty();
}

bool head_is_stored(const Cluster& cluster, const Member& member) {
    return !cluster.forked(member) && std::ranges::any_of(cluster.members, [&](const Member& other) {
        return other.report && other.report->stored_head &&
               other.report->stored_head->number >= member.report->head->number;
    });
}

// Without a leader, or while it waits for another member, the block after a stored one may come from elsewhere.
bool log_is_current(const Cluster& cluster) {
    bool has_leader = false;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        const auto& report = *member.report;
        if (!report.peers.overridden.empty() || (report.leader && report.start.blocker)) return false;
        has_leader = has_leader || !report.leader_id.empty();
    }
    return has_leader;
}

// A node that only fetches what the others have must not keep the chain stopped. But if most nodes trail an
// unstored head, the node that has it may just have lost its gossip.
bool trails_the_others(const Cluster& cluster, const Member& member) {
    if (cluster.forked(member)) return false;
    const auto ahead = std::ranges::count_if(cluster.members, [&](const Member& other) {
        return shows_chain(other) && other.report->sequencing != true && !cluster.forked(other) &&
               other.report->head->number > member.report->head->number;
    });
    return head_is_stored(cluster, member) ? ahead > 0
                                           : 2 * ahead >= std::ranges::count_if(cluster.members, shows_chain);
}

/// Whether the node of `producer` has the head of `member`.
bool has_head_of(Change& change, const Member& producer, const Member& member) {
    const auto& own = producer.report->head;
    const auto& head = *member.report->head;
    if (!own) return true;  // nothing tells its blocks from others
    if (own->number == head.number) return own == head;
    const auto block =
        producer.conductord ? read_node(change, producer, "block_at", std::to_string(head.number)) : "";
    if (block.empty()) return own->number > head.number && !change.cluster().forked(member);
    return json::View::parse(block)["hash"].string() == head.hash;
}

/// The members whose head may be the newest block of an outside sequencer.
std::vector<Member> with_unexplained_head(Change& change) {
    const auto& cluster = change.cluster();
    std::vector<Member> out;
    for (const auto& member : cluster.members)
        if (shows_chain(member) && !trails_the_others(cluster, member) &&
            !(log_is_current(cluster) && head_is_stored(cluster, member)))
            out.push_back(member);
    for (const auto& producer : cluster.members) {
        if (out.empty() || !producer.report) continue;
        // The report can be one `healthcheck.interval` old.
        const auto active = read_node(change, producer, "admin_sequencerActive");
        if (json::View::parse(active).boolean().value_or(producer.report->sequencing == true))
            std::erase_if(out, [&](const Member& member) { return has_head_of(change, producer, member); });
    }
    return out;
}

/// For how long some node has had the member's head. A conductor that has seen no block arrive may have spent
/// its time waiting for its node, so that time counts only for a stored block.
std::chrono::milliseconds known_head_age(const Cluster& cluster, const Member& member) {
    std::int64_t age_ms = 0;
    for (const auto& other : cluster.members) {
        if (!other.report || other.report->head != member.report->head) continue;
        const auto watched_ms = head_is_stored(cluster, other) ? other.report->watched_ms.value_or(0) : 0;
        age_ms = std::max(age_ms, other.report->head_age_ms.value_or(watched_ms));
    }
    return std::chrono::milliseconds{std::min<std::int64_t>(age_ms, INT32_MAX)};
}

Obstacle still_syncing(const std::string& id) {
    return {"the node of " + id + " is still syncing, and a start on an old block would fork the chain",
            "Wait until it has caught up, then repeat this command."};
}

Obstacle blocks_arrive(const Cluster& cluster, const std::string& id, bool old) {
    const auto fact = "the stopped node of " + id + " gets new blocks";
    if (old)
        return {fact +
                    " with old timestamps, so it is still syncing or another sequencer is catching up, and a "
                    "start would fork the chain",
                "Wait until it has caught up, then repeat this command."};
    const bool all_respond = std::ranges::all_of(
        cluster.members, [](const Member& member) { return member.report || !member.listed; });
    std::string fix = all_respond ? "Stop the sequencer outside the cluster, then repeat this command."
                                  : "Run conductorctl status on another host, and repair the network between "
                                    "the conductors. If the sequencer belongs to no member, stop it.";
    fix += " If the node is only syncing, wait until it has caught up.";
    if (cluster.voters() <= 1 && all_respond)
        fix += " To form the cluster while that sequencer runs: conductorctl bootstrap --standby";
    return {fact + ", so another sequencer is running and a second one would fork the chain", fix};
}

/// Watches until a running sequencer would have sent its next block.
std::optional<Obstacle> watch_for_outside_blocks(Change& change) {
    auto& session = change.session;
    const auto began = session.now();
    auto quiet_at = began;
    std::int64_t block_time_ms = 0;
    std::set<std::pair<std::uint64_t, std::string>> seen_heads;
    std::set<std::string> watched;
    const auto in_sight = [&](const std::string& id) {
        const auto* member = change.cluster().find(id);
        return member != nullptr && shows_chain(*member);
    };
    for (auto asked_at = began;; session.refresh()) {
        const auto reported_at = session.now();
        const auto members = with_unexplained_head(change);
        // One missing report must not hide the only node that gets the blocks.
        if (members.empty() && std::ranges::all_of(watched, in_sight)) return std::nullopt;
        bool all_syncing = !members.empty();
        for (const auto& member : members) {
            const auto& head = *member.report->head;
            const auto source = read_head_source(change, member);
            all_syncing = all_syncing && source.syncing;
            if (head.number == 0) continue;  // a new chain
            if (watched.insert(member.id).second && block_time_ms == 0)
                block_time_ms = read_block_time_ms(change, member);
            // Derived blocks never end in a long halt, so they do not prolong the watch. But they begin it,
            // because the batch of a running sequencer can reach L1 before its next block is due.
            if (source.derived && !seen_heads.empty()) continue;
            if (!seen_heads.emplace(head.number, head.hash).second) continue;
            const auto came_at = reported_at - known_head_age(change.cluster(), member);
            if (came_at > began + last_blocks_time)
                return blocks_arrive(change.cluster(), member.id, source.old);
            const std::chrono::milliseconds gap{cluster_view::longest_block_gap_ms(block_time_ms)};
            quiet_at = std::max<Instant>(quiet_at, came_at + gap);
        }
        if (all_syncing && asked_at > began + last_blocks_time) return still_syncing(members.front().id);
        if (!all_syncing && asked_at >= quiet_at) return std::nullopt;
        session.sleep(watch_period);
        asked_at = session.now();
    }
}

}  // namespace

void check_no_outside_sequencer(Change& change) {
    if (std::exchange(change.nodes_watched, true)) return;
    if (!change.forced()) {
        if (const auto obstacle = watch_for_outside_blocks(change))
            change.refuse(obstacle->reason, obstacle->fix);
        return;
    }
    // An operator who accepts the risk must not wait for the watch.
    if (!active_sequencers(change.cluster()).empty()) return;
    for (const auto& member : change.cluster().members)
        if (member.report && member.report->receives_blocks)
            return change.refuse("the stopped node of " + member.id +
                                     " gets new blocks, so a second sequencer may fork the chain",
                                 {});
}

}  // namespace conductor::conductorctl
