#include "core/conductor/metrics/metrics.hpp"

#include <algorithm>
#include <array>

#include "core/conductor/metrics/exposition.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/process_metrics/process.hpp"

namespace conductor::metrics {

namespace {

std::string bool_label(bool value) {
    return value ? "true" : "false";
}

Labels state_labels(const NodeState& state) {
    return {{"leader", bool_label(state.leader)},
            {"healthy", bool_label(state.healthy)},
            {"active", bool_label(state.active)}};
}

Labels health_labels(std::string_view error) {
    return {{"success", bool_label(error.empty())}, {"error", std::string{error}}};
}

constexpr std::array health_errors{"sequencer is not healthy", "cannot connect to sequencer rpc endpoints",
                                   "cannot connect to supervisor rpc endpoint",
                                   "cannot connect to rollup boost rpc endpoints",
                                   "rollup boost is not healthy"};

// Whether Prometheus accepts `name` for a metric or a label.
bool is_name(std::string_view name) noexcept {
    const auto allowed = [](char c) { return text::is_letter(c) || text::is_digit(c) || c == '_'; };
    return !name.empty() && !text::is_digit(name.front()) && std::ranges::all_of(name, allowed);
}

// Finds or creates the family. Returns null if the name cannot be served.
template <class Family, class Others>
Family* plugin_family(prometheus::Registry& registry, std::map<std::string, Family>& same_type,
                      const Others& other_type, const PluginSeries& series) {
    constexpr std::size_t max_families = 256;
    const auto name = "op_conductor_plugin_" + std::string{series.name};
    if (const auto found = same_type.find(name); found != same_type.end()) return &found->second;
    const bool full = same_type.size() + other_type.size() >= max_families;
    if (full || !is_name(series.name) || other_type.contains(name)) return nullptr;
    return &same_type.try_emplace(name, registry, name, std::string{series.summary}).first->second;
}

Labels plugin_labels(const PluginSeries& series) {
    Labels labels{{"plugin", std::string{series.instance}}};
    const bool reserved = series.label.starts_with("__");  // by Prometheus
    if (is_name(series.label) && !reserved) labels.emplace(series.label, series.label_value);
    return labels;
}

}  // namespace

Labels success_label(bool success) {
    return {{"success", bool_label(success)}};
}

// Counters exist from the start, at zero. If a series appeared with its first event, rate() would miss that
// event.
Metrics::Metrics(const std::string& version) {
    info.set({{"version", version}}, 1);
    up.set(0);
    relay_clients.set(0);
    for (const auto* code : {"200", "500", "503"}) scrapes.add({{"code", code}}, 0);
    health_checks.add(health_labels(""), 0);
    for (const auto* error : health_errors) health_checks.add(health_labels(error), 0);
    for (const bool success : {true, false}) {
        for (auto* counter : {&transfers, &sequencer_starts, &sequencer_stops})
            counter->add(success_label(success), 0);
        binary_commit_time.create(success_label(success));
    }
    for (const auto* result : {"success", "failure"}) commits.add({{"result", result}}, 0);
    for (const auto* cause : {"dropped", "replaced"}) reorganisations.add({{"cause", cause}}, 0);
    for (const auto* transport : {"json", "binary"}) commit_time.create({{"transport", transport}});
    for (unsigned bits = 0; bits < 8; ++bits)
        state_changes.add(state_labels({(bits & 1U) != 0, (bits & 2U) != 0, (bits & 4U) != 0}), 0);
    for (auto* histogram : {&loop_time, &transcode_time, &replication_time, &payload_bytes, &apply_time,
                            &log_store_time, &failover_time})
        histogram->create();
    for (auto* counter : {&start_failures, &stop_failures, &time_without_sequencer, &bodies_refused,
                          &connections_refused, &relay_drops, &plugin_refusals, &blocks_fed})
        counter->add({}, 0);
}

// The scrape itself checks the age, because the thread that renews the diagnosis may be the one that hangs.
std::vector<prometheus::MetricFamily> Metrics::collect() {
    const std::lock_guard lock{diagnosis_mutex_};
    if (diagnosis_ && !diagnosis_->is_current()) diagnosis_.reset();
    const auto found = diagnosis_.value_or(DiagnosisGauges{});
    const auto labels_of = [](const OpenProblem& one) {
        return Labels{
            {"code", one.code}, {"severity", one.critical ? "critical" : "warning"}, {"member", one.member}};
    };
    Gauges::Values problems;
    for (const auto& one : found.problems) problems[labels_of(one)] = 1;
    problem.replace(std::move(problems));
    Gauges::Values alarms;
    for (const auto& one : found.alarms) {
        auto labels = labels_of(one.problem);
        labels.insert(labels.end(), {"halt", one.halt});
        alarms[labels] = one.age;
    }
    alarm.replace(std::move(alarms));
    active_for.set(found.active_for);
    Gauges::Values drained;
    for (const auto& member : found.in_maintenance) drained[{{"member", member}}] = 1;
    maintenance.replace(std::move(drained));
    const Labels state{{"state", found.has_leader ? "complete" : diagnosis_ ? "partial" : "outdated"}};
    diagnosis.replace({{state, 1}});
    can_lead.set(diagnosis_ ? std::optional<SampleValue>{found.can_lead} : std::nullopt);
    spare_voters.set(diagnosis_ ? std::optional<SampleValue>{found.spare_voters} : std::nullopt);
    return registry.Collect();
}

std::string Metrics::scrape() {
    scrapes_in_flight.set(++scraping_);
    auto families = collect();
    for (auto& family : process_families()) families.push_back(std::move(family));
    auto body = exposition(std::move(families));
    scrapes_in_flight.set(--scraping_);
    scrapes.add({{"code", "200"}});
    return body;
}

void Metrics::health_checked(std::string_view error) {
    health_checks.add(health_labels(error));
}

void Metrics::check_answered(std::string_view check, Duration took, bool passed, bool degraded) {
    const Labels labels{{"check", std::string{check}}};
    check_time.observe(labels, took);
    check_ok.set(labels, passed);
    check_degraded.set(labels, degraded);
}

void Metrics::state_entered(const NodeState& state) {
    state_changes.add(state_labels(state));
}

void Metrics::action_failed(std::string_view action, std::string_view reason) {
    action_failures.add({{"action", std::string{action}}, {"reason", std::string{reason}}});
}

void Metrics::relay_started() {
    builder_connected.set(false);
    for (const auto* result : {"forwarded", "not_leader", "too_large"})
        relay_messages.add({{"result", result}}, 0);
    for (const auto* reason :
         {"max_clients", "max_clients_per_address", "origin", "not_leader", "bad_request", "tls_required"})
        relay_refused.add({{"reason", reason}}, 0);
    for (auto* counter : {&relay_received, &relay_sent, &relay_skipped}) counter->add({}, 0);
    relay_delivery.create();
}

void Metrics::builder_connection_tried(const std::string& source, bool success) {
    builder_connections.add({{"success", bool_label(success)}, {"source", source}});
}

void Metrics::show(const RaftGauges& raft) {
    term.set(raft.term);
    commit_index.set(raft.commit_index);
    applied_index.set(raft.applied_index);
    cluster_version.set(raft.cluster_version);
    servers.set({{"suffrage", "voter"}}, raft.voters);
    servers.set({{"suffrage", "nonvoter"}}, raft.non_voters);
    Gauges::Values contacts;
    Gauges::Values indices;
    for (const auto& peer : raft.peers) {
        contacts.emplace(Labels{{"peer", peer.id}}, peer.last_contact);
        indices.emplace(Labels{{"peer", peer.id}}, peer.next_index);
    }
    last_contact.replace(std::move(contacts));
    next_index.replace(std::move(indices));
}

void Metrics::show(const ChainGauges& chain) {
    head.set({{"source", "fsm"}}, chain.fsm_head);
    head.set({{"source", "el"}}, chain.el_head);
    head.set({{"source", "cl"}}, chain.cl_head);
    // The two labels of op-conductor after v1.19.6.
    head.set({{"source", "raft"}}, chain.fsm_head);
    head.set({{"source", "node"}}, chain.cl_head ? chain.cl_head : chain.el_head);
    unsafe_age.set(chain.unsafe_age);
    safe_age.set(chain.safe_age);
    peers_connected.set({{"layer", "cl"}}, chain.cl_peers);
    peers_connected.set({{"layer", "el"}}, chain.el_peers);
}

void Metrics::show(const std::vector<PeerRpc>& peers) {
    Gauges::Values values;
    for (const auto& peer : peers)
        values.emplace(Labels{{"peer", peer.id}, {"guessed", bool_label(peer.guessed)}}, peer.known);
    peer_rpc.replace(std::move(values));
}

void Metrics::show(DiagnosisGauges found) {
    const std::lock_guard lock{diagnosis_mutex_};
    diagnosis_ = std::move(found);
}

void Metrics::plugin_gauge(const PluginSeries& series, double value) {
    const std::lock_guard lock{plugin_mutex_};
    auto* const family = plugin_family(registry, plugin_gauges_, plugin_counters_, series);
    if (family == nullptr) return plugin_refusals.add();
    family->set(plugin_labels(series), value);
}

void Metrics::plugin_removed(const std::string& instance) {
    for (auto* family : {&check_ok, &check_degraded}) family->remove("check", instance);
    const std::lock_guard lock{plugin_mutex_};
    for (auto& [name, family] : plugin_gauges_) family.remove("plugin", instance);
}

void Metrics::plugin_counter(const PluginSeries& series, std::uint64_t delta) {
    const std::lock_guard lock{plugin_mutex_};
    auto* const family = plugin_family(registry, plugin_counters_, plugin_gauges_, series);
    if (family == nullptr) return plugin_refusals.add();
    family->add(plugin_labels(series), delta);
}

}  // namespace conductor::metrics
