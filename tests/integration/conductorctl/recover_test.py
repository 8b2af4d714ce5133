"""`conductorctl recover` is refused where it would make a second cluster."""
import unittest

from rig.hosts import HostsTest, eventually


class Recover(HostsTest):
    def test_it_is_refused_while_a_conductor_leads_that_the_log_does_not_list(self):
        hosts = self.make_hosts(4).bootstrap()
        survivor, newcomer = hosts[1], hosts[4]
        for host in hosts.all[:3]:
            host.kill()
        newcomer.set(RAFT_BOOTSTRAP="true", PEERS_RPC="")
        newcomer.start()
        eventually(lambda: newcomer.call("conductor_leader"))
        survivor.set(PEERS_RPC=",".join(f"{host.id}={host.url}" for host in hosts.all))
        self.assert_prints(survivor.ctl("recover --i-fenced-the-others", 1), "seq-4", "leads a cluster",
                           "If that cluster produces")

    def test_it_is_refused_on_a_member_that_was_removed(self):
        hosts = self.make_hosts().bootstrap()
        removed = hosts.leader()  # only a leader is sure to store its own removal
        removed.call("conductor_removeServer", removed.id, 0)
        for host in hosts.all:
            host.kill()
        self.assert_prints(removed.ctl("recover --i-fenced-the-others", 1), f"does not list {removed.id}")


if __name__ == "__main__":
    unittest.main()
