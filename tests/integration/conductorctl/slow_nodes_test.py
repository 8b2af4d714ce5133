"""Nodes that answer their conductor, but build slowly or not at all."""
import unittest

from hosts import HostsTest, eventually


class SlowNodes(HostsTest):
    def running(self, **variables):
        hosts = self.make_hosts(**variables).bootstrap()
        eventually(lambda: len(hosts.published()) > 8)
        leader = hosts.leader()
        return leader, *(host for host in hosts.all if host is not leader)

    def test_blocks_come_although_each_takes_longer_than_a_turn(self):
        hosts = self.running(CONTROL_BLOCK_TIMEOUT="1s")
        for host in hosts:
            host.sim("buildTime", 6000)
        for _ in range(3):
            self.await_block_from(*hosts)
        self.assert_one_chain()

    def test_a_leader_that_falls_behind_the_clock_hands_over(self):
        leader, *followers = self.running(HEALTHCHECK_UNSAFE_INTERVAL="5")
        leader.sim("buildTime", 700)
        self.await_block_from(*followers)
        self.assertIn("event=falls_behind", leader.log())
        self.assert_one_growing_chain()

    def test_a_leader_without_engine_or_head_needs_no_block_timeout(self):
        leader, *followers = self.running(CONTROL_BLOCK_TIMEOUT="0s", HEALTHCHECK_UNSAFE_INTERVAL="600")
        leader.sim("stall", True)
        leader.sim("listener", "el", False)
        self.await_block_from(*followers)
        second = self.hosts.leader()
        second.sim("headless", True)
        self.await_block_from(*(host for host in followers if host is not second))
        self.assertIn("its node has no head", second.log())
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
