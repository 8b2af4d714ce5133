#include "core/conductor/control/other_sequencer.hpp"

#include <algorithm>

namespace conductor::control {

namespace {

using peer_status::PeerEntry;
using peer_status::Tristate;

// A node on another branch may follow a foreign chain for ever, and must not hold up a failover. But if no node
// has the replicated head, an override has replaced that block, and the other branch is the chain.
bool continues_chain(const Head& head, bool forked, const StartReadings& read, const StartInputs& inputs) {
    if (!read.replicated) return true;
    if (!forked) return head.number > read.replicated->number;
    return !any_node_has(inputs.peers, *read.replicated, read.node == read.replicated);
}

// The last blocks of an override that has ended look like those of a sequencer that still runs. Their builder
// tells them apart, so the end of an override costs no wait.
bool builder_has_stopped(const Head& head, const StartReadings& read, const StartInputs& inputs) {
    const auto& own = inputs.node;
    if (own.unstored && own.seen && !own.seen->arrived && own.seen->head.number >= head.number &&
        own.seen->head == read.node)
        return true;
    return std::ranges::any_of(inputs.peers.rows, [&](const PeerEntry& row) {
        const auto& status = row.status;
        return row.known && status.unstored == Tristate::yes && status.active == Tristate::no &&
               !status.receives_blocks && status.head && status.head->number >= head.number;
    });
}

// A head that has not been watched may have come a moment ago. An empty log is exempt from that doubt, because
// every chain that is founded on existing blocks would have to wait.
bool own_head_is_new(Instant now, const StartReadings& read, const Sighting& seen) {
    const bool watched = seen.head == read.node;
    if (!read.replicated && (watched ? seen.first : seen.head == Head{})) return false;
    return !watched || (seen.arrived && now < *seen.arrived + quiet_span);
}

// Blocks that arrive at a stopped node prove another sequencer. It may belong to a member whose conductor is
// down, to one that was removed, or to a host that was never a member.
std::optional<StartFailure> arriving_blocks(Instant now, const StartReadings& read, const StartInputs& inputs) {
    StartFailure refusal{.why = WaitReason::other_sequencer,
                         .text = "a stopped node receives blocks that the log lacks, so another sequencer runs",
                         .hold = true};
    const auto proves = [&](const Head& head, bool forked) {
        return continues_chain(head, forked, read, inputs) && !builder_has_stopped(head, read, inputs);
    };
    const auto& own = inputs.node;
    const bool at_own_node = own.seen && read.node != read.replicated &&
                             own_head_is_new(now, read, *own.seen) &&
                             proves(read.node, own.forked_at.has_value());
    for (const auto& row : inputs.peers.rows) {
        const auto& status = row.status;
        if (status.receives_blocks && status.head && proves(*status.head, status.forked == Tristate::yes))
            refusal.blocked_by.push_back(row.member.id);
    }
    return at_own_node || !refusal.blocked_by.empty() ? std::optional{refusal} : std::nullopt;
}

// A member that answers in Raft is alive, so its silence about an override is no denial. But a wrong
// `peers.rpc` looks the same, and must not stop the chain at every failover. So the leader waits without a
// limit only if blocks above the log show that a member was overridden. Otherwise a slow link gets time for a
// first report, and such blocks get time to arrive.
std::optional<StartFailure> silent_members(const StartReadings& read, const StartInputs& inputs) {
    if (!read.replicated) return std::nullopt;  // every voter must report then anyway
    const bool above = read.node.number > read.replicated->number;
    StartFailure refusal{.why = WaitReason::peer_silent,
                         .text = "a member answers in Raft, but does not report whether it is overridden:",
                         .hold = true,
                         .alarm = above};
    for (const auto& row : inputs.peers.rows) {
        if (row.known || row.witness || row.in_raft != Tristate::yes) continue;
        const bool awaited =
            inputs.just_began && !row.age && row.member.reach == peer_status::Reach::configured;
        if (!above && !awaited) continue;
        refusal.blocked_by.push_back(row.member.id);
        refusal.text += " " + row.member.id.text();
    }
    return refusal.blocked_by.empty() ? std::nullopt : std::optional{refusal};
}

}  // namespace

std::optional<StartFailure> other_sequencer(Instant now, const StartReadings& read, const StartInputs& inputs) {
    if (auto refusal = arriving_blocks(now, read, inputs)) return refusal;
    return silent_members(read, inputs);
}

bool is_contested(Instant now, const Head& offered, const Head& newest, const StartInputs& inputs) {
    if (inputs.waived) return false;
    if (other_sequencer(now, {newest, newest}, inputs)) return true;
    const auto* ahead = member_ahead(inputs.peers, newest, offered.number == newest.number.next());
    return ahead && ahead->status.head && ahead->status.head->number >= offered.number &&
           ahead->status.head != offered;
}

}  // namespace conductor::control
