#include "core/daemon/cluster/rejoin_check.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

MembershipSettings membership_settings(const config::Settings& settings, const peer_status::AddressBook& book) {
    return {ServerId{settings.raft.server_id},
            settings.raft.bootstrap,
            settings.raft.join == config::Join::fresh,
            !book.listed().empty(),
            settings.peers.poll_interval,
            settings.compat_go};
}

// For the queries in which a slow conductor should not be taken for a silent one.
Duration patient_limit(const config::Settings& settings) {
    return std::max<Duration>(settings.peers.poll_timeout, std::chrono::seconds{1});
}

asio::awaitable<void> call_after(Duration delay, std::function<void()> action) {
    co_await pause_for(delay);
    action();
}

}  // namespace

RejoinCheck::RejoinCheck(asio::io_context& core, const config::Settings& settings,
                         peer_status::AddressBook book, Hooks hooks)
    : core_{core},
      book_{std::move(book)},
      hooks_{std::move(hooks)},
      query_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout},
      bootstrap_query_{core, ServerId{settings.raft.server_id}, patient_limit(settings)},
      sole_voter_query_{core, ServerId{settings.raft.server_id}, patient_limit(settings)},
      rejoin_{membership_settings(settings, book_), *this},
      sole_voter_{membership_settings(settings, book_), *this} {}

// Handlers that call Raft are posted, because events arrive from inside a Raft step.
void RejoinCheck::listen_to(chain_log::Events& events) {
    events.vote_waits = [this](const consensus::Sender& candidate) {
        asio::post(core_, [this, candidate] { rejoin_.vote_requested(candidate); });
    };
    events.members_changed = [this, next = std::move(events.members_changed)] {
        next();
        asio::post(core_, [this] {
            rejoin_.members_changed();
            sole_voter_.members_changed();
            hooks_.objection(sole_voter_.objection());
        });
    };
    events.vote_hold_changed = [this](consensus::VoteHold hold) { rejoin_.vote_hold_changed(hold); };
}

bool RejoinCheck::query_before_listening(const consensus::StoredState& stored, std::function<void()> ready) {
    if (!rejoin_.asks_before_listening(stored)) {
        ready();
        return false;
    }
    query_.ask(book_.listed(), [this, ready = std::move(ready)](const PeerAnswers& responses) {
        early_responses_ = responses;
        ready();
    });
    return true;
}

void RejoinCheck::open(chain_log::ChainLog& raft_node) {
    raft_node_ = &raft_node;
    sole_voter_.prepare();
}

void RejoinCheck::begin(RaftAddress own, std::function<void()> bootstrap) {
    own_ = std::move(own);
    const std::vector<std::string> addresses{own_.configured, own_.header};
    query_.introduce(addresses);
    sole_voter_query_.introduce(addresses);
    if (early_responses_) early_responses_ = query_.read_again(std::move(*early_responses_));
    sole_voter_.begin();
    rejoin_.begin(addresses, std::exchange(early_responses_, {}), std::move(bootstrap));
}

bool RejoinCheck::waive_awaited() {
    if (!sole_voter_.waive()) return false;
    hooks_.objection(sole_voter_.objection());
    return true;
}

void RejoinCheck::ask(Purpose purpose, Answered done) {
    if (purpose == Purpose::rejoin) return query_.ask(book_.listed(), std::move(done));
    if (purpose == Purpose::bootstrap) return bootstrap_query_.ask(book_.listed(), std::move(done));
    sole_voter_query_.ask(book_.listed(), [this, done = std::move(done)](const PeerAnswers& responses) {
        done(responses);
        hooks_.objection(sole_voter_.objection());
    });
}

void RejoinCheck::ask_host_of(const consensus::Sender& candidate, Answered done) {
    const auto contact =
        book_.guess({candidate.id, candidate.address, consensus::Suffrage::voter}, own_.configured);
    query_.ask(contact ? std::vector{*contact} : std::vector<peer_status::Contact>{}, std::move(done));
}

void RejoinCheck::after(Duration delay, std::function<void()> action) {
    timers_.spawn(core_.get_executor(), call_after(delay, std::move(action)));
}

Instant RejoinCheck::now() const {
    return conductor::now();
}

void RejoinCheck::log(const MembershipLine& line) {
    auto level = logging::Level::info;
    if (line.level == MembershipLine::Level::warn) level = logging::Level::warn;
    if (line.level == MembershipLine::Level::error) level = logging::Level::error;
    if (line.key == nullptr) return logging::log(level, line.message, {{"event", line.event}});
    logging::log(level, line.message, {{line.key, line.value}, {"event", line.event}});
}

asio::awaitable<void> RejoinCheck::stop() {
    rejoin_.stop();
    sole_voter_.stop();
    co_await timers_.stop();
    co_await query_.stop();
    co_await bootstrap_query_.stop();
    co_await sole_voter_query_.stop();
}

}  // namespace conductor::daemon
