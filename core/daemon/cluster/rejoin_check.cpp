#include "core/daemon/cluster/rejoin_check.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using consensus::VoteHold;
using peer_status::MembershipAnswer;

namespace {

std::string names_of(const std::vector<peer_status::PeerAnswer>& responses,
                     const std::vector<MembershipAnswer>& kinds) {
    std::string out;
    for (const auto& response : responses)
        if (std::ranges::find(kinds, response.membership) != kinds.end())
            out += (out.empty() ? "" : " ") + response.id.text();
    return out;
}

}  // namespace

RejoinCheck::RejoinCheck(asio::io_context& core, const config::Settings& settings,
                         peer_status::AddressBook book)
    : core_{core},
      raft_{settings.raft},
      interval_{settings.peers.poll_interval},
      book_{std::move(book)},
      query_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout},
      bootstrap_query_{core, ServerId{settings.raft.server_id},
                       std::max<Duration>(settings.peers.poll_timeout, std::chrono::seconds{1})},
      timer_{core} {}

// Handlers that call Raft are posted, because events arrive from inside a Raft step.
void RejoinCheck::listen_to(chain_log::Events& events) {
    events.vote_waits = [this](const consensus::Sender& candidate) {
        asio::post(core_, [this, candidate] { vote_requested(candidate); });
    };
    events.members_changed = [this, next = std::move(events.members_changed)] {
        next();
        asio::post(core_, [this] { members_changed(); });
    };
    events.vote_hold_changed = [this](VoteHold hold) {
        // A new member often receives entries before any conductor has responded. That needs no warning.
        if (hold == VoteHold::held)
            logging::log(
                entries_received_ ? logging::Level::info : logging::Level::warn,
                "started without data but may be a member, not voting until the leader's log is stored",
                {{"why", why_held_}, {"event", "vote_held"}});
        if (hold == VoteHold::none && held_) logging::info("this node votes again", {{"event", "vote_free"}});
        held_ = hold == VoteHold::held;
    };
}

bool RejoinCheck::query_before_listening(const consensus::StoredState& stored, std::function<void()> ready) {
    const bool has_state = stored.hard_state.term != Term{} || !stored.entries.empty() || stored.snapshot;
    if (has_state || raft_.join == config::Join::fresh || book_.listed().empty()) {
        ready();
        return false;
    }
    query_.ask(book_.listed(), [this, ready = std::move(ready)](const Responses& responses) {
        early_responses_ = responses;
        ready();
    });
    return true;
}

void RejoinCheck::begin(chain_log::ChainLog& raft_node, RaftAddress own, std::function<void()> bootstrap) {
    const auto stored_hold = raft_node.vote_hold();
    if (!stored_hold || stopped_) return;
    raft_node_ = &raft_node;
    own_ = std::move(own);
    query_.introduce({own_.configured, own_.header});
    if (!raft_.bootstrap) bootstrap = [] {};
    if (raft_.join == config::Join::fresh && *stored_hold != VoteHold::none) {
        logging::warn("raft.join is new, releasing the held vote", {{"event", "vote_lifted"}});
        raft_node.set_vote_hold({VoteHold::none});
        return bootstrap();
    }
    const bool blank = raft_node.is_blank() && *stored_hold == VoteHold::none;
    const bool bootstrap_without_peers = raft_.bootstrap && book_.listed().empty();
    if (raft_.join == config::Join::fresh || *stored_hold == VoteHold::held) return bootstrap();
    if (*stored_hold == VoteHold::none && (!blank || bootstrap_without_peers)) return bootstrap();

    if (raft_.bootstrap) pending_bootstrap_ = std::move(bootstrap);
    // If conductors can be asked, this member does not respond to leaders either until the query has ended,
    // which takes less than a second. Otherwise it may well be a new member, whose leader needs responses at
    // once.
    const bool query_now = raft_.bootstrap || !book_.listed().empty();
    raft_node.set_vote_hold({VoteHold::asking, query_now});
    members_changed();
    if (!asking() || !query_now) return;
    if (!early_responses_) return query_peers();
    peers_responded(query_.read_again(*std::exchange(early_responses_, {})));
}

bool RejoinCheck::is_new() const {
    return raft_node_->is_blank() && raft_node_->vote_hold() != VoteHold::held;
}

// Unlike `raft.bootstrap`, this refuses if a conductor is silent. The RPC port has no authentication, and a
// member that lost its disk must not be made to create a second cluster.
void RejoinCheck::allow_bootstrap(const control::OperatorDone& done) {
    const std::string not_new{"bootstrap only works on new clusters"};
    if (stopped_ || raft_node_ == nullptr) return done("cannot bootstrap while the conductor starts or stops");
    if (!is_new()) return done(not_new);
    if (std::exchange(bootstrapping_, true)) return done("another bootstrap is in progress");
    bootstrap_query_.ask(book_.listed(), [this, done, not_new](const Responses& responses) {
        bootstrapping_ = false;
        if (stopped_ || !is_new()) return done(not_new);
        const auto members = names_of(responses, {MembershipAnswer::listed, MembershipAnswer::not_listed});
        if (!members.empty()) return done(not_new + "; already in a cluster: " + members);
        const auto silent = names_of(responses, {MembershipAnswer::silent});
        if (!silent.empty())
            return done("cannot bootstrap while a conductor in peers.rpc does not respond: " + silent);
        raft_node_->set_vote_hold({VoteHold::none});
        done({});
    });
}

bool RejoinCheck::asking() const {
    return !stopped_ && raft_node_ != nullptr && raft_node_->vote_hold() == VoteHold::asking;
}

void RejoinCheck::query_peers() {
    if (!asking()) return;
    querying_ = true;
    query_.ask(book_.listed(), [this](const Responses& responses) {
        querying_ = false;
        peers_responded(responses);
    });
}

void RejoinCheck::peers_responded(const Responses& responses) {
    const auto bootstrap = std::exchange(pending_bootstrap_, {});
    if (!asking()) return;
    const auto in_cluster = names_of(responses, {MembershipAnswer::listed, MembershipAnswer::not_listed});
    if (bootstrap && !in_cluster.empty())
        logging::warn("another conductor is in a cluster already, not bootstrapping",
                      {{"peers", in_cluster}, {"event", "not_bootstrapping"}});
    if (const auto listing = names_of(responses, {MembershipAnswer::listed}); !listing.empty())
        return hold("listed by " + listing);
    if (bootstrap && in_cluster.empty()) {  // a silent conductor does not prevent `raft.bootstrap`
        release("no conductor reports a cluster, bootstrapping", responses);
        return bootstrap();
    }
    // While a cluster is being formed, some conductors are not in it yet. It is enough that all have responded
    // and one knows the membership.
    const bool all_answered = names_of(responses, {MembershipAnswer::silent}).empty();
    if (all_answered && !in_cluster.empty())
        return release("no conductor lists this node, its vote is free", responses);
    seen_unlisted_ = seen_unlisted_ || std::ranges::any_of(responses, [](const auto& response) {
                         return response.membership != MembershipAnswer::silent;
                     });
    refuse_for_now();
    timer_.expires_after(interval_);
    timer_.async_wait([this](const auto& error) {
        if (!error) query_peers();
    });
}

// Without `peers.rpc` only the candidate's host can be asked. If that fails too, this member votes as
// op-conductor does, because it may be one of the first members of a new cluster.
void RejoinCheck::vote_requested(const consensus::Sender& candidate) {
    if (!asking() || querying_) return;  // the running query decides this vote too
    if (!book_.listed().empty()) return refuse_for_now();
    const auto contact =
        book_.guess({candidate.id, candidate.address, consensus::Suffrage::voter}, own_.configured);
    querying_ = true;
    query_.ask(contact ? std::vector{*contact} : std::vector<peer_status::Contact>{},
               [this](const Responses& responses) {
                   querying_ = false;
                   candidate_responded(responses);
               });
}

void RejoinCheck::candidate_responded(const Responses& responses) {
    if (!asking()) return;
    if (const auto listing = names_of(responses, {MembershipAnswer::listed}); !listing.empty())
        return hold("listed by " + listing);
    if (!responses.empty() && responses.front().membership == MembershipAnswer::not_listed)
        return release("no conductor lists this node, its vote is free", responses);
    release("cannot ask any conductor whether this node was a member, voting anyway", responses);
}

// If a leader replicates a configuration that lists this member, the query ends and the vote is held.
void RejoinCheck::members_changed() {
    if (!asking()) return;
    const auto& servers = raft_node_->raft().latest_configuration().servers;
    const auto is_here = [&](const consensus::Server& server) {
        return server.id.text() == raft_.server_id || server.address == own_.configured ||
               server.address == own_.header;
    };
    if (std::ranges::none_of(servers, is_here)) return;
    entries_received_ = true;
    hold("a leader sends it entries");
}

// Refuses votes while no conductor lists this member and the responses are still incomplete.
void RejoinCheck::refuse_for_now() {
    raft_node_->set_vote_hold({VoteHold::asking, false});
}

// The second field of the request makes Raft ignore leaders for a while. A member that was not listed at its
// start is being added now. It keeps responding, because its leader needs that.
void RejoinCheck::hold(std::string why) {
    pending_bootstrap_ = {};
    timer_.cancel();
    why_held_ = std::move(why);
    raft_node_->set_vote_hold({VoteHold::held, !entries_received_ && !seen_unlisted_});
}

void RejoinCheck::release(const char* message, const Responses& responses) {
    const auto silent = names_of(responses, {MembershipAnswer::silent});
    const bool certain = silent.empty() && !responses.empty();
    if (certain) {
        logging::info(message, {{"event", "vote_free"}});
    } else {
        logging::warn(message, {{"silent", silent}, {"event", "vote_free"}});
    }
    raft_node_->set_vote_hold({VoteHold::none});
}

asio::awaitable<void> RejoinCheck::stop() {
    stopped_ = true;
    pending_bootstrap_ = {};
    timer_.cancel();
    co_await query_.stop();
    co_await bootstrap_query_.stop();
}

}  // namespace conductor::daemon
