#include "core/config/options.hpp"

// The options of op-conductor v1.19 and of its forks. Names, variables and defaults must stay as they are
// there, so that existing configurations keep working. The help texts describe what conductord does.
namespace conductor::config {
namespace {

constexpr std::string_view no_pprof = "this program has no pprof server";

#define FORK_OVERRIDE(fork)                                                                                 \
    Option("override." fork, Type::count, "0",                                                              \
           "Unix time in seconds at which the node is expected to activate " fork                           \
           "; a mismatch is a warning. 0: at genesis. If not set: the time from network or rollup.config.", \
           {.unit = "unix seconds"})

// Name, type, default, help text, traits.
constexpr Option go_table[]{
    Option("consensus.addr", Type::text, "127.0.0.1", "IP address or host name that the Raft port binds to.",
           {.need = Need::required_by_go}),
    Option("consensus.advertised", Type::text, "",
           "HOST:PORT that the other members dial to reach this member's Raft port. Empty: the bound address, "
           "or this host's name if consensus.addr is a wildcard."),
    Option("consensus.port", Type::integer, "50050",
           "TCP port for Raft traffic between the members. 0: any free port.", {.need = Need::required_by_go}),
    Option("execution.rpc", Type::text, "",
           "JSON-RPC endpoint of this member's execution client, as an http:// or https:// URL.",
           {.need = Need::required}),
    Option("healthcheck.execution-p2p-check-api", Type::text, "net",
           "How the execution client's peers are counted. net or empty: with net_peerCount. admin: by the "
           "length of admin_peers."),
    Option("healthcheck.execution-p2p-enabled", Type::boolean, "false",
           "Add a health check of the execution client's peer count."),
    Option("healthcheck.execution-p2p-min-peer-count", Type::count, "0",
           "The node is unhealthy if its execution client has fewer peers than this. With "
           "healthcheck.execution-p2p-enabled it must be above 0."),
    Option("healthcheck.execution-p2p-rpc-url", Type::text, "",
           "JSON-RPC endpoint that is asked for the execution client's peer count. Empty: execution.rpc."),
    Option("healthcheck.interval", Type::seconds, "0",
           "Seconds from the start of one round of health checks to the start of the next. Must be above 0.",
           {.need = Need::required}),
    Option("healthcheck.min-peer-count", Type::count, "0",
           "The node is unhealthy if op-node has fewer connected peers than this. Must be above 0.",
           {.need = Need::required}),
    Option("healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", Type::seconds, "0",
           "Length in seconds of the sliding window in which partially healthy responses of rollup-boost are "
           "counted. It and the tolerance limit must both be 0, or both be above 0."),
    Option("healthcheck.rollup-boost-partial-healthiness-tolerance-limit", Type::count, "0",
           "How many partially healthy responses of rollup-boost (builder down, execution client up) are "
           "tolerated within the sliding window. One more fails the check. 0: the first one fails it."),
    Option("healthcheck.safe-enabled", Type::boolean, "false",
           "Also check the age of op-node's safe head against healthcheck.safe-interval."),
    Option("healthcheck.safe-interval", Type::seconds, "1200",
           "With healthcheck.safe-enabled, the node is unhealthy if the timestamp of its safe head is more "
           "than this many seconds old. Must be above 0."),
    Option("healthcheck.unsafe-interval", Type::seconds, "0",
           "The node is unhealthy if its unsafe head is older than this many seconds, or has not changed for "
           "longer than that. 0 does not turn the check off.",
           {.need = Need::required}),
    Option("log.color", Type::boolean, "false",
           "Use ANSI colors in the log formats text and terminal. If not set: only when standard output is a "
           "terminal."),
    Option("log.format", Type::choice, "text",
           "Encoding of log lines. terminal: aligned columns. logfmt: key=value pairs. logfmtms: the same with "
           "milliseconds in the timestamp. json or jsonms: one JSON object per line. text: terminal if "
           "log.color is on, else logfmt.",
           {.choices = "text terminal logfmt logfmtms json jsonms"}),
    Option("log.level", Type::choice, "INFO",
           "Drop log lines that are less severe than this. In rising order: trace, debug, info, warn, error, "
           "crit.",
           {.choices = "trace trce debug dbug info warn error eror crit"}),
    Option("log.pid", Type::boolean, "false", "Add the process id to every log line, as the field pid."),
    Option("metrics.addr", Type::text, "0.0.0.0",
           "IP address or host name that the metrics port binds to. Empty: all interfaces."),
    Option("metrics.enabled", Type::boolean, "false",
           "Serve Prometheus metrics over HTTP at metrics.addr and metrics.port."),
    Option("metrics.port", Type::integer, "7300",
           "TCP port that Prometheus scrapes. It is opened only with metrics.enabled. 0: any free port."),
    Option("network", Type::text, "",
           "Name of the network profile, which supplies defaults for the health checks and the chain "
           "parameters that the node is expected to have. Empty: no profile."),
    Option("node.rpc", Type::text, "",
           "JSON-RPC endpoint of this member's op-node, as an http:// or https:// URL. The conductor starts "
           "and stops the sequencer through its admin API.",
           {.need = Need::required}),
    FORK_OVERRIDE("canyon"),
    FORK_OVERRIDE("delta"),
    FORK_OVERRIDE("ecotone"),
    FORK_OVERRIDE("fjord"),
    FORK_OVERRIDE("granite"),
    FORK_OVERRIDE("holocene"),
    FORK_OVERRIDE("interop"),
    FORK_OVERRIDE("isthmus"),
    FORK_OVERRIDE("jovian"),
    FORK_OVERRIDE("karst"),
    Option("override.keep-karst-upgrade-gas", Type::boolean, "false", "Accepted for compatibility.",
           {.no_effect = "this program builds no blocks"}),
    FORK_OVERRIDE("lagoon"),
    FORK_OVERRIDE("pectrablobschedule"),
    Option("paused", Type::boolean, "false",
           "Start paused: the member takes part in Raft, but neither starts nor stops its sequencer until an "
           "operator resumes it."),
    Option("pprof.addr", Type::text, "0.0.0.0", "Accepted for compatibility.", {.no_effect = no_pprof}),
    Option("pprof.enabled", Type::boolean, "false", "Accepted for compatibility.", {.no_effect = no_pprof}),
    Option("pprof.path", Type::text, "", "Accepted for compatibility.", {.no_effect = no_pprof}),
    Option("pprof.port", Type::integer, "6060", "Accepted for compatibility.", {.no_effect = no_pprof}),
    Option("pprof.type", Type::choice, "", "Accepted for compatibility.",
           {.choices = "cpu heap goroutine threadcreate block mutex allocs", .no_effect = no_pprof}),
    Option("raft.bootstrap", Type::boolean, "false",
           "Create a cluster with this member as its only voter, unless the data directory already has Raft "
           "state. Set it on one member only."),
    Option("raft.heartbeat-timeout", Type::duration, "1s",
           "A follower that hears nothing from the leader for this long starts an election. The wait is "
           "randomized up to twice this value, and raft.fast-failover can shorten it."),
    Option("raft.lease-timeout", Type::duration, "500ms",
           "A leader that has not heard from a quorum for this long stops claiming leadership, and after twice "
           "that time it steps down. Must not exceed raft.heartbeat-timeout."),
    Option("raft.round-robin-leader-transfer", Type::boolean, "false",
           "Try equally healthy voters as transfer targets in the order of their ids, beginning after the "
           "leader. Use the same value on every member. A transfer plugin in the TOML file takes precedence."),
    Option("raft.server.id", Type::text, "",
           "Name of this member in the cluster. No two members may have the same one.",
           {.need = Need::required}),
    Option("raft.snapshot-interval", Type::duration, "2m0s",
           "Shortest time between two snapshots that raft.snapshot-threshold causes, randomized up to twice "
           "this value."),
    Option("raft.snapshot-threshold", Type::count, "8192",
           "Take a snapshot once the Raft log has grown by this many entries and raft.snapshot-interval has "
           "passed. 0: the interval alone decides."),
    Option("raft.storage.dir", Type::text, "",
           "Parent of the data directory, which is named after raft.server.id and holds the Raft log, snapshot "
           "and vote.",
           {.need = Need::required}),
    Option("raft.trailing-logs", Type::count, "10240",
           "How many entries stay in the Raft log when a snapshot compacts it. storage.retain-bytes limits "
           "them too. Neither limit removes the newest 64 blocks, even at 0."),
    Option("rollup-boost.enabled", Type::boolean, "false",
           "Add a health check of rollup-boost that requests /healthz below execution.rpc: 200 is healthy, 206 "
           "partially healthy, and any other status unhealthy. Cannot be combined with "
           "rollup-boost.next-enabled."),
    Option("rollup-boost.healthcheck-timeout", Type::duration, "5s",
           "The health check of rollup-boost fails if its request takes longer than this. Must be above 0 if "
           "that check is on."),
    Option("rollup-boost.next-enabled", Type::boolean, "false",
           "Add a health check of rollup-boost that reads the JSON field rollup_boost_health from "
           "rollup-boost.next-healthcheck-url. Cannot be combined with rollup-boost.enabled."),
    Option("rollup-boost.next-healthcheck-url", Type::text, "",
           "URL that the check of rollup-boost.next-enabled requests; no path is added. May be empty only if "
           "that check is off."),
    Option("rollup.config", Type::text, "",
           "Path of the chain's rollup.json, which is compared with the node's chain. Its block time supplies "
           "defaults for the health checks. Ignored if network names a known profile. Empty: no file."),
    Option("rollupboost.ws-url", Type::list, "",
           "ws:// or wss:// URL from which the relay receives the builder's flashblocks. Several URLs are "
           "tried in turn. Empty: the relay is off."),
    Option("rpc.addr", Type::text, "0.0.0.0",
           "IP address or host name that the RPC port binds to. Empty: all interfaces."),
    Option("rpc.enable-admin", Type::boolean, "false",
           "Also serve conductor_effectiveConfig, conductor_reload and conductor_resetUnsafeHead."),
    Option("rpc.enable-proxy", Type::boolean, "true",
           "Forward the methods in proxy.methods to this member's op-node or execution client, so that a "
           "batcher can follow the leader."),
    Option("rpc.http-body-limit-mb", Type::integer, "32",
           "Refuse JSON-RPC requests that are larger than this many MiB. At least 1; values above 256 count as "
           "256.",
           {.go_default = "5", .unit = "MiB"}),
    Option("rpc.port", Type::integer, "8545",
           "TCP port on which the conductor serves JSON-RPC to op-node, operators and the other members. 0: "
           "any free port."),
    Option("supervisor.rpc", Type::text, "", "Accepted for compatibility.",
           {.no_effect = "this program has no supervisor health check"}),
    Option("websocket.server-port", Type::integer, "8546",
           "TCP port on which the relay serves flashblocks to WebSocket clients. It is opened only if "
           "rollupboost.ws-url is set. 0: any free port."),
};

}  // namespace

std::span<const Option> go_options() noexcept {
    return go_table;
}

}  // namespace conductor::config
