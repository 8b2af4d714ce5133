"""Members in different regions, with the kernel's TCP and the default timeouts. `./dev bench regions` measures the times."""
import unittest

from rig.hosts import HostsTest
from rig.links import Links


class Regions(HostsTest):
    def test_the_chain_continues_when_the_leaders_host_goes_silent(self):
        hosts = self.make_hosts(network=True, patient=False, block_ms=500, node_flags=["--payload-bytes=50000"])
        links = Links(hosts, round_trip=0.07, mbit=1000, loss=0.001)
        hosts.bootstrap().await_readiness()
        self.assert_one_growing_chain()

        leader, *others = hosts.roles()
        links.outage(leader)
        hosts.cut_gossip(leader)
        self.await_block_from(*others)
        self.assert_one_growing_chain()

        links.outage(leader, 0)
        hosts.heal()
        hosts.await_readiness()
        self.assert_one_growing_chain()

    def test_blocks_that_fill_narrow_links_for_over_a_second_cause_no_election(self):
        """[C-10]"""
        hosts = self.make_hosts(network=True, patient=False, block_ms=4000, node_flags=["--payload-bytes=2000000", "--conductor-timeout-ms=10000"])
        links = Links(hosts)
        hosts.bootstrap().await_readiness()
        self.expect_steady()
        links.set(round_trip=0.08, mbit=12, shared=False)
        self.await_block_from(*hosts.all)


if __name__ == "__main__":
    unittest.main()
