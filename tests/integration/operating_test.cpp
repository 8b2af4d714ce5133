// Situations of daily operation, with real daemons: first deployment, restarts, the loss of a majority, new
// addresses. Each test checks that the chain continues, or that the log and the status name the cause.
#include <catch2/catch.hpp>

#include "core/conductor/report/report.hpp"
#include "tests/integration/sequencing.hpp"
#include "tests/integration/three_hosts.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using Catch::Contains;

namespace {

const Variables frequent_checks{{"OP_CONDUCTOR_HEALTHCHECK_INTERVAL", "100ms"}};

report::Report report_of(ConductorDaemon& daemon) {
    return report::report_from_json(result_of(rpc_call(*daemon.client(), "conductor_status")))
        .value_or(report::Report{});
}

bool logs_event(ConductorDaemon& daemon, const std::string& event) {
    return daemon.process().line_with("event=" + event, time_limit).has_value();
}

std::string history_of(ConductorDaemon& daemon) {
    std::string out;
    for (const auto& event : report_of(daemon).events)
        out += event.kind.text() + " " + event.member + ": " + event.reason + "\n";
    return out;
}

bool start_by_hand(const SimnodeProcess& node) {
    (void)node.cl("admin_overrideLeader");
    return eventually(time_limit, [&] {
        return result_of(node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]")) == "null";
    });
}

bool seals(const SimnodeProcess& node, std::uint64_t count) {
    const auto from = node.count("sealed");
    return eventually(time_limit, [&] { return node.count("sealed") >= from + count; });
}

}  // namespace

TEST_CASE("conductor_status reports members, heads and the reasons for changes of leadership", "[operating]") {
    Sites sites{three_hosts("status", frequent_checks)};
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    const auto old = sites.leader_index();
    const auto& id = sites.at(old).id;
    auto& first = sites.at(old).daemon;
    report::Report report;
    REQUIRE(eventually(time_limit, [&] {
        report = report_of(first);
        return report.head && report.sequencing.has_value() &&
               report_of(sites.at(Sites::others(old)[0]).daemon).stored_head;
    }));
    CHECK(report.leader);
    CHECK(report.leader_id == id);
    CHECK(report.sequencing == true);
    CHECK(report.not_ready.text.empty());
    CHECK(report.address == first.raft_address());
    REQUIRE(report.servers.size() == 3);
    CHECK(report.servers[1].rpc == "http://127.0.0.1:" + std::to_string(sites.at(1).daemon.port()));
    CHECK(eventually(time_limit, [&] { return sites.metric(old, "op_conductor_active") == 1; }));

    sites.at(old).node.kill();
    REQUIRE(eventually(time_limit, [&] {
        const auto history = history_of(first);
        return history.find("new_leader", history.find("stepped_down")) != std::string::npos;
    }));
    CHECK_THAT(history_of(first), Contains("unhealthy " + id + ": cannot connect") &&
                                      Contains("transfer " + id + ": cannot connect") &&
                                      Contains("stepped_down " + id));
    CHECK_FALSE(report_of(first).health_reason.empty());
    // The stop cannot be confirmed, but a dead node must not count as a second sequencer.
    CHECK(eventually(time_limit, [&] { return sites.metric(old, "op_conductor_active") == 0; }));
    CHECK_FALSE(report_of(first).sequencing.has_value());

    const auto leader = sites.leader_index();
    (void)sites.call(leader, "conductor_transferLeader");
    CHECK_THAT(history_of(sites.at(leader).daemon),
               Contains("was handed leadership by " + id) && Contains("requested by an operator"));
}

TEST_CASE("a rolling restart that leaves all members paused is warned about before and after", "[operating]") {
    Sites sites{three_hosts("rolling", frequent_checks)};
    sites.configure_peers();
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    const auto last = sites.leader_index();
    const auto followers = Sites::others(last);
    for (const auto i : followers) {
        REQUIRE(sites.stop(i) == 0);
        REQUIRE(sites.start(i));
        REQUIRE(eventually(time_limit, [&] { return !report_of(sites.at(i).daemon).leader_id.empty(); }));
    }
    CHECK(logs_event(sites.at(last).daemon, "voter_paused"));
    REQUIRE(eventually(time_limit, [&] {
        const auto peers = sites.call(last, "conductor_peers");
        return peers.find("\"paused\":true") != peers.rfind("\"paused\":true");  // both followers
    }));
    REQUIRE(sites.stop(last) == 0);
    CHECK(logs_event(sites.at(last).daemon, "last_unpaused"));
    CHECK(logs_event(sites.at(sites.leader_index()).daemon, "paused_leader_idle"));
    CHECK(logs_event(sites.at(followers[0]).daemon, "all_paused"));
}

TEST_CASE("a sequencer started by hand on the only survivor keeps running, also across a restart",
          "[operating]") {
    Sites sites{three_hosts("survivor", frequent_checks)};
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    const auto leader = sites.leader_index();
    const auto [lost, last] = Sites::others(leader);
    auto& survivor = sites.at(last);
    sites.kill(leader);
    sites.kill(lost);
    REQUIRE(start_by_hand(survivor.node));  // before the survivor has noticed that its leader is dead
    REQUIRE(logs_event(survivor.daemon, "started_by_hand"));
    CHECK_THAT(history_of(survivor.daemon),
               Contains("leader_lost " + sites.at(leader).id + ": no message for"));

    survivor.daemon.set("OP_CONDUCTOR_PAUSED", "false");
    survivor.daemon.set("OP_CONDUCTOR_CONTROL_STARTUP_GRACE", "100ms");
    REQUIRE(sites.stop(last) == 0);
    REQUIRE(sites.start(last));
    CHECK(logs_event(survivor.daemon, "started_by_hand"));
    CHECK(seals(survivor.node, 5));

    REQUIRE(sites.start(lost));
    // As follower or as leader, the survivor must end the blocks that no log has.
    CHECK(eventually(time_limit, [&] { return !survivor.node.flag("active"); }));
    CHECK(eventually(time_limit,
                     [&] { return !std::filesystem::exists(survivor.daemon.store() / "started-by-hand"); }));
}

TEST_CASE("a follower stops a sequencer that is started by hand while the leader is alive", "[operating]") {
    Sites sites{three_hosts("second-sequencer", frequent_checks)};
    REQUIRE(sites.form() == "");
    const auto follower = Sites::others(sites.leader_index())[1];
    REQUIRE(sites.call(follower, "conductor_resume").find("error") == std::string::npos);
    REQUIRE(start_by_hand(sites.at(follower).node));
    CHECK(logs_event(sites.at(follower).daemon, "seq_stop_ok"));
}

TEST_CASE("a restarted member that finds its node sequencing and no leader stops it after the grace period",
          "[operating][S-38]") {
    Sites sites{three_hosts("grace", frequent_checks)};
    REQUIRE(sites.form() == "");
    REQUIRE(sites.sequence());
    const auto leader = sites.leader_index();
    for (std::size_t i = 0; i < sites.size(); ++i) sites.kill(i);
    auto& first = sites.at(leader);
    first.daemon.set("OP_CONDUCTOR_PAUSED", "false");
    first.daemon.set("OP_CONDUCTOR_CONTROL_STARTUP_GRACE", "1s");
    const auto since = std::chrono::steady_clock::now();
    REQUIRE(sites.start(leader));
    CHECK(logs_event(first.daemon, "seq_stop_ok"));
    CHECK(std::chrono::steady_clock::now() - since >= 1s);
    CHECK_FALSE(first.node.flag("active"));
    // No second stop may follow in three more rounds of checks.
    const auto rounds = first.node.count("opp2p_peerStats");
    REQUIRE(eventually(time_limit, [&] { return first.node.count("opp2p_peerStats") >= rounds + 3; }));
    CHECK_THAT(first.node.sim("sim_status"), Contains("\"admin_stopSequencer\":1"));
}

TEST_CASE("a leader reports a node that publishes without committing, until the node is restarted",
          "[operating]") {
    SequencingHost host{"unstored", patient_timeouts(with_metrics())};
    REQUIRE(host.start_daemon());
    REQUIRE(host.returns("conductor_paused", "true"));
    REQUIRE(start_by_hand(host.node()));
    CHECK(eventually(std::chrono::minutes{2}, [&] { return host.logged("active_while_paused") > 0; }));
    REQUIRE(host.ask("conductor_resume") == "null");
    REQUIRE(logs_event(host.daemon(), "publishes_unstored"));
    CHECK(report_of(host.daemon()).publishes_unstored);
    CHECK(eventually(time_limit, [&] { return host.metric("unstored_publishing") == 1; }));
    (void)host.node().sim("sim_restart", "[0]");
    CHECK(eventually(time_limit, [&] {
        const auto report = report_of(host.daemon());
        return report.stored_head && !report.publishes_unstored;
    }));
}

TEST_CASE(
    "a conductor in no cluster is not ready and leaves a running sequencer alone, also when it bootstraps",
    "[operating]") {
    SequencingHost host{"outside", patient_timeouts({{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"},
                                                     {"OP_CONDUCTOR_CONTROL_STARTUP_GRACE", "1ms"}})};
    REQUIRE(start_by_hand(host.node()));
    REQUIRE(host.start_daemon());
    REQUIRE(logs_event(host.daemon(), "no_cluster"));
    CHECK(host.status("/readyz") == 503);
    CHECK_THAT(report_of(host.daemon()).not_ready.text, Contains("conductorctl member add"));

    CHECK(host.ask("conductor_bootstrap") == "null");
    CHECK(host.returns("conductor_leader", "true"));
    CHECK(host.ask("conductor_paused") == "true");
    CHECK(eventually(time_limit, [&] { return host.status("/readyz") == 200; }));
    CHECK_THAT(host.ask("conductor_bootstrap"), Contains("bootstrap only works on new clusters"));
    CHECK(host.calls("admin_stopSequencer") == 0);
}

TEST_CASE("conductor_bootstrap is refused while a listed conductor is silent or in a cluster", "[operating]") {
    Sites sites{three_hosts("bootstrap", {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}})};
    sites.configure_peers();
    const auto start = [&](std::size_t i) {
        return sites.start(i) && sites.at(i).daemon.process().line_with("OpConductor started", time_limit);
    };
    REQUIRE((start(0) && start(1)));
    CHECK_THAT(sites.call(0, "conductor_bootstrap"), Contains("does not respond: seq-3"));
    REQUIRE(start(2));
    CHECK(result_of(sites.call(0, "conductor_bootstrap")) == "null");
    REQUIRE(sites.leader() == 0);
    CHECK_THAT(sites.call(1, "conductor_bootstrap"), Contains("already in a cluster: seq-1"));
    CHECK(sites.add_voter(0, 1) == "");
}

TEST_CASE("members that all return under new addresses are not ready and name both addresses", "[operating]") {
    Sites sites{three_hosts("moved")};
    REQUIRE(sites.form() == "");
    auto& first = sites.at(0).daemon;
    const auto listed = first.raft_address();
    for (std::size_t i = 0; i < sites.size(); ++i) sites.kill(i);
    for (std::size_t i = 0; i < sites.size(); ++i) {
        sites.at(i).daemon.set("OP_CONDUCTOR_CONSENSUS_PORT", "0");
        REQUIRE(sites.start(i));
    }
    CHECK(logs_event(first, "address_mismatch"));
    const auto ready = first.client()->get("/readyz");
    REQUIRE(ready.has_value());
    CHECK(ready->status == 503);
    CHECK_THAT(ready->body, Contains("listed as " + listed + ", advertises " + first.raft_address()));
    CHECK(report_of(first).address_moved);
}

TEST_CASE("a member that is listed under another name for its address is ready", "[operating]") {
    Sites sites{three_hosts("alias")};
    REQUIRE((sites.start(0) && sites.start(1)));
    REQUIRE(sites.leader() == 0);
    const auto port = std::to_string(sites.at(1).daemon.raft_port());
    REQUIRE_THAT(sites.call(0, "conductor_addServerAsVoter", R"(["seq-2","localhost:)" + port + R"(",0])"),
                 !Contains("\"error\""));
    CHECK(eventually(time_limit, [&] {
        const auto report = report_of(sites.at(1).daemon);
        return report.servers.size() == 2 && report.not_ready.text.empty();
    }));
}

TEST_CASE("the Raft port of a new member is open when its RPC responds, although a listed conductor hangs",
          "[operating]") {
    Sites sites{three_hosts("add-at-once")};
    sites.configure_peers();
    REQUIRE((sites.start(0) && sites.start(2)));
    REQUIRE(sites.leader() == 0);
    sites.at(2).daemon.process().freeze();
    auto& added = sites.at(1).daemon;
    added.start();
    REQUIRE(added.serves());
    REQUIRE(result_of(sites.call(1, "conductor_leader")) == "false");
    const auto address = report_of(added).address;
    REQUIRE_FALSE(address.empty());  // it is set when the port opens
    CHECK_THAT(sites.call(0, "conductor_addServerAsVoter", R"(["seq-2",")" + address + R"(",0])"),
               Contains("\"result\":null"));
}
