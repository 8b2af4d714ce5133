"""Linux shrinks the congestion window of an idle connection. A leader must prevent that, or each block takes several round trips."""
import unittest

from rig.hosts import HostsTest
from rig.links import Links

BLOCK_BYTES = 300_000
BLOCK_PACKETS = BLOCK_BYTES // 1448


class WarmConnection(HostsTest):
    def test_all_packets_of_a_block_leave_in_one_round_trip(self):
        """In slow start, at most half of them are on the way at once. A stall of the machine can also cool a connection."""
        hosts = self.make_hosts(network=True, patient=False, block_ms=2000, node_flags=[f"--payload-bytes={BLOCK_BYTES}"])
        links = Links(hosts, round_trip=0.1)
        hosts.bootstrap()
        flights = []
        while sum(flight >= 0.9 * BLOCK_PACKETS for flight in flights) < 3:
            self.assertLess(len(flights), 10, f"of a block's {BLOCK_PACKETS} packets, only {flights} were on the way at once")
            leader, *standbys = hosts.roles()
            for standby in standbys:
                links.count(leader, standby)
            self.await_block_from(*hosts.all)
            flights.append(min(links.count(leader, standby).most_in_flight for standby in standbys))
        self.assert_one_chain()

    def test_a_window_that_a_loss_has_narrowed_is_soon_wide_again(self):
        """CUBIC alone would need minutes."""
        hosts = self.make_hosts(network=True, block_ms=2000, node_flags=[f"--payload-bytes={BLOCK_BYTES}"], LOG_FORMAT="logfmt")
        links = Links(hosts, round_trip=0.1)
        hosts.bootstrap()
        leader, *standbys = hosts.roles()
        earlier, elections = [len(host.log()) for host in hosts.all], self.elections_won()
        links.set(loss=0.02)
        for _ in range(2):
            self.await_block_from(leader)
        links.set(loss=0)
        flights = [0]
        while flights[-1] < 0.9 * BLOCK_PACKETS:
            self.assertLess(len(flights), 20, f"of a block's {BLOCK_PACKETS} packets, only {flights} were on the way at once")
            for standby in standbys:
                links.count(leader, standby)
            self.await_block_from(leader)
            flights.append(max(links.count(leader, standby).most_in_flight for standby in standbys))
        self.assertEqual(self.elections_won(), elections)
        for host, start in zip(hosts.all, earlier, strict=True):
            self.assertNotRegex(host.log()[start:], "lvl=(warn|error).*event=(raft|peer|tls)")
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
