"""The builder and the clients of the relay tests: the `websockets` library behind blocking calls, and a raw socket."""
import asyncio
import json
import logging
import os
import re
import socket
import threading
import time
from pathlib import Path

from websockets.asyncio.client import connect
from websockets.asyncio.server import serve
from websockets.protocol import State

from rig.harness import LIMIT, until
from rig.hosts import HostsTest

logging.getLogger("websockets").setLevel(logging.CRITICAL)
LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def on_loop(function, *args, **options):
    async def call():
        result = function(*args, **options)
        return await result if hasattr(result, "__await__") else result
    return asyncio.run_coroutine_threadsafe(call(), LOOP).result(LIMIT)


def flashblock(block, index):
    return json.dumps({"payload_id": f"0x{block:016x}", "index": index, "diff": {"index": 0, "transactions": ["0x02" * 100]}})


class Builder:
    def __init__(self, case, **options):
        self.case, self.port, self.options = case, case.port(), {"ping_interval": None, "close_timeout": 0.1} | options
        self.url = f"{'wss' if 'ssl' in options else 'ws'}://127.0.0.1:{self.port}"
        self.connections, self.times, self.closes_at_once, self.server = [], [], False, None

    async def serve(self, connection):
        self.times.append(time.monotonic())
        self.connections.append(connection)
        if not self.closes_at_once:
            await connection.wait_closed()

    def start(self):
        self.server = on_loop(serve, self.serve, "127.0.0.1", self.port, **self.options)
        self.case.addCleanup(self.stop)
        return self

    def stop(self):
        on_loop(self.server.close)
        on_loop(self.server.wait_closed)

    def connection(self):
        until(lambda: self.connections and self.connections[-1].state is State.OPEN)
        return self.connections[-1]

    def send(self, *messages):
        for message in messages:
            on_loop(self.connection().send, message)

    def write(self, data):
        on_loop(self.connection().transport.write, data)

    def sync(self):
        """Returns when the relay has handled all that was sent before."""
        pong = on_loop(self.connection().ping)
        on_loop(lambda: pong)


class Client:
    def __init__(self, case, conductor, path="/ws", **options):
        options = {"max_size": None, "max_queue": None, "ping_interval": None, "proxy": None} | options
        self.socket = on_loop(connect, f"ws://127.0.0.1:{conductor.ws}{path}", **options)
        case.addCleanup(self.close)

    def read(self):
        return on_loop(self.socket.recv)

    def close(self):
        on_loop(self.socket.close)

    def close_code(self):
        on_loop(self.socket.wait_closed)
        return self.socket.close_code


UPGRADE = (b"GET /ws HTTP/1.1\r\nHost: relay\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
           b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n")


class RawClient:
    """Reads only when the test does, and responds to nothing."""

    def __init__(self, case, conductor, request=UPGRADE, source="127.0.0.1"):
        self.socket = case.enterContext(socket.create_connection(("127.0.0.1", conductor.ws), LIMIT, (source, 0)))
        self.input = case.enterContext(self.socket.makefile("rb"))
        self.socket.sendall(request + b"\r\n")
        self.status = int(self.input.readline().split()[1])
        while self.input.readline().strip():
            pass

    def frame(self):
        """The first byte and the payload."""
        first, size = self.input.read(2)
        if size > 125:
            size = int.from_bytes(self.input.read(2 if size == 126 else 8))
        return first, self.input.read(size)

    def close(self):
        self.input.close()
        self.socket.close()


def descriptors(conductor):
    return len(os.listdir(f"/proc/{conductor.daemon.pid}/fd"))


def peak_mib(conductor):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{conductor.daemon.pid}/status").read_text())[1]) / 1024


class RelayCase(HostsTest):
    def give_ports(self, host, **options):
        """Options are variables without their prefix: websocket_max_clients=2."""
        host.ws, host.metrics = self.port(), self.port()
        options = {"websocket_server_port": host.ws, "metrics_addr": "127.0.0.1", "metrics_port": host.metrics, "log_format": "logfmt",
                   "log_compat": True} | options
        host.set(**{name.upper(): str(value) for name, value in options.items()})
        return host

    def unstarted(self, **options):
        return self.give_ports(self.make_hosts(1, PEERS_RPC="")[1], **options)

    def follower(self, url=None, **options):
        """A conductor outside of any cluster. Without `url` it reads from a new `self.builder`."""
        if url is None:
            self.builder = Builder(self).start()
        options = {"raft_bootstrap": False, "websocket_addr": "127.0.0.1"} | options
        conductor = self.unstarted(rollupboost_ws_url=url or self.builder.url, **options)
        conductor.start()
        self.addCleanup(conductor.stop)
        return conductor

    def leader(self, url=None, **options):
        conductor = self.follower(url, raft_bootstrap=True, **options)
        until(lambda: conductor.call("conductor_leader"))
        return conductor
