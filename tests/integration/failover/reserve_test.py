"""A standby counts as a reserve only if it could take over, and `status` names what it lacks."""
# ctest: COST 200
import json
import time
import unittest

from rig.harness import until
from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest


class Reserve(PluginHostsTest):
    def problems(self):
        return json.loads(self.hosts.laptop.ctl("status -o json", None).stdout)["problems"]

    def test_drain_avoids_a_standby_that_derives_nothing(self):
        hosts = self.make_hosts(block_ms=1000).bootstrap()
        leader, stuck, sound = hosts.roles()
        stuck.sim("stopDeriving")
        time.sleep(30)
        for host in (leader, sound):  # then all are degraded, half a minute after the first
            host.sim("stopDeriving")
        [problem] = until(self.problems, 110)
        self.assertEqual((problem["member"], problem["code"]), (stuck.id, "unhealthy"))
        self.assertIn("beacon and L1 endpoints", problem["fix"])
        leader.ctl("drain")
        self.assertIs(hosts.leader(), sound)
        leader.ctl("undrain")

        until(lambda: sum("derived from no L1 block" in problem["text"] for problem in self.problems()) == 3, 60)
        elections = self.elections_won()
        self.assert_stays(lambda: self.elections_won() == elections, 12)
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
