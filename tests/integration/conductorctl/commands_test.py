"""The advice of `status` is followed, and commands are killed, run at once and sent through a load balancer."""
# ctest: COST 150
import json
import shlex
import subprocess
import unittest
import urllib.error
import urllib.request

from rig.doubles import serve
from rig.harness import RpcError, post, rpc
from rig.hosts import HostsTest, eventually, run_tool


def status(host):
    return json.loads(host.ctl("status -o json", None).stdout)


def first_problem(host, code):
    """Waits until the first problem has this code."""
    return eventually(lambda: next((p for p in status(host)["problems"][:1] if p["code"] == code), None))


class Advice(HostsTest):
    def follow(self, host, code):
        advice = first_problem(host, code)["advice"]
        self.assertEqual(advice["action"], "run")
        host.ctl(shlex.join(advice["command"]))

    def test_a_member_that_is_cut_off_is_not_told_to_override(self):
        hosts = self.make_hosts(network=True).bootstrap()
        hosts.cut(hosts[3])
        problem = first_problem(hosts[3], "no_quorum")
        self.assertIn("may still be producing", problem["text"])
        self.assertIn("would fork", problem["text"])
        self.assertNotIn("override on", problem["fix"])

    def test_a_paused_leader_without_a_node_is_left(self):
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("pause --all")
        hosts[1].node.kill()
        eventually(lambda: status(hosts[2])["members"][0]["sequencing"] is None)
        hosts[2].ctl("resume --all", 1)
        self.assertEqual([host.call("conductor_paused") for host in hosts.all], [True, False, False])
        self.follow(hosts[2], "leader_paused")
        count = len(hosts.published())
        eventually(lambda: len(hosts.published()) > count)
        self.assert_one_chain()

    def test_a_stopped_chain_is_critical_and_called_stopped(self):
        hosts = self.make_hosts(HEALTHCHECK_UNSAFE_INTERVAL="3").bootstrap()
        hosts[1].ctl("pause seq-1")
        hosts[1].sim("stall", True)
        self.assertIn("The chain has stopped", first_problem(hosts[2], "chain_stalled")["text"])
        stopped = status(hosts[2])
        self.assertEqual((stopped["chain"], stopped["critical"]), ("stopped", True))
        self.assertGreater(stopped["newestBlockAgeMs"], 1000)
        self.assertRegex(hosts[2].ctl("doctor", None).stdout, r"(?s)cluster +seq-1 +error.*The chain has stopped")
        self.follow(hosts[2], "chain_stalled")
        self.assert_one_growing_chain()

    def test_a_forked_node_is_named_and_gets_no_leadership(self):
        hosts = self.make_hosts().bootstrap()
        hosts[2].sim("lag", True)
        hosts[2].sim("sync", False)
        hosts[2].sim("fork", 1, 200)
        self.assertEqual(first_problem(hosts[1], "forked")["member"], "seq-2")
        self.assertNotIn("behind", hosts[1].ctl("status", 3).text)
        self.assert_prints(hosts[1].ctl("transfer --to seq-2", 1), "on another branch")
        self.assert_prints(hosts[1].ctl("transfer"), "seq-3 leads")
        self.assert_one_growing_chain()

    def test_a_held_vote_is_named_with_ways_out_that_work(self):
        hosts = self.make_hosts().bootstrap()
        hosts[3].kill()
        hosts[1].sim("stall", True)
        eventually(lambda: (row := status(hosts[2])["members"][1])["head"] == row["storedHead"])
        hosts[1].crash()
        hosts[3].wipe()
        hosts[3].start()
        fix = first_problem(hosts[2], "vote_held")["fix"]
        self.assertIn("start seq-3 once with OP_CONDUCTOR_RAFT_JOIN=new", fix)
        self.assertIn("override on seq-2", fix)
        hosts[2].ctl("override on seq-2")
        self.assert_one_growing_chain()

    def test_reset_head_goes_by_ancestry_and_works_with_the_packaged_settings(self):
        hosts = self.make_hosts().bootstrap()
        self.assertRaisesRegex(RpcError, "does not exist", hosts[1].call, "conductor_resetUnsafeHead", "0x" + "11" * 32)
        eventually(lambda: len(hosts.published()) > 3)
        hosts[1].ctl("pause --all")
        hosts[1].ctl("sequencer stop")
        for host in hosts.all:
            host.sim("sync", False)
        hosts[1].sim("fork", 3, 4)
        eventually(lambda: (row := status(hosts[1])["members"][0])["head"]["number"] > row["storedHead"]["number"])
        self.assert_prints(hosts[1].ctl("reset-head", 1), "would be discarded")
        leader = eventually(lambda: (row := status(hosts[1])["members"][0])["forked"] and row)
        hosts[1].sim("restart", 1500)  # as in the runbook, the command follows a restart of the node at once
        hosts[1].ctl(f"reset-head {leader['head']['hash']}")
        self.assertEqual(status(hosts[1])["members"][0]["storedHead"], leader["head"])

    def test_members_that_recover_has_left_behind_are_strangers_from_both_sides(self):
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("pause seq-1 seq-2")
        for host in hosts.all:
            host.crash()
        hosts[3].ctl("recover --i-fenced-the-others")
        for host in hosts.all:
            host.start()
        for host in (hosts[3], hosts[1]):
            advice = first_problem(host, "stranger")["advice"]
            self.assertEqual(advice["action"], "empty_member")
            self.assertIn(advice["members"], (["seq-1"], ["seq-2"]))


class Commands(HostsTest):
    def test_bootstrap_on_all_hosts_at_once_founds_one_cluster(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        for run in [host.spawn("bootstrap") for host in reversed(hosts.all)]:
            run.result(0)
        self.assertEqual([row["voter"] for row in status(hosts[3])["members"]], [True] * 3)
        self.assert_one_growing_chain()

    def test_bootstrap_is_refused_beside_a_sequencer_that_would_not_lead(self):
        hosts = self.make_hosts(PAUSED="true")
        for host in hosts.all:
            host.start()
        hosts[1].call("conductor_bootstrap")
        rpc(hosts[2].node_url, "admin_overrideLeader")
        rpc(hosts[2].node_url, "admin_startSequencer", hosts[2].sim("status")["head"]["hash"])
        eventually(lambda: hosts[1].call("conductor_leader") and hosts[2].call("conductor_status")["sequencing"])
        self.assert_prints(hosts[1].ctl("bootstrap", 1), "the sequencer of seq-2 is active, but seq-1 is to lead")

    def test_a_change_that_needs_the_leader_waits_for_an_election(self):
        hosts = self.make_hosts(network=True).bootstrap()
        for host in hosts.all:
            hosts.cut(host, ports="raft")
        first_problem(hosts[1], "no_leader")
        line = f"member sync {hosts.cluster_file()}"
        self.assert_prints(hosts[1].ctl(f"{line} --wait 1s", 4), "no leader")
        with hosts[1].launch_tool(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as tool:
            self.assertIn("Waiting for an election", str(tool.stdout.readline()))
            hosts.heal()
            text = tool.stdout.read()
        self.assertEqual(tool.returncode, 0, text)

    def test_bootstrap_that_is_killed_again_and_again_ends_with_three_voters(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        for host in hosts.all:
            self.assert_prints(host.ctl("bootstrap --dry-run --wait 10s", None), "create the cluster on seq-1")
        for steps in (1, 1, 1, 2, 1):  # up to "add seq-3 as nonvoter"
            self.assertTrue(hosts[1].kill_after("bootstrap", steps))
        self.assertEqual([row["role"] for row in status(hosts[1])["members"]], ["leader", "follower", "nonvoter"])
        hosts[1].ctl("bootstrap")
        self.assertEqual([row["voter"] for row in status(hosts[1])["members"]], [True] * 3)
        self.assert_one_growing_chain()

    def test_changes_of_members_that_were_killed_are_finished(self):
        hosts = self.make_hosts().bootstrap()
        line = f"member replace seq-3 seq-3 {hosts[3].raft}"
        for _ in ("remove", "add as nonvoter"):
            self.assertTrue(hosts[1].kill_after(line, 1))
        hosts[1].ctl(line)
        self.assertEqual([row["voter"] for row in status(hosts[1])["members"]], [True] * 3)
        hosts[1].ctl("member remove seq-3")
        self.assert_prints(hosts[1].ctl("member remove seq-3"), "Nothing to do")

        hosts[3].call("conductor_pause")
        line = f"member add seq-3 {hosts[3].raft} --nonvoter"
        self.assertTrue(hosts[1].kill_after(line, 1))
        hosts[1].ctl(line)
        self.assertFalse(hosts[3].call("conductor_paused"))

    def test_of_two_drains_at_once_only_one_succeeds(self):
        hosts = self.make_hosts().bootstrap()
        second = []

        def drain_another_first(request):
            if request["method"] == "conductor_pause" and not second:
                second.append(hosts[3].ctl("drain --reason 'new disk'"))
            return post(hosts[2].url, request)
        file = hosts.cluster_file(urls={2: serve(self, drain_another_first)})
        self.assert_prints(run_tool(f"-c {file} drain seq-2", 1), "do not stop seq-2")
        self.assert_prints(second[0], "can be stopped")
        self.assertFalse(hosts[2].call("conductor_paused"))
        self.assertRegex(hosts[1].ctl("status", 3).text, r"seq-3 was drained by \S+ at .* UTC \(new disk\).*\n.*undrain seq-3")
        self.assert_prints(hosts[1].ctl("member remove seq-2", 1), "quorum would be lost")
        self.assert_prints(hosts[1].ctl(f"drain --reason {'x' * 201}", 2), "--reason")

    def test_a_load_balancer_does_not_redirect_a_change(self):
        hosts = self.make_hosts().bootstrap()
        balancer = serve(self, lambda request: post(hosts.leader().url, request))
        run_tool(f"drain seq-1 --rpc {balancer}")
        self.assertEqual([host.call("conductor_paused") for host in hosts.all], [True, False, False])

        call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_pause"}).encode()
        request = urllib.request.Request(f"{hosts[2].url}/?conductor-id=seq-3", call, {"Content-Type": "application/json"})
        with self.assertRaisesRegex(urllib.error.HTTPError, "421"):
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30)
        self.assertFalse(hosts[2].call("conductor_paused"))


if __name__ == "__main__":
    unittest.main()
