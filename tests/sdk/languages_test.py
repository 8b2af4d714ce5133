"""The same check in C++, Go and Rust is built from the installed SDK, validates, and moves leadership."""
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import PRODUCT, eventually, run_tool
from rig.languages import GO, RUST, l1_block, l1_tables
from rig.outside import build_plugins, install_sdk
from rig.plugin_hosts import PluginHostsTest
from rig.prebuilt import built_once
from rig.servers import Server


def build_by_the_page(language):
    def build(empty):
        sdk = install_sdk(empty / "sdk")
        (folder := empty / "project").mkdir()
        done = subprocess.run(["bash", "-ec", language.commands().replace("/usr/share/conductor-sdk", str(sdk))], cwd=folder,
                              env=os.environ | {"PATH": f"{PRODUCT}:{os.environ['PATH']}", "CONDUCTORCTL_ENV_FILE": "/dev/null"},
                              capture_output=True, text=True, timeout=600, check=False)
        assert done.returncode == 0 and "\nvalid\n" in done.stdout, done.stdout + done.stderr
        (folder / "output").write_text(done.stdout)
        return folder
    return built_once((language.name, (PRODUCT / "conductorctl").stat().st_mtime), build)


@unittest.skipIf("TSAN_OPTIONS" in os.environ, "TSan cannot see how the Go runtime orders its threads")
class Languages(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-languages-")))
        cls.built = build_plugins(cls.folder, examples=["l1_age.cpp"])
        cls.projects = {tool: build_by_the_page(language) for language, tool in ((GO, "go"), (RUST, "cargo")) if shutil.which(tool)}

    def follow_the_page(self, language, tool):
        if not shutil.which(tool):
            self.skipTest(f"{tool} is not installed")
        folder = self.projects[tool]
        example = ROOT / "sdk" / language.name.lower() / "examples/l1-age" / language.source
        self.assertEqual((folder / language.source).read_text(), example.read_text())
        test = example.with_name(language.test)
        self.assertEqual((folder / language.source).with_name(language.test).read_text(), test.read_text())
        self.assertLessEqual(len(test.read_text().splitlines()), 20)
        self.assertRegex((folder / "output").read_text(), r"(?m)^(PASS|test result: ok. 1 passed)")
        self.assert_moves_leadership(example, folder / language.library, language.plugin)

    def assert_moves_leadership(self, source, library, plugin):
        self.assertLessEqual(len(source.read_text().splitlines()), 40)
        hosts = self.prepare(3).bootstrap()
        self.install(library)
        l1 = {host: Server(self, l1_block(time.time())) for host in hosts.all}
        for host in hosts.all:
            self.reload(host, l1_tables(plugin, l1[host].url))
        eventually(lambda: all(self.check(host, "l1-age")["verdict"] == "healthy" for host in hosts.all))
        leader = hosts.leader()
        l1[leader].answer = l1_block(time.time() - 7200)
        self.await_block_from(*(host for host in hosts.all if host is not leader))
        self.assertEqual(self.check(leader, "l1-age")["reason"], "l1.old")
        self.assertRegex(self.metrics(leader), r'age_seconds{plugin="l1-age"} 72\d\d')
        self.assertNotRegex(leader.log(), "plugin_crashed|plugin_meddles")
        self.assert_one_growing_chain()

    def test_cpp(self):
        run_tool(f"plugin validate {self.built}/l1_age.so")
        self.assert_moves_leadership(ROOT / "sdk/examples/l1_age.cpp", self.built / "l1_age.so", "org.example.l1-age")

    def test_go(self):
        self.follow_the_page(GO, "go")

    def test_rust(self):
        self.follow_the_page(RUST, "cargo")


if __name__ == "__main__":
    unittest.main()
