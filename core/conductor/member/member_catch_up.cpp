// Whether a restarted member could stand in for the next one that a rolling update takes down
// (docs/design/process.md#readiness).
#include "core/conductor/member/member.hpp"

namespace conductor::member {

namespace {

// A report lacks `contains` while the node imports the newest block, and always under `compat=go`. The head of
// a working sequencer is a stored block too.
std::optional<peer_status::Head> newest_stored_block(const peer_status::Status& leader) {
    using peer_status::Tristate;
    const bool commits = leader.active == Tristate::yes && leader.health == peer_status::Health::healthy &&
                         leader.overridden != Tristate::yes && leader.unstored != Tristate::yes;
    return !leader.contains && commits ? leader.head : leader.contains;
}

}  // namespace

// A later fault does not withdraw the verdict. Otherwise a stopped chain would block the update that mends it.
void Member::check_catch_up() {
    if (caught_up_ || !raft_runs()) return;
    auto missing = missing_in_log();
    const bool log_is_current = missing.empty() && readiness_.listed();
    if (log_is_current && raft().vote_hold() == consensus::VoteHold::none) missing = missing_at_node();
    caught_up_ = log_is_current && missing.empty();
    readiness_.await(missing);
    // A node that has reached the head of an outdated log may still be far behind.
    stored_at_last_tick_ = log_is_current ? node().stored_head() : std::nullopt;
}

std::string Member::missing_in_log() const {
    const auto hold = raft().vote_hold();
    if (hold == consensus::VoteHold::held) return "vote is held";
    // An empty directory may also belong to a voter that has lost its disk.
    if (hold == consensus::VoteHold::asking)
        return rejoin_.finds_no_cluster() ? ""
                                          : "not every conductor has reported whether it knows this member";
    if (!readiness_.listed()) return {};
    const auto& stored = node().stored_head();
    if (!ports_.raft.holds_lease()) {
        const auto leader = readiness_.leader().id;
        if (leader.empty() || leader == self_) return "no leader has reached this member";
        // A leader announces no commit index above the entries that it has sent, so only its report shows the
        // gap. The blocks of an override are in no log.
        const auto view = peers();
        const auto* row = view.find(leader);
        if (row == nullptr || !row->known) return "the leader has not reported its head";
        const auto theirs = newest_stored_block(row->status);
        if (theirs && (!stored || stored->number < theirs->number)) return "the log is behind the leader's";
    }
    return {};
}

std::string Member::missing_at_node() const {
    if (settings_.policy.witness) return {};
    // A standby's node is always a block behind, and its head is up to a tick old.
    const auto head = node().node_head();
    const auto needed = stored_at_last_tick_ ? stored_at_last_tick_ : node().stored_head();
    if (!head) return "the node does not respond";
    if (has_foreign_node()) return "the node is on another chain";
    if (!node().standing(now()).may_lead()) return "the node is on another branch";
    return needed && head->number.next() < needed->number ? "the node is behind the replicated head" : "";
}

}  // namespace conductor::member
