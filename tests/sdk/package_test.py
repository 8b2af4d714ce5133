"""`cpack` makes a deb and an rpm of a plugin by the commands of the SDK's page. tests/packaging installs such a deb."""
# ctest: COMPILES
import os
import re
import shutil
import subprocess
import unittest

from rig.harness import BIN, ROOT
from rig.hosts import eventually
from rig.outside import CMAKE, run
from rig.plugin_hosts import NETWORK_FILES, TUTORIALS, PluginHostsTest, balance
from rig.servers import Server

PAGE = (ROOT / "sdk/README.md").read_text().split("\n## Package it\n")[1].split("\n## ")[0]
OF_SOURCE, OF_LIBRARY = re.findall(r"```cmake\n(.*?)```", PAGE, re.S)
COMMANDS = re.search(r"```shell\n(.*?)```", PAGE, re.S)[1]


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout


@unittest.skipUnless(shutil.which("dpkg-deb") and shutil.which("rpmbuild"), "dpkg-deb or rpmbuild is not installed")
class Packages(PluginHostsTest):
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
        if shutil.which("lintian"):
            run("lintian", "--fail-on", "error", "--allow-root", deb)
        self.assertEqual(set(re.findall(r"^(\S+ \S+)", output("dpkg-deb", "--contents", deb), re.M)), {"drwxr-xr-x root/root", "-rw-r--r-- root/root"})
        return deb, rpm

    def test_the_package_of_a_check_works_with_the_files_of_each_network(self):
        deb, rpm = self.packages_of(OF_SOURCE, {"wallet.cpp": TUTORIALS["wallet"][0].encode(), "wallet.toml": TUTORIALS["wallet"][1].encode()})
        self.assertEqual(output("rpm", "-qpl", rpm), "/usr/lib/conductord/plugins/wallet.so\n")
        size, = output("rpm", "-qp", "--queryformat", "[%{FILESIZES} ]", rpm).split()
        self.assertRegex(output("dpkg-deb", "--contents", deb), rf" {size} .*/wallet.so", "the rpm has lost the debug information")
        host = self.prepare(1, PEERS_RPC="")[1]
        run("dpkg-deb", "--extract", deb, self.work / "root")
        self.install(self.work / "root/usr/lib/conductord/plugins/wallet.so")
        for file in self.work.glob("root/etc/conductord/conf.d/*"):
            shutil.copy(file, host.folder / "conf.d")
        (host.folder / "conductord.toml").rename(host.folder / "conf.d/trust.toml")
        (host.folder / "conf.d/disk.toml").write_text(NETWORK_FILES["conf.d/disk.toml"].replace("/var/lib/conductord", str(host.folder)))
        l1 = Server(self, balance(5))
        for name, verdict in (("mainnet.toml", "unhealthy"), ("testnet.toml", "healthy")):
            (host.folder / name).write_text(re.sub(r"http://\w+\.example\.org:8545", l1.url, NETWORK_FILES[name]))
            host.set(CONFIG=str(host.folder / name))
            host.start()
            eventually(lambda verdict=verdict: self.check(host, "wallet")["verdict"] == verdict)
            self.assertNotRegex(host.log(), "plugin_left_out|endpoint_replaced")
            host.stop()
        host.start()
        self.assertRegex(self.reload(host, f'[endpoints.l1]\nurl = "{l1.url}/other"\n'), "drop-in.toml:1.*l1.*testnet.toml:4.*event=endpoint_replaced")

    def test_a_plugin_of_a_new_compiler_depends_on_a_daemon_or_a_host_with_its_library(self):
        project = ROOT / "tests/packaging/modern"
        own = 'set(CPACK_DEBIAN_PACKAGE_BREAKS older)\nset(CPACK_RPM_PACKAGE_CONFLICTS older)\nconductor_add_package'
        deb, rpm = self.packages_of((project / "CMakeLists.txt").read_text().replace("conductor_add_package", own),
                                    {"modern.cpp": (project / "modern.cpp").read_bytes()})
        depends, requires = output("dpkg-deb", "--field", deb, "Depends"), output("rpm", "-qp", "--requires", rpm)
        release = re.search(r"conductord-gcc-runtime \(>= (\S+)\) \| libstdc\+\+6 \(>= \1\)", depends)[1]
        self.assertTrue(13 <= float(release) <= float(output("g++", "-dumpfullversion").rpartition(".")[0]), release)
        self.assertIn(f"(conductord-gcc-runtime >= {release} or libstdc++ >= {release})", requires)
        self.assertNotRegex(requires, r"libstdc\+\+\.so|libgcc_s")
        self.assertEqual(output("dpkg-deb", "--field", deb, "Breaks"), f"older, conductord-gcc-runtime (<< {release})\n")
        self.assertCountEqual(output("rpm", "-qp", "--conflicts", rpm).splitlines(), ["older", f"conductord-gcc-runtime < {release}"])

    def test_each_version_of_a_symbol_demands_the_first_release_that_has_it(self):
        script = self.work / "script.cmake"
        script.write_text(f'include("{ROOT}/sdk/cmake/ConductorRuntime.cmake")\nmessage(STATUS "${{CPACK_RPM_PACKAGE_CONFLICTS}}")\n')
        for version, release in (("GLIBCXX_3.4.29", ""), ("GLIBCXX_3.4.30", "12"), ("GCC_13.0.0", "13"), ("CXXABI_1.3.15", "14"),
                                 ("GLIBCXX_3.4.35", "16"), ("GLIBCXX_3.4.36", "16.2"), ("GLIBCXX_3.4.99", "16.3")):
            (self.work / "libhelper.so.1").write_text(f"\0GLIBCXX_3.4\0{version}\0")
            self.assertEqual(output(CMAKE, f"-DCPACK_TEMPORARY_DIRECTORY={self.work}", "-P", script).partition("<")[2].strip(), release, version)

    def test_a_library_that_another_tool_has_built_with_its_table(self):
        deb, rpm = self.packages_of(OF_LIBRARY.replace("l1-age.so", "l1-age.so CONFIG l1.toml"),
                                    {"l1-age.so": (BIN.parent / "lib/conductord/plugins/health-disk.so").read_bytes(), "l1.toml": b""})
        files = ["/etc/conductord/conf.d/l1.toml", "/usr/lib/conductord/plugins/l1-age.so"]
        self.assertEqual(re.findall(r"^-.* \.(/(?!usr/share/)\S+)$", output("dpkg-deb", "--contents", deb), re.M), files)
        self.assertEqual(output("rpm", "-qpl", rpm).split(), files)
        self.assertEqual((output("dpkg-deb", "--info", deb, "conffiles").split(), output("rpm", "-qpc", rpm).split()), (files[:1], files[:1]))


if __name__ == "__main__":
    unittest.main()
