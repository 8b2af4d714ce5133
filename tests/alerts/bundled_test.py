"""With the bundled plugins, a real Prometheus knows what `status` knows."""
# ctest: COST 200
import time
import unittest

from rig.hosts import eventually
from rig.prometheus import AlertsTest

LONGEST_WAIT_S = 35  # until the alert for a problem fires, if the waits are three times shorter


class Bundled(AlertsTest):
    def test_each_single_fault_fires_an_alert_and_its_repair_ends_it(self):
        self.prepare(3, block_ms=500).bootstrap()
        self.start_prometheus()
        self.try_single_faults()

        leader, *standbys = self.hosts.roles()
        for host in standbys:
            host.sim("lag", True)
            host.sim("fork", 2, 250)
        self.assert_fires(leader, "warning", "forked")

    def test_neither_a_drained_restart_nor_a_partition_pages(self):
        hosts = self.prepare(3, block_ms=500, network=True).bootstrap()
        self.start_prometheus(3)
        leader, drained, parted = hosts.roles()
        leader.ctl(f"drain {drained.id}")
        drained.kill()
        self.assert_stays(lambda: not self.alerts(), LONGEST_WAIT_S)
        drained.start()
        leader.ctl(f"undrain {drained.id}")
        self.await_quiet()

        hosts.cut(parted)
        eventually(lambda: "no_quorum" in [problem["code"] for problem in self.query("op_conductor_problem")])
        time.sleep(LONGEST_WAIT_S)
        self.assert_fires(leader, "warning", "unreachable")
        self.assertEqual(self.alerts("critical"), [])
        leader.kill()
        self.assertEqual(self.assert_fires(drained, "critical", "no_quorum"), ["NoLeader"])


if __name__ == "__main__":
    unittest.main()
