"""A founder that keeps raft.bootstrap and loses its directory, and the events that look the same. No member has peers.rpc."""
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


class Founder(HostsTest):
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


if __name__ == "__main__":
    unittest.main()
