#!/usr/bin/env python3
# ctest: COST 120
"""All settings name private addresses, but nodes or members call from public ones (docs/design/rpc.md#public-addresses)."""
import unittest

from rig.addresses import BINARY, REFUSAL, AddressTest
from rig.hosts import eventually
from rig.namespaces import ip

NAT = "198.51.100."


class NatTest(AddressTest):
    def hide_nodes(self, *hosts):
        """Their nodes, which run in the router's namespace, call the conductor from a public address from now on."""
        ip(f"address replace {NAT}254/32 dev lo", *(f"route replace {host.ip}/32 dev v{host.ip} src {NAT}254" for host in hosts))
        for host in hosts:
            host.sim("conductor", host.url)

    def hide_member(self, host):
        """NAT gives its new Raft connections a public address. Its routes and its other connections stay private."""
        source = NAT + host.ip.rpartition(".")[2]
        ip(f"route replace {source}/32 dev v{host.ip}")
        with host.inside():
            ip(f"address add {source}/32 dev eth0", f"route add default via {self.hosts.router.address} dev eth0 onlink src {source} table 7",
               f"rule add ipproto tcp dport {self.hosts.raft_port} table 7")

    def is_shut(self, host):
        return REFUSAL in self.send(host, b"block", **BINARY) and not self.raft_serves(host)


class Commits(NatTest):
    def test_the_chain_begins_and_fails_over(self):
        hosts = self.prepare(CONTROL_BLOCK_TIMEOUT="2s").bootstrap()
        hosts.await_readiness()
        first = hosts.leader()
        self.hide_nodes(*hosts.all)
        self.await_block_from(*(host for host in hosts.all if host is not first))
        leader, *others = hosts.roles()
        self.assertEqual(leader.log().count("event=block_overdue"), 0)
        self.assert_prints(leader.ctl("doctor", None), f"The rpc port of {leader.id} stays open to public addresses, because its last commit")
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    def test_a_sole_voter_names_the_refusal_and_then_serves_its_node(self):
        host = self.prepare(1, PEERS_RPC="", CONTROL_BLOCK_TIMEOUT="12s", HEALTHCHECK_UNSAFE_INTERVAL="7200")[1]
        host.start()
        host.ctl("bootstrap --force")
        for _ in range(10):
            self.await_block_from(host)
        self.hide_nodes(host)
        problem = self.problem(host, "chain_stalled")
        self.assertRegex(problem["text"], f"just refused a commit.*{NAT}254 {REFUSAL}")
        self.assertIn("as the refusal says", problem["fix"])
        self.assert_one_growing_chain()

        # The first private commit shuts the port again.
        ip(f"route replace {host.ip}/32 dev v{host.ip} src {self.hosts.router.address}")
        host.sim("conductor", host.url)
        eventually(lambda: self.is_shut(host))


class Members(NatTest):
    def test_members_behind_nat_fail_over(self):
        hosts = self.prepare().bootstrap()
        leader, *others = hosts.roles()
        for host in others:
            host.stop()
            self.hide_member(host)
            host.start()
        leader.node.kill()
        self.await_block_from(*others)
        eventually(lambda: f"The raft port of {leader.id} stays open" in leader.ctl("doctor", None).text)
        self.assert_one_growing_chain()


class Strangers(NatTest):
    def test_they_stay_out_at_a_transfer_a_stop_and_while_a_standby_is_down(self):
        hosts = self.prepare(patient=False).bootstrap()
        hosts.await_readiness()
        hosts.leader().call("conductor_transferLeader")
        self.assert_stays(lambda: all(map(self.is_shut, hosts.all)), 7)
        leader, down, other = hosts.roles()
        down.kill()
        leader.call("conductor_pause")
        leader.restart_node_between_blocks()
        self.assert_stays(lambda: self.is_shut(leader) and self.is_shut(other), 13)
        down.start()
        self.assert_stays(lambda: self.is_shut(leader) and self.is_shut(other), 2)
        self.assertNotIn("stays open", leader.ctl("doctor", None).text)

    def test_they_stay_out_between_long_blocks_and_rare_polls(self):
        hosts = self.prepare(block_ms=8000, PEERS_POLL_INTERVAL="12s", HEALTHCHECK_UNSAFE_INTERVAL="7200").bootstrap()
        target = hosts.roles()[1]
        hosts.leader().call("conductor_transferLeaderToServer", target.id, target.raft)
        self.assert_stays(lambda: all(map(self.is_shut, hosts.all)), 20)


if __name__ == "__main__":
    unittest.main()
