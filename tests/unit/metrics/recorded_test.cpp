// Plays the events behind a recorded scrape of a real op-conductor and compares the two scrapes. Any
// difference that tests/data/differences.md does not list fails.
#include <catch2/catch.hpp>
#include <cmath>
#include <fstream>
#include <set>

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/rpc/metrics_observer.hpp"
#include "tests/support/checkout.hpp"
#include "tests/unit/metrics/scrape.hpp"

using namespace conductor;
using namespace conductor::metrics;
using metrics::test::Family;
using metrics::test::Sample;
using metrics::test::Scrape;
using TestLabels = metrics::test::Labels;

namespace {

const std::set<std::string> methods{"admin_sequencerActive",
                                    "conductor_active",
                                    "conductor_addServerAsNonvoter",
                                    "conductor_addServerAsVoter",
                                    "conductor_clusterMembership",
                                    "conductor_commitUnsafePayload",
                                    "conductor_demoteVoter",
                                    "conductor_leader",
                                    "conductor_leaderOverridden",
                                    "conductor_leaderWithID",
                                    "conductor_overrideLeader",
                                    "conductor_pause",
                                    "conductor_paused",
                                    "conductor_removeServer",
                                    "conductor_resume",
                                    "conductor_sequencerHealthy",
                                    "conductor_stop",
                                    "conductor_stopped",
                                    "conductor_transferLeader",
                                    "conductor_transferLeaderToServer",
                                    "eth_getBlockByNumber",
                                    "health_status",
                                    "miner_setMaxDASize",
                                    "optimism_outputAtBlock",
                                    "optimism_rollupConfig",
                                    "optimism_syncStatus",
                                    "rpc_modules"};

// The first column of the last table of the section: families (`go_*`) and labels.
std::set<std::string> allowed_differences() {
    std::ifstream page{checkout::test_data() + "/differences.md"};
    std::set<std::string> rows;
    bool in_section = false;
    bool last_table = false;
    for (std::string line; std::getline(page, line);) {
        if (line.starts_with("## ")) in_section = line == "## metrics";
        if (!in_section) last_table = false;
        if (in_section && line == "| Recorded | Ours |") last_table = true;
        if (!last_table || !line.starts_with("| `")) continue;
        rows.insert(line.substr(3, line.find('`', 3) - 3));
    }
    return rows;
}

Duration seconds_of(double value) {
    return std::chrono::duration_cast<Duration>(std::chrono::duration<double>{value});
}

// For each observation of a histogram, a value that falls into its bucket.
std::vector<double> observations(const Family& family, const TestLabels& labels) {
    std::vector<double> values;
    double below = 0;
    for (const auto& sample : family.samples) {
        auto own = sample.labels;
        const auto le = own.extract("le");
        if (own != labels || le.empty()) continue;
        const bool last = le.mapped() == "+Inf";
        const double bound = last ? below * 2 : std::strtod(le.mapped().c_str(), nullptr);
        while (static_cast<double>(values.size()) < sample.value)
            values.push_back(last ? bound : (below + bound) / 2);
        below = last ? below : bound;
    }
    return values;
}

const Family& family_of(const Scrape& scrape, std::string_view name) {
    static const Family none;
    const auto found = scrape.find("op_conductor_" + std::string{name});
    return found == scrape.end() ? none : found->second;
}

std::string as_served(const std::string& method) {
    return method.empty() || methods.contains(method) ? method : "unknown";
}

TestLabels as_served(TestLabels labels) {
    if (labels.contains("method")) labels["method"] = as_served(labels["method"]);
    if (labels.contains("le")) labels["le"] = std::to_string(std::stod(labels["le"]));  // Go writes 1e+06
    return labels;
}

template <class F>
void repeat_for(const Sample& sample, F&& event) {
    for (double i = 0; i < sample.value; ++i) event();
}

Labels success_of(const TestLabels& labels) {
    return success_label(labels.at("success") == "true");
}

void play_rpc(const Scrape& scrape, Metrics& metrics) {
    rpc::RpcObserver no_op;
    rpc::MetricsObserver observer{metrics, no_op};
    observer.create_series({methods.begin(), methods.end()});
    const auto& responses = family_of(scrape, "rpc_server_responses_total");
    for (const auto& requests : family_of(scrape, "rpc_server_requests_total").samples) {
        const auto& labels = requests.labels;
        const auto durations = observations(family_of(scrape, "rpc_server_request_duration_seconds"), labels);
        auto duration = durations.begin();
        const auto method = as_served(labels.at("method"));
        rpc::CallRecord call;
        call.method = method;
        call.params_bytes =
            static_cast<std::size_t>(family_of(scrape, "rpc_server_params_size_total").value(labels));
        const auto& results = family_of(scrape, "rpc_server_results_size_total");
        if (results.has(labels)) call.result_bytes = static_cast<std::size_t>(results.value(labels));
        for (const auto& response : responses.samples) {
            if (response.labels.at("method") != labels.at("method")) continue;
            const auto& error = response.labels.at("error");
            call.error_code.reset();
            if (error != "<nil>") call.error_code = std::stoi(error.substr(std::string{"rpc_"}.size()));
            repeat_for(response, [&] {
                call.took = seconds_of(*duration++);
                observer.call_answered(call);
                call.params_bytes =
                    0;  // the first call gets all parameter bytes, the first success all result bytes
                if (!call.error_code) call.result_bytes = 0;
            });
        }
        CHECK(duration == durations.end());
    }
    for (const auto& sample : family_of(scrape, "rpc_client_notifications_received_total").samples) {
        rpc::CallRecord call;
        const auto method = as_served(sample.labels.at("method"));
        call.method = method;
        call.notification = true;
        repeat_for(sample, [&] { observer.call_answered(call); });
    }
}

void play_commits(const Scrape& scrape, Metrics& metrics) {
    const auto& binary = family_of(scrape, "binary_commit_request_duration_seconds");
    for (const bool success : {false, true})
        for (const double took : observations(binary, {{"success", success ? "true" : "false"}}))
            metrics.binary_commit_time.observe(success_label(success), seconds_of(took));
    for (const double bytes : observations(family_of(scrape, "commit_payload_size_bytes"), {}))
        metrics.payload_bytes.observe(static_cast<std::size_t>(bytes));
    for (const double took : observations(family_of(scrape, "commit_marshal_duration_seconds"), {}))
        metrics.transcode_time.observe(seconds_of(took));
    for (const double took : observations(family_of(scrape, "commit_raft_apply_duration_seconds"), {}))
        metrics.replication_time.observe(seconds_of(took));
    for (const double took : observations(family_of(scrape, "fsm_apply_duration_seconds"), {}))
        metrics.apply_time.observe(seconds_of(took));
    for (const double took : observations(family_of(scrape, "raft_log_store_duration_seconds"), {}))
        metrics.log_store_time.observe(seconds_of(took));
}

void play(const Scrape& scrape, Metrics& metrics) {
    if (family_of(scrape, "up").value({}) == 1) metrics.up.set(1);
    for (const auto& s : family_of(scrape, "healthchecks_count").samples)
        repeat_for(s, [&] { metrics.health_checked(s.labels.at("error")); });
    for (const auto& s : family_of(scrape, "leader_transfers_count").samples)
        repeat_for(s, [&] { metrics.transfers.add(success_of(s.labels)); });
    for (const auto& s : family_of(scrape, "sequencer_starts_count").samples)
        repeat_for(s, [&] { metrics.sequencer_starts.add(success_of(s.labels)); });
    for (const auto& s : family_of(scrape, "sequencer_stops_count").samples)
        repeat_for(s, [&] { metrics.sequencer_stops.add(success_of(s.labels)); });
    for (const auto& s : family_of(scrape, "state_changes_count").samples) {
        NodeState state;
        state.leader = s.labels.at("leader") == "true";
        state.healthy = s.labels.at("healthy") == "true";
        state.active = s.labels.at("active") == "true";
        repeat_for(s, [&] { metrics.state_entered(state); });
    }
    for (const double took : observations(family_of(scrape, "loop_execution_time"), {}))
        metrics.loop_time.observe(seconds_of(took));
    metrics.relay_clients.set(
        static_cast<std::size_t>(family_of(scrape, "websocket_clients_connected").value({})));
    play_rpc(scrape, metrics);
    play_commits(scrape, metrics);
}

// Samples whose labels map to the same series of conductord are added up.
std::map<std::pair<std::string, TestLabels>, double> summed(const Family& family) {
    std::map<std::pair<std::string, TestLabels>, double> sums;
    for (const auto& sample : family.samples) sums[{sample.name, as_served(sample.labels)}] += sample.value;
    return sums;
}

}  // namespace

TEST_CASE("after the events of a recorded op-conductor conductord serves the same series with the same counts",
          "[metrics][recorded]") {
    const auto name =
        GENERATE(as<std::string>{}, "okx-failover-leader", "okx-failover-follower", "okx-fresh-leader",
                 "okx-steady-leader", "okx-steady-follower", "base-failover-leader", "base-failover-follower",
                 "base-fresh-leader", "base-steady-leader", "base-steady-follower");
    INFO(name);
    const auto recording = metrics::test::parse_scrape(metrics::test::recorded(name));
    Metrics metrics{family_of(recording, "info").samples.at(0).labels.at("version")};
    play(recording, metrics);
    const auto actual = metrics::test::parse_scrape(metrics.scrape());
    const auto allowed = allowed_differences();
    REQUIRE(allowed.contains("method"));

    std::size_t compared = 0;
    for (const auto& [family_name, family] : recording) {
        if (allowed.contains("go_*") && family_name.starts_with("go_")) continue;
        INFO(family_name);
        const auto found = actual.find(family_name);
        REQUIRE(found != actual.end());
        CHECK_FALSE(found->second.help.empty());
        CHECK(found->second.type == family.type);
        const bool counts = family_name.starts_with("op_conductor_");
        const auto actual_sums = summed(found->second);
        for (const auto& [sample, value] : summed(family)) {
            std::string shown = sample.first;
            for (const auto& [label, text] : sample.second) shown += " " + label + "=" + text;
            INFO(shown);
            const auto same = actual_sums.find(sample);
            REQUIRE(same != actual_sums.end());
            if (counts && !sample.first.ends_with("_sum")) CHECK(same->second == value);
            ++compared;
        }
        // conductord must have no label name and no bucket that the recording lacks.
        for (const auto& [sample, value] : actual_sums) {
            std::set<std::string> labels;
            for (const auto& label : sample.second) labels.insert(label.first);
            std::set<std::string> recorded_labels;
            for (const auto& other : family.samples)
                if (other.name == sample.first)
                    for (const auto& label : other.labels) recorded_labels.insert(label.first);
            CHECK(labels == recorded_labels);
            if (!sample.second.contains("le")) continue;
            const auto& le = sample.second.at("le");
            CHECK(std::any_of(family.samples.begin(), family.samples.end(), [&](const Sample& s) {
                return s.labels.contains("le") && as_served(s.labels).at("le") == le;
            }));
        }
    }
    CHECK(compared > 60);
}
