"""Engines come back without their newest blocks, which only the log still has."""
# ctest: COST 130
import unittest

from rig.harness import until
from rig.hosts import HostsTest, eventually


def height(host):
    return host.sim("status")["head"]["number"]


def reth_claim(head, headers):
    """op-reth's result of eth_syncing, which it gives from each start until its first block, and during a sync."""
    stages = [{"name": "Finish", "block": hex(head)}, {"name": "Headers", "block": hex(headers)}]
    return {"currentBlock": hex(head), "highestBlock": hex(head), "stages": stages}


class ShortEngines(HostsTest):
    def setUp(self):
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="0s").bootstrap()
        eventually(lambda: min(map(height, hosts.all)) > 8)

    def on_all(self, *call):
        for host in self.hosts.all:
            host.sim(*call)

    def kill_engines(self, keeps_blocks=False):
        self.on_all("stall", True)
        eventually(lambda: not any(host.sim("status")["committing"] for host in self.hosts.all))
        self.on_all("restartEngine", 5, keeps_blocks)
        self.on_all("stall", False)

    def assert_stuck(self, cause, remedy):
        eventually(lambda: self.problem(self.hosts[1], "node_stuck")["text"].startswith("The chain has stopped."))
        done = self.hosts[1].ctl("status", None)
        words = " ".join(done.text.split())
        self.assertIn(cause, words)
        self.assertIn(remedy, words)
        self.assertNotIn("reset-head", words)

    def assert_told_to_wait(self, cause):
        def advice():
            words = " ".join(self.hosts[1].ctl("status", None).text.split())
            self.assertNotRegex(words, "debug_setHead|exportChain|op-geth")
            return cause in words and words
        words = until(advice)
        self.assertRegex(words, r"On seq-\d, wait until")
        self.assertNotIn("lost", words)
        for host in self.hosts.all:
            self.assertNotIn("debug_setHead", host.sim("status")["el_calls"])

    def test_all_engines_come_back_short(self):
        self.on_all("claimSync", reth_claim(1, 1))
        self.kill_engines()
        self.assert_one_growing_chain()
        self.assertRegex("".join(host.log() for host in self.hosts.all), r"(?s)event=node_reset\b.*event=node_reset_done")

    def test_they_are_repaired_although_op_node_answers_late(self):
        self.on_all("latency", "cl", 700)
        self.kill_engines()
        self.await_block_from(*self.hosts.all)
        self.assert_one_chain()

    def test_a_standby_without_peers_catches_up(self):
        standby = next(host for host in self.hosts.all if host is not self.hosts.leader())
        standby.sim("sync", False)
        before = height(standby)
        standby.sim("restartEngine", 5)
        eventually(lambda: height(standby) > before + 10)
        self.assert_one_growing_chain()

    def test_a_syncing_op_reth_is_left_alone(self):
        standby = next(host for host in self.hosts.all if host is not self.hosts.leader())
        standby.sim("claimSync", reth_claim(1, 1000))
        standby.sim("restartEngine", 5, True)
        self.assert_told_to_wait("is syncing")
        self.assertNotIn("admin_resetDerivationPipeline", standby.sim("status")["cl_calls"])

    def test_an_op_reth_that_downloads_headers_is_no_reserve_and_no_witness(self):
        leader, syncing, other = self.hosts.roles()
        syncing.sim("claimSync", reth_claim(0, 0))
        syncing.sim("unstarted", True)
        syncing.sim("restartEngine", height(syncing) - 1)
        self.assert_told_to_wait("is syncing")
        eventually(lambda: syncing.call("conductor_peerStatus")["continues"] == "cannot")
        other.kill()
        self.assert_stays(lambda: "blocks_unpublished" not in leader.ctl("status --output json", None).stdout, 18)
        self.assertNotIn("admin_resetDerivationPipeline", syncing.sim("status")["cl_calls"])

    def test_an_op_node_without_a_safe_head_is_not_chosen(self):
        leader, unstarted, other = self.hosts.roles()
        unstarted.sim("unstarted", True)
        eventually(lambda: unstarted.call("conductor_peerStatus")["continues"] == "behind")
        leader.sim("program", "cl", "dead")
        self.await_block_from(other)
        self.assertNotIn("admin_startSequencer", unstarted.sim("status")["cl_calls"])

    def test_standbys_without_a_safe_head_are_no_reserve(self):
        leader, *standbys = self.hosts.roles()
        for host in standbys:
            host.sim("unstarted", True)
        self.assertIn("has no safe head", self.problem(leader, "node_stuck")["text"])
        eventually(lambda: "has no safe head" in leader.ctl(f"transfer --to {standbys[1].id} --dry-run", None).stderr)
        self.assertEqual(standbys[0].call("conductor_peerStatus")["continues"], "behind")
        for host in standbys:
            host.sim("unstarted", False)
        eventually(lambda: leader.ctl("status", None).returncode == 0)

    def test_the_time_without_a_safe_head_counts_from_the_return_of_the_engine(self):
        _, standby, _ = self.hosts.roles()
        standby.sim("unstarted", True)
        eventually(lambda: standby.call("conductor_peerStatus")["continues"] == "behind")
        standby.sim("program", "el", "dead")
        self.assert_stays(lambda: not standby.call("conductor_status").get("nodeObstacle"), 11)
        standby.sim("program", "el", "running")
        self.assert_stays(lambda: "no safe head" not in (standby.call("conductor_status").get("nodeObstacle") or ""), 4)

    def test_an_idle_engine_of_another_kind_gets_no_remedy_of_op_geth(self):
        standby = next(host for host in self.hosts.all if host is not self.hosts.leader())
        standby.sim("fault", "el", {"method": "web3_clientVersion", "kind": "error", "code": -32601, "text": "Method not found"})
        standby.sim("restartEngine", 5, True)
        until(lambda: "admin_resetDerivationPipeline" in standby.sim("status")["cl_calls"])
        self.assertNotIn("debug_setHead", standby.sim("status")["el_calls"])

    def test_a_light_node_that_catches_up_is_not_to_be_restarted(self):
        standby = next(host for host in self.hosts.all if host is not self.hosts.leader())
        standby.kill()  # its conductor must not see the engine with these blocks
        standby.sim("light", True)
        standby.sim("safeAtHead", True)
        standby.sim("restartEngine", 5)
        standby.start()
        self.assert_told_to_wait("catches up in light mode")
        self.assertNotIn("event=node_reset_ignored", standby.log())

    def test_blocks_without_state_are_discarded_once_the_engine_allows_it(self):
        self.on_all("claimSync", {"currentBlock": "0x1", "highestBlock": "0x1000"})  # the target of a sync that has failed
        self.on_all("fault", "el", {"method": "debug_setHead", "kind": "error", "code": -32601, "text": "no such method"})
        self.kill_engines(keeps_blocks=True)
        self.assert_stuck("lost the state", "debug in --http.api")
        self.on_all("clearFaults")
        self.assert_one_growing_chain()

    def test_no_engine_discards_the_blocks_of_an_override(self):
        hosts = self.hosts
        survivor = hosts.leader()
        others = [host for host in hosts.all if host is not survivor]
        for host in others:
            host.kill()
        survivor.ctl("override on --i-fenced-the-others")
        first = height(survivor)
        eventually(lambda: min(map(height, hosts.all)) > first + 8)
        for host in others:
            host.start()
        eventually(lambda: survivor.ctl("override off", None).returncode == 0)
        self.await_block_from(*others)
        self.on_all("stall", True)
        eventually(lambda: len({height(host) for host in hosts.all}) == 1 and not any(host.sim("status")["committing"] for host in hosts.all))
        self.on_all("restartEngine", height(survivor) - first + 2, True)
        self.on_all("stall", False)
        self.assert_stuck("the log lacks some of them", "admin_exportChain")
        for host in hosts.all:
            self.assertNotIn("debug_setHead", host.sim("status")["el_calls"])

    def test_status_names_the_remedy_if_op_node_exits_on_blocks_without_state(self):
        self.on_all("listener", "cl", False)
        self.kill_engines(keeps_blocks=True)
        self.assert_stuck("makes op-node exit", "call debug_setHead")

    def test_status_names_the_remedy_in_light_mode(self):
        self.on_all("light", True)
        self.kill_engines()
        self.assert_stuck("light mode", "restart op-node")
        self.on_all("restart", 0)
        self.assert_one_growing_chain()

    def test_a_node_that_waits_for_its_first_block_gets_none_posted(self):
        def posts():
            return [host.sim("status")["cl_calls"].get("admin_postUnsafePayload") for host in self.hosts.all]
        self.on_all("headless", True)
        before = posts()
        self.on_all("restart", 0, False, 2)
        self.assert_stuck("--syncmode=execution-layer", "--syncmode=consensus-layer")
        self.assertEqual(posts(), before)
        self.on_all("headless", False)
        self.assert_one_growing_chain()


class BeyondTheLog(HostsTest):
    def test_status_advises_to_wait_for_a_syncing_op_geth(self):
        hosts = self.make_hosts(block_ms=100, RAFT_SNAPSHOT_INTERVAL="200ms", RAFT_SNAPSHOT_THRESHOLD="1", RAFT_TRAILING_LOGS="1").bootstrap()
        leader, standby, _ = hosts.roles()
        standby.kill()
        standby.sim("lag", True)
        head = height(standby)
        eventually(lambda: height(leader) > head + 80)  # the log keeps at least 64 blocks
        standby.sim("claimSync", {"currentBlock": hex(head), "highestBlock": hex(head + 80)})
        standby.start()
        eventually(lambda: "is syncing" in self.problem(leader, "node_stuck")["text"])


if __name__ == "__main__":
    unittest.main()
