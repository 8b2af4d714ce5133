"""An HTTP server that stands for a chat or for a node of L1."""
import contextlib
import http.server
import json
import re
import threading
import time


def gist(post):
    """Times and heights differ between two copies."""
    return post["kind"], post.get("critical"), re.sub(r"(?<!seq-)\d+", "", post.get("reason", ""))


class Server(http.server.ThreadingHTTPServer):
    """`answer` is an HTTP status, an object to send as JSON, bytes to send in place of HTTP, or None to stay silent.
    It can also be a function that makes one of these from the request."""

    def __init__(self, case, answer=200, port=0, address="127.0.0.1", handler=None, tls=None):
        super().__init__((address, port), handler or Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.answer, self.requests, self.over = answer, [], threading.Event()
        self.delay, self.times, self.paths = 0, [], []
        self.url = f"http{'s' if tls else ''}://{address}:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()
        for step in (self.server_close, self.shutdown, self.over.set):
            case.addCleanup(step)

    def accepted(self):
        """Leaves out another member's copy of a notification, which a busy machine can cause. The simulator counts copies."""
        posts, latest = [], {}
        for body in (body for body, answer in self.requests if answer == 200):
            if isinstance(body, dict) and {"code", "sender"} <= body.keys():
                problem = body["code"], body["member"]
                last = latest.get(problem, body)
                if last["sender"] != body["sender"] and gist(last) == gist(body):
                    continue
                latest[problem] = body
            posts.append(body)
        return posts


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        time.sleep(self.server.delay)
        with contextlib.suppress(ConnectionError):
            self.send_response(200)
            self.end_headers()

    def do_POST(self):
        answer, delay = self.server.answer, self.server.delay
        self.server.times.append(time.monotonic())
        assert self.headers["Content-Type"] == "application/json"
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answer = answer(request) if callable(answer) else answer
        self.server.requests.append((request, answer))
        time.sleep(delay)
        with contextlib.suppress(ConnectionError):
            if answer is None:
                self.server.over.wait()
            elif isinstance(answer, bytes):
                self.wfile.write(answer)
            else:
                body = json.dumps(answer).encode()
                self.send_response(answer if isinstance(answer, int) else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

    def log_message(self, *_):
        pass
