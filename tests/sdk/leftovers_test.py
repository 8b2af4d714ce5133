"""`plugin validate` finds the processes that a plugin leaves behind, and neither it nor `plugin try` lets them live."""
import os
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from rig.harness import until
from rig.hosts import ENVIRONMENT, PRODUCT, eventually, run_tool
from rig.outside import build_plugins

SLEEP = f"sleep 30.{os.getpid()}"


def sleepers():
    found = 0
    for process in Path("/proc").glob("[0-9]*"):
        try:
            found += (process / "cmdline").read_bytes().split(b"\0")[:2] == SLEEP.encode().split()
        except OSError:
            continue
    return found


class Leftovers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.library = build_plugins(cls.folder, own=["starter.cpp"]) / "starter.so"

    def run_with(self, verb, command, code, more=""):
        done = run_tool(f"plugin {verb} {self.library} --set 'command={command}' {more}", code)
        self.assertEqual(sleepers(), 0)
        return done.stdout

    def test_a_plugin_that_never_waits_fails_early(self):
        runs = self.folder / "runs"
        self.assertIn("never waited for", self.run_with("validate", f"echo >> {runs}", 1, "--set waits=false"))
        self.assertLess(len(runs.read_text()), 50)

    def test_one_orphan_in_a_session_of_its_own_fails(self):
        once = f"mkdir {self.folder}/once 2>/dev/null && (setsid {SLEEP} &)"
        self.assertIn("1 processes were still running", self.run_with("validate", once, 1))

    def test_many_orphans_end_the_validation(self):
        self.assertIn("more than 256 processes", self.run_with("validate", f"setsid {SLEEP} &", 1))

    def test_orphans_that_end_at_once_pass(self):
        self.run_with("validate", "true &", 0)

    def test_try_ends_what_the_plugin_has_started(self):
        began = time.monotonic()
        self.assertIn("healthy", self.run_with("try", f"setsid {SLEEP} &", 0))
        self.assertLess(time.monotonic() - began, 25)  # otherwise the program has ended by itself

    def test_a_killed_tool_leaves_nothing(self):
        words = ["plugin", "validate", self.library, "--set", f"command=setsid {SLEEP}"]
        with subprocess.Popen([PRODUCT / "conductorctl", *words], env=ENVIRONMENT, stderr=subprocess.DEVNULL) as tool:
            eventually(sleepers)
            tool.send_signal(signal.SIGKILL)
        until(lambda: not sleepers(), 10)


if __name__ == "__main__":
    unittest.main()
