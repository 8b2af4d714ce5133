"""Calls as scripts and tools for op-conductor make them."""
import time
import unittest

from harness import rpc
from hosts import HostsTest, eventually


class Scripts(HostsTest):
    def test_the_founder_leads_until_its_first_resume(self):
        founder, *others = self.make_hosts().all
        founder.set(RAFT_BOOTSTRAP="true")
        for host in self.hosts.all:
            host.start()
        eventually(lambda: founder.call("conductor_leader"))
        for host in others:
            founder.call("conductor_addServerAsVoter", host.id, host.raft, 0)
            time.sleep(3)  # the founder learns that this member is ready
        rpc(founder.node_url, "admin_startSequencer", founder.sim("status")["head"]["hash"])
        founder.call("conductor_resume")
        self.await_block_from(founder)
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
