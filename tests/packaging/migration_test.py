"""migration_test.py DIRECTORY: the commands of docs/migration.md, on a unit that has its own user, under real systemd.

It needs root and systemd-nspawn. The old program is op-conductor from CONDUCTOR_PROGRAMS. Without that variable, hashicorp's libraries
write the data, and the old program only holds its lock.
"""
# ctest: STAGE packages
import json
import os
import re
import shutil
import sys
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.go_stores import build_stores
from rig.harness import ROOT, install, rpc
from rig.hosts import HostsTest, eventually
from rig.outside import run

PACKAGES = Path(sys.argv.pop(1)).resolve()
REAL = os.environ.get("CONDUCTOR_PROGRAMS")
THERE, BACK = re.findall(r"```bash\n(.*?)```", (ROOT / "docs/migration.md").read_text(), re.S)
UNIT = "[Service]\nUser=op\nEnvironmentFile=/etc/op-conductor.env\nExecStart=/usr/bin/op-conductor\nRestart=on-failure\n"


class OwnUnit(HostsTest):
    def debian(self):
        """The hosts' network has no way out, so this fetches the packages' dependencies before the test enters it."""
        root = self.work / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", root)
        for file in PACKAGES.glob("conductor[dc]*.deb"):
            shutil.copy(file, root / "srv")
        run("chroot", root, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd dbus;"
            "apt-get install -y --download-only /srv/*.deb")
        return root

    def old_host(self, host, root):
        host.set(RAFT_STORAGE_DIR="/srv/raft", ROLLUP_CONFIG="/srv/rollup.json")
        shutil.copyfile(host.env_file, root / "etc/op-conductor.env")
        (root / "srv/rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        self.stores(root / "srv/raft/seq-1", f"-address {host.raft}")
        (self.work / "op-conductor").write_text("#!/bin/sh\nexec flock /srv/raft/seq-1/raft-log.db sleep 1000\n")
        install(Path(REAL or self.work) / "op-conductor", root / "usr/bin")
        run("chroot", root, *PLAIN, "sh", "-ec", "useradd --system op; chown -R op: /srv/raft")
        (root / "etc/systemd/system/op-conductor.service").write_text(UNIT)
        member = Container(host, root)
        self.addCleanup(member.close)
        member.shell("until systemctl is-active multi-user.target; do sleep 0.2; done; systemctl start op-conductor")
        return member

    def test_there_and_back(self):
        self.stores, root = build_stores(), self.debian()
        host = self.make_hosts(1, block_ms=1000, network=True, patient=False, PEERS_RPC="")[1]  # op-conductor refuses the long timeouts
        member = self.old_host(host, root)

        def follow(commands):
            (member.root / "srv/commands").write_text(commands.replace("sudo ", ""))
            return member.shell("cd /srv; bash -e commands 2>&1")

        def await_leader():
            eventually(lambda: host.call("conductor_leader"))

        old_program = member.shell("sha256sum /usr/bin/op-conductor")
        installation, rest = THERE.split("\n", 1)
        follow(installation)
        self.assertIn("usermod -aG conductord", member.shell("set -a; . /etc/op-conductor.env; ! conductord --check-config 2>&1"))
        self.assertIn("a start as user op would take over", follow(rest))
        await_leader()
        self.assertIn("takeover_done", member.shell("journalctl -u op-conductor"))
        self.assertRegex(member.shell("conductorctl members --env-file /etc/op-conductor.env"), "seq-1 +leader")

        self.assertIn("Done: op-conductor can start", follow(BACK))
        self.assertEqual(member.shell("sha256sum /usr/bin/op-conductor"), old_program)
        self.assertEqual(member.shell("find /srv/raft ! -user op"), "")
        if REAL:
            await_leader()
        member.shell("systemctl stop op-conductor")
        self.assertGreater(self.stores(member.root / "srv/raft/seq-1")["last"], 1)


if __name__ == "__main__":
    unittest.main()
