"""The relay's server with good, slow and faulty clients."""
import json
import os
import resource
import socket
import unittest

from peers import UPGRADE, Builder, Client, RawClient, RelayCase, descriptors, flashblock, on_loop
from rig.harness import LIMIT, until
from websockets.extensions.permessage_deflate import ClientPerMessageDeflateFactory

CLIENTS = "websocket_clients_connected"
DEFLATE = UPGRADE + b"Sec-WebSocket-Extensions: permessage-deflate\r\n"


class ClientsTest(RelayCase):
    def test_every_size_arrives_on_both_paths_with_every_compression(self):
        conductor = self.leader()
        clients = [Client(self, conductor), Client(self, conductor, "/", compression=None),
                   Client(self, conductor, "/ws?a=b", extensions=[ClientPerMessageDeflateFactory(server_max_window_bits=9)])]
        self.assertEqual([len(client.socket.protocol.extensions) for client in clients], [1, 0, 1])
        for size in (0, 1, 5, 125, 126, 65535, 65536, 1_000_000):
            for message in (os.urandom(size), (os.urandom(2000).hex() * 250)[:size]):
                self.builder.send(message)
                self.assertTrue(all(client.read() == message for client in clients), size)
        self.assertEqual(conductor.metric('ws_messages_total{result="forwarded"}'), 16)
        until(lambda: conductor.metric("ws_delivery_seconds_count") == 16)
        self.assertIn('"Client registered with hub" totalClients=3', conductor.log())

    def test_a_client_that_asks_for_compression_gets_fewer_bytes(self):
        conductor = self.leader()
        client = RawClient(self, conductor, DEFLATE)
        self.builder.send("a" * 1000)
        first, payload = client.frame()
        self.assertEqual(first, 0xC1)
        self.assertLess(len(payload), 100)
        until(lambda: conductor.metric("ws_sent_bytes_total") == len(payload) + 2)

    def test_compression_can_be_turned_off(self):
        client = RawClient(self, self.leader(websocket_compression=False), DEFLATE)
        self.builder.send("a" * 1000)
        self.assertEqual(client.frame(), (0x81, b"a" * 1000))

    def test_other_requests_get_an_http_error(self):
        conductor = self.leader()
        for request, status in [(b"GET /ws HTTP/1.1\r\nHost: relay\r\n", 426), (b"\x00garbage\r\n", 400),
                                (UPGRADE + b"Origin: https://elsewhere\r\n", 403), (UPGRADE + b"Origin: null\r\n", 403),
                                (UPGRADE + b"X: " + b"x" * 100_000 + b"\r\n", 400), (UPGRADE.replace(b"-Key", b"-Kay"), 400),
                                (UPGRADE.replace(b"13", b"8"), 426), (UPGRADE + b"Origin: https://RELAY\r\n", 101)]:
            self.assertEqual(RawClient(self, conductor, request).status, status, request[:200])
        until(lambda: conductor.metric(CLIENTS) == 1)

    def test_limits_name_their_option_and_a_closed_client_frees_its_place(self):
        conductor = self.leader(websocket_max_clients=3, websocket_max_clients_per_address=2)
        clients = [RawClient(self, conductor, source=f"127.0.0.{n}") for n in (1, 1, 1, 2, 3)]
        self.assertEqual([client.status for client in clients], [101, 101, 429, 101, 503])
        self.assertIn(b"2 (websocket.max-clients-per-address)", clients[2].input.read())
        self.assertIn(b"3 (websocket.max-clients)", clients[4].input.read())
        clients[0].close()
        until(lambda: conductor.metric(CLIENTS) == 2)
        self.assertEqual(RawClient(self, conductor).status, 101)

    def test_client_data_is_ignored_and_garbage_closes_only_that_client(self):
        conductor = self.leader()
        good, talkative, garbage = Client(self, conductor), Client(self, conductor), RawClient(self, conductor)
        on_loop(good.socket.send, "x" * 32768)
        pong = on_loop(good.socket.ping)
        on_loop(lambda: pong)
        on_loop(talkative.socket.send, "x" * 32769)
        garbage.socket.sendall(b"\xff" * 100_000)
        self.assertEqual(talkative.close_code(), 1009)
        self.assertEqual(garbage.frame(), (0x88, (1002).to_bytes(2)))
        self.builder.send("next")
        self.assertEqual(good.read(), "next")
        good.close()
        self.assertEqual(good.close_code(), 1000)

    def overflow(self, count, size, **options):
        """Sends numbered messages, which a fast client gets completely. Returns the client that has not read."""
        self.conductor = self.leader(**options)
        slow, fast = RawClient(self, self.conductor), Client(self, self.conductor, compression=None)
        for number in range(count):
            self.builder.send(bytes([number]) * size)
            self.assertEqual(fast.read()[0], number)
        return slow

    def test_a_client_that_does_not_read_is_dropped(self):
        slow = self.overflow(20, 200_000, websocket_client_queue=4)
        while (frame := slow.frame())[0] == 0x82:
            pass
        self.assertEqual(frame, (0x88, (1000).to_bytes(2) + b"client closed"))
        self.assertEqual(self.conductor.metric("ws_slow_client_drops_total"), 1)
        self.assertEqual(self.conductor.metric(CLIENTS), 1)
        self.assertIn("Client send channel full, dropping and closing client", self.conductor.log())

    def test_a_queue_is_also_limited_in_bytes(self):
        self.overflow(12, 4 << 20)
        self.assertEqual(self.conductor.metric("ws_slow_client_drops_total"), 1)

    def test_a_slow_client_can_skip_to_the_newest_message(self):
        slow, numbers = self.overflow(20, 200_000, websocket_client_queue=4, websocket_slow_client="skip"), []
        while 19 not in numbers:
            payload = slow.frame()[1]
            self.assertTrue(payload == payload[:1] * 200_000)
            numbers.append(payload[0])
        self.assertEqual(numbers, sorted(set(numbers)))
        self.assertLess(len(numbers), 20)
        self.assertEqual(self.conductor.metric("ws_skipped_messages_total"), 20 - len(numbers))

    def test_a_pong_waits_for_the_end_of_the_frame(self):
        slow = self.overflow(1, 4 << 20)
        slow.socket.sendall(b"\x89\x82\0\0\0\0hi")
        self.assertTrue(slow.frame() == (0x82, bytes(4 << 20)))
        self.assertEqual(slow.frame(), (0x8A, b"hi"))

    def test_a_client_that_pings_and_does_not_read_is_disconnected(self):
        slow = self.overflow(1, 4 << 20, websocket_ping_interval="1h")
        slow.socket.sendall((b"\x89\xfd" + bytes(129)) * 520)
        until(lambda: self.conductor.metric(CLIENTS) == 1)

    def test_1000_opened_and_closed_connections_leave_nothing_behind(self):
        conductor = self.leader()
        before = descriptors(conductor)
        for _ in range(1000):
            RawClient(self, conductor).close()
        until(lambda: conductor.metric(CLIENTS) == 0 and descriptors(conductor) < before + 10)
        conductor.await_log('"Client unregistered from hub" totalClients=')
        self.assertLess(conductor.log().count("WebSocket client connected"), 500)

    def test_1000_clients_may_share_one_address(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        conductor = self.leader(websocket_ping_interval="1h")
        clients = [RawClient(self, conductor) for _ in range(1000)]
        self.builder.send("all")
        self.assertEqual({client.frame() for client in clients}, {(0x81, b"all")})

    def test_clients_use_at_most_half_of_the_file_descriptors(self):
        conductor = self.unstarted(rollupboost_ws_url=Builder(self).url, raft_bootstrap=True)
        conductor.wrapper = ["/usr/bin/prlimit", "--nofile=256"]
        conductor.start()
        before = descriptors(conductor.await_log("event=ws_limit_lowered"))
        self.assertEqual([RawClient(self, conductor).status for _ in range(113)], [101] * 112 + [503])
        for _ in range(300):
            self.enterContext(socket.create_connection(("127.0.0.1", conductor.ws), LIMIT))
        until(lambda: conductor.call("conductor_leader"))
        self.assertLess(descriptors(conductor), before + 128 + 10)

    def test_a_new_client_gets_the_current_block_only_with_the_option(self):
        for replay in (False, True):
            conductor = self.leader(websocket_replay_block=replay, websocket_client_queue=1)
            self.builder.send(flashblock(1, 0), flashblock(1, 1), flashblock(2, 0), "no JSON", flashblock(2, 1))
            self.builder.sync()
            client = Client(self, conductor)
            self.builder.send(flashblock(2, 2))
            for index in range(0 if replay else 2, 3):
                self.assertEqual(client.read(), flashblock(2, index))

    def test_a_client_that_resumes_gets_only_what_it_lacks(self):
        conductor = self.leader(websocket_replay_block=True)
        blocks = [json.dumps(json.loads(flashblock(7, index)) | {"metadata": {"block_number": 7}}) for index in range(4)]
        self.builder.send(*blocks[:3])
        self.builder.sync()
        firsts = {"block_number=7&flashblock_index=1": 2, "block_number=7&flashblock_index=2": 3,
                  "block_number=6&flashblock_index=9": 0, "flashblock_index=0&block_number=8": 3, "block_number=x": 0}
        clients = {query: Client(self, conductor, f"/ws?{query}") for query in firsts}
        self.builder.send(blocks[3])
        self.assertEqual({query: blocks.index(client.read()) for query, client in clients.items()}, firsts)

    def test_the_smallest_and_the_largest_window_get_a_valid_answer(self):
        conductor = self.leader()
        clients = [Client(self, conductor, extensions=[ClientPerMessageDeflateFactory(server_max_window_bits=bits)]) for bits in (8, 15)]
        self.assertEqual([len(client.socket.protocol.extensions) for client in clients], [0, 1])
        self.builder.send("a" * 1000)
        self.assertEqual([client.read() for client in clients], ["a" * 1000] * 2)

    def test_a_shutdown_sends_1001_and_does_not_hang_on_any_client(self):
        self.overflow(1, 4 << 20)
        self.enterContext(socket.create_connection(("127.0.0.1", self.conductor.ws)))
        client, upstream = Client(self, self.conductor), self.builder.connection()
        self.conductor.stop()
        self.assertEqual(client.close_code(), 1001)
        on_loop(upstream.wait_closed)
        self.assertEqual((upstream.close_code, upstream.close_reason), (1000, "shutting down"))


if __name__ == "__main__":
    unittest.main()
