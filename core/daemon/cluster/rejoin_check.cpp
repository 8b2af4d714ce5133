#include "core/daemon/cluster/rejoin_check.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "core/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using consensus::VoteHold;
using peer_status::MembershipAnswer;

namespace {

std::string names_of(const std::vector<peer_status::PeerAnswer>& heard,
                     const std::vector<MembershipAnswer>& words) {
    std::string out;
    for (const auto& one : heard)
        if (std::ranges::find(words, one.membership) != words.end())
            out += (out.empty() ? "" : " ") + one.who.text();
    return out;
}

bool all_say(const std::vector<peer_status::PeerAnswer>& heard, MembershipAnswer membership) {
    return std::ranges::all_of(
        heard, [&](const peer_status::PeerAnswer& one) { return one.membership == membership; });
}

}  // namespace

RejoinCheck::RejoinCheck(asio::io_context& core, const config::Settings& settings,
                         peer_status::AddressBook book)
    : core_{core},
      raft_{settings.raft},
      interval_{settings.peers.poll_interval},
      book_{std::move(book)},
      call_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout},
      bootstrap_query_{core, ServerId{settings.raft.server_id},
                       std::max<Duration>(settings.peers.poll_timeout, std::chrono::seconds{1})},
      timer_{core} {}

// From inside a step of the replica: what follows comes after it.
void RejoinCheck::listen_to(raft_node::Events& events) {
    events.vote_waits = [this](const consensus::Sender& candidate) {
        asio::post(core_, [this, candidate] { candidate_came(candidate); });
    };
    events.members_changed = [this, next = std::move(events.members_changed)] {
        next();
        asio::post(core_, [this] { members_changed(); });
    };
    events.vote_hold_changed = [this](VoteHold hold) {
        // A new member is fed before anybody has answered as often as not; a person need not look at that.
        if (hold == VoteHold::held)
            logging::log(fed_ ? logging::Level::info : logging::Level::warn,
                         "this node may have forgotten its vote, it gives none before a leader has fed it",
                         {{"why", why_held_}, {"event", "vote_held"}});
        if (hold == VoteHold::none && held_) logging::info("this node votes again", {{"event", "vote_free"}});
        held_ = hold == VoteHold::held;
    };
}

bool RejoinCheck::ask_first(const consensus::StoredState& stored, std::function<void()> ready) {
    const bool has_past = stored.hard_state.term != Term{} || !stored.entries.empty() || stored.snapshot;
    if (has_past || raft_.join == config::Join::fresh || book_.listed().empty()) {
        ready();
        return false;
    }
    call_.ask(book_.listed(), [this, ready = std::move(ready)](const PeerAnswer& heard) {
        first_ = heard;
        ready();
    });
    return true;
}

void RejoinCheck::begin(raft_node::RaftNode& raft_node, RaftAddress own, std::function<void()> found) {
    const auto known = raft_node.vote_hold();
    if (!known || stopped_) return;
    raft_node_ = &raft_node;
    own_ = std::move(own);
    call_.introduce({own_.configured, own_.header});
    if (!raft_.bootstrap) found = [] {};
    if (raft_.join == config::Join::fresh && *known != VoteHold::none) {
        logging::warn("raft.join is new: the vote that was held is free", {{"event", "vote_lifted"}});
        raft_node.set_vote_hold({VoteHold::none});
        return found();
    }
    const bool blank = raft_node.is_blank() && *known == VoteHold::none;
    const bool alone = raft_.bootstrap && book_.listed().empty();
    if (raft_.join == config::Join::fresh || *known == VoteHold::held) return found();
    if (*known == VoteHold::none && (!blank || alone)) return found();

    if (raft_.bootstrap) found_ = std::move(found);
    // Where somebody can be asked, leaders wait for the answer too: it takes a fraction of a second. Otherwise
    // this is a new member as often as not, whose leader needs its answers from the first moment on.
    const bool first = raft_.bootstrap || !book_.listed().empty();
    raft_node.set_vote_hold({VoteHold::asking, first});
    members_changed();
    if (!asking() || !first) return;
    if (!first_) return ask_listed();
    heard_listed(call_.read_again(*std::exchange(first_, {})));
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
    bootstrap_query_.ask(book_.listed(), [this, done, not_new](const PeerAnswer& heard) {
        bootstrapping_ = false;
        if (stopped_ || !is_new()) return done(not_new);
        const auto members = names_of(heard, {MembershipAnswer::listed, MembershipAnswer::not_listed});
        if (!members.empty()) return done(not_new + "; already in a cluster: " + members);
        const auto silent = names_of(heard, {MembershipAnswer::silent});
        if (!silent.empty())
            return done("cannot bootstrap while a conductor in peers.rpc does not respond: " + silent);
        raft_node_->set_vote_hold({VoteHold::none});
        done({});
    });
}

bool RejoinCheck::asking() const {
    return !stopped_ && raft_node_ != nullptr && raft_node_->vote_hold() == VoteHold::asking;
}

void RejoinCheck::ask_listed() {
    if (!asking()) return;
    calling_ = true;
    call_.ask(book_.listed(), [this](const PeerAnswer& heard) {
        calling_ = false;
        heard_listed(heard);
    });
}

void RejoinCheck::heard_listed(const PeerAnswer& heard) {
    const auto found = std::exchange(found_, {});
    if (!asking()) return;
    const auto groups = names_of(heard, {MembershipAnswer::listed, MembershipAnswer::not_listed});
    if (found && !groups.empty())
        logging::warn("another conductor is in a group already, this node does not found one",
                      {{"peers", groups}, {"event", "not_bootstrapping"}});
    if (const auto who = names_of(heard, {MembershipAnswer::listed}); !who.empty())
        return hold("listed by " + who);
    if (found && groups.empty()) {  // P-36: silence does not hold a bootstrap back
        release("no conductor reports a group, this node founds one", heard);
        return found();
    }
    // In a group that is being formed some are in none yet; they have answered, and the one that is in it
    // knows.
    const bool all_answered = names_of(heard, {MembershipAnswer::silent}).empty();
    if (all_answered && !groups.empty())
        return release("no conductor lists this node, its vote is free", heard);
    unknown_ = unknown_ || std::ranges::any_of(heard, [](const auto& one) {
                   return one.membership != MembershipAnswer::silent;
               });
    refuse_for_now();
    timer_.expires_after(interval_);
    timer_.async_wait([this](const auto& error) {
        if (!error) ask_listed();
    });
}

// Without a list there is only the host of whoever asks for the vote. Where nobody can be asked at all it votes
// as Go does, for it may be one of the first members of a new group.
void RejoinCheck::candidate_came(const consensus::Sender& candidate) {
    if (!asking() || calling_) return;  // what is being asked settles this vote too
    if (!book_.listed().empty()) return refuse_for_now();
    const auto contact =
        book_.guess({candidate.id, candidate.address, consensus::Suffrage::voter}, own_.configured);
    calling_ = true;
    call_.ask(contact ? std::vector{*contact} : std::vector<peer_status::Contact>{},
              [this](const PeerAnswer& heard) {
                  calling_ = false;
                  heard_candidate(heard);
              });
}

void RejoinCheck::heard_candidate(const PeerAnswer& heard) {
    if (!asking()) return;
    if (const auto who = names_of(heard, {MembershipAnswer::listed}); !who.empty())
        return hold("listed by " + who);
    if (!heard.empty() && all_say(heard, MembershipAnswer::not_listed))
        return release("no conductor lists this node, its vote is free", heard);
    release("no conductor can be asked whether this node has forgotten a vote, it votes", heard);
}

// Whoever feeds this node lists it.
void RejoinCheck::members_changed() {
    if (!asking()) return;
    const auto& servers = raft_node_->raft().latest_configuration().servers;
    const auto is_here = [&](const consensus::Server& server) {
        return server.id.text() == raft_.server_id || server.address == own_.configured ||
               server.address == own_.header;
    };
    if (std::ranges::none_of(servers, is_here)) return;
    fed_ = true;
    hold("a leader feeds it");
}

// Nobody has said yet that this node is a member, and somebody has said nothing.
void RejoinCheck::refuse_for_now() {
    raft_node_->set_vote_hold({VoteHold::asking, false});
}

// Who was unknown when it began is being added now, and its leader needs its answers.
void RejoinCheck::hold(std::string why) {
    found_ = {};
    timer_.cancel();
    why_held_ = std::move(why);
    raft_node_->set_vote_hold({VoteHold::held, !fed_ && !unknown_});
}

void RejoinCheck::release(const char* message, const PeerAnswer& unheard) {
    const auto silent = names_of(unheard, {MembershipAnswer::silent});
    const bool certain = silent.empty() && !unheard.empty();
    if (certain) {
        logging::info(message, {{"event", "vote_free"}});
    } else {
        logging::warn(message, {{"silent", silent}, {"event", "vote_free"}});
    }
    raft_node_->set_vote_hold({VoteHold::none});
}

asio::awaitable<void> RejoinCheck::stop() {
    stopped_ = true;
    found_ = {};
    timer_.cancel();
    co_await call_.stop();
    co_await bootstrap_query_.stop();
}

}  // namespace conductor::daemon
