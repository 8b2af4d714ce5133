"""`override on` on a host that has just returned."""
# ctest: COST 120
import subprocess
import unittest

from power_failure_test import PowerFailureTest


class RestartedSurvivor(PowerFailureTest):
    def test_a_node_that_refuses_the_blocks_is_not_started_until_it_takes_them(self):
        survivor = self.survivor(RAFT_SNAPSHOT_THRESHOLD="4", RAFT_SNAPSHOT_INTERVAL="1s")
        survivor.restart_node(active=True, lost=9)
        survivor.sim("fault", "cl", {"method": "admin_postUnsafePayload", "kind": "error", "code": -32000, "text": "disk full", "times": 0})
        survivor.start()
        self.assert_prints(survivor.ctl("override on --wait 5s", 1), "refused", "disk full")
        self.assertFalse(survivor.call("conductor_leaderOverridden") or survivor.call("conductor_paused"))
        survivor.sim("clearFaults")
        survivor.ctl("override on")
        self.others_return()
        survivor.ctl("override off")
        self.assert_one_growing_chain()

    def test_the_end_of_the_override_waits_for_a_slow_election(self):
        survivor = self.survivor()
        for host in self.hosts.all:
            host.set(RAFT_HEARTBEAT_TIMEOUT="10s")
        survivor.restart_node()
        survivor.start()
        survivor.ctl("override on --i-fenced-the-others")
        self.others_return()
        survivor.ctl("override off")
        self.assert_one_growing_chain()

    def test_a_node_on_another_branch_is_refused(self):
        survivor = self.survivor()
        survivor.sim("fork", 4, 8)
        survivor.start()
        self.assert_prints(survivor.ctl("override on", 1), "another branch than its Raft log")

    def test_the_wait_for_a_head_holds_back_no_majority(self):
        survivor = self.survivor()
        survivor.sim("headless", True)
        survivor.start()
        tool = survivor.launch_tool("override on", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertTrue(any("waiting: " in line for line in tool.stdout))
        self.assertFalse(survivor.call("conductor_leaderOverridden") or survivor.call("conductor_paused"))
        self.others_return()
        self.assertIn("refused", tool.communicate(timeout=100)[0])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
