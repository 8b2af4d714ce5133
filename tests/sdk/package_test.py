"""`cpack` makes a deb and an rpm of a plugin by the commands of the SDK's page. tests/packaging installs such a deb."""
import os
import re
import shutil
import subprocess
import unittest

from rig.case import Case
from rig.harness import BIN, ROOT
from rig.outside import CMAKE, run
from rig.plugin_hosts import TUTORIALS

PAGE = (ROOT / "sdk/README.md").read_text().split("\n## Package it\n")[1].split("\n## ")[0]
OF_SOURCE, OF_LIBRARY = re.findall(r"```cmake\n(.*?)```", PAGE, re.S)
COMMANDS = re.search(r"```shell\n(.*?)```", PAGE, re.S)[1]


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout


@unittest.skipUnless(shutil.which("dpkg-deb") and shutil.which("rpmbuild"), "dpkg-deb or rpmbuild is not installed")
class Packages(Case):
    def packages_of(self, cmake_lists, files):
        run(CMAKE, "--install", BIN.parent, "--component", "sdk", "--prefix", self.work / "sdk")
        for name, content in (files | {"CMakeLists.txt": cmake_lists.encode()}).items():
            (self.work / name).write_bytes(content)
        done = subprocess.run(["bash", "-ec", "umask 002\n" + COMMANDS], cwd=self.work, capture_output=True, text=True, timeout=600, check=False,
                              env=os.environ | {"CMAKE_PREFIX_PATH": str(self.work / "sdk")})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        (deb,), (rpm,) = (list(self.work.glob(f"build/*.{ending}")) for ending in ("deb", "rpm"))
        self.assertIn("conductord-plugin-abi-0 (>= 0.3)", output("dpkg-deb", "--field", deb, "Depends"))
        self.assertIn("conductord-plugin-abi-0 >= 0.3", output("rpm", "-qp", "--requires", rpm))
        self.assertEqual(set(re.findall(r"^(\S+ \S+)", output("dpkg-deb", "--contents", deb), re.M)), {"drwxr-xr-x root/root", "-rw-r--r-- root/root"})
        return deb, rpm

    def test_a_check_with_its_table(self):
        deb, rpm = self.packages_of(OF_SOURCE, {"wallet.cpp": TUTORIALS["wallet"][0].encode(), "wallet.toml": TUTORIALS["wallet"][1].encode()})
        files = ["/etc/conductord/conf.d/wallet.toml", "/usr/lib/conductord/plugins/wallet.so"]
        self.assertEqual(re.findall(r"^-.* \.(/\S+)$", output("dpkg-deb", "--contents", deb), re.M), files)
        self.assertEqual(output("rpm", "-qpl", rpm).split(), files)
        self.assertEqual((output("dpkg-deb", "--info", deb, "conffiles").split(), output("rpm", "-qpc", rpm).split()), (files[:1], files[:1]))

    def test_a_library_that_another_tool_has_built(self):
        deb, rpm = self.packages_of(OF_LIBRARY, {"l1-age.so": (BIN.parent / "lib/conductord/plugins/health-disk.so").read_bytes()})
        self.assertIn(" ./usr/lib/conductord/plugins/l1-age.so\n", output("dpkg-deb", "--contents", deb))
        self.assertEqual(output("rpm", "-qpl", rpm), "/usr/lib/conductord/plugins/l1-age.so\n")


if __name__ == "__main__":
    unittest.main()
