// Values that the metrics publish together: the state of this member, of its cluster and of the chain. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/lib/base/clock.hpp"

namespace conductor::metrics {

/// The three inputs of the control loop's state table.
struct NodeState {
    bool leader{false};
    bool healthy{false};
    bool active{false};
};

/// A follower as the leader sees it, or the leader as a follower sees it.
struct RaftPeer {
    std::string id;
    std::optional<Duration> last_contact;     ///< time since the last message
    std::optional<std::uint64_t> next_index;  ///< set on the leader only
};

struct RaftGauges {
    std::uint64_t term{0};
    std::uint64_t commit_index{0};
    std::uint64_t applied_index{0};
    std::uint64_t cluster_version{0};
    std::size_t voters{0};
    std::size_t non_voters{0};
    std::vector<RaftPeer> peers;
};

struct ChainGauges {
    std::optional<std::uint64_t> fsm_head;  ///< block numbers
    std::optional<std::uint64_t> el_head;
    std::optional<std::uint64_t> cl_head;
    std::optional<Duration> unsafe_age;
    std::optional<Duration> safe_age;
    std::optional<std::uint64_t> cl_peers;
    std::optional<std::uint64_t> el_peers;
};

/// Whether the RPC of another conductor responds.
struct PeerRpc {
    std::string id;
    bool known{false};
    bool guessed{false};  ///< the member is not in `peers.rpc`, so its URL is derived from its Raft address
};

/// One problem of `conductorctl status`, without its free text.
struct OpenProblem {
    std::string code;
    bool critical{false};
    std::string member;
};

/// A problem that deserves attention.
struct OpenAlarm {
    OpenProblem problem;
    std::string halt;  ///< empty, `no_leader` or `no_sequencer`
    Duration age{};
};

/// What this member has found by asking all members.
struct DiagnosisGauges {
    std::vector<OpenProblem> problems;
    std::set<std::string> in_maintenance;
    bool has_leader{false};              ///< a leader was among those that responded
    bool can_lead{false};                ///< this member
    std::function<bool()> is_current{};  ///< called by each scrape, on its thread
    int spare_voters{0};                 ///< so many more may fail; -1 without a working majority
    std::vector<OpenAlarm> alarms{};
    Duration active_for{};  ///< this member's sequencer, without a break
};

}  // namespace conductor::metrics
