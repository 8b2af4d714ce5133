"""TLS on the relay's port, judged by Python's ssl module."""
import http.client
import os
import signal
import socket
import ssl
import unittest

from websockets.asyncio.client import connect
from rig.harness import LIMIT, until
from peers import Client, RawClient, RelayCase, on_loop


class SecureClient(Client):
    def __init__(self, case, conductor, context):
        self.socket = on_loop(connect, f"wss://127.0.0.1:{conductor.ws}/ws", ssl=context, max_size=None, ping_interval=None, proxy=None)
        case.addCleanup(self.close)


class TlsTest(RelayCase):
    def setUp(self):
        super().setUp()
        self.own, self.reader, self.ca = self.pem("seq-1"), self.pem("reader"), self.work / "ca.pem"
        self.ca.write_bytes(self.own.read_bytes() + self.reader.read_bytes())
        self.config = self.work / "security.toml"
        self.set_mode("prefer")
        self.conductor = self.leader(config=self.config)

    def pem(self, name):
        path = self.certificate(name)
        path.chmod(0o600)
        return path

    def set_mode(self, mode):
        self.config.write_text(f'[tls]\nmode = "{mode}"\nca = "{self.ca}"\ncert = "{self.own}"\nkey = "{self.own}"\n')

    def context(self, certificate=None, version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.own)
        context.maximum_version = version
        if certificate:
            context.load_cert_chain(certificate)
        return context

    def test_a_reload_ends_only_the_clients_that_it_locks_out(self):
        conductor = self.conductor
        plain, known = Client(self, conductor), SecureClient(self, conductor, self.context(self.reader))
        secure = [SecureClient(self, conductor, self.context(version=v)) for v in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)]
        for client in secure:
            session = client.socket.transport.get_extra_info("ssl_object")
            self.assertRegex(session.cipher()[0], "AES_?128.GCM")
            self.assertFalse(session.session.has_ticket)
        for size in (1, 16384, 3_000_000):
            message = os.urandom(size)
            self.builder.send(message)
            self.assertTrue(all(client.read() == message for client in [plain, known, *secure]), size)

        self.assertRegex(conductor.log(), "port=relay address=127.0.0.1 event=plain_client")
        self.ca.write_bytes(self.own.read_bytes())
        self.set_mode("require")
        conductor.daemon.send_signal(signal.SIGHUP)
        self.assertEqual([plain.close_code(), known.close_code()], [1008, 1008])
        refused = RawClient(self, conductor)
        self.assertEqual(refused.status, 403)
        self.assertIn(b"TLS required", refused.input.read())
        metrics = http.client.HTTPSConnection("127.0.0.1", conductor.metrics, timeout=LIMIT, context=self.context())
        self.addCleanup(metrics.close)
        metrics.request("GET", "/metrics")
        self.assertIn(b'ws_refused_total{reason="tls_required"} 1\n', metrics.getresponse().read())
        self.builder.send("next")
        self.assertEqual([client.read() for client in secure], ["next", "next"])

    def test_a_foreign_certificate_is_logged_with_its_authority(self):
        with socket.create_connection(("127.0.0.1", self.conductor.ws), LIMIT) as raw, self.assertRaisesRegex(ssl.SSLError, "unknown ca"):
            with self.context(self.pem("stranger")).wrap_socket(raw, server_hostname="127.0.0.1") as secure:
                secure.recv(1)
        until(lambda: "event=ws_tls_failed" in self.conductor.log())
        self.assertRegex(self.conductor.log(), "unknown CA ..stranger")

    def test_a_stalled_handshake_is_ended_and_named(self):
        with socket.create_connection(("127.0.0.1", self.conductor.ws), LIMIT) as raw:
            raw.sendall(b"\x16\x03\x01")
            self.assertEqual(raw.recv(1), b"")
        self.conductor.await_log("the handshake stalled")


if __name__ == "__main__":
    unittest.main()
