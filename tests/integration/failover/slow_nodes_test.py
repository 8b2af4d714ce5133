"""Nodes that answer their conductor, but build slowly or not at all."""
# ctest: COST 100
import unittest

from rig.hosts import HostsTest, eventually


class SlowNodes(HostsTest):
    def running(self, **variables):
        hosts = self.make_hosts(**variables).bootstrap()
        eventually(lambda: len(hosts.published()) > 8)
        return hosts.roles()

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

    def test_engines_that_answer_late_do_not_prevent_a_failover(self):
        leader, *followers = self.running()
        for host in (leader, *followers):
            host.sim("latency", "el", 400)
        for _ in range(8):  # each member has polled its slow engine by then
            self.await_block_from(leader, *followers)
        leader.node.kill()
        self.await_block_from(*followers)
        self.assert_one_chain()

    def test_standbys_that_need_six_seconds_for_an_answer_take_over(self):
        leader, *followers = self.running()
        for host in followers:
            host.sim("latency", "cl", 6000)
        self.assert_stays(lambda: all(host.call("conductor_sequencerHealthy") for host in followers), 8)
        leader.sim("stall", True)
        self.await_block_from(*followers)
        self.assert_one_chain()

    def test_a_leader_without_peers_gives_way_to_members_that_have_failed_before(self):
        hosts = self.running()
        for _ in range(2):
            failing = self.hosts.leader()
            failing.restart_node()
            failing.sim("peerCount", 0)
            self.await_block_from(*(host for host in hosts if host is not failing))
            failing.sim("peerCount", None)
        leader = self.hosts.leader()
        others = [host for host in hosts if host is not leader]
        for host in others:
            if host.call("conductor_status")["relapseWaitMs"] == 0:
                host.sim("peerCount", 0)
        leader.sim("peerCount", 0)
        self.await_block_from(*others)
        self.assertGreater(self.hosts.leader().call("conductor_status")["relapseWaitMs"], 0)

    def test_status_says_that_a_relapse_holds_the_preferred_member_back(self):
        hosts = self.make_hosts()
        hosts[1].set(PRIORITY="5")
        hosts.bootstrap()
        self.await_block_from(hosts[1])
        hosts[1].sim("peerCount", 0)
        self.await_block_from(hosts[2], hosts[3])
        self.assert_prints(hosts[2].ctl("status", None), "seq-1 has a higher priority, but has failed as leader")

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
