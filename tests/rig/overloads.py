"""Troublesome clients for a daemon of the test's own, and a sole voter that produces blocks beside them.

An overload is a function (address, crowd) that starts its clients. They go on until the crowd is closed.
"""
import collections
import contextlib
import http.client
import json
import re
import resource
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from rig.harness import post, until
from rig.hosts import eventually

MIB = 1 << 20
COMMIT = "conductor_commitUnsafePayload"
COMMIT_START = b'{"jsonrpc":"2.0","id":1,"method":"%s","params":[{"executionPayload":{' % COMMIT.encode()
SIZED_BLOCKS = 1 << 40  # the block with the number SIZED_BLOCKS + N has N KiB

resource.setrlimit(resource.RLIMIT_NOFILE, (min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 65536),) * 2)


def call(method, *params):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}


def block_call(size):
    return call("eth_getBlockByNumber", hex(SIZED_BLOCKS + (size >> 10)), True)


def head(length, fields=b""):
    framing = b"Transfer-Encoding: chunked" if length is None else b"Content-Length: %d" % length
    return b"POST / HTTP/1.1\r\nHost: t\r\nContent-Type: application/json\r\n%s%s\r\n\r\n" % (fields, framing)


def request(body, fields=b""):
    body = body if isinstance(body, bytes) else json.dumps(body).encode()
    return head(len(body), fields) + body


def exchange(connection, data):
    """Returns the status and the body."""
    connection.sendall(data)
    with http.client.HTTPResponse(connection) as reply:
        reply.begin()
        return reply.status, reply.read()


def serve_blocks(engine_url, resources):
    """An execution client that also has blocks of any size. Returns its URL."""
    piece = b"a" * 1024

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            number = isinstance(asked, dict) and re.fullmatch(r"0x1\w{10}", str(asked.get("params", [0])[0]))
            if number:
                mebibytes, rest = divmod(int(number[0], 16) - SIZED_BLOCKS, 1024)
                parts = [b'{"id":%d,"result":"' % asked["id"], *[piece * 1024] * mebibytes, piece * rest, b'"}']
            else:
                parts = [json.dumps(post(engine_url, asked)).encode()]
            with contextlib.suppress(ConnectionError):
                self.send_response(200)
                self.send_header("Content-Length", str(sum(map(len, parts))))
                self.end_headers()
                for part in parts:
                    self.wfile.write(part)

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 256

    server = Server(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    resources.callback(server.server_close)
    resources.callback(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}"


def memory(host, kind):
    return int(re.search(rf"{kind}:\s+(\d+) kB", Path(f"/proc/{host.daemon.pid}/status").read_text())[1]) << 10


def sanitized(host):
    """A sanitizer keeps freed memory, and reserves terabytes of address space."""
    return memory(host, "VmSize") > 1 << 40


def start_sole_voter(host, descriptors=None, **variables):
    """Starts the daemon under a cap of 2 GiB of writable memory, and waits for its first blocks."""
    if descriptors:
        script = host.folder / "start"
        script.write_text(f'#!/bin/sh\nulimit -n {descriptors}\nexec "{host.program}"\n')
        script.chmod(0o755)
        host.program = script
    host.set(RAFT_BOOTSTRAP="true", PEERS_RPC="", **variables)
    host.sim("peerCount", 1)
    host.start()
    if not sanitized(host):
        resource.prlimit(host.daemon.pid, resource.RLIMIT_DATA, (2048 * MIB,) * 2)
    eventually(lambda: host.call("conductor_leader"))
    host.call("conductor_resume")
    eventually(lambda: len(host.sim("produced", 0)) >= 2)
    return host.ip, host.hosts.rpc_port


class Crowd(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.over = threading.Event()
        self.rounds = 0
        self.open = set()
        self.threads = []
        self.callback(self.end)

    def end(self):
        self.over.set()
        for connection in self.open.copy():
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        for thread in self.threads:
            thread.join()

    def connect(self, address):
        return self.enter_context(socket.create_connection(address, 30))

    def hold(self, address, count, data):
        """Each client sends `data`, and then neither sends nor reads."""
        held = []
        for _ in range(count):
            with contextlib.suppress(ConnectionError):
                held.append(self.connect(address))
                held[-1].sendall(data)
        return held

    def hold_at_once(self, address, count, data):
        for _ in range(count):
            self.spawn(lambda: self.hold(address, 1, data))
        for thread in self.threads[-count:]:
            thread.join()

    def spawn(self, work):
        self.threads.append(threading.Thread(target=work))
        self.threads[-1].start()

    def repeat(self, address, count, data):
        """Each client sends `data` again as soon as it has an answer or an error."""
        def work():
            while not self.over.is_set():
                with contextlib.suppress(OSError, http.client.HTTPException), socket.create_connection(address, 30) as connection:
                    self.open.add(connection)
                    while not self.over.is_set() and exchange(connection, data)[0] == 200:
                        self.rounds += 1
                self.rounds += 1
                self.over.wait(0.01)
        for _ in range(count):
            self.spawn(work)

    def wait_for_rounds(self, count):
        until(lambda: self.rounds >= count, 120)


def announced_bodies(address, crowd):
    crowd.hold(address, 260, head(4 * MIB))
    crowd.hold(address, 140, head(32 << 10))  # for what the large ones leave of a total


def one_byte_each(address, crowd):
    crowd.hold(address, 1030, b"P")


def idle_connections(address, crowd):
    crowd.hold(address, 1010, b"")


def large_answers(address, crowd):
    crowd.repeat(address, 6, request([block_call(16 * MIB)] * 30))


def many_keys(address, crowd):
    crowd.repeat(address, 12, request(b"{" + b'"a":1,' * (5 * MIB) + b'"id":1}'))


def false_commits(address, crowd):
    crowd.repeat(address, 12, request(COMMIT_START + b'"a":1,' * (5 * MIB) + b'"a":1}}]}'))


def stalled_commits(address, crowd):
    crowd.hold_at_once(address, 20, head(32 * MIB) + COMMIT_START + b" " * (15 * MIB))


def stalled_chunks(address, crowd):
    crowd.hold_at_once(address, 20, head(None) + b"%x\r\n" % (32 * MIB) + b" " * (15 * MIB))


def large_heads(address, crowd):
    crowd.hold(address, 300, b"POST / HTTP/1.1\r\nX: " + b"a" * 1_000_000)


def slow_readers(address, crowd):
    for _ in range(32):
        with contextlib.suppress(ConnectionError):
            crowd.hold(address, 1, request(block_call(8 * MIB)))[0].recv(1)


def batches(address, crowd):
    crowd.repeat(address, 40, request([1] * 10_000))


def compressed_answers(address, crowd):
    crowd.repeat(address, 20, request(block_call(1000 << 10), b"Accept-Encoding: gzip\r\n"))


def connection_flood(address, crowd):
    def work():
        recent = collections.deque()
        while not crowd.over.is_set():
            with contextlib.suppress(OSError):
                recent.append(socket.create_connection(address, 30))
                recent[-1].sendall(b"P")
            if len(recent) > 1500:
                recent.popleft().close()
            crowd.rounds += 1
            if crowd.rounds % 20 == 0:
                crowd.over.wait(0.005)
        for connection in recent:
            connection.close()
    crowd.spawn(work)
