// Asks other conductors for their membership, on behalf of the rules for joining and founding a cluster. Core
// thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>

#include "core/conductor/member/membership_ports.hpp"
#include "core/conductor/peer_status/membership_query.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/cluster/raft_port.hpp"

namespace conductor::daemon {

class MembershipQueries {
public:
    using Answered = member::MembershipPorts::Answered;
    MembershipQueries(boost::asio::io_context& core, const config::Settings& settings,
                      peer_status::AddressBook book);

    /// The query before the Raft port opens. `ready` is called when all conductors have responded or timed out.
    void ask_early(std::function<void()> ready);
    /// Tells the queries this member's addresses, and returns the answers of ask_early(), if it was called.
    [[nodiscard]] std::optional<member::PeerAnswers> introduce(RaftAddress own);
    /// As in member::MembershipPorts.
    void ask(member::MembershipPorts::Purpose purpose, Answered done);
    void ask_host_of(const consensus::Sender& candidate, Answered done);
    /// Call it before destruction.
    boost::asio::awaitable<void> stop();

private:
    peer_status::AddressBook book_;
    peer_status::MembershipQuery query_;
    peer_status::MembershipQuery bootstrap_query_;
    peer_status::MembershipQuery sole_voter_query_;
    RaftAddress own_;
    std::optional<member::PeerAnswers> early_responses_;
};

}  // namespace conductor::daemon
