"""If Raft works, the diagnosis works: clusters in which no host reaches another one's RPC port."""
import json
import socket
import time
import unittest

from rig.harness import fetch
from rig.hosts import eventually
from rig.locked import CREDENTIALS
from rig.plugin_hosts import CHAT, PluginHostsTest
from rig.servers import Server

QUIET_S = 14


class PrivatePorts(PluginHostsTest):
    def cluster(self):
        hosts = self.prepare(3, block_ms=200, network=True).bootstrap()
        self.chat = Server(self, address=hosts.router.address)
        return hosts

    def add_chat(self):
        for host in self.hosts.all:
            self.reload(host, CHAT.replace("https://chat.example.org", self.chat.url).replace('"elected", ', ""))

    def drop_rpc_between_hosts(self):
        self.hosts.cut(self.hosts[1], ports="rpc")
        self.hosts.cut(self.hosts[2], self.hosts[3], "rpc")

    def posts(self):
        return [(post["kind"], post["code"], post["member"]) for post in self.chat.accepted()]

    def test_with_ports_on_loopback_every_member_sees_all_others(self):
        hosts = self.cluster()
        for host in hosts.all:
            host.kill()
            host.set(RPC_ADDR="127.0.0.1")
            host.sim("conductor", "")  # the nodes run outside the hosts, and cannot commit to such a port
        for host in hosts.all:
            host.start()

        def sees_all(host):
            status = json.loads(host.ctl("status -o json", None).stdout)
            return {member["role"] for member in status["members"]} == {"leader", "follower"}
        eventually(lambda: all(sees_all(host) for host in hosts.all))
        self.assertNotIn("RPC port of", hosts[1].ctl("doctor", None).stdout)

    def test_behind_a_firewall_every_member_shows_the_same_cluster(self):
        hosts = self.cluster()
        self.drop_rpc_between_hosts()
        self.add_chat()
        for host in hosts.all:
            self.assert_prints(host.ctl("status"), "seq-1 leads. The cluster survives the loss of 1")
            self.assertIn("The cluster is healthy", fetch(host.url, "/status"))
        self.assert_prints(hosts[3].ctl("log"), "seq-1 bootstrapped the cluster")
        self.assert_prints(hosts[2].ctl("health"), "seq-3")
        time.sleep(QUIET_S)
        self.assertEqual(self.posts(), [])

        self.assert_prints(hosts[2].ctl("pause seq-3", 1), "needs its RPC port", "on the host of seq-3")
        self.assert_prints(hosts[1].ctl("transfer --to seq-2"), "Done")
        hosts[3].kill()
        eventually(self.posts)
        hosts[3].start()
        eventually(lambda: len(self.posts()) > 1)
        time.sleep(QUIET_S)
        self.assertEqual(self.posts(), [("problem_began", "unreachable", "seq-3"), ("problem_ended", "unreachable", "seq-3")])

    def test_the_raft_port_gives_a_report_only_to_a_member_that_the_rpc_port_would_admit(self):
        hosts = self.cluster()

        def lock(host, credentials):
            (host.folder / "auth").write_text(credentials)
            (host.folder / "auth").chmod(0o600)
            self.reload(host, f'[auth]\nmode = "enforce"\nfile = "{host.folder}/auth"\n')

        def roles():
            return [member["role"] for member in json.loads(hosts[1].ctl("status -o json", None).stdout)["members"]]

        def text(value):
            return b"\xd9" + bytes([len(value)]) + value.encode()

        def ask_without_a_token():
            with socket.create_connection((hosts[3].ip, hosts.raft_port), 10) as connection:
                connection.sendall(b"\x01\x84" + text("Addr") + text("elsewhere:1") + text("Candidate") + text(mark) + text("ID") + text("seq-2")
                                   + text("ProtocolVersion") + b"\xcd\x03\xea")
                return connection.recv(65536)

        mark = "conductord/" + hosts[1].call("conductor_status")["clusterId"]
        self.assertIn(b'"servers"', ask_without_a_token())
        for host in hosts.all:
            host.sim("conductor", host.url.replace("//", "//node:node-0123456789abcdef@"))
            lock(host, CREDENTIALS)
        self.drop_rpc_between_hosts()
        self.assertIn(b"operation not supported", ask_without_a_token())
        self.assertEqual(roles(), ["leader", "follower", "follower"])
        with self.assertRaisesRegex(OSError, "401"):
            hosts[1].call("conductor_clusterStatus")
        lock(hosts[3], CREDENTIALS.replace("member-0", "member-X"))
        self.assertEqual(roles(), ["leader", "follower", "unreachable"])


if __name__ == "__main__":
    unittest.main()
