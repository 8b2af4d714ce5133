"""A follower returns on a link that carries the chain, but no append of the full size in time."""
# ctest: COST 80
import unittest

from rig.harness import until
from rig.hosts import HostsTest, eventually
from rig.links import Links


class ThinLink(HostsTest):
    def test_a_follower_that_returns_catches_up(self):
        hosts = self.make_hosts(network=True, block_ms=250, node_flags=["--payload-bytes=200000"], STORAGE_RETAIN_BYTES="64MiB")
        links = Links(hosts, round_trip=0.02)
        hosts.bootstrap()
        leader, away, _ = hosts.roles()

        def stored(host):
            return (host.call("conductor_status")["storedHead"] or {"number": 0})["number"]
        last = stored(away)
        away.kill()
        eventually(lambda: stored(leader) > last + 22)
        leader.call("conductor_pause")
        leader.sim("stall", True)
        links.set(mbit=2.4)  # so 4 MB take 14 s
        away.start()
        until(lambda: stored(away) == stored(leader), 90)
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
