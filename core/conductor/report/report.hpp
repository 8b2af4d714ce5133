// The state of one member as it reports it in `conductor_status` (docs/formats/status.md). The daemon fills and
// writes a Report; conductorctl and the status page read it. An empty string or optional means "unknown":
// op-conductor can tell only some of these facts. Pure; any thread.
//
// Each JSON object has one list of its keys, `fields()`, which drives both the writer and the reader
// (report.cpp). A field that no list names is a fact that the reader takes from a sentence
// (cluster_view/sentences.hpp).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/peer_status/chain_identity.hpp"
#include "core/conductor/peer_status/node_traits.hpp"
#include "core/conductor/report/names.hpp"

namespace conductor::report {

/// The reason of the pause with which a member founds a cluster. Released tools and charts read it too.
inline constexpr const char* founding_pause = "it has founded the cluster";
/// The value of `Unready::text` while the node says that it uses no conductor.
inline constexpr const char* conductor_not_enabled = "starting: its node has no conductor enabled";
/// The reason of the pause of a member that `bootstrap` has begun to add starts with this.
inline constexpr std::string_view joining_pause{"bootstrap is adding it"};

/// One server of the Raft configuration.
struct Server {
    std::string id{};
    std::string address{};  ///< host:port of its Raft port
    bool voter{true};
    std::string rpc{};  ///< URL of its conductor, without credentials
    void fields(auto& f) { f("id", id)("address", address).required("voter", voter)("rpc", rpc); }
    friend bool operator==(const Server&, const Server&) = default;
};

struct Block {
    std::uint64_t number{0};
    std::string hash{};  ///< with 0x
    void fields(auto& f) { f.required("number", number)("hash", hash); }
    friend bool operator==(const Block&, const Block&) = default;
};

/// The newest block in a member's log, whether the member knows of its commit or not.
struct LogEnd {
    Block block{};
    std::string parent{};
    bool commit_failed{false};  ///< this process has proposed it as leader, and has never acknowledged it
    std::optional<std::uint64_t> timestamp_s{};
    /// Its node is below this block, and on another branch or has dropped those blocks in a reorganisation.
    bool node_has_left{false};
    void fields(auto& f) {
        block.fields(f);
        f("parentHash", parent)("commitFailed", commit_failed)("timestamp", timestamp_s);
        f("nodeHasLeft", node_has_left);
    }
    friend bool operator==(const LogEnd&, const LogEnd&) = default;
};

/// One step of a change of leadership, or an operator's change, as this member saw it.
struct Event {
    std::int64_t unix_ms{0};
    std::uint64_t term{0};
    ReportedKind kind{};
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
    bool after_failed_start{false};
    void fields(auto& f) {
        f("unixMs", unix_ms)("term", term)("kind", kind)("member", member)("reason", reason);
        f.unless_empty("by", by).unless_empty("planned", planned);
        f.unless_empty("lastBlockMs", last_block_ms).unless_empty("firstBlockMs", first_block_ms);
        f.unless_empty("target", target).unless_empty("choice", choice);
    }
    friend bool operator==(const Event&, const Event&) = default;
};

/// A leader has one for each other member, a follower one for its leader.
struct RaftContact {
    std::string id{};
    std::optional<std::int64_t> age_ms{};  ///< of the last message
    std::optional<std::uint64_t> lag{};    ///< committed entries that the other member lacks
    void fields(auto& f) { f("id", id)("ageMs", age_ms)("lag", lag); }
    friend bool operator==(const RaftContact&, const RaftContact&) = default;
};

/// The pause that stays when a hold ends.
struct OwnPause {
    std::string reason{};
    bool drained{false};
    void fields(auto& f) { f("reason", reason)("drained", drained); }
    friend bool operator==(const OwnPause&, const OwnPause&) = default;
};

/// The caller, the time and the reason of a member's pause.
struct Pause {
    std::optional<std::int64_t> since_ms{};  ///< unix time
    std::string by{};
    std::string reason{};
    bool drained{false};            ///< an operator was told that the member may be stopped
    std::optional<bool> kept{};     ///< it survives every restart, whatever `paused.persist` says
    std::optional<bool> held{};     ///< its whole host is drained, and the fields above describe that hold
    std::optional<OwnPause> own{};  ///< only with `held`
    bool unsaved{false};            ///< it is not on disk, so a restart would end it
    bool held_by_guess{
        false};  ///< the reader takes it for a hold, because 0.14 does not tell whose drain it is
    void fields(auto& f) {
        f("sinceMs", since_ms)("by", by)("reason", reason)("drained", drained)("kept", kept);
        f("held", held)("own", own)("unsaved", unsaved);
    }
    friend bool operator==(const Pause&, const Pause&) = default;
};

/// One health check of a member.
struct CheckState {
    std::string name{};
    bool gate{true};                         ///< false: it only gives advice
    ReportedVerdict verdict{};               ///< empty before the first result
    std::string reason{};                    ///< with the error, if the check itself is broken
    bool broken{false};                      ///< its last run had no result
    std::optional<std::int64_t> since_ms{};  ///< unix time of its first error, or else of its verdict
    /// Why it fails, without the details that change: one of the two constants, or its name and its reason's
    /// code.
    std::string cause{};
    static constexpr const char* old_head = "old head";
    static constexpr const char* node_down = "node down";
    [[nodiscard]] bool is_unproven_gate() const { return gate && verdict.empty(); }
    [[nodiscard]] bool fails() const { return verdict == Verdict::unhealthy || verdict == Verdict::degraded; }
    void fields(auto& f) {
        f("name", name)("gate", gate)("verdict", verdict)("reason", reason)("broken", broken);
        f("sinceMs", since_ms)("cause", cause);
    }
    friend bool operator==(const CheckState&, const CheckState&) = default;
};

/// An instance of a plugin that needs an operator.
struct PluginFault {
    std::string instance{};
    std::string plugin{};  ///< its id
    bool crashed{false};   ///< its process has failed lately; otherwise it is an observer whose events fail
    std::string error{};
    bool hangs{false};  ///< with `crashed`: it runs inside the daemon, and a call has not returned
    void fields(auto& f) {
        f("instance", instance)("plugin", plugin)("crashed", crashed)("hangs", hangs)("error", error);
    }
    friend bool operator==(const PluginFault&, const PluginFault&) = default;
};

/// An instance that has not started, or whose library a start would not find or not accept.
struct MissingPlugin {
    std::string instance{};
    std::string error{};
    bool runs{false};    ///< the member has loaded it earlier
    bool needed{false};  ///< the member cannot start without it
    void fields(auto& f) { f("instance", instance)("error", error)("runs", runs)("needed", needed); }
    friend bool operator==(const MissingPlugin&, const MissingPlugin&) = default;
};

/// A problem of `status`, as observers are notified of it.
struct Alert {
    std::string key{};  ///< stays while the text changes
    std::string code{};
    std::string member{};
    std::string text{};
    std::string fix{};
    bool critical{false};
    std::int64_t notified_ms{1};        ///< unix time, or just after the last end of this key if that is later
    bool seen{true};                    ///< as it was notified, by this member's latest diagnosis
    std::vector<std::string> causes{};  ///< digests, in ascending order
    std::string group_key{};            ///< a digest, equal in the problems of one post
    bool filtered{false};  ///< an observer has passed over its beginning or its end, so a reader may lack that
    void fields(auto& f) {
        f("key", key)("code", code)("member", member)("text", text)("fix", fix)("critical", critical);
        f("toldMs", notified_ms)("seen", seen)("causes", causes)("likeness", group_key);
        f("filtered", filtered);
    }
    friend bool operator==(const Alert&, const Alert&) = default;
};

/// What the members need in order to notify an observer of each problem once (cluster_view/problem_feed.hpp).
struct ObserverState {
    std::string name{};
    std::int64_t since_ms{0};                     ///< unix time at which this member began to watch for it
    std::vector<Alert> open{};                    ///< some member has delivered their beginning
    std::map<std::string, std::int64_t> ended{};  ///< by key: all alerts until then have had their end
    void fields(auto& f) { f("name", name)("sinceMs", since_ms)("open", open)("ended", ended); }
    friend bool operator==(const ObserverState&, const ObserverState&) = default;
};

struct StartBlocker {
    WaitReason reason{WaitReason::unknown};
    std::vector<std::string> members{};  ///< ids of the other members that hold the start back
    void fields(auto& f) { f.required("reason", reason)("members", members); }
    friend bool operator==(const StartBlocker&, const StartBlocker&) = default;
};

/// This member has refused a commit a moment ago, as leader, and no block was stored since.
struct RefusedCommit {
    std::string error{};
    bool of_caller{false};  ///< for the caller's address or credential, and not for the block
    void fields(auto& f) { f("error", error)("ofCaller", of_caller); }
    friend bool operator==(const RefusedCommit&, const RefusedCommit&) = default;
};

// ---- The parts of a Report. Their keys stand in its own object, so its list names them.

/// Why the member is not ready.
struct Unready {
    std::string text{};                ///< the reason that /readyz gives; empty: ready
    bool starting{false};              ///< it has not opened its log, or its node has not responded yet
    bool awaits_node{false};           ///< only the latter
    bool node_lacks_conductor{false};  ///< its node says that it uses no conductor
    bool disk_hangs{false};
    friend bool operator==(const Unready&, const Unready&) = default;
};

struct OverrideState {
    std::optional<std::int64_t> until_ms{};  ///< unix time of the expiry
    bool ending{false};  ///< it has expired or was ended, and the node has not confirmed its stop yet
    bool ended{false};   ///< and no resume has followed. op-node keeps its own override until it restarts
    /// The highest block that its node has had under the override, which no log has. It stays after the end of
    /// the override, until the next resume.
    std::optional<Block> head{};
    friend bool operator==(const OverrideState&, const OverrideState&) = default;
};

/// Why this leader's last attempt to start its sequencer failed.
struct FailedStart {
    std::optional<StartBlocker> blocker{};
    std::string error{};     ///< the same as a sentence, only for display
    bool wrong_hash{false};  ///< op-node has said that its head is another block
    friend bool operator==(const FailedStart&, const FailedStart&) = default;
};

/// Why its node needs an operator.
struct NodeBlocker {
    std::string text{};  ///< as `CAUSE; REMEDY`; empty: it needs none
    std::string cause{};
    std::string remedy{};
    friend bool operator==(const NodeBlocker&, const NodeBlocker&) = default;
};

struct ForkStatus {
    Branch branch{Branch::unknown};
    bool offers_conflict{false};  ///< its node keeps committing a block that conflicts with a stored one
    /// Its node has left the replicated head, because the chain's protocol has dropped that block. `branch` is
    /// then `forked`, and the report's `head` is the block on which the node would build, which may be an
    /// ancestor.
    bool left{false};
    bool abandoned{false};                ///< its node is on a branch that a reset has given up
    bool follows_reorganisations{false};  ///< its driver can give the evidence that an automatic reset needs
    friend bool operator==(const ForkStatus&, const ForkStatus&) = default;
};

/// What its rank consists of, apart from its health; as in `conductor_peerStatus`.
struct Rank {
    ReportedContinuation continues{};
    std::uint64_t priority{0};
    bool gave_up{false};
    std::optional<std::int64_t> relapse_wait_ms{};
    friend bool operator==(const Rank&, const Rank&) = default;
};

struct Payloads {
    std::vector<std::string> unknown_keys{};  ///< of the replicated head, as far as it has them in memory
    /// It could give such keys of that block to its node. op-conductor does not tell, and drops them.
    std::optional<bool> keeps_unknown_keys{};
    std::string unknown_layout{};  ///< why it could not decode a payload; no block was stored since
    std::string wrong_hash{};      ///< of the last payload that it has checked, although all keys are known
    friend bool operator==(const Payloads&, const Payloads&) = default;
};

struct Plugins {
    std::vector<PluginFault> faults{};
    std::vector<MissingPlugin> missing{};
    /// The instances that it cannot start without, and whose library on disk is not the one that runs.
    std::vector<std::string> changed{};
    friend bool operator==(const Plugins&, const Plugins&) = default;
};

/// The other members, by id.
struct Peers {
    std::vector<std::string> unreachable{};  ///< followers whose Raft port it cannot reach
    std::vector<std::string> unknown{};      ///< it gets no status from them
    std::vector<std::string> loopback{};     ///< only their own host can reach their RPC port
    /// It waits for these conductors of `peers.rpc` before it leads as the only voter, or founds a cluster.
    std::vector<std::string> awaited{};
    std::vector<std::string> overridden{};  ///< it has seen their override, and they have not denied it since
    std::map<std::string, std::string> configured{};  ///< the URLs of `peers.rpc`, masked
    /// They were drained when it last heard from them.
    std::optional<std::vector<std::string>> drained{};
    std::vector<std::string> linked{};  ///< its node is known to have a connection to theirs
    std::map<std::string, std::int64_t> lacked_gossip_ms{};  ///< the longest lack within 30 s
    std::map<std::string, std::int64_t> clock_behind_ms{};   ///< at least, if that is more than 2 s
    friend bool operator==(const Peers&, const Peers&) = default;
};

/// The volume of the Raft log.
struct Disk {
    std::optional<std::uint64_t> free_bytes{};
    std::optional<std::int64_t>
        slow_flush_ms{};  ///< of the last slow one, while its flushes keep being too slow
    friend bool operator==(const Disk&, const Disk&) = default;
};

struct TlsState {
    ReportedTlsMode mode{};
    /// Until its certificate or that of its CA expires; negative afterwards. Empty without TLS.
    std::optional<std::int64_t> left_ms{};
    bool expires_soon{false};  ///< either of the two
    bool expires_very_soon{false};
    std::vector<std::string> hosts{};  ///< of its certificate
    friend bool operator==(const TlsState&, const TlsState&) = default;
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
    Unready not_ready{};
    bool address_moved{false};  ///< it is not ready because the cluster lists it under another address
    bool displaced{false};      ///< it is the only voter in its data, and a leader of its chain has called it

    ReportedHealth health{};      ///< by its checks alone
    std::string health_reason{};  ///< the failing checks, each with its reason
    bool old_safe_head{false};    ///< is among these reasons
    bool lacks_l1{false};         ///< for minutes its node has had no block of L1, or has derived from none
    std::vector<CheckState> checks{};
    Plugins plugins{};
    std::vector<ObserverState> observers{};
    bool paused{false};
    std::optional<Pause> pause{};
    bool overridden{false};
    OverrideState own_override{};
    std::optional<peer_status::NodeTraits> node{};  ///< empty until its driver tells
    bool guards_commits{false};                     ///< a refused commit harms its node
    std::optional<bool> sequencing{};
    std::optional<WaitReason> waits_for{};  ///< it does not act, or does not start although it leads
    FailedStart start{};
    std::optional<RefusedCommit> refused_commit{};
    /// The address of a caller that has for a while been committing blocks whose parent its node lacks.
    std::string stray_caller{};
    /// It leads although it fails a gate, because no other member has passed its own client certificates since.
    bool awaits_certificate{false};
    bool spares_only_copy{false};    ///< it waits for its engine, because no other node has the newest block
    bool starts_sequencer{false};    ///< an attempt is under way
    bool stop_failed{false};         ///< its conductor has tried in vain to stop the sequencer that still runs
    bool publishes_unstored{false};  ///< this leader's node makes blocks and does not commit them
    std::optional<Block> head{};     ///< newest block of its node
    std::optional<Block> stored_head{};  ///< the replicated head, as far as it has applied the log
    std::optional<LogEnd> log_end{};     ///< only while it knows no leader
    NodeBlocker node_blocker{};
    std::string wrong_chain{};  ///< the fact by which its node is on another chain than the configured one
    std::optional<peer_status::ChainIdentity> node_chain{};
    bool awaits_chain{false};  ///< its first question for the chain of its node is still open
    bool chain_proven{false};  ///< that node has had the log's head while it named that chain
    bool foreign_node{false};  ///< that is another chain than the cluster's, so it tells no head
    /// What its node has last said of its chain, with the keys of a profile. A fork of the genesis has the time
    /// 0.
    std::map<std::string, std::string> chain{};
    std::map<std::string, std::string> configured_chain{};  ///< the configured facts that differ from those
    std::string peer_id{};                                  ///< of its node, in the nodes' gossip network
    bool counts_peers{false};  ///< a health check has lately counted the peers of its node
    ForkStatus fork{};
    /// Within the last 5 s, its stopped node has got a block that is neither stored nor derived.
    bool receives_blocks{false};
    /// Only on a leader: the replicated head has stood still for 3 s, the leader's node cannot continue it, and
    /// no member that reports has it.
    bool stranded{false};
    // Times on the member's steady clock. An age is empty until this process has seen that head change.
    std::optional<std::int64_t> head_age_ms{};
    std::optional<std::int64_t> stored_head_age_ms{};
    std::optional<std::int64_t> watched_ms{};         ///< for how long it has been watching the heads
    std::optional<std::int64_t> block_time_ms{};      ///< by the timestamps of the latest blocks
    std::optional<std::int64_t> gossip_missing_ms{};  ///< for so long its node has had blocks only from its log
    std::optional<std::int64_t> unheard_ms{};  ///< since its node last got a block by gossip, if it can tell
    Payloads payloads{};
    Rank rank{};

    bool witness{false};                    ///< it has no node
    bool has_builder{false};                ///< a gate checks its builder
    std::optional<bool> relay_connected{};  ///< to the builder; empty without a relay
    std::vector<RaftContact> contacts{};
    Peers peers{};
    /// The marks of the credentials that may read this report; nothing if everyone may.
    std::optional<std::vector<std::string>> readers{};
    TlsState tls{};
    Disk disk{};
    std::string exhausted{};       ///< the limits of its process that are reached: tasks, descriptors, or both
    std::string reload_refused{};  ///< why its last reload or its changed files were refused
    std::vector<std::string> restart_pending{};  ///< changed options and plugin instances

    std::map<std::string, std::string> settings{};  ///< options that must be equal on all members, by name
    std::vector<Event> events{};                    ///< oldest first
    void fields(auto& f) {
        f("id", id)("version", version)("unixMs", unix_ms).required("leader", leader);
        f("leaderId", leader_id)("term", term)("address", address)("servers", servers);
        f("membershipVersion", membership_version)("clusterId", cluster_id)("refusedLeader", refused_leader);
        f("voteHeld", vote_held)("notReady", not_ready.text)("addressMoved", address_moved);
        f("awaitedPeers", peers.awaited)("displaced", displaced);
        f("health", health)("healthReason", health_reason).required("paused", paused)("pause", pause);
        f("overridden", overridden)("overrideUntilMs", own_override.until_ms);
        f("overrideEnding", own_override.ending)("overrideHead", own_override.head);
        f("heldOverrides", peers.overridden)("overrideEnded", own_override.ended);
        f("sequencing", sequencing)("startError", start.error)("startObstacle", start.blocker);
        f("waitsFor", waits_for)("refusedCommit", refused_commit);
        f("publishesUnstored", publishes_unstored)("head", head)("storedHead", stored_head);
        f("logEnd", log_end)("branch", fork.branch)("offersRival", fork.offers_conflict);
        f("nodeObstacle", node_blocker.text)("left", fork.left)("abandoned", fork.abandoned);
        f("followsReorganisations", fork.follows_reorganisations)("receivesBlocks", receives_blocks);
        f("stranded", stranded)("headAgeMs", head_age_ms)("storedHeadAgeMs", stored_head_age_ms);
        f("watchedMs", watched_ms)("settings", settings)("events", events)("blockTimeMs", block_time_ms);
        f("continues", rank.continues)("priority", rank.priority)("gaveUp", rank.gave_up);
        f("gossipMissingMs", gossip_missing_ms)("witness", witness)("hasBuilder", has_builder);
        f("relayConnected", relay_connected)("contacts", contacts);
        f("unreachablePeers", peers.unreachable)("unknownPeers", peers.unknown);
        f("tlsMode", tls.mode)("certificateLeftMs", tls.left_ms);
        f("certificateExpiresSoon", tls.expires_soon)("certificateHosts", tls.hosts);
        f("certificateExpiresVerySoon", tls.expires_very_soon);
        f("exhausted", exhausted)("reloadRefused", reload_refused)("restartPending", restart_pending);
        f("checks", checks)("pluginFaults", plugins.faults)("observers", observers);
        f("relapseWaitMs", rank.relapse_wait_ms)("loopbackPeers", peers.loopback);
        f("configuredPeers", peers.configured)("unknownKeys", payloads.unknown_keys);
        f("keepsUnknownKeys", payloads.keeps_unknown_keys)("unknownLayout", payloads.unknown_layout);
        f("wrongHash", payloads.wrong_hash)("missingPlugins", plugins.missing)("wrongChain", wrong_chain);
        f("nodeChain", node_chain)("chainProven", chain_proven)("awaitsChain", awaits_chain)("foreignNode",
                                                                                             foreign_node);
        f("readers", readers)("node", node)("guardsCommits", guards_commits);
        f("changedPlugins", plugins.changed)("drainedPeers", peers.drained);
        f("peersLackedGossipMs", peers.lacked_gossip_ms);
        f("stopFailed", stop_failed)("countsPeers", counts_peers);
        f("chain", chain)("configuredChain", configured_chain)("peerId", peer_id)("linkedPeers", peers.linked);
        f("clocksBehindMs", peers.clock_behind_ms)("freeBytes", disk.free_bytes)("slowFlushMs",
                                                                                 disk.slow_flush_ms);
        f("unheardMs", unheard_ms).unless_empty("strayCaller", stray_caller);
        f.unless_empty("awaitsCertificate", awaits_certificate);
        f.unless_empty("sparesOnlyCopy", spares_only_copy);
        f.unless_empty("startsSequencer", starts_sequencer);
    }
    friend bool operator==(const Report&, const Report&) = default;
};

/// The term in which `recover` created the member's cluster; 0 if it was founded, or has no id.
[[nodiscard]] std::uint64_t recovery_term(std::string_view cluster_id);

/// The member is still opening its log. It cannot tell its cluster, its blocks or its pause yet, so the empty
/// values of its report mean "unknown".
[[nodiscard]] inline bool is_starting(const Report& report) {
    return !report.term && report.not_ready.starting;
}

[[nodiscard]] inline bool stopped_on_other_branch(const Report& report) {
    return report.fork.branch == Branch::forked && report.sequencing == false;
}

/// The states in which a leader serves `conductor_resetUnsafeHead`, with the hash of its `head`, without
/// `rpc.enable-admin`. The chain stands in both, so the call cannot disturb a cluster that works.
[[nodiscard]] inline bool serves_reset(const Report& report) {
    return report.stranded || stopped_on_other_branch(report);
}

[[nodiscard]] std::string events_json(std::vector<Event> events);
[[nodiscard]] std::vector<Event> read_events(std::string_view text);

[[nodiscard]] std::string observers_json(std::vector<ObserverState> observers);
[[nodiscard]] std::vector<ObserverState> read_observers(std::string_view text);

[[nodiscard]] std::string to_json(const Report& report);
/// Empty unless `text` is a report. Unknown keys are ignored, because a later version may add some.
[[nodiscard]] std::optional<Report> report_from_json(std::string_view text);
/// The reports in a JSON array.
[[nodiscard]] std::vector<Report> reports_from_json(std::string_view text);

}  // namespace conductor::report
