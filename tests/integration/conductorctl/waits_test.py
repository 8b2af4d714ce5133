"""Commands that start a sequencer, beside a node that is not ready for it."""
# ctest: COST 100
import subprocess
import time
import unittest

from adoption_test import AdoptionTest, head, start_alone
from rig.harness import rpc
from rig.hosts import eventually, run_tool


class Waits(AdoptionTest):
    def waiting(self, line):
        """Returns the tool once it has said why it waits for seq-1."""
        tool = self.hosts[1].launch_tool(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertTrue(any("waiting: " in text and "node of seq-1" in text for text in tool.stdout))
        return tool

    def headless(self, count=3):
        hosts = self.make_hosts(count)
        hosts[1].sim("headless", True)
        self.start_conductors()
        return hosts

    def test_bootstrap_waits_as_long_as_the_operator_says(self):
        hosts = self.headless()
        self.assert_prints(hosts[1].ctl("bootstrap --wait 8s", 1), "gave up after 8s", "The chain has stopped", "Repeat the command")
        self.assertEqual(self.problem(hosts[1], "all_paused")["advice"]["command"], ["bootstrap"])
        tool = self.waiting("bootstrap")
        time.sleep(3)
        hosts[1].sim("headless", False)
        self.assertIn("Done: the cluster of 3", tool.communicate(timeout=100)[0])
        self.assert_one_growing_chain()

    def test_no_start_beside_a_sequencer_that_appears_during_the_wait(self):
        hosts = self.headless(4)
        tool = self.waiting("bootstrap")
        start_alone(hosts[4])
        eventually(lambda: head(hosts[2])["number"] > 2)
        hosts[1].sim("headless", False)
        self.assertIn("refused", tool.communicate(timeout=100)[0])
        self.assertEqual(hosts.active(), [hosts[4]])
        self.assert_one_chain()

    def test_no_start_on_a_head_that_has_grown_old_during_the_wait(self):
        hosts = self.headless(4)
        hosts.cut_gossip(hosts[1])
        tool = self.waiting("bootstrap --wait 15s")
        start_alone(hosts[4])
        eventually(lambda: head(hosts[2])["number"] > 2)
        rpc(hosts[4].node_url, "admin_stopSequencer")
        hosts[1].sim("headless", False)
        self.assertIn("seq-1 is at block 0, but", tool.communicate(timeout=100)[0])
        self.assertEqual(hosts.active(), [])

    def test_an_override_is_undone_if_the_time_ends_or_the_method_is_unknown(self):
        hosts = self.make_hosts().bootstrap()
        hosts[2].crash()
        hosts[3].crash()
        eventually(lambda: not hosts.active())
        hosts[1].sim("refuseStart", "not yet")
        self.assert_prints(hosts[1].ctl("override on --wait 2s", 1), "gave up", "not yet", "were undone")
        hosts[1].sim("fault", "cl", {"method": "admin_startSequencer", "kind": "error", "code": -32601, "text": "Method not found"})
        self.assert_prints(hosts[1].ctl("override on --wait 1h", 1), "Method not found", "were undone")
        self.assertFalse(hosts[1].call("conductor_leaderOverridden"))

    def test_a_node_without_a_conductor_is_named(self):
        hosts = self.running_chain(old=1)
        hosts[1].sim("conductorEnabled", False)
        self.start_conductors()
        self.assert_refused(["bootstrap"], "OP_NODE_CONDUCTOR_ENABLED")
        self.assert_prints(hosts[1].ctl("status", None), "OP_NODE_CONDUCTOR_ENABLED")
        hosts[1].call("conductor_bootstrap")
        hosts.leader()
        for done in (hosts[1].ctl("status", None), hosts[1].ctl("doctor", None)):
            self.assert_prints(done, "OP_NODE_CONDUCTOR_ENABLED")
            self.assertNotIn("has stopped", done.text)

    def test_one_address_is_enough_and_the_log_advises_no_stop(self):
        hosts = self.make_hosts()
        self.start_conductors()
        self.assert_prints(run_tool(f"bootstrap --rpc {hosts[2].url}"), "the cluster of 3 produces blocks")
        self.assertNotIn("sequencer stop", hosts[1].log())


if __name__ == "__main__":
    unittest.main()
