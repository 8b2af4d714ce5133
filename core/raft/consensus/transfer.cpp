// Leadership transfer, on the leader and on the target. See docs/design/raft.md#transfer.
#include <algorithm>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

constexpr Duration decline_memory = std::chrono::seconds{10};

// hashicorp/raft uses the text as a format string.
std::string without_percent(std::string text) {
    std::replace(text.begin(), text.end(), '%', ' ');
    return text;
}

}  // namespace

std::optional<RejectReason> Raft::State::transfer_refusal(const ServerId& target) const {
    if (target == settings.self.id) return RejectReason::self_transfer;
    if (!leader_state) return RejectReason::not_leader;
    if (leader_state->transfer) return RejectReason::transfer_in_progress;
    if (target.empty())
        return transfer_target({}).empty() ? std::optional{RejectReason::no_peer} : std::nullopt;
    const auto known = std::ranges::find(leader_state->peers, target, &Progress::id);
    if (known == leader_state->peers.end()) return RejectReason::unknown_peer;
    if (!known->voter) return RejectReason::not_a_voter;  // it would only cause an outage
    return std::nullopt;
}

void Raft::State::transfer_requested(const TransferLeadershipRequest& request) {
    if (const auto why = transfer_refusal(request.target))
        return refuse(request.request_id, *why, why == RejectReason::unknown_peer ? request.target.text() : "");

    Transfer transfer;
    transfer.request_id = request.request_id;
    transfer.chosen_by_leader = request.target.empty() || !request.named;
    transfer.target = request.target.empty() ? transfer_target({}) : request.target;
    transfer.until = now + settings.election_timeout;
    transfer.final_deadline = now + 2 * settings.election_timeout;
    leader_state->transfer = std::move(transfer);
}

// Prefers a reachable voter, then the highest match index, then the order of the configuration. hashicorp/raft
// takes the highest next index, which is only a guess for a dead member.
ServerId Raft::State::transfer_target(const std::set<ServerId>& declined) const {
    const Progress* best = nullptr;
    for (const auto& server : membership.latest().servers) {
        const auto found = std::ranges::find(leader_state->peers, server.id, &Progress::id);
        if (found == leader_state->peers.end() || !found->voter || found->lost_log) continue;
        if (declined.count(found->id) != 0) continue;
        const bool better = best == nullptr || std::pair{is_reachable(*found), found->match} >
                                                   std::pair{is_reachable(*best), best->match};
        if (better) best = &*found;
    }
    return best == nullptr ? ServerId{} : best->id;
}

void Raft::State::push_transfer() {
    if (!leader_state->transfer) return;
    auto& transfer = *leader_state->transfer;
    const auto* target = peer(transfer.target);
    const bool late = now >= transfer.until;
    if (transfer.phase != Transfer::Phase::catching_up) {
        if (late) abandon_transfer();
        return;
    }
    if (target == nullptr || !target->voter) return transfer_failed(RejectReason::replication_failed, {});
    if (late) return transfer_failed(RejectReason::transfer_timeout, {});
    if (target->match == log.last().index) send_timeout_now();
}

void Raft::State::send_timeout_now() {
    auto& transfer = *leader_state->transfer;
    transfer.exchange = request(transfer.target, TimeoutNowRequest{});
    transfer.phase = Transfer::Phase::asked;
    await_target(settings.election_timeout);
}

void Raft::State::await_target(Duration limit) {
    auto& transfer = *leader_state->transfer;
    transfer.until = std::min(now + limit, transfer.final_deadline);
    // A keep-alive behind TimeoutNow would hide the age of that request from a frozen target, and hold back the
    // no-op of abandon_transfer().
    if (auto* target = peer(transfer.target)) target->quiet_at = transfer.until;
}

void Raft::State::transfer_failed(RejectReason why, std::string detail) {
    if (!leader_state->transfer->answered) refuse(leader_state->transfer->request_id, why, std::move(detail));
    leader_state->transfer.reset();
}

// TimeoutNow and the target's vote requests may still be in flight. TimeoutNow precedes later entries on the
// same connection, so a target that obeys late lacks the no-op appended here and cannot win.
void Raft::State::abandon_transfer() {
    transfer_failed(RejectReason::transfer_timeout, {});
    leader_state->announce_after = append_own(EntryType::noop, {}, nullptr).index;
}

bool Raft::State::leads_after_abandoned_transfer() const {
    return leader_state && leader_state->announce_after != leader_state->noop && holds_lease(now);
}

// The target of an abandoned transfer has obeyed late. It cannot win, but its term has deposed this node. This
// node held the lease until now, so it may ask the voters to ignore that lease, as in a transfer to itself.
// Otherwise the cluster would wait for an election timeout.
void Raft::State::reclaim_leadership() {
    if (leader.address.empty() && hard.vote_term != hard.term && may_campaign() && !barred)
        start_campaign(Ballot::vote, true);
}

bool Raft::State::transfer_answered(const Received& reply) {
    if (!leader_state->transfer || leader_state->transfer->phase != Transfer::Phase::asked) return false;
    auto& transfer = *leader_state->transfer;
    if (transfer.exchange != reply.exchange) return false;
    const auto* error = std::get_if<ErrorReply>(&reply.message);
    if (error == nullptr) {
        // The target campaigns. Its term shows only after two flushes, so the wait begins anew. They may
        // have to wait for an earlier one, and its disk is probably as slow as this one.
        await_target(settings.election_timeout + hard_flush);
        return true;
    }

    const bool declined = error->text.starts_with(not_eligible);
    if (transfer.chosen_by_leader || !declined || transfer.repeated) {
        next_target(error->text);
    } else {
        transfer.repeated = true;  // a named target obeys the second request
        send_timeout_now();
    }
    return true;
}

// Called only if the current target will certainly not start an election.
void Raft::State::next_target(const std::string& why) {
    auto& transfer = *leader_state->transfer;
    transfer.declined.insert(transfer.target);
    const auto next = transfer.chosen_by_leader ? transfer_target(transfer.declined) : ServerId{};
    if (next.empty())
        return transfer_failed(RejectReason::timeout_now_failed, transfer.target.text() + ": " + why);
    transfer.target = next;
    transfer.phase = Transfer::Phase::catching_up;
    transfer.until = std::min(now + settings.election_timeout, transfer.final_deadline);
}

// If TimeoutNow was sent, the target may have obeyed. This node then holds no lease until the transfer times
// out.
bool Raft::State::transfer_unanswered(const Unanswered& lost) {
    if (!leader_state->transfer || leader_state->transfer->phase != Transfer::Phase::asked) return false;
    auto& transfer = *leader_state->transfer;
    if (transfer.exchange != lost.exchange) return false;
    const auto why = lost.cause.empty() ? "no answer" : lost.cause;
    if (lost.unsent) return next_target(why), true;
    refuse(transfer.request_id, RejectReason::timeout_now_failed, transfer.target.text() + ": " + why);
    transfer.answered = true;
    transfer.phase = Transfer::Phase::lost;
    return true;
}

void Raft::State::timeout_now(const Received& received) {
    if (leader_state) return reply(received, TimeoutNowReply{}, Needs::term);
    if (!may_campaign() || barred) {
        const char* why = is_voter(membership.latest(), settings.self.id) ? "not ready" : "not a voter";
        return reply(received, ErrorReply{std::string{not_eligible} + why}, Needs::term);
    }
    // The sender has been deposed: a real leader replicates to the target before a transfer. Obeying would
    // depose the current leader, whose lease may still run, however long ago this node heard it.
    const bool another_leads = term_leader && !received.from.id.empty() && *term_leader != received.from.id;
    if (another_leads)
        return reply(received, ErrorReply{std::string{not_eligible} + "another member leads"}, Needs::term);
    const bool asked_before = declined_to == received.from.id && now < declined_until;
    if (!eligibility.eligible && eligibility.other_eligible && !asked_before) {
        declined_to = received.from.id;
        declined_until = now + decline_memory;
        return reply(received, ErrorReply{not_eligible + without_percent(eligibility.why)}, Needs::term);
    }
    reply(received, TimeoutNowReply{}, Needs::term);
    start_campaign(Ballot::vote, true);  // no pre-vote: the leader itself asks to be deposed
    // The leader allows as much for the flush of this vote. A new round would lack the mark of the transfer.
    election_at += std::min(hard_flush, settings.election_timeout);
}

}  // namespace conductor::consensus
