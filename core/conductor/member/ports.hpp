// The five ports through which a member reaches the world: clock, Raft, node, peers and saved state. The daemon
// implements them with sockets, plugins and files, and the simulator with a simulated world. No method blocks.
// Core thread, unless stated otherwise. Each callback runs once and in bounded time, unless the process is
// stopping. Pure.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/gossip_evidence.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/control/loop_interfaces.hpp"
#include "core/conductor/control/protections.hpp"
#include "core/conductor/member/membership_ports.hpp"

namespace conductor::member {

/// The alarm of the base class belongs to the control loop.
class Clock : public control::CoreLoop {
public:
    virtual void after(Duration delay, std::function<void()> action) = 0;
};

/// The methods of the base class work at any time, and on any thread. The others need the open log.
class RaftPort : public control::RaftView {
public:
    /// Takes the control loop's calls to Raft, at any time.
    [[nodiscard]] virtual control::CallPort& raft_calls() = 0;
    virtual void set_eligibility(const control::Eligibility& eligibility) = 0;  ///< at any time

    /// The log has been read. Until then raft() exists only inside an event.
    [[nodiscard]] virtual bool runs() const = 0;
    [[nodiscard]] virtual const consensus::Raft& raft() const = 0;
    /// The time of the leader's last message; empty if this member follows none.
    [[nodiscard]] virtual std::optional<Instant> leader_contact() const = 0;
    [[nodiscard]] virtual const consensus::Identity& identity() const = 0;
    /// The id that this member sends with its messages.
    [[nodiscard]] virtual std::string cluster_id() const = 0;
    /// The leader of another cluster that was refused lately, or an empty text.
    [[nodiscard]] virtual std::string refused_leader() const = 0;

    [[nodiscard]] virtual control::StoredChain applied_chain() const = 0;
    /// With the entries that are not committed yet.
    [[nodiscard]] virtual control::StoredChain logged_chain() const = 0;
    /// Why append() would fail at once.
    [[nodiscard]] virtual std::optional<control::CommitError> refusal(const payload::Envelope& block) const = 0;
    virtual void append(const payload::Envelope& block, control::CommitDone done) = 0;
    virtual void reset_head(const payload::Envelope& head, control::CommitDone done) = 0;

    /// Creates a cluster of this member alone, at `address`.
    virtual void bootstrap(const std::string& address,
                           std::function<void(std::optional<consensus::RejectReason>)> done) = 0;
    virtual void found_cluster() = 0;
    struct TransferResult {
        std::string error;  ///< empty: this member has stepped down
        std::optional<consensus::RejectReason> why;
    };
    /// With an empty `target` Raft chooses. If Raft refuses at once, `done` runs before this returns. `named`
    /// is as in consensus::TransferLeadershipRequest.
    virtual void transfer(const ServerId& target, bool named,
                          std::function<void(const TransferResult&)> done) = 0;
    virtual void set_vote_hold(consensus::VoteHoldChanged change) = 0;
    virtual void set_campaign_bar(consensus::CampaignBarChanged change) = 0;
    virtual void set_fast_failover_peers(std::set<ServerId> peers, std::set<ServerId> spared) = 0;
    virtual void set_proposal_interval(std::optional<Duration> interval) = 0;
};

/// What the driver knows of blocks that the chain's protocol has decided on.
struct Evidence {
    std::optional<control::Head>
        own_head{};                          ///< set if the node has dropped its newest block for this ancestor
    std::optional<control::Head> settled{};  ///< the newest block that the protocol itself has derived
    bool of_protocol{true};                  ///< false: the driver cannot tell why the node is at `own_head`
};

/// What the driver says of its node's chain and peers.
struct ChainAnswer {
    std::optional<peer_status::ChainIdentity> chain{};  ///< empty if the node has not told it
    /// That of its execution client. Empty if that has not answered, and unknown if the node has none.
    std::optional<peer_status::ChainIdentity> engine{};
    peer_status::ChainIdentity profile{};  ///< the configured one
    control::GossipPeers gossip{};
    bool never_told{false};  ///< neither the driver nor the node offers an answer
};

/// Each query waits for `node.rpc-timeout`. The failure `bad_config` says why the node needs an operator.
class NodeQueries {
public:
    using HeadDone = std::function<void(Result<control::Link, control::Failed>)>;
    using EvidenceDone = std::function<void(Result<Evidence, control::Failed>)>;
    using PayloadDone = std::function<void(Result<payload::Envelope, ErrorText>)>;
    using TraitsDone = std::function<void(Result<control::NodeTraits, control::Failed>)>;
    using ChainDone = std::function<void(const ChainAnswer&)>;
    /// The error is empty if the node has confirmed that it does not sequence.
    using StopConfirmed = std::function<void(bool was_running, const std::string& error)>;
    virtual ~NodeQueries() = default;

    /// Takes the control loop's calls to the node.
    [[nodiscard]] virtual control::CallPort& node_calls() = 0;
    /// The newest block of the execution client.
    virtual void read_head(HeadDone done) = 0;
    /// As control::AskBlock.
    virtual void read_block(BlockNumber number, std::function<void(control::Answer)> done) = 0;
    /// `newest` is a result of read_head().
    virtual void read_evidence(const control::Link& newest, EvidenceDone done) = 0;
    /// The payload's hash is verified, unless a hard fork has changed its rule.
    virtual void read_payload(const control::Head& block, PayloadDone done) = 0;
    /// Fails with `unsupported` if the driver reports none.
    virtual void read_traits(TraitsDone done) = 0;
    virtual void read_chain(ChainDone done) = 0;
    /// Whether the node uses a conductor, as control::ActiveIs. Fails with `unsupported` if it cannot tell.
    virtual void read_conductor_flag(std::function<void(control::Answer)> done) = 0;
    /// Stops the sequencer, whatever the control loop does.
    virtual void confirm_stop(StopConfirmed done) = 0;
    /// As control::order::ProbeNode.
    virtual void probe_override(std::function<void(bool overridden)> done) = 0;
    /// Such a probe is under way. Any thread.
    [[nodiscard]] virtual bool probing() const = 0;
};

/// The polls fill Member::table(), and end with Member::peers_polled().
class PeerPort {
public:
    virtual ~PeerPort() = default;
    /// Tells the table who the members are, and begins a round at once.
    virtual void poll(const control::MembershipView& membership) = 0;
    virtual void poll_again() = 0;
    /// Where that member is polled, without secrets; empty if nowhere.
    [[nodiscard]] virtual std::string rpc_url(const ServerId& id) const = 0;
    /// As in MembershipPorts.
    virtual void ask(MembershipPorts::Purpose purpose, MembershipPorts::Answered done) = 0;
    virtual void ask_host_of(const consensus::Sender& candidate, MembershipPorts::Answered done) = 0;
    using Reported = std::function<void(const std::optional<peer_status::Status>&)>;
    /// Asks a server outside of the cluster for its report, at its Raft port. Only one that lists this member
    /// tells.
    virtual void ask_stranger(const consensus::Sender& server, Reported done) = 0;
};

/// Small named texts beside the log. A save takes time and may fail, and a crash may cut it off.
class SavedState {
public:
    virtual ~SavedState() = default;
    /// Empty if there is no such text. A text that exists and cannot be read is empty.
    [[nodiscard]] virtual std::optional<std::string> read(const std::string& name) = 0;
    /// Without a `text` it removes the name. Of the saves that wait, removals come last: the pause that follows
    /// an override must be on disk before the override is gone.
    virtual void store(const std::string& name, std::optional<std::string> text) = 0;
    /// Every store() has been written, has failed, or was replaced by a later one.
    [[nodiscard]] virtual bool idle() const = 0;
    /// The last store() of this name is not on disk, because it still waits or has failed.
    [[nodiscard]] virtual bool lacks(const std::string& /*name*/) const { return false; }
};

}  // namespace conductor::member
