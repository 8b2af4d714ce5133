"""The arm64 packages under qemu-user, beside the amd64 build: arm64_test.py PACKAGES SYSROOT."""
# ctest: STAGE arm64
import json
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from rig.hosts import PRODUCT, HostsTest, eventually

PACKAGES, SYSROOT = (Path(sys.argv.pop(1)).resolve() for _ in range(2))
UNPACK = {"deb": 'dpkg-deb --extract "$0" .', "rpm": 'rpm2cpio "$0" | cpio --extract --make-directories --quiet'}


def stored_head(host):
    return host.call("conductor_status")["storedHead"]


class Arm64(HostsTest):
    def emulated(self, kind):
        """Unpacks the packages of one format. Returns a folder with scripts that start their programs."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for package in PACKAGES.rglob(f"*.{kind}"):
            subprocess.run(["sh", "-c", UNPACK[kind], package], cwd=folder, check=True)
        for name in ("conductord", "conductorctl"):
            command = shlex.join(["qemu-aarch64", "-L", str(SYSROOT), str(folder / "usr/bin" / name)])
            (folder / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            (folder / name).chmod(0o755)
        return folder

    def test_each_architecture_opens_the_data_of_the_other(self):
        hosts = self.make_hosts(block_ms=500).bootstrap()
        for programs in (self.emulated("rpm"), PRODUCT):
            for _ in range(5):
                self.await_block_from(*hosts.all)
            hosts[1].ctl("pause --all")
            hosts[1].ctl("sequencer stop")
            newest = hosts.published()[-1]["hash"]
            eventually(lambda newest=newest: all(stored_head(host)["hash"] == newest for host in hosts.all))
            for host in hosts.all:
                host.kill()
            # No member of the first architecture is left that could repair a log.
            for host in hosts.all:
                host.program = programs / "conductord"
                host.start()
            eventually(lambda newest=newest: all((stored_head(host) or {}).get("hash") == newest for host in hosts.all))
            hosts.leader()
            hosts[1].ctl("resume --all")
            self.assert_one_growing_chain()
        for host in hosts.all:
            self.assertNotRegex(host.log(), "damage|corrupt|checksum")

    def test_a_mixed_cluster_fails_over_to_the_arm64_member_and_back(self):
        programs = self.emulated("deb")
        hosts = self.make_hosts(block_ms=500)
        hosts[3].program = programs / "conductord"
        hosts.bootstrap()
        hosts[2].sim("peerCount", 0)  # so that only the arm64 member is fit to lead
        self.problem(hosts[1], "unhealthy")
        hosts[1].crash()
        self.await_block_from(hosts[3])
        hosts[1].start()
        hosts[2].sim("peerCount", 2)

        def status():
            return subprocess.run([programs / "conductorctl", "status", "--rpc", hosts[3].url, "--output", "json"],
                                  env={}, stdout=subprocess.PIPE, check=False)
        eventually(lambda: status().returncode == 0)
        self.assertEqual([row["role"] for row in json.loads(status().stdout)["members"]], ["follower", "follower", "leader"])
        hosts[3].crash()
        self.await_block_from(hosts[1], hosts[2])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
