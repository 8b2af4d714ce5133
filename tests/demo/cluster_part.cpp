#include <signal.h>

#include <ctime>

#include "tests/demo/block_history.hpp"
#include "tests/demo/parts.hpp"
#include "tests/demo/steps.hpp"

namespace conductor::demo {

using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t some_blocks = 15;

/// Three hosts and the record of their blocks.
class DemoCluster {
public:
    explicit DemoCluster(const SitesSetup& setup) : sites{setup}, history{sites} {}

    Sites sites;
    BlockHistory history;

    [[nodiscard]] const char* id(std::size_t which) { return sites.at(which).id.c_str(); }
    SimnodeProcess& node(std::size_t which) { return sites.at(which).node; }

    std::string ask(std::size_t which, const char* method, const std::string& params = "[]") {
        const auto answer = sites.call(which, method, params);
        auto result = result_of(answer);
        if (result.empty())
            throw Failed{std::string{id(which)} + ", " + method + ": " +
                         (answer.empty() ? "no answer" : answer)};
        return result;
    }
    void start(std::size_t which) {
        if (!sites.start(which))
            throw Failed{std::string{id(which)} + " does not start; its log:\n" +
                         sites.at(which).daemon.process().state_and_log()};
    }
    std::size_t leader() {
        int found = -1;
        await("a leader", [&] { return (found = sites.leader()) >= 0; });
        return static_cast<std::size_t>(found);
    }
    /// Waits for a leader other than `old`.
    std::size_t successor_of(std::size_t old) {
        std::size_t successor = old;
        await("a new leader", [&] {
            for (std::size_t i = 0; i < sites.size(); ++i)
                if (i != old && sites.at(i).runs && sites.leads(i)) successor = i;
            return successor != old;
        });
        return successor;
    }
    /// The Raft leader according to `witness`. An overridden member would name itself.
    std::size_t leader_seen_by(std::size_t witness) {
        std::size_t found = sites.size();
        await("a leader", [&] {
            const auto answer = ask(witness, "conductor_leaderWithID");
            for (std::size_t i = 0; i < sites.size(); ++i)
                if (answer.find("\"id\":\"" + sites.at(i).id) != std::string::npos) found = i;
            return found < sites.size();
        });
        return found;
    }
    void watch(std::size_t which, std::uint64_t more = some_blocks) {
        const auto from = node(which).head_number();
        await("new blocks",
              [&] { return node(which).flag("active") && node(which).head_number() >= from + more; });
        step("%s sequences: blocks %llu to %llu", id(which), printable(from + 1),
             printable(node(which).head_number()));
    }
    /// The first block of another sequencer.
    void watch_first(std::size_t successor, std::uint64_t head, const Stopwatch& since, const char* what) {
        await("the next block",
              [&] { return node(successor).flag("active") && node(successor).head_number() > head; });
        history.handed_over(since.seconds());
        step("%s has started its node on the newest stored block and published block %llu, %.1f s after %s",
             id(successor), printable(head + 1), since.seconds(), what);
        watch(successor);
    }
    void await_follower(std::size_t which, std::size_t leader) {
        await("a follower", [&] {
            return !sites.leads(which) && !node(which).flag("active") &&
                   ask(which, "conductor_leaderWithID").find(sites.at(leader).id) != std::string::npos;
        });
        await("its engine to follow",
              [&] { return node(which).head_number() + 2 >= node(leader).head_number(); });
    }
    /// Waits until every member knows the health of all others.
    void await_peer_status() {
        await("the members to know each other", [&] {
            for (std::size_t i = 0; i < sites.size(); ++i)
                if (ask(i, "conductor_peers").find("\"health\":null") != std::string::npos) return false;
            return true;
        });
    }
};

void form(DemoCluster& cluster) {
    step("three hosts, each with a node and a conductord; their traffic goes through a proxy in this program");
    cluster.start(0);
    await("a leader", [&] { return cluster.sites.leads(0); });
    step("seq-1 starts on an empty directory with raft.bootstrap: it leads a cluster of one and is paused");
    for (const std::size_t i : {1U, 2U}) cluster.start(i);
    step("seq-2 and seq-3 start on empty directories and wait to be added");
    for (const std::size_t i : {1U, 2U}) {
        const Stopwatch watch;
        if (const auto refusal = cluster.sites.add_voter(0, i); !refusal.empty()) throw Failed{refusal};
        step("conductor_addServerAsVoter at seq-1: %s receives the log and becomes a voter (%.1f s)",
             cluster.id(i), watch.seconds());
    }
    cluster.await_peer_status();
    for (std::size_t i = 0; i < cluster.sites.size(); ++i) (void)cluster.ask(i, "conductor_resume");
    step("conductor_resume on all three: the conductors may now start and stop their nodes");
    const Stopwatch watch;
    await("seq-1 to start its node", [&] { return cluster.node(0).flag("active"); });
    step("seq-1 starts its node %.1f s later: no block is stored yet, and no other node is ahead",
         watch.seconds());
    cluster.watch(0, 25);
}

void kill_the_leader(DemoCluster& cluster) {
    cluster.history.phase("SIGKILL of the leader's conductord");
    const auto old = cluster.leader();
    const Stopwatch watch;
    cluster.sites.kill(old);
    step("SIGKILL for the conductord of the leader, %s. Its node cannot commit blocks, so it publishes none",
         cluster.id(old));
    const auto successor = cluster.successor_of(old);
    const auto head = cluster.node(old).head_number();
    step("the two remaining members elect %s, %.2f s after the SIGKILL", cluster.id(successor),
         watch.seconds());
    cluster.watch_first(successor, head, watch, "the SIGKILL");

    cluster.start(old);
    cluster.await_follower(old, successor);
    step("%s is started again: it follows %s, has stopped its node, and has the blocks that it missed",
         cluster.id(old), cluster.id(successor));
    cluster.await_peer_status();
}

void hand_over(DemoCluster& cluster) {
    cluster.history.phase("planned leadership transfer");
    const auto old = cluster.leader();
    const Stopwatch watch;
    await("the transfer to be accepted",
          [&] { return !result_of(cluster.sites.call(old, "conductor_transferLeader")).empty(); });
    step("conductor_transferLeader at %s, as before maintenance", cluster.id(old));
    const auto successor = cluster.successor_of(old);
    const auto head = cluster.node(old).head_number();
    step("%s leads, %.2f s after the call", cluster.id(successor), watch.seconds());
    cluster.watch_first(successor, head, watch, "the call");
    cluster.await_follower(old, successor);
    cluster.await_peer_status();
}

void cut_off(DemoCluster& cluster) {
    cluster.history.phase("leader's host cut off, and back");
    const auto old = cluster.leader();
    const Stopwatch watch;
    cluster.sites.network().cut_off(cluster.id(old));
    step("the proxy silently blocks all traffic to and from the leader, %s", cluster.id(old));
    await("the leader to step down", [&] { return !cluster.sites.leads(old); });
    const auto head = cluster.node(old).head_number();
    step(
        "%s reports conductor_leader: false after %.2f s, because its lease has expired. Its node stays at "
        "block %llu",
        cluster.id(old), watch.seconds(), printable(head));
    const auto successor = cluster.successor_of(old);
    step("the two connected members elect %s, %.2f s after the cut", cluster.id(successor), watch.seconds());
    cluster.watch_first(successor, head, watch, "the cut");
    if (cluster.node(old).head_number() > head + 1) throw Failed{"the isolated host has published blocks"};
    step("%s, still cut off, has published nothing meanwhile: its newest block is %llu", cluster.id(old),
         printable(cluster.node(old).head_number()));
    cluster.sites.network().heal();
    cluster.await_follower(old, successor);
    step("the network works again: %s follows %s and has the blocks that it missed", cluster.id(old),
         cluster.id(successor));
    cluster.await_peer_status();
}

/// Returns the surviving member.
std::size_t disaster(DemoCluster& cluster) {
    cluster.history.phase("two hosts lost: override on the third");
    cluster.history.collect();
    const auto last = cluster.leader();
    const std::size_t lost[]{(last + 1) % 3, (last + 2) % 3};
    for (const auto i : lost) cluster.sites.kill_with_node(i);
    const Stopwatch watch;
    step("disaster: the hosts of %s and %s lose power, including their nodes", cluster.id(lost[0]),
         cluster.id(lost[1]));
    await("the leader to step down",
          [&] { return !cluster.sites.leads(last) && !cluster.node(last).flag("active"); });
    step(
        "%s has no quorum: %.1f s later it has stepped down and stopped its node. The chain halts and cannot "
        "fork",
        cluster.id(last), watch.seconds());
    auto& node = cluster.node(last);
    const auto start = [&] { return node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]"); };
    if (start().find("sequencer is not the leader") == std::string::npos)
        throw Failed{"the node starts without a leader"};
    step("admin_startSequencer on its node is refused: sequencer is not the leader, aborting");

    (void)cluster.ask(last, "conductor_pause");
    (void)cluster.ask(last, "conductor_overrideLeader", "[true]");
    cluster.history.without_raft(true);
    (void)node.cl("admin_overrideLeader");
    if (result_of(start()).empty()) throw Failed{"the node does not start under the override"};
    step(
        "the runbook's last resort, by hand: conductor_pause and conductor_overrideLeader at %s, "
        "admin_overrideLeader and admin_startSequencer at its node",
        cluster.id(last));
    cluster.watch(last);
    step("these blocks are published without Raft; the operator must ensure that no other sequencer runs");
    return last;
}

void undo(DemoCluster& cluster, std::size_t last) {
    cluster.history.phase("hosts back, override undone");
    const auto lost = (last + 1) % 3;
    for (std::size_t i = 0; i < cluster.sites.size(); ++i) {
        if (i == last) continue;
        if (!cluster.sites.start_node(i)) throw Failed{"a node does not start"};
    }
    for (std::size_t i = 0; i < cluster.sites.size(); ++i)
        if (i != last) cluster.start(i);
    const auto leader = cluster.leader_seen_by(lost);
    step("the other two hosts are back, and %s is elected. The Raft logs lack the blocks of the override",
         cluster.id(leader));
    std::this_thread::sleep_for(2s);
    for (std::size_t i = 0; i < cluster.sites.size(); ++i)
        if (i != last && cluster.node(i).flag("active")) throw Failed{"a second sequencer beside the override"};
    step("2 s later neither has started its node, because %s reports its override", cluster.id(last));
    cluster.watch(last, 5);

    auto& node = cluster.node(last);
    const Stopwatch watch;
    (void)node.cl("admin_stopSequencer");
    cluster.history.without_raft(false);
    const auto head = node.head_number();
    (void)node.sim("sim_restart", "[0]");
    (void)cluster.ask(last, "conductor_overrideLeader", "[false]");
    (void)cluster.ask(last, "conductor_resume");
    step(
        "the override ends: its node is stopped at block %llu and restarted; then conductor_overrideLeader "
        "[false] and conductor_resume at %s",
        printable(head), cluster.id(last));
    await("sequencing to go on", [&] {
        for (std::size_t i = 0; i < cluster.sites.size(); ++i)
            if (cluster.node(i).flag("active") && cluster.node(i).head_number() > head) return true;
        return false;
    });
    const auto successor = cluster.leader();
    step("%s leads, has replicated block %llu, and continues from it %.1f s after the stop",
         cluster.id(successor), printable(head), watch.seconds());
    cluster.watch(successor);
}

void end(DemoCluster& cluster) {
    // The nodes that lost power may still be syncing. They resume an interrupted sync only when a block
    // arrives.
    await("every node to catch up", [&] {
        const auto head = cluster.node(cluster.leader()).head_number();
        for (std::size_t i = 0; i < cluster.sites.size(); ++i)
            if (cluster.node(i).head_number() < head) return false;
        return true;
    });
    const auto last = cluster.leader();
    for (std::size_t i = 0; i < cluster.sites.size(); ++i) (void)cluster.ask(i, "conductor_pause");
    if (result_of(cluster.node(last).cl("admin_stopSequencer")).empty()) throw Failed{"the node does not stop"};
    step("conductor_pause on all three, admin_stopSequencer on the active node. Now all blocks are verified:");
    cluster.history.check_engines();
    if (!cluster.sites.all_reach(cluster.node(last).head_number())) throw Failed{"a conductor lags behind"};
    for (std::size_t i = 0; i < cluster.sites.size(); ++i)
        if (cluster.sites.stop(i) != 0)
            throw Failed{std::string{cluster.id(i)} + " did not end cleanly after SIGTERM"};
    cluster.history.check_logs();
    cluster.history.print();
}

}  // namespace

void cluster_part(const std::filesystem::path& conductord, const std::filesystem::path& simnode) {
    title("Part 3: a cluster of three conductord and three nodes. The active node seals a block every 200 ms.");
    SitesSetup setup{conductord, simnode, "conductord-demo"};
    setup.networked = true;
    // The blocks are small, because a node that has lost power must sync faster than the chain grows, under
    // TSan too. Part 2 covers large blocks.
    setup.node_flags = {"--block-time-ms=200", "--payload-bytes=1000"};
    setup.environment = {{"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", "20"}};
    DemoCluster cluster{setup};
    cluster.history.phase("three voters, no fault");
    form(cluster);
    for (std::size_t i = 0; i < cluster.sites.size(); ++i)
        cluster.sites.at(i).daemon.set("OP_CONDUCTOR_PAUSED", "false");
    kill_the_leader(cluster);
    hand_over(cluster);
    cut_off(cluster);
    undo(cluster, disaster(cluster));
    end(cluster);
}

}  // namespace conductor::demo
