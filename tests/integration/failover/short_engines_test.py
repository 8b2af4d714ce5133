"""Engines come back without their newest blocks, which only the log still has."""
# ctest: COST 100
import unittest

from rig.hosts import HostsTest, eventually


def height(host):
    return host.sim("status")["head"]["number"]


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

    def test_all_engines_come_back_short(self):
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

    def test_blocks_without_state_are_discarded_once_the_engine_allows_it(self):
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


if __name__ == "__main__":
    unittest.main()
