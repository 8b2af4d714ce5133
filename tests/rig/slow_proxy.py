"""A TCP proxy that needs time to set up each connection, and is fast afterwards, as a sidecar with a slow resolver is."""
import contextlib
import socket
import socketserver
import threading
import time


class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        time.sleep(self.server.delay)
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as upstream:
            for end in (self.request, upstream):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.pump, args=(upstream, self.request), daemon=True).start()
            self.pump(self.request, upstream)

    @staticmethod
    def pump(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class SlowProxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    block_on_close = False
    request_queue_size = 128

    def __init__(self, case, host, target):
        super().__init__((host, 0), Handler)
        self.target, self.delay = target, 0
        self.address = "{}:{}".format(*self.server_address)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)
