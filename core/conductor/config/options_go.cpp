#include "core/conductor/config/options.hpp"

// The options of op-conductor v1.19 and of its forks. Names, defaults and help texts must stay as they are
// there, because tools parse the help.
namespace conductor::config {
namespace {

constexpr std::string_view no_pprof = "this program has no pprof server";

#define FORK_OVERRIDE(fork)                                                                \
    Option("override." fork, Type::count, "0",                                             \
           "Manually specify the " fork " fork timestamp, overriding the bundled setting", \
           {.unit = "unix seconds"})

// Name, type, default, help text, traits.
constexpr Option go_table[]{
    Option("consensus.addr", Type::text, "127.0.0.1",
           "Address (excluding port) to listen for consensus connections.", {.need = Need::required_by_go}),
    Option("consensus.advertised", Type::text, "",
           "Full address (host and port) for other peers to contact the consensus server.\nOptional: if left "
           "empty, the local address is advertised."),
    Option("consensus.port", Type::integer, "50050",
           "Port to listen for consensus connections. May be 0 to let the system select a port.",
           {.need = Need::required_by_go}),
    Option("execution.rpc", Type::text, "", "HTTP provider URL for execution layer", {.need = Need::required}),
    Option("healthcheck.execution-p2p-check-api", Type::text, "net",
           "Type of EL P2P check to perform. If not set, the default `net` type will be used corresponding to "
           "the `net_peerCount` RPC call."),
    Option("healthcheck.execution-p2p-enabled", Type::boolean, "false", "Whether to enable EL P2P checks"),
    Option("healthcheck.execution-p2p-min-peer-count", Type::count, "0",
           "Minimum number of EL P2P peers required to be considered healthy"),
    Option("healthcheck.execution-p2p-rpc-url", Type::text, "",
           "URL override for the execution layer RPC client for the sake of p2p healthcheck. If not set, the "
           "execution RPC URL will be used."),
    Option("healthcheck.interval", Type::seconds, "0", "Interval between health checks",
           {.need = Need::required}),
    Option("healthcheck.min-peer-count", Type::count, "0",
           "Minimum number of peers required to be considered healthy", {.need = Need::required}),
    Option("healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", Type::seconds, "0",
           "The time frame within which rollup-boost partial healthiness tolerance is evaluated"),
    Option("healthcheck.rollup-boost-partial-healthiness-tolerance-limit", Type::count, "0",
           "Sets the count of rollup-boost partial healthiness failures to occur before marking op-conducto as "
           "unhealthy. Default is 0 with which a single occurrence of rollup-boost partial healthiness is "
           "enough to set op-conductor as unhealthy"),
    Option("healthcheck.safe-enabled", Type::boolean, "false",
           "Whether to enable safe head progression checks"),
    Option("healthcheck.safe-interval", Type::seconds, "1200",
           "Interval between safe head progression measured in seconds"),
    Option("healthcheck.unsafe-interval", Type::seconds, "0",
           "Interval allowed between unsafe head and now measured in seconds", {.need = Need::required}),
    Option("log.color", Type::boolean, "false", "Color the log output if in terminal mode"),
    Option("log.format", Type::choice, "text",
           "Format the log output. Supported formats: text, terminal, logfmt, logfmtms, json, jsonms",
           {.choices = "text terminal logfmt logfmtms json jsonms"}),
    Option("log.level", Type::choice, "INFO", "The lowest log level that will be output",
           {.choices = "trace trce debug dbug info warn error eror crit"}),
    Option("log.pid", Type::boolean, "false", "Show pid in the log"),
    Option("metrics.addr", Type::text, "0.0.0.0", "Metrics listening address"),
    Option("metrics.enabled", Type::boolean, "false", "Enable the metrics server"),
    Option("metrics.port", Type::integer, "7300", "Metrics listening port"),
    Option("network", Type::text, "", "Predefined network selection."),
    Option("node.rpc", Type::text, "", "HTTP provider URL for op-node", {.need = Need::required}),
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
    Option("override.keep-karst-upgrade-gas", Type::boolean, "false",
           "Manually set keep_karst_upgrade_gas, overriding the bundled setting. When true, the Karst "
           "activation block's one-time upgrade gas is kept on every later block (for chains that activated "
           "Karst with the leak baked into their history).",
           {.no_effect = "this program builds no blocks"}),
    FORK_OVERRIDE("lagoon"),
    FORK_OVERRIDE("pectrablobschedule"),
    Option("paused", Type::boolean, "false", "Whether the conductor is paused"),
    Option("pprof.addr", Type::text, "0.0.0.0", "pprof listening address", {.no_effect = no_pprof}),
    Option("pprof.enabled", Type::boolean, "false", "Enable the pprof server", {.no_effect = no_pprof}),
    Option("pprof.path", Type::text, "",
           "pprof file path. If it is a directory, the path is {dir}/{profileType}.prof",
           {.no_effect = no_pprof}),
    Option("pprof.port", Type::integer, "6060", "pprof listening port", {.no_effect = no_pprof}),
    Option("pprof.type", Type::choice, "",
           "pprof profile type. One of cpu, heap, goroutine, threadcreate, block, mutex, allocs",
           {.choices = "cpu heap goroutine threadcreate block mutex allocs", .no_effect = no_pprof}),
    Option("raft.bootstrap", Type::boolean, "false", "If this node should bootstrap a new raft cluster"),
    Option("raft.heartbeat-timeout", Type::duration, "1s", "Heartbeat interval timeout"),
    Option("raft.lease-timeout", Type::duration, "500ms", "Leader lease timeout"),
    Option("raft.round-robin-leader-transfer", Type::boolean, "false",
           "Enable deterministic round-robin leader transfer instead of Raft's default log-based selection. "
           "Must be enabled on all conductors in the cluster."),
    Option("raft.server.id", Type::text, "", "Unique ID for this server used by raft consensus",
           {.need = Need::required}),
    Option("raft.snapshot-interval", Type::duration, "2m0s",
           "The interval to check if a snapshot should be taken."),
    Option("raft.snapshot-threshold", Type::count, "8192", "Number of logs to trigger a snapshot"),
    Option("raft.storage.dir", Type::text, "", "Directory to store raft data", {.need = Need::required}),
    Option("raft.trailing-logs", Type::count, "10240", "Number of logs to keep after a snapshot"),
    Option("rollup-boost.enabled", Type::boolean, "false",
           "Enable the rollup-boost healthcheck that uses HTTP status codes (200/206/503). Healthchecks are "
           "performed against execution.rpc + '/healthz' (path appended automatically). Mutually exclusive "
           "with rollup-boost.next-enabled."),
    Option("rollup-boost.healthcheck-timeout", Type::duration, "5s",
           "Timeout for rollup-boost healthchecks (applies to both standard and next)"),
    Option("rollup-boost.next-enabled", Type::boolean, "false",
           "Enable rollup-boost healthcheck using JSON response parsing. Requires "
           "rollup-boost.next-healthcheck-url. Mutually exclusive with rollup-boost.enabled."),
    Option("rollup-boost.next-healthcheck-url", Type::text, "",
           "Full URL including path for the rollup-boost health endpoint (e.g., "
           "'http://localhost:8080/healthz'). Required when rollup-boost.next-enabled is true."),
    Option("rollup.config", Type::text, "", "Rollup chain parameters"),
    Option("rollupboost.ws-url", Type::list, "",
           "WebSocket URL for the rollup boost to listen for payload streams."),
    Option("rpc.addr", Type::text, "0.0.0.0", "rpc listening address"),
    Option("rpc.enable-admin", Type::boolean, "false", "Enable the admin API"),
    Option("rpc.enable-proxy", Type::boolean, "true", "Enable the RPC proxy to underlying sequencer services"),
    Option("rpc.http-body-limit-mb", Type::integer, "32",
           "HTTP request body size limit in MB for RPC server (min: 1MB, max: 256MB)",
           {.go_default = "5", .unit = "MB"}),
    Option("rpc.port", Type::integer, "8545", "rpc listening port"),
    Option("supervisor.rpc", Type::text, "", "HTTP provider URL for supervisor",
           {.no_effect = "this program has no supervisor health check"}),
    Option("websocket.server-port", Type::integer, "8546",
           "Port for the conductor to run a WebSocket server that pushes payload streams out."),
};

}  // namespace

std::span<const Option> go_options() noexcept {
    return go_table;
}

}  // namespace conductor::config
