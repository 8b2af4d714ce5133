"""Types the tour of docs/building.md into the playground, and watches its status page in a browser."""
import contextlib
import os
import pty
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from play import copy_l1_checks
from rig.browser import start_browser
from rig.harness import ROOT, reserve_port, until
from rig.outside import run
from rig.prebuilt import built_once

TOUR = re.search(r"```text\n(play> .*?)```", (ROOT / "docs/building.md").read_text(), re.S)[1]
PLAY = [sys.executable, "-Bu", ROOT / "tests/play/play.py", "--port"]
ANSWER_S = 90
CHANGED, FAILS = "The library of the plugin synced has changed", "The plugin synced "


def compile_dependencies(folder):
    """Fills Go's cache and the Rust project's target, so that the playground compiles only the checks themselves."""
    copy_l1_checks(folder)
    run("go", "build", "-buildmode=c-shared", "-o", "unused.so", cwd=folder / "l1-age-go")
    run("cargo", "build", "--release", "--target-dir", "target", cwd=folder / "l1-age-rust")
    return folder / "l1-age-rust/target"


def session_is_empty(session):
    return subprocess.run(["pgrep", "-s", str(session), "-r", "RSDT"], capture_output=True, check=False).returncode == 1


class Playground(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if shutil.which("go") and shutil.which("cargo"):
            cls.rust_target = built_once("playground", compile_dependencies)

    def start(self, *options):
        file = self.enterContext(tempfile.NamedTemporaryFile("a"))
        self.output = Path(file.name).read_text
        self.process = self.enterContext(subprocess.Popen([*PLAY, str(reserve_port(self.enterContext, 2)), *options], stdin=subprocess.PIPE, stdout=file,
                                                          stderr=file, text=True, bufsize=1, start_new_session=True))
        self.addCleanup(self.process.terminate)
        self.addCleanup(lambda: print(self.output()))
        until(lambda: "play> " in self.output() or self.process.poll(), 60)
        self.folder = Path(re.search(r"Folder: +(\S+)", self.output())[1])

    def type(self, command, *expected):
        earlier = len(self.output())
        self.process.stdin.write(command + "\n")
        self.expect(("play> ", *expected), earlier)
        return self.output()[earlier:]

    def expect(self, lines, offset, seconds=ANSWER_S):
        for line in lines:
            pattern = ".*".join(map(re.escape, line.split("…")))
            until(lambda pattern=pattern: re.search(pattern, self.output()[offset:]), seconds)

    def problem_posts(self):
        return re.findall(r"\[chat\] ((?:Warning|CRITICAL|This problem).*)", self.output())

    def interrupt(self):
        os.killpg(self.process.pid, signal.SIGINT)
        self.assertEqual(self.process.wait(30), 0)
        until(lambda: session_is_empty(self.process.pid))
        self.assertFalse(self.folder.exists())

    def test_the_tour(self):
        browser = start_browser()
        self.addCleanup(browser.quit)
        self.start("--patient")
        browser.get(re.search(r"Status page: (\S+)", self.output())[1])
        # A bootstrap takes some seconds, so it can raise true warnings. After the kill, the next leader may report their end again.
        self.type("blocks")
        self.type("alarms", "No alarm is open.")
        earlier = self.problem_posts()
        excused = ["seq-1 does not respond", *(post for post in earlier if post.startswith("This problem has ended"))]
        for step in TOUR.split("play> ")[1:]:
            command, *expected = step.splitlines()
            offset = len(self.output())
            self.type(command)
            if command.startswith("build") and (self.folder / "conf.d/synced.toml").exists():
                self.expect([f"[chat] Warning: {CHANGED}"], offset)  # as a slow reader, so that the posts do not depend on speed
            self.expect(expected, offset)
            if step.startswith("kill"):
                until(lambda: "seq-1 was lost as leader" in browser.execute_script("return document.body.innerText"))
        # The end of a warning that has returned is posted later than the first one.
        until(lambda: self.output().count(f"This problem has ended: {CHANGED}") >= 2, ANSWER_S)
        time.sleep(10)  # a further post would have come by then
        posts = self.problem_posts()[len(earlier):]
        named = [re.sub(f"({CHANGED}|{FAILS}).*", r"\1", post) for post in posts if not any(text in post for text in excused)]
        self.assertCountEqual(named, [f"{kind}: {text}" for text in (CHANGED, FAILS, CHANGED) for kind in ("Warning", "This problem has ended")], posts)
        self.type("conductorctl log", "seq-… has a failing plugin")
        self.assertNotIn("not healthy: other", self.output())
        steps = re.findall(r"\+([\d.]+) (m?s)\s*(.*)", browser.execute_script("return document.querySelector('ol').innerText"))
        self.assertRegex(steps[0][2], "lost as leader|became unhealthy|(stopped its sequencer|began to transfer leadership): .")
        self.assertIn("stored its first block", steps[-1][2])
        self.assertLess(float(steps[-1][0]), {"ms": 1000, "s": 10}[steps[-1][1]], steps)  # the tour's steps lie further apart
        self.assertLess(sum(file.stat().st_blocks * 512 for file in self.folder.rglob("*")), 200e6)
        self.interrupt()
        self.assertNotIn("Your edited files", self.output())

    def test_ctrl_c_ends_the_command_first_and_edits_survive(self):
        self.start("--patient")
        self.type("echo '// mine' >> synced.cpp")
        self.process.stdin.write("conductorctl status --watch\n")
        until(lambda: " leads" in self.output())
        prompts = self.output().count("play> ")
        os.killpg(self.process.pid, signal.SIGINT)
        until(lambda: self.output().count("play> ") > prompts)
        self.type("conductorctl status > /dev/null; echo status=$?", "status=0")
        self.interrupt()
        kept = Path(re.search(r"Your edited files are in (\S+)", self.output())[1])
        self.addCleanup(shutil.rmtree, kept)
        self.assertEqual([file.name for file in kept.iterdir()], ["synced.cpp"])
        self.assertTrue((kept / "synced.cpp").read_text().endswith("// mine\n"))

    def test_the_prompt_returns_after_a_post(self):
        terminal, device = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, device)
        process = self.enterContext(subprocess.Popen([*PLAY, str(reserve_port(self.enterContext, 2))], stdin=device, stdout=device, stderr=device))
        self.addCleanup(process.terminate)
        shown = bytearray()

        def shows(pattern):
            while select.select([terminal], [], [], 0)[0]:
                shown.extend(os.read(terminal, 4096))
            return re.search(pattern, shown, re.S)

        until(lambda: shows(rb"play> "), 60)
        os.write(terminal, b"kill seq-1\nhalf typed")
        until(lambda: shows(rb"\[chat\] Warning.*\nplay> half typed$"), 60)

    def test_each_fault_moves_leadership_and_can_be_ended(self):
        self.start()
        for wrong, complaint in (("kill seq-9", "names no member"), ("reorg x", "no number"), ("reorg 999", "has only"), ("build", "no file")):
            self.type(wrong, complaint)
        for fault in ("kill {} node", "freeze {} node", "slow {} node", "freeze {}", "slow {}"):
            leader = until(lambda: re.search(r"OK  (\S+) leads", self.type("sleep 1; conductorctl status")), 90)[1]
            self.type(fault.format(leader), "[chat] …elected")
            self.type(f"revive {leader}")
        self.type("freeze seq-2")
        self.interrupt()

    @unittest.skipUnless(shutil.which("go") and shutil.which("cargo"), "Go or Rust is not installed")
    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "TSan cannot see how the Go runtime orders its threads")
    def test_checks_in_three_languages_are_built_and_run(self):
        self.start("--patient")
        shutil.copytree(self.rust_target, self.folder / "l1-age-rust/target")
        for source, plugin in (("l1-age-go", "l1-age-go"), ("l1-age-rust", "l1-age-rust"), ("l1-age.cpp", "l1-age")):
            self.type(f"build {source}")
            self.type(f"conductorctl plugin try org.example.{plugin} --set l1=execution", f"org.example.{plugin} … healthy")
        self.type("cp l1-age.toml conf.d/")
        self.type("reload")
        self.type("await conductorctl plugin list | grep 'l1-age-go .* healthy'", "org.example.l1-age-go … healthy")
        self.interrupt()

    def test_ctrl_c_that_does_not_interrupt_the_wait_for_input_is_not_lost(self):
        self.start()
        self.assertRaises(subprocess.TimeoutExpired, self.process.wait, 0.5)
        _, chat_thread, *_ = Path(f"/proc/{self.process.pid}/task").iterdir()
        os.kill(int(chat_thread.name), signal.SIGINT)  # Linux prefers the thread that is named
        self.assertEqual(self.process.wait(30), 0)

    def test_a_taken_port_is_named(self):
        with contextlib.closing(socket.create_server(("127.0.0.1", 0))) as other:
            port = other.getsockname()[1]
            done = subprocess.run([*PLAY, str(port)], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"127.0.0.1:{port}: Address already in use. Choose another port with --port.", done.stderr)


if __name__ == "__main__":
    unittest.main()
