// Connects the node loop to the other members, in the wire format of hashicorp/raft: one listening port, and
// one link for each member of the latest configuration. Addresses are resolved at every dial. Everything runs
// on the core thread. A heartbeat waits neither for the disk nor for a large message on another connection.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/raft/node/absence.hpp"
#include "core/raft/node/identity_guard.hpp"
#include "core/raft/node/leader_watch.hpp"
#include "core/raft/node/links.hpp"
#include "core/raft/transport/acceptor.hpp"
#include "core/raft/transport/peer_link.hpp"

namespace conductor::raft_node {

class NodeLoop;

class RaftLinks final : public Links {
public:
    struct Options {
        transport::AcceptorOptions inbound;
        transport::RpcConnectionOptions connections;
        /// How long the link to a removed member stays open, so that it can receive the entry that removes it.
        std::chrono::milliseconds removal_grace{1000};
        /// `raft.fast-failover`: report a leader whose host refuses connections.
        bool fast_failover{true};
        /// For both directions; it replaces `inbound.tls`.
        tls::LivePolicy tls;
    };
    struct PlainPeer {
        ServerId id;
        std::string why;
    };
    RaftLinks(boost::asio::io_context& core, ServerId self, Options options);

    /// Opens the port; 0 picks a free one. Until open(), a request closes its connection. Fails as
    /// Acceptor::listen does.
    [[nodiscard]] Result<void> listen(const std::string& host, std::uint16_t port);
    [[nodiscard]] std::uint16_t port() const { return acceptor_.port(); }
    /// Sets the address in this node's message headers. Call it once, in the same handler as listen().
    void introduce(std::string address);
    /// Passes messages to `raft_node` from now on. Both must live as long as the core thread runs. Without
    /// `guard` this node knows no cluster id, as hashicorp/raft.
    void open(NodeLoop& raft_node, IdentityGuard* guard = nullptr) {
        raft_node_ = &raft_node;
        guard_ = guard;
    }
    /// Closes the port and all links, and drops later messages. Must finish before destruction.
    boost::asio::awaitable<void> stop();

    /// Call after the policy has changed. Connections that it no longer allows end, and are replaced.
    void tls_changed();
    /// The members with a plain connection in either direction, and those to which the last handshake failed.
    [[nodiscard]] std::vector<PlainPeer> plain_peers() const;

    /// Writes this server's report, and passes it to its argument.
    using Reporter = std::function<void(std::function<void(const std::string&)>)>;
    /// From now on the members of this cluster can ask for a report. An empty function ends that.
    void serve_reports(Reporter reporter) { reporter_ = std::move(reporter); }
    /// The same for the full report, which only those members get that `admits` accepts.
    using Admission = std::function<bool(const transport::AskedQuestion&)>;
    void serve_full_reports(Reporter reporter, Admission admits) {
        full_reporter_ = std::move(reporter);
        admits_ = std::move(admits);
    }
    /// As in PeerLink, but for a server that is no member `done` runs at once.
    void ask_for_report(const ServerId& member, transport::ReportDone done,
                        const wire::Question& question = {});
    /// The same for a server that this one does not know yet. One such question at a time.
    void ask_stranger(const consensus::Sender& server, transport::ReportDone done);

    void set_members(const consensus::Configuration& members) override;
    void post(consensus::OutgoingMessage outgoing, RequestBody body) override;
    void close_connection(consensus::Exchange exchange) override { acceptor_.close_connection(exchange); }
    void reopen_bulk(const ServerId& member) override;
    [[nodiscard]] bool delivers_to(const ServerId& member) override;

private:
    struct Peer {
        std::unique_ptr<transport::PeerLink> link;
        std::optional<std::uint64_t> removal;  ///< identifies the pending close of a removed member's link
        std::optional<Absence> absence;        ///< the last request got no response
        bool misplaced{false};                 ///< another server responds at its address, and that was logged

        std::optional<consensus::Exchange> pre_vote;  ///< the last pre-vote sent to this peer
        Term own_pre_vote;                            ///< term of the last pre-vote from this peer
        std::optional<Instant> direct_vote;           ///< when it last campaigned without a pre-vote
    };
    [[nodiscard]] transport::AcceptorEvents acceptor_events();
    [[nodiscard]] transport::LinkEvents link_events(const ServerId& peer);
    [[nodiscard]] bool is_known_sender(const std::string& id, const std::string& address) const;
    void record_candidacy(const ServerId& id, const consensus::VoteRequest& request);
    /// Whether the peer closed the connection because it does not know pre-votes.
    [[nodiscard]] static bool lacks_pre_vote(const Peer& peer, consensus::Exchange exchange,
                                             transport::Sent sent);
    void handle_unanswered(const ServerId& peer, consensus::Exchange exchange, const std::string& why,
                           transport::Sent sent);
    void mark_responsive(const ServerId& peer);
    /// Both return why the message is refused, if it is.
    [[nodiscard]] std::optional<std::string> check_request(const consensus::Sender& from,
                                                           const consensus::Message& request);
    [[nodiscard]] std::optional<std::string> check_answer(const ServerId& addressee,
                                                          const consensus::Sender& from,
                                                          const consensus::Message& answer);
    void update_mark();
    void link_to(const ServerId& id, const std::string& address);
    [[nodiscard]] LeaderWatch::Dependencies watch_deps();
    [[nodiscard]] std::optional<Suspect> suspect(const ServerId& id) const;
    boost::asio::awaitable<void> close_removed(ServerId peer, std::uint64_t removal);

    boost::asio::io_context& core_;
    consensus::Sender self_;
    Options options_;
    NodeLoop* raft_node_{nullptr};
    IdentityGuard* guard_{nullptr};
    Reporter reporter_;
    Reporter full_reporter_;
    Admission admits_;
    consensus::Configuration members_;
    std::shared_ptr<transport::LossRule> loss_rule_{std::make_shared<transport::LossRule>()};
    std::map<ServerId, Peer> peers_;
    std::uint64_t last_removal_{0};
    bool stopped_{false};
    LeaderWatch watch_;
    transport::Acceptor acceptor_;
    TaskGroup tasks_;
};

}  // namespace conductor::raft_node
