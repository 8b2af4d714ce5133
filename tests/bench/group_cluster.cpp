#include "tests/bench/group_cluster.hpp"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <thread>

#include "core/conductor/payload/transcode.hpp"
#include "tests/bench/report.hpp"
#include "tests/unit/payload/recipe.hpp"

namespace conductor::bench {

using namespace conductor::test;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

double timed_post(HttpClient& client, const std::string& path, const std::string& type, const std::string& body,
                  const char* success) {
    const auto start = Clock::now();
    const auto answer = client.post(path, type, body);
    const auto took = std::chrono::duration<double, std::milli>(Clock::now() - start).count();
    const bool good = answer && answer->status == 200 && answer->body.find(success) != std::string::npos;
    return good ? took : -1;
}

SitesSetup setup_of(const std::string& name, const ClusterPlan& plan) {
    auto environment = plan.environment;
    environment.try_emplace("OP_CONDUCTOR_METRICS_ENABLED", "false");
    return {.conductord = plan.program.empty() ? daemon_program() : plan.program,
            .simnode = std::filesystem::path{daemon_program()}.parent_path() / "simnode",
            .name = "bench-" + name,
            .environment = environment,
            .node_flags = plan.node_flags,
            .size = plan.size,
            .token = plan.token,
            .timeouts = Timeouts::product};
}

}  // namespace

RecordedBlock block_of(std::size_t ssz) {
    const auto json = payload::test::generated_json({.seed = 7, .version = 4, .size = ssz});
    return {std::to_string(ssz), true, {}, *payload::envelope_from_json(json)};
}

void rest_after(const RecordedBlock& block) {
    std::this_thread::sleep_for(15ms + std::chrono::microseconds{block.envelope.ssz.size() / 100});
}

ClusterPlan of_op_conductor(ClusterPlan plan, const std::string& program) {
    plan.program = program;
    plan.op_conductor = true;
    // Its fastest store. A program without that flag would only warn about the variable.
    std::ostringstream bytes;
    bytes << std::ifstream{program, std::ios::binary}.rdbuf();
    const bool has_wal = bytes.view().find("raft.storage.backend") != std::string_view::npos;
    if (has_wal) plan.environment["OP_CONDUCTOR_RAFT_STORAGE_BACKEND"] = "wal";
    std::printf("op-conductor is %s, with its %s store\n", program.c_str(), has_wal ? "WAL" : "BoltDB");
    if (plan.node_flags.empty()) plan.node_flags = {"--block-time-ms=1000"};
    return plan;
}

ClusterPlan short_log() {
    ClusterPlan plan;
    plan.environment["OP_CONDUCTOR_STORAGE_RETAIN_BYTES"] = "268435456";
    return plan;
}

void Cluster::warm_up(double scale) {
    const auto member = leader();
    const auto filler = block_of(1'300'000);
    for (int i = 0; i < 450 * std::min(scale, 1.0); ++i)
        if (commit(member, filler) < 0) fail("a commit failed");
}

Cluster::Cluster(const std::string& name, const ClusterPlan& plan)
    : sites_{setup_of(name, plan)}, op_conductor_{plan.op_conductor} {
    sites_.configure_peers();
    for (std::size_t i = 0; i < size(); ++i) {
        const auto& id = sites_.at(i).id;
        if (op_conductor_) {  // it does not start without a rollup configuration
            const auto file = sites_.work() / id / "rollup.json";
            std::ofstream{file} << result_of(node(i).cl("optimism_rollupConfig", "[]"));
            daemon(i).set("OP_CONDUCTOR_ROLLUP_CONFIG", file.string());
        }
        if (!plan.node_flags.empty()) claim_parent(node(i), at_height(block_of(10'000), first_number));
        if (plan.prepare) plan.prepare(id, daemon(i));
    }
    if (const auto error = sites_.form(); !error.empty()) fail(error);
    for (std::size_t i = 0; i < size(); ++i) clients_.push_back(sites_.client(i));
}

std::string Cluster::call(std::size_t member, const std::string& method, const std::string& params) {
    return rpc_call(*clients_[member], method, params);
}

bool Cluster::is_leader(std::size_t member) {
    return call(member, "conductor_leader").find("\"result\":true") != std::string::npos;
}

std::size_t Cluster::leader(std::size_t dead) {
    for (const auto until = Clock::now() + 30s; Clock::now() < until; std::this_thread::sleep_for(2ms))
        for (std::size_t i = 0; i < size(); ++i)
            if (i != dead && is_leader(i)) return i;
    fail("no member leads");
}

void Cluster::kill(std::size_t member) {
    daemon(member).process().signal(SIGKILL);
}

void Cluster::start(std::size_t member) {
    (void)daemon(member).process().wait(5s);
    if (!sites_.start(member)) fail("no restart:\n" + daemon(member).process().state_and_log());
    clients_[member] = sites_.client(member);
    const bool follows = eventually(
        20s, [&] { return call(member, "conductor_leaderWithID").find("\"id\":\"seq-") != std::string::npos; });
    if (!follows) fail(sites_.at(member).id + " knows no leader");
}

double Cluster::commit(std::size_t member, const RecordedBlock& block) {
    const auto next = at_height(block, next_number());
    return timed_post(*clients_[member], "/", "application/json", next.body, "\"result\":null");
}

double Cluster::commit_binary(std::size_t member, const RecordedBlock& block) {
    const auto next = at_height(block, next_number());
    const std::string body{as_text(next.envelope.ssz.span())};
    return timed_post(*clients_[member], "/commit-unsafe-payload", "application/octet-stream", body, "");
}

void Cluster::sequence() {
    if (!sites_.sequence()) fail("the first node does not produce");
    for (std::size_t i = 0; i < size(); ++i) daemon(i).set("OP_CONDUCTOR_PAUSED", "false");
    for (std::size_t i = 0; i < size(); ++i)
        if (!ready(i)) fail(sites_.at(i).id + " does not become ready");
}

bool Cluster::ready(std::size_t member) {
    return eventually(time_limit, [&] {
        if (op_conductor_)
            return result_of(call(member, "conductor_sequencerHealthy")) == "true" &&
                   node(member).flag("active") == is_leader(member);
        const auto answer = clients_[member]->get("/readyz");
        return answer && answer->status == 200;
    });
}

std::deque<Cluster> one_per_build(const std::string& name, ClusterPlan plan,
                                  const std::vector<std::string>& others) {
    std::deque<Cluster> clusters;
    clusters.emplace_back(name, plan);
    for (const auto& program : others) {
        plan.program = program;
        clusters.emplace_back(name, plan);
    }
    return clusters;
}

}  // namespace conductor::bench
