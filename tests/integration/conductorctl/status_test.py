"""`status` and `log` in states that look well, and in incidents."""
# ctest: COST 100
import json
import signal
import time
import unittest

from rig.doubles import serve
from rig.harness import post, rpc
from rig.hosts import HostsTest, eventually


class Status(HostsTest):
    def ok(self, host):
        return eventually(lambda: (done := host.ctl("status", None)).returncode == 0 and done)

    def assert_table_fits(self, done):
        rows = [line for line in done.stdout.splitlines() if line.startswith(("ID ", "seq-"))]
        self.assertGreaterEqual(len(rows), 4)
        self.assertLessEqual(max(map(len, rows)), 80, done.stdout)

    def test_the_first_line_says_whether_blocks_come(self):
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="0", HEALTHCHECK_UNSAFE_INTERVAL="600").bootstrap()
        eventually(lambda: hosts[1].call("conductor_status")["blockTimeMs"])
        done = self.ok(hosts[2])
        self.assertRegex(done.stdout, r"\ABlocks are being produced\. The newest came [\d.]+ s ago\.\n")
        self.assertRegex(done.stdout, r"RAFT-LAG +CONTACT")
        self.assert_table_fits(done)
        follower = self.assert_shape("status", hosts[2].ctl("status --output json", None))["members"][1]
        self.assertNotIn(None, (follower["raftLag"], follower["lastContactMs"]))

        hosts[1].sim("stall", True)
        hosts[3].kill()
        self.problem(hosts[2], "chain_stalled")
        done = hosts[2].ctl("status", 3)
        self.assertTrue(done.stdout.startswith("No blocks are being produced. The newest came"), done.stdout)
        self.assert_table_fits(done)
        state = json.loads(hosts[2].ctl("status --output json", 3).stdout)
        self.assertEqual((state["severity"], state["chain"]), ("critical", "stopped"))

    def test_a_frozen_former_leader_is_no_second_sequencer(self):
        self.freeze_the_leaders_node()

    def test_a_frozen_former_leader_is_no_second_sequencer_with_compat_go(self):
        self.freeze_the_leaders_node(COMPAT="go")

    def freeze_the_leaders_node(self, **variables):
        hosts = self.make_hosts(block_ms=1000, **variables).bootstrap()
        eventually(lambda: hosts[1].call("conductor_status")["blockTimeMs"])
        hosts[1].node.send_signal(signal.SIGSTOP)
        eventually(lambda: any(host.sim("status")["sealed"] for host in hosts.all[1:]))
        until = time.monotonic() + 12  # the stop of that node times out meanwhile
        while time.monotonic() < until:
            problems = json.loads(hosts[2].ctl("status --output json", None).stdout)["problems"]
            self.assertNotIn("two_sequencers", [problem["code"] for problem in problems])
            time.sleep(0.3)
        self.assertIn("Restart op-node on seq-1", hosts[2].ctl("status", 3).stdout)

    def test_followers_that_cannot_reach_each_other_are_not_ok(self):
        hosts = self.make_hosts(network=True).bootstrap()
        hosts.cut(hosts[2], hosts[3], "rpc")  # the reports take the Raft port
        time.sleep(4)
        self.ok(hosts[1])
        hosts.heal()
        hosts.cut(hosts[2], hosts[3], "raft")
        self.assertIn(self.problem(hosts[1], "peer_unreachable")["member"], ("seq-2", "seq-3"))
        eventually(lambda: not hosts[2].call("conductor_status")["unknownPeers"])  # and now the RPC port

    def test_a_hang_a_firewall_and_a_stop_get_different_advice(self):
        hosts = self.make_hosts(network=True).bootstrap()
        def advises(action):
            eventually(lambda: self.problem(hosts.laptop, "unreachable")["advice"]["action"] == action)
        hosts[3].freeze()
        advises("restart_conductor")
        self.assertRegex(self.problem(hosts.laptop, "unreachable")["fix"], "^Restart the conductor of seq-3.*MTU")
        self.assert_prints(hosts.laptop.ctl(f"status --rpc {hosts[3].url}", 1), "MTU")
        hosts[3].kill()
        advises("start_conductor")
        hosts.cut(hosts.laptop, hosts[3])
        advises("check_host")

    def test_a_relay_without_a_builder_is_not_ok(self):
        hosts = self.make_hosts(WEBSOCKET_SERVER_PORT="0", WEBSOCKET_ADDR="127.0.0.1")
        hosts[1].set(ROLLUPBOOST_WS_URL=f"ws://{hosts.subnet}9:{hosts.rpc_port}")
        hosts.bootstrap()
        self.assertIn("rollupboost.ws-url", self.problem(hosts[2], "relay_without_builder")["fix"])

    def test_the_log_survives_restarts_and_names_the_callers(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.ctl("drain --reason kernel")
            host.stop()
            host.start()
            host.ctl("undrain")
        hosts[3].call("conductor_pause")
        hosts[3].call("conductor_overrideLeader", True)
        events = self.assert_shape("log", hosts[1].ctl("log --last 200 --output json"))["events"]
        called = {(event["kind"], event["member"]) for event in events if event["by"]}
        self.assertLessEqual({("founded", "seq-1"), ("voter_added", "seq-2"), ("transfer", "seq-1"), ("drained", "seq-1"),
                              ("resumed", "seq-1"), ("paused", "seq-3"), ("override_on", "seq-3")}, called)
        first_transfer = next(event for event in events if event["kind"] == "transfer")
        self.assertNotIn(("leader_lost", "seq-1"), [(event["kind"], event["member"]) for event in events
                                                    if event["term"] <= first_transfer["term"] + 1])

    def test_habits_of_op_conductor_ops_get_their_replacement(self):
        hosts = self.make_hosts().bootstrap()
        file = hosts.cluster_file()
        tool = hosts.laptop
        tool.tool_variables = {"CONDUCTOR_CONFIG": str(file)}
        self.assert_prints(tool.ctl("bootstrap-cluster test", 2), "conductorctl bootstrap FILE", "--network")
        self.assert_prints(tool.ctl("status test", 2), "--network NAME")
        self.assert_prints(tool.ctl("pause test", 2), "is a network", "--all")
        self.assert_prints(tool.ctl("member list", 2), "conductorctl members")

        text = file.read_text()
        file.write_text(text.replace(hosts[3].raft, hosts[3].raft.replace(":", ".")))
        self.assert_prints(self.ok(tool), "warning", "raft_addr")
        self.assert_prints(tool.ctl("member sync", 2), "raft_addr")
        file.write_text(text.replace("seq-", "sequencer-"))
        self.assert_prints(tool.ctl("status", 4), "sequencer-1 has the id seq-1", "raft.server.id")

    def test_a_cluster_file_that_lacks_a_member_is_a_problem(self):
        hosts = self.make_hosts().bootstrap()
        shown = json.loads(hosts[1].ctl(f"status -o json --cluster {hosts.cluster_file((1, 2))}", None).stdout)
        self.assertIn(("cluster_file_outdated", "seq-3", "warning"), [(one["code"], one["member"], one["severity"]) for one in shown["problems"]])

    def test_a_node_on_another_chain_than_the_profile_is_a_problem(self):
        hosts = self.make_hosts(NETWORK="op-sepolia").bootstrap(borrowed_name=True)
        self.assertIn("op-sepolia has the chain_id 11155420, and the node 901", self.problem(hosts[1], "wrong_chain")["text"])
        self.assertNotEqual(hosts[1].ctl("status", None).returncode, 0)
        self.assert_one_growing_chain()

    def test_a_node_that_moves_to_another_chain_is_a_problem_until_it_returns(self):
        hosts, changed = self.make_hosts(), {}
        host, rollup = hosts[3], self.work / "rollup.json"

        def node(request):
            response = post(host.node_url, request)
            if request["method"] == "optimism_rollupConfig":
                response["result"] |= changed
            return response
        rollup.write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        host.set(NODE_RPC=serve(self, node), ROLLUP_CONFIG=str(rollup))
        hosts.bootstrap()
        host.await_log("node matches the configured network")
        changed["l1_chain_id"] = 5
        found = self.problem(hosts[1], "wrong_chain")
        self.assertEqual(found["member"], host.id)
        self.assertIn("has the l1_chain_id 1337, and the node 5", found["text"])
        changed.update(l1_chain_id=1337, jovian_time=2**32)  # an upgrade may move a fork
        self.ok(hosts[1])

    def test_the_log_names_the_target_of_a_handover_and_why_it_was_chosen(self):
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        leader, paused, fit = hosts.roles()
        self.expect_steady(elections=2)
        paused.call("conductor_pause")
        eventually(lambda: all(any(peer["paused"] for peer in host.call("conductor_peers")) for host in (leader, fit)))
        leader.call("conductor_transferLeader")
        self.await_block_from(fit)
        fit.sim("peerCount", 0)
        self.await_block_from(leader)
        transfers = [event for event in self.assert_shape("log", leader.ctl("log -o json"))["events"] if event["kind"] == "transfer"]
        self.assertEqual([(event["target"], event["choice"]) for event in transfers[-2:]],
                         [(host.id, f"{paused.id} is paused") for host in (fit, leader)])
        self.assert_prints(leader.ctl("log"), f"; it chose {leader.id}, because {paused.id} is paused", f"); it chose {fit.id}, because")


if __name__ == "__main__":
    unittest.main()
