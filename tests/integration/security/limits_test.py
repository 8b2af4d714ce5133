"""The limits of the HTTP ports (docs/design/load.md), each beside a node that produces blocks. floods_test.py has the heavy loads."""
import contextlib
import json
import re
import select
import socket
import ssl
import unittest
from pathlib import Path

from rig import overloads
from rig.certificates import Authority, client_context
from rig.harness import SANITIZERS, RpcError, fetch, reserve_port, until
from rig.hosts import HostsTest, eventually, run_tool
from rig.overloads import COMMIT, MIB, Crowd, call, exchange, head, memory, request


def is_closed(connection):
    waiting = select.poll()
    waiting.register(connection, select.POLLRDHUP)
    return bool(waiting.poll(0))


class HttpPortTest(HostsTest):
    def start(self, descriptors=None, payload_bytes=30_000, **variables):
        node_flags = [f"--payload-bytes={payload_bytes}"]
        if "TSAN_OPTIONS" in SANITIZERS:  # there a commit beside a flood takes seconds, and the node would give up after one
            node_flags.append("--conductor-timeout-ms=20000")
        self.host = self.make_hosts(1, block_ms=100, node_flags=node_flags)[1]
        self.metrics = (self.host.ip, reserve_port(self.hosts.resources.enter_context))
        engine = overloads.serve_blocks(self.host.variables["OP_CONDUCTOR_EXECUTION_RPC"], self.hosts.resources)
        self.address = overloads.start_sole_voter(self.host, descriptors, EXECUTION_RPC=engine,
                                                  METRICS_PORT=str(self.metrics[1]), **variables)
        self.crowd = Crowd()
        self.addCleanup(self.crowd.close)

    def ask(self, data):
        with socket.create_connection(self.address, 60) as connection:
            return exchange(connection, data)

    def answer(self, body):
        status, text = self.ask(request(body))
        self.assertEqual(status, 200, text)
        return json.loads(text)

    def height(self):
        return self.host.sim("status")["head"]["number"]

    def repeated_commit(self):
        return call(COMMIT, self.host.sim("payload", self.height()))

    def wait_for_block(self):
        """The wait is shorter than the read timeout, which would end most overloads."""
        height = self.height()
        until(lambda: self.height() > height, 25)

    def assert_unharmed(self, blocks=3):
        for _ in range(blocks):
            self.wait_for_block()
        # After a failover, the node's first commit comes on a connection that the daemon does not know.
        self.assertEqual(self.answer(self.repeated_commit()), {"jsonrpc": "2.0", "id": 1, "result": None})
        self.assertEqual(self.host.call("conductor_paused"), False)
        if not overloads.sanitized(self.host):
            self.assertLess(memory(self.host, "VmHWM") // MIB, 256)
        self.assertLess(len(self.host.log()), 100_000)

    def withstand(self, overload, rounds=0, **start):
        self.start(**start)
        overload(self.address, self.crowd)
        self.crowd.wait_for_rounds(rounds)
        self.assert_unharmed()


class Limits(HttpPortTest):
    def test_announced_bodies(self):
        self.withstand(overloads.announced_bodies)

    def test_one_byte_each(self):
        self.start()
        committer, bystander = (self.crowd.connect(self.address) for _ in range(2))
        self.assertIn(b'"result":null', exchange(committer, request(self.repeated_commit()))[1])
        overloads.one_byte_each(self.address, self.crowd)
        self.assert_unharmed()
        until(lambda: is_closed(bystander))
        self.assertEqual(exchange(committer, request(call("conductor_leader")))[0], 200)
        until(lambda: re.search("server=rpc limit=1024 .*event=connection_shed", self.host.log()))

    def test_a_commit_of_the_largest_size_passes_in_any_form(self):
        self.start()
        commit = self.repeated_commit()
        commit["params"][0]["unknown"] = 1  # for the exact decoder
        text = json.dumps(dict(reversed(commit.items()))).encode()
        largest = text.replace(b'"unknown"', b" " * (32 * MIB - len(text)) + b'"unknown"')
        connection = self.crowd.connect(self.address)
        for data in (request(largest), head(None) + b"%x\r\n%s\r\n0\r\n\r\n" % (len(largest), largest)):
            self.assertIn(b'"result":null', exchange(connection, data)[1])
        self.assertEqual(self.ask(head(32 * MIB + 1)), (413, b"content length too large (33554433>33554432)\n"))
        self.assertEqual(self.ask(b"POST /commit-unsafe-payload HTTP/1.1\r\nHost: t\r\nContent-Length: 16777217\r\n\r\n")[0], 413)

    def test_each_part_of_a_request_has_a_limit(self):
        self.start()

        def error(body):
            return self.answer(body)["error"]["message"]
        self.assertEqual(self.ask(request(b"", b"X: " + b"a" * (MIB + 4096) + b"\r\n"))[0], 431)
        self.assertEqual(error(b"[" * 10_001 + b"]" * 10_001), "parse error")
        self.assertEqual(len(self.answer([call("conductor_leader")] * 10_000)), 10_000)
        self.assertEqual(error([call("conductor_leader")] * 10_001), "batch too large")
        self.assertEqual(error(call("a" * 2049)), "method name too long: 2049 > 2048")
        self.assertIn("result", self.answer({**call("conductor_leader"), "id": "a" * 4094}))
        self.assertEqual(error({**call("conductor_leader"), "id": "a" * 4095}), "invalid request")
        self.assertEqual(error(call("conductor_pause", "a" * (MIB - 3))), "params too large: 1048577 > 1048576")
        member = self.crowd.enter_context(socket.create_server((self.host.ip, 0))).getsockname()[1]
        self.assertRaisesRegex(RpcError, "configuration too large", self.host.call,
                               "conductor_addServerAsNonvoter", "a" * 60_000, f"{self.host.ip}:{member}", 0)
        self.assert_unharmed()

    def test_proxied_calls_wait_for_a_connection(self):
        """With 256 descriptors the proxy has 16 connections. Only the proxy calls this method."""
        self.start(descriptors=256)
        self.host.sim("fault", "el", {"method": "miner_setMaxDASize", "kind": "hang", "ms": 60_000, "times": 0})
        held = self.crowd.hold(self.address, 40, request(call("miner_setMaxDASize", "0x1", "0x1")))

        def forwarded():
            return self.host.sim("status")["el_calls"].get("miner_setMaxDASize", 0)
        until(lambda: forwarded() >= 16)
        self.assert_unharmed()
        count = forwarded()
        timed_out = len(select.select(held, [], [], 0)[0])
        self.assertLessEqual(count - timed_out, 16)

    def test_a_full_metrics_port_takes_a_scrape(self):
        self.start()
        held = self.crowd.hold(self.metrics, 70, b"G")
        self.assertIn("op_conductor_up", fetch(f"http://{self.metrics[0]}:{self.metrics[1]}", "/metrics"))
        until(lambda: sum(map(is_closed, held)) >= 7)
        until(lambda: re.search("server=metrics limit=64 .*event=connection_shed", self.host.log()))

    def test_a_tls_client_fails_at_once_at_a_plain_port(self):
        self.start()
        self.assertEqual(self.ask(b"\x16\x03\x01")[0], 400)

    def test_tls_connections_end_if_they_stall_or_lose_trust(self):
        keys = self.make_hosts(0).folder
        old, new = Authority(keys, "old"), Authority(keys, "new")
        own = old.member("seq-1")
        ca = keys / "trusted.pem"
        ca.write_text(Path(old.cert).read_text() + Path(new.cert).read_text())
        self.start(TLS_MODE="prefer", TLS_CA=str(ca), TLS_CERT=str(own.cert), TLS_KEY=str(own.key), RPC_ENABLE_ADMIN="true")
        stalled = self.crowd.hold(self.address, 1, b"\x16\x03\x01")[0]
        context = client_context(old.cert, new.client("alice"), check_hostname=False)
        connection = self.crowd.enter_context(context.wrap_socket(self.crowd.connect(self.address)))
        for _ in range(2):  # the first commit moves the session to another thread
            self.assertIn(b'"result":null', exchange(connection, request(self.repeated_commit()))[1])

        ca.write_text(Path(old.cert).read_text())
        self.host.call("conductor_reload")
        self.assertRaises((ConnectionError, ssl.SSLError), exchange, connection, request(call("conductor_leader")))

        hello = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            context.wrap_bio(ssl.MemoryBIO(), hello).do_handshake()
        until(lambda: is_closed(stalled))
        eventually(lambda: re.search("stalled.*event=tls_client_failed", self.host.log()))
        self.crowd.hold(self.address, 1030, hello.read())
        self.assert_unharmed()

    def test_the_file_of_the_monitor_has_a_limit(self):
        path = self.make_hosts(0).folder / "monitor.yaml"
        path.write_text("#" * (256 * 1024 + 1))
        self.assert_prints(run_tool(f"monitor {path}", 2), "larger than 256 KiB")


if __name__ == "__main__":
    unittest.main()
