"""The members reach each other through proxies that need seconds for a new connection (docs/formats/wire.md)."""
# ctest: COST 90
import unittest

from rig.locked import LockedTest
from rig.slow_proxy import SlowProxy


class SlowConnections(LockedTest):
    def check_election_and_failover(self, delay, tls_mode=None):
        hosts = self.prepare(3, patient=False)
        proxies = [SlowProxy(self, host.ip, (host.ip, hosts.raft_port)) for host in hosts.all]
        for host, proxy in zip(hosts.all, proxies, strict=True):
            host.set(CONSENSUS_ADVERTISED=proxy.address)
        hosts.bootstrap()
        for host, proxy in zip(hosts.all, proxies, strict=True):
            host.kill()
            proxy.delay = delay
            if tls_mode:
                self.modes(host, tls_mode, "off")
        for host in hosts.all:
            host.start()
        self.assert_one_growing_chain()
        steady = self.expect_steady(gap_s=2)
        self.assert_stays(lambda: len(hosts.active()) == 1, 8)
        steady.end()
        [leader] = hosts.active()
        leader.crash()
        self.await_block_from(*(host for host in hosts.all if host is not leader))
        self.assert_one_growing_chain()

    def test_without_tls(self):
        self.check_election_and_failover(5)

    def test_with_tls_preferred(self):
        self.check_election_and_failover(2.5, "prefer")

    def test_with_tls_required(self):
        self.check_election_and_failover(5, "require")


if __name__ == "__main__":
    unittest.main()
