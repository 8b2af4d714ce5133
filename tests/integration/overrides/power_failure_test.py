"""All hosts lose power, and one returns with an engine that lacks its last blocks."""
# ctest: LABELS cluster
import unittest

from rig.hosts import HostsTest, eventually


class PowerFailureTest(HostsTest):
    def survivor(self, **variables):
        """The former leader, whose log has every published block. Its conductor does not run yet."""
        hosts = self.make_hosts(**variables).bootstrap()
        eventually(lambda: len(hosts.published()) > 10)
        leader, *others = hosts.roles()
        hosts.cut_gossip(leader)
        # A process that waits for its disk may take seconds to end, and the others would elect a leader meanwhile.
        for host in (leader, *others):
            host.daemon.kill()
        for host in (leader, *others):
            host.crash()
        return leader

    def others_return(self):
        self.hosts.heal()
        for host in self.hosts.all:
            if not host.runs():
                host.start()


class PowerFailure(PowerFailureTest):
    def test_one_override_restarts_the_chain_on_the_blocks_of_the_log(self):
        survivor = self.survivor()
        survivor.restart_node(lost=6)
        survivor.start()
        survivor.ctl("override on --i-fenced-the-others")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
