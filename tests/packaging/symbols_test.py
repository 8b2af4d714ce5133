"""A core file of the packaged daemon gives file and line: symbols_test.py PACKAGES."""
# ctest: STAGE packages
import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import HostsTest

PACKAGES = Path(sys.argv.pop(1)).resolve()
PLACE = r"main .*at \S*core/daemon/main\.cpp:\d+"


def output(*command, **options):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300, **options).stdout


class Symbols(HostsTest):
    def crash(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.program, host.wrapper = self.work / "usr/bin/conductord", ["env", "-C", host.folder, "prlimit", "--core=unlimited"]
        host.start()
        if not Path("/proc/sys/kernel/core_pattern").read_text().startswith("core"):  # the kernel's file would go elsewhere
            output("gcore", "-o", host.folder / "core", str(host.daemon.pid))
        host.daemon.send_signal(signal.SIGABRT)
        host.daemon.wait(60)
        return next(host.folder.glob("core*"))

    def read_a_core_file(self, unpack, programs, symbols):
        def install(pattern):
            output("bash", "-ec", f'for package in "$0"/{pattern}; do {unpack}; done', PACKAGES, cwd=self.work)

        def gdb(command, *files):
            return output("gdb", "-nx", "-batch", "-iex", f"set debug-file-directory {self.work}/usr/lib/debug", "-ex", command, *files)

        install(programs)
        self.assertFalse((self.work / "usr/lib/debug").exists())
        files = self.work / "usr/bin/conductord", self.crash()
        self.assertNotRegex(gdb("thread apply all bt", *files), PLACE)
        install(symbols)
        self.assertRegex(gdb("thread apply all bt", *files), PLACE)
        # A core file has the first page of each program, and tools such as coredumpctl look for the id there.
        for file in (*self.work.glob("usr/bin/*"), *self.work.glob("usr/lib/conductord/plugins/*.so")):
            build_id = bytes.fromhex(re.search(r"Build ID: (\w+)", output("readelf", "-n", file))[1])
            self.assertIn(file.read_bytes().find(build_id), range(4096), file)
            self.assertRegex(gdb("info line " + ("conductor_plugin_v1" if file.suffix else "main"), file), r'Line \d+ of "')

    def test_debs(self):
        programs = re.search(r"apt install \./build/packages/(\S+)", (ROOT / "README.md").read_text())[1]
        self.read_a_core_file('dpkg-deb -x "$package" .', programs, "*-dbgsym_*.deb")

    def test_rpms(self):
        programs = re.search(r"dnf install \./(\S+)`", (ROOT / "docs/install.md").read_text())[1]
        self.read_a_core_file('rpm2cpio "$package" | cpio -idu', f"*/{programs}", "*/*-debuginfo-*.rpm")


if __name__ == "__main__":
    unittest.main()
