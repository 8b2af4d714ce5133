"""Every verdict of a check is seen, and no advisory check or observer keeps the daemon from starting."""
# ctest: COST 80
import json
import subprocess
import tempfile
import unittest

from rig.hosts import ENVIRONMENT, eventually
from rig.plugin_hosts import PluginHostsTest, build_faulty, faulty, webhook


def script(text, role="advice", name="mine"):
    return f'[[health]]\nname = "{name}"\nplugin = "io.conductord.exec"\nrole = "{role}"\noptions = {{ command = {json.dumps(["/bin/sh", "-c", text])} }}\n'


class Verdicts(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = build_faulty(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def codes(self, host):
        return [problem["code"] for problem in json.loads(host.ctl("status -o json", None).stdout)["problems"] if problem["code"] != "no_reserve"]

    def test_a_script_that_exits_with_1_is_a_warning_in_each_role(self):
        hosts = self.prepare(3).bootstrap()
        leader, *others = hosts.roles()
        self.reload(leader, script("echo low; exit 1"))
        self.assertIn("The check mine is degraded", self.problem(leader, "advice_failing")["text"])
        self.assertRegex(leader.log(), "lvl=warn.*check=mine .*detail=low event=check_degraded")
        self.assertIn('health_check_degraded{check="mine"} 1', self.metrics(leader))
        eventually(lambda: f'problem{{code="advice_failing",member="{leader.id}",severity="warning"}} 1' in self.metrics(others[0]))

        self.reload(leader, script("echo low; exit 1", "gate"))
        self.await_block_from(*others)
        self.assertIn("degraded: mine: low", self.problem(leader, "unhealthy")["text"])
        self.assert_prints(leader.ctl("log"), "check mine is degraded: low")

    def test_advice_and_observers_that_cannot_start_are_left_out(self):
        host = self.alone()
        self.install(self.built / "faulty.so")
        page = '[[health]]\nname = "mine"\nplugin = "io.conductord.http"\nrole = "advice"\noptions = { endpoint = "gone" }\n'
        for tables, cause in ((faulty("none", options=", renamed = 1"), "renamed"), (faulty("none", "observer", options=", renamed = 1"), "renamed"),
                              (page, "gone"), (page.replace('"gone"', '"node", path = "ready"'), "begins neither"),
                              (script("true").replace("/bin/sh", "sh"), "absolute path"), (script("true") + script("false"), "the name is taken"),
                              (webhook("mine", "http://127.0.0.1:9").replace("[[", 'token_file = "/no/such"\n[['), "token_file"),
                              (webhook("mine", "https://127.0.0.1:9").replace("[[", 'ca = "/no/such"\n[['), "/no/such")):
            with self.subTest(cause):
                self.assertIn(cause, self.reload(host, tables, "event=reload_refused"))
                self.assertEqual(subprocess.run([host.program, "--check-config"], env=ENVIRONMENT | host.variables, capture_output=True, check=False).returncode, 1)
                host.stop()
                host.start()
                self.assertIn(cause, self.problem(host, "plugin_missing")["text"])
                self.await_block_from(host)
                self.reload(host, tables, "event=reload_refused")
                self.reload(host, "")
                eventually(lambda: not self.codes(host))
        host.stop()
        (host.folder / "conf.d/drop-in.toml").write_text(faulty("none", "gate", options=", renamed = 1"))
        self.assertIn("renamed", host.start(refused=True))

    def test_a_new_library_of_a_gate_is_a_warning_until_a_reload(self):
        host = self.alone()
        self.install(self.built / "faulty.so")
        tables = faulty("none", "gate") + faulty("none", name="hint")
        self.reload(host, tables)
        self.install(self.built / "faulty.so")
        self.assert_stays(lambda: "plugin_changed" not in self.codes(host))
        self.install(self.built / "corrected.so", "faulty.so")
        self.assertIn("conductorctl plugin try mine", self.problem(host, "plugin_changed")["fix"])
        self.assertEqual(self.codes(host), ["plugin_changed"])
        host.ctl("plugin try mine")
        self.reload(host, tables)
        eventually(lambda: not self.codes(host))


if __name__ == "__main__":
    unittest.main()
