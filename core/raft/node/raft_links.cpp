#include "core/raft/node/raft_links.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>
#include <variant>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/consensus/membership.hpp"
#include "core/raft/node/node_loop.hpp"

namespace conductor::raft_node {

namespace asio = boost::asio;

namespace {

// hashicorp/raft starts an election at least every 2 s.
constexpr std::chrono::seconds remembered_candidacy{10};
constexpr std::chrono::seconds longest_retry{15};  // of a request that fails

transport::AcceptorOptions inbound_options(const RaftLinks::Options& options) {
    auto inbound = options.inbound;
    inbound.tls = options.tls;
    return inbound;
}

}  // namespace

RaftLinks::RaftLinks(asio::io_context& core, ServerId self, Options options)
    : core_{core},
      self_{std::move(self), {}},
      options_{std::move(options)},
      watch_{core_, watch_deps()},
      acceptor_{core_.get_executor(), self_, inbound_options(options_), acceptor_events()} {}

Result<void> RaftLinks::listen(const std::string& host, std::uint16_t port) {
    return acceptor_.listen(host, port);
}

void RaftLinks::introduce(std::string address) {
    self_.address = std::move(address);
    acceptor_.introduce(self_);
}

asio::awaitable<void> RaftLinks::stop() {
    stopped_ = true;
    co_await acceptor_.stop();
    co_await watch_.stop();
    co_await tasks_.stop();
    for (auto& [id, peer] : peers_) co_await peer.link->stop();
    peers_.clear();
}

void RaftLinks::tls_changed() {
    if (stopped_) return;
    acceptor_.tls_changed();
    for (auto& [id, peer] : peers_) peer.link->review_tls();
}

std::vector<RaftLinks::PlainPeer> RaftLinks::plain_peers() const {
    const bool off = tls::current(options_.tls).mode == tls::Mode::off;
    std::vector<PlainPeer> plain;
    for (const auto& [id, peer] : peers_) {
        if (peer.removal) continue;
        if (!off && !peer.link->why_no_tls().empty()) {
            plain.push_back({id, peer.link->why_no_tls()});
        } else if (peer.link->has_plain_connection() || acceptor_.has_plain_connection(id)) {
            plain.push_back({id, off ? "tls.mode is off" : "a connection without TLS is still open"});
        }
    }
    return plain;
}

// ---- incoming requests ----

transport::AcceptorEvents RaftLinks::acceptor_events() {
    transport::AcceptorEvents events;
    events.on_request = [this](consensus::Connection connection, consensus::Exchange exchange,
                               const consensus::Sender& from, consensus::Message message) {
        if (raft_node_ == nullptr || stopped_) return acceptor_.close_connection(exchange);
        if (auto refusal = check_request(from, message))
            return post({from.id, exchange, consensus::ErrorReply{std::move(*refusal)}}, {});
        if (const auto* request = std::get_if<consensus::VoteRequest>(&message))
            record_candidacy(from.id, *request);
        raft_node_->receive({exchange, from, std::move(message), connection});
    };
    events.on_question = [this](consensus::Exchange exchange, const consensus::Sender& from,
                                const transport::AskedQuestion& asked) {
        const auto& reporter = asked.question.full ? full_reporter_ : reporter_;
        if (!reporter || stopped_) return false;
        const auto own = guard_ != nullptr ? guard_->mark() : consensus::ClusterId{};
        if (!own.empty() && from.cluster && !from.cluster->empty() && from.cluster != own) return false;
        if (asked.first && raft_node_ != nullptr) raft_node_->sign_of_life(from.id);
        if (asked.question.full && !admits_(asked)) return false;
        reporter([this, exchange](const std::string& text) { acceptor_.send_report(exchange, text); });
        return true;
    };
    events.on_left = [this](const ServerId& member) {
        if (options_.fast_failover && !stopped_) watch_.left(member);
    };
    events.on_certified = [this](const ServerId& member) {
        if (const auto peer = peers_.find(member); peer != peers_.end() && !stopped_)
            peer->second.link->review_tls();
    };
    events.knows = [this](const std::string& id, const std::string& address) {
        return is_known_sender(id, address);
    };
    return events;
}

std::optional<std::string> RaftLinks::check_request(const consensus::Sender& from,
                                                    const consensus::Message& request) {
    if (guard_ != nullptr)
        if (auto refusal = guard_->check_request(from, request)) return refusal;
    // Another member's address leads to this node, through a wildcard or a second address of this host. If the
    // request were handled, a leader would keep deposing itself and a candidate would get two votes.
    if (from.id == self_.id) return "this is " + self_.id.text() + " itself";
    return std::nullopt;
}

// In a long request the sender's address arrives before the large fields and the id. It can differ from the
// address in the configuration, which may be a host name.
bool RaftLinks::is_known_sender(const std::string& id, const std::string& address) const {
    if (members_.servers.empty()) return true;  // a new member must accept a leader that it does not know yet
    const auto named = [&](const auto& server) {
        return (!id.empty() && server.id.text() == id) || (!address.empty() && server.address == address);
    };
    if (std::ranges::any_of(members_.servers, named)) return true;
    return raft_node_ != nullptr && named(raft_node_->leader());
}

// Uses the address of the link: the address in the leader's header may not be reachable.
std::optional<Suspect> RaftLinks::suspect(const ServerId& id) const {
    const auto peer = peers_.find(id);
    if (stopped_ || raft_node_ == nullptr || peer == peers_.end()) return std::nullopt;
    const auto followed = raft_node_->followed();
    if (!followed || followed->leader != id) return std::nullopt;
    return Suspect{peer->second.link->address(), followed->term, followed->heard};
}

LeaderWatch::Dependencies RaftLinks::watch_deps() {
    return {[this](const ServerId& id) { return suspect(id); }, &refuses_connections,
            [this](const ServerId& id, const Suspect& gone) {
                logging::info("the leader's host refuses connections, starting the election early",
                              {{"leader", id}, {"addr", gone.address}, {"event", "leader_gone"}});
                raft_node_->leader_gone(id);
            }};
}

// ---- outgoing requests ----

void RaftLinks::link_to(const ServerId& id, const std::string& address) {
    auto& peer = peers_[id];
    const bool returns = std::exchange(peer.removal, std::nullopt).has_value();
    if (returns || (peer.link && peer.link->address() != address)) peer.misplaced = false;
    if (peer.link) return peer.link->set_address(address);
    peer.link =
        std::make_unique<transport::PeerLink>(core_.get_executor(), self_, consensus::Sender{id, address},
                                              options_.connections, link_events(id), options_.tls);
    peer.link->replace_bulk_by(loss_rule_);
}

void RaftLinks::set_members(const consensus::Configuration& members) {
    if (stopped_) return;
    members_ = members;
    for (const auto& server : members.servers)
        if (server.id != self_.id) link_to(server.id, server.address);
    for (auto& [id, peer] : peers_) {
        const bool member =
            std::ranges::find(members.servers, id, &consensus::Server::id) != members.servers.end();
        if (member || peer.removal) continue;
        peer.removal = ++last_removal_;
        tasks_.spawn(core_.get_executor(), close_removed(id, *peer.removal));
    }
}

asio::awaitable<void> RaftLinks::close_removed(ServerId id, std::uint64_t removal) {
    asio::steady_timer timer{core_, options_.removal_grace};
    const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
    const auto place = peers_.find(id);
    if (cancelled || place == peers_.end() || place->second.removal != removal) co_return;
    const auto link = std::move(place->second.link);
    peers_.erase(place);
    co_await link->stop();
}

void RaftLinks::update_mark() {
    if (guard_ == nullptr) return;
    const auto mark = guard_->mark();
    if (std::exchange(self_.cluster, mark) == mark) return;
    acceptor_.introduce(self_);
    for (auto& [id, peer] : peers_) peer.link->introduce(self_);
}

void RaftLinks::post(consensus::OutgoingMessage outgoing, RequestBody body) {
    if (stopped_) return;
    update_mark();
    if (!expects_reply(outgoing.message)) return acceptor_.reply(outgoing.exchange, outgoing.message);
    if (const auto peer = peers_.find(outgoing.to); peer != peers_.end()) {
        const auto* request = std::get_if<consensus::VoteRequest>(&outgoing.message);
        if (request != nullptr && request->ballot == consensus::Ballot::pre_vote)
            peer->second.pre_vote = outgoing.exchange;
        return peer->second.link->send(outgoing.exchange, outgoing.message, body.entries,
                                       std::move(body.payload));
    }
    asio::post(core_, [this, id = outgoing.to, exchange = outgoing.exchange] {
        if (!stopped_) raft_node_->unanswered({id, exchange, "not a member", true});
    });
}

void RaftLinks::ask_for_report(const ServerId& member, transport::ReportDone done,
                               const wire::Question& question) {
    const auto peer = peers_.find(member);
    if (stopped_ || peer == peers_.end()) return done(ErrorText{"not a member"});
    update_mark();
    peer->second.link->ask_for_report(question, std::move(done));
}

// The link closes like that of a removed member: at the next question, or with the next configuration.
void RaftLinks::ask_stranger(const consensus::Sender& server, transport::ReportDone done) {
    set_members(members_);
    if (!stopped_ && std::ranges::count(members_.servers, server.id, &consensus::Server::id) == 0)
        link_to(server.id, server.address);
    ask_for_report(server.id, std::move(done), {.of_stranger = true});
}

void RaftLinks::reopen_bulk(const ServerId& member) {
    if (const auto peer = peers_.find(member); peer != peers_.end()) peer->second.link->reopen_bulk();
}

bool RaftLinks::delivers_to(const ServerId& member) {
    const auto peer = peers_.find(member);
    return peer != peers_.end() && peer->second.link->bulk_advances();
}

transport::LinkEvents RaftLinks::link_events(const ServerId& peer) {
    transport::LinkEvents events;
    events.on_reply = [this, peer](consensus::Exchange exchange, const consensus::Message& message) {
        mark_responsive(peer);
        if (!stopped_) raft_node_->receive({exchange, {peer, {}}, message, {}});
    };
    events.on_unanswered = [this, peer](consensus::Exchange exchange, const std::string& why,
                                        transport::Sent sent) { handle_unanswered(peer, exchange, why, sent); };
    events.check = [this, peer](const consensus::Sender& from, const consensus::Message& answer) {
        return check_answer(peer, from, answer);
    };
    return events;
}

// Logs once for each time that a member's address begins to lead to another server.
std::optional<std::string> RaftLinks::check_answer(const ServerId& addressee, const consensus::Sender& from,
                                                   const consensus::Message& answer) {
    if (stopped_) return std::nullopt;
    auto refusal = guard_ != nullptr ? guard_->check_answer(addressee, from, answer)
                                     : consensus::wrong_responder(addressee, from);
    const auto peer = peers_.find(addressee);
    if (peer == peers_.end() || from.id.empty()) return refusal;
    if (std::exchange(peer->second.misplaced, refusal.has_value()) || !refusal) return refusal;
    const bool own_cluster = !from.cluster || from.cluster->empty() || from.cluster == self_.cluster;
    if (own_cluster && from.id != addressee && consensus::find_server(members_, from.id) != nullptr) {
        logging::warn("this member's address leads to another member, whose responses do not count for it",
                      {{"id", addressee}, {"other", from.id}, {"event", "member_doubled"}});
    } else {
        logging::warn(
            "this member's address leads to a server outside the cluster, whose responses do not count",
            {{"id", addressee},
             {"addr", peer->second.link->address()},
             {"why", *refusal},
             {"event", "member_stranger"}});
    }
    return refusal;
}

// hashicorp/raft before v1.7 closes the connection on a pre-vote and campaigns without one. Such a voter must
// be recognised: if it has the shorter log and is needed for a majority, it cannot win, and no other member
// would get past the pre-vote.
void RaftLinks::record_candidacy(const ServerId& id, const consensus::VoteRequest& request) {
    const auto place = peers_.find(id);
    if (place == peers_.end() || request.transfer) return;
    auto& peer = place->second;
    if (request.ballot == consensus::Ballot::pre_vote) {
        peer.own_pre_vote = request.term;
        peer.direct_vote.reset();
    } else if (request.term != peer.own_pre_vote) {
        peer.direct_vote = now();
    }
}

bool RaftLinks::lacks_pre_vote(const Peer& peer, consensus::Exchange exchange, transport::Sent sent) {
    return sent == transport::Sent::hung_up && peer.pre_vote == exchange && peer.direct_vote &&
           now() - *peer.direct_vote < remembered_candidacy;
}

// Logs when a member stops responding, warns if that lasts, and logs when it responds again.
void RaftLinks::handle_unanswered(const ServerId& id, consensus::Exchange exchange, const std::string& why,
                                  transport::Sent sent) {
    if (stopped_) return;
    const auto peer = peers_.find(id);
    if (peer != peers_.end() && lacks_pre_vote(peer->second, exchange, sent))  // treat as an explicit error
        return raft_node_->receive({exchange, {id, {}}, consensus::ErrorReply{"unexpected command"}, {}});
    if (peer != peers_.end()) {
        auto& absence = peer->second.absence;
        // A follower sends no requests, so it has not seen whether the member was back meanwhile.
        if (absence && !absence->warned && now() - absence->since > longest_retry) absence.reset();
        const bool begins = !absence;
        if (begins) absence = Absence{now()};
        if (begins || absence->becomes_warning(now()))
            logging::log(begins ? logging::Level::info : logging::Level::warn, "raft member does not answer",
                         {{"id", id}, {"addr", peer->second.link->address()}, {"err", why}});
    }
    raft_node_->unanswered({id, exchange, why, sent == transport::Sent::never});
}

void RaftLinks::mark_responsive(const ServerId& id) {
    if (const auto peer = peers_.find(id);
        peer != peers_.end() && !peer->second.misplaced && std::exchange(peer->second.absence, std::nullopt))
        logging::info("raft member answers again", {{"id", id}, {"addr", peer->second.link->address()}});
}

}  // namespace conductor::raft_node
