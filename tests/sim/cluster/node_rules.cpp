// Rules for one member, checked from outside: against its disk, the messages that it received, and its
// acknowledgements, including those before a restart.
#include <algorithm>
#include <utility>

#include "mutations/planted.hpp"
#include "node.hpp"

namespace conductor::sim {

namespace {

bool succeeded(const consensus::Message& message) {
    if (const auto* append = std::get_if<consensus::AppendReply>(&message)) return append->success;
    if (const auto* snapshot = std::get_if<consensus::SnapshotReply>(&message)) return snapshot->success;
    return false;
}

}  // namespace

// ---- votes ----

// A candidate with an older log gets no vote or pre-vote. Entries that the voter dropped after an unreadable
// entry still count.
void Node::check_ballot(const consensus::Input& input, const VoterState& before, const consensus::Output& out) {
    const auto* received = std::get_if<consensus::Received>(&input);
    const auto* request =
        received != nullptr ? std::get_if<consensus::VoteRequest>(&received->message) : nullptr;
    if (request == nullptr) return;
    const auto is_grant = [](const consensus::OutgoingMessage& outgoing) {
        const auto* vote = std::get_if<consensus::VoteReply>(&outgoing.message);
        return vote != nullptr && vote->granted;
    };
    const bool granted = std::ranges::any_of(out.send_now, is_grant) ||
                         std::ranges::any_of(out.send_when_durable,
                                             [&](const auto& promise) { return is_grant(promise.reply); });
    if (!granted) return;
    if (before.held) throw Violation{"held vote: one is given"};
    // A repeated request gets the same response, even if the logs have changed.
    const bool vote = request->ballot == consensus::Ballot::vote;
    const auto& on_disk = disk_->hard_state();
    const bool given = on_disk.vote_term == request->term && on_disk.vote_candidate == received->from.address;
    const bool repeated = vote && (given || std::exchange(granted_in_, request->term) == request->term);
    if (!repeated && request->last < std::max(before.last, acknowledged_end_))
        throw Violation{vote ? "vote: a log that is behind gets one"
                             : "pre-vote: a log that is behind wins one"};
}

// A new voter must be reachable, because the majority may depend on it. The change must not end the leadership
// before any member could respond.
void Node::check_membership_change(const consensus::Input& input, consensus::Role before) {
    const auto now = env_.schedule.now();
    if (raft_->role() != consensus::Role::leader) {
        const bool waited = std::holds_alternative<consensus::Tick>(input);
        if (before == consensus::Role::leader && waited && changed_at_ == now)
            throw Violation{"stable leader: a membership change makes it step down at once"};
        return;
    }
    if (raft_->latest_configuration_index() == members_index_) return;
    changed_at_ = now;
    if (env_.plan.raft.add_voter_at_once) return;
    for (const auto& server : raft_->latest_configuration().servers) {
        const auto peer = index_of(server.id);
        const bool fresh = consensus::is_voter(raft_->latest_configuration(), server.id) &&
                           !consensus::is_voter(members_, server.id) && peer != index_;
        const auto heard = peer < contacts_.size() ? contacts_[peer] : Instant::min();
        if (fresh && (heard == Instant::min() || local() - heard >= env_.plan.raft.lease_timeout))
            throw Violation{"silent members get no vote: " + server.id.text() + " gets one"};
    }
}

// A message may depend only on state that would survive a crash now.
void Node::check_sent(const consensus::Message& message) {
    auto& checker = env_.checker;
    const auto& on_disk = disk_->hard_state();
    auto term = Term{};
    if (const auto* append = std::get_if<consensus::AppendReply>(&message)) term = append->term;
    if (const auto* append = std::get_if<consensus::AppendRequest>(&message)) term = append->term;
    if (const auto* snapshot = std::get_if<consensus::SnapshotReply>(&message)) term = snapshot->term;
    // The target may win at once, and this member may never hear of it.
    if (std::holds_alternative<consensus::TimeoutNowRequest>(message) && raft_->holds_lease(local()))
        throw Violation{"honest leadership: a member keeps its lease after TimeoutNow"};
    if (const auto* vote = std::get_if<consensus::VoteRequest>(&message)) {
        if (vote->last < acknowledged_end_)
            throw Violation{"forgetful: a campaign without all acknowledged entries"};
        if (raft_->vote_hold() != consensus::VoteHold::none) throw Violation{"held vote: a campaign"};
        if (stalled_) throw Violation{"failed store is mute: a campaign with a stalled disk"};
        if (vote->ballot == consensus::Ballot::vote) {
            term = vote->term;
            checker.votes(index_, term, sender_.address);
        }
    }
    if (const auto* vote = std::get_if<consensus::VoteReply>(&message);
        vote != nullptr && vote->ballot == consensus::Ballot::vote) {
        term = vote->term;
        if (vote->granted)
            checker.votes(index_, term, on_disk.vote_term == term ? on_disk.vote_candidate : "no vote on disk");
    }
    if (term != Term{}) checker.sends_term(index_, term);
    if (term > on_disk.term) throw Violation{"vote durability: a term is sent before it is on disk"};
}

// A leader commits by counting copies only for an entry of its own term.
void Node::check_commit(LogIndex index) const {
    if (raft_->role() != consensus::Role::leader) return;
    const auto found = memory_.find(index);
    if (found == memory_.end() || found->second.position.term != raft_->term())
        throw Violation{"commitment: a leader commits the entry of another term"};
}

// ---- acknowledged entries ----

// A leader may replace entries. Entries that are dropped to repair an unreadable one stay acknowledged.
void Node::forget_replaced_entries(const consensus::Write& write) {
    if (write.truncate && *write.truncate <= acknowledged_end_.index) {
        const bool repair = !write.entries.empty() && had(write.entries.front().position);
        if (!repair) {
            const auto before = memory_.find(LogIndex{write.truncate->value() - 1});
            acknowledged_end_ = before != memory_.end() ? before->second.position
                                                        : std::min(acknowledged_end_, staged_snapshot_);
        }
    }
    const bool dropped =
        write.discard_log && write.snapshot && acknowledged_end_.index > write.snapshot->last.index;
    if (dropped && !had(write.snapshot->last)) acknowledged_end_ = {};
}

bool Node::had(consensus::Position position) const {
    if (corrupt_.count(position.index) != 0) return disk_->holds(position);
    const auto found = memory_.find(position.index);
    return found != memory_.end() && found->second.position == position;
}

// Entries after a pending truncation count only once the truncation is on disk.
void Node::record_flushed_entries() {
    const bool cut = std::ranges::any_of(
        writes_, [](const DiskWrite& one) { return one.update.truncate || one.update.discard_log; });
    if (!cut) acknowledged_end_ = std::max(acknowledged_end_, disk_->last());
}

// acknowledged_end_ survives a restart, even if entries have become unreadable.
void Node::note_corruption(const consensus::StoredState& found) {
    corrupt_ = {found.corrupt.begin(), found.corrupt.end()};
    covered_.clear();
}

bool Node::is_intact() const {
    return running() && corrupt_.empty() && raft_->last() >= acknowledged_end_;
}

// ---- the lease ----

void Node::note_request(const consensus::OutgoingMessage& outgoing) {
    if (is_replication(outgoing.message))
        sent_requests_.emplace(outgoing.exchange, SentRequest{index_of(outgoing.to), local()});
}

void Node::note_answer(const consensus::Input& input) {
    if (const auto* lost = std::get_if<consensus::Unanswered>(&input)) sent_requests_.erase(lost->exchange);
    const auto* received = std::get_if<consensus::Received>(&input);
    if (received == nullptr || is_request(received->message)) return;
    const auto asked = sent_requests_.extract(received->exchange);
    if (!asked || !succeeded(received->message)) return;
    const auto peer = asked.mapped().peer;
    if (contacts_.size() <= peer) contacts_.resize(peer + 1, Instant::min());
    auto& contact = contacts_[peer];
    contact = std::max(contact, asked.mapped().at);
}

/// The send time of the newest request that a quorum has accepted; max() for a sole voter.
Instant Node::quorum_heard(const consensus::Configuration& members) const {
    std::vector<Instant> heard;
    heard.reserve(members.servers.size());
    for (const auto& server : members.servers) {
        if (server.suffrage != consensus::Suffrage::voter) continue;
        const auto peer = index_of(server.id);
        heard.push_back(peer == index_            ? Instant::max()
                        : peer < contacts_.size() ? contacts_[peer]
                                                  : Instant::min());
    }
    const auto middle = heard.size() / 2;
    std::ranges::nth_element(heard, heard.begin() + static_cast<std::ptrdiff_t>(middle), std::greater{});
    return heard.at(middle);
}

// The lease ends at most L after quorum_heard().
void Node::check_lease(Instant until) const {
    if (until == Instant::min()) return;
    const auto quorum = quorum_heard(raft_->latest_configuration());
    if (quorum == Instant::max()) return;
    const auto most = quorum == Instant::min() ? quorum : quorum + env_.plan.raft.lease_timeout;
    if (until > most)
        throw Violation{"lease: it runs longer than from the request that a quorum answered, by " +
                        std::to_string((until - std::max(most, Instant{})).count()) + " ns"};
}

// A quorum of the membership before or after this step must have responded since the request. Otherwise another
// leader may have committed later blocks.
void Node::check_reads(const consensus::Output& out) {
    for (const auto& read : out.reads) {
        const auto asked = reads_.extract(read.request_id);
        if (!asked) continue;
        const auto& [committed, at] = asked.mapped();
        if (read.index < committed)
            throw Violation{"reads: an answer from " + std::to_string(read.index.value()) + ", and " +
                            std::to_string(committed.value()) + " was committed before the question"};
        if (std::max(quorum_heard(members_), quorum_heard(raft_->latest_configuration())) < at)
            throw Violation{"reads: a quorum was heard before the question, and not since"};
    }
}

// Uses the current time, so a process that was frozen denies leadership before it receives any message.
bool Node::claims_leadership() const {
    if (!awake()) return false;
    if (planted(Fault::answers_without_the_clock)) return raft_->role() == consensus::Role::leader;
    return leading_until_ > env_.schedule.now();
}

bool Node::leads_alone() const {
    return raft_->leading_until() == Instant::max();
}

}  // namespace conductor::sim
