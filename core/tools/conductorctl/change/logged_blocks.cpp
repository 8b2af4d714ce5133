// Brings a node to the end of its own conductor's log while no leader can
// (docs/design/overrides.md#blocks-of-the-log). An engine loses its newest blocks in a power failure, and an
// override would publish their numbers again.
#include <algorithm>
#include <utility>

#include "core/conductor/control/feed.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

// A survey would wait for the lost hosts each time.
Report report_of_one(Change& change, const std::string& id) {
    const auto response = change.session.call(change.session.contact(id).conductor, "conductor_status");
    auto report = response ? cluster_view::read_report(*response) : std::nullopt;
    if (!report) throw CommandError{id + " no longer responds", "conductorctl status"};
    return *std::move(report);
}

/// Makes the posts that are due. Sets `error` if one fails.
void post_due_blocks(Session& session, const std::string& id, control::Feed& feed, std::string& error) {
    while (const auto task = feed.next(session.now(), true)) {
        const auto* post = std::get_if<control::PostPayload>(&*task);
        if (post == nullptr) return;
        if (const auto bytes = session.call_node(id, "post_stored", std::to_string(post->number.value()))) {
            feed.post_accepted(session.now(), json::View::parse(*bytes).u64().value_or(0));
        } else {
            feed.post_failed(session.now());
            error = bytes.error().message;
        }
    }
}

/// Returns why the node lacks blocks up to `last`; empty if it has them, or a leader has appeared that is not
/// paused.
std::string restore_blocks(Change& change, const std::string& id, std::uint64_t last) {
    auto& session = change.session;
    auto reached = change.report(id).head.value_or(cluster_view::Block{}).number;
    const auto* leader = change.cluster().leader();
    const bool has_paused_leader = leader != nullptr && leader->report->paused && !change.report(id).overridden;
    control::Feed feed{Duration::zero()};
    std::string error;
    const auto lacks = [&](const std::string& cause) {
        return "the node of " + id + " lacks " + numbers_text(std::min(reached + 1, last), last) +
               " of the Raft log" + (cause.empty() ? "" : ": " + cause);
    };
    const auto missing = [&]() -> std::string {
        const auto report = report_of_one(change, id);
        if (!report.leader_id.empty() && !has_paused_leader) return {};
        if (!report.head) return lacks("it does not tell its head");
        const auto head = report.head->number;
        if (head >= last)
            return report.sequencing == false ? "" : "the node of " + id + " has not confirmed its stop";
        if (head > std::exchange(reached, head)) {
            error.clear();
            change.progressed();
        }
        feed.block_stored(session.now(), BlockNumber{last});
        feed.node_seen(session.now(), {BlockNumber{head}});
        post_due_blocks(session, id, feed, error);
        return lacks(report.node_blocker.text.empty() ? error : report.node_blocker.text);
    };
    try {
        // A node that has come back active builds rivals of the stored blocks, and their commits fail.
        if (fresh_report(change, id).sequencing != false) (void)stop_sequencer(change, id);
        return change.await_repair("blocks of the Raft log", missing);
    } catch (const CommandError& failure) {
        return lacks(failure.what());
    }
}

}  // namespace

std::optional<cluster_view::Block> block_to_restore(const Cluster& cluster, const Member& member) {
    const auto& report = member.report;
    if (!report || !report->log_end || !report->head || report->log_end->node_has_left ||
        cluster.forked(member))
        return std::nullopt;
    const auto last = cluster.published_in_log(member);
    return last && last->number > report->head->number ? last : std::nullopt;
}

void plan_restoration(Change& change, const std::string& id, std::uint64_t last,
                      std::function<void()> check_again) {
    change.step("give the node of " + id + " the blocks of its Raft log, up to " + std::to_string(last),
                [&change, id, last, check_again = std::move(check_again)] {
                    const auto missing = restore_blocks(change, id, last);
                    change.session.refresh();
                    if (!missing.empty())
                        return change.refuse("a start would replace published blocks, because " + missing,
                                             "Read the node's log, repair the node, and repeat this command.");
                    change.nodes_watched = false;  // only now can the node take the blocks of another sequencer
                    check_again();
                });
}

// The last block may never have been committed, so a later leader may have replaced it. Its parent was, or no
// node would have built on it.
void check_node_follows_log(Change& change, const std::string& id) {
    const auto report = change.report(id);
    const auto& end = report.log_end;
    const auto* const rewind =
        "Rewind its execution client to a block of the replicated chain; recovery.md has the commands. "
        "Then repeat this command.";
    if (end && end->node_has_left && report.head)
        return change.refuse("the node of " + id +
                                 " is on another branch than its Raft log, or L1 has dropped " +
                                 numbers_text(report.head->number + 1, end->block.number) + " of the Raft log",
                             std::string{"Unless L1 has dropped them: "} + rewind);
    if (!end || end->block.number == 0 || end->block == report.stored_head || end->block == report.head ||
        report.overridden)
        return;
    const auto number = std::to_string(end->block.number - 1);
    const auto block = change.session.call_node(id, "block_at", number);
    // A driver may lack this function, and a node may have pruned the block.
    if (block && json::View::parse(*block)["hash"].string().value_or(end->parent) != end->parent)
        change.refuse("the node of " + id + " is on another branch than its Raft log at block " + number,
                      rewind);
}

}  // namespace conductor::conductorctl
