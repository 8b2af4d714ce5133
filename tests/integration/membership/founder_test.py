"""A founder that keeps raft.bootstrap and loses its directory, and the events that look the same."""
import unittest

from rig.harness import post, rpc
from rig.hosts import HostsTest, eventually
from rig.servers import Server


def cluster_id(host):
    return host.call("conductor_status")["clusterId"]


def follow_runbook(founder, *others, resume=True):
    founder.set(RAFT_BOOTSTRAP="true")
    for host in (*others, founder):
        host.set(PEERS_RPC="")
        host.start()
    assert "Bootstrapping raft" in founder.log().rpartition("starting OpConductor")[2], "the start has ended before the founding"
    eventually(lambda: founder.call("conductor_leader"))
    for host in others:
        founder.call("conductor_addServerAsVoter", host.id, host.raft, 0)
    rpc(founder.node_url, "admin_startSequencer", founder.sim("status")["head"]["hash"])
    if resume:
        founder.call("conductor_resume")


def empty(host):
    host.kill()
    host.wipe()
    host.start()


def restart(host):
    host.kill()
    host.start()


class Founder(HostsTest):
    """No member has peers.rpc."""

    def running(self, **options):
        hosts = self.make_hosts(**options)
        follow_runbook(*hosts.all)
        eventually(lambda: len(hosts.published()) > 8)
        return hosts.all

    def assert_goes_on(self, host):
        for _ in range(12):
            self.await_block_from(host)

    def test_an_emptied_founder_returns_to_its_cluster(self):
        founder, other, _ = self.running(RAFT_FAST_FAILOVER="false")  # so the others first call after a whole election timeout
        empty(founder)
        self.assertEqual(eventually(lambda: cluster_id(founder)), cluster_id(other))
        self.assert_one_growing_chain()

    def test_a_founder_that_its_old_cluster_reaches_late_stops_acknowledging(self):
        founder, other, _ = self.running(network=True)
        self.hosts.cut(founder)
        self.hosts.cut_gossip(founder)
        empty(founder)
        founder.call("conductor_resume")
        self.await_block_from(founder)
        self.hosts.heal()
        eventually(lambda: not founder.call("conductor_leader"))
        self.assertIn("data directory", self.problem(founder, "founder_displaced")["fix"])
        self.assertIn("data directory", self.problem(other, "stranger")["fix"])

        self.hosts.cut(founder)
        founder.stop()
        founder.start()
        self.problem(founder, "founder_displaced")
        self.assertFalse(founder.call("conductor_leader"))

        self.hosts.heal()
        eventually(lambda: founder.call("conductor_status")["refusedLeader"])
        empty(founder)
        self.assertEqual(eventually(lambda: cluster_id(founder)), cluster_id(other))

    def test_a_removed_and_emptied_founder_stays_paused_after_a_restart(self):
        founder, *others = self.running(PAUSED_PERSIST="false")
        founder.crash()
        self.await_block_from(*others)
        self.hosts.leader().call("conductor_removeServer", founder.id, 0)
        self.hosts.cut_gossip(founder)
        founder.wipe()
        founder.start()
        for _ in range(2):
            restart(founder)
            eventually(lambda: founder.call("conductor_leader"))
            self.assert_stays(lambda: founder.call("conductor_paused") and founder not in self.hosts.active(), 2)
        self.assert_one_growing_chain()

    def test_a_restart_ends_the_pause_of_a_founder_that_has_stored_a_block(self):
        founder = self.make_hosts(1, PAUSED_PERSIST="false")[1]
        follow_runbook(founder, resume=False)
        self.assert_goes_on(founder)
        founder.crash()
        founder.start()
        self.assertFalse(founder.call("conductor_paused"))
        self.assert_goes_on(founder)

    def test_a_restored_founder_gives_way_although_its_node_is_at_the_head_of_the_copy(self):
        founder, *others = self.make_hosts(PAUSED_PERSIST="false", PEERS_RPC="").all
        follow_runbook(founder)
        self.assert_goes_on(founder)
        founder.sim("stall", True)
        eventually(lambda: not founder.sim("status")["committing"])
        copy, copied_head = founder.copy_data(), founder.sim("status")["head"]["number"]
        founder.sim("stall", False)
        for host in others:
            host.start()
            founder.call("conductor_addServerAsVoter", host.id, host.raft, 0)
        self.hosts.await_readiness()
        founder.crash()
        self.await_block_from(*others)
        self.hosts.cut_gossip(founder)
        founder.restart_node(lost=founder.sim("status")["head"]["number"] - copied_head)
        founder.restore_data(copy)
        founder.start()
        self.assertIn("data directory", self.problem(founder, "founder_displaced")["fix"])
        self.assert_one_growing_chain()
        empty(founder)
        self.assertEqual(eventually(lambda: cluster_id(founder)), cluster_id(others[0]))

    def test_a_cluster_that_shrinks_to_one_voter_goes_on(self):
        founder, second, third = self.running()
        for host in (third, founder):
            founder.call("conductor_removeServer", host.id, 0)
        self.assert_goes_on(second)
        restart(second)
        self.assert_goes_on(second)

    def test_a_cluster_is_founded_anew_while_one_old_member_runs(self):
        founder, second, _ = self.running()
        for host in (second, founder):
            host.crash()
            host.wipe()
        follow_runbook(founder)
        self.assert_goes_on(founder)

    def test_a_sole_voter_goes_on_when_the_cluster_of_another_chain_calls_it(self):
        gone = self.running(genesis_seed=8)[2]
        alone = self.make_hosts()[3]
        follow_runbook(alone, resume=False)
        gone.kill()
        alone.stop()
        ip, port = gone.raft.split(":")
        alone.set(CONSENSUS_ADDR=ip, CONSENSUS_PORT=port, CONSENSUS_ADVERTISED=gone.raft)
        alone.sim("latency", "el", 1000)  # the call comes before the member knows its own first block
        alone.start()
        eventually(lambda: alone.call("conductor_status")["refusedLeader"])
        self.assert_stays(lambda: "sole_voter_superseded" not in alone.log())
        self.assert_goes_on(alone)

    def test_a_member_keeps_asking_for_the_genesis_block_while_its_engine_fails(self):
        host, failures = self.make_hosts(1)[1], [503] * 8

        def engine(request):
            return failures.pop() if failures and request.get("params") == ["0x0", False] else post(host.engine_url, request)
        host.set(EXECUTION_RPC=Server(self, engine).url, PEERS_RPC="", RAFT_BOOTSTRAP="true")
        host.start()
        eventually(lambda: host.call("conductor_status") and not failures)


class FounderWithPeers(HostsTest):
    def cut_off_founder(self):
        founder = self.make_hosts(network=True)[1]
        self.hosts.cut(founder)
        founder.set(RAFT_BOOTSTRAP="true")
        founder.launch()
        return founder.await_log("event=founder_waits")

    def test_an_emptied_founder_that_is_cut_off_founds_nothing(self):
        founder, other, _ = self.make_hosts(network=True).bootstrap().all
        self.hosts.cut(founder)
        self.hosts.cut_gossip(founder)
        founder.set(RAFT_BOOTSTRAP="true")
        founder.kill()
        founder.wipe()
        founder.launch()
        founder.await_log("raft.join=new")
        problem = self.problem(founder, "no_cluster")
        self.assertIn("cannot reach seq-2, seq-3", problem["text"])
        self.assertIn("refused connection", problem["fix"])
        self.assert_stays(lambda: not founder.call("conductor_leader"), 8)
        self.hosts.heal()
        self.assertEqual(eventually(lambda: cluster_id(founder)), cluster_id(other))
        self.assert_one_growing_chain()

    def test_one_refused_connection_ends_the_wait_of_a_first_founder(self):
        founder = self.cut_off_founder()
        self.hosts.heal()
        self.hosts.cut(founder, self.hosts[3])
        eventually(lambda: founder.call("conductor_leader"))

    def test_raft_join_new_ends_that_wait(self):
        founder = self.cut_off_founder()
        founder.stop()
        founder.set(RAFT_JOIN="new")
        founder.start()
        eventually(lambda: founder.call("conductor_leader"))


if __name__ == "__main__":
    unittest.main()
