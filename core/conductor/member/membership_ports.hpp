// The surroundings of the rules that ask other conductors for their membership: Rejoin and SoleVoterWatch.
// Member implements them. One thread; nothing calls back from inside a Raft step. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/describe.hpp"
#include "core/conductor/peer_status/membership_answer.hpp"
#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/consensus/raft.hpp"

namespace conductor::member {

using PeerAnswers = std::vector<peer_status::PeerAnswer>;

struct MembershipSettings {
    ServerId self;
    bool bootstrap{false};  ///< `raft.bootstrap`
    bool join_new{false};   ///< `raft.join=new`
    bool has_peers{false};  ///< `peers.rpc` names another conductor
    Duration poll_interval{std::chrono::seconds{1}};
    bool compat_go{false};
    Duration heartbeat_timeout{std::chrono::seconds{1}};

    /// How long `raft.bootstrap` waits for a call of an earlier cluster. A leader calls more often than once a
    /// second. But if this member was the leader, the others call only when their election timeout ends.
    /// op-conductor looks every 1 to 2 s whether its leader has been silent for 1 s, so it needs up to 3 s.
    [[nodiscard]] Duration listening_time() const {
        return std::clamp<Duration>(2 * heartbeat_timeout, std::chrono::seconds{3}, std::chrono::seconds{10});
    }
};

class MembershipPorts {
public:
    /// At most one query of each purpose runs at a time.
    enum class Purpose : std::uint8_t { rejoin, bootstrap, sole_voter };
    using Answered = std::function<void(const PeerAnswers&)>;
    virtual ~MembershipPorts() = default;

    /// Asks every conductor in `peers.rpc`, with a time limit. `done` may run before this returns.
    virtual void ask(Purpose purpose, Answered done) = 0;
    /// Asks the candidate at its Raft port, and else by RPC; no answer at all if that address cannot be
    /// guessed.
    virtual void ask_host_of(const consensus::Sender& candidate, Answered done) = 0;
    virtual void after(Duration delay, std::function<void()> action) = 0;
    [[nodiscard]] virtual Instant now() const = 0;
    virtual void write_log(const control::Line& line) = 0;

    [[nodiscard]] virtual const consensus::Raft& raft() const = 0;
    [[nodiscard]] virtual const consensus::Identity& identity() const = 0;
    /// Both are inputs of Raft.
    virtual void set_vote_hold(consensus::VoteHoldChanged change) = 0;
    virtual void set_campaign_bar(consensus::CampaignBarChanged change) = 0;
    /// Pauses this member before it founds a cluster. `saved` follows within a time limit.
    virtual void pause_founder(std::function<void()> saved) = 0;
    /// Calls consensus::Admission::found().
    virtual void found_cluster() = 0;
};

}  // namespace conductor::member
