"""A JSON-RPC proxy in front of a real process. It can add TLS, replace responses, or hang."""
import http.server
import json
import ssl
import threading

from rig.harness import response

UNKNOWN_METHOD = {"error": {"code": -32601, "message": "the method does not exist/is not available"}}


class Handler(http.server.BaseHTTPRequestHandler):
    def reply_to(self, call):
        replaced = self.server.replies.get(call["method"])
        return {"jsonrpc": "2.0", **(replaced or response(self.server.target, call["method"], *call.get("params", []))), "id": call["id"]}

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.responds.wait()
        body = json.dumps([self.reply_to(call) for call in request] if isinstance(request, list) else self.reply_to(request)).encode()
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class RpcProxy(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, case, target, certificate=None, address="127.0.0.1", **replies):
        super().__init__((address, 0), Handler)
        self.target, self.replies, self.responds = target, replies, threading.Event()
        self.responds.set()
        self.url = f"{'https' if certificate else 'http'}://{address}:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()
        for cleanup in (self.server_close, self.shutdown, self.responds.set):
            case.addCleanup(cleanup)

    def handle_error(self, *_):
        """Callers time out and reject certificates on purpose."""
