"""The relay beside a builder that is absent, slow or faulty."""
import http
import os
import re
import socket
import ssl
import time
import unittest

from peers import Builder, Client, RawClient, RelayCase, on_loop, peak_mib
from rig.harness import LIMIT, SLOW, fetch, until


class BuilderTest(RelayCase):
    def assert_forwards(self, builder, client):
        builder.send("probe")
        self.assertEqual(client.read(), "probe")

    def test_clients_stay_connected_while_the_builder_is_down_at_the_start_or_later(self):
        builder = Builder(self)
        conductor = self.leader(builder.url).await_log("failed to connect to rollup boost WebSocket, will retry")
        client = Client(self, conductor)
        for _ in range(2):
            self.assert_forwards(builder.start(), client)
            self.assertEqual(conductor.metric("ws_upstream_connected"), 1)
            builder.stop()
            until(lambda: conductor.metric("ws_upstream_connected") == 0)
        conductor.await_log("error reading from rollup boost WebSocket")

    def test_the_backoff_doubles_from_100_ms_to_5_s(self):
        conductor = self.follower(Builder(self).url).await_log("retryIn=5s")
        self.assertEqual(re.findall(r"retryIn=(\S+)", conductor.log())[:7], ["100ms", "200ms", "400ms", "800ms", "1.6s", "3.2s", "5s"])

    def test_a_builder_that_accepts_and_closes_does_not_reset_the_backoff(self):
        builder = Builder(self)
        builder.closes_at_once = True
        self.follower(builder.start().url)
        until(lambda: len(builder.times) >= 5)
        self.assertGreaterEqual(builder.times[4] - builder.times[0], 0.1 + 0.2 + 0.4 + 0.8)

    def test_one_of_several_addresses_is_read_at_a_time(self):
        dead, first, second = Builder(self), Builder(self).start(), Builder(self).start()
        client = Client(self, self.leader(f"{dead.url},{first.url},{second.url}"))
        self.assert_forwards(first, client)
        self.assertEqual(second.connections, [])
        first.stop()
        self.assert_forwards(second, client)

    def test_a_builder_that_never_finishes_the_handshake_is_left_for_the_next_address(self):
        mute, builder = self.enterContext(socket.create_server(("127.0.0.1", 0))), Builder(self).start()
        conductor = self.leader(f"ws://127.0.0.1:{mute.getsockname()[1]},{builder.url}")
        self.assert_forwards(builder, Client(self, conductor))
        self.assertIn("no WebSocket handshake within 5s", conductor.log())

    def test_the_http_status_of_a_refused_handshake_is_logged(self):
        async def refuse(connection, _):
            return connection.respond(http.HTTPStatus.UNAUTHORIZED, "")
        self.follower(Builder(self, process_request=refuse).start().url).await_log("HTTP status 401")

    def stay_silent(self, seconds, **options):
        client = Client(self, self.leader(**options))
        time.sleep(seconds)
        self.assert_forwards(self.builder, client)
        self.assertEqual(len(self.builder.connections), 1)

    def test_builder_and_client_may_be_silent_for_40_ping_intervals(self):
        self.stay_silent(4, websocket_ping_interval="100ms", websocket_pong_timeout="2s")

    if SLOW:
        def test_builder_and_client_may_be_silent_for_ten_minutes(self):
            self.stay_silent(600)

    def test_peers_that_do_not_respond_to_pings_are_disconnected(self):
        conductor = self.leader(websocket_ping_interval="50ms", websocket_pong_timeout="500ms")
        on_loop(self.builder.connection().transport.pause_reading)
        self.assertEqual(RawClient(self, conductor).input.read(), b"\x89\x00")
        conductor.await_log("Ping error")
        until(lambda: len(self.builder.connections) > 1)

    def test_a_message_of_64_mb_is_discarded_without_being_stored(self):
        conductor = self.leader(rollupboost_ws_max_message_size=1 << 19)
        client, before = Client(self, conductor), peak_mib(conductor)
        self.builder.send(bytes(64 << 20))
        self.assert_forwards(self.builder, client)
        self.assertLess(peak_mib(conductor) - before, 32)
        self.assertEqual(conductor.metric('ws_messages_total{result="too_large"}'), 1)
        self.assertIn("rollupboost.ws-max-message-size", conductor.log())

    def test_the_default_limit_of_a_message_is_10_mib(self):
        client = Client(self, self.leader())
        self.builder.send(bytes((10 << 20) + 1), bytes(10 << 20))
        self.assertEqual(len(client.read()), 10 << 20)
        self.assertEqual(len(self.builder.connections), 1)

    def test_the_frame_type_is_kept(self):
        client = Client(self, self.leader())
        self.builder.send(b"\xff\x00", "tëxt", ["in ", "fragments"])
        self.assertEqual([client.read() for _ in range(3)], [b"\xff\x00", "tëxt", "in fragments"])

    def test_force_text_turns_binary_into_text(self):
        client = Client(self, self.leader(websocket_force_text=True))
        self.builder.send(b"{}")
        self.assertEqual(client.read(), "{}")

    def test_invalid_and_incomplete_frames_do_not_reach_a_client(self):
        client = Client(self, self.leader())
        for count, data in enumerate([b"\xff" * 20, b"\x81\x02\xff\xfe", b"\x81\x10half"], 2):
            connection = self.builder.connection()
            self.builder.write(data)
            on_loop(connection.transport.close)
            until(lambda: len(self.builder.connections) == count)
            self.assert_forwards(self.builder, client)

    def test_wss_verifies_the_certificate_and_hides_the_credentials(self):
        builders = []
        for name in ("untrusted", "trusted"):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.certificate(name))
            builders.append(Builder(self, ssl=context).start())
        untrusted, trusted = builders
        conductor = self.leader(f"{untrusted.url},wss://me:secret@127.0.0.1:{trusted.port}/ws?key=secret",
                                rollupboost_ws_ca=self.work / "trusted.pem")
        client, message = Client(self, conductor), os.urandom(1 << 20)
        trusted.send(message)
        trusted.sync()
        self.assertTrue(client.read() == message)
        self.assertEqual(trusted.connection().request.path, "/ws?key=secret")
        self.assertEqual(trusted.connection().request.headers["Authorization"], "Basic bWU6c2VjcmV0")
        self.assertIn("failed to verify certificate", conductor.log())
        self.assertNotIn("secret", conductor.log() + fetch(conductor.metrics, "/metrics"))

    def test_a_failed_start_names_the_option(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for options, text in [({"websocket_server_port": taken}, "websocket.server-port): address already in use"),
                              ({"rollupboost_ws_url": "ws://127.0.0.1:99999"}, "ws://127.0.0.1:99999"),
                              ({"rollupboost_ws_ca": self.work / "missing"}, "rollupboost.ws-ca")]:
            conductor = self.unstarted(**{"rollupboost_ws_url": Builder(self).url} | options)
            conductor.launch()
            self.assertEqual(conductor.daemon.wait(LIMIT), 1)
            self.assertIn(text, conductor.log())

    def test_without_a_url_the_port_stays_closed(self):
        conductor = self.unstarted()
        conductor.start()
        with self.assertRaises(ConnectionRefusedError):
            RawClient(self, conductor)


if __name__ == "__main__":
    unittest.main()
