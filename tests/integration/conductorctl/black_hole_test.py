"""Links that silently lose large packets: doctor finds them, and a follower of hashicorp/raft logs them."""
# ctest: COST 120
import json
import os
import shutil
import subprocess
import time
import unittest
from pathlib import Path

from rig.go_stores import BLOCK, MODULE
from rig.harness import fetch
from rig.hosts import eventually
from rig.links import Links
from rig.locked import LockedTest
from rig.namespaces import ip
from rig.prebuilt import built_once

HOLE = "mtu_black_hole"


class BlackHoleCase(LockedTest):
    def lose_above(self, size, source, target):
        self.hosts.router.drop_large(source.ip, [target.ip])
        ip(f"route replace {target.ip}/32 dev v{target.ip} mtu lock {size} table 100")

    def set_mtu(self, size, *hosts):
        for host in hosts:
            ip(f"link set v{host.ip} mtu {size}")
            with host.inside():
                ip(f"link set eth0 mtu {size}")

    def await_raft_link(self, host, other, result, tls=False):
        def measured():
            links = json.loads(self.request(host, tls=tls, method="conductor_diagnostics")[1])["result"]["connections"].get("links", [])
            return [link["result"] for link in links if (link["id"], link["port"]) == (other.id, "raft")]
        eventually(lambda: measured() == [result])

    def findings(self):
        found = json.loads(self.hosts.laptop.ctl("doctor --output json", None).stdout)["findings"]
        return "\n".join("{check} {member} {result}: {text} -> {fix}".format(**finding) for finding in found)


class Doctor(BlackHoleCase):
    def test_one_direction_between_standbys_is_found_from_both_ends_and_a_lower_mtu_cures_it(self):
        _, one, other = self.make_hosts(network=True).bootstrap().roles()
        self.lose_above(1499, one, other)
        self.await_raft_link(one, other, HOLE)
        found = eventually(lambda: (text := self.findings()).count("loses large packets") == 2 and text)
        for host, peer in (one, other), (other, one):
            self.assertRegex(found, f"ports {host.id} error: The link between {host.id} and {peer.id} .* -> Lower the MTU")
        self.assertNotIn("every voter could take over", found)
        self.set_mtu(1499, one, other)
        self.await_raft_link(one, other, "ok")
        self.await_raft_link(other, one, "ok")

    def test_a_kernel_that_shrinks_its_segments_hides_nothing(self):
        hosts = self.make_hosts(network=True)
        for host in hosts.all:
            with host.inside():
                Path("/proc/sys/net/ipv4/tcp_mtu_probing").write_text("1")
        _, one, other = hosts.bootstrap().roles()
        self.await_raft_link(one, other, "ok")
        self.lose_above(1400, one, other)
        self.await_raft_link(one, other, HOLE)
        self.await_raft_link(other, one, HOLE)

    def test_jumbo_frames_are_lost_until_icmp_passes(self):
        hosts = self.make_hosts(network=True)
        self.set_mtu(9000, *hosts.all)
        _, one, other = hosts.bootstrap().roles()
        self.lose_above(1500, one, other)
        self.await_raft_link(one, other, HOLE)
        hosts.router.heal()
        hosts.router.add_rules({f"from {one.ip} to {other.ip} lookup 100"})
        self.await_raft_link(one, other, "ok")

    def test_a_stalled_handshake_is_blamed_on_the_link_and_not_on_certificates(self):
        hosts = self.prepare(3, network=True)
        for host in hosts.all:
            self.modes(host, "prefer", "off")
        _, one, other = hosts.bootstrap().roles()
        earlier = len(other.log())
        self.await_raft_link(one, other, "ok")
        self.assertNotRegex(other.log()[earlier:], "event=raft_(tls_refused|unreadable)")
        self.lose_above(700, one, other)  # the test's certificates are small
        self.lose_above(700, other, one)
        found = eventually(lambda: "loses large packets" in (text := self.findings()) and text)
        self.assertNotIn("tls.ca", found)
        self.switch(hosts.all, "require", "off")
        time.sleep(2)  # the member reuses its last result for that long
        self.await_raft_link(one, other, HOLE, tls=True)

    def test_a_long_thin_and_lossy_link_is_no_black_hole_until_it_loses_large_packets(self):
        hosts = self.make_hosts(network=True).bootstrap()
        _, one, other = hosts.roles()
        links = Links(hosts)
        links.set(one, other, round_trip=0.3, mbit=0.5, loss=0.01)
        self.assert_stays(lambda: HOLE not in json.dumps(one.call("conductor_diagnostics")), 5)
        links.set(one, other, largest=1400)
        self.await_raft_link(one, other, HOLE)

    def test_a_frozen_conductor_is_no_black_hole(self):
        _, _, frozen = self.make_hosts(network=True).bootstrap().roles()
        frozen.freeze()
        found = self.findings()
        self.assertIn(f"Restart the conductor of {frozen.id}", found)
        self.assertNotIn("black hole", found)


class GoLeader(BlackHoleCase):
    """seq-1 runs hashicorp/raft and leads."""

    @classmethod
    def setUpClass(cls):
        if not shutil.which("go"):
            raise unittest.SkipTest("Go is not installed")

        def build(folder):
            subprocess.run(["go", "build", "-mod=readonly", "-buildvcs=false", "-o", folder / "gopeer", "."], cwd=MODULE,
                           env=os.environ | {"GOTOOLCHAIN": "local"}, check=True)
            return folder
        cls.program = built_once([file.read_text() for file in (MODULE / "go.mod", *sorted(MODULE.glob("*.go")))], build) / "gopeer"

    def setUp(self):
        self.leader, self.follower = self.make_hosts(2, network=True, patient=False).all
        with self.leader.inside(), open(self.leader.folder / "log", "w", encoding="utf-8") as log:
            self.leader.daemon = subprocess.Popen(
                [self.program, "-id", self.leader.id, "-dir", self.leader.data, "-listen", self.leader.raft, "-bootstrap"],
                stdout=subprocess.PIPE, stderr=log, text=True)
        self.control = "http://" + [self.leader.daemon.stdout.readline() for _ in range(2)][1].split()[1]
        eventually(lambda: "role Leader" in self.command("/state"))
        self.follower.start()
        self.command(f"/add-nonvoter?id={self.follower.id}&addr={self.follower.raft}")
        self.await_raft_link(self.follower, self.leader, "ok")

    def command(self, path, body=None):
        with self.leader.inside():
            return fetch(self.control, path, body)

    def test_the_probe_leaves_no_trace_and_finds_what_only_the_other_member_loses(self):
        earlier = len(self.leader.log())
        time.sleep(2)  # the member reuses its last result for that long
        self.await_raft_link(self.follower, self.leader, "ok")
        self.assertNotIn("[ERROR]", self.leader.log()[earlier:])
        self.lose_above(1499, self.leader, self.follower)
        self.await_raft_link(self.follower, self.leader, HOLE)

    def test_a_follower_that_gets_only_heartbeats_logs_starved_although_they_pause(self):
        self.lose_above(1200, self.leader, self.follower)
        self.command("/load?first=1&count=1", BLOCK.with_name("base-ecotone-ssz-000068-ce8e92.ssz").read_bytes())
        for _ in range(5):
            time.sleep(9)
            if "event=starved" in self.follower.log():
                return
            self.leader.freeze()
            time.sleep(2.5)
            self.leader.thaw()
        self.fail(self.follower.log()[-3000:])


if __name__ == "__main__":
    unittest.main()
