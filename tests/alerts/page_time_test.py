"""With the manual's prometheus.yml and the packaged rules as they stand, a halt pages within a minute. It prints the times."""
# ctest: STAGE slow
import random
import time
import unittest

from rig.harness import until
from rig.prometheus import CONFIG, RULES, SCRAPE_S, AlertsTest


class PageTime(AlertsTest):
    def assert_pages(self, halt):
        hosts = self.prepare(3, block_ms=2000, patient=False).bootstrap()
        config = CONFIG.replace("/usr/share/doc/conductord/examples", str(RULES.parent)).replace(":7300", f":{self.metrics_port}")
        self.run_prometheus(config.replace("10.0.0.", hosts.subnet), 3)
        self.assert_stays(lambda: not self.alerts(), SCRAPE_S * (1 + random.random()))
        last_block = max(self.block_times())
        halt(*hosts.roles())
        alerts = until(lambda: self.alerts("critical"), 150)
        took = time.time() - last_block
        print(f"{alerts} fired {took:.0f} s after the last block")
        self.assertLess(took, 60)

    def test_a_majority_is_down(self):
        self.assert_pages(lambda leader, first, _: [host.kill() for host in (leader, first)])

    def test_no_node_builds_blocks(self):
        self.assert_pages(lambda *hosts: [host.sim("stall", True) for host in hosts])


if __name__ == "__main__":
    unittest.main()
