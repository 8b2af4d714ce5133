// A member's port to the other conductors: it polls them, asks for their membership, and logs changes. Core
// thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/conductor/member/ports.hpp"
#include "core/conductor/peer_status/poller.hpp"
#include "core/config/settings.hpp"
#include "core/daemon/cluster/allow_check.hpp"
#include "core/daemon/cluster/membership_queries.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/node/raft_links.hpp"

namespace conductor::daemon {

/// Parses `peers.rpc` and reads its token files. The error names the entry. A bad entry fails the start,
/// because a member that is never polled would look like a dead one.
[[nodiscard]] Result<peer_status::AddressBook, ErrorText> address_book(const config::Settings& settings);

class PeerWatch final : public member::PeerPort {
public:
    using Answered = MembershipQueries::Answered;
    PeerWatch(boost::asio::io_context& core, const config::Settings& settings, peer_status::AddressBook book);
    /// The polls fill `table`, which outlives stop(). `polled` follows each round.
    void fill(peer_status::Table& table, std::function<void()> polled);

    /// Call it before the first poll. `links` outlives stop().
    void open(raft_node::RaftLinks& links) { links_ = &links; }
    void poll(const control::MembershipView& membership) override;
    void poll_again() override { poller_->poll_now(); }
    [[nodiscard]] std::string rpc_url(const ServerId& id) const override;
    void ask(member::MembershipPorts::Purpose purpose, Answered done) override {
        queries_.ask(purpose, std::move(done));
    }
    void ask_stranger(const consensus::Sender& server, Reported done) override;
    void ask_host_of(const consensus::Sender& candidate, Answered done) override;

    [[nodiscard]] MembershipQueries& queries() { return queries_; }
    [[nodiscard]] const peer_status::AddressBook& book() const { return book_; }
    /// Call it before destruction.
    boost::asio::awaitable<void> stop();

private:
    void learn(const peer_status::Status& status);
    void take(const peer_status::Note& note);
    void warn_of_absences();
    void log(const peer_status::Note& note, logging::Level of_silence) const;

    boost::asio::io_context& core_;
    const config::Settings& settings_;
    peer_status::AddressBook book_;
    raft_node::RaftLinks* links_{nullptr};
    std::vector<consensus::Server> servers_;
    std::vector<peer_status::Contact> contacts_;
    std::map<ServerId, std::pair<peer_status::Note, raft_node::Absence>> absent_;
    std::optional<peer_status::Poller> poller_;
    MembershipQueries queries_{core_, settings_, book_};
    AllowCheck allowed_{core_, settings_.raft};
};

}  // namespace conductor::daemon
