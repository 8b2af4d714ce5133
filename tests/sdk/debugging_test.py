"""An author can find the bug with addr2line and gdb, and the daemon starts where files in memory are forbidden."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.hosts import PRODUCT, eventually
from rig.outside import SOURCES, run
from rig.plugin_hosts import QUICK, PluginHostsTest, build_faulty, children, faulty

FAULTY_LINE = next(number for number, line in enumerate((SOURCES / "faulty.cpp").read_text().splitlines(), 1) if '"crash") *' in line)


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False).stdout


def gdb(*arguments):
    return output("gdb", "-batch", "-nx", "-iex", "set debuginfod enabled off", *arguments)


def resolve(backtrace):
    return output("addr2line", "-Cfipe", *backtrace.split("; ")[0].split())


class Debugging(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = build_faulty(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-debugging-")))

    def test_a_crash_names_the_signal_and_addr2line_finds_its_line(self):
        host = self.alone()
        self.install(self.built / "faulty.so")
        self.reload(host, faulty("crash", keys=QUICK))
        frames = eventually(lambda: re.search(r'event=plugin_crashed backtrace="SIGSEGV: ([^"]+)"', host.log()))[1]
        self.assertRegex(resolve(frames), rf"Bug::call.*faulty.cpp:{FAULTY_LINE}\b.*\nFaultyCheck::judge")

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "TSan blocks all signals in a handler, so the second fault ends the process")
    def test_a_crash_with_a_damaged_stack_is_reported_too(self):
        host = self.alone()
        self.install(self.built / "faulty.so")
        self.reload(host, faulty("smash", keys=QUICK))
        self.assertIn("crashed in judge: segmentation fault", self.problem(host, "plugin_crashed")["text"])
        self.assertIn("Bug::smash", resolve(re.findall(r'backtrace="SIGSEGV: ([^"]+)"', host.log())[-1]))

    def test_a_crash_in_the_daemon_has_a_backtrace_too(self):
        host = self.prepare(1, '[transfer]\nplugin = "org.example.faulty-strategy"\noptions = { bug = "crash", from = 0 }\n', PEERS_RPC="")[1]
        self.install(self.built / "faulty.so")
        host.launch()
        host.daemon.wait(60)
        self.assertIn(f"faulty.cpp:{FAULTY_LINE}", resolve(re.search("conductord: backtrace of SIGSEGV: (.*)", host.log())[1]))

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "a core file would hold TSan's terabytes of shadow memory")
    @unittest.skipIf(os.getuid() != 0, "only root may attach to any process")
    def test_gdb_reads_the_processes_and_their_core_files(self):
        host = self.prepare(1, '[transfer]\nplugin = "org.example.faulty-strategy"\n', PEERS_RPC="")[1]
        self.install(self.built / "faulty.so")
        host.start()
        self.reload(host, faulty("none", keys='interval = "100ms"\ntimeout = "200ms"'))
        self.await_runs(host)
        core = host.folder / "core"
        for pid in (host.daemon.pid, int(children(host)[0].name)):
            Path(f"/proc/{pid}/coredump_filter").write_text("0x17")
            live = gdb("-p", str(pid), "-ex", "shell sleep 2", "-ex", "info address FaultyCheck::judge", "-ex", f"gcore {core}")
            dead = gdb(PRODUCT / "conductord", core, "-ex", "info address FaultyCheck::judge")
            core.unlink()
            for shown in (live, dead):
                self.assertRegex(shown, 'Symbol "FaultyCheck::judge.* is (a function )?at ')
        self.await_runs(host)
        self.assertNotIn("plugin_crashed", host.log())

    def test_the_daemon_starts_without_memfd_create(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        run("cc", SOURCES / "without_memfd.c", "-o", host.folder / "without_memfd")
        host.wrapper = [host.folder / "without_memfd", "kill"]
        host.start()
        self.assertNotIn("plugin_not_copied", host.log())
        host.stop()

        host.wrapper[1] = "refuse"
        host.start()
        self.install(self.built / "faulty.so")
        self.assertRegex(self.reload(host, faulty("none", keys=QUICK)), "lvl=warn.*faulty.so.*memfd_create.*event=plugin_not_copied")
        self.await_runs(host)
        self.install(self.built / "corrected.so", "faulty.so")
        self.reload(host, faulty("none", keys=QUICK), "reloaded=mine")
        self.assertRegex(host.ctl("plugin list").stdout, r"org.example.faulty +health-check +2\.0")


if __name__ == "__main__":
    unittest.main()
