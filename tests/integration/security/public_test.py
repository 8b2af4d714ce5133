#!/usr/bin/env python3
# ctest: COST 90
"""What a caller may do without a credential, by its address."""
import contextlib
import json
import unittest

from rig.addresses import BINARY, COMMIT, PUBLIC_HOSTS, REFUSAL, STRANGER, AddressTest, bearer, call
from rig.harness import response
from rig.hosts import eventually, run_tool
from rig.locked import TOKENS
from rig.namespaces import ip
from rig.rpc_proxy import RpcProxy


class PrivateCluster(AddressTest):
    def test_a_stranger_reads_but_changes_nothing(self):
        hosts = self.prepare(RPC_ADDR="0.0.0.0", CONSENSUS_ADDR="0.0.0.0", RPC_ENABLE_ADMIN="true").bootstrap()
        leader, follower, _ = hosts.roles()
        for body in (call("conductor_pause"), call("conductor_stop"), call("conductor_removeServer", follower.id, 0),
                     call("conductor_transferLeader"), call("conductor_overrideLeader"), call("conductor_reload"),
                     call("conductor_callNode", "admin_stopSequencer"), [call("conductor_leader"), call("conductor_pause")],
                     COMMIT, b"[" + COMMIT + b"]"):
            self.assertRegex(self.send(leader, body), f"{STRANGER} {REFUSAL}.*auth.file.*auth.mode=off")
        self.assertIn(REFUSAL, self.send(leader, b"block", **BINARY))
        self.assertFalse(self.raft_serves(leader) or self.raft_serves(follower))
        self.assertRegex(follower.log(), "port=raft.*tls.mode=off.*event=public_refused")

        for body in (call("conductor_leader"), call("conductor_status"), call("conductor_effectiveConfig"), call("optimism_syncStatus"),
                     call("conductor_callNode", "optimism_syncStatus")):
            self.assertIn("result", json.loads(self.send(leader, body)))
        self.assertNotIn(REFUSAL, self.send(leader, call("miner_setMaxDASize", "0x0", "0x0")))
        self.assertIn('"leader":true', self.send(leader, None, "/leaderz"))

        self.send(follower, [call("conductor_pause")] * 500)
        self.assertLess(follower.log().count("event=public_refused"), 25)
        self.assertFalse(leader.call("conductor_paused") or follower.call("conductor_paused"))
        hosts.laptop.ctl(f"transfer --to {follower.id}")
        self.assert_one_growing_chain()

    def test_the_ways_in(self):
        host = self.prepare(1, PEERS_RPC="", RPC_ADDR="0.0.0.0")[1]
        self.give_file(host)
        host.start()
        self.assertTrue(self.raft_serves(host))
        self.assertNotIn(REFUSAL, self.send(host, COMMIT))
        self.assertIn(REFUSAL, self.send(host, call("conductor_bootstrap")))
        host.ctl("bootstrap --force")
        resume = call("conductor_resume")
        for text in ("", 'auth.mode = "warn"'):
            self.reload(host, text)
            self.assertIn(REFUSAL, self.send(host, resume, fields=bearer("node")))
            self.assertIn(REFUSAL, self.send(host, COMMIT, fields=bearer("monitor")))
            self.assertIn('"result"', self.send(host, resume, fields=bearer("operator")))
            self.assertNotIn(REFUSAL, self.send(host, b"block", BINARY["path"], BINARY["fields"] | bearer("node")))
        for text, rpc, raft in (('auth.mode = "off"', True, False), ('tls.mode = "off"', False, True), ("", False, False)):
            self.reload(host, text)
            self.assertEqual((REFUSAL not in self.send(host, resume), self.raft_serves(host)), (rpc, raft))
            self.assertEqual("stays open to public addresses" in host.ctl("doctor", None).text, rpc or raft)

        # The host's own addresses, also a secondary one. That it may bind any address makes no stranger its own.
        with host.inside():
            ip("address add 198.51.100.1/24 dev eth0", "address add 198.51.100.2/24 dev eth0", "address add 2001:db8::1/64 dev eth0 nodad")
            for family in ("ipv4", "ipv6"):
                with open(f"/proc/sys/net/{family}/ip_nonlocal_bind", "w", encoding="ascii") as setting:
                    setting.write("1")
        for own in ("198.51.100.1", "198.51.100.2", "2001:db8::1"):
            self.assertIn('"result"', self.send(host, resume, place=host.inside, address=own, source=own))
        self.assertIn(REFUSAL, self.send(host, resume))
        ip(f"address add 2001:db8::7/64 dev v{host.ip} nodad")
        self.assertIn(f"2001:db8::7 {REFUSAL}", self.send(host, resume, place=contextlib.nullcontext, address="2001:db8::1"))

        host.stop()
        host.set(COMPAT="go")
        host.start()
        self.assertNotIn(REFUSAL, self.send(host, resume))
        self.assertTrue(self.raft_serves(host))


class RunningClusters(AddressTest):
    def assert_fails_over(self):
        leader, *others = self.hosts.roles()
        self.hosts.await_readiness()
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    def test_public_members_behind_nat(self):
        hosts = self.prepare(place=PUBLIC_HOSTS).bootstrap()
        leader = hosts.leader()
        self.assertIn(REFUSAL, self.send(leader, call("conductor_pause")))
        self.assertIn(REFUSAL, self.send(leader, call("conductor_overrideLeader", True)))
        self.assert_prints(leader.ctl("doctor", None), "The raft port of seq-1 stays open to public addresses")
        for number, host in enumerate(hosts.all, 1):
            self.call_from(host, f"198.51.100.{number}")
        for host in hosts.all:
            host.stop()
            host.start()
        self.assert_fails_over()

    def test_private_members_that_call_from_public_addresses(self):
        # As pods with public addresses behind Services.
        hosts = self.prepare().bootstrap()
        for number, host in enumerate(hosts.all, 1):
            host.stop()
            self.call_from(host, f"198.51.100.{number}")
        for host in hosts.all:
            host.start()
        self.assert_fails_over()

    def test_a_member_that_has_missed_the_leaders_move_to_a_public_address(self):
        hosts = self.prepare(CONSENSUS_ADDR="0.0.0.0", PEERS_RPC="")
        for host in hosts.all:
            host.start()
        hosts.laptop.ctl("bootstrap")
        leader, mover, absent = hosts.roles()
        absent.stop()
        self.call_from(mover, "198.51.100.1")
        leader.call("conductor_addServerAsVoter", mover.id, f"198.51.100.1:{hosts.raft_port}", 0)
        leader.ctl(f"transfer --to {mover.id}")
        leader.crash()
        absent.start()
        self.await_block_from(mover, absent)
        self.assert_one_growing_chain()

    def test_a_name_that_does_not_resolve(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        names = host.folder / "hosts"
        names.write_text(f"{self.hosts.router.address} node.invalid\n")
        (sources := host.folder / "nsswitch.conf").write_text("hosts: files\n")
        host.wrapper = ["unshare", "--mount", "sh", "-c",
                        f'mount --bind "{names}" /etc/hosts && mount --bind "{sources}" /etc/nsswitch.conf && exec "$0"']
        host.set(NODE_RPC=host.node_url.replace(self.hosts.router.address, "node.invalid"))
        host.start()
        host.ctl("bootstrap --force")
        self.assertFalse(self.raft_serves(host))
        names.write_text("")
        eventually(lambda: REFUSAL not in self.send(host, b"block", **BINARY))
        self.assertFalse(self.raft_serves(host))
        self.assertIn(REFUSAL, self.send(host, call("conductor_pause")))


class Overrides(AddressTest):
    def test_another_host_cannot_override_the_node(self):
        hosts = self.prepare(RPC_ENABLE_ADMIN="true", AUTH_MODE="off").bootstrap()
        _, standby, _ = hosts.roles()
        standby.call("conductor_pause")
        standby.call("conductor_overrideLeader", True)
        self.assertIn("own host", json.dumps(response(standby.url, "conductor_callNode", "admin_overrideLeader")))
        self.assertIn('"result"', self.send(standby, call("conductor_callNode", "admin_overrideLeader"), place=standby.inside))

    def survivor(self, proxied=False):
        hosts = self.prepare(RPC_ADDR="0.0.0.0")
        self.give_file(hosts[3])
        hosts.bootstrap()
        if proxied:  # as a Service in front of its pod
            proxy = RpcProxy(self, hosts[3].url, address=hosts.router.address)
            hosts[3].stop()
            hosts[3].set(PEERS_RPC=hosts[3].variables["OP_CONDUCTOR_PEERS_RPC"].replace(hosts[3].url, proxy.url))
            hosts[3].start()
            hosts.await_readiness()
        self.await_block_from(*hosts.all)
        for host in hosts.all[:2]:
            host.crash()
        return hosts[3]

    def test_override_on_asks_before_its_first_change(self):
        survivor = self.survivor()
        nowhere = self.hosts.cluster_file()
        nowhere.write_text(nowhere.read_text().replace(survivor.node_url, f"http://{survivor.ip}:9"))
        for options in ("", f"--cluster {nowhere}"):
            self.assert_prints(self.hosts.laptop.ctl(f"override on seq-3 {options}", 1), "own host", "--token-file", "node_rpc_url")
        self.assertNotRegex(survivor.log(), "conductor_(pause|overrideLeader)")
        (token := self.hosts.folder / "token").write_text(TOKENS["operator"])
        self.hosts.laptop.ctl(f"override on seq-3 --token-file {token}")
        self.assert_one_growing_chain()

    def test_override_on_with_the_nodes_url(self):
        self.survivor()
        self.hosts.laptop.ctl(f"override on seq-3 --cluster {self.hosts.cluster_file()}")
        self.assert_one_growing_chain()

    def test_override_on_at_the_members_host_needs_no_token(self):
        survivor = self.survivor(proxied=True)
        with survivor.inside():
            run_tool(f"override on seq-3 --rpc http://127.0.0.1:{self.hosts.rpc_port}")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
