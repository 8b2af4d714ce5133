"""A firewall forgets the open Raft connections, and a slow member looks the same. `./dev bench faults` measures the gap."""
# ctest: COST 90
import time
import unittest

from rig.certificates import Authority
from rig.hosts import HostsTest, eventually
from rig.links import Links


class Firewall(HostsTest):
    def prepare(self, tls, **options):
        hosts = self.make_hosts(network=True, **options)
        authority = Authority(hosts.folder / "certificates")
        for host in hosts.all:
            own = authority.member(host.id)
            settings = host.folder / "security.toml"
            settings.write_text(f'[tls]\nmode = "{tls}"\nca = "{authority.cert}"\ncert = "{own.cert}"\nkey = "{own.key}"\n')
            host.set(CONFIG=str(settings))
        return hosts

    def connections(self):
        return self.hosts.router.connections(self.hosts.raft_port)

    def assert_no_forgotten_connection_stays(self, tls, stall=False):
        hosts = self.prepare(tls).bootstrap()
        for host in hosts.roles()[1:]:  # a member opens most of its connections when it first leads
            host.ctl(f"transfer --to {host.id}")
        follower = hosts.roles()[1]
        forgotten = hosts.router.forget_connections(hosts.raft_port)
        self.assertGreater(len(forgotten), 12)
        if stall:  # a follower asks for reports within 1 s, and that request times out 2 s later
            time.sleep(1.2)
            follower.freeze()
            time.sleep(2)
            follower.thaw()
        eventually(lambda: forgotten.isdisjoint(self.connections()))
        self.assert_one_growing_chain()

    def test_no_forgotten_connection_stays_for_a_later_election(self):
        self.assert_no_forgotten_connection_stays("off")

    def test_no_forgotten_connection_with_tls_stays(self):
        self.assert_no_forgotten_connection_stays("prefer")

    def test_no_forgotten_connection_stays_if_a_stall_hides_the_timeout(self):
        self.assert_no_forgotten_connection_stays("prefer", stall=True)

    def test_a_disk_that_hangs_costs_neither_an_election_nor_the_connections_that_work(self):
        hosts = self.prepare("prefer")
        Links(hosts, round_trip=0.1)
        disks = {host: host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS") for host in hosts.all}
        leader, slow, _ = hosts.bootstrap().roles()

        def of_leader():
            return {end for end in self.connections() if end[0] == leader.ip}

        before = eventually(lambda: len(found := of_leader()) == 8 and found)
        self.expect_steady()
        disks[slow].write_text("hold")
        leader.await_log("no answer in time")
        # Only those for appends and votes are replaced, and both are open again before an election needs them.
        eventually(lambda: len(found := of_leader()) == 8 and len(before - found) == 2)
        disks[slow].write_text("")
        self.assert_one_growing_chain()

    def test_a_link_that_is_too_thin_for_the_blocks_causes_no_election(self):
        hosts = self.prepare("prefer", node_flags=["--payload-bytes=100000"])
        links = Links(hosts)
        leader, slow, _ = hosts.bootstrap().roles()
        self.expect_steady()
        links.set(slow, mbit=0.15, shared=False, queue=3)
        leader.await_log("no answer in time")
        self.assert_stays(lambda: leader.call("conductor_leader"), 6)
        links.set(slow, mbit=0)
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
