#include "core/conductor/member/sole_voter_watch.hpp"

#include <algorithm>

#include "core/raft/consensus/membership.hpp"

namespace conductor::member {

using control::Level;

namespace {

constexpr Duration silent_peer_poll = std::chrono::milliseconds{200};

std::string ids_text(const std::set<ServerId>& ids) {
    std::string out;
    for (const auto& id : ids) out += (out.empty() ? "" : " ") + id.text();
    return out;
}

}  // namespace

bool supersedes(const peer_status::PeerAnswer& peer, const consensus::Identity& own, LogIndex version) {
    if (!peer.other_voters) return false;  // no other member can lead
    const bool listed = peer.membership == peer_status::MembershipAnswer::listed;
    const auto theirs = consensus::read_cluster_id(peer.cluster_id).value_or(consensus::ClusterId{});
    // A member that was removed, or that is still catching up, has an earlier configuration.
    const bool later = peer.version > version;
    if (theirs.empty()) return listed && later && std::ranges::find(own.former, peer.id) == own.former.end();
    if (theirs == own.cluster) return later;
    // Another id alone proves nothing: a copy may have created its own while its peers were silent.
    return listed && theirs.recovered_in >= own.cluster.recovered_in;
}

// A wrong address can lead any cluster here, and must not stop a chain. So the first blocks decide.
// op-conductor tells none. A founder then gives way only if no operator has resumed it, as after an
// accidental founding.
bool displaces(const std::optional<peer_status::Status>& caller,
               const std::optional<peer_status::Head>& own_genesis, bool unattended) {
    // With the flag on all members, the caller has no better claim.
    if (caller && caller->founding && caller->paused == peer_status::Tristate::yes) return false;
    return caller && caller->genesis && own_genesis ? caller->genesis == own_genesis : unattended;
}

bool SoleVoterWatch::is_founder() const {
    return is_alone() && ports_.raft().latest_configuration_index() == LogIndex{1};
}

void SoleVoterWatch::displace(std::string leader) {
    displaced_by_ = std::move(leader);
    bar(true);
    log_objection();
}

void SoleVoterWatch::log_objection() {
    ports_.write_log({Level::error,
                      "this sole voter does not lead, its cluster has gone on without it",
                      "sole_voter_superseded",
                      {{"why", objection()}}});
}

// A member whose vote is held may be replaying the founder's first entries.
bool SoleVoterWatch::is_alone() const {
    const auto& raft = ports_.raft();
    return raft.vote_hold() == consensus::VoteHold::none &&
           consensus::is_only_voter(raft.latest_configuration(), settings_.self);
}

// Nothing in a directory shows that it is a copy, so silence counts as consent only where the operator has said
// so: `recover` was told that the members it left behind are fenced. op-conductor asks nobody.
bool SoleVoterWatch::may_stay_silent(const ServerId& peer) const {
    if (settings_.compat_go) return true;
    const auto& former = ports_.identity().former;
    return std::ranges::find(former, peer) != former.end() &&
           consensus::find_server(ports_.raft().latest_configuration(), peer) == nullptr;
}

void SoleVoterWatch::prepare(std::optional<std::string> displaced_by) {
    displaced_by_ = std::move(displaced_by);
    bar(true);
}

void SoleVoterWatch::begin() {
    // `recover` is the operator's word that this member shall lead.
    if (!is_alone() || ports_.identity().cluster.recovered_in != Term{}) displaced_by_.reset();
    if (displaced_by_) log_objection();
    alone_since_start_ = ports_.raft().is_sole_voter();
    if (!settings_.has_peers) return alone_since_start_ ? listen() : bar(false);
    waiting_ = true;
    wait_until_ = ports_.now() + silence_wait;
    ask();
}

// A copy whose node is at the copy's head would publish a block before the leader's first call. A leader calls
// at least twice in a heartbeat timeout, and op-conductor waits no less before it elects itself.
void SoleVoterWatch::listen() {
    ports_.after(std::min(settings_.heartbeat_timeout, settings_.listening_time()), [this] { bar(false); });
}

void SoleVoterWatch::members_changed() {
    if (stopped_ || is_alone()) return;
    alone_since_start_ = false;
    waiting_ = false;
    superseded_by_.clear();
    awaited_.clear();
    bar(false);
}

void SoleVoterWatch::ask() {
    if (stopped_) return;
    if (is_alone())
        return ports_.ask(MembershipPorts::Purpose::sole_voter,
                          [this](const PeerAnswers& responses) { responded(responses); });
    members_changed();
    ports_.after(settings_.poll_interval, [this] { ask(); });
}

// Silence changes nothing: only a conductor's own later answer withdraws its objection.
void SoleVoterWatch::responded(const PeerAnswers& responses) {
    if (stopped_) return;
    if (!is_alone()) return ask();
    const bool objected = !superseded_by_.empty();
    std::set<ServerId> silent;
    awaited_.clear();
    for (const auto& peer : responses) {
        const bool complete = peer.membership != peer_status::MembershipAnswer::silent &&
                              !peer.status_missing && (peer.answers_as.empty() || peer.answers_as == peer.id);
        if (!complete) silent.insert(peer.id);
        if (!complete && !may_stay_silent(peer.id)) awaited_.insert(peer.id);
        if (supersedes(peer, ports_.identity(), ports_.raft().latest_configuration_index())) {
            superseded_by_.insert(peer.id);
        } else if (complete) {
            superseded_by_.erase(peer.id);
        }
    }

    if (!objected && !superseded_by_.empty()) log_objection();
    if (objected && superseded_by_.empty())
        ports_.write_log({Level::info, "no conductor is in a later cluster any more", "sole_voter_free"});

    const bool overdue = ports_.now() >= wait_until_;
    if (!superseded_by_.empty()) {
        waiting_ = true;  // the objector may be emptied while the rest of its cluster is silent
    } else if (waiting_ && awaited_.empty() && (silent.empty() || overdue)) {
        lead_despite(silent);
    } else if (waiting_ && overdue && !std::exchange(wait_logged_, true)) {
        ports_.write_log({Level::error,
                          "this sole voter does not lead until the conductors in peers.rpc respond",
                          "sole_voter_waits",
                          {{"why", objection()}}});
    }
    bar(waiting_);
    const auto delay =
        waiting_ && !overdue ? std::min(silent_peer_poll, settings_.poll_interval) : settings_.poll_interval;
    ports_.after(delay, [this] { ask(); });
}

void SoleVoterWatch::lead_despite(const std::set<ServerId>& silent) {
    waiting_ = false;
    const bool logged = std::exchange(wait_logged_, false);
    if (!silent.empty()) {
        ports_.write_log({Level::warn,
                          "this sole voter leads although conductors in peers.rpc do not respond",
                          "sole_voter_free",
                          {{"silent", ids_text(silent)}}});
    } else if (logged) {
        ports_.write_log({Level::info, "all conductors in peers.rpc have responded", "sole_voter_free"});
    }
    bar(false);
}

bool SoleVoterWatch::waive() {
    if (stopped_ || awaited().empty()) return false;
    lead_despite(awaited_);
    return true;
}

std::vector<std::string> SoleVoterWatch::awaited() const {
    std::vector<std::string> out;
    if (!waiting_ || !superseded_by_.empty() || displaced_by_) return out;
    out.reserve(awaited_.size());
    for (const auto& id : awaited_) out.push_back(id.text());
    return out;
}

void SoleVoterWatch::bar(bool barred) {
    barred = barred || displaced_by_;
    if (std::exchange(barred_, barred) != barred) ports_.set_campaign_bar({barred});
}

std::string SoleVoterWatch::objection() const {
    if (!awaited().empty())
        return "the only voter in its own data, and a later cluster may run on " + ids_text(awaited_) +
               ": let these conductors respond, or, if their sequencers are down for certain, run conductorctl "
               "waive-peer-check";
    if (superseded_by_.empty() && !displaced_by_) return {};
    return "the only voter in its own data, but a later cluster runs on " +
           displaced_by_.value_or(ids_text(superseded_by_)) +
           ": stop this conductor, empty its data directory and start it again";
}

}  // namespace conductor::member
