// The daemon's metrics: one method for each event, and the text of a scrape. If op-conductor has a metric, its
// name, type, labels, help text and buckets are the same here.
//
// Any thread. A method takes a short lock at most and never fails. The number of series in a family is limited;
// further label values count as `other`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/metrics/figures.hpp"

namespace conductor::metrics {

enum class Outcome : std::uint8_t { success, failure };

/// How a start or stop succeeded. op-conductor counts `success="false"` if the node was already in that state.
enum class Order : std::uint8_t { obeyed, already_so };

enum class CommitRoute : std::uint8_t { json, binary };

/// One JSON-RPC call, answered.
struct RpcCall {
    std::string_view method;  ///< a served method, `unknown`, or empty for an invalid request
    Duration took{};
    std::size_t params_bytes{0};
    std::size_t result_bytes{0};
    std::optional<int> error_code;
    bool notification{false};
};

/// One series of a plugin, as its descriptor declares it.
struct PluginSeries {
    std::string_view instance;
    std::string_view name;
    std::string_view summary;
    std::string_view label;  ///< empty if the metric has no label
    std::string_view label_value;
};

class Metrics {
public:
    /// `version` as `--version` prints it.
    explicit Metrics(const std::string& version);
    ~Metrics();
    Metrics(const Metrics&) = delete;
    Metrics& operator=(const Metrics&) = delete;

    /// The response of the metrics port: Prometheus text v0.0.4, families and series sorted as Go sorts them.
    /// Counts the scrape.
    [[nodiscard]] std::string scrape();

    // ---- life cycle, control loop
    /// The program has finished starting up.
    void started();
    /// One combined health result. `error` is op-conductor's fixed text, or empty if the sequencer is healthy.
    void health_checked(std::string_view error);
    /// One result of one check.
    void check_answered(std::string_view check, Duration took, Outcome outcome);
    void state_entered(const NodeState& state);
    /// Transfers that the loop asked for; those of operators are not counted.
    void leadership_transferred(Outcome outcome);
    void sequencer_started(Order how);
    void sequencer_stopped(Order how);
    void sequencer_start_failed();
    void sequencer_stop_failed();
    /// Both are words from fixed sets: control/action.hpp.
    void action_failed(std::string_view action, std::string_view reason);
    /// One turn of the loop, idle waiting included.
    void loop_turned(Duration took);
    /// Time in which no sequencer of the cluster produced, as far as this node knows.
    void went_without_sequencer(Duration time);
    /// From the loss of leader or health to the first commit under the new leader.
    void failed_over(Duration took);

    // ---- RPC, commits, storage
    /// Creates the series of these methods at zero.
    void rpc_served(const std::vector<std::string>& methods);
    void rpc_answered(const RpcCall& call);
    /// A body beyond its limit, a connection beyond the limit.
    void rpc_body_refused();
    void rpc_connection_refused();
    /// A commit that reached Raft: the time until its response, and the size of the payload as SSZ.
    void commit_answered(CommitRoute route, Outcome outcome, Duration took, std::size_t ssz_bytes);
    /// The phases of a commit: conversion to SSZ (zero for a binary commit); from the proposal until the entry
    /// is applied (successful commits only); applying the entry (on every member).
    void payload_transcoded(Duration took);
    void payload_replicated(Duration took);
    void payload_applied(Duration took);
    /// One batch of entries appended and flushed.
    void log_stored(Duration took);

    // ---- relay
    /// Creates the relay's series at zero. Without a relay they are absent, so its alerts cannot fire.
    void relay_started();
    void builder_connected(bool connected);
    /// `result` is forwarded, not_leader or too_large.
    void relay_message(std::string_view result, std::size_t bytes);
    /// The last client has got a message. `bytes` is the sum over all clients.
    void relay_delivered(Duration delay, std::size_t bytes);
    void relay_skipped(std::size_t messages);
    void relay_refused(std::string_view reason);
    void relay_clients(std::size_t connected);
    void relay_client_dropped();
    /// `source` without credentials.
    void builder_connection_tried(std::string_view source, Outcome outcome);

    // ---- gauges: an unknown value has no series
    void show(const NodeFigures& node);
    void show(const StorageFigures& storage);
    void show(const RaftFigures& raft);
    void show(const ChainFigures& chain);
    void show(const std::vector<PeerRpc>& peers);

    // ---- plugins: `op_conductor_plugin_NAME{plugin="INSTANCE",…}`
    /// If the name is invalid, or another plugin uses it for the other type, the value is refused and counted.
    void plugin_gauge(const PluginSeries& series, double value);
    void plugin_counter(const PluginSeries& series, std::uint64_t delta);

private:
    struct Families;
    std::unique_ptr<Families> families_;
};

}  // namespace conductor::metrics
