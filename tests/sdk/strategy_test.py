"""A transfer strategy of ABI 0.1 can leave a member out."""
# ctest: COST 60
import unittest

from rig.hosts import eventually
from rig.outside import build_released_example
from rig.plugin_hosts import PluginHostsTest


class Omission(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.library = build_released_example("preferred.cpp")

    def test_the_omitted_member_leads_only_if_no_other_can(self):
        hosts = self.prepare(3, '[transfer]\nplugin = "org.example.preferred"\noptions = { order = ["seq-1", "seq-3"] }\n')
        self.install(self.library)
        hosts[2].set(PRIORITY="10")
        hosts.bootstrap()
        steady = self.expect_steady()
        self.assert_stays(lambda: "event=seq_stop" not in hosts[1].log(), 35)  # a preferred member would get leadership after 30 s
        steady.end()
        hosts[1].call("conductor_transferLeader")
        self.await_block_from(hosts[3])
        hosts[3].sim("peerCount", 0)
        eventually(lambda: hosts.active() == [hosts[1]])
        self.assertEqual(hosts[2].sim("produced", 0), [])
        hosts[1].sim("peerCount", 0)
        self.await_block_from(hosts[2])
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
