"""An HTTP server that stands for a chat or for a node of L1."""
import contextlib
import http.server
import json
import threading


class Server(http.server.ThreadingHTTPServer):
    """`answer` is an HTTP status, an object to send as JSON, bytes to send in place of HTTP, or None to stay silent."""

    def __init__(self, case, answer=200, port=0):
        super().__init__(("127.0.0.1", port), Handler)
        self.answer, self.requests, self.over = answer, [], threading.Event()
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()
        for step in (self.server_close, self.shutdown, self.over.set):
            case.addCleanup(step)

    def accepted(self):
        return [body for body, answer in self.requests if answer == 200]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        answer = self.server.answer
        assert self.headers["Content-Type"] == "application/json"
        self.server.requests.append((json.loads(self.rfile.read(int(self.headers["Content-Length"]))), answer))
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
