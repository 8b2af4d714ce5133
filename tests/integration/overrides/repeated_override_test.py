"""The overridden node crashes, and its engine returns without blocks that no log has."""
# ctest: COST 90
import subprocess
import time
import unittest

from rig.harness import rpc
from rig.hosts import eventually
from orders_test import OrdersTest


class RepeatedOverride(OrdersTest):
    def overridden_survivor(self, gossips):
        """Its node has published blocks alone, and builds no further one. Only with `gossips` do the others have them."""
        hosts = self.lose_the_majority()
        survivor = hosts[3]
        if not gossips:
            hosts.cut_gossip(survivor)
        self.assertRegex(survivor.ctl("override on").text, r"will build on block \d+, which is \d+ s old")
        eventually(lambda: sum(block["node"] == survivor.id for block in hosts.published()) > 6)
        survivor.sim("stall", True)
        time.sleep(1)  # a block may be under way
        self.last = hosts.published()[-1]["number"]
        # A call to the conductor would make it look at its node, so the file is read.
        eventually(lambda: f"highest_block {self.last} " in (survivor.data / "override").read_text())
        if gossips:
            eventually(lambda: hosts[1].sim("status")["head"]["number"] == self.last)
            hosts.cut_gossip(survivor)
        return survivor

    def assert_refused(self, host, line):
        self.assert_prints(host.ctl(f"{line} --wait 2s", 1), "refused", f"the blocks {self.last - 3} to {self.last}", "from another node")

    def test_no_command_starts_below_the_blocks_even_after_a_reboot(self):
        survivor = self.overridden_survivor(gossips=True)
        survivor.crash(lost=4)
        survivor.sim("stall", False)
        survivor.start()
        for line in ("override on", "override on --for 1h", "sequencer start seq-3", "override off"):
            self.assert_refused(survivor, line)
        survivor.call("conductor_overrideLeader", False)
        self.assert_refused(survivor, "override on")

        tool = survivor.launch_tool("override on", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertTrue(any("waiting: " in line for line in tool.stdout))
        for number in range(self.last - 3, self.last + 1):
            rpc(survivor.node_url, "admin_postUnsafePayload", self.hosts[1].sim("payload", number))
        self.assertIn(f"will build on block {self.last},", tool.communicate(timeout=100)[0])
        self.assertEqual(tool.returncode, 0)
        self.assert_one_growing_chain()

    def test_a_node_that_returns_active_is_not_overridden_again(self):
        survivor = self.overridden_survivor(gossips=False)
        survivor.restart_node(active=True, lost=4)
        self.assert_refused(survivor, "override on")
        survivor.sim("stall", False)
        self.assert_one_chain()
        forced = survivor.ctl("override on --force --wait 5s")
        self.assert_prints(forced, "Forced, although", f"the blocks {self.last - 3} to {self.last}", f"will build on block {self.last - 4},")

    def test_a_restart_that_loses_nothing_needs_no_flag(self):
        survivor = self.overridden_survivor(gossips=False)
        survivor.restart_node()
        survivor.sim("stall", False)
        survivor.ctl("override on")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
