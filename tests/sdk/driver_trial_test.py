"""`plugin try` for drivers: it only reads by default, and a rehearsal catches a driver that breaks each rule."""
# ctest: COST 90
import json
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import eventually
from rig.outside import build_plugins
from rig.plugin_hosts import PluginHostsTest
from rig.rest_node import DRIVER, RestNode

REHEARSE = "plugin try driver --rehearse --yes -o json"
RULES = ["a start on a wrong head is refused", "a start on the head brings blocks", "active asks the node",
         "a second start is harmless", "no block follows a confirmed stop", "a second stop is harmless", "a replayed block arrives"]
# The variable FAULT of the service's environment file selects one of these bugs.
BUGS = {
    'if (active(call)) return conductor::Outcome::already;':
        'if (!is("second-start") && active(call)) return conductor::Outcome::already;\n'
        'if (is("any-head")) { conductor::Hash own; std::memcpy(own.data(), unsafe_head(call).hash, 32);\n'
        '  if (own != *head) return start_sequencer(call, own); }',
    'if (!active(call)) return conductor::Outcome::already;':
        'if (!is("second-stop") && !active(call)) return conductor::Outcome::already;\n'
        'if (is("early-stop") && !std::exchange(believes_stopped, true)) return conductor::Outcome::done;',
    'bool active(const conductor_call& call) override {':
        'bool has_started = false;\n'
        'bool active(const conductor_call& call) override { if (is("remembers")) return has_started;\n'
        '  if (believes_stopped && !std::exchange(has_lied, true)) return false;',
    'post(call, "/sequencer/stop", "{}");': 'post(call, "/sequencer/stop", "{}"); has_started = false;',
    '''*head) + R"("})");''': '''*head) + R"("})"); has_started = true;''',
    'post(call, "/blocks", envelope);': 'if (is("crash")) std::abort(); if (!is("lost-post")) post(call, "/blocks", envelope);',
    'class RestDriver': '#include <cstdlib>\nbool believes_stopped, has_lied;\n'
                        'bool is(std::string fault) { return std::getenv("FAULT") && fault == std::getenv("FAULT"); }\nclass RestDriver'}


class DriverTrial(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-trial-")))
        source = (ROOT / "sdk/examples/rest_driver.cpp").read_text()
        for sound, faulty in BUGS.items():
            assert source.count(sound) == 1, sound
            source = source.replace(sound, faulty)
        (folder / "careless.cpp").write_text(source)
        cls.driver = build_plugins(folder, own=[folder / "careless.cpp"]) / "careless.so"

    def rest_hosts(self, count=1, **variables):
        hosts = self.prepare(count, **variables)
        self.install(self.driver)
        for host in hosts.all:
            host.rest = RestNode(self, host)
            (host.folder / "conf.d/driver.toml").write_text(DRIVER.format(url=host.rest.url))
        return hosts

    def rows(self, host, line, code):
        return {row["reason"]: row["verdict"] for row in self.assert_shape("plugin try", host.ctl(line, code))["checks"]}

    def test_by_default_it_only_reads(self):
        host = self.rest_hosts()[1]
        rows = self.rows(host, "plugin try driver -o json", 0)
        self.assertEqual([rows[name] for name in ("active", "unsafe_head", "block_at", "chain_facts")], ["ok", "ok", "ok", "not checked"])
        self.assert_prints(host.ctl("plugin try driver --rehearse", 2), "needs a terminal or --yes")
        self.assertEqual(host.rest.posts, [])
        host.sim("listener", "cl", False)
        self.assertEqual(self.rows(host, f"plugin try {self.libraries}/careless.so -o json", 3)["active"], "FAILED")

    def test_sound_drivers_keep_every_rule(self):
        hosts = self.rest_hosts(2, node_flags=["--binary-commit=true"])
        hosts.cut_gossip(hosts[1])
        (hosts[2].folder / "conf.d/driver.toml").unlink()  # the bundled driver
        for host in hosts.all:
            rows = self.rows(host, REHEARSE, 0)
            self.assertEqual([rows[rule] for rule in RULES], ["ok"] * len(RULES))
            self.assertFalse(host.sim("status")["active"])

    def test_a_driver_that_breaks_a_rule_is_caught_and_its_node_is_left_stopped(self):
        host = self.rest_hosts()[1]
        for fault, rule in zip(("any-head", "remembers", "second-start", "early-stop", "second-stop", "lost-post"), [RULES[0], *RULES[2:]], strict=True):
            host.variables["FAULT"] = fault
            host.set()
            rows = self.rows(host, REHEARSE, 3)
            self.assertEqual([name for name, verdict in rows.items() if verdict == "FAILED"], [rule], fault)
            self.assertFalse(host.sim("status")["active"])

    def test_the_node_is_stopped_after_a_crash_and_after_ctrl_c(self):
        host = self.rest_hosts()[1]
        host.variables["FAULT"] = "crash"
        host.set()
        done = host.ctl(REHEARSE, 1)
        self.assert_prints(done, "died of SIGABRT")
        self.assertEqual(json.loads(done.stdout)["checks"][-2]["reason"], "the node is left stopped")
        host.sim("stall", True)
        tool = host.launch_tool(REHEARSE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0)
        eventually(lambda: host.sim("status")["active"])
        subprocess.run(["pkill", f"-{signal.SIGINT.value}", "-g", str(tool.pid)], check=True)
        self.assertEqual(tool.wait(60), 1)
        self.assertFalse(host.sim("status")["active"])

    def test_a_node_in_use_is_not_touched(self):
        hosts = self.rest_hosts(3).bootstrap()
        leader, standby, _ = hosts.roles()
        standby.stop()
        for host in hosts.all:
            host.rest.posts.clear()
        self.assert_prints(standby.ctl(REHEARSE, 1), "a rehearsal could fork its chain")
        standby.set(PEERS_RPC="")
        self.assert_prints(standby.ctl(REHEARSE, 1), "the stopped node gets new blocks")
        for host in hosts.all:
            host.kill()
        self.assert_prints(leader.ctl(REHEARSE, 1), "the sequencer runs")
        self.assertEqual(leader.rest.posts + standby.rest.posts, [])


if __name__ == "__main__":
    unittest.main()
