"""No leader starts beside an override that it does not hold, or on a head below the override's last blocks."""
import unittest

from rig.harness import rpc
from rig.hosts import eventually
from orders_test import OrdersTest


class OtherSequencer(OrdersTest):
    def assert_held_back(self, *reasons):
        """The leader names one of these reasons, and no further sequencer starts."""
        hosts = self.hosts

        def reason():
            return (hosts.leader().call("conductor_status")["startObstacle"] or {}).get("reason")
        eventually(lambda: reason() in reasons or hosts.ledger.violations())
        self.assert_no_second_sequencer(1)
        self.assertIn(reason(), reasons)

    def test_the_removal_of_a_silent_member_does_not_end_its_override(self):
        hosts = self.lose_the_majority()
        survivor = hosts[3]
        survivor.ctl("override on")
        self.bring_back_the_others()
        survivor.kill()
        leader = hosts.leader()
        for verb in ("remove", "demote"):
            self.assert_prints(leader.ctl(f"member {verb} seq-3", 1), "gets new blocks")

        leader.call("conductor_removeServer", survivor.id, 0)  # as a script does it
        self.assert_held_back("other_sequencer")
        survivor.restart_node()
        self.await_block_from(hosts[1], hosts[2])
        self.assert_one_growing_chain()

    def test_a_leader_does_not_start_while_its_node_gets_blocks(self):
        hosts = self.lose_the_majority()
        survivor = hosts[3]
        survivor.ctl("override on")
        survivor.kill()
        for host in hosts.all[:2]:
            host.start()
        self.assert_held_back("other_sequencer")
        survivor.restart_node()
        self.await_block_from(hosts[1], hosts[2])
        self.assert_one_growing_chain()

    def test_the_leader_waits_for_the_last_blocks_of_a_nonvoter(self):
        hosts = self.make_hosts(4).bootstrap()
        nonvoter = hosts[4]
        nonvoter.start()
        hosts[1].ctl(f"member add seq-4 {nonvoter.raft} --nonvoter")
        hosts[1].sim("stall", True)
        eventually(lambda: all(host.sim("status")["head"]["hash"] == hosts.published()[-1]["hash"]
                               == host.call("conductor_status")["storedHead"]["hash"] for host in hosts.all))
        stored = hosts.published()[-1]["number"]
        for host in hosts.all[:3]:
            host.crash()
        hosts[1].sim("stall", False)
        hosts.cut_gossip(nonvoter)
        nonvoter.ctl("override on")
        nonvoter.call("conductor_overrideLeader", False)
        last = hosts.published()[-1]["number"]
        for host in hosts.all[:3]:
            host.start()
        self.assert_held_back("peer_ahead")
        self.assertEqual(hosts.active(), [])

        hosts.heal()
        for host in hosts.all[:3]:
            for number in range(stored + 1, last + 1):
                rpc(host.node_url, "admin_postUnsafePayload", nonvoter.sim("payload", number))
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
