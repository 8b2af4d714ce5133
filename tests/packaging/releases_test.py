"""releases_test.py OLD NEW: the debs of one release are installed over the running daemons of the other, in both directions.

The three members run under systemd in a bare Debian 12, whose C++ library is older than that of NEW. It needs root, and a
Debian 12 as its host, whose g++ stands for the compiler of a plugin's author.
"""
# ctest: STAGE upgrade
import json
import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import ROOT
from rig.hosts import eventually
from rig.outside import CMAKE, install_sdk, run
from rig.plugin_hosts import QUICK, PluginHostsTest

OLD, NEW = (Path(sys.argv.pop(1)).resolve() for _ in range(2))
PLUGINS = "usr/local/lib/conductord/plugins"
INSTALL = "apt-get install -y --no-install-recommends --allow-downgrades"
RELEASED = ["disk_space.cpp", "node_peers.cpp", "load.c", "memory_driver.cpp", "preferred.cpp", "devnet.cpp"]


def advice(name, plugin, options=""):
    return f'[[health]]\nname = "{name}"\nplugin = "{plugin}"\nrole = "advice"\n{QUICK}\noptions = {{ {options} }}\n'


class Releases(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.template = root = folder / "root"
        os.umask(0o022)
        run(ROOT / "tests/packaging/bare-debian", "12", root)
        for name, packages in (("old", OLD), ("new", NEW)):
            (root / "srv" / name).mkdir()
            for package in ("conductord", "conductord-plugins", "conductorctl"):
                shutil.copy(next(packages.glob(f"{package}_*.deb")), root / "srv" / name)
        run("chroot", root, *PLAIN, "sh", "-ec", f"apt-get update; {INSTALL} systemd procps /srv/old/*.deb")

        (root / PLUGINS).mkdir(parents=True)
        run("tar", "-C", folder, "-xf", ROOT / "tests/released/0.14/sdk-sources.tar.gz")
        examples = install_sdk(folder / "sdk") / "examples"
        for source, headers in [*((folder / "examples" / name, folder) for name in RELEASED), (examples / "l1_age.cpp", folder / "sdk")]:
            compiler = ["/usr/bin/gcc"] if source.suffix == ".c" else ["/usr/bin/g++", "-std=c++17"]
            run(*compiler, "-shared", "-fPIC", "-fvisibility=hidden", f"-I{headers}/include", source,
                f"-Wl,-z,nodelete,--version-script={folder}/plugin.map", "-o", root / PLUGINS / f"{source.stem}.so")
        run(CMAKE, "-S", ROOT / "tests/packaging/modern", "-B", folder / "modern", f"-DCMAKE_PREFIX_PATH={folder}/sdk")
        run(CMAKE, "--build", folder / "modern", "--target", "package")
        shutil.copy(next(folder.glob("modern/*.deb")), root / "srv/modern.deb")

    def start_members(self):
        self.hosts = hosts = self.make_hosts(block_ms=1000, network=True, patient=False)
        self.members = {}
        for host in hosts.all:
            self.members[host] = member = Container(host, self.template)
            self.addCleanup(member.close)
            host.set(RAFT_STORAGE_DIR="/var/lib/conductord")
            shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
            (member.root / "etc/conductord/conductord.toml").write_text(
                advice("released", "org.example.disk-space", 'path = "/", min_free = "1MiB"')
                + advice("of-host", "org.example.l1-age", 'l1 = "execution", max_age = "1h"'))
            member.shell("until systemctl is-active multi-user.target; do sleep 0.2; done; systemctl enable --now conductord")
        self.members[hosts[1]].shell("conductorctl bootstrap")
        self.assert_one_growing_chain()

    def checks(self, member):
        report = json.loads(member.shell("conductorctl health --output json || true"))
        host = next(host for host, each in self.members.items() if each is member)
        return {check["instance"]: check for row in report["members"] if row["id"] == host.id for check in row["checks"]}

    def add_check(self, member, name, table, verdict="healthy"):
        with open(member.root / "etc/conductord/conductord.toml", "a", encoding="utf-8") as file:
            file.write(table)
        member.shell("systemctl reload conductord")
        eventually(lambda: self.checks(member).get(name, {}).get("verdict") == verdict)

    def kill_plugins(self, member):
        """Every plugin's process must return, and report again."""
        def processes():
            return set(member.shell("pgrep -x conductor-child || true").split())
        before = processes()
        self.assertGreaterEqual(len(before), 2)
        member.shell("pkill -KILL -x conductor-child")
        eventually(lambda: len(processes() - before) == len(before))
        eventually(lambda: all(self.checks(member)[name]["verdict"] == "healthy" for name in ("released", "of-host")))

    def install_over(self, release, name, table):
        """`table` names a bundled plugin that the running daemons have not loaded yet."""
        for member in self.members.values():
            daemon = member.shell("systemctl show -p MainPID conductord")
            member.shell(f"{INSTALL} /srv/{release}/*.deb")
            self.kill_plugins(member)
            self.add_check(member, name, table)
            self.kill_plugins(member)
            self.assertEqual(member.shell("systemctl show -p MainPID conductord"), daemon)
        self.assert_one_growing_chain()
        for member in self.members.values():
            member.shell("conductorctl drain --yes; systemctl restart conductord; conductorctl undrain")
        self.assert_one_growing_chain()

    def has_modern(self, member):
        return (member.root / "usr/lib/conductord/plugins/modern.so").exists()

    def test_an_upgrade_a_failover_and_a_rollback(self):
        self.start_members()
        first = self.members[self.hosts[1]]
        self.assertIn("conductord-gcc-runtime", first.shell(f"! {INSTALL} /srv/modern.deb 2>&1"))
        self.assertFalse(self.has_modern(first))

        self.install_over("new", "disk", advice("disk", "io.conductord.disk", 'paths = ["/"], min_free = "1MiB"'))
        for library in (first.root / PLUGINS).iterdir():
            options = {"disk_space": "--set path=/"}.get(library.stem, "")
            self.assertRegex(first.shell(f"conductorctl plugin validate /{PLUGINS}/{library.name} {options}"), "(?m)^valid$")
        first.shell(f"{INSTALL} /srv/modern.deb; cp /etc/conductord/conductord.toml /srv")
        self.add_check(first, "modern", advice("modern", "org.example.modern"), "unhealthy")
        self.assertEqual(self.checks(first)["modern"]["detail"], "a third is 0.333")
        first.shell("cp /srv/conductord.toml /etc/conductord; systemctl reload conductord")

        (leader,) = self.hosts.active()
        self.members[leader].shell("systemctl kill --signal=KILL conductord")
        self.await_block_from(*(host for host in self.hosts.all if host is not leader))
        eventually(lambda: "survives the loss of 1" in first.shell("conductorctl status || true"))

        self.install_over("old", "script", advice("script", "io.conductord.exec", 'command = ["/bin/true"]'))
        self.assertFalse(self.has_modern(first), "the rollback has left a plugin that its daemon cannot load")


if __name__ == "__main__":
    unittest.main()
