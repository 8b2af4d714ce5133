#include "core/daemon/cluster/membership_queries.hpp"

#include <algorithm>
#include <utility>

namespace conductor::daemon {

MembershipQueries::MembershipQueries(boost::asio::io_context& core, const config::Settings& settings,
                                     peer_status::AddressBook book)
    : book_{std::move(book)},
      query_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout},
      bootstrap_query_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout},
      sole_voter_query_{core, ServerId{settings.raft.server_id}, settings.peers.poll_timeout} {}

void MembershipQueries::ask_early(std::function<void()> ready) {
    query_.ask(book_.listed(), [this, ready = std::move(ready)](const member::PeerAnswers& responses) {
        early_responses_ = responses;
        ready();
    });
}

std::optional<member::PeerAnswers> MembershipQueries::introduce(RaftAddress own) {
    own_ = std::move(own);
    const std::vector<std::string> addresses{own_.configured, own_.header};
    query_.introduce(addresses);
    sole_voter_query_.introduce(addresses);
    if (!early_responses_) return std::nullopt;
    return query_.read_again(*std::exchange(early_responses_, {}));
}

void MembershipQueries::ask(member::MembershipPorts::Purpose purpose, Answered done) {
    using enum member::MembershipPorts::Purpose;
    if (purpose == rejoin) return query_.ask(book_.listed(), std::move(done));
    (purpose == bootstrap ? bootstrap_query_ : sole_voter_query_).ask(book_.listed(), std::move(done));
}

void MembershipQueries::ask_host_of(const consensus::Sender& candidate, Answered done) {
    const auto contact =
        book_.guess({candidate.id, candidate.address, consensus::Suffrage::voter}, own_.configured);
    query_.ask(contact ? std::vector{*contact} : std::vector<peer_status::Contact>{}, std::move(done));
}

boost::asio::awaitable<void> MembershipQueries::stop() {
    co_await query_.stop();
    co_await bootstrap_query_.stop();
    co_await sole_voter_query_.stop();
}

}  // namespace conductor::daemon
