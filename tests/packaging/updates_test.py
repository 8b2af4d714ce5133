"""updates_test.py DIRECTORY: apt updates a member's host, which has real systemd, and needrestart in its automatic mode.

It needs root and systemd-nspawn.
"""
# ctest: STAGE packages
import json
import re
import shutil
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import ROOT, rpc
from rig.hosts import HostsTest
from rig.outside import run

PACKAGES = Path(sys.argv.pop(1)).resolve()
DEBS = [next(PACKAGES.glob(f"{name}_*.deb")) for name in ("conductord", "conductord-plugins", "conductorctl")]
VERSION = re.search(r"_(.*)-", DEBS[0].name)[1]
NEXT = VERSION[:-1] + "9"
COMMANDS = textwrap.dedent(re.search(r"```\n(.*?) *```", (ROOT / "docs/upgrade.md").read_text(), re.S)[1]).replace("sudo ", "")


def repack(deb, version, folder):
    """The same package as another version. If that has the same length, the programs and libraries report it too."""
    with tempfile.TemporaryDirectory() as work:
        run("dpkg-deb", "-R", deb, tree := Path(work, "tree"))
        for file in tree.rglob("*"):
            if file.is_file() and not file.is_symlink() and (len(version) == len(VERSION) or file.name == "control"):
                file.write_bytes(file.read_bytes().replace(VERSION.encode(), version.encode()))
        run("dpkg-deb", "-Znone", "-b", tree, folder / deb.name.replace(VERSION, version))


class Updates(HostsTest):
    def setUp(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", root)
        for deb in DEBS:
            shutil.copy(deb, root / "srv")
        run("chroot", root, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd dbus needrestart /srv/*.deb;"
            "apt-get install -y --reinstall --download-only libssl3")
        (root / "etc/needrestart/conf.d/automatic.conf").write_text("$nrconf{restart} = 'a';\n")
        (root / "etc/apt/apt.conf.d/yes").write_text('APT::Get::Assume-Yes "true";\nAPT::Get::allow-downgrades "true";\n')
        for deb in DEBS:
            for version in ("0.9.0", NEXT):
                repack(deb, version, root / "srv")
        host = self.make_hosts(1, network=True, PEERS_RPC="", NETWORK="our-chain", RAFT_STORAGE_DIR="/var/lib/conductord")[1]
        self.member = member = Container(host, root)
        self.addCleanup(member.close)
        (member.root / "srv/rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
        member.shell("until systemctl is-active multi-user.target; do sleep 0.2; done; conductorctl profile create our-chain /srv/rollup.json;"
                     "systemctl enable --now conductord")

    def process(self):
        return self.member.shell("systemctl show -P MainPID conductord").strip()

    def upgrade(self, version):
        (self.member.root / "srv/commands").write_text(re.sub("VERSION=.*", f"VERSION={version}", COMMANDS))
        return self.member.shell("cd /srv; bash commands 2>&1 || echo FAILED")

    def test_apt_restarts_nothing_and_installs_the_named_version(self):
        shell, process = self.member.shell, self.process()
        self.assertEqual(shell(f"readlink /proc/{process}/ns/user"), shell("readlink /proc/1/ns/user"))
        self.assertIn("FAILED", self.upgrade("1.2.3"))
        output = self.upgrade(NEXT)
        self.assertNotIn("FAILED", output)
        self.assertRegex(output, r"(?s)deferred.*systemctl restart conductord.service")
        self.assertIn(NEXT, shell("conductord --version"))
        shell("systemctl reload conductord; apt-get install --reinstall libssl3")
        self.assertEqual(self.process(), process)

        shell("rm /etc/needrestart/conf.d/conductord.conf; apt-get install --reinstall libssl3")
        self.assertNotEqual(self.process(), process, "needrestart does nothing here, so the test proves nothing")


if __name__ == "__main__":
    unittest.main()
