"""Changes that are refused, interrupted or made by two operators, and clusters with op-conductor."""
# ctest: COST 100
import json
import re
import unittest

from rig.doubles import Terminal, as_op_conductor, serve
from rig.harness import RpcError, post, reserve_port
from rig.hosts import HostsTest, eventually, run_tool


class Changes(HostsTest):
    def test_a_step_that_would_stop_the_chain_is_refused_with_the_right_one(self):
        hosts = self.make_hosts(4).bootstrap()
        ctl = hosts[1].ctl
        ctl("drain seq-2")
        self.assert_prints(ctl("transfer --to seq-2", 1), "seq-2 is paused", "conductorctl undrain seq-2")
        self.assert_prints(ctl("transfer --to seq-2 --force --dry-run"), "Forced, although seq-2 is paused")
        self.assert_prints(ctl("drain seq-3", 1), "no quorum", "conductorctl undrain seq-2")
        ctl("member demote seq-2")
        self.assert_prints(ctl("transfer --to seq-2 --force", 1), "not a voter", "conductorctl member promote seq-2")
        ctl("member promote seq-2")
        ctl("pause seq-1")
        self.assert_prints(ctl("transfer", 1), "the leader seq-1 is paused")
        ctl("resume --all")

        hosts[2].sim("peerCount", 0)
        hosts[3].sim("insertDelay", 600_000)
        hosts[3].sim("lag", True)
        eventually(lambda: all(word in ctl("status", None).text for word in ("unhealthy", "behind")))
        self.assert_prints(ctl("transfer --to seq-2", 1), "seq-2 is unhealthy", "conductorctl health seq-2")
        self.assert_prints(ctl("health seq-2", 3), "unhealthy", "peers")
        self.assert_prints(ctl("transfer --to seq-3", 1), "blocks behind")
        self.assert_prints(ctl("drain", 1), "no voter can take over")
        self.assert_prints(ctl("undrain seq-2 --wait 200ms", 1), "gave up", "unhealthy")
        ctl("pause")
        hosts[1].sim("peerCount", 0)
        eventually(lambda: not hosts[1].call("conductor_sequencerHealthy"))
        eventually(lambda: hosts[3].call("conductor_status")["continues"] != "ready")
        ctl("resume")  # no better member is ready, so the leader goes on
        self.await_block_from(hosts[1])
        hosts[3].sim("clearFaults")
        hosts[1].sim("clearFaults")
        hosts[2].sim("clearFaults")
        ctl("undrain")

        hosts[3].crash()
        for verb in ("remove", "demote"):
            self.assert_prints(ctl(f"member {verb} seq-2", 1), "quorum would be lost", "member remove seq-3")
        self.assert_prints(ctl("pause --all", 1), "no response from seq-3")
        self.assertTrue(hosts[2].call("conductor_paused"))
        ctl("resume seq-1 seq-2")

        replace = f"member replace seq-3 seq-4 {hosts[4].raft}"
        self.assert_prints(ctl(replace, 1), "does not accept connections")
        hosts[4].start()
        self.assert_prints(ctl(f"member add seq-9 {hosts[4].raft}", 1), "has the id seq-4")
        hosts[4].sim("peerCount", 0)
        failed = json.loads(ctl(f"{replace} --wait 1s -o json", 1).stdout)
        self.assertEqual((failed["result"], failed["steps"][0]["done"], failed["steps"][-1]["done"]), ("failed", True, False))
        hosts[4].sim("clearFaults")
        self.assertEqual(self.assert_shape("change", ctl(f"{replace} -o json"))["after"]["state"], "ok")
        self.assert_one_growing_chain()

    def test_the_second_of_two_operators_is_refused(self):
        hosts = self.make_hosts().bootstrap()
        waiting = Terminal(self, f"conductorctl --rpc {hosts[1].url} member remove seq-3").expect("Proceed?")
        hosts[2].ctl("member demote seq-2")
        waiting.type("y\n").expect("another operator has changed the configuration")
        self.assertEqual(waiting.process.wait(30), 1)

        def interfere(request):
            if request["method"] == "conductor_removeServer":
                hosts[1].call("conductor_addServerAsVoter", "seq-2", hosts[2].raft, 0)
            return post(hosts[1].url, request)
        self.assert_prints(run_tool(f"-c {hosts.cluster_file(urls={1: serve(self, interfere)})} member remove seq-3", 1), "another operator")
        self.assert_prints(hosts[1].ctl("member remove seq-3 --if-version 1", 1), "another operator")
        self.assertIn("seq-3", hosts[1].ctl("members --ids").stdout)

    def test_a_member_moves_to_a_new_address_and_is_replaced_under_its_own_id(self):
        hosts = self.make_hosts().bootstrap()
        moved, port = hosts[3], reserve_port(hosts.resources.enter_context)
        moved.stop()
        moved.raft = f"{moved.ip}:{port}"
        moved.set(CONSENSUS_ADVERTISED=moved.raft, CONSENSUS_PORT=str(port))
        moved.start()
        hosts[1].ctl(f"member add seq-3 {moved.raft}")
        hosts[1].ctl(f"member replace seq-2 seq-2 {hosts[2].raft}")
        hosts[1].ctl("transfer --to seq-3")

    def test_all_members_return_under_new_addresses(self):
        hosts = self.make_hosts().bootstrap()
        port = reserve_port(hosts.resources.enter_context)
        for host in reversed(hosts.all):  # the leader stops last, so it has the newest log
            host.stop()
            host.raft = f"{host.ip}:{port}"
            host.set(CONSENSUS_PORT=str(port), CONSENSUS_ADVERTISED=host.raft)
        for host in hosts.all:
            host.start()
        eventually(lambda: "conductorctl recover --address" in hosts[1].ctl("status", 4).text)
        for host in hosts.all:
            host.stop()
        for host in hosts.all[1:]:
            (host.folder / "data").rename(host.folder / "old")
        hosts[1].ctl(f"recover --address {hosts[1].raft} --i-fenced-the-others")
        for host in hosts.all:
            host.start()
        self.assert_one_growing_chain()
        for host in hosts.all[1:]:
            hosts[1].ctl(f"member add {host.id} {host.raft}")
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)

    def test_two_clusters_are_not_mixed(self):
        hosts = self.make_hosts(2, RAFT_BOOTSTRAP="true", PEERS_RPC="")
        for host in hosts.all:
            host.start()
            eventually(lambda: host.call("conductor_leader"))
        self.assert_prints(run_tool(f"bootstrap {hosts.cluster_file((1, 2))}", 1), "each lead a cluster of their own")
        self.assert_prints(hosts[1].ctl(f"member add seq-2 {hosts[2].raft} --force", 1), "belongs to another cluster")
        self.assert_prints(hosts[1].ctl("member remove seq-1 --force", 1), "only voter")

    def test_an_override_needs_a_lost_majority_and_stops_the_sequencer_when_it_expires(self):
        hosts = self.make_hosts().bootstrap()
        survivor = hosts[3]
        for method, reason in (("admin_postUnsafePayload", "does not pass"), ("admin_startSequencer", "paused")):
            self.assertRaisesRegex(RpcError, reason, survivor.call, "conductor_callNode", method)
        remote = f"--rpc {survivor.url}"
        self.assert_prints(run_tool(f"{remote} override on", 1), "has the leader seq-1", "transfer --to seq-3")
        self.assert_prints(run_tool(f"{remote} override on --force", 1), "needs rpc.enable-admin", "undone")
        self.assertFalse(survivor.call("conductor_leaderOverridden") or survivor.sim("status")["overridden"])
        hosts[2].crash()
        hosts[1].crash()
        run_tool(f"{remote} override on --for 1h")
        self.assert_prints(run_tool(f"{remote} override off", 1), "the majority is still missing")
        run_tool(f"{remote} override on --for 2s")
        eventually(lambda: not survivor.call("conductor_leaderOverridden"))
        self.assertFalse(survivor.sim("status")["active"])

        # The others never return: the blocks of the override survive a recovery.
        survivor.ctl("override on")
        survivor.stop()
        self.assert_prints(survivor.ctl("recover --i-fenced-the-others"), "restart the node", "override off")
        survivor.start()
        survivor.sim("restart", 100)
        survivor.ctl("override off")
        survivor.ctl("undrain")
        self.assert_one_growing_chain()

    def test_op_conductor_alone_and_in_a_mixed_cluster(self):
        hosts = self.make_hosts(PAUSED="true")
        hosts[1].set(RAFT_BOOTSTRAP="true")
        for host in hosts.all:
            host.start()
        urls = {n: serve(self, as_op_conductor(hosts[n])) for n in (1, 2, 3)}
        file = hosts.cluster_file(urls=urls)
        for line in ("bootstrap", "undrain seq-2", "undrain seq-3", "status", "transfer --to seq-2"):
            run_tool(f"-c {file} {line}")
        self.assert_prints(run_tool(f"-c {file} health"), "op-conductor does not report single checks")
        self.assert_prints(run_tool(f"-c {file} log"), "No events from seq-1, seq-2, seq-3")
        self.assert_prints(run_tool(f"-c {file} reload seq-1", 1), "this is op-conductor")
        self.assert_prints(run_tool(f"-c {file} override on seq-1 --for 1h", 1), "cannot expire")

        run_tool(f"-c {file} override on seq-2 --force")
        # The standby with the higher head is chosen, and a block can arrive between their answers.
        [chosen] = re.findall(r"\. start the sequencer of seq-([13])", run_tool(f"-c {file} override off").text)
        self.assertEqual(hosts.active(), [hosts[int(chosen)]])
        hosts[2].sim("restart", 0)
        run_tool(f"-c {file} undrain seq-2")
        run_tool(f"-c {file} transfer --to seq-2")

        hosts.cluster_file(urls={2: urls[2]}, nonvoters=(3,))
        self.assert_prints(run_tool(f"-c {file} status", 3), "seq-3 is a voter, but a nonvoter in", "member sync")
        for line in ("member sync", "pause --all", "sequencer move seq-1", "resume --all"):
            run_tool(f"-c {file} {line}")
        problems = json.loads(run_tool(f"-c {file} status --output json", 3).stdout)["problems"]
        self.assertEqual([problem["code"] for problem in problems], ["no_reserve"])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
