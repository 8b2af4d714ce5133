"""Plugins that hang, load late or quote their server. The stage `outages` has the long faults."""
# ctest: COST 60
import json
import tempfile
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import eventually
from rig.outside import build_plugins
from rig.plugin_hosts import PluginHostsTest
from rig.servers import Server

HELD = 'while (::access(std::getenv("HOLD"), F_OK) == 0) ::usleep(10000); return running_; }'


def late(url, alarm):
    return (f'[endpoints.own]\nurl = "{url}"\n[[health]]\nname = "mine"\nplugin = "org.example.late"\n'
            f"options = {{ server = 'own', alarm = '{json.dumps(alarm)}' }}\n")


class Recovery(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (folder / "held.cpp").write_text("#include <unistd.h>\n" + (ROOT / "sdk/examples/memory_driver.cpp").read_text().replace("return running_; }", HELD))
        cls.built = build_plugins(folder, own=["late.cpp", folder / "held.cpp"])

    def member(self, library, tables, **variables):
        host = self.prepare(1, tables, PEERS_RPC="", RAFT_BOOTSTRAP="true", **variables)[1]
        self.install(self.built / library)
        self.hold = host.folder / "hold"
        host.environment["HOLD"] = str(self.hold)
        host.sim("peerCount", 1)
        return host

    def test_a_hanging_driver_is_named_and_serves_again(self):
        host = self.member("held.so", '[driver]\nname = "mine"\nplugin = "org.example.memory"\n', NODE_RPC_TIMEOUT="1s")
        host.start()
        eventually(lambda: host.call("conductor_status")["sequencing"] is False)
        self.hold.touch()
        self.assertRegex(self.problem(host, "plugin_crashed")["text"], "mine .* hangs.*restart of the conductor")
        self.assertNotIn("restart_node", host.ctl("status -o json", None).stdout)
        host.await_log("event=plugin_hangs")
        eventually(lambda: host.metric('instance_failing{plugin="mine"}'))
        self.hold.unlink()
        eventually(lambda: (status := host.call("conductor_status"))["sequencing"] is False and not status["pluginFaults"])

    def test_a_library_that_misses_its_first_load_runs_later_with_its_options(self):
        host = self.member("late.so", late(Server(self, {"a": 1}).url, {"a": 1}))
        self.hold.touch()
        host.start()
        self.problem(host, "plugin_crashed")
        self.hold.unlink()
        eventually(lambda: self.check(host, "mine")["reason"] == "late.alarm")
        self.assertEqual(host.call("conductor_status")["pluginFaults"], [])
        self.assertNotIn("reloaded=mine", self.reload(host, ""))
        host.stop()

    def test_a_plugin_gets_the_body_unchanged_and_cannot_quote_a_secret(self):
        body = {"chainId": 11155420, "key": "Secret567"}
        host = self.member("late.so", late(Server(self, body).url + "/chains/11155420/Secret567", body))
        host.start()
        eventually(lambda: self.check(host, "mine")["reason"] == "late.alarm")
        for shown in (host.await_log("quoted").log(), host.ctl("status", None).text, host.ctl("health", None).text):
            self.assertIn("chainId", shown)
            self.assertNotIn("Secret567", shown)

    def test_the_log_names_a_silent_script_that_has_moved_the_sequencer(self):
        leader, *others = self.prepare(3).bootstrap().roles()
        self.reload(leader, '[[health]]\nname = "raid"\nplugin = "io.conductord.exec"\noptions.command = ["/bin/sh", "-c", "exit 2"]\n')
        self.await_block_from(*others)
        self.assert_prints(leader.ctl("log"), "check raid")


if __name__ == "__main__":
    unittest.main()
