#include "core/tools/conductorctl/monitor/scrape.hpp"

#include <algorithm>
#include <set>

#include "core/conductor/metrics/exposition.hpp"

namespace conductor::conductorctl::monitor {

namespace {

using prometheus::MetricFamily;
using prometheus::MetricType;

MetricFamily family(const std::string& name, const char* help, MetricType type = MetricType::Gauge) {
    return {"op_conductor_mon_" + name, help, type, {}};
}

template <class Number>
void add_series(MetricFamily& to, const std::map<std::string, std::string>& labels, Number value) {
    auto& series = to.metric.emplace_back();
    for (const auto& [name, content] : labels) series.label.push_back({name, content});
    series.gauge.value = series.counter.value = static_cast<double>(value);
}

/// The values of the label `leader`: the configured names and the ids that the node reports.
std::set<std::string> possible_leaders(const NodeSample& sample, const std::list<NodePoller>& nodes) {
    if (!sample.leader) return {};
    std::set<std::string> ids{*sample.leader};
    for (const auto& node : nodes) ids.insert(node.name());
    if (sample.voters)
        for (const auto& member : *sample.voters) ids.insert(member.first);
    ids.erase("");
    return ids;
}

}  // namespace

std::string scrape(const std::list<NodePoller>& nodes) {
    auto errors =
        family("errors_total", "Failed RPC calls to a conductor, by method and error", MetricType::Counter);
    auto latency = family("rpc_latency", "Duration of the last call in milliseconds");
    auto up = family("node_up", "1 if the conductor responded to all calls of the last poll");
    auto states = family("node_state", "1 if the conductor reports this state");
    auto leader = family("node_leader", "1 for the member that the conductor reports as leader");
    auto members = family("cluster_membership_count", "Members in the conductor's Raft configuration");
    auto voters = family("cluster_voters_count", "Voters in the conductor's Raft configuration");
    auto leader_count = family("leader_count", "Conductors that report themselves as leader");

    std::size_t leaders = 0;
    for (const auto& node : nodes) {
        const auto& name = node.name();
        for (const auto& [key, count] : node.errors())
            add_series(errors, {{"node", name}, {"method", key.first}, {"error", key.second}}, count);
        const auto sample = node.sample();
        if (!sample) continue;
        add_series(up, {{"node", name}}, sample->complete);
        for (const auto& [method, time] : sample->latencies)
            add_series(latency, {{"node", name}, {"method", method}}, time / std::chrono::milliseconds{1});
        for (const auto& [state, value] : sample->states) {
            add_series(states, {{"node", name}, {"state", state}}, value);
            if (state == "leader" && value) ++leaders;
        }
        for (const auto& id : possible_leaders(*sample, nodes))
            add_series(leader, {{"node", name}, {"leader", id}}, id == sample->leader);
        if (const auto& listed = sample->voters) {
            add_series(members, {{"node", name}}, listed->size());
            add_series(voters, {{"node", name}},
                       std::ranges::count_if(*listed, [](const auto& entry) { return entry.second; }));
        }
    }
    // During the first poll, a count of 0 would raise a false alert.
    if (leaders > 0 || up.metric.size() == nodes.size()) add_series(leader_count, {}, leaders);
    return metrics::exposition({errors, latency, up, states, leader, members, voters, leader_count});
}

}  // namespace conductor::conductorctl::monitor
