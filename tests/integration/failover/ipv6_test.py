"""A host whose only address besides loopback is one of IPv6."""
import unittest

from rig.hosts import HostsTest
from rig.namespaces import ip, leave_the_real_network


class OnlyIpv6(HostsTest):
    def test_localhost_reaches_a_node_on_ipv4(self):
        leave_the_real_network()
        ip("link add eth0 type veth peer name eth1", "address add fd00::1/64 dev eth0 nodad", "link set eth0 up", "link set eth1 up")
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.set(NODE_RPC=host.node_url.replace("127.0.0.1", "localhost"), EXECUTION_RPC=host.engine_url.replace("127.0.0.1", "localhost"))
        host.sim("peerCount", 1)
        host.start()
        host.ctl("bootstrap --force")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
