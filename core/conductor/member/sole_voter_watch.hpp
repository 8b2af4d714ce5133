// A sole voter elects itself without asking anybody. If its directory is an old copy, the real cluster has gone
// on without it, and both would produce blocks. So a sole voter keeps asking the conductors in `peers.rpc`, and
// does not lead while one of them is in a later cluster, nor after a start until all of them have responded
// (docs/design/identity.md#a-sole-voter). Without `peers.rpc` it listens for a leader's call first. A copy
// gives way to its own cluster's leader, and a founder to an earlier cluster of its chain. Without leadership
// it starts no sequencer, and refuses the commits of one that runs. Pure.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/member/membership_ports.hpp"
#include "core/conductor/peer_status/table.hpp"

namespace conductor::member {

/// Whether the answer shows that the cluster has gone on without a sole voter whose configuration has
/// `version`.
[[nodiscard]] bool supersedes(const peer_status::PeerAnswer& peer, const consensus::Identity& own,
                              LogIndex version);

/// Whether a leader that calls a founder shows that the founder's chain has a cluster already. `caller` is its
/// report, if it gives one. `unattended`: the founder has `raft.bootstrap`, and is paused.
[[nodiscard]] bool displaces(const std::optional<peer_status::Status>& caller,
                             const std::optional<peer_status::Head>& own_genesis, bool unattended);

class SoleVoterWatch {
public:
    /// How long a starting sole voter waits for the conductors whose silence it may accept.
    static constexpr Duration silence_wait = std::chrono::seconds{2};

    SoleVoterWatch(MembershipSettings settings, MembershipPorts& ports)
        : settings_{std::move(settings)}, ports_{ports} {}

    /// Call it before Raft's first Tick, at which a sole voter would elect itself. It only sets the bar.
    /// `displaced_by` is what an earlier process has saved.
    void prepare(std::optional<std::string> displaced_by = {});
    /// Call it when Raft runs, before Rejoin::begin(): a founder has just asked, and need not wait.
    void begin();
    /// The latest configuration has changed.
    void members_changed();
    void stop() { stopped_ = true; }

    /// This member has founded its cluster, which has had no change of members and no `recover` since.
    [[nodiscard]] bool may_be_displaced() const { return !stopped_ && !displaced_by_ && is_founder(); }
    /// This member has been the only voter since its start, so no other member can lead its cluster unless its
    /// data is a copy. In a cluster that has just shrunk, the last calls of the old leader may still arrive.
    [[nodiscard]] bool may_be_a_copy() const { return !stopped_ && !displaced_by_ && alone_since_start_; }
    /// This member never leads that cluster again.
    void displace(std::string leader);
    [[nodiscard]] const std::optional<std::string>& displaced_by() const { return displaced_by_; }

    /// The operator accepts the silence of awaited(). Returns false, and does nothing, if there is none.
    bool waive();

    /// The conductors whose silence alone keeps this member from leading.
    [[nodiscard]] std::vector<std::string> awaited() const;
    /// Why this member does not lead, with the cure; empty unless a conductor supersedes it or is awaited.
    [[nodiscard]] std::string objection() const;

private:
    [[nodiscard]] bool is_alone() const;
    [[nodiscard]] bool is_founder() const;
    [[nodiscard]] bool may_stay_silent(const ServerId& peer) const;
    void lead_despite(const std::set<ServerId>& silent);
    void log_objection();
    void listen();
    void ask();
    void responded(const PeerAnswers& responses);
    void bar(bool barred);

    MembershipSettings settings_;
    MembershipPorts& ports_;
    std::set<ServerId> superseded_by_;
    std::optional<std::string> displaced_by_;
    std::set<ServerId> awaited_;
    Instant wait_until_;
    bool waiting_{false};  ///< for a round in which every conductor responds or may stay silent
    bool alone_since_start_{false};
    bool wait_logged_{false};
    bool barred_{false};
    bool stopped_{false};
};

}  // namespace conductor::member
