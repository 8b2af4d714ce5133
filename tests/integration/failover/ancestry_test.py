"""Nodes that are below or beside the replicated chain, with real daemons. The ledger judges what is published."""
# ctest: COST 100
import contextlib
import time
import unittest

from rig.harness import RpcError, rpc
from rig.hosts import HostsTest, eventually


def height(host):
    return host.sim("status")["head"]["number"]


class Ancestry(HostsTest):
    def running(self, **settings):
        """Returns the leader and the two followers, once the chain has eight blocks."""
        hosts = self.make_hosts(**settings).bootstrap()
        eventually(lambda: min(map(height, hosts.all)) >= 8)
        return hosts.roles()

    def fork(self, host, depth, count):
        host.sim("lag", True)
        host.sim("sync", False)
        host.sim("fork", depth, count)

    def elect(self, host):
        """The call fails if the host has passed leadership on before the old leader has heard of its election."""
        terms = host.log().count("event=leader_gained")
        with contextlib.suppress(RpcError):
            self.hosts.leader().call("conductor_transferLeaderToServer", host.id, host.raft)
        eventually(lambda: host.log().count("event=leader_gained") > terms)

    def override(self, host):
        """As an operator's script does it."""
        host.call("conductor_pause")
        host.call("conductor_overrideLeader", True)
        rpc(host.node_url, "admin_overrideLeader")
        before = height(host)
        rpc(host.node_url, "admin_startSequencer", host.sim("status")["head"]["hash"])
        eventually(lambda: height(host) > before + 4)

    def end_override(self, host):
        host.restart_node()
        eventually(lambda: host.call("conductor_status")["sequencing"] is False)
        host.call("conductor_overrideLeader", False)
        host.call("conductor_resume")

    def test_a_sequencer_that_comes_back_active_and_short_is_repaired(self):
        leader, second, third = self.running()
        second.call("conductor_pause")  # so that the old leader wins the election
        self.hosts.cut_gossip(leader)
        for host in (leader, second, third):
            host.kill()
        leader.restart_node(active=True, lost=5)
        leader.start()
        second.start()
        self.assert_one_growing_chain()

    def test_a_sequencer_that_jumps_to_a_longer_branch_gets_no_block_acknowledged(self):
        leader, _, _ = self.running()
        self.fork(leader, 3, 40)
        self.assert_one_growing_chain()
        eventually(lambda: leader not in self.hosts.active())
        self.assert_one_growing_chain()

    def test_a_standby_ahead_on_another_branch_does_not_hold_up_a_failover(self):
        leader, good, forked = self.running()
        self.fork(forked, 3, 250)
        leader.crash()
        leader.start()
        self.assert_one_growing_chain()
        eventually(lambda: [host.call("conductor_status")["branch"] for host in (good, forked)] == ["on_chain", "forked"])

    def test_a_leader_on_another_branch_hands_over(self):
        _, _, forked = self.running()
        for count in (1, 250):  # below the replicated head, and above it
            self.fork(forked, 3, count)
            eventually(lambda: forked.call("conductor_peerStatus")["health"] == "unhealthy")
            self.elect(forked)
            self.assert_one_growing_chain()
        self.assertIn("why=fork", forked.log())

    def test_replicated_blocks_are_not_superseded_without_an_override(self):
        leader, *followers = self.running()
        leader.ctl("pause --all")
        leader.ctl("sequencer stop")
        eventually(lambda: len(set(map(height, self.hosts.all))) == 1)
        stored = leader.call("conductor_status")["storedHead"]
        for host in self.hosts.all:
            self.fork(host, 3, 5 if host is leader else 0)
        for host in followers:
            for number in range(stored["number"] - 2, stored["number"] + 3):
                rpc(host.node_url, "admin_postUnsafePayload", leader.sim("payload", number))
        eventually(lambda: len({host.sim("status")["head"]["hash"] for host in self.hosts.all}) == 1)
        eventually(lambda: {(peer["head"] or {}).get("hash") for peer in leader.call("conductor_peers")} == {leader.sim("status")["head"]["hash"]})
        for host in self.hosts.all:
            host.call("conductor_resume")
        eventually(lambda: "unsafe head mismatch" in leader.log() or "head_superseded" in leader.log())
        self.assertEqual(leader.call("conductor_status")["storedHead"], stored)
        self.assertEqual(self.hosts.active(), [])

    def test_a_sequencer_that_is_found_running_does_not_compete_with_an_override(self):
        leader, second, survivor = self.running()
        second.call("conductor_pause")  # so that the old leader wins the election
        leader.kill()
        second.kill()
        eventually(lambda: height(survivor) == height(leader))
        self.hosts.cut_gossip(survivor)
        self.override(survivor)
        survivor.kill()  # its override is known only from the first poll
        survivor.start()
        leader.start()
        eventually(lambda: self.hosts.active() == [survivor] or self.hosts.ledger.violations())
        self.assert_one_chain()

    def test_the_blocks_of_an_override_replace_the_block_that_was_being_committed(self):
        survivor, second, third = self.running()
        second.kill()
        third.kill()
        eventually(lambda: not self.hosts.active())
        self.hosts.cut_gossip(survivor)
        self.override(survivor)
        self.end_override(survivor)
        survivor.stop()
        for host in (survivor, second, third):
            host.start()
        # The other nodes lack the published blocks, so nobody may start.
        eventually(lambda: self.hosts.leader().call("conductor_status").get("startError") or self.hosts.active())
        time.sleep(3)  # a sequencer would start meanwhile
        self.hosts.heal()
        self.assert_one_growing_chain()

    def test_a_node_that_keeps_offering_a_rival_raises_an_alarm_and_gets_no_leadership(self):
        stuck, _, _ = self.running(node="base")
        # A block that the conductor has replicated just before it freezes would be no rival.
        stuck.sim("stall", True)
        eventually(lambda: not stuck.sim("status")["committing"])
        stuck.freeze()
        stuck.sim("stall", False)
        before = len(self.hosts.published())
        eventually(lambda: len(self.hosts.published()) > before + 3)
        stuck.thaw()
        eventually(lambda: "event=offers_rival" in stuck.log())
        self.assertIn("restart the sequencer node", stuck.log())
        self.assertTrue(stuck.call("conductor_status")["offersRival"])

        self.elect(stuck)
        self.assert_one_growing_chain()
        self.assertLess(stuck.log().count("commit_failed"), stuck.sim("status")["commits_failed"] / 2)

        stuck.restart_node()
        eventually(lambda: not stuck.call("conductor_status").get("offersRival"))


if __name__ == "__main__":
    unittest.main()
