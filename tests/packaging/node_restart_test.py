"""node_restart_test.py DIRECTORY: the drop-in of docs/nodes.md, under real systemd, with the debs and three nodes like Base's.

It needs root and systemd-nspawn. The nodes run outside the containers, and a unit inside passes its restart on.
"""
# ctest: STAGE packages
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import ROOT
from rig.hosts import HostsTest, eventually
from rig.outside import run

PACKAGES = Path(sys.argv.pop(1)).resolve()
PATH, DROP_IN = re.search(r"```ini\n# (\S+)\n(.*?)```", (ROOT / "docs/nodes.md").read_text(), re.S).groups()
NODE_UNIT = """[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=curl -sf --json @/srv/restart.json {url}
"""


class NodeRestart(HostsTest):
    def start_members(self):
        template = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", template)
        for file in PACKAGES.glob("conductor[dc]*.deb"):
            shutil.copy(file, template / "srv")
        run("chroot", template, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd curl /srv/*.deb")
        (template / PATH[1:]).parent.mkdir()
        (template / PATH[1:]).write_text(DROP_IN)
        (template / "srv/restart.json").write_text('{"jsonrpc": "2.0", "id": 1, "method": "sim_restart", "params": [0]}')
        members = {}
        for host in self.make_hosts(block_ms=500, network=True, node="base").all:
            member = members[host] = Container(host, template)
            self.addCleanup(member.close)
            host.set(RAFT_STORAGE_DIR="/var/lib/conductord")
            shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
            (member.root / "etc/systemd/system/base-consensus.service").write_text(NODE_UNIT.format(url=host.control_url))
            member.shell("until systemctl is-active multi-user.target; do sleep 0.2; done; systemctl start base-consensus conductord")
        members[self.hosts[1]].shell("conductorctl bootstrap")
        return members

    def test_three_crashes_leave_three_usable_members_and_neither_a_planned_restart_nor_a_typo_restarts_the_node(self):
        members = self.start_members()
        node_run = "systemctl show -P InvocationID base-consensus"
        for host, member in members.items():
            member.shell(f"conductorctl transfer --to {host.id}")
            self.await_block_from(host)
            before = member.shell(node_run)
            member.shell("systemctl kill --kill-whom=main -s KILL conductord")
            self.await_block_from(*(other for other in members if other is not host))
            eventually(lambda member=member: "survives the loss of 1" in member.shell("conductorctl status || true"))
            self.assertNotEqual(member.shell(node_run), before)
        for host, member in members.items():
            member.shell(f"conductorctl transfer --to {host.id}")
            self.await_block_from(host)
            before = member.shell(node_run)
            member.shell("systemctl restart conductord")
            eventually(lambda member=member: "survives the loss of 1" in member.shell("conductorctl status || true"))
            self.assertEqual(member.shell(node_run), before)
        member.shell("echo OP_CONDUCTOR_RPC_PORT=eight >> /etc/conductord/conductord.env; ! systemctl restart conductord")
        eventually(lambda: int(member.shell("systemctl show -P NRestarts conductord")) >= 2)
        self.assertEqual(member.shell(node_run), before)
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
