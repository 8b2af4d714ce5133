"""The C++ library of the daemon: a package may replace it under a running daemon, and a plugin may need a newer one."""
import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import PRODUCT, eventually
from rig.outside import SOURCES, run
from rig.plugin_hosts import QUICK, PluginHostsTest, children
from rig.prebuilt import built_once

CHECK = (ROOT / "sdk/examples/load.c").read_text()
TABLE = f'[[health]]\nname = "mine"\nplugin = "org.example.load"\nrole = "advice"\n{QUICK}\n'
TELLS_PRELOAD = """
#include <stdlib.h>
void own(void);
__attribute__((constructor)) static void tell(void) { (void)!system("echo \\"${LD_PRELOAD-unset}\\" >> SEEN"); own(); }
"""
CRASHES_ON_DEMAND = """
#include <unistd.h>
extern int indirect;
void own(void) { if (access("DEMAND", F_OK) == 0) *(volatile int*)0 = indirect; }
"""
CURE = re.search(r"newer library than the daemon has.*?`(.*?)`", (ROOT / "sdk/README.md").read_text())[1]


def build_with_and_without_cure(folder):
    run("c++", "-std=c++23", "-c", "-fPIC", "-fvisibility=hidden", f"-I{ROOT}/sdk/include", SOURCES / "runtime.cpp", cwd=folder)
    for name, flags in (("plain.so", []), ("cured.so", CURE.split())):
        run("c++", "-shared", "runtime.o", f"-Wl,-z,nodelete,--version-script={ROOT}/sdk/plugin.map", *flags, "-o", name, cwd=folder)
    return folder


class Runtime(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = built_once((CURE, (SOURCES / "runtime.cpp").read_text()), build_with_and_without_cure)

    def text_of(self, library):
        host = self.alone()
        self.install(self.built / library)
        self.reload(host, TABLE.replace("org.example.load", "org.example.runtime"))
        return eventually(lambda: re.search(".* zones", self.check(host, "mine").get("detail") or ""))[0]

    def library(self, path, source, *flags):
        (self.work / "source.c").write_text(source)
        run("cc", "-shared", "-fPIC", f"-I{ROOT}/sdk/include", self.work / "source.c", "-o", path, f"-Wl,-soname,{path.name}", *flags)
        return path

    def restart_after(self, change, preload):
        """A library of the test stands for the private ones, because the host may have a C++ library that is new enough."""
        if not shutil.which("patchelf"):
            self.skipTest("patchelf is not installed")
        host = self.prepare(1, PEERS_RPC="")[1]
        prefix = host.folder / "usr"
        shutil.copytree(PRODUCT.parent / "lib/conductord/plugins", prefix / "lib/conductord/plugins")
        for folder in ("bin", "lib/conductord/private"):
            (prefix / folder).mkdir()
        host.program = shutil.copy(PRODUCT / "conductord", prefix / "bin")
        run("chmod", "-R", "go-w", prefix)
        indirect = self.library(prefix / "lib/conductord/private/libindirect.so.1", "int indirect;")
        private = self.library(indirect.with_name("libown.so.1"), CRASHES_ON_DEMAND.replace("DEMAND", str(host.folder / "crash")),
                               indirect, "-Wl,--enable-new-dtags,-rpath,$ORIGIN")
        run("patchelf", "--add-needed", private.name, host.program)
        if preload:
            host.preload("wall_clock", "CONDUCTOR_WALL_CLOCK")
        seen = host.folder / "preload"
        host.start()
        self.install(self.library(self.work / "load.so", CHECK + TELLS_PRELOAD.replace("SEEN", str(seen))))
        self.reload(host, TABLE)

        change(private)
        (child,) = children(host)
        os.kill(int(child.name), signal.SIGKILL)
        eventually(lambda: "event=plugin_crashed" in host.log())
        eventually(lambda: len(seen.read_text().splitlines()) > 1 and "error" not in self.check(host, "mine"))
        self.assertEqual(seen.read_text().splitlines(), 2 * [host.environment.get("LD_PRELOAD", "unset")])
        return host

    def test_a_plugins_process_restarts_after_a_private_library_was_deleted(self):
        self.restart_after(lambda private: shutil.rmtree(private.parent), preload=False)

    def test_it_restarts_after_one_was_replaced_and_its_programs_get_only_the_operators_preload(self):
        def replace(private):
            private.unlink()
            private.write_text("no library of this daemon")
        self.restart_after(replace, preload=True)

    def test_a_backtrace_does_not_blame_the_plugin_for_the_frames_of_a_replaced_library(self):
        host = self.restart_after(lambda private: private.unlink(), preload=False)
        (host.folder / "crash").touch()
        os.kill(int(children(host)[0].name), signal.SIGKILL)
        frames = eventually(lambda: re.search(r'backtrace="SIGSEGV: ([^"]+)"', host.log()))[1].split("; ")
        self.assertEqual(subprocess.check_output(["addr2line", "-fe", *frames[0].split()], text=True).split()[0], "own")
        self.assertEqual(frames[1].split()[0], str(self.libraries / "load.so"))

    def test_a_plugin_has_the_time_zones_of_the_host(self):
        zones = Path("/usr/share/zoneinfo/tzdata.zi")
        if not zones.exists():
            self.skipTest("tzdata is not installed")
        expected = f"0.5 and {zones.read_text().count('\nZ ')} zones"
        self.assertEqual(self.text_of("plain.so"), expected)
        self.assertIn(expected, self.hosts[1].ctl(f"plugin try {self.libraries}/plain.so", None).text)

    def test_a_plugin_that_follows_the_cure_needs_no_new_library_and_can_end_a_thread(self):
        self.assertNotRegex(subprocess.check_output(["readelf", "--version-info", self.built / "cured.so"], text=True), r"GLIBCXX_|CXXABI_|GCC_1\d")
        self.assertRegex(self.text_of("cured.so"), r"^0.5 and \d+ zones$")

    def test_a_plugin_that_needs_a_newer_library_is_told_the_cure(self):
        host = self.alone()
        for name, version in (("libstdc++.so.6", "GLIBCXX_3.4.999"), ("libgcc_s.so.1", "GCC_999.0.0")):
            (self.work / "versions").write_text(f"{version} {{ global: future; }};")
            future = self.library(self.work / name, "int future;", f"-Wl,--version-script={self.work}/versions")
            self.install(self.library(self.work / "load.so", CHECK + "extern int future;\nint* used = &future;\n", future))
            cure = f"{version}.*newer C\\+\\+ library.*{re.escape(CURE)}"
            self.assertRegex(self.reload(host, TABLE, "event=reload_refused"), cure)
            self.assertRegex(host.ctl(f"plugin validate {self.libraries}/load.so", 1).text, cure)


if __name__ == "__main__":
    unittest.main()
