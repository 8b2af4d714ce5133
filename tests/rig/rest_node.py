"""A sequencer node with a REST API, as sdk/examples/rest_driver.cpp expects it. It speaks no JSON-RPC.

A simnode behind it seals, commits and gossips the blocks. No conductor learns the ports of that simnode.
"""
import json
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from rig.harness import RpcError, rpc

DRIVER = '[endpoints.rest]\nurl = "{url}"\n[driver]\nplugin = "org.example.rest-driver"\noptions = {{ api = "rest" }}\n'


class RestNode(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, case, simnode, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.simnode, self.url = simnode, f"http://{address}:{self.server_port}"
        self.posts = []  # the paths
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def handle_error(self, *_):
        pass  # a killed conductor leaves in the middle of a request

    def get(self, path):
        if path == "/sequencer":
            return {"running": rpc(self.simnode.node_url, "admin_sequencerActive")}
        if which := re.fullmatch(r"/blocks/(latest|\d+)", path):
            tag = which[1] if which[1] == "latest" else hex(int(which[1]))
            block = rpc(self.simnode.engine_url, "eth_getBlockByNumber", tag, False)
            return block and {"height": int(block["number"], 16), "time": int(block["timestamp"], 16), "hash": block["hash"],
                              "parent": block["parentHash"]}
        return None

    def post(self, path, body):
        self.posts.append(path)
        call = {"/sequencer/start": ["admin_startSequencer", body.get("parent")], "/sequencer/stop": ["admin_stopSequencer"],
                "/blocks": ["admin_postUnsafePayload", body]}.get(path)
        return call and {"result": rpc(self.simnode.node_url, *call)}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(self.server.get, self.path)

    def do_POST(self):
        self.respond(self.server.post, self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))

    def respond(self, action, *arguments):
        try:
            result = action(*arguments)
            status = 200 if result else 404
        except (RpcError, OSError) as error:  # without op-node's words, on which nothing may depend
            result, status = None, 409 if isinstance(error, RpcError) else 503
        body = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
