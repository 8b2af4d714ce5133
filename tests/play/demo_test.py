"""`./dev demo` passes, and a script's exit code tells of a failed command and of a lost block."""
# ctest: LABELS cluster COST 90
import subprocess
import sys
import unittest

from rig.case import Case
from rig.harness import ROOT

ONE_CHAIN = r"The ledger has seen \d+ published blocks, and they form one chain\.\n"


class Demo(Case):
    def play(self, script, code):
        done = subprocess.run([sys.executable, "-Bu", ROOT / "tests/play/play.py", "--port=0", "--patient", "--script", script],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def script(self, *lines):
        (self.work / "script").write_text("\n".join(lines))
        return self.work / "script"

    def test_the_demo_ends_with_one_chain(self):
        shown = self.play(ROOT / "tests/play/demo.txt", 0)
        self.assertRegex(shown, ONE_CHAIN + "$")
        self.assertNotRegex(shown, r"Before:|After:|brief on|await|\$\?|--dry-run")
        self.assertNotRegex(shown.partition("No alarm is open.")[2] or "CRITICAL", "CRITICAL|Warning")

    def test_a_failed_command_ends_the_script(self):
        shown = self.play(self.script("kill seq-9", "echo not reached"), 1)
        self.assertIn("this command has failed", shown)
        self.assertNotIn("not reached", shown)

    def test_a_second_version_of_a_block_fails_the_script(self):
        rival = r"""sed -n -E '0,/^published/s/^(published \S+ \S+ 0x).{8}/\1deadbeef/p' published >> published"""
        shown = self.play(self.script("conductorctl bootstrap --yes", "blocks", rival), 1)
        self.assertIn("the ledger has found a fork or a lost block", shown)
        self.assertNotRegex(shown, ONE_CHAIN)


if __name__ == "__main__":
    unittest.main()
