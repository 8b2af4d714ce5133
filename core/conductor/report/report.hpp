// The state of one member as it reports it in `conductor_status` (docs/formats/status.md). The daemon
// fills and writes a Report; conductorctl and the status page read it. An empty string or optional means
// "unknown": op-conductor can tell only some of these facts. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/peer_status/node_traits.hpp"
#include "core/conductor/report/start_obstacle.hpp"

namespace conductor::cluster_view {

/// The value of `Report::not_ready` while the node says that it uses no conductor.
inline constexpr const char* conductor_not_enabled = "starting: its node has no conductor enabled";

/// The reason of the pause with which a member founds a cluster. Released tools and charts read it too.
inline constexpr const char* founding_pause = "it has founded the cluster";

/// One server of the Raft configuration.
struct Server {
    std::string id{};
    std::string address{};  ///< host:port of its Raft port
    bool voter{true};
    std::string rpc{};  ///< URL of its conductor, without credentials
    friend bool operator==(const Server&, const Server&) = default;
};

struct Block {
    std::uint64_t number{0};
    std::string hash{};  ///< with 0x
    friend bool operator==(const Block&, const Block&) = default;
};

/// The newest block in a member's log, whether the member knows of its commit or not.
struct LogEnd {
    Block block{};
    std::string parent{};
    bool commit_failed{false};  ///< this process has proposed it as leader, and has never acknowledged it
    friend bool operator==(const LogEnd&, const LogEnd&) = default;
};

/// One step of a change of leadership, or an operator's change, as this member saw it.
struct Event {
    std::int64_t unix_ms{0};
    std::uint64_t term{0};
    std::string kind{};    ///< describe() lists them
    std::string member{};  ///< id of the member that the event is about
    std::string reason{};
    std::string by{};     ///< the caller, as `host:port` or `name@host:port`
    bool planned{false};  ///< a transfer without a fault, or an election that the old leader has asked for
    // Only of `elected`: when this member stored the last block before, and its own first one. 0: unknown.
    std::int64_t last_block_ms{0};
    std::int64_t first_block_ms{0};
    // Only of `transfer`: the member that was tried last, and why. `choice` is empty if the caller has named
    // it.
    std::string target{};
    std::string choice{};
    friend bool operator==(const Event&, const Event&) = default;
};

/// A leader has one for each other member, a follower one for its leader.
struct RaftContact {
    std::string id{};
    std::optional<std::int64_t> age_ms{};  ///< of the last message
    std::optional<std::uint64_t> lag{};    ///< committed entries that the other member lacks
    friend bool operator==(const RaftContact&, const RaftContact&) = default;
};

/// How the head of a member's node relates to the member's own log, judged by hashes.
enum class Branch : std::uint8_t {
    unknown,
    on_chain,  ///< one of the two heads descends from the other
    forked,
};

/// Who paused a member, when and why.
struct Pause {
    std::optional<std::int64_t> since_ms{};  ///< unix time
    std::string by{};
    std::string reason{};
    bool drained{false};  ///< an operator was told that the member may be stopped
    friend bool operator==(const Pause&, const Pause&) = default;
};

/// One health check of a member.
struct CheckState {
    std::string name{};
    bool gate{true};                         ///< false: it only gives advice
    std::string verdict{};                   ///< healthy, degraded or unhealthy; empty before the first result
    std::string reason{};                    ///< with the error, if the check itself is broken
    bool broken{false};                      ///< its last run had no result
    std::optional<std::int64_t> since_ms{};  ///< unix time of its first error, or else of its verdict
    /// Why it fails, without the details that change: one of the two constants, or its name and its reason's
    /// code.
    std::string cause{};
    static constexpr const char* old_head = "old head";
    static constexpr const char* node_down = "node down";
    friend bool operator==(const CheckState&, const CheckState&) = default;
};

/// An instance of a plugin that needs an operator.
struct PluginFault {
    std::string instance{};
    std::string plugin{};  ///< its id
    bool crashed{false};   ///< its process has failed lately; otherwise it is an observer whose events fail
    std::string error{};
    bool hangs{false};  ///< with `crashed`: it runs inside the daemon, and a call has not returned
    friend bool operator==(const PluginFault&, const PluginFault&) = default;
};

/// An instance that has not started, or whose library a start would not find or not accept.
struct MissingPlugin {
    std::string instance{};
    std::string error{};
    bool runs{false};    ///< the member has loaded it earlier
    bool needed{false};  ///< the member cannot start without it
    friend bool operator==(const MissingPlugin&, const MissingPlugin&) = default;
};

/// A problem of `status`, as observers are told of it.
struct ToldProblem {
    std::string key{};  ///< stays while the text changes
    std::string code{};
    std::string member{};
    std::string text{};
    std::string fix{};
    bool critical{false};
    std::int64_t told_ms{1};            ///< unix time, or just after the last end of this key if that is later
    bool seen{true};                    ///< as it was told, by this member's latest diagnosis
    std::vector<std::string> causes{};  ///< digests, in ascending order
    std::string likeness{};             ///< a digest, equal in the problems of one post; empty from version 0.5
    bool filtered{false};  ///< an observer has passed over its beginning or its end, so a reader may lack that
    friend bool operator==(const ToldProblem&, const ToldProblem&) = default;
};

/// What the members need in order to tell an observer each problem once (cluster_view/problem_feed.hpp).
struct ObserverState {
    std::string name{};
    std::int64_t since_ms{0};         ///< unix time at which this member began to watch for it
    std::vector<ToldProblem> open{};  ///< some member has delivered their beginning
    std::map<std::string, std::int64_t>
        ended{};  ///< by key: the end of all that was told until then is delivered
    friend bool operator==(const ObserverState&, const ObserverState&) = default;
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist, so the members are ordered by subject
struct Report {
    std::string id{};
    std::string version{};
    std::optional<std::int64_t> unix_ms{};  ///< the member's wall clock

    bool leader{false};  ///< it leads the Raft cluster; an override does not count
    std::string leader_id{};
    std::optional<std::uint64_t> term{};
    std::string address{};          ///< the Raft address that it advertises
    std::vector<Server> servers{};  ///< empty: it belongs to no cluster
    std::uint64_t membership_version{0};
    std::string cluster_id{};
    std::string refused_leader{};  ///< id and address of another cluster's leader that it has refused lately
    bool vote_held{false};         ///< it may have lost its data, and gives no vote
    std::string not_ready{};       ///< the reason that /readyz gives; empty: ready
    bool address_moved{false};     ///< it is not ready because the cluster lists it under another address
    /// It is the only voter in its own data, and does not lead until these conductors of `peers.rpc` respond.
    std::vector<std::string> awaited_peers{};
    bool displaced{false};  ///< it has founded a cluster, and an earlier one of its chain has called it

    std::string health{};         ///< healthy, degraded, stalled or unhealthy, by its checks alone
    std::string health_reason{};  ///< the failing checks, each with its reason
    std::vector<CheckState> checks{};
    std::vector<PluginFault> plugin_faults{};
    std::vector<MissingPlugin> missing_plugins{};
    /// The instances that it cannot start without, and whose library on disk is not the one that runs.
    std::vector<std::string> changed_plugins{};
    std::vector<ObserverState> observers{};
    bool paused{false};
    std::optional<Pause> pause{};
    bool overridden{false};
    std::optional<std::int64_t> override_until_ms{};  ///< unix time of the expiry
    /// The override has expired or was ended, and the node has not confirmed its stop yet.
    bool override_ending{false};
    /// The highest block that its node has had under its override, which no log has. It stays after the end of
    /// the override, until the next resume. Versions up to 0.9 do not tell.
    std::optional<Block> override_head{};
    /// Other members whose override it has seen, and that have not denied it since.
    std::vector<std::string> held_overrides{};
    /// An override has ended, and no resume has followed. op-node keeps its own override until it restarts.
    bool override_ended{false};
    std::optional<peer_status::NodeTraits> node{};  ///< empty until its driver tells; versions up to 0.6 do not
    bool guards_commits{false};                     ///< as control::Protections
    std::optional<bool> sequencing{};
    /// Why this leader's last attempt to start its sequencer failed.
    std::optional<StartObstacle> start_obstacle{};
    std::string start_error{};           ///< the same as a sentence, only for display
    bool publishes_unstored{false};      ///< this leader's node makes blocks and does not commit them
    std::optional<Block> head{};         ///< newest block of its node
    std::optional<Block> stored_head{};  ///< the replicated head, as far as it has applied the log
    std::optional<LogEnd> log_end{};     ///< only while it knows no leader; versions up to 0.8 do not tell
    std::optional<std::uint64_t> log_end_timestamp_s{};
    /// Its node is below `log_end`, and on another branch or has dropped those blocks in a reorganisation.
    bool off_log{false};
    std::string node_obstacle{};  ///< why its node needs an operator, as `CAUSE; REMEDY`
    std::string wrong_chain{};    ///< the fact by which its node is on another chain than the configured one
    Branch branch{Branch::unknown};
    bool offers_rival{false};  ///< its node keeps committing a rival of a stored block
    /// Its node has left the replicated head, because the chain's protocol has dropped that block. `branch` is
    /// then `forked`, and `head` is the block on which the node would build, which may be an ancestor.
    bool left{false};
    bool abandoned{false};                ///< its node is on a branch that a reset has given up
    bool follows_reorganisations{false};  ///< its driver can give the evidence that an automatic reset needs
    /// Within the last 5 s, its stopped node has got a block that is neither stored nor derived.
    bool receives_blocks{false};
    /// Only on a leader: the replicated head has stood still for 3 s, the leader's node cannot continue it, and
    /// no member that reports has it.
    bool stranded{false};
    // Times on the member's steady clock. An age is empty until this process has seen that head change.
    std::optional<std::int64_t> head_age_ms{};
    std::optional<std::int64_t> stored_head_age_ms{};
    std::optional<std::int64_t> watched_ms{};     ///< for how long it has been watching the heads
    std::optional<std::int64_t> block_time_ms{};  ///< by the timestamps of the latest blocks

    std::vector<std::string> unknown_keys{};  ///< of the replicated head, as far as it has them in memory
    /// It could give such keys of that block to its node. Versions up to 0.5 do not tell, and drop them.
    std::optional<bool> keeps_unknown_keys{};
    std::string unknown_layout{};  ///< why it could not decode a payload; no block was stored since
    std::string wrong_hash{};      ///< of the last payload that it has checked, although all keys are known

    // What its rank consists of, apart from `health`; as in `conductor_peerStatus`.
    std::string continues{};  ///< ready, behind or cannot
    std::uint64_t priority{0};
    bool gave_up{false};
    std::optional<std::int64_t> relapse_wait_ms{};
    std::optional<std::int64_t>
        gossip_missing_ms{};  ///< for how long its node has had new blocks only from its log

    bool witness{false};                    ///< it has no node
    bool has_builder{false};                ///< a gate checks its builder
    std::optional<bool> relay_connected{};  ///< to the builder; empty without a relay
    std::vector<RaftContact> contacts{};
    std::vector<std::string> unreachable_peers{};  ///< other followers whose Raft port it cannot reach
    std::vector<std::string> unknown_peers{};      ///< members from which it gets no status
    std::vector<std::string> loopback_peers{};     ///< members whose RPC port only their own host can reach
    std::map<std::string, std::string> configured_peers{};  ///< the other URLs of `peers.rpc` by id, masked
    /// The members that were drained when it last heard from them. Versions up to 0.6 do not tell.
    std::optional<std::vector<std::string>> drained_peers{};

    /// The marks of the credentials that may read this report; nothing if everyone may.
    std::optional<std::vector<std::string>> readers{};
    std::string tls_mode{};
    /// Until its certificate or that of its authority expires; negative afterwards. Empty without TLS.
    std::optional<std::int64_t> certificate_left_ms{};
    bool certificate_expires_soon{false};  ///< either of the two, by expires_soon()
    std::vector<std::string> certificate_hosts{};
    std::string exhausted{};       ///< the limits of its process that are reached: tasks, descriptors, or both
    std::string reload_refused{};  ///< why its last reload or its changed files were refused
    std::vector<std::string> restart_pending{};  ///< changed options and plugin instances

    std::map<std::string, std::string> settings{};  ///< options that must be equal on all members, by name
    std::vector<Event> events{};                    ///< oldest first
    friend bool operator==(const Report&, const Report&) = default;
};

/// The term in which `recover` created the member's cluster; 0 if it was founded, or has no id.
[[nodiscard]] std::uint64_t recovery_term(std::string_view cluster_id);

/// The member is still opening its log. It cannot tell its cluster, its blocks or its pause yet, so the empty
/// values of its report mean "unknown".
[[nodiscard]] inline bool is_starting(const Report& report) {
    return !report.term && report.not_ready.starts_with("starting");
}

[[nodiscard]] inline bool stopped_on_other_branch(const Report& report) {
    return report.branch == Branch::forked && report.sequencing == false;
}

/// The states in which a leader serves `conductor_resetUnsafeHead`, with the hash of its `head`, without
/// `rpc.enable-admin`. The chain stands in both, so the call cannot disturb a cluster that works.
[[nodiscard]] inline bool serves_reset(const Report& report) {
    return report.stranded || stopped_on_other_branch(report);
}

[[nodiscard]] std::string events_json(const std::vector<Event>& events);
[[nodiscard]] std::vector<Event> read_events(std::string_view text);

[[nodiscard]] std::string observers_json(const std::vector<ObserverState>& observers);
[[nodiscard]] std::vector<ObserverState> read_observers(std::string_view text);

[[nodiscard]] std::string to_json(const Report& report);
/// Empty unless `text` is a report. Unknown keys are ignored, because a later version may add some.
[[nodiscard]] std::optional<Report> read_report(std::string_view text);
/// The reports in a JSON array.
[[nodiscard]] std::vector<Report> read_reports(std::string_view text);

}  // namespace conductor::cluster_view
