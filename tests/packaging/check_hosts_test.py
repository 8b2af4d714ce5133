"""packaging/check_hosts.py must find what would not start on an old host. The stage `packages` shows it the real packages."""
import shutil
import subprocess
import sys
import unittest

from rig.case import Case
from rig.harness import BIN, ROOT


@unittest.skipUnless(shutil.which("dpkg-deb"), "dpkg-deb is not installed")
class CheckHosts(Case):
    def refusal(self):
        done = subprocess.run([sys.executable, ROOT / "packaging/check_hosts.py", self.work], capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stdout

    def test_a_folder_without_packages_fails(self):
        self.assertIn("has no packages", self.refusal())

    def test_a_daemon_that_relies_on_the_c_plus_plus_library_of_its_host_fails(self):
        tree = self.work / "tree"
        for folder in ("DEBIAN", "usr/bin"):
            (tree / folder).mkdir(0o755, parents=True)
        shutil.copy(BIN / "conductord", tree / "usr/bin")
        (tree / "DEBIAN/control").write_text("Package: conductord\nVersion: 1\nArchitecture: all\nProvides: libstdc++6\n"
                                             "Maintainer: nobody\nDescription: faulty\n")
        subprocess.run(["dpkg-deb", "-Znone", "--build", tree, self.work], capture_output=True, timeout=300, check=True)
        shown = self.refusal()
        for fault in (r"needs CXXABI_\S+ of libstdc", "lacks a private libgcc_s", "lacks the GCC RUNTIME", "provides a library of GCC"):
            self.assertRegex(shown, fault)


if __name__ == "__main__":
    unittest.main()
