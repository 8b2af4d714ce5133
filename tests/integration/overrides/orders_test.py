"""Overrides and pauses, judged by the blocks that the nodes publish."""
# ctest: COST 200
import json
import time
import unittest

from rig.harness import RpcError, rpc
from rig.hosts import HostsTest, eventually


def overridden(host):
    return host.call("conductor_leaderOverridden")


def active(host):
    return host.sim("status")["active"]


class OrdersTest(HostsTest):
    def lose_the_majority(self, recognised=True, **options):
        """seq-3 survives. No commit is under way when the others die."""
        hosts = self.make_hosts(**options)
        if not recognised:
            hosts[3].hide_the_nodes_name()
        hosts.bootstrap()
        hosts[1].sim("stall", True)
        eventually(lambda: hosts[3].call("conductor_status")["storedHead"]["hash"] == hosts.published()[-1]["hash"]
                   == hosts[3].call("conductor_status")["head"]["hash"])
        hosts[2].crash()
        hosts[1].crash()
        hosts[1].sim("stall", False)
        return hosts

    def bring_back_the_others(self):
        others = self.hosts.all[:2]
        for host in others:
            host.start()
        eventually(lambda: all(host.call("conductor_peers")[1]["overridden"] for host in others))

    def assert_no_second_sequencer(self, seconds):
        self.assert_stays(lambda: len(self.hosts.active()) <= 1, seconds)
        self.assert_one_chain()

    def transfer_to(self, target):
        """By RPC, which takes a paused or overridden target too."""
        def leads():
            leader = target.call("conductor_status")["leaderId"]
            if leader and leader != target.id:
                self.hosts[int(leader[-1])].call("conductor_transferLeaderToServer", target.id, target.raft)
            return target.call("conductor_status")["leader"]

        def tried():
            try:
                return leads()
            except RpcError:
                return False
        eventually(tried)


class Expiry(OrdersTest):
    def test_an_override_that_expires_on_the_leader_stops_its_node(self):
        hosts = self.lose_the_majority()
        hosts[3].ctl("override on --for 1h")
        self.bring_back_the_others()
        hosts[1].ctl("pause seq-1 seq-2")  # or seq-3 would pass leadership on
        eventually(lambda: all(peer["paused"] for peer in hosts[3].call("conductor_peers")))
        self.transfer_to(hosts[3])
        hosts[3].call("conductor_resume")
        hosts[1].ctl("resume seq-1 seq-2")
        hosts[3].call("conductor_overrideLeader", True, 1)
        eventually(lambda: not overridden(hosts[3]))
        self.assertFalse(active(hosts[3]))
        self.assert_one_growing_chain()
        self.assertFalse(active(hosts[3]))

    def test_an_override_holds_while_the_stop_fails_also_across_a_restart(self):
        hosts = self.lose_the_majority()
        survivor = hosts[3]
        survivor.ctl("override on --for 1h")
        self.bring_back_the_others()
        survivor.fail_stop(0)
        survivor.call("conductor_overrideLeader", True, 1)
        eventually(lambda: "override_stop_failed" in survivor.log())
        self.assert_no_second_sequencer(2)
        survivor.kill()
        survivor.start()
        self.assertRaisesRegex(RpcError, "until the node confirms", survivor.call, "conductor_overrideLeader", False)
        self.assertTrue(survivor.call("conductor_status")["overrideEnding"])
        self.assert_no_second_sequencer(2)
        survivor.sim("clearFaults")
        eventually(lambda: not overridden(survivor))
        self.assert_one_growing_chain()

        self.assert_prints(survivor.ctl("undrain", 1), "the node still has its override")
        survivor.restart_node()
        survivor.ctl("undrain")

    def test_neither_the_call_back_of_kona_node_nor_a_repeat_lifts_the_expiry(self):
        # The survivor believes in such a node's dead leader for at least this timeout, and the command must wait.
        survivor = self.lose_the_majority(node="kona", RAFT_HEARTBEAT_TIMEOUT="5s")[3]
        survivor.ctl("override on --for 1h")
        until = survivor.call("conductor_status").get("overrideUntilMs")
        self.assertIn(f"until_unix_ms {until}\n", (survivor.data / "override").read_text())
        self.assert_prints(survivor.ctl("override on"), "on its own until")
        self.assertEqual(survivor.call("conductor_status")["overrideUntilMs"], until)
        survivor.ctl("override on --for 2s")
        eventually(lambda: not overridden(survivor))
        self.assertFalse(active(survivor))

    def test_a_leader_stops_a_node_that_publishes_without_commits(self):
        hosts = self.make_hosts().bootstrap()
        rpc(hosts[1].node_url, "admin_overrideLeader")
        eventually(lambda: not active(hosts[1]))
        self.assert_one_growing_chain()
        hosts[1].kill()
        self.assert_no_second_sequencer(2)
        self.assert_one_growing_chain()


class Holds(OrdersTest):
    def test_an_overridden_leader_is_told_to_end_the_override_before_its_node_is_restarted(self):
        hosts = self.lose_the_majority()
        hosts[3].ctl("override on")
        self.bring_back_the_others()

        def advice():
            self.transfer_to(hosts[3])
            problems = json.loads(hosts[3].ctl("status -o json", None).stdout)["problems"]
            return next((problem["fix"] for problem in problems if problem["code"] == "unstored_blocks"), None)
        self.assertIn("conductorctl override off seq-3", eventually(advice))
        self.assert_one_growing_chain()

    def test_a_silent_override_holds_across_restarts_until_one_waiver(self):
        hosts = self.lose_the_majority()
        hosts[3].ctl("override on")
        self.bring_back_the_others()
        hosts[3].kill()
        self.assert_no_second_sequencer(4)
        for host in hosts.all[:2]:
            host.stop()
        for host in hosts.all[:2]:
            host.start()
        hosts.leader()
        self.assert_no_second_sequencer(2)
        self.assert_prints(hosts[1].ctl("waive-peer-check", 1), "gets new blocks")
        self.assert_prints(hosts[1].ctl("override off", 1), "seq-3 was overridden and does not respond")

        hosts[3].restart_node()
        eventually(lambda: all(host.call("conductor_status")["head"]["hash"] == hosts.published()[-1]["hash"] for host in hosts.all[:2]))
        self.assert_prints(hosts[1].ctl("waive-peer-check"), "forks the chain if the node of seq-3")
        eventually(lambda: not any(host.call("conductor_status")["heldOverrides"] for host in hosts.all[:2]))
        hosts[1].ctl("transfer")
        self.assert_one_growing_chain()


class Pauses(OrdersTest):
    def test_the_founder_of_a_standby_cluster_stays_paused(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        for host in hosts.all:
            host.stop()
            host.start()
            self.assertTrue(host.call("conductor_paused"), host.id)
        self.assertEqual(hosts.published(), [])

    def test_a_drain_is_recorded_and_survives_a_plain_pause_and_a_restart(self):
        host = self.make_hosts(1, RAFT_BOOTSTRAP="true", PEERS_RPC="")[1]
        host.start()
        for bad, text in (({"drain": "yes"}, '"drain"'), ({"why": "x"}, '"why"'), ({"reason": "a\ndrained"}, "one line"),
                          ({"reason": "x" * 201}, "200 bytes"), (True, "too many arguments, want at most 0")):
            self.assertRaisesRegex(RpcError, text, host.call, "conductor_pause", bad)
        host.call("conductor_pause", {"reason": "new disk", "drain": True})
        record = host.call("conductor_status")["pause"]
        self.assertEqual((record["reason"], record["drained"]), ("new disk", True))
        self.assertRegex(record["by"], r"^127\.")
        self.assertAlmostEqual(record["sinceMs"] / 1000, time.time(), delta=600)
        host.call("conductor_pause")
        host.stop()
        host.start()
        self.assertEqual(host.call("conductor_status")["pause"], record)


class Commands(OrdersTest):
    def test_an_override_is_refused_beside_a_chain_that_may_be_alive(self):
        hosts = self.make_hosts(network=True).bootstrap()
        hosts.cut(hosts[3])
        eventually(lambda: not hosts[3].call("conductor_status")["leaderId"])
        self.assert_prints(hosts[3].ctl("override on --timeout 1s", 1), "gets new blocks")
        hosts.cut_gossip(hosts[3])
        for _ in range(2):  # the last block that was sent to seq-3 has arrived by then
            self.await_block_from(hosts[1], hosts[2])
        self.assert_prints(hosts[3].ctl("override on --timeout 1s", 1), "fork the chain", "--i-fenced-the-others")
        self.assert_one_growing_chain()

        self.assert_prints(hosts[3].ctl("override on --timeout 1s --i-fenced-the-others"), "can fork the chain")
        hosts.heal()
        eventually(lambda: hosts[3].call("conductor_status")["leaderId"])
        self.assert_prints(hosts[3].ctl("override off"), "abandoned branch")
        self.assertFalse(active(hosts[3]))

    def test_a_held_vote_is_no_reason_to_refuse_an_override(self):
        hosts = self.lose_the_majority()
        hosts[2].wipe()
        hosts[2].start()
        eventually(lambda: "vote is held" in hosts[2].call("conductor_status")["notReady"])
        self.assert_prints(hosts[3].ctl("override on"), "can fork the chain")
        self.assert_one_growing_chain()

    def test_a_recovered_survivor_keeps_the_blocks_that_replaced_an_unfinished_commit(self):
        hosts = self.make_hosts().bootstrap()
        survivor = hosts[3]
        hosts[1].sim("stall", True)
        eventually(lambda: not hosts[1].sim("status")["committing"])
        hosts[2].crash()
        survivor.freeze()
        hosts[1].sim("stall", False)
        eventually(lambda: hosts[1].sim("status")["commits_failed"] or not active(hosts[1]))
        hosts[1].crash()
        survivor.thaw()  # it stores the block that nobody has published
        survivor.ctl("override on")
        survivor.stop()
        survivor.ctl("recover --i-fenced-the-others")
        survivor.start()
        survivor.restart_node()
        survivor.ctl("override off")
        survivor.ctl("undrain --wait 10s")
        self.assert_one_growing_chain()

    def test_an_override_without_blocks_undoes_itself(self):
        hosts = self.lose_the_majority(recognised=False, node="base")  # a recognised one is refused in advance
        self.assertTrue(hosts[3].kill_after("override on", 2))
        self.assert_prints(hosts[3].ctl("override on --wait 3s", 1), "no new block", "were undone", "conductorctl recover")
        self.assertFalse(overridden(hosts[3]) or hosts[3].call("conductor_paused"))
        hosts[1].start()
        hosts[2].start()
        self.assert_one_growing_chain()

    def test_interrupted_overrides_are_finished_by_a_repeat(self):
        hosts = self.lose_the_majority()
        for _ in range(2):
            self.assertTrue(hosts[3].kill_after("override on", 2))
        self.assertTrue(hosts[3].kill_after("override on", 3))
        hosts[3].ctl("override on")
        self.bring_back_the_others()
        self.assertTrue(hosts[3].kill_after("override off", 1))
        self.assertTrue(hosts[3].kill_after("override off", 1))
        self.assert_prints(hosts[3].ctl("override off"), "conductorctl undrain seq-3")
        self.assert_one_growing_chain()

    def test_an_override_goes_on_while_its_blocks_reach_no_successor(self):
        hosts = self.lose_the_majority()
        hosts[3].ctl("override on")
        self.bring_back_the_others()
        hosts.cut_gossip(hosts[3])
        count = len(hosts.published())
        eventually(lambda: len(hosts.published()) > count)
        hosts[3].ctl("override off --wait 10s", 1)
        self.assertTrue(active(hosts[3]) and overridden(hosts[3]))
        hosts.heal()
        count = len(hosts.published())
        eventually(lambda: hosts[1].call("conductor_status")["head"]["hash"]
                   in [block["hash"] for block in hosts.published()[count:]])
        hosts[3].ctl("override off")
        self.assert_one_growing_chain()

    def test_an_interrupted_move_is_finished_by_a_repeat(self):
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("pause --all")
        for steps, target in ((2, hosts[2]), (3, hosts[3]), (4, hosts[1])):
            self.assertTrue(hosts[1].kill_after(f"sequencer move {target.id}", steps))
            hosts[1].ctl(f"sequencer move {target.id}")
            self.assertEqual(hosts.active(), [target])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
