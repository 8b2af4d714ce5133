"""A running cluster of the last release is upgraded member by member, and can go back.

CONDUCTOR_OLD_BIN names the folder of its programs; `./dev check full upgrade` builds them.
"""
# ctest: STAGE upgrade
import json
import os
import sys
import unittest
from pathlib import Path

from rig.hosts import PRODUCT, HostsTest, eventually

OLD = os.environ.get("CONDUCTOR_OLD_BIN")
BLOCK_MS = 2000


class Upgrade(HostsTest):
    def old_cluster(self):
        hosts = self.make_hosts(block_ms=BLOCK_MS, patient=False)
        for host in hosts.all:
            host.program = Path(OLD).resolve() / "conductord"
        hosts.bootstrap()
        (self.old_version,) = self.versions()
        self.assertEqual(self.old_version, "v0.14.0")
        self.await_block_from(*hosts.all)
        self.expect_steady(elections=None, gap_s=2 * BLOCK_MS / 1000)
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
        self.steady.end()
        blocks = sorted((block for host in self.hosts.all for block in host.sim("produced", 0)), key=lambda block: block["number"])
        self.assertEqual([block["number"] for block in blocks], list(range(1, len(blocks) + 1)))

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

    def test_the_tool_of_each_version_reads_the_members_of_both(self):
        hosts = self.old_cluster()
        old = Path(OLD).resolve()
        for number in (1, 2):
            self.restart(hosts[number], PRODUCT)
            self.await_service(hosts[number])
        for host in (hosts[1], hosts[3]):
            if hosts.leader() is not host:
                host.ctl(f"transfer --to {host.id}")
                self.await_service(host)
            for programs in (old, PRODUCT):
                status = json.loads(host.ctl("status --output json", None, programs).stdout)
                self.assertEqual(status["leader"], host.id)
                self.assertEqual([problem for problem in status["problems"] if problem["severity"] == "critical"], [])
                self.assertEqual({member["version"] for member in status["members"]}, self.versions())
                self.assertEqual({member["id"]: (member["health"], member["sequencing"]) for member in status["members"]},
                                 {other.id: ("healthy", other is host) for other in hosts.all})
                self.assertTrue(all(member["storedHead"]["number"] > 0 for member in status["members"]))
                events = json.loads(host.ctl("log --output json", 0, programs).stdout)["events"]
                self.assertIn(("elected", host.id), [(event["kind"], event["member"]) for event in events])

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
