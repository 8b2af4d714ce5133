"""Three conductors without any bundled plugin, beside nodes with a REST API. The driver has only the required functions."""
# ctest: COST 160
import json
import shutil
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from rig import hosts as rig_hosts
from rig.harness import install
from rig.hosts import PRODUCT, eventually, run_tool
from rig.outside import build_plugins
from rig.prometheus import AlertsTest
from rig.rest_node import DRIVER, RestNode

UNSAFE_INTERVAL = 5


class RestCluster(AlertsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-rest-")))
        cls.built = build_plugins(folder, examples=["rest_driver.cpp", "devnet.cpp"])
        cls.programs = folder / "bare/bin"  # it has no lib/conductord/plugins beside it
        cls.programs.mkdir(parents=True)
        for name in ("conductord", "conductorctl"):
            shutil.copy(PRODUCT / name, cls.programs)
        cls.enterClassContext(mock.patch.object(rig_hosts, "PRODUCT", cls.programs))

    def make_cluster(self, count=3, tables=""):
        hosts = self.prepare(count, tables, HEALTHCHECK_UNSAFE_INTERVAL=str(UNSAFE_INTERVAL))
        for library in self.built.iterdir():
            install(library, self.libraries / library.name)
        for host in hosts.all:
            host.rest = RestNode(self, host)
            (host.folder / "conf.d/driver.toml").write_text(DRIVER.format(url=host.rest.url))
            for name in ("NODE_RPC", "EXECUTION_RPC", "HEALTHCHECK_MIN_PEER_COUNT"):
                del host.variables[f"OP_CONDUCTOR_{name}"]
            host.set()
        return hosts

    def ctl(self, host, line, code=0):
        done = host.ctl(line, code)
        self.assertNotIn("op-node", done.text)
        return done

    def assert_hands_over(self, fault):
        self.hosts.await_readiness()
        leader, *others = self.hosts.roles()
        self.await_block_from(leader)
        fault(leader)
        self.await_block_from(*others)
        return leader

    def test_the_runbook(self):
        hosts = self.make_cluster().bootstrap()
        first, second, third = hosts.all
        self.assert_one_growing_chain()
        hosts.await_readiness()
        eventually(lambda: first.ctl("status", None).returncode == 0)
        for line in ("status", "health", "members", "log", "plugin list", "plugin try driver", "config -o json"):
            self.ctl(first, line)
        findings = json.loads(self.ctl(first, "doctor -o json", None).stdout)["findings"]
        self.assertEqual([found["text"] for found in findings if found["check"] == "network" and found["member"]],
                         ["not checked: the driver lacks the function chain_facts"] * 3)
        self.assertEqual([found for found in findings if found["result"] == "error"], [])
        self.assert_prints(self.ctl(first, "profile list", 1), "is not installed")

        for line, producer in (("transfer --to seq-2", second), ("drain seq-2", None), ("undrain seq-2", None), ("pause --all", None),
                               ("sequencer stop", None), ("reset-head", None), ("sequencer start", None), ("sequencer move seq-3", third),
                               ("resume --all", third), ("member demote seq-1 --force", third), ("member promote seq-1", third)):
            self.ctl(third, line)
            if producer:
                self.await_block_from(producer)

        for host in (first, second):
            host.crash()
        before = third.call("conductor_status")["events"]
        self.assert_prints(self.ctl(third, "override on", 1), "lacks the function override_conductor")
        self.assertEqual((third.call("conductor_paused"), third.call("conductor_leaderOverridden")), (False, False))
        self.assertNotIn("paused", [event["kind"] for event in third.call("conductor_status")["events"] if event not in before])
        third.stop()
        self.ctl(third, "recover --i-fenced-the-others")
        third.start()
        self.ctl(third, "status", None)
        self.await_block_from(third)
        self.assert_one_chain()
        self.assertNotIn("op-node", "".join(host.log() for host in hosts.all))

    def test_each_single_fault_moves_leadership(self):
        hosts = self.make_cluster().bootstrap()
        began = time.monotonic()
        stalled = self.assert_hands_over(lambda leader: leader.sim("stall", True))
        self.assertGreater(time.monotonic() - began, UNSAFE_INTERVAL - 1)
        self.assertIn("event=block_overdue", stalled.log())
        stalled.sim("clearFaults")
        for state in ("dead", "frozen"):
            silent = self.assert_hands_over(lambda leader, state=state: leader.sim("program", "cl", state))
            self.ctl(silent, "status", None)
            silent.sim("program", "cl", "running")
        self.assert_hands_over(lambda leader: leader.crash()).start()

        hosts.await_readiness()
        leader, behind, _ = hosts.roles()
        behind.rest.posts.clear()
        behind.sim("sync", False)
        behind.sim("lag", True)
        eventually(lambda: "/blocks" in behind.rest.posts)
        self.ctl(leader, f"transfer --to {behind.id} --force")
        self.await_block_from(behind)
        self.assert_one_growing_chain()
        self.assertNotIn("op-node", "".join(host.log() for host in hosts.all))

    def test_each_single_fault_fires_an_alert_and_its_repair_ends_it(self):
        self.make_cluster().bootstrap()
        self.start_prometheus()
        self.try_single_faults()

    def test_node_rpc_may_name_the_rest_api_and_an_idle_chain_keeps_its_leader(self):
        hosts = self.make_cluster(tables='network.profile = "example-devnet"\nplugins.profiles = ["org.example.devnet"]\n')
        self.install(PRODUCT.parent / "lib/conductord/plugins/health-http.so")
        for host in hosts.all:
            checks = "".join(f'[[health]]\nname = "{name}"\nplugin = "io.conductord.http"\noptions = {{ endpoint = "node", path = "/sequencer" }}\n'
                             for name in ("op-node-sync", "op-node-peers"))
            (host.folder / "conf.d/driver.toml").write_text('[driver]\nplugin = "org.example.rest-driver"\n' + checks)
            host.set(NODE_RPC=host.rest.url, HEALTHCHECK_UNSAFE_INTERVAL="3600")
        hosts.bootstrap()
        self.assert_prints(hosts[1].ctl("doctor", None), "not checked: the driver lacks the function chain_facts")
        self.assert_prints(hosts[1].ctl("override on --force", 1), "lacks the function override_conductor")
        hosts.leader().sim("stall", True)
        self.assert_stays(lambda: "event=block_overdue" not in hosts[1].log(), 12)  # longer than a short turn

    def test_a_reset_of_the_head_names_the_function_that_it_needs(self):
        host = self.make_cluster(1)[1]
        host.set(PEERS_RPC="", RPC_ENABLE_ADMIN="true")
        host.start()
        for line in ("bootstrap --force", "pause --force", "sequencer stop"):
            self.ctl(host, line)
        stored = host.call("conductor_status")["storedHead"]
        host.sim("fork", 1, 2)
        eventually(lambda: host.call("conductor_status")["head"]["number"] > stored["number"])
        self.assert_prints(self.ctl(host, "reset-head --force", 1), "lacks the function payload_at")
        self.assertEqual(host.call("conductor_status")["storedHead"], stored)

    def test_an_endpoint_in_use_is_required(self):
        host = self.make_cluster(1)[1]
        host.set(RPC_ENABLE_PROXY="true")
        self.assertIn("execution.rpc: it is not set", host.start(refused=True))
        host.set(RPC_ENABLE_PROXY="false")
        (host.folder / "conf.d/driver.toml").write_text('[driver]\nplugin = "org.example.rest-driver"\n')
        self.assertIn("uses the endpoint node, so flag node.rpc is required", host.start(refused=True))
        run_tool(f"plugin validate {self.built}/rest_driver.so")


if __name__ == "__main__":
    unittest.main()
