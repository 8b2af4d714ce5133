"""`--force` skips refusals, and never a repair."""
# ctest: COST 90
import time
import unittest

from power_failure_test import PowerFailureTest


def posts(host):
    return host.sim("status")["cl_calls"].get("admin_postUnsafePayload", 0)


class Forced(PowerFailureTest):
    def test_the_node_gets_the_blocks_of_the_log(self):
        survivor = self.survivor()
        survivor.restart_node(lost=6)
        survivor.start()
        last = survivor.call("conductor_status")["logEnd"]["number"]
        self.assertRegex(survivor.ctl("override on --force").text, rf"will build on block {last}, which is \d+ s old")
        self.assert_one_growing_chain()

    def test_a_repair_without_progress_is_given_up_long_before_the_wait_ends(self):
        survivor = self.survivor()
        survivor.restart_node(lost=6)
        survivor.sim("fault", "cl", {"method": "admin_postUnsafePayload", "kind": "error", "code": -32000, "text": "disk full", "times": 0})
        survivor.start()
        began = time.monotonic()
        done = survivor.ctl("override on --force --wait 150s")
        self.assertLess(time.monotonic() - began, 150)
        self.assertRegex(done.text, r"Forced, although .* lacks the blocks \d+ to \d+ of the Raft log: .*disk full[^$]*start the sequencer")

    def test_a_node_on_another_branch_gets_no_block(self):
        survivor = self.survivor()
        survivor.sim("fork", 7, 2)
        survivor.start()
        before = posts(survivor)
        self.assert_prints(survivor.ctl("override on", 1), "another branch than its Raft log")
        survivor.ctl("override on --force")
        self.assertEqual(posts(survivor), before)

    def test_a_hanging_engine_port_does_not_end_the_override_of_a_node_that_builds(self):
        survivor = self.survivor()
        survivor.start()
        survivor.sim("fault", "el", {"method": "*", "kind": "hang", "ms": 600_000, "times": 0})
        self.assert_prints(survivor.ctl("override on --wait 3s --force", 1), "the override stays")
        self.assert_one_growing_chain()

    def test_the_refusal_about_fencing_names_only_its_own_flag(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all[:2]:
            host.freeze()
        refusal = hosts[3].ctl("override on", 1)
        self.assert_prints(refusal, "--i-fenced-the-others")
        self.assertNotIn("--force", refusal.text)


if __name__ == "__main__":
    unittest.main()
