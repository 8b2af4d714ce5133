"""The leader's engine goes away between a block's commit and its import (docs/design/control-loop.md#the-only-copy-of-a-block)."""
# ctest: COST 80
import threading
import unittest

from rig.hosts import HostsTest, eventually


class OnlyCopy(HostsTest):
    def lose_engine(self, imports_first, **settings):
        """Returns the leader and the standbys."""
        hosts = self.make_hosts(block_ms=2000, CONTROL_BLOCK_TIMEOUT="0s", **settings).bootstrap()
        hosts.await_readiness()
        leader, *others = hosts.roles()
        for host in hosts.all:
            host.sim("importsFirst", imports_first)
        for _ in range(2):
            self.await_block_from(leader)
        leader.sim("engineDiesInImport", True)
        return leader, others

    def test_an_engine_that_returns_loses_no_publication(self):
        leader, others = self.lose_engine(imports_first=True)
        self.expect_steady()
        eventually(lambda: "event=block_spared" in leader.log())
        problem = self.problem(others[0], "node_silent")
        leader.sim("program", "el", "running")
        self.assertIn("leave its newest block unpublished", problem["text"])
        for _ in range(2):
            self.await_block_from(leader)
        numbers = [block["number"] for block in self.hosts.ledger.blocks()]
        self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))
        self.assert_prints(others[0].ctl("log"), "no other node has block")
        self.assert_one_chain()

    def test_a_gate_that_asks_the_engine_loses_no_publication(self):
        leader, _ = self.lose_engine(imports_first=True, HEALTHCHECK_EXECUTION_P2P_ENABLED="true", HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT="1")
        eventually(lambda: "event=block_spared" in leader.log() and "Sequencer is unhealthy" in leader.log())
        leader.sim("program", "el", "running")
        for _ in range(2):
            self.await_block_from(*self.hosts.all)
        numbers = [block["number"] for block in self.hosts.ledger.blocks()]
        self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))
        self.assert_one_chain()

    def test_a_drain_waits_for_the_only_copy(self):
        leader, others = self.lose_engine(imports_first=True)
        eventually(lambda: leader.call("conductor_status")["head"] is None)
        engine_returns = threading.Timer(3, leader.sim, ("program", "el", "running"))
        engine_returns.start()
        drained = leader.ctl("drain")
        engine_returns.join()
        self.await_block_from(*others)
        numbers = [block["number"] for block in self.hosts.ledger.blocks()]
        self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))
        self.assert_prints(drained, "no other node had its newest block")

    def test_a_transfer_that_has_waited_for_a_failover_adds_no_second_one(self):
        leader, others = self.lose_engine(imports_first=True, HEALTHCHECK_UNSAFE_INTERVAL="600")
        eventually(lambda: "event=block_spared" in leader.log())
        self.assert_prints(leader.ctl("transfer --dry-run"), "leaves the newest block unpublished")
        self.assert_prints(leader.ctl("transfer"), "Nothing to do")
        self.assertEqual(sum(host.log().count("event=leader_gained") for host in others), 1)

    def test_an_engine_that_stays_dead_is_given_up_before_the_block_timeout(self):
        leader, others = self.lose_engine(imports_first=True, HEALTHCHECK_UNSAFE_INTERVAL="600")
        self.await_block_from(*others)
        self.assertIn("event=block_spared", leader.log())
        self.assert_prints(others[0].ctl("log"), "transfer leadership: its execution client does not respond")
        self.assert_one_chain()

    def test_a_node_that_has_published_the_block_is_given_up_at_once(self):
        leader, others = self.lose_engine(imports_first=False)
        self.await_block_from(*others)
        self.assert_prints(others[0].ctl("log"), "transfer leadership: its execution client does not respond")
        self.assertNotIn("event=block_spared", leader.log())
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
