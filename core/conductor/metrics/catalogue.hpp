// Name, help text and buckets of every metric family. If op-conductor has a family, its name, type, labels
// and buckets are the same here.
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
    Gauges info{registry, "op_conductor_info", "Always 1; the label has the version of conductord"};
    Gauges up{registry, "op_conductor_up", "0 during startup, then 1"};
    Counters health_checks{
        registry, "op_conductor_healthchecks_count",
        "Completed rounds of health checks, by outcome; error is empty if the node was healthy"};
    Counters transfers{
        registry, "op_conductor_leader_transfers_count",
        "Leadership transfers that the control loop attempted, by outcome; those of operators are not counted"};
    Counters sequencer_starts{
        registry, "op_conductor_sequencer_starts_count",
        "Completed calls to start the sequencer; success is false if it was already active"};
    Counters sequencer_stops{
        registry, "op_conductor_sequencer_stops_count",
        "Completed calls to stop the sequencer; success is false if it was already stopped"};
    Counters state_changes{registry, "op_conductor_state_changes_count",
                           "Transitions of the control loop, by the state that it entered"};
    Histograms loop_time{
        registry, "op_conductor_loop_execution_time",
        "Seconds from the end of one pass of the control loop to the end of the next, including idle time",
        request_buckets};
    Counters builder_connections{registry, "op_conductor_rollup_boost_connection_attempts_count",
                                 "Times that the flashblocks relay dialled the builder, by outcome and source"};
    Gauges relay_clients{registry, "op_conductor_websocket_clients_connected",
                         "Clients that are subscribed to the flashblocks relay; 0 if the relay is off"};
    Counters rpc_requests{registry, "op_conductor_rpc_server_requests_total",
                          "JSON-RPC calls that this member has answered, by method"};
    Histograms rpc_time{registry, "op_conductor_rpc_server_request_duration_seconds",
                        "Seconds taken to answer a JSON-RPC call, by method", request_buckets};
    Counters rpc_responses{registry, "op_conductor_rpc_server_responses_total",
                           "Answers to JSON-RPC calls, by method and error code"};
    Counters rpc_params{registry, "op_conductor_rpc_server_params_size_total",
                        "Bytes of JSON in the parameters of answered calls, by method"};
    Counters rpc_results{registry, "op_conductor_rpc_server_results_size_total",
                         "Bytes of JSON in the results of successful calls, by method"};
    Counters rpc_notifications{registry, "op_conductor_rpc_client_notifications_received_total",
                               "Incoming JSON-RPC calls without an id, which get no answer, by method"};

    // ---- Base's fork
    Histograms binary_commit_time{registry, "op_conductor_binary_commit_request_duration_seconds",
                                  "Seconds from submitting a binary (SSZ) commit to Raft until its result, by "
                                  "outcome; reading and decoding the body are not included",
                                  commit_buckets};
    Histograms transcode_time{
        registry, "op_conductor_commit_marshal_duration_seconds",
        "Seconds taken to convert the payload of a commit from JSON to SSZ; 0 for a binary commit",
        step_buckets};
    Histograms replication_time{registry, "op_conductor_commit_raft_apply_duration_seconds",
                                "Seconds from submitting a payload to Raft until a quorum has stored it and "
                                "the leader has applied it; successful commits only",
                                commit_buckets};
    Histograms payload_bytes{registry, "op_conductor_commit_payload_size_bytes",
                             "Bytes of SSZ in each successful commit", size_buckets};
    Histograms apply_time{registry, "op_conductor_fsm_apply_duration_seconds",
                          "Seconds that this member's state machine took to apply one committed payload",
                          step_buckets};
    Histograms log_store_time{registry, "op_conductor_raft_log_store_duration_seconds",
                              "Seconds taken to append one batch of entries to the Raft log, including fsync",
                              disk_buckets};

    // ---- the metrics port itself, as Go's handler counts
    Counters scrapes{registry, "promhttp_metric_handler_requests_total",
                     "Scrapes that this member has completed; only code 200 occurs"};
    Gauges scrapes_in_flight{registry, "promhttp_metric_handler_requests_in_flight",
                             "Scrapes in progress, including this one"};

    // ---- conductord only
    Gauges leader{registry, "op_conductor_leader",
                  "1 while this member is the Raft leader and holds its lease"};
    Gauges healthy{registry, "op_conductor_healthy",
                   "1 while the sequencer is healthy, as the control loop sees it"};
    Gauges active{registry, "op_conductor_active",
                  "1 while the sequencer produces blocks, as far as the control loop knows"};
    Gauges paused{registry, "op_conductor_paused", "1 while the control loop is paused"};
    Gauges witness{registry, "op_conductor_witness", "1 if the member is a witness, which has no node"};
    Gauges overridden{registry, "op_conductor_overridden", "1 while leadership is overridden by an operator"};
    Gauges start_wedged{registry, "op_conductor_start_wedged",
                        "1 while this member leads and has failed to start its sequencer for more than 10 s"};
    Gauges ready{registry, "op_conductor_ready", "1 while /readyz answers 200"};
    Gauges unstored_publishing{registry, "op_conductor_unstored_publishing",
                               "1 while the node of this leader publishes blocks without committing them"};
    Counters blocks_fed{registry, "op_conductor_blocks_fed_total",
                        "Blocks that this standby sent to its node because gossip had not delivered them"};
    Gauges stranded{registry, "op_conductor_stranded",
                    "1 while this member leads, the chain is halted, and no node has the replicated head"};
    Counters reorganisations{registry, "op_conductor_reorganisations_total",
                             "Reorgs for which this member, as leader, discarded stored blocks, by cause"};
    Gauges reorganisation_depth{registry, "op_conductor_reorganisation_depth",
                                "Stored blocks that this member discarded in its last reorg"};
    Gauges storage_free_bytes{registry, "op_conductor_storage_free_bytes",
                              "Free bytes on the volume of the Raft log"};
    Gauges storage_log_bytes{registry, "op_conductor_storage_log_bytes",
                             "Bytes that the files of the Raft log occupy on disk"};
    Gauges term{registry, "op_conductor_raft_term", "Current Raft term of this member"};
    Gauges commit_index{registry, "op_conductor_raft_commit_index",
                        "Index of the newest log entry that this member knows to be committed"};
    Gauges applied_index{registry, "op_conductor_raft_applied_index",
                         "Index of the newest log entry that this member has applied"};
    Gauges last_contact{registry, "op_conductor_raft_last_contact_seconds",
                        "Seconds since the last Raft message from a peer; a follower reports only the leader"};
    Gauges next_index{registry, "op_conductor_raft_peer_next_index",
                      "Log index at which replication to a peer continues; only the leader reports it"};
    Gauges servers{registry, "op_conductor_cluster_servers", "Members of the cluster, as voters and nonvoters"};
    Gauges cluster_version{registry, "op_conductor_cluster_version",
                           "Log index of the newest membership change"};
    Gauges head{registry, "op_conductor_unsafe_head_number",
                "Block number of the unsafe head, by source: the Raft log, the execution client or the "
                "consensus client"};
    Gauges unsafe_age{
        registry, "op_conductor_unsafe_head_age_seconds",
        "Age in seconds of the node's unsafe head at the last health check; absent after 10 s without a value"};
    Gauges safe_age{registry, "op_conductor_safe_head_age_seconds",
                    "Age in seconds of the node's safe head at the last health check; absent unless the safe "
                    "head is checked"};
    Gauges peers_connected{
        registry, "op_conductor_peers_connected",
        "P2P peers of the consensus client (cl) and the execution client (el) at the last health check"};
    Gauges peer_rpc{registry, "op_conductor_peer_rpc_known", "1 if the RPC of another conductor responds"};
    Histograms check_time{registry, "op_conductor_health_check_duration_seconds",
                          "Seconds that one run of a health check took, by check", request_buckets};
    Gauges check_ok{registry, "op_conductor_health_check_ok",
                    "1 if the last result of a health check was healthy or degraded"};
    Gauges check_degraded{registry, "op_conductor_health_check_degraded",
                          "1 if the last result of a health check was degraded"};
    Gauges member_info{registry, "op_conductor_member_info",
                       "Always 1; the labels have the id of this member and the option network"};
    Gauges problem{registry, "op_conductor_problem",
                   "1 for each problem that conductorctl status shows on this host, by code, severity and "
                   "member; absent while the diagnosis is outdated"};
    Gauges alarm{
        registry, "op_conductor_alarm",
        "Seconds for which a problem that deserves attention has lasted, by code, severity, member and "
        "halt; absent while the diagnosis is outdated"};
    Gauges active_for{registry, "op_conductor_active_seconds",
                      "Seconds for which each diagnosis has found the sequencer of this member active"};
    Gauges diagnosis{registry, "op_conductor_diagnosis",
                     "1 for the state of the diagnosis behind op_conductor_problem: complete if a leader has "
                     "responded, partial if none has, or outdated after 10 seconds"};
    Gauges maintenance{registry, "op_conductor_maintenance",
                       "1 for each member that an operator has drained within the last 10 minutes"};
    Gauges can_lead{registry, "op_conductor_can_lead",
                    "1 if this member and its node could take over; absent while the diagnosis is outdated"};
    Gauges spare_voters{
        registry, "op_conductor_spare_voters",
        "Further voters that can fail while the chain continues; -1 if this member sees no majority with a "
        "working sequencer; absent while the diagnosis is outdated"};
    Counters action_failures{registry, "op_conductor_action_failures_total",
                             "Failed actions of the control loop, by action and reason"};
    Counters start_failures{registry, "op_conductor_sequencer_start_failures_total",
                            "Sequencer starts that failed"};
    Counters stop_failures{registry, "op_conductor_sequencer_stop_failures_total",
                           "Sequencer stops that failed"};
    Counters time_without_sequencer{registry, "op_conductor_time_without_active_sequencer_seconds_total",
                                    "Seconds for which a block was overdue, as this member sees it; gaps of up "
                                    "to two block times are not counted"};
    Histograms failover_time{
        registry, "op_conductor_failover_duration_seconds",
        "Seconds from when this member noticed the loss of the leader until its first commit as the new leader",
        failover_buckets};
    Counters commits{registry, "op_conductor_commit_total",
                     "Commits with a well-formed payload that this member has answered, by result"};
    Counters payload_checks{
        registry, "op_conductor_payload_checks_total",
        "Verifications of a payload's block hash, by result: right, wrong, not checked, or unknown layout"};
    Histograms commit_time{
        registry, "op_conductor_commit_duration_seconds",
        "Seconds from submitting a decoded payload to Raft until its success or failure, by transport",
        commit_buckets};
    Counters bodies_refused{
        registry, "op_conductor_rpc_server_bodies_refused_total",
        "Requests that the RPC port refused because their body exceeded a size or memory limit"};
    Counters connections_refused{registry, "op_conductor_rpc_server_connections_refused_total",
                                 "Connections that the RPC port closed because it was at its connection limit"};
    Counters access_refusals{registry, "op_conductor_access_refusals_total",
                             "Calls that tls.mode=require or auth.mode=enforce refuses, or would refuse"};
    Gauges certificate_expiry{
        registry, "op_conductor_tls_certificate_expiry_timestamp_seconds",
        "Unix time at which the certificate of this member or of its CA expires; absent without TLS"};
    Gauges certificate_lifetime{
        registry, "op_conductor_tls_certificate_lifetime_seconds",
        "Validity period in seconds of the certificate of this member or of its CA; absent without TLS"};
    Gauges reload_refused{registry, "op_conductor_reload_refused",
                          "1 while the last reload, or a changed certificate or credential file, is refused"};
    Gauges restart_pending{registry, "op_conductor_restart_pending",
                           "1 while a change of the configuration waits for a restart"};
    Gauges lock_mode{registry, "op_conductor_lock_mode",
                     "1 for the current value of tls.mode and of auth.mode"};
    Counters relay_drops{registry, "op_conductor_ws_slow_client_drops_total",
                         "Relay clients that were disconnected because their queue was full"};
    Gauges builder_connected{registry, "op_conductor_ws_upstream_connected",
                             "1 while the relay is connected to the builder"};
    Counters relay_messages{registry, "op_conductor_ws_messages_total", "Messages from the builder, by result"};
    Counters relay_received{registry, "op_conductor_ws_received_bytes_total",
                            "Bytes of messages from the builder"};
    Counters relay_sent{registry, "op_conductor_ws_sent_bytes_total",
                        "Bytes of messages sent to relay clients"};
    Histograms relay_delivery{
        registry, "op_conductor_ws_delivery_seconds",
        "Seconds from the arrival of a message until the relay has sent it to the last client",
        delivery_buckets};
    Counters relay_skipped{
        registry, "op_conductor_ws_skipped_messages_total",
        "Messages that the relay discarded from full queues under websocket.slow-client=skip"};
    Counters relay_refused{registry, "op_conductor_ws_refused_total",
                           "Relay clients that were refused, by reason"};
    Counters observer_events{registry, "op_conductor_observer_events_total",
                             "Events for an observer plugin, by result: handled or lost"};
    Gauges instance_failing{
        registry, "op_conductor_instance_failing",
        "1 while a plugin instance is failing: its process has failed recently, it has not "
        "started, its library is missing, or it is an observer that fails to handle events"};
    Counters plugin_refusals{registry, "op_conductor_plugin_metrics_refused_total",
                             "Samples from plugins that were dropped: the name is invalid, has another type, "
                             "or exceeds the limit of 256 metrics"};
};

}  // namespace conductor::metrics
