#include "tests/bench/group_cluster.hpp"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <fstream>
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

std::string id_of(std::size_t member) {
    return "seq-" + std::to_string(member + 1);
}

}  // namespace

RecordedBlock block_of(std::size_t ssz) {
    const auto json = payload::test::generated_json({.seed = 7, .version = 4, .size = ssz});
    return {std::to_string(ssz), true, {}, *payload::envelope_from_json(json)};
}

void rest_after(const RecordedBlock& block) {
    std::this_thread::sleep_for(15ms + std::chrono::microseconds{block.envelope.ssz.size() / 100});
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

Cluster::Cluster(const std::string& name, ClusterPlan plan) : work_{"bench-" + name}, plan_{std::move(plan)} {
    const auto simnode = std::filesystem::path{daemon_program()}.parent_path() / "simnode";
    auto flags = plan_.node_flags;
    flags.push_back("--genesis-seed=7");
    flags.push_back("--genesis-time=" + std::to_string(std::time(nullptr) - 10));
    for (std::size_t i = 0; i < plan_.size; ++i) {
        const auto work = work_.path() / id_of(i);
        std::filesystem::create_directories(work);
        auto environment = plan_.environment;
        environment["OP_CONDUCTOR_RAFT_BOOTSTRAP"] = i == 0 ? "true" : "false";
        environment["OP_CONDUCTOR_PAUSED"] = "true";
        std::optional<SimnodeProcess> node;
        if (!plan_.node_flags.empty()) {
            node.emplace(SimnodeSetup{simnode, work, id_of(i), flags});
            node->start();
            if (!node->serves()) fail("simnode does not serve");
            environment["OP_CONDUCTOR_NODE_RPC"] = node->cl_url();
            environment["OP_CONDUCTOR_EXECUTION_RPC"] = node->el_url();
            if (plan_.rollup_config) {
                std::ofstream{work / "rollup.json"} << result_of(node->cl("optimism_rollupConfig", "[]"));
                environment["OP_CONDUCTOR_ROLLUP_CONFIG"] = (work / "rollup.json").string();
            }
        }
        DaemonSetup setup{
            plan_.program.empty() ? daemon_program() : plan_.program, work, id_of(i), environment, {}};
        sites_.push_back(
            std::make_unique<Site>(Site{std::move(node), ConductorDaemon{std::move(setup)}, nullptr}));
        if (plan_.prepare) plan_.prepare(id_of(i), daemon(i));
    }
    configure_peers();
    form();
}

void Cluster::serve(std::size_t member) {
    auto& site = *sites_[member];
    site.daemon.start();
    if (!site.daemon.serves() || site.daemon.raft_address().empty())
        fail(id_of(member) + " does not serve:\n" + site.daemon.process().state_and_log());
    site.client = site.daemon.client();
    if (!plan_.token.empty()) site.client->authorize(plan_.token);
    const auto user = plan_.token.empty() ? "" : "node:" + plan_.token + "@";
    if (site.node)
        site.node->sim("sim_conductor",
                       "[\"http://" + user + "127.0.0.1:" + std::to_string(site.daemon.port()) + "\"]");
}

void Cluster::configure_peers() {
    std::string peer_urls;
    for (std::size_t i = 0; i < size(); ++i)
        peer_urls += (i == 0 ? "" : ",") + id_of(i) + "=http://127.0.0.1:" + std::to_string(daemon(i).port());
    for (std::size_t i = 0; i < size(); ++i) {
        daemon(i).set("OP_CONDUCTOR_PEERS_RPC", peer_urls);
        if (plan_.advertise)
            daemon(i).set("OP_CONDUCTOR_CONSENSUS_ADVERTISED",
                          plan_.advertise(i, "127.0.0.1:" + std::to_string(daemon(i).raft_port())));
        std::string others;
        for (std::size_t other = 0; other < size(); ++other)
            if (other != i && sites_[i]->node)
                others += (others.empty() ? "\"" : ",\"") + sites_[other]->node->control_url() + "\"";
        if (sites_[i]->node) sites_[i]->node->sim("sim_peers", "[[" + others + "]]");
    }
}

void Cluster::form() {
    for (std::size_t i = 0; i < size(); ++i) serve(i);
    if (leader() != 0) fail("the first does not lead");
    for (std::size_t i = 1; i < size(); ++i) {
        auto address = daemon(i).raft_address();
        if (plan_.advertise) address = plan_.advertise(i, address);
        const auto answer =
            call(0, "conductor_addServerAsVoter", "[\"" + id_of(i) + "\",\"" + address + "\",0]");
        if (answer.find("\"result\":null") == std::string::npos) fail("no voter: " + answer);
    }
}

std::string Cluster::call(std::size_t member, const std::string& method, const std::string& params) {
    return rpc_call(*sites_[member]->client, method, params);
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

std::uint64_t Cluster::term(std::size_t member) {
    const auto line = daemon(member).process().line_with("started metrics server", time_limit);
    if (!line) fail("no metrics");
    HttpClient client{
        "127.0.0.1",
        static_cast<std::uint16_t>(std::strtoul(line->c_str() + line->rfind(':') + 1, nullptr, 10)), 5s};
    const auto answer = client.get("/metrics");
    const std::string name{"\nop_conductor_raft_term "};
    const auto at = answer ? answer->body.find(name) : std::string::npos;
    if (at == std::string::npos) fail("no term among the metrics");
    return static_cast<std::uint64_t>(std::strtod(answer->body.c_str() + at + name.size(), nullptr));
}

void Cluster::kill(std::size_t member) {
    daemon(member).process().signal(SIGKILL);
}

void Cluster::start(std::size_t member) {
    (void)daemon(member).process().wait(5s);
    serve(member);
    const bool follows = eventually(
        20s, [&] { return call(member, "conductor_leaderWithID").find("\"id\":\"seq-") != std::string::npos; });
    if (!follows) fail(id_of(member) + " knows no leader");
}

double Cluster::commit(std::size_t member, const RecordedBlock& block) {
    const auto next = at_height(block, next_number());
    return timed_post(*sites_[member]->client, "/", "application/json", next.body, "\"result\":null");
}

double Cluster::commit_binary(std::size_t member, const RecordedBlock& block) {
    const auto next = at_height(block, next_number());
    const std::string body{as_text(next.envelope.ssz.span())};
    return timed_post(*sites_[member]->client, "/commit-unsafe-payload", "application/octet-stream", body, "");
}

void Cluster::sequence() {
    auto& first = node(0);
    if (result_of(first.cl("admin_startSequencer", "[\"" + first.head_hash() + "\"]")) != "null")
        fail("the first node does not start");
    if (!eventually(time_limit, [&] { return first.head_number() >= 3; }))
        fail("the first node does not produce");
    for (std::size_t i = 0; i < size(); ++i)
        if (call(i, "conductor_resume").find("\"result\":null") == std::string::npos) fail("no resume");
    for (std::size_t i = 0; i < size(); ++i) daemon(i).set("OP_CONDUCTOR_PAUSED", "false");
    for (std::size_t i = 0; i < size(); ++i)
        if (!ready(i)) fail(id_of(i) + " does not become ready");
}

bool Cluster::ready(std::size_t member) {
    return eventually(time_limit, [&] {
        const auto answer = sites_[member]->client->get("/readyz");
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
