// Elections: timeouts, pre-votes, votes, and the conditions under which a node does not campaign. See
// docs/design/raft.md#election-timeout. random_election_timeout() decides when a follower starts an election.
// voter() decides how long it rejects other candidates, so change the two together. The other rules for
// granting a vote are in vote.cpp.
#include <algorithm>
#include <utility>

#include "core/raft/consensus/quorum.hpp"
#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

namespace {

// Fast failover waits `lease_timeout` + margin + jitter. The jitter keeps two followers from colliding in every
// round.
constexpr Duration fast_failover_margin = std::chrono::milliseconds{50};
constexpr Duration fast_failover_jitter = std::chrono::milliseconds{50};
// The wait after a split vote: long compared with one round of votes, short compared with an election timeout.
constexpr Duration min_split_wait = std::chrono::milliseconds{20};
constexpr Duration max_split_wait = std::chrono::milliseconds{220};
constexpr std::size_t max_rejected_candidates = 64;

}  // namespace

bool Raft::State::may_campaign() const {
    const bool voter = is_voter(membership.latest(), settings.self.id) || is_removing_itself();
    const bool whole = corrupt.empty() && log.last() >= hard.acked_end;
    const bool trusted = whole || settings.give_up_unreadable;
    // If the bootstrapping node returns with an empty disk, the first entries that it receives list it as the
    // only voter. It must not elect itself then. In that case it has no stored vote for itself, and its term is
    // the sending leader's, not that of its last entry.
    const bool sole = is_only_voter(membership.latest(), settings.self.id);
    if (sole && !voted_for_itself() && log.last().term != hard.term) return false;
    return membership.known() && voter && trusted && !stalled && hold == VoteHold::none;
}

// A leader that removed itself and lost leadership before the commit may be the only member with that entry. No
// shorter log can win then, so it must campaign and finish the change. No other nonvoter campaigns, as in
// hashicorp/raft.
bool Raft::State::is_removing_itself() const {
    const auto index = membership.latest_index();
    return self_removal_term && index > commit && log.term_at(index) <= self_removal_term &&
           is_voter(membership.committed(), settings.self.id);
}

// Earlier versions stored the node's address instead of HardState::itself.
bool Raft::State::voted_for_itself() const {
    return hard.vote_candidate == HardState::itself || hard.vote_candidate == settings.self.address;
}

// Whether no other member can be leader. A leader that gives up its vote leads until that entry is committed.
// This node knows of the commit from the commit index, or from a later membership change.
bool Raft::State::is_sole_voter() const {
    const auto sole = [&](const Configuration& members) { return is_only_voter(members, settings.self.id); };
    const bool first = membership.committed_index() == LogIndex{};
    const bool settled = membership.latest_index() <= commit || first || sole(membership.committed());
    return may_campaign() && sole(membership.latest()) && settled;
}

// A leader loses its lease when a majority has not answered it for `lease_timeout`. An election that needs the
// same silence at a majority therefore deposes no leader that claims leadership. hashicorp/raft counts its
// lease from the arrival of a response, so this does not hold for its leaders.
bool Raft::State::fails_over_on_silence() const {
    if (!fast_failover_peers.contains(leader.id) || spared_leaders.contains(leader.id)) return false;
    if (settings.lease_timeout + fast_failover_margin >= settings.heartbeat_timeout) return false;
    return std::ranges::all_of(membership.latest().servers, [&](const Server& server) {
        return server.suffrage != Suffrage::voter || server.id == settings.self.id ||
               fast_failover_peers.contains(server.id);
    });
}

// How long a follower waits for a leader. As in hashicorp/raft, the wait derives from `heartbeat_timeout`;
// `election_timeout` limits one round of a candidate. A paused or unready node lets the others go first.
Duration Raft::State::random_election_timeout() {
    const auto base = settings.heartbeat_timeout;
    if (!eligibility.eligible) return random.between(2 * base, 3 * base);
    if (leader_gone || (fails_over_on_silence() && may_campaign())) {
        const auto least = settings.lease_timeout + fast_failover_margin;  // never below the leader's lease
        return random.between(least, least + fast_failover_jitter);
    }
    return random.once_or_twice(base);
}

// A voter that has heard a leader within the shortest election timeout rejects other candidates. hashicorp/raft
// does so until its own timer expires, which makes the first candidate wait for the slowest voter. Fast
// failover shortens this time, but never below the lease: the leader may still be alive.
Voter Raft::State::voter() const {
    auto rejects_for = settings.heartbeat_timeout;
    if (fails_over_on_silence()) rejects_for = settings.lease_timeout * 101 / 100;  // 1 % for clock drift
    if (leader_gone) rejects_for = settings.lease_timeout;
    const bool hears = leader_state ? !is_cut_off() : contact != Instant::min() && now - contact < rejects_for;
    return {.hard_state = hard,
            .configuration = membership.latest(),
            .last = log.last(),
            .leader_address = hears ? leader.address : std::string{},
            .held = hold != VoteHold::none,
            .retried = false,
            .voted_for = voted_for};
}

void Raft::State::restart_timer() {
    election_at = now + random_election_timeout();
}

// Called when this node becomes able to campaign. A sole voter need not wait for another leader.
void Raft::State::start_timer() {
    election_at = is_sole_voter() ? now : now + random_election_timeout();
}

void Raft::State::heard_leader() {
    contact = now;
    leader_gone = stall_excused = false;
    head_start_in = {};
    silent_leader = {};
    silent_leader_runs = false;
    restart_timer();
}

// Messages may wait in the sockets, and the others may have stalled too. So a leader keeps its office, and a
// follower its patience, until one more round of heartbeats has had its time. This is safe because the lease is
// not extended: it counts from the send time of a request. Only a new contact earns another excuse, so a member
// that is always late still steps down and campaigns.
void Raft::State::excuse_stall() {
    if (leader_state) {
        if (quorum_contact() >= leader_state->since) leader_state->since = now;
    } else if (!leader.id.empty() && !std::exchange(stall_excused, true)) {
        election_at = std::max(election_at, now + settings.heartbeat_timeout / 5);
    }
}

void Raft::State::election_timeout() {
    const bool early = fails_over_on_silence() && now < contact + settings.heartbeat_timeout;
    restart_timer();
    leader_gone = false;
    if (!leader.id.empty()) silent_leader = leader.id;
    set_leader({});
    if (!may_campaign() || barred) {
        campaign.reset();
        role = Role::follower;
        return;
    }
    // After a step-down through its own fault this node skips one timeout. Its log is often the longest, so it
    // would win again at once.
    if (now < hold_off_until && !hold_off_passed && !is_sole_voter()) {
        hold_off_passed = true;
        return;
    }
    start_campaign(is_sole_voter() ? Ballot::vote : Ballot::pre_vote, false);
    // A voter without fast failover rejects an early pre-vote. The next round starts at the usual time, so the
    // early attempt never delays the election.
    if (early && role == Role::pre_candidate)
        election_at = contact + random.once_or_twice(settings.heartbeat_timeout);
}

void Raft::State::start_campaign(Ballot ballot, bool transfer) {
    set_leader({});
    if (out.leader) out.leader->handed_over = transfer;
    campaign.emplace();
    campaign->ballot = ballot;
    campaign->transfer = transfer;
    campaign->began = now;
    role = ballot == Ballot::vote ? Role::candidate : Role::pre_candidate;
    campaign->span = random.once_or_twice(settings.election_timeout);
    election_at = now + campaign->span;

    if (ballot == Ballot::pre_vote) return ask_for_votes();
    const auto term = hard.term.next();
    accepted_connections.clear();
    acknowledged = {};
    term_leader = ServerId{};
    set_hard_state({term, term, HardState::itself});
    campaign->own_vote = last_ticket;  // the new term is sent only after it is on disk
}

void Raft::State::ask_for_votes() {
    campaign->asked = true;
    // The voters' disks probably need as long as this one did. The round stays random, and within 2E.
    const auto timeout = settings.election_timeout;
    const auto least = timeout + std::min(now - campaign->began, timeout * 3 / 4);
    if (campaign->span < least) campaign->span = random.between(least, 2 * timeout);
    election_at = now + campaign->span;  // restarted, or slow disks would use up every round
    campaign->granted.insert(settings.self.id);
    const auto term = campaign->ballot == Ballot::vote ? hard.term : hard.term.next();
    for (const auto& server : membership.latest().servers) {
        if (server.suffrage != Suffrage::voter || server.id == settings.self.id) continue;
        const auto exchange =
            request(server.id, VoteRequest{campaign->ballot, term, log.last(), campaign->transfer});
        campaign->waiting.emplace(exchange, server.id);
    }
    count_votes();
}

void Raft::State::count_votes() {
    const auto votes = std::ranges::count_if(membership.latest().servers, [&](const Server& server) {
        return server.suffrage == Suffrage::voter && campaign->granted.count(server.id) != 0;
    });
    if (static_cast<std::size_t>(votes) < majority(count_voters(membership.latest()))) return;
    if (campaign->ballot == Ballot::pre_vote) return start_campaign(Ballot::vote, false);
    become_leader();
}

void Raft::State::become_follower(Term term, const char* why) {
    if (leader_state) step_down(why);
    if (role != Role::follower) restart_timer();
    campaign.reset();
    role = Role::follower;
    set_leader({});
    if (term <= hard.term) return;

    set_hard_state({term, hard.vote_term, hard.vote_candidate});
    accepted_connections.clear();
    acknowledged = {};
    term_leader = ServerId{};
}

void Raft::State::vote_requested(const Received& received, const VoteRequest& request) {
    auto voter = this->voter();
    // A leader that this node answered before a restart or a change of term may still hold its lease. A vote
    // that is already on disk stays valid.
    const bool given = hard.vote_term == request.term && has_vote(voter, received.from);
    if (now < old_lease_until && !given && voter.leader_address.empty()) voter.leader_address = no_address;
    const auto before = rejected_candidates.find(received.from.id);
    voter.retried =
        before != rejected_candidates.end() && now - before->second >= 2 * settings.election_timeout;
    const auto decision = decide_vote(voter, received.from, request);
    const bool not_listed_as_voter =
        decision == VoteDecision::unknown_member || decision == VoteDecision::not_a_voter;
    if (not_listed_as_voter && has_newer_log(voter, request)) reject_candidate(received.from.id);
    const bool keeps_term = decision == VoteDecision::unknown_member || decision == VoteDecision::leader_alive;
    if (adopts_term(voter, request, decision))
        become_follower(request.term, request.transfer ? "its successor has begun the election"
                                                       : "a candidate has a higher term");
    if (out.leader) out.leader->handed_over = request.transfer;

    const bool granted = decision == VoteDecision::granted;
    if (granted && request.ballot == Ballot::vote) {
        const bool repeated = hard.vote_term == request.term;
        if (!repeated) {
            heard_leader();
            voted_for = received.from.id;
        }
        set_hard_state({hard.term, request.term, received.from.address});
    }
    if (granted && request.ballot == Ballot::pre_vote) give_head_start(received.from.id, request.last);
    if (!granted) out.votes_refused.push_back({received.from, request.ballot, decision});
    const bool echoes = request.ballot == Ballot::pre_vote && !keeps_term;
    const auto term = echoes ? std::max(hard.term, request.term) : hard.term;
    reply(received, VoteReply{request.ballot, term, granted}, Needs::vote);

    const bool rival = role == Role::candidate && request.ballot == Ballot::vote && request.term == hard.term &&
                       is_voter(membership.latest(), received.from.id);
    if (!rival || settings.self.id < received.from.id) return;
    campaign->rivals_ahead.insert(received.from.id);
    split_vote();
}

// The pre-candidate asks for votes after a round trip, which is below L, and after it has flushed its own vote.
// A campaign of this node in that time would split the vote. If two requests for pre-votes have crossed, the
// longer log goes first, and then the lower id. A pre-candidate that cannot win delays this node only once.
void Raft::State::give_head_start(const ServerId& candidate, Position last) {
    const bool gives_up = role == Role::pre_candidate && (last > log.last() || candidate < settings.self.id);
    if (role != Role::follower && !gives_up) return;
    if (std::exchange(head_start_in, hard.term) == hard.term) return;
    const auto until = now + std::min(settings.lease_timeout + hard_flush * 5 / 4, settings.election_timeout);
    election_at = gives_up ? until : std::max(election_at, until);
    campaign.reset();
    role = Role::follower;
}

// If the candidate still asks after two election timeouts and no leader has been heard, only its log decides
// the vote.
void Raft::State::reject_candidate(const ServerId& candidate) {
    if (rejected_candidates.size() >= max_rejected_candidates)
        rejected_candidates.clear();  // a real member asks again
    rejected_candidates.try_emplace(candidate, now);
}

void Raft::State::vote_answered(const Received& received, const Message& reply) {
    const auto asked = campaign->waiting.find(received.exchange);
    if (asked == campaign->waiting.end()) return;
    const auto id = asked->second;
    campaign->waiting.erase(asked);

    bool granted = false;
    if (const auto* vote = std::get_if<VoteReply>(&reply)) granted = vote->granted;
    if (const auto* error = std::get_if<ErrorReply>(&reply)) {
        // The peer's transport knows pre-votes, but its Raft version does not. No other error counts as a vote.
        granted =
            campaign->ballot == Ballot::pre_vote && error->text.find("unexpected command") != std::string::npos;
    }
    campaign->refused = campaign->refused || !granted;
    if (!granted) return split_vote();
    campaign->granted.insert(id);
    count_votes();
    if (campaign) split_vote();
}

void Raft::State::vote_lost(Exchange exchange) {
    if (campaign && campaign->waiting.erase(exchange) > 0) split_vote();
}

// If all reachable voters have responded without a majority after a won pre-vote, another candidate has the
// other votes. No candidate can win this term, so the next round starts early; hashicorp/raft waits for the
// timeout. The silent old leader is not waited for, but its vote counts if it arrives. If it has answered the
// pre-vote, it is waited for unless a voter has refused: a leader that has stepped down because its disk hangs
// never answers the vote.
//
// On slow disks or links a request arrives later than the random wait ends, so the same candidates would split
// every further vote too. They therefore go in the order of their ids, two rounds apart.
void Raft::State::split_vote() {
    const bool over = campaign->ballot == Ballot::vote && !campaign->transfer && campaign->asked;
    const auto is_silent = [&](const auto& asked) {
        return asked.second == silent_leader && (!silent_leader_runs || campaign->refused);
    };
    if (!over || !std::ranges::all_of(campaign->waiting, is_silent)) return;
    const auto early = now + random.between(min_split_wait, max_split_wait);
    election_at = std::min(election_at, early);
    if (campaign->rivals_ahead.empty()) return;
    const auto round = std::min(now - campaign->began, settings.election_timeout);
    election_at = early + 2 * std::ssize(campaign->rivals_ahead) * round;
    campaign->waiting.clear();  // ignore_leaders() relies on no vote counting later than 2E
}

void Raft::State::leader_is_gone() {
    if (role != Role::follower || leader.address.empty() || spared_leaders.contains(leader.id)) return;
    leader_gone = true;
    const auto since = contact == Instant::min() ? now : contact;
    election_at = std::min(election_at, std::max(now, since + random_election_timeout()));
}

// The bar is not part of may_campaign(), because a barred sole voter must still refuse other leaders.
void Raft::State::campaign_bar_changed(bool now_barred) {
    if (std::exchange(barred, now_barred) == now_barred) return;
    if (barred) return withdraw("the cluster has gone on without this node");
    if (is_sole_voter()) start_timer();
}

void Raft::State::eligibility_changed(const EligibilityChanged& change) {
    const bool turned = change.eligible != eligibility.eligible;
    eligibility = change;
    if (!turned || role != Role::follower || is_sole_voter()) return;
    const auto since = contact == Instant::min() ? now : contact;
    election_at = std::max(now, since + random_election_timeout());
}

}  // namespace conductor::consensus
