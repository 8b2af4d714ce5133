"""The last blocks of an override have reached no other node."""
import unittest

from rig.hosts import HostsTest, eventually


class UnstoredBlocks(HostsTest):
    def test_the_leader_waits_for_them_while_their_node_or_its_conductor_is_silent(self):
        hosts = self.make_hosts().bootstrap()
        survivor = hosts[3]
        hosts[1].sim("stall", True)
        eventually(lambda: survivor.call("conductor_status")["storedHead"]["hash"] == hosts.published()[-1]["hash"])
        hosts[1].crash()
        hosts[2].crash()
        hosts[1].sim("stall", False)
        hosts.cut_gossip(survivor)
        survivor.ctl("override on")
        survivor.call("conductor_overrideLeader", False)
        hosts[1].start()
        hosts[2].start()
        eventually(lambda: "peer_ahead" in hosts[1].ctl("status", None).text)
        eventually(lambda: all(peer["head"] for host in hosts.all[:2] for peer in host.call("conductor_peers")))

        survivor.sim("listener", "el", False)
        self.assert_stays(lambda: not hosts.active(), 4)
        survivor.kill()
        self.assert_stays(lambda: not hosts.active(), 4)

        survivor.sim("listener", "el", True)
        survivor.restart_node()
        survivor.start()
        hosts.heal()
        survivor.ctl("undrain")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
