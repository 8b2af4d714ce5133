#include "core/conductor/control/reminders.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/text.hpp"

namespace conductor::control {

namespace {

constexpr Duration reminder_period = std::chrono::minutes{1};
/// Elections, transfers and a resume of all members pass through the same states for a moment.
constexpr Duration settling_time = std::chrono::seconds{3};
/// An operator who has drained a member knows for so long that it is paused.
constexpr Duration maintenance_time = std::chrono::minutes{10};

LogField block_field(const char* key, const std::optional<peer_status::Head>& head) {
    return head ? LogField{key, head->number.value()} : LogField{key, nullptr};
}

std::vector<std::string> voters_with(const peer_status::View& peers, peer_status::Tristate paused) {
    std::vector<std::string> ids;
    for (const auto& row : peers.rows)
        if (row.member.voter && row.status.paused == paused) ids.push_back(row.member.id.text());
    return ids;
}

/// At least one other voter is known to be paused, and none is known not to be.
bool other_voters_paused(const peer_status::View& peers) {
    return !voters_with(peers, peer_status::Tristate::yes).empty() &&
           voters_with(peers, peer_status::Tristate::no).empty();
}

LogField fix_field(std::string command) {
    return {"fix", std::move(command)};
}

}  // namespace

std::vector<Line> Reminders::check(Instant now, const Situation& situation, const ReminderFacts& facts) {
    compare_heads(situation, facts);
    const auto& s = situation;
    const auto stored = block_field("consensus_num", facts.stored_head);
    const auto node = block_field("node_num", facts.node_head);
    const auto paused_voters = text::join(voters_with(s.peers, peer_status::Tristate::yes), " ");

    std::vector<Line> lines;
    const auto before = std::exchange(due_, {});
    // Logs `line` once its state has lasted for `delay`, and then every minute.
    const auto remind = [&](Duration delay, Line line) {
        const auto found = before.find(line.event);
        const auto due = found == before.end() ? now + delay : found->second;
        due_[line.event] = now < due ? due : now + reminder_period;
        if (now >= due) lines.push_back(std::move(line));
    };

    remind(reminder_period, {Level::info,
                             "status of this member",
                             "status",
                             {{"status", to_text(s.loop_state())},
                              {"paused", s.paused},
                              stored,
                              node,
                              {"term", facts.term.value()},
                              {"leader_id", facts.leader.text()}}});
    if (s.stopping) return lines;

    if (publishes_unstored_)
        remind({}, {Level::error,
                    "the node publishes blocks without committing them, a failover can lose them",
                    "publishes_unstored",
                    {node, stored,
                     fix_field("restart the node to end its override, then run conductorctl override off")}});
    if (s.node.offers_rival)
        remind({}, {Level::error,
                    "the node keeps offering a block that contradicts the log, this member cannot lead",
                    "offers_rival",
                    {node, stored, fix_field("restart the sequencer node")}});
    if (s.node.left_since)
        remind(settling_time, {Level::error,
                               "the node has dropped stored blocks, this member cannot lead",
                               "node_left",
                               {node, stored, fix_field("conductorctl status shows the fix")}});
    else if (s.node.forked_at)
        remind(settling_time, {Level::error,
                               "the node is on another branch than the log, this member cannot lead",
                               "node_forked",
                               {node, stored, fix_field("conductorctl status shows the fix")}});
    if (s.leads && s.paused && !s.sequencing())
        remind(settling_time, {Level::warn,
                               "the leader is paused and its node does not sequence, no blocks are committed",
                               "paused_leader_idle",
                               {fix_field("conductorctl resume --all")}});
    if (s.paused && other_voters_paused(s.peers))
        remind(settling_time, {Level::warn,
                               "all voters that respond are paused, none will start a sequencer",
                               "all_paused",
                               {fix_field("conductorctl resume --all")}});
    const bool only_drained = std::ranges::all_of(s.peers.rows, [](const auto& row) {
        return !row.member.voter || row.status.paused != peer_status::Tristate::yes || row.status.drained;
    });
    if (s.leads && !s.paused && !paused_voters.empty())
        remind(only_drained ? maintenance_time : settling_time,
               {Level::warn,
                "a paused voter cannot take over if this leader fails",
                "voter_paused",
                {fix_field("conductorctl resume " + paused_voters)}});

    // A bootstrap starts the paused leader's node, and resumes that leader after it has added the members.
    if (s.sequencing() && s.paused && s.in_cluster && (s.sequencer.started_by() != StartedBy::loop || !s.leads))
        remind(s.leads ? reminder_period : Duration{},
               {Level::warn,
                "the node sequences outside the control of this paused conductor",
                "active_while_paused",
                {{"leader", s.leads},
                 fix_field("if that is not intended, run conductorctl sequencer stop, and configure the "
                           "node to start with its sequencer stopped")}});
    if (s.sequencing() && !s.paused && s.in_cluster && s.sequencer.started_by() == StartedBy::other &&
        !s.hears_leader)
        remind({}, {Level::warn,
                    "the sequencer was started by hand, it keeps running until a leader is known",
                    "started_by_hand",
                    {fix_field("run conductorctl override on before other members return, so that their leader "
                               "waits for its blocks")}});

    if (!s.in_cluster)
        remind(settling_time,
               {Level::warn,
                "this conductor is in no cluster, it starts and stops no sequencer",
                "no_cluster",
                {fix_field("conductorctl member add, or conductorctl bootstrap for a new cluster")}});
    if (!facts.address_mismatch.empty() && (!s.leads || !s.peers.rows.empty()))
        remind(settling_time,
               {Level::warn,
                "the cluster lists this member under another address",
                "address_mismatch",
                {{"err", facts.address_mismatch},
                 fix_field("restore the listed address in consensus.advertised; or run conductorctl member add "
                           "with the new one; or, if a majority has moved, conductorctl recover")}});
    return lines;
}

// kona-node moves its head before it commits, so one block of difference is normal. The node counts as running
// ahead only if it adds two more blocks while the replicated head stays the same.
void Reminders::compare_heads(const Situation& situation, const ReminderFacts& facts) {
    const bool stored_moved = std::exchange(stored_head_, facts.stored_head) != facts.stored_head;
    const bool sequences = situation.leads && situation.ready() && situation.sequencing();
    const bool not_ahead = facts.node_head && stored_head_ && facts.node_head->number <= stored_head_->number;
    if (stored_moved || !sequences || not_ahead) {
        ahead_from_.reset();
        publishes_unstored_ = false;
    } else if (facts.node_head) {
        if (!ahead_from_) ahead_from_ = facts.node_head->number;
        publishes_unstored_ = facts.node_head->number > ahead_from_->next();
    }
}

std::optional<Line> Reminders::at_shutdown(const Situation& situation, bool restarts_paused) {
    // If no other voter reports its state, the warning is given only where this member will return paused.
    const bool last = other_voters_paused(situation.peers) ||
                      (restarts_paused && voters_with(situation.peers, peer_status::Tristate::no).empty());
    if (situation.paused || !situation.in_cluster || !last) return std::nullopt;
    return Line{Level::warn,
                "stopping the last member that is not paused, no other is known to take over",
                "last_unpaused",
                {{"restarts_paused", restarts_paused},
                 fix_field("conductorctl resume --all; remove OP_CONDUCTOR_PAUSED=true from all members")}};
}

}  // namespace conductor::control
