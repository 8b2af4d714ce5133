"""Two chains share their hosts, and a URL of one leads to the other (docs/design/control-loop.md#node-of-another-chain)."""
# ctest: COST 150
import contextlib
import json
import re
import time
import unittest

from rig.harness import RpcError, fetch, rpc
from rig.hosts import HostsTest, eventually

COMMANDS = ("admin_startSequencer", "admin_stopSequencer", "admin_postUnsafePayload", "admin_overrideLeader")


def commands(host):
    """How often the node of this host has been started, stopped or given a block."""
    calls = host.sim("status")["cl_calls"]
    return sum(calls.get(method, 0) for method in COMMANDS)


def start_by_hand(host):
    rpc(host.node_url, "admin_startSequencer", rpc(host.node_url, "optimism_syncStatus")["unsafe_l2"]["hash"])


def stored(host):
    return (host.call("conductor_status")["storedHead"] or {"number": None})["number"]


class Neighbours(HostsTest):
    def neighbour(self):
        """The sequencer of another chain, with a cluster of its own."""
        other = self.make_hosts(1, genesis_seed=8, PEERS_RPC="")[1]
        other.sim("peerCount", 2)
        other.start()
        other.ctl("bootstrap --force")
        return other

    def standby(self, blocks=0):
        """A stopped node of another chain."""
        other = self.make_hosts(1, genesis_seed=8)[1]
        for done in range(0, blocks, 250):
            other.sim("fork", 0, min(250, blocks - done))
        return other

    def point(self, host, at):
        host.set(NODE_RPC=at.node_url, EXECUTION_RPC=at.engine_url)

    def profile_of(self, host):
        path = self.work / f"{host.ip}.json"
        path.write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        return str(path)

    def await_foreign(self, host, foreign=True):
        eventually(lambda: host.call("conductor_status").get("foreignNode") is foreign)

    def offer_block(self, other, host):
        payload = other.sim("payload", rpc(other.node_url, "optimism_syncStatus")["unsafe_l2"]["number"])
        with self.assertRaisesRegex(RpcError, "lacks the parent"):
            host.call("conductor_commitUnsafePayload", payload)

    # ---- commits

    def test_a_node_with_the_url_of_another_chains_leader_stores_no_block_there(self):
        other = self.standby(blocks=250)
        hosts = self.make_hosts().bootstrap()
        leader = hosts.leader()
        before = commands(leader)
        other.sim("conductor", leader.url)
        start_by_hand(other)
        self.assert_stays(lambda: stored(leader) < 250, 4)
        self.offer_block(other, leader)
        self.assert_one_growing_chain()
        self.assertEqual(commands(leader), before)

    def test_an_empty_log_does_not_begin_with_the_block_of_another_chain(self):
        other = self.standby(blocks=3)
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        leader = hosts.leader()
        self.offer_block(other, leader)
        leader.sim("fork", 0, 50)  # now its node has another block of that number
        self.offer_block(other, leader)
        self.assertIsNone(stored(leader))

    def test_a_slow_node_stores_its_first_block(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        leader = hosts.leader()
        leader.sim("latency", "el", 1200)  # longer than the node waits for a commit
        start_by_hand(leader)
        self.assert_one_growing_chain()

    def test_the_first_block_waits_until_the_engine_answers(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        leader = hosts.leader()
        leader.sim("listener", "el", False)
        start_by_hand(leader)
        eventually(lambda: leader.sim("status")["commits_failed"] > 0)
        self.assertIsNone(stored(leader))
        leader.sim("listener", "el", True)
        self.assert_one_growing_chain()

    def stray(self, blocks, host):
        """An active sequencer of another chain, which has the URL of that host's conductor."""
        ours = self.hosts
        other = self.standby(blocks)
        self.hosts = ours
        other.sim("conductor", host.url)
        other.restart_node(active=True)
        eventually(lambda: other.sim("status")["commits_failed"] > 0)
        return other

    def test_a_younger_chain_does_not_stop_the_leaders_sequencer_and_status_names_it(self):
        hosts = self.make_hosts().bootstrap()
        leader = hosts.leader()
        eventually(lambda: stored(leader) > 5)
        before = commands(leader)
        self.stray(2, leader)
        self.assertRegex(self.problem(leader, "stray_caller")["text"], r"A caller at 127\.[\d.]+:\d+ ")
        self.assertEqual(commands(leader), before)
        self.assertIsNone(leader.call("conductor_status").get("refusedCommit"))  # status would blame a later halt on it
        self.assert_one_growing_chain(hosts)

    def test_a_younger_chain_does_not_bar_the_only_ready_standby(self):
        hosts = self.make_hosts().bootstrap()
        leader, ready, drained = hosts.roles()
        leader.ctl(f"drain {drained.id}")
        eventually(lambda: stored(ready) > 5)
        other = self.stray(2, ready)
        eventually(lambda: other.sim("status")["commits_failed"] > 4)
        self.assertFalse(ready.call("conductor_status")["offersRival"])
        leader.node.kill()
        self.await_block_from(ready)

    def test_an_older_chain_stores_no_block_while_the_leaders_engine_is_away(self):
        hosts = self.make_hosts().bootstrap()
        leader, *standbys = hosts.roles()
        for host in standbys:
            host.call("conductor_pause")
        other = self.stray(2500, leader)
        leader.sim("program", "el", "dead")
        refusals = other.sim("status")["commits_failed"]
        eventually(lambda: other.sim("status")["commits_failed"] > refusals + 4 or stored(leader) > 2500)
        leader.sim("program", "el", "running")
        self.assertLess(stored(leader), 2500)
        self.await_block_from(leader)

    def test_a_block_on_top_of_derived_blocks_is_stored(self):
        hosts = self.make_hosts().bootstrap()
        leader = hosts.leader()
        leader.sim("stall", True)
        eventually(lambda: all(host.call("conductor_status")["head"]["number"] == stored(leader) for host in hosts.all)
                   and not leader.sim("status")["committing"])
        last = stored(leader)
        for host in hosts.all:
            host.sim("derive", last, 5)
        leader.sim("stall", False)
        eventually(lambda: stored(leader) > last + 6)

    def test_a_block_on_top_of_the_blocks_of_an_override_is_stored(self):
        hosts = self.make_hosts().bootstrap()
        leader = hosts.leader()
        leader.ctl("pause --all")
        rpc(leader.node_url, "admin_overrideLeader")
        eventually(lambda: leader.call("conductor_status")["head"]["number"] > stored(leader) + 3)
        last = stored(leader)
        leader.restart_node(active=True)
        eventually(lambda: stored(leader) > last + 3)
        self.assert_one_growing_chain()

    def test_old_volumes_serve_a_chain_with_a_new_genesis(self):
        new = self.make_hosts(genesis_seed=9)
        hosts = self.make_hosts().bootstrap()
        eventually(lambda: stored(hosts[1]) > 5)
        for host in hosts.all:
            host.kill()
            host.node.kill()
        for host, fresh in zip(hosts.all, new.all, strict=True):
            self.point(host, fresh)
            fresh.sim("conductor", host.url)
            fresh.sim("derive", 0, 2)
            host.start()
        self.assert_one_growing_chain(new)  # the log follows the derived blocks
        self.assertFalse(any("event=foreign_node" in host.log() for host in hosts.all))

    # ---- nodes

    def test_a_follower_with_the_urls_of_another_chains_sequencer_leaves_it_alone(self):
        other = self.neighbour()
        hosts = self.make_hosts().bootstrap()
        leader, wrong, sound = hosts.roles()
        before = commands(other)
        wrong.stop()
        self.point(wrong, other)
        other.sim("latency", "el", 300)  # the leader's first message comes before the node has told its chain
        wrong.start()
        self.assert_stays(lambda: commands(other) == before, 4)
        other.sim("latency", "el", 0)
        self.assertIn("node.rpc", self.problem(leader, "wrong_chain")["fix"])
        for problem in json.loads(leader.ctl("status -o json", None).stdout)["problems"]:
            self.assertNotRegex(problem["fix"], "sequencer stop|Restart op-node|[Rr]esync|reset-head")
        for line in ("sequencer stop", "sequencer start --force", "sequencer move --force", "transfer --to"):
            done = leader.ctl(f"{line} {wrong.id}", None)
            self.assertNotEqual(done.returncode, 0)
            self.assert_prints(done, "another chain")
        for call in (["admin_stopSequencer"], ["admin_startSequencer", "0x" + "0" * 64], ["admin_overrideLeader"]):
            with self.assertRaisesRegex(RpcError, "another chain"):
                wrong.call("conductor_callNode", *call)

        # The verdict outlasts the silence of a member, and the chain fails over without that node.
        leader.kill()
        self.await_block_from(sound)
        self.assertEqual(commands(other), before)
        leader.start()
        wrong.stop()
        self.point(wrong, wrong)
        wrong.start()
        hosts.await_readiness()
        self.assert_one_growing_chain()

    def test_a_standby_of_another_chain_gets_no_block_and_no_start(self):
        other = self.standby()
        hosts = self.make_hosts().bootstrap()
        leader, wrong, _ = hosts.roles()
        wrong.stop()
        self.point(wrong, other)
        metrics_port = self.port()
        wrong.set(METRICS_ENABLED="true", METRICS_ADDR="127.0.0.1", METRICS_PORT=str(metrics_port))
        wrong.start()
        self.assert_stays(lambda: commands(other) == 0, 5)
        self.assertEqual(set(re.findall(r'unsafe_head_number{source="(\w+)"', fetch(metrics_port, "/metrics"))), {"fsm", "raft"})
        with contextlib.suppress(RpcError):  # leadership may be back before the response
            leader.call("conductor_transferLeaderToServer", wrong.id, wrong.raft)
        eventually(lambda: "event=leader_gained" in wrong.log() and hosts.leader() is not wrong)
        self.assertEqual(wrong.call("conductor_status")["waitsFor"], "other_chain")
        self.assertRegex(wrong.log(), "why=other_chain.*event=waits_for")
        self.assert_prints(leader.ctl("log"), f"{wrong.id} began to wait: its node is on another chain",
                           f"{wrong.id} began to transfer leadership: its node is on another chain")
        self.assert_one_growing_chain()
        self.assertEqual(commands(other), 0)

    def test_the_log_decides_between_two_nodes(self):
        other = self.neighbour()
        hosts = self.make_hosts()
        hosts[3].become_witness()
        hosts.bootstrap()
        leader = hosts.leader()
        wrong = next(host for host in hosts.with_nodes() if host is not leader)
        before = commands(other)
        wrong.stop()
        self.point(wrong, other)
        wrong.start()
        self.assert_stays(lambda: commands(other) == before, 4)
        self.await_foreign(wrong)
        self.await_foreign(leader, False)
        self.assert_one_growing_chain()

    def test_two_standbys_with_wrong_ports_do_not_outvote_the_leader(self):
        other = self.make_hosts(2, genesis_seed=8)
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        hosts.leader().ctl("transfer")  # the control loop starts the next sequencer
        leader, *followers = hosts.roles()
        self.await_block_from(leader)
        for host, node in zip(followers, other.all, strict=True):
            host.stop()
            self.point(host, node)
            host.start()
        self.assert_stays(lambda: leader.sim("status")["active"], 4)
        for host in followers:
            self.await_foreign(host)
        problems = json.loads(leader.ctl("status -o json", None).stdout)["problems"]
        self.assertEqual({problem["member"] for problem in problems if problem["code"] == "wrong_chain"}, {host.id for host in followers})

        # The proof outlasts a restart of all conductors, beside a node that has lost the head.
        for host in hosts.all:
            host.kill()
        leader.restart_node(lost=2)
        for host in (leader, *followers):
            host.start()
        self.await_block_from(leader)
        self.assertEqual([commands(node) for node in other.all], [0, 0])
        self.assert_one_growing_chain()

    def test_a_standby_with_only_the_node_url_of_another_chains_sequencer_leaves_it_alone(self):
        other = self.neighbour()
        hosts = self.make_hosts().bootstrap()
        _, wrong, _ = hosts.roles()
        before = commands(other)
        wrong.set(NODE_RPC=other.node_url)
        for _ in range(3):
            wrong.stop()
            wrong.start()
            self.await_foreign(wrong)
            self.assert_stays(lambda: commands(other) == before, 2)
        self.assert_one_growing_chain()

    def test_a_member_that_restarts_alone_leaves_the_neighbours_sequencer_alone(self):
        other = self.neighbour()
        hosts = self.make_hosts().bootstrap()
        _, wrong, _ = hosts.roles()
        eventually(lambda: wrong.call("conductor_status")["chainProven"])
        for host in hosts.all:
            host.stop()
        before = commands(other)
        self.point(wrong, other)
        wrong.start()
        eventually(lambda: wrong.call("conductor_status")["waitsFor"] == "chain_undecided")
        self.assertEqual(commands(other), before)

    def test_a_standby_with_a_neighbours_engine_tells_no_blocks(self):
        other = self.neighbour()
        other.sim("fork", 0, 250)
        hosts = self.make_hosts().bootstrap()
        leader, wrong, sound = hosts.roles()
        wrong.stop()
        wrong.set(EXECUTION_RPC=other.engine_url)
        wrong.start()
        self.await_foreign(wrong)
        self.assertIsNone(wrong.call("conductor_peerStatus")["head"])
        leader.node.kill()
        self.await_block_from(sound)

    def test_an_engine_that_once_had_another_genesis_block_may_later_fork(self):
        def claim(number):
            standby.sim("claimBlock", number, {"number": number, "hash": "0x" + "ab" * 32, "parentHash": "0x" + "00" * 32, "timestamp": "0x1"})

        _, standby, _ = self.make_hosts().bootstrap().roles()
        standby.stop()
        claim("0x0")
        standby.start()
        eventually(lambda: "abab" in json.dumps(standby.call("conductor_peerStatus").get("genesis")))
        claim("0xffffff")  # this ends the claim for block 0
        standby.sim("fork", 2, 3)
        self.problem(standby, "forked")
        eventually(lambda: "abab" not in json.dumps(standby.call("conductor_peerStatus").get("genesis")))
        self.await_foreign(standby, False)

    def assert_first_block_is_refused(self, *urls):
        other = self.standby(50)
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        leader, wrong, _ = hosts.roles()
        wrong.stop()
        wrong.set(**{name: {"NODE_RPC": other.node_url, "EXECUTION_RPC": other.engine_url}[name] for name in urls})
        wrong.start()
        self.problem(wrong, "wrong_chain")
        leader.call("conductor_transferLeaderToServer", wrong.id, wrong.raft)
        other.sim("conductor", wrong.url)
        other.restart_node(active=True)
        eventually(lambda: other.sim("status")["commits_failed"] > 1 or stored(leader))
        self.assertIsNone(stored(leader))

    def test_a_neighbours_node_does_not_vouch_for_the_first_block(self):
        self.assert_first_block_is_refused("NODE_RPC", "EXECUTION_RPC")

    def test_a_neighbours_engine_does_not_vouch_for_the_first_block(self):
        self.assert_first_block_is_refused("EXECUTION_RPC")

    def test_a_node_with_other_fork_times_is_still_stopped_and_started(self):
        hosts = self.make_hosts().bootstrap()
        leader, odd, _ = hosts.roles()
        odd.sim("forkTime", "karst", 2**32)
        odd.kill()
        odd.restart_node(active=True)
        odd.start()
        eventually(lambda: not odd.sim("status")["active"])
        hosts.await_readiness()
        leader.ctl(f"transfer --to {odd.id}")
        self.await_block_from(odd)

    def test_a_cluster_that_has_borrowed_a_name_runs_and_fails_over(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.stop()
            host.set(NETWORK="op-sepolia")
            host.start()
            hosts.await_readiness()
        leader, *others = hosts.roles()
        self.problem(leader, "wrong_chain")
        for host in others:
            host.sim("forkTime", "karst", int(time.time()) + 1800)
        self.assertIn("karst", self.problem(leader, "forks_differ")["text"])
        leader.ctl("bootstrap")
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    # ---- bootstrap

    def assert_no_bootstrap(self, hosts, *parts):
        for host in hosts.all:
            host.start()
        for line in ("bootstrap", "bootstrap --standby"):
            done = hosts[1].ctl(line, None)
            self.assertNotEqual(done.returncode, 0, done.text)
            self.assert_prints(done, "refused", "node.rpc", *parts)
            self.assertNotIn("--force", done.text)
        self.assertFalse(any(host.call("conductor_status")["servers"] for host in hosts.all))

    def test_bootstrap_refuses_the_nodes_of_a_running_neighbour(self):
        other = self.make_hosts(genesis_seed=8).bootstrap()
        hosts = self.make_hosts()
        for host, node in zip(hosts.all, other.all, strict=True):
            host.set(ROLLUP_CONFIG=self.profile_of(host))
            self.point(host, node)
        self.assert_no_bootstrap(hosts, "network")
        self.assert_one_growing_chain(other)

    def test_bootstrap_refuses_one_node_of_another_chain_without_a_profile(self):
        other = self.neighbour()
        hosts = self.make_hosts()
        self.point(hosts[2], other)
        self.assert_no_bootstrap(hosts, "the node of seq-2 is on another chain")
        self.assertNotIn("sequencer stop", hosts[1].ctl("status", None).text)


if __name__ == "__main__":
    unittest.main()
