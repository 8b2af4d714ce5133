"""A cluster with slow disks and long links.

It has the default timeouts, and runs alone because they leave little room for stalls. With CONDUCTOR_SLOW=1 it is
at the bounds of docs/limits.md#slow-disks-and-long-links, where a handshake has 350 ms to spare. Otherwise it has a margin
for stalls of the machine. SLOW_FLUSH_MS, SLOW_ROUND_TRIP_MS and SLOW_TLS (off or prefer) set other figures.
"""
# ctest: RUN_SERIAL ON
import os
import re
import time
import unittest

from rig.certificates import Authority
from rig.harness import SLOW
from rig.hosts import HostsTest, eventually
from rig.links import Links

FLUSH_MS = int(os.environ.get("SLOW_FLUSH_MS", "400" if SLOW else "150"))
ROUND_TRIP_MS = int(os.environ.get("SLOW_ROUND_TRIP_MS", "300" if SLOW else "100"))
TLS = os.environ.get("SLOW_TLS", "prefer")


class SlowTest(HostsTest):
    def start_hosts(self):
        hosts = self.make_hosts(3, block_ms=2000 if FLUSH_MS > 150 else 1000, network=True, patient=False)
        Links(hosts, round_trip=ROUND_TRIP_MS / 1000)
        authority = Authority(hosts.folder / "certificates")
        disks = []
        for host in hosts.all:
            own = authority.member(host.id)
            settings = host.folder / "security.toml"
            settings.write_text(f'[tls]\nmode = "{TLS}"\nca = "{authority.cert}"\ncert = "{own.cert}"\nkey = "{own.key}"\n')
            host.set(CONFIG=str(settings))
            disks.append(host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS"))
            host.start()
        # Only now: a member serves no handshake while it creates its store, so its peers would fall back for a moment.
        for disk in disks:
            disk.write_text(f"slow {FLUSH_MS}")
        return hosts

    def tls_failures(self):
        return [line for host in self.hosts.all for line in host.log().splitlines() if re.search("event=(rpc_tls_fallback|raft_tls_failed)", line)]

    def test_the_cluster_forms_hands_over_and_outlives_its_leader(self):
        hosts = self.start_hosts()
        hosts[1].ctl("bootstrap")
        self.await_block_from(*hosts.all)
        for host in hosts.all:
            eventually(lambda host=host: all(peer["protocol"] for peer in host.call("conductor_peers")))

        steady = self.expect_steady(elections=1)
        first = hosts.leader()
        second = next(host for host in hosts.all if host is not first)
        first.ctl(f"transfer --to {second.id}")
        self.await_block_from(second)
        steady.end()

        self.assertEqual(self.tls_failures(), [])
        second.kill()
        killed = time.monotonic()
        self.await_block_from(*(host for host in hosts.all if host is not second))
        print(f"the next block came {time.monotonic() - killed:.1f} s after the leader was killed")
        self.assert_one_chain()
        # The kill can cut a handshake with that member.
        self.assertEqual([line for line in self.tls_failures() if second.ip not in line], [])


if __name__ == "__main__":
    unittest.main()
