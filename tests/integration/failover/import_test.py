"""The leader's engine hangs in the import of its own block (docs/design/control-loop.md#a-hung-import)."""
# ctest: COST 40
import unittest

from rig.hosts import HostsTest


class HungImport(HostsTest):
    def start(self, **more):
        hosts = self.make_hosts(block_ms=2000, **more).bootstrap()
        hosts.await_readiness()
        self.await_block_from(*hosts.all)
        return hosts.roles()

    def test_users_wait_at_most_two_slots(self):
        leader, *others = self.start(patient=False)
        self.expect_steady(elections=1, gap_s=4)
        leader.sim("ownImportTime", 60_000)
        self.await_block_from(*others)
        self.assert_prints(others[0].ctl("log"), "its engine hangs in the import of block")
        self.assert_one_chain()

    def test_a_block_that_is_slow_on_all_nodes_causes_no_election(self):
        leader, *others = self.start()
        self.expect_steady()
        leader.sim("ownImportTime", 1500)
        for _ in range(2):
            self.await_block_from(leader)
        for host in others:
            host.sim("importTime", 4000)
        self.await_block_from(leader)
        leader.sim("ownImportTime", 5000)  # also for the block that it is importing
        for _ in range(3):
            self.await_block_from(leader)
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
