"""Short cases for `./dev test`, where the thorough ones need Go, further packages or more time."""
# ctest: LABELS cluster COST 60
import select
import socket
import subprocess
import unittest

from rig.certificates import Authority, client_context
from rig.harness import LIMIT, ROOT, RpcError
from rig.hosts import HostsTest, eventually
from rig.raft_port import place_of


class Parts(HostsTest):
    def test_members_speak_tls_on_their_raft_ports(self):
        hosts = self.make_hosts()
        authority = Authority(hosts.folder / "certificates")
        for host in hosts.all:
            own = authority.member(host.id)
            host.set(TLS_MODE="require", TLS_CA=str(authority.cert), TLS_CERT=str(own.cert), TLS_KEY=str(own.key))
        hosts.bootstrap()
        context = client_context(authority.cert, own, check_hostname=False)
        with context.wrap_socket(socket.create_connection(place_of(hosts[1]), LIMIT)) as connection:
            self.assertIn("seq-1", str(connection.getpeercert()))

    def test_only_a_leader_serves_the_batcher(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.start()
        self.assertRaisesRegex(RpcError, "non-leader", host.call, "optimism_syncStatus")
        host.call("conductor_overrideLeader", True)
        self.assertIn("unsafe_l2", host.call("optimism_syncStatus"))

    def test_only_the_leader_relays_flashblocks(self):
        hosts = self.make_hosts(block_ms=600, node_flags=["--flashblocks-port=0"])
        ports = {host: self.port() for host in hosts.all}
        builder = hosts[1]
        for host, port in ports.items():
            host.set(ROLLUPBOOST_WS_URL=builder.flashblocks_url, WEBSOCKET_SERVER_PORT=str(port), WEBSOCKET_ADDR="127.0.0.1")
        hosts.bootstrap()
        builder.ctl(f"transfer --to {builder.id}")
        self.expect_steady()
        of_follower, of_leader = (self.subscribe(ports[host]) for host in (hosts[2], builder))
        received = b""
        while received.count(b'"index"') < 10:
            received += of_leader.recv(65536) or self.fail("the leader has closed the connection")
        self.assertNotIn(b'"index"', of_follower.recv(65536) if select.select([of_follower], [], [], 0)[0] else b"")

    def subscribe(self, port):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", port), LIMIT))
        connection.sendall(b"GET /ws HTTP/1.1\r\nHost: relay\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                           b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n")
        self.assertIn(b" 101 ", connection.recv(65536))
        return connection

    def test_a_directory_of_op_conductor_is_taken_over(self):
        """gopeer/stores has written it, with -address 127.0.0.1:50050 -page-size 1024 -append 3 -snapshot 4 -delete-to 2."""
        host = self.make_hosts(1, PEERS_RPC="", PAUSED="true")[1]
        host.data.mkdir(parents=True)
        subprocess.run(["tar", "-xzf", ROOT / "tests/data/go-directory.tar.gz", "-C", host.data], check=True)
        host.start()
        eventually(lambda: host.call("conductor_leader"))
        eventually(lambda: (host.call("conductor_status")["storedHead"] or {}).get("number") == 155)


if __name__ == "__main__":
    unittest.main()
