"""Faults that leave every conductor alive. The health checks are too lenient to notice any of them here."""
# ctest: COST 100
import contextlib
import http.server
import signal
import threading
import time
import unittest

from rig.hosts import HostsTest, eventually


class HealthyBuilder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = b'{"rollup_boost_health":"Healthy"}'
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving_healthz():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), HealthyBuilder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/healthz"
        finally:
            server.shutdown()


class BlockTimeout(HostsTest):
    def running(self, **settings):
        settings = {"block_ms": 200, "CONTROL_BLOCK_TIMEOUT": "2s", "HEALTHCHECK_UNSAFE_INTERVAL": "600",
                    "HEALTHCHECK_TIMEOUT": "10m", "NODE_RPC_TIMEOUT": "10m"} | settings
        hosts = self.make_hosts(**settings).bootstrap()
        eventually(lambda: hosts[1].call("conductor_status")["blockTimeMs"])
        return hosts.roles()

    def starts(self):
        return sum(host.sim("status")["cl_calls"].get("admin_startSequencer", 0) for host in self.hosts.all)

    def test_a_frozen_node_loses_leadership(self):
        leader, *others = self.running()
        leader.node.send_signal(signal.SIGSTOP)
        self.await_block_from(*others)
        self.assertEqual(self.problem(others[0], "node_silent")["advice"]["action"], "restart_node")
        leader.node.send_signal(signal.SIGCONT)
        self.assert_one_growing_chain()
        self.assertIn("event=block_overdue", leader.log())
        self.assert_prints(leader.ctl("log"), "no block has come for 2s")

    def test_a_node_that_cannot_reach_its_conductor_loses_leadership(self):
        leader, *others = self.running()
        leader.sim("conductor", f"http://{self.hosts.subnet}99:{self.hosts.rpc_port}")
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    def test_a_leader_whose_blocks_reach_nobody_hands_over(self):
        leader, *others = self.running()
        self.hosts.cut_gossip(leader)
        self.await_block_from(*others)
        self.assert_one_growing_chain()
        self.assertIn("event=gossip_lost", leader.log())

    def test_the_members_take_slow_turns_if_all_nodes_stall(self):
        self.running(CONTROL_BLOCK_TIMEOUT="1500ms", HEALTHCHECK_UNSAFE_INTERVAL="6")
        for host in self.hosts.all:
            host.sim("stall", True)
        eventually(lambda: sum(host.call("conductor_peerStatus").get("gaveUp", False) for host in self.hosts.all) >= 2)
        eventually(lambda: all("event=unhealthy" in host.log() for host in self.hosts.all) and self.hosts.active())
        starts = self.starts()
        time.sleep(12)
        self.assertLessEqual(self.starts(), starts + 4)  # turns of 5 s, and a busy machine may cause an election
        for host in self.hosts.all:
            host.sim("stall", False)
        self.assert_one_growing_chain()

    def test_without_the_option_only_the_age_of_the_head_counts_even_if_the_clock_goes_back(self):
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="0", HEALTHCHECK_UNSAFE_INTERVAL="4")
        clock = hosts[1].preload("wall_clock", "CONDUCTOR_WALL_CLOCK")
        hosts.bootstrap()
        clock.write_text("-600")
        hosts[1].sim("stall", True)
        self.await_block_from(hosts[2], hosts[3])
        before_the_transfer = hosts[1].log().split("event=lead_transfer")[0]
        self.assertIn("event=unhealthy", before_the_transfer)
        self.assert_one_growing_chain()

    def test_a_leader_whose_large_packets_are_lost_steps_down(self):
        """[S-72] [C-93]"""
        leader, *others = self.running(network=True, node_flags=["--payload-bytes=20000"], CONTROL_BLOCK_TIMEOUT="0")
        self.hosts.router.drop_large(leader.ip, [host.ip for host in others])
        self.await_block_from(*others)
        self.assertIn("entries cannot be committed", leader.log())
        self.expect_steady()
        time.sleep(5)

    def test_doctor_urges_no_block_timeout(self):
        leader, *_ = self.running(CONTROL_BLOCK_TIMEOUT="0")
        self.assert_prints(leader.ctl("doctor", None), "no block timeout")

    def test_a_member_with_a_builder_is_preferred(self):
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="2s")
        boost = self.enterContext(serving_healthz())
        for host in (hosts[1], hosts[3]):
            host.set(ROLLUP_BOOST_NEXT_ENABLED="true", ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=boost)
        hosts.bootstrap()
        eventually(lambda: all(peer["health"] for peer in hosts[1].call("conductor_peers")))
        hosts[1].sim("stall", True)
        self.await_block_from(hosts[2], hosts[3])
        self.assertEqual(hosts.published()[-1]["node"], "seq-3")
        hosts[1].sim("stall", False)
        hosts[1].ctl("transfer --to seq-2")
        self.assertEqual(self.problem(hosts[1], "no_builder")["member"], "seq-2")


if __name__ == "__main__":
    unittest.main()
