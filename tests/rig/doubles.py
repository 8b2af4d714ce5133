"""Servers that stand in for a faulty conductor, an op-conductor or rollup-boost; and a terminal."""
import contextlib
import json
import os
import pty
import select
import shlex
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from rig.harness import until, post
from rig.hosts import ENVIRONMENT

UNKNOWN_METHOD = {"error": {"code": -32601, "message": "the method does not exist/is not available"}}
ONLY_CONDUCTORD = {f"conductor_{name}" for name in
                   ("status", "peerStatus", "peers", "healthReport", "plugins", "callNode", "bootstrap", "reload")}


def serve(test, respond, tls=None):
    """Returns the URL. respond(request) gives the JSON-RPC members, or the body as bytes, or None to hang."""
    over = threading.Event()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            body = respond(request)
            if body is None:
                over.wait()
                return
            if isinstance(body, dict):
                body = json.dumps({"jsonrpc": "2.0", "id": request["id"], **body}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    for cleanup in (server.server_close, server.shutdown, over.set):
        test.addCleanup(cleanup)
    return f"http{'s' if tls else ''}://127.0.0.1:{server.server_port}"


def as_op_conductor(host):
    """Shows only op-conductor's methods of a real daemon, with op-conductor's constant version 0."""
    def respond(request):
        if request["method"] in ONLY_CONDUCTORD:
            return UNKNOWN_METHOD
        response = post(host.url, request)
        if request["method"] == "conductor_clusterMembership":
            response["result"]["version"] = 0
        return response
    return respond


def reporting(host, **facts):
    """A real daemon whose status is falsified."""
    def respond(request):
        response = post(host.url, request)
        if request["method"] == "conductor_status":
            assert facts.keys() <= response["result"].keys()
            response["result"].update(facts)
        return response
    return respond


class Terminal:
    def __init__(self, test, line, **env):
        self.fd, other_end = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", *shlex.split(line)], env={**ENVIRONMENT, "TERM": "xterm", **env},
                                        stdin=other_end, stdout=other_end, stderr=other_end)
        os.close(other_end)
        self.text = ""
        test.addCleanup(self.close)

    def expect(self, part, count=1):
        def seen():
            with contextlib.suppress(OSError):  # the program has ended
                while select.select([self.fd], [], [], 0)[0]:
                    self.text += os.read(self.fd, 65536).decode(errors="replace")
            return self.text.count(part) >= count
        try:
            until(seen)
        except AssertionError:
            raise AssertionError(f"{part!r} is missing in:\n{self.text}") from None
        return self

    def type(self, keys):
        os.write(self.fd, keys.encode())
        return self

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.fd)
