// Name, help text and buckets of every metric family. If op-conductor has a family, its name, type, labels,
// help text and buckets are the same here.
//
// To add a metric, declare it here and update it where the event happens: `metrics.start_failures.add()`.
// Create the series of a counter or histogram at zero in the constructor of Metrics. If operators need it, list
// it in docs/monitoring.md.
#pragma once

#include "core/conductor/metrics/families.hpp"

namespace conductor::metrics {

inline const Buckets request_buckets{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10};
inline const Buckets commit_buckets{.001, .0025, .005, .01, .025, .05, .1, .25, .5};
inline const Buckets step_buckets{.0001, .00025, .0005, .001, .0025, .005, .01, .025};
inline const Buckets disk_buckets{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05};
inline const Buckets size_buckets{1e3, 1e4, 5e4, 1e5, 5e5, 1e6, 1.5e6, 2e6, 2.5e6};
inline const Buckets delivery_buckets{.001, .005, .01, .025, .05, .1, .25, 1, 10};
inline const Buckets failover_buckets{.1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300};

struct Catalogue {
    prometheus::Registry registry;

    // ---- op-conductor v1.19
    Gauges info{registry, "op_conductor_info", "Pseudo-metric tracking version and config info"};
    Gauges up{registry, "op_conductor_up", "1 if the op-conductor has finished starting up"};
    Counters health_checks{registry, "op_conductor_healthchecks_count", "Number of healthchecks"};
    /// Only the transfers of the control loop, not those of operators.
    Counters transfers{registry, "op_conductor_leader_transfers_count", "Number of leader transfers"};
    /// For starts and stops, `success="false"` means that the node was already in that state.
    Counters sequencer_starts{registry, "op_conductor_sequencer_starts_count", "Number of sequencer starts"};
    Counters sequencer_stops{registry, "op_conductor_sequencer_stops_count", "Number of sequencer stops"};
    Counters state_changes{registry, "op_conductor_state_changes_count", "Number of state changes"};
    /// Includes idle waiting.
    Histograms loop_time{registry, "op_conductor_loop_execution_time",
                         "Time (in seconds) to execute conductor loop iteration", request_buckets};
    Counters builder_connections{registry, "op_conductor_rollup_boost_connection_attempts_count",
                                 "Number of rollup boost connection attempts"};
    Gauges relay_clients{registry, "op_conductor_websocket_clients_connected",
                         "Number of WebSocket clients currently connected to the hub"};
    Counters rpc_requests{registry, "op_conductor_rpc_server_requests_total",
                          "Total requests to the RPC server"};
    Histograms rpc_time{registry, "op_conductor_rpc_server_request_duration_seconds",
                        "Histogram of RPC server request durations", request_buckets};
    Counters rpc_responses{registry, "op_conductor_rpc_server_responses_total",
                           "Total RPC request responses served"};
    Counters rpc_params{registry, "op_conductor_rpc_server_params_size_total",
                        "Total bytes of RPC params received"};
    Counters rpc_results{registry, "op_conductor_rpc_server_results_size_total",
                         "Total bytes of RPC results sent back"};
    Counters rpc_notifications{registry, "op_conductor_rpc_client_notifications_received_total",
                               "Total RPC notifications received"};

    // ---- Base's fork
    Histograms binary_commit_time{
        registry, "op_conductor_binary_commit_request_duration_seconds",
        "End-to-end handler duration for POST /commit-unsafe-payload requests. Directly comparable to "
        "rpc_server_request_duration_seconds{method=conductor_commitunsafepayload} on the JSON-RPC path.",
        commit_buckets};
    Histograms transcode_time{registry, "op_conductor_commit_marshal_duration_seconds",
                              "Time (in seconds) to SSZ-marshal the payload in CommitUnsafePayload",
                              step_buckets};
    Histograms replication_time{
        registry, "op_conductor_commit_raft_apply_duration_seconds",
        "Time (in seconds) for raft Apply (replication, storage, and FSM apply) in CommitUnsafePayload",
        commit_buckets};
    Histograms payload_bytes{registry, "op_conductor_commit_payload_size_bytes",
                             "SSZ-encoded payload size in bytes", size_buckets};
    Histograms apply_time{registry, "op_conductor_fsm_apply_duration_seconds",
                          "Time (in seconds) spent in FSM Apply (SSZ decode plus unsafe-head update)",
                          step_buckets};
    Histograms log_store_time{registry, "op_conductor_raft_log_store_duration_seconds",
                              "Time (in seconds) spent writing raft log entries to the underlying log store",
                              disk_buckets};

    // ---- the metrics port itself, as Go's handler counts
    Counters scrapes{registry, "promhttp_metric_handler_requests_total",
                     "Total number of scrapes by HTTP status code."};
    Gauges scrapes_in_flight{registry, "promhttp_metric_handler_requests_in_flight",
                             "Current number of scrapes being served."};

    // ---- conductord only
    Gauges leader{registry, "op_conductor_leader", "1 while this node leads and its lease runs"};
    Gauges healthy{registry, "op_conductor_healthy",
                   "1 while the sequencer is healthy, as the control loop sees it"};
    Gauges active{registry, "op_conductor_active",
                  "1 while the sequencer produces, as far as the control loop knows"};
    Gauges paused{registry, "op_conductor_paused", "1 while the control loop is paused"};
    Gauges witness{registry, "op_conductor_witness", "1 if the member is a witness, which has no node"};
    Gauges overridden{registry, "op_conductor_overridden", "1 while leadership is overridden by an operator"};
    Gauges start_wedged{registry, "op_conductor_start_wedged",
                        "1 while this node leads and has failed to start its sequencer for more than 10 s"};
    Gauges ready{registry, "op_conductor_ready", "1 while /readyz answers 200"};
    Gauges unstored_publishing{registry, "op_conductor_unstored_publishing",
                               "1 while the node of this leader publishes blocks without committing them"};
    Counters blocks_fed{registry, "op_conductor_blocks_fed_total",
                        "Blocks that this standby posted to its node because gossip had not delivered them"};
    Gauges stranded{registry, "op_conductor_stranded",
                    "1 while this member leads, the chain stands, and no node has the replicated head"};
    Counters reorganisations{registry, "op_conductor_reorganisations_total",
                             "Reorganisations for which this member, as leader, gave up stored blocks"};
    Gauges reorganisation_depth{registry, "op_conductor_reorganisation_depth",
                                "Stored blocks that this member gave up in its last reorganisation"};
    Gauges storage_free_bytes{registry, "op_conductor_storage_free_bytes",
                              "Free space on the volume of the Raft log"};
    Gauges storage_log_bytes{registry, "op_conductor_storage_log_bytes",
                             "Space that the files of the Raft log take"};
    Gauges term{registry, "op_conductor_raft_term", "Raft term"};
    Gauges commit_index{registry, "op_conductor_raft_commit_index", "Newest entry that a quorum has stored"};
    Gauges applied_index{registry, "op_conductor_raft_applied_index", "Newest entry that is applied here"};
    Gauges last_contact{registry, "op_conductor_raft_last_contact_seconds", "Time since a peer was last heard"};
    Gauges next_index{registry, "op_conductor_raft_peer_next_index",
                      "Next entry that the leader will send to a peer"};
    Gauges servers{registry, "op_conductor_cluster_servers", "Members of the cluster by suffrage"};
    Gauges cluster_version{registry, "op_conductor_cluster_version", "Log index of the newest membership"};
    Gauges head{registry, "op_conductor_unsafe_head_number",
                "Number of the unsafe head in the replicated state, the execution and the consensus client"};
    Gauges unsafe_age{registry, "op_conductor_unsafe_head_age_seconds", "Age of the unsafe head's timestamp"};
    Gauges safe_age{registry, "op_conductor_safe_head_age_seconds", "Age of the safe head's timestamp"};
    Gauges peers_connected{registry, "op_conductor_peers_connected", "Peer-to-peer connections by layer"};
    Gauges peer_rpc{registry, "op_conductor_peer_rpc_known", "1 if the RPC of another conductor responds"};
    Histograms check_time{registry, "op_conductor_health_check_duration_seconds",
                          "Time that one health check took", request_buckets};
    Gauges check_ok{registry, "op_conductor_health_check_ok", "1 if the last run of a health check passed"};
    Counters action_failures{registry, "op_conductor_action_failures_total",
                             "Actions of the control loop that failed"};
    Counters start_failures{registry, "op_conductor_sequencer_start_failures_total",
                            "Sequencer starts that failed"};
    Counters stop_failures{registry, "op_conductor_sequencer_stop_failures_total",
                           "Sequencer stops that failed"};
    Counters time_without_sequencer{registry, "op_conductor_time_without_active_sequencer_seconds_total",
                                    "Time without blocks, as far as this node knows"};
    Histograms failover_time{registry, "op_conductor_failover_duration_seconds",
                             "Time from the loss of leader or health to the first commit under the new leader",
                             failover_buckets};
    Counters commits{registry, "op_conductor_commit_total", "Commits that reached the backend"};
    Counters payload_checks{registry, "op_conductor_payload_checks_total",
                            "Payloads whose hash was right, wrong or not checked, or whose layout is unknown"};
    Histograms commit_time{registry, "op_conductor_commit_duration_seconds",
                           "Time until a commit was answered, by transport", commit_buckets};
    Counters bodies_refused{registry, "op_conductor_rpc_server_bodies_refused_total",
                            "Request bodies beyond a limit of the RPC server"};
    Counters connections_refused{registry, "op_conductor_rpc_server_connections_refused_total",
                                 "Connections beyond the limit of the RPC server"};
    Counters access_refusals{registry, "op_conductor_access_refusals_total",
                             "Calls that tls.mode=require or auth.mode=enforce refuses, or would refuse"};
    Gauges certificate_expiry{registry, "op_conductor_tls_certificate_expiry_timestamp_seconds",
                              "When this member's certificate or its authority expires"};
    Gauges certificate_lifetime{registry, "op_conductor_tls_certificate_lifetime_seconds",
                                "For how long this member's certificate or its authority was issued"};
    Gauges reload_refused{registry, "op_conductor_reload_refused",
                          "1 while the last reload, or a changed certificate or credential file, is refused"};
    Gauges restart_pending{registry, "op_conductor_restart_pending",
                           "1 while a change of the configuration waits for a restart"};
    Gauges lock_mode{registry, "op_conductor_lock_mode",
                     "1 for the current value of tls.mode and of auth.mode"};
    Counters relay_drops{registry, "op_conductor_ws_slow_client_drops_total",
                         "Relay clients dropped for being too slow"};
    Gauges builder_connected{registry, "op_conductor_ws_upstream_connected",
                             "1 while the relay is connected to the builder"};
    Counters relay_messages{registry, "op_conductor_ws_messages_total", "Messages from the builder, by result"};
    Counters relay_received{registry, "op_conductor_ws_received_bytes_total",
                            "Bytes of messages from the builder"};
    Counters relay_sent{registry, "op_conductor_ws_sent_bytes_total",
                        "Bytes of messages sent to relay clients"};
    Histograms relay_delivery{registry, "op_conductor_ws_delivery_seconds",
                              "Time from the arrival of a message until it is sent to the last client",
                              delivery_buckets};
    Counters relay_skipped{registry, "op_conductor_ws_skipped_messages_total",
                           "Messages that slow clients skipped"};
    Counters relay_refused{registry, "op_conductor_ws_refused_total",
                           "Relay clients that were refused, by reason"};
    Counters observer_events{registry, "op_conductor_observer_events_total",
                             "Events that an observer has handled, or that were lost"};
    Gauges instance_failing{registry, "op_conductor_instance_failing",
                            "1 while the process of a plugin's instance has failed lately, its library is "
                            "missing, or an observer's events fail"};
    Counters plugin_refusals{registry, "op_conductor_plugin_metrics_refused_total",
                             "Values of plugins under names that cannot be served"};
};

}  // namespace conductor::metrics
