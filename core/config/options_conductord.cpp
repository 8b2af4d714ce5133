#include "core/config/options.hpp"

// The options that op-conductor v1.19 does not have: conductord's own, and those of later or forked
// versions. options.hpp explains how to add one.
namespace conductor::config {
namespace {

constexpr std::string_view one_store = "there is only one log store";

// Name, type, default, help text, traits.
constexpr Option conductord_table[]{
    Option("auth.file", Type::text, "",
           "File with the tokens for the RPC port: NAME ROLE TOKEN on each line. Required unless auth.mode is "
           "off."),
    Option(
        "auth.mode", Type::choice, "off",
        "Authentication on the RPC port. Not set: refuse changes from public addresses without a credential. "
        "off, if it is set: serve every caller. warn: as if not set, but log and count "
        "the calls that enforce would refuse. enforce: serve only callers with the role that the method needs.",
        {.choices = "off warn enforce"}),
    Option("beta.extra-networks", Type::boolean, "false", "Accepted for compatibility.",
           {.no_effect = "all networks are known"}),
    Option("check-config", Type::boolean, "false",
           "Check the configuration, print the problems found and exit: with 0 if it is valid, else with 1.",
           {.has_variable = false, .in_file = false}),
    Option("commit.check-hash", Type::choice, "async",
           "Verify the block hash of each payload. async: after the commit, and report a mismatch. sync: "
           "before the commit, and reject a mismatch. off: never.",
           {.choices = "off async sync"}),
    Option("commit.on-sibling", Type::choice, "refuse",
           "How to answer the commit of a conflicting block: one that is neither stored nor a descendant of "
           "the replicated head. refuse: return an error. go: ignore the block and return success.",
           {.go_default = "go", .choices = "refuse go"}),
    Option("commit.strict", Type::boolean, "true",
           "Reject a JSON payload that would not be stored as it was sent, such as one that lacks a required "
           "field. false: fill missing fields with zeros, as op-conductor does.",
           {.go_default = "false"}),
    Option("compat", Type::choice, "none",
           "go: use op-conductor's defaults and rules, except where conductord's protect stored data. Options "
           "that are set explicitly still apply.",
           {.choices = "none go"}),
    Option("config", Type::text, "/etc/conductord/conductord.toml",
           "TOML file with further options; conf.d/*.toml next to it is read afterwards. The default file may "
           "be absent. Empty: read no file.",
           {.in_file = false}),
    Option("control.block-timeout", Type::duration, "0s",
           "The leader transfers leadership if it gets no block for this long, or if no other node receives "
           "one. That ends a stalled sequencer or a gossip outage within seconds, but also discards a block "
           "that is merely slow. At least 200ms, or 0 for the slower built-in rules.",
           {.least = "0s"}),
    Option("control.catchup-timeout", Type::duration_or_auto, "auto",
           "How long a leader lets its lagging node catch up before it transfers leadership even to a member "
           "whose state is unknown. auto: 3 x healthcheck.unsafe-interval. 0: no limit.",
           {.go_default = "0s", .least = "0s"}),
    Option("control.fencing", Type::boolean, "true", "Alias of control.warn-active-sequencer.",
           {.alias_of = "control.warn-active-sequencer"}),
    Option("control.interval", Type::seconds, "0", "Alias of healthcheck.interval, as conductor-rs names it.",
           {.has_variable = false, .alias_of = "healthcheck.interval", .in_file = false}),
    Option("control.recovery-grace", Type::duration_or_auto, "auto",
           "How long a leader that was elected while unhealthy may produce blocks to recover, before it "
           "transfers leadership even to a member whose state is unknown. auto: 3 x "
           "healthcheck.unsafe-interval, at least 30s. 0: no grace period.",
           {.least = "0s"}),
    Option("control.retry-max", Type::duration, "2s",
           "Upper limit of the backoff between retries of a failed action while no sequencer is active.",
           {.positive = true}),
    Option("control.retry-min", Type::duration, "50ms",
           "Initial backoff after a failed action while no sequencer is active. It doubles with each retry.",
           {.positive = true}),
    Option("control.startup-grace", Type::duration_or_auto, "auto",
           "How long after startup an active sequencer keeps running while no leader is known. auto: 2 x "
           "raft.election-timeout + 1s. 0: no grace period.",
           {.go_default = "0s", .least = "0s"}),
    Option("control.stop-soft-timeout", Type::duration, "1s",
           "How long a leadership transfer waits for the sequencer to stop. 0: no wait. If not set, an "
           "unresponsive node gets 100ms, and a node that cannot handle a rejected commit gets 10s. The driver "
           "recognises Base's node and kona-node. For any other such node set more than 1s: it is then also "
           "stopped before an operator's transfer, elections wait for raft.heartbeat-timeout, and an "
           "unresponsive node causes no failover until a health check fails.",
           {.go_default = "10s", .least = "0s"}),
    Option("control.warn-active-sequencer", Type::boolean, "true",
           "When this member has led for 3s, log a warning if another sequencer is still active. That "
           "sequencer is not stopped."),
    Option("execution.header-cache-size", Type::integer, "1000", "Accepted for compatibility.",
           {.no_effect = "this program caches no headers"}),
    Option("execution.rpc-timeout", Type::duration, "10s", "Timeout of a call to the execution client.",
           {.positive = true}),
    Option("execution.ws-url", Type::text, "", "Accepted for compatibility.",
           {.no_effect = "chain events are not followed"}),
    Option("healthcheck.failures-to-unhealthy", Type::count, "1",
           "Consecutive failed checks after which the node is unhealthy.", {.least = "1"}),
    Option("healthcheck.successes-to-healthy", Type::count, "1",
           "Consecutive passed checks after which the node is healthy again.", {.least = "1"}),
    Option("healthcheck.timeout", Type::duration, "10s",
           "Time limit for one run of a health check. A check that exceeds it keeps its last result for three "
           "of its intervals, and then counts as failed. The bundled checks end their requests just before the "
           "limit, and report an unresponsive node as a failure.",
           {.positive = true}),
    Option("log.compat", Type::boolean, "true",
           "Keep the op-conductor log messages that alert rules match. false: log good health only after a "
           "change, and do not warn if the node lacks a block when its sequencer starts."),
    Option("node.rpc-timeout", Type::duration, "10s", "Timeout of a call to op-node.", {.positive = true}),
    Option("paused.persist", Type::boolean, "false",
           "Keep every pause across restarts, and not only those of conductorctl."),
    Option("paused.yield-leadership", Type::boolean, "true",
           "If this member is elected while paused, transfer leadership once to a healthy, unpaused member.",
           {.go_default = "false"}),
    Option("peers.poll-interval", Type::duration, "1s",
           "Interval between status requests to the other conductors.", {.positive = true}),
    Option("peers.poll-timeout", Type::duration, "300ms",
           "How long a round of status requests waits for the other conductors. A later response still counts.",
           {.positive = true}),
    Option("peers.rpc", Type::list, "",
           "RPC URLs of the other conductors, as id=url pairs. The list may include this member. For a member "
           "that is not listed, its Raft host and this member's rpc.port are tried."),
    Option("plugins.allow", Type::list, "",
           "Ids of the plugins that may be loaded; a final * matches any suffix. Empty: bundled plugins and "
           "those named in the configuration.",
           {.has_variable = false}),
    Option("plugins.directories", Type::list, "",
           "Directories that are searched for plugins before the bundled one.", {.has_variable = false}),
    Option("plugins.drafts", Type::boolean, "false", "Load plugins whose interface is still a draft.",
           {.no_effect = "no kind of plugin is a draft", .has_variable = false}),
    Option("plugins.profiles", Type::list, "",
           "Ids of the network profile plugins that are asked before the bundled ones, in this order. Empty: "
           "only the bundled ones."),
    Option("plugins.trust", Type::choice, "root",
           "Required owner of plugin files. root: only root. user: also the user of this process, for "
           "development.",
           {.choices = "root user", .has_variable = false}),
    Option("priority", Type::count, "0",
           "Preference for this member as leader; 0 is the lowest. Among equally healthy members the one with "
           "the highest priority leads. It gets leadership back after it has been ready for 30s."),
    Option("proxy.methods", Type::list,
           "eth_getBlockByNumber,miner_setMaxDASize,optimism_syncStatus,optimism_outputAtBlock,optimism_"
           "rollupConfig,admin_sequencerActive",
           "JSON-RPC methods that rpc.enable-proxy forwards to the node."),
    Option("raft.allow-cidr", Type::list, "",
           "Networks in CIDR notation from which Raft connections are accepted. Empty: all."),
    Option(
        "raft.apply-timeout", Type::duration, "5s",
        "How long a leader that is about to start its sequencer waits for Raft to confirm its leadership, or "
        "to store a block that it fetched from its node. It does not limit the commits that the node sends.",
        {.positive = true}),
    Option("raft.backend", Type::text, "bbolt",
           "Accepted for compatibility: bbolt, mdb, pebble, badger or leveldb.", {.no_effect = one_store}),
    Option("raft.election-timeout", Type::duration_or_auto, "auto",
           "How long a candidate waits for votes before it retries, randomized up to twice this value. auto: "
           "raft.heartbeat-timeout, at least 1s.",
           {.go_default = "1s"}),
    Option("raft.empty-snapshots", Type::boolean, "false",
           "Take snapshots even if no payload has been committed."),
    Option("raft.fast-failover", Type::boolean, "true",
           "Start an election 50ms after the leader's lease has expired, instead of after "
           "raft.heartbeat-timeout, if the leader's host refuses connections or if all voters are conductord "
           "with the same raft.lease-timeout. Unless you set this yourself, it is off for a node that cannot "
           "handle a rejected commit.",
           {.go_default = "false"}),
    Option("raft.implementation", Type::choice, "hashicorp",
           "Raft protocol of the cluster, as Base's op-conductor names it. conductord speaks only hashicorp, "
           "and refuses to start with etcd.",
           {.choices = "hashicorp etcd"}),
    Option("raft.join", Type::choice, "auto",
           "When a member with an empty data directory may vote. auto: if it may have been a voter, only after "
           "it has caught up. new: at once; only for an id that never had data.",
           {.choices = "auto new"}),
    Option("raft.log-store-no-sync", Type::boolean, "false", "Accepted for compatibility.",
           {.no_effect = "a block is acknowledged only after fsync on a quorum"}),
    Option("raft.max-message-size", Type::size, "1GiB",
           "Largest request or snapshot accepted from another member. Must be above 256MiB. An op-conductor "
           "leader sends up to 64 payloads in one request."),
    Option("raft.mdb.max-size", Type::size, "1GiB", "Accepted for compatibility.", {.no_effect = one_store}),
    Option("raft.storage.backend", Type::text, "boltdb", "Accepted for compatibility: boltdb or wal.",
           {.no_effect = one_store}),
    Option(
        "raft.transfer-timeout", Type::duration, "5s",
        "How long the control loop waits for a leadership transfer to one target before it counts as failed.",
        {.positive = true}),
    Option("reorg-recovery.enabled", Type::boolean, "false",
           "Accepted for compatibility, if execution.ws-url is set too.",
           {.no_effect = "reorgs are followed without this option"}),
    Option("rollup-boost.hold-partial", Type::boolean, "true",
           "If rollup-boost is only partially healthy, keep leadership unless a healthier voter is known.",
           {.go_default = "false"}),
    Option("rollupboost.ws-ca", Type::text, "",
           "PEM file with the CA certificates that verify a wss:// builder. Empty: the system's CAs."),
    Option("rollupboost.ws-max-message-size", Type::size, "10MiB",
           "The relay discards messages from the builder that are larger than this.",
           {.least = "1KiB", .most = "256MiB"}),
    Option("rpc.binary-body-limit-mb", Type::integer, "16",
           "Refuse binary (SSZ) commits that are larger than this many MiB. At least 1; values above 256 count "
           "as 256.",
           {.unit = "MiB"}),
    Option("rpc.cors-origins", Type::list, "",
           "Origins of web pages that may call state-changing methods (CORS). *: all. Empty: web pages may "
           "only read.",
           {.go_default = "*"}),
    Option("rpc.status-page", Type::boolean, "true",
           "Serve the status of the cluster as a web page at /status."),
    Option("sequencer.start-mode", Type::choice, "auto",
           "How admin_startSequencer is called. hash-param: with the head's hash. parameterless: without. "
           "auto: with the hash, then without if the node rejects the parameter.",
           {.go_default = "hash-param", .choices = "hash-param parameterless auto"}),
    Option("shutdown.transfer-leadership", Type::boolean, "true",
           "On shutdown, a leader stops its sequencer and transfers leadership.", {.go_default = "false"}),
    Option("storage.give-up-unreadable", Type::boolean, "false",
           "Skip Raft log entries that cannot be read, and allow this member to lead without them. Set it for "
           "one start, and only if no other member has these entries."),
    Option("storage.lock-wait", Type::duration, "30s",
           "How long to wait if another process uses the data directory. 0: fail at once.", {.least = "0s"}),
    Option(
        "storage.retain-bytes", Type::size, "1GiB",
        "How many bytes of entries stay in the Raft log when a snapshot compacts it; raft.trailing-logs limits "
        "them too. A snapshot is also taken whenever the Raft log has grown by a quarter of this size."),
    Option("storage.stall-timeout", Type::duration, "2s",
           "If a disk write or fsync takes longer than this, the leader steps down until the disk responds.",
           {.positive = true}),
    Option("tls.ca", Type::text, "",
           "PEM file with the CA certificates that verify members and clients (mTLS). Required unless tls.mode "
           "is off."),
    Option("tls.cert", Type::text, "",
           "PEM file with this member's certificate, which names raft.server.id. Required unless tls.mode is "
           "off."),
    Option("tls.key", Type::text, "",
           "PEM file with the private key of tls.cert. Required unless tls.mode is off."),
    Option("tls.mode", Type::choice, "off",
           "TLS on all ports, with mTLS between members. off: plaintext only. prefer: accept both, and use TLS "
           "towards every member that accepts it. require: refuse plaintext, except for RPC from loopback and "
           "the health probes. While all members have private addresses, the Raft port refuses plaintext from "
           "public ones, unless this option is set to off.",
           {.choices = "off prefer require"}),
    Option("unsafe-repair-depth", Type::count, "32",
           "A leader whose node lacks more blocks than this transfers leadership to a ready member, if there "
           "is one. If not set, it grows up to tenfold on chains with a block time below 2s.",
           {.go_default = "1"}),
    Option("websocket.addr", Type::text, "0.0.0.0", "Address that the flashblocks relay binds to."),
    Option("websocket.client-queue", Type::count, "256",
           "How many messages may be queued for one flashblocks client before websocket.slow-client applies.",
           {.least = "1", .most = "65536"}),
    Option("websocket.compression", Type::boolean, "true",
           "Use permessage-deflate for clients that ask for it."),
    Option("websocket.force-text", Type::boolean, "false",
           "Forward binary messages as text frames, as op-conductor does."),
    Option(
        "websocket.leader-only", Type::boolean, "false",
        "A follower refuses flashblocks clients with HTTP 503, and a leader that steps down disconnects them."),
    Option("websocket.max-clients", Type::count, "4096",
           "Limit of flashblocks clients; further ones get HTTP 503.", {.least = "1"}),
    Option("websocket.max-clients-per-address", Type::count, "0",
           "Limit of clients from one IP address; further ones get HTTP 429. 0: no limit."),
    Option("websocket.ping-interval", Type::duration, "15s",
           "Interval between pings to each client and to the builder.", {.least = "10ms"}),
    Option("websocket.pong-timeout", Type::duration, "10s",
           "The relay closes a connection on which nothing arrives for this long after a ping.",
           {.least = "10ms"}),
    Option("websocket.replay-block", Type::boolean, "false",
           "Send a new client the flashblocks of the current block."),
    Option("websocket.slow-client", Type::choice, "drop",
           "What happens if a client's queue is full. drop: disconnect the client. skip: continue with the "
           "newest message.",
           {.choices = "drop skip"}),
    Option("witness", Type::boolean, "false",
           "Run without a node. The member stores blocks and votes; if it is elected, it transfers leadership "
           "as soon as it can."),
};

}  // namespace

std::span<const Option> conductord_options() noexcept {
    return conductord_table;
}

}  // namespace conductor::config
