"""Ports that fail or answer late, while their nodes build."""
# ctest: COST 100
import unittest

from rig.hosts import HostsTest, eventually


def fail(host, port, method="*"):
    host.sim("fault", port, {"method": method, "kind": "nonsense", "status": 429, "times": 0})


class Silence(HostsTest):
    def running(self, **options):
        hosts = self.make_hosts(**options).bootstrap(borrowed_name="NETWORK" in options)
        self.await_blocks(8)
        return hosts.leader()

    def await_blocks(self, count):
        wanted = len(self.hosts.published()) + count
        eventually(lambda: len(self.hosts.published()) >= wanted)

    def assert_sits_out_a_late_block(self, leader):
        leader.sim("pause", 5000)
        self.await_blocks(4)
        self.assertEqual({block["node"] for block in self.hosts.published()}, {leader.id})

    def test_ports_that_fail_host_by_host_stop_no_sequencer(self):
        leader = self.running()
        self.expect_steady()
        for host in sorted(self.hosts.all, key=lambda host: host is not leader):
            fail(host, "el")
            self.await_blocks(6)
        self.assert_sits_out_a_late_block(leader)

    def test_leadership_returns_to_the_last_sequencer_if_no_other_can_be_started(self):
        leader = self.running()
        others = [host for host in self.hosts.all if host is not leader]
        for host in others:
            fail(host, "cl", "admin_startSequencer")
        fail(leader, "cl")
        eventually(lambda: not leader.call("conductor_leader"))
        for host in others:
            fail(host, "cl")
        self.await_blocks(8)
        self.assert_one_chain()

    def test_a_crowded_leader_finishes_a_heavy_block(self):
        leader = self.running()
        self.expect_steady()
        leader.sim("latency", "el", 4000)
        self.await_blocks(12)
        self.assert_sits_out_a_late_block(leader)

    def test_a_slow_engine_port_does_not_make_op_node_look_silent(self):
        """If op-node is ahead of the engine's late answer, the question for evidence needs a call to the engine too."""
        leader = self.running(node_flags=["--safe-distance=2"])
        self.expect_steady()
        leader.sim("latency", "el", 4000)
        self.await_blocks(14)
        leader.sim("pause", 6000)
        self.await_blocks(4)

    def test_a_stall_does_not_depose_a_node_that_clings_to_its_block(self):
        leader = self.running(node="base", NETWORK="base-mainnet", HEALTHCHECK_TIMEOUT="10s")
        self.expect_steady()
        leader.sim("pause", 4000, True)
        self.await_blocks(4)
        self.assertIs(self.hosts.leader(), leader)

    def test_planned_transfers_refuse_no_commit_of_such_a_node(self):
        self.running(node="base", block_ms=10, NETWORK="base-mainnet")
        for transfer in range(40):
            self.hosts.leader().call("conductor_transferLeader")
            self.await_blocks(5 * (transfer % 4))  # some transfers meet the start of the sequencer
            self.assertEqual([host.sim("status")["commits_failed"] for host in self.hosts.all], [0, 0, 0])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
