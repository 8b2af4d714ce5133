"""A running cluster of a released version is upgraded member by member, and can go back.

CONDUCTOR_OLD_BIN names the folder of the programs of commit 9762cf5, fe538b8f, 34510548 or b2022fdd; `./dev check full upgrade` builds them.
"""
import itertools
import os
import sys
import unittest
from pathlib import Path

from hosts import PRODUCT, HostsTest, eventually

OLD = os.environ.get("CONDUCTOR_OLD_BIN")
BLOCK_MS = 2000


class Upgrade(HostsTest):
    def old_cluster(self):
        hosts = self.make_hosts(block_ms=BLOCK_MS)
        for host in hosts.all:
            host.program = Path(OLD).resolve() / "conductord"
        hosts.bootstrap()
        (self.old_version,) = self.versions()
        self.assertIn(self.old_version, ("v0.1.0", "v0.2.0", "v0.3.0", "v0.4.0"))
        return hosts

    def versions(self) -> set[str]:
        return {host.call("conductor_status")["version"] for host in self.hosts.all}

    def restart(self, host, folder: Path) -> None:
        host.stop()
        host.program = folder / "conductord"
        host.start()

    def await_service(self, host) -> None:
        eventually(lambda: host.ctl("status", None).returncode == 0)
        count = len(self.hosts.published())
        eventually(lambda: len(self.hosts.published()) > count)

    def assert_no_empty_slot(self) -> None:
        self.assert_one_growing_chain()
        blocks = sorted((block for host in self.hosts.all for block in host.sim("produced", 0)), key=lambda block: block["number"])
        self.assertEqual([block["number"] for block in blocks], list(range(1, len(blocks) + 1)))
        for earlier, later in itertools.pairwise(blocks):
            self.assertLess(later["unix_ms"] - earlier["unix_ms"], 2 * BLOCK_MS, f"a slot before block {later['number']} is empty")

    def restart_all(self, folder: Path) -> None:
        """The leader goes first."""
        left = list(self.hosts.all)
        while left:
            leader = self.hosts.leader()
            host = leader if leader in left else left[0]
            left.remove(host)
            self.restart(host, folder)
            self.await_service(host)

    def assert_upgraded(self) -> None:
        hosts = self.hosts
        self.assertNotIn(self.old_version, self.versions())

        def cluster_ids():
            return {host.call("conductor_status")["clusterId"] for host in hosts.all}
        eventually(lambda: all(cluster_ids()))
        (cluster_id,) = cluster_ids()
        self.assert_no_empty_slot()

        for host in hosts.all:
            host.kill()
        for host in hosts.all:
            host.start()
        self.assert_one_growing_chain()
        self.assertEqual(cluster_ids(), {cluster_id})

    def test_with_drain_and_undrain_and_one_member_rolled_back(self):
        hosts = self.old_cluster()
        for number, folder in ((1, PRODUCT), (2, PRODUCT), (1, Path(OLD).resolve()), (3, PRODUCT), (1, PRODUCT)):
            hosts[number].ctl("drain")
            self.restart(hosts[number], folder)
            hosts[number].ctl("undrain")
            self.await_service(hosts[number])
        self.assert_upgraded()

    def test_with_plain_restarts_and_the_leader_first(self):
        self.old_cluster()
        self.restart_all(PRODUCT)
        self.assert_upgraded()

    def test_all_members_go_back(self):
        self.old_cluster()
        self.restart_all(PRODUCT)
        self.restart_all(Path(OLD).resolve())
        self.assertEqual(self.versions(), {self.old_version})
        self.assert_no_empty_slot()


if __name__ == "__main__":
    if not OLD:
        sys.exit("set CONDUCTOR_OLD_BIN, or run ./dev check full upgrade")
    unittest.main()
