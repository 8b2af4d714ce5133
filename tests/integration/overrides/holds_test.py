"""What an override leaves behind: blocks on one node only, and a node that has kept its override."""
import time
import unittest

from rig.harness import RpcError, fetch, rpc
from rig.hosts import eventually
from orders_test import OrdersTest, overridden


def takes_traffic(host):
    try:
        return bool(fetch(host.url, "/leaderz"))
    except OSError as error:
        assert "HTTP status 503" in str(error), error
        return False


class AfterAnOverride(OrdersTest):
    def test_a_leader_that_waits_for_an_override_takes_no_traffic(self):
        hosts = self.lose_the_majority()
        survivor, leader = hosts[3], hosts[1]
        survivor.ctl("override on")
        self.bring_back_the_others()
        self.transfer_to(leader)
        eventually(lambda: leader.call("conductor_leader"))
        self.assertEqual([takes_traffic(host) for host in hosts.all], [False, False, True])

        survivor.crash()
        eventually(lambda: leader.call("conductor_status")["unknownPeers"])
        self.assertFalse(takes_traffic(leader))
        leader.ctl("waive-peer-check")
        eventually(lambda: takes_traffic(hosts.leader()))
        leader.ctl("pause seq-1 seq-2")
        eventually(lambda: takes_traffic(hosts.leader()))

        survivor.start()
        self.assertTrue(overridden(survivor))
        eventually(lambda: not takes_traffic(survivor))
        for host in hosts.all[:2]:
            host.crash()
        eventually(lambda: takes_traffic(survivor))

    def test_revert_passes_after_a_script_has_overridden_a_standby_unless_the_node_keeps_that(self):
        standby = self.make_hosts().bootstrap()[3]
        for node_too in (False, True):
            standby.call("conductor_overrideLeader", True)
            if node_too:
                rpc(standby.node_url, "admin_overrideLeader")
            standby.call("conductor_overrideLeader", False)
            if not node_too:
                eventually(lambda: not (standby.data / "override-ended").exists())
            standby.stop()
            done = standby.ctl("revert --dry-run", int(node_too))
            standby.start()
        self.assert_prints(done, "Restart the node", "conductorctl undrain")
        self.assert_prints(standby.ctl("undrain", 1), "still has its override")
        standby.restart_node()
        standby.ctl("undrain")
        standby.stop()
        standby.ctl("revert --dry-run")

    def test_restarted_members_wait_for_the_unstored_blocks_of_a_silent_one(self):
        hosts = self.lose_the_majority()
        survivor, others = hosts[3], hosts.all[:2]
        hosts.cut_gossip(survivor)
        survivor.ctl("override on")
        survivor.call("conductor_overrideLeader", False)
        for host in others:
            host.start()
        eventually(lambda: all(host.call("conductor_peers")[1].get("unstored") and host.call("conductor_peers")[1]["head"]
                               for host in others))
        survivor.kill()
        for host in others:
            host.stop()
        for host in others:
            host.start()
        eventually(lambda: hosts.active() or "peer_ahead" in hosts[1].ctl("status", None).text)
        time.sleep(1)  # a sequencer would publish meanwhile
        self.assert_one_chain()

        survivor.restart_node()
        survivor.start()
        hosts.heal()
        survivor.ctl("undrain")
        self.assert_one_growing_chain()

    def test_a_leader_does_not_start_a_node_that_has_kept_its_override(self):
        hosts = self.lose_the_majority()
        survivor = hosts[3]
        survivor.ctl("override on")
        self.bring_back_the_others()
        hosts[1].ctl("pause seq-1 seq-2")  # or seq-3 would pass leadership on
        eventually(lambda: all(peer["paused"] for peer in survivor.call("conductor_peers")))
        survivor.call("conductor_overrideLeader", False)
        eventually(lambda: not overridden(survivor))
        self.transfer_to(survivor)
        eventually(lambda: all(host.call("conductor_status")["head"]["hash"] == hosts.published()[-1]["hash"] for host in hosts.all))

        before, refusals = len(hosts.published()), []
        start = ("conductor_callNode", "admin_startSequencer", hosts.published()[-1]["hash"])
        survivor.sim("fault", "cl", {"method": "admin_startSequencer", "kind": "nonsense", "status": 503, "times": 1})
        for call in (("conductor_resume",), ("conductor_resume",), start):  # the first probe is lost
            try:
                survivor.call(*call)
            except RpcError as error:
                refusals.append(str(error))
        time.sleep(1)  # the node would start meanwhile
        survivor.kill()
        hosts.cut_gossip(survivor)
        for host in hosts.all[:2]:
            host.call("conductor_resume")
        eventually(lambda: any(block["node"] != survivor.id for block in hosts.published()[before:]))
        self.assert_one_chain()
        self.assert_one_growing_chain()
        self.assertEqual(["override" in text for text in refusals], [True] * 3, refusals)

        survivor.restart_node()
        hosts.heal()
        survivor.start()
        hosts[1].ctl("pause seq-1 seq-2")
        eventually(lambda: all(peer["paused"] for peer in survivor.call("conductor_peers")))
        self.transfer_to(survivor)
        survivor.call("conductor_resume")
        hosts[1].ctl("resume seq-1 seq-2")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
