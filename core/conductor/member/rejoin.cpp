#include "core/conductor/member/rejoin.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor::member {

using consensus::VoteHold;
using control::Level;
using peer_status::MembershipAnswer;
using peer_status::PeerAnswer;

namespace {

// While another conductor decides whether it founds the cluster.
constexpr Duration founder_poll = std::chrono::milliseconds{50};
constexpr Duration founder_wait = std::chrono::seconds{3};

// The wait counts steps, so that a stall of this process does not end it before the calls have been read.
constexpr Duration listening_step = std::chrono::milliseconds{100};
// A candidate may be an old member that was forgotten when its cluster was founded anew. If it has a majority,
// it calls as a leader within so many listening times, also after a split vote.
constexpr unsigned times_for_an_election = 3;

const char* const not_new = "bootstrap only works on new clusters";
const char* const end_of_wait =
    "one of them responds or refuses the connection, or this conductor starts with raft.join=new";

// The first election makes term 2. Term 1 beside an empty log is therefore this member's own bootstrap, which a
// crash has interrupted before any other member could learn of it.
bool is_before_first_election(Term term) {
    return term <= Term{1};
}

unsigned listening_steps(const MembershipSettings& settings) {
    return static_cast<unsigned>(settings.listening_time() / listening_step);
}

template <class Predicate>
std::string peers_that(const PeerAnswers& responses, Predicate matches) {
    std::string out;
    for (const auto& response : responses)
        if (matches(response)) out += (out.empty() ? "" : " ") + response.id.text();
    return out;
}

bool list_this_member(const PeerAnswer& response) {
    return response.membership == MembershipAnswer::listed;
}

bool are_in_a_cluster(const PeerAnswer& response) {
    return list_this_member(response) || response.membership == MembershipAnswer::not_listed;
}

bool answer_as_another(const PeerAnswer& response) {
    return !response.answers_as.empty() && response.answers_as != response.id;
}

// A server with another id may belong to another cluster. Its answer can hold a vote or prevent a bootstrap,
// but it allows nothing.
bool have_not_answered(const PeerAnswer& response) {
    return response.membership == MembershipAnswer::silent || response.status_missing ||
           answer_as_another(response);
}

// A founder announces itself before it asks, so of two founders at least one sees the other. The one with the
// higher id gives up. The one with the lower id asks again, because the other may not have seen it.
enum class Rival : std::uint8_t { none, must_give_up, goes_first };

Rival rival_founder(const PeerAnswers& responses, const ServerId& self) {
    auto rival = Rival::none;
    for (const auto& response : responses) {
        if (!response.founding || response.answers_as == self) continue;
        if (response.answers_as < self) return Rival::goes_first;
        rival = Rival::must_give_up;
    }
    return rival;
}

bool are_founding(const PeerAnswer& response) {
    return response.founding;
}

}  // namespace

// ---- the start ----

bool Rejoin::asks_before_listening(const consensus::StoredState& stored) {
    const bool has_state =
        !is_before_first_election(stored.hard_state.term) || !stored.entries.empty() || stored.snapshot;
    if (has_state || settings_.join_new || !settings_.has_peers) return false;
    wants_to_found_ = settings_.bootstrap;
    return true;
}

void Rejoin::begin(std::vector<std::string> own_addresses, const std::optional<PeerAnswers>& early,
                   std::function<void()> bootstrap) {
    if (stopped_) return;
    begun_ = true;
    own_addresses_ = std::move(own_addresses);
    bootstrap_ = std::move(bootstrap);
    const auto stored_hold = ports_.raft().vote_hold();
    if (settings_.join_new && stored_hold != VoteHold::none) {
        ports_.write_log({Level::warn, "raft.join is new, releasing the held vote", "vote_lifted"});
        ports_.set_vote_hold({VoteHold::none});
    }
    const bool settled = stored_hold == VoteHold::none && !is_blank();
    if (settings_.join_new || stored_hold == VoteHold::held || settled) {
        wants_to_found_ = settings_.bootstrap && is_new();
        if (!wants_to_found_) return settings_.bootstrap ? bootstrap_() : void();  // Raft refuses it
        return ports_.pause_founder([this] {
            wants_to_found_ = false;
            if (stopped_) return;
            if (is_new()) found();
            bootstrap_();
        });
    }

    wants_to_found_ = settings_.bootstrap && is_blank();
    // If conductors can be asked, this member does not respond to leaders either until the query has ended,
    // which takes less than a second. Otherwise it may well be a new member, whose leader needs responses at
    // once.
    ports_.set_vote_hold({VoteHold::asking, settings_.has_peers});
    members_changed();
    if (!asking()) return;
    if (!settings_.has_peers) return wants_to_found_ ? listen({}, 0) : void();
    if (!early) return query_peers();
    peers_responded(*early);
}

bool Rejoin::asking() const {
    return begun_ && !stopped_ && ports_.raft().vote_hold() == VoteHold::asking;
}

bool Rejoin::is_blank() const {
    const auto& raft = ports_.raft();
    return is_before_first_election(raft.term()) && raft.last() == consensus::Position{} && !raft.snapshot();
}

bool Rejoin::is_new() const {
    return is_blank() && ports_.raft().vote_hold() != VoteHold::held;
}

// ---- bootstrap ----

// `founded_` is never cleared. Another founder reads this member's membership first and its status second, and
// must see the new cluster in one of them.
void Rejoin::found() {
    founded_ = true;
    ports_.found_cluster();
}

// Returns whether the responses have been dealt with.
bool Rejoin::bootstrap_at_start(const PeerAnswers& responses) {
    if (is_blank() && std::ranges::all_of(responses, &PeerAnswer::out_of_reach)) {
        await_peers(responses);
        return true;
    }
    out_of_reach_.clear();
    const auto in_cluster = peers_that(responses, are_in_a_cluster);
    const auto rival = rival_founder(responses, settings_.self);
    if (in_cluster.empty() && rival == Rival::must_give_up) {
        ports_.after(founder_poll, [this] { query_peers(); });
        return true;
    }
    if (!in_cluster.empty()) {
        give_up_founding("another conductor is in a cluster already, not bootstrapping", in_cluster);
        return false;
    }
    if (rival == Rival::goes_first) {
        give_up_founding("another conductor is creating the cluster, not bootstrapping",
                         peers_that(responses, are_founding));
        return false;
    }
    refuse_for_now();
    listen(responses, finds_no_cluster_ ? listening_steps(settings_) : 0);
    return true;
}

// This host may be cut off from a cluster that runs on, so that no leader can call. On a first start, a host
// whose conductor does not run yet refuses the connection, and that ends the wait.
void Rejoin::await_peers(const PeerAnswers& responses) {
    if (out_of_reach_.empty()) {
        for (const auto& response : responses) out_of_reach_.push_back(response.id.text());
        ports_.write_log({Level::warn,
                          "not bootstrapping while every conductor in peers.rpc is out of reach",
                          "founder_waits",
                          {{"peers", text::join(out_of_reach_, " ")}, {"until", end_of_wait}}});
    }
    refuse_for_now();
    ports_.after(settings_.poll_interval, [this] { query_peers(); });
}

// An operator may have left `raft.bootstrap` set, and the disk may have been lost since. A second cluster would
// acknowledge the blocks of this node beside those of the first. A missing conductor cannot prevent the
// founding, because the first member is alone. But a cluster that lists this member keeps calling it.
void Rejoin::listen(const PeerAnswers& responses, unsigned steps) {
    if (stopped_) return;
    if (is_called()) {
        give_up_founding("a cluster calls this member, not bootstrapping", ports_.raft().leader().id.text());
        return settings_.has_peers ? query_peers() : void();
    }
    if (steps < (candidates_.empty() ? 1 : times_for_an_election) * listening_steps(settings_))
        return ports_.after(listening_step, [this, responses, steps] { listen(responses, steps + 1); });
    // The vote stays held until the pause is saved, or an old member could be elected in between.
    ports_.pause_founder([this, responses] {
        if (stopped_ || is_called()) return listen(responses, 0);
        wants_to_found_ = false;
        settings_.has_peers ? release("no conductor reports a cluster, bootstrapping", responses)
                            : ports_.set_vote_hold({VoteHold::none});
        found();
        bootstrap_();
    });
}

bool Rejoin::is_called() const {
    return !wants_to_found_ || !is_blank() || candidates_.size() > 1;
}

void Rejoin::give_up_founding(const char* message, const std::string& peers) {
    wants_to_found_ = false;
    ports_.write_log({Level::warn, message, "not_bootstrapping", {{"peers", peers}}});
}

void Rejoin::allow_bootstrap(const Allowed& done) {
    if (stopped_ || !begun_) return done("cannot bootstrap while the conductor starts or stops");
    if (!is_new()) return done(not_new);
    if (!awaited().empty())
        return done(std::string{"cannot bootstrap while every conductor in peers.rpc is out of reach, until "} +
                    end_of_wait);
    if (wants_to_found_ || std::exchange(bootstrapping_, true)) return done("another bootstrap is in progress");
    ask_before_bootstrap(done, ports_.now() + founder_wait);
}

void Rejoin::ask_before_bootstrap(const Allowed& done, Instant until) {
    ports_.ask(MembershipPorts::Purpose::bootstrap, [this, done, until](const PeerAnswers& responses) {
        const bool undecided = peers_that(responses, are_in_a_cluster).empty() &&
                               rival_founder(responses, settings_.self) == Rival::must_give_up;
        if (undecided && !stopped_ && ports_.now() < until)
            return ports_.after(founder_poll, [this, done, until] { ask_before_bootstrap(done, until); });
        if (const auto reason = reason_not_to_found(responses); !reason.empty()) {
            bootstrapping_ = false;
            return done(reason);
        }
        ports_.pause_founder([this, done] {
            bootstrapping_ = false;
            if (stopped_ || !is_new()) return done(not_new);
            ports_.set_vote_hold({VoteHold::none});
            found();
            done({});
        });
    });
}

// Unlike `raft.bootstrap`, `conductor_bootstrap` is refused if a conductor is silent. The RPC port has no
// authentication, and a member that lost its disk must not be made to create a second cluster.
std::string Rejoin::reason_not_to_found(const PeerAnswers& responses) const {
    if (stopped_ || !is_new()) return not_new;
    if (const auto members = peers_that(responses, are_in_a_cluster); !members.empty())
        return std::string{not_new} + "; already in a cluster: " + members;
    if (const auto others = peers_that(responses, answer_as_another); !others.empty())
        return "cannot bootstrap while a conductor in peers.rpc responds under another id: " + others;
    if (rival_founder(responses, settings_.self) != Rival::none)
        return "another bootstrap is in progress: " + peers_that(responses, are_founding);
    if (const auto silent = peers_that(responses, have_not_answered); !silent.empty())
        return "cannot bootstrap while a conductor in peers.rpc does not respond: " + silent;
    return {};
}

// ---- the vote ----

void Rejoin::query_peers() {
    if (!asking()) return;
    querying_ = true;
    ports_.ask(MembershipPorts::Purpose::rejoin, [this](const PeerAnswers& responses) {
        querying_ = false;
        peers_responded(responses);
    });
}

void Rejoin::peers_responded(const PeerAnswers& responses) {
    finds_no_cluster_ =
        std::ranges::none_of(responses, have_not_answered) && std::ranges::none_of(responses, are_in_a_cluster);
    if (!asking()) return;
    if (wants_to_found_ && bootstrap_at_start(responses)) return;
    if (const auto listing = peers_that(responses, list_this_member); !listing.empty())
        return hold("listed by " + listing);
    // While a cluster is being formed, some conductors are not in it yet. It is enough that all have responded
    // and one knows the membership.
    if (std::ranges::none_of(responses, have_not_answered) && std::ranges::any_of(responses, are_in_a_cluster))
        return release("no conductor lists this node, its vote is free", responses);
    seen_unlisted_ = seen_unlisted_ || std::ranges::any_of(responses, [](const PeerAnswer& response) {
                         return response.membership != MembershipAnswer::silent && !answer_as_another(response);
                     });
    refuse_for_now();
    ports_.after(settings_.poll_interval, [this] { query_peers(); });
}

// Without `peers.rpc` only the candidate can be asked. If it is an op-conductor whose RPC port cannot be found,
// this member votes as op-conductor does, because it may be one of the first members of a new cluster.
void Rejoin::vote_requested(const consensus::Sender& candidate) {
    if (!asking() || querying_) return;  // the running query decides this vote too
    if (wants_to_found_) candidates_.insert(candidate.id);
    if (settings_.has_peers || wants_to_found_) return refuse_for_now();
    querying_ = true;
    ports_.ask_host_of(candidate, [this](const PeerAnswers& responses) {
        querying_ = false;
        candidate_responded(responses);
    });
}

void Rejoin::candidate_responded(const PeerAnswers& responses) {
    if (!asking()) return;
    if (std::ranges::any_of(responses, &PeerAnswer::raft_port_silent)) return refuse_for_now();
    if (const auto listing = peers_that(responses, list_this_member); !listing.empty())
        return hold("listed by " + listing);
    if (std::ranges::any_of(responses, are_in_a_cluster))
        return release("no conductor lists this node, its vote is free", responses);
    release("cannot ask any conductor whether this node was a member, voting anyway", responses);
}

// If a leader replicates a configuration that lists this member, the query ends and the vote is held.
void Rejoin::members_changed() {
    if (!asking()) return;
    const auto is_here = [&](const consensus::Server& server) {
        return server.id == settings_.self ||
               std::ranges::find(own_addresses_, server.address) != own_addresses_.end();
    };
    if (std::ranges::none_of(ports_.raft().latest_configuration().servers, is_here)) return;
    entries_received_ = true;
    hold("a leader sends it entries");
}

void Rejoin::vote_hold_changed(VoteHold hold) {
    // A new member often receives entries before any conductor has responded. That needs no warning.
    if (hold == VoteHold::held)
        ports_.write_log(
            {entries_received_ ? Level::info : Level::warn,
             "started without data but may be a member, not voting until the leader's log is stored",
             "vote_held",
             {{"why", why_held_}}});
    if (hold == VoteHold::none && held_) ports_.write_log({Level::info, "this node votes again", "vote_free"});
    held_ = hold == VoteHold::held;
}

// Refuses votes while no conductor lists this member and the responses are still incomplete.
void Rejoin::refuse_for_now() {
    ports_.set_vote_hold({VoteHold::asking, false});
}

// The second field of the request makes Raft ignore leaders for a while. A member that was not listed at its
// start is being added now. It keeps responding, because its leader needs that.
void Rejoin::hold(std::string why) {
    wants_to_found_ = false;
    why_held_ = std::move(why);
    ports_.set_vote_hold({VoteHold::held, !entries_received_ && !seen_unlisted_});
}

void Rejoin::release(const char* message, const PeerAnswers& responses) {
    const auto silent = peers_that(responses, have_not_answered);
    if (silent.empty() && !responses.empty()) {
        ports_.write_log({Level::info, message, "vote_free"});
    } else {
        ports_.write_log({Level::warn, message, "vote_free", {{"silent", silent}}});
    }
    ports_.set_vote_hold({VoteHold::none});
}

}  // namespace conductor::member
