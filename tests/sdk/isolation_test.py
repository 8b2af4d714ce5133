"""A bug in a dropped-in check or observer harms only its own process, and version 2 is a copy and a reload."""
# ctest: COST 100
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from rig.harness import ROOT, SANITIZERS, fetch
from rig.hosts import PRODUCT, eventually
from rig.outside import run
from rig.plugin_hosts import CHAT, QUICK, PluginHostsTest, build_faulty, children, faulty, has_ended
from rig.servers import Server

STRATEGY = '[transfer]\nplugin = "org.example.faulty-strategy"\n'


def descriptors(pid):
    return {os.path.realpath(link).rpartition("/fd/")[2] for link in Path(f"/proc/{pid}/fd").iterdir()}


class Isolation(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = build_faulty(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-isolation-")))

    def copy_over(self, name):
        """As cp does: into the file that is loaded."""
        shutil.copyfile(self.built / f"{name}.so", self.libraries / "mine.so")

    def crash_twice(self, host):
        for _ in range(2):
            host.launch()
            self.assertEqual(host.daemon.wait(60), -signal.SIGSEGV)

    def test_a_null_pointer_on_all_members_is_told_and_corrected_without_an_empty_slot(self):
        hosts, chat = self.prepare(3, block_ms=2000).bootstrap(), Server(self)
        tables = faulty("crash", "gate") + CHAT.replace("https://chat.example.org", chat.url)
        self.expect_steady(elections=None, gap_s=4)

        def told(kind):
            return [(post["code"], set(re.findall(r"seq-\d", post["reason"]))) for post in chat.accepted() if post["kind"] == kind]

        once = [("plugin_crashed", {"seq-1", "seq-2", "seq-3"})]
        self.copy_over("faulty")
        for host in hosts.all:
            self.reload(host, tables)
        self.assertEqual(eventually(lambda: told("problem_began")), once)
        for shown in (*(hosts[1].ctl(command, None).stdout for command in ("status", "doctor", "log", "plugin list")),
                      fetch(hosts[2].url, "/status")):
            self.assertRegex(shown, "org.example.faulty.*crashed in judge: segmentation fault")
        self.assertRegex(hosts[1].log(), "lvl=error.*plugin=mine.*pause=250ms event=plugin_crashed")
        eventually(lambda: "pause=500ms" in hosts[1].log())
        self.assertIn('instance_failing{plugin="mine"} 1', self.metrics(hosts[1]))

        self.copy_over("corrected")
        self.assertRegex(hosts[1].ctl("plugin list").stdout, r"org.example.faulty +health-check +1\.0 .*the file has 2\.0")
        for host in hosts.all:
            self.reload(host, tables, "reloaded=mine")
            self.assertEqual('version of health "mine" differs' in host.ctl("doctor", None).stdout, host is not hosts[3])
        # A member that is corrected seconds before the others gets its own post.
        eventually(lambda: sorted(member for _, members in told("problem_ended") for member in members) == ["seq-1", "seq-2", "seq-3"])
        self.assertEqual(told("problem_began"), once)
        self.assertEqual([(host.call("conductor_paused"), len(children(host))) for host in hosts.all], [(False, 1)] * 3)

    def test_each_bug_ends_only_the_process_of_the_plugin(self):
        host = self.alone(MY_TOKEN="very-secret")
        self.copy_over("faulty")
        for bug, cause in (("spin", "hung in judge"), ("hang", "hung in judge"), ("exit", "called exit in judge"),
                           ("memory", "more than 256 MiB"), ("descriptors", "more than 512 open descriptors"),
                           ("threads", "more than 256"), ("babble", "sent a message"), ("print", "hung in judge")):
            keys = QUICK if "hung" in cause else 'interval = "100ms"\ntimeout = "1m"'
            self.reload(host, faulty(bug, keys=keys, options=', token = { env = "MY_TOKEN" }'), 'kept=""')
            self.assertIn(cause, self.problem(host, "plugin_crashed")["text"])
            self.await_runs(host)
        self.assertIn("my token is ***", host.log())
        self.assertNotIn("very-secret", host.log())
        self.assertLess(host.log().count("my token is"), 2000)

        self.reload(host, faulty("crash", "observer", options=", from = 1", name="other"))
        host.call("conductor_pause")
        self.assertIn("crashed in observe", self.problem(host, "plugin_crashed")["text"])
        self.reload(host, "")
        eventually(lambda: not children(host))
        self.assert_one_growing_chain()

    def test_a_child_inherits_nothing_and_ends_with_the_daemon(self):
        host = self.alone(MY_TOKEN="very-secret", OWN_SETTING="kept")
        self.copy_over("faulty")
        self.reload(host, faulty("hang", keys='timeout = "1h"', options=', from = 1, token = { env = "MY_TOKEN" }')
                    + faulty("none", "observer", name="other"))
        eventually(lambda: self.runs(host))
        child, = children(host)
        self.assertNotRegex((child / "environ").read_text(), "OP_CONDUCTOR|very-secret")
        self.assertIn("OWN_SETTING=kept", (child / "environ").read_text())
        host.freeze()
        shared = descriptors(child.name) & descriptors(host.daemon.pid)
        self.assertEqual([name for name in shared if not re.match("anon_inode|/memfd|/dev/null", name)], [])
        os.kill(int(child.name), signal.SIGSTOP)
        host.kill()
        eventually(lambda: has_ended(child))

    def test_neither_cp_nor_an_upgrade_changes_what_runs(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        prefix = self.hosts.folder / "usr"
        self.libraries = Path(shutil.copytree(PRODUCT.parent / "lib/conductord/plugins", prefix / "lib/conductord/plugins"))
        (prefix / "bin").mkdir()
        host.program = Path(shutil.copy(host.program, prefix / "bin"))
        host.sim("peerCount", 1)
        host.start()
        host.ctl("bootstrap --force")
        self.copy_over("faulty")  # beside the bundled ones, as another package installs it
        self.reload(host, faulty("none", keys=QUICK))
        host.program.unlink()
        for library in list(self.libraries.iterdir()):
            if library.name != "mine.so":  # a package replaces its files, and never writes into them
                library.unlink()
            library.write_text("half a file")
        self.await_runs(host)
        os.kill(int(children(host)[0].name), signal.SIGKILL)
        self.assertIn("died of SIGKILL", self.problem(host, "plugin_crashed")["text"])
        self.await_runs(host)
        (self.libraries / "mine.so").unlink()
        self.assertRegex(host.ctl("doctor", None).stdout, "(?s)next start.*(mine.so|org.example.faulty)")
        self.assertRegex(host.ctl("plugin list").stdout, "org.example.faulty .*not found")
        self.reload(host, faulty("none", keys=QUICK), "is not installed")
        self.await_runs(host)
        self.assert_one_growing_chain()

    def test_a_version_that_cannot_start_replaces_nothing_and_prevents_no_start(self):
        host, table = self.alone(), faulty("crash", "gate", QUICK, ", from = 0")
        self.copy_over("corrected")
        self.reload(host, table)
        self.copy_over("faulty")
        self.assertIn("crashed in create", self.reload(host, table, "kept=mine"))
        self.assertRegex(host.ctl("plugin list").stdout, r"org.example.faulty +health-check +2\.0")
        self.await_runs(host)
        checked = subprocess.run([host.program, "--check-config"], env=SANITIZERS | host.variables, capture_output=True, text=True,
                                 timeout=60, check=False)
        self.assertRegex(f"{checked.returncode} {checked.stdout}", "(?s)^1 .*crashed in create")

        host.stop()
        host.start()
        eventually(lambda: self.check(host, "mine")["verdict"] == "unhealthy")
        self.assertFalse(host.call("conductor_paused"))
        self.assert_one_growing_chain()
        self.copy_over("corrected")
        self.reload(host, table, "reloaded=mine")
        eventually(lambda: self.check(host, "mine")["verdict"] == "healthy")

    def test_a_library_whose_strategy_is_in_use_stays_in_the_daemon_until_it_has_crashed_twice(self):
        host, tables = self.prepare(1, PEERS_RPC="")[1], STRATEGY + faulty("crash", "gate", QUICK)
        self.copy_over("faulty")
        (host.folder / "conf.d/drop-in.toml").write_text(tables)
        self.crash_twice(host)
        self.assertRegex(host.log(), r'conductord: plugin "mine" \(org.example.faulty, .*mine.so\) crashed in judge')
        host.start()
        eventually(lambda: "event=plugin_crashed" in host.log())
        self.assertFalse(host.call("conductor_paused"))
        self.copy_over("corrected")
        self.reload(host, tables, 'reloaded=mine kept="" needs_restart=transfer')

    def test_a_corrected_strategy_is_accepted_at_once(self):
        host = self.prepare(1, STRATEGY + 'options = { bug = "crash", from = 0 }\n', PEERS_RPC="")[1]
        self.copy_over("faulty")
        self.crash_twice(host)
        host.start()
        self.assertIn("left out", self.problem(host, "plugin_crashed")["text"])
        host.stop()
        time.sleep(1)  # the marks have whole seconds
        self.copy_over("corrected")
        host.start()
        self.assertIn("transfer", self.instances(host))

    def test_a_library_of_the_last_release_finds_another_one_beside_it(self):
        host = self.alone()
        run("tar", "-C", host.folder, "-xf", ROOT / "tests/released/0.14/sdk-sources.tar.gz")
        run("cc", "-shared", "-fPIC", ROOT / "tests/unit/plugin/libraries/absent.c", "-o", self.libraries / "libbeside.so")
        run("cc", "-shared", "-fPIC", f"-I{host.folder}/include", host.folder / "examples/load.c",
            "-o", self.libraries / "load.so", f"-L{self.libraries}", "-Wl,--no-as-needed,-rpath,$ORIGIN", "-lbeside")
        self.reload(host, '[[health]]\nname = "mine"\nplugin = "org.example.load"\nrole = "advice"\n')
        eventually(lambda: self.check(host, "mine")["verdict"])
        self.assertRegex(host.ctl("plugin list").stdout, r"org.example.load .* 0\.3 .*, \d+ ms\n")


if __name__ == "__main__":
    unittest.main()
