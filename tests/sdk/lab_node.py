"""A sequencer node with an API of its own: other method names, other fields, hashes as lists of bytes.

A simnode behind it seals, commits and gossips the blocks. No conductor learns the ports of that simnode.
"""
import json
import threading
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from rig.harness import RpcError, local, rpc

UNKNOWN_METHOD, NO_SUCH_BLOCK, REFUSED = -32601, 404, 409


def id_of(block_hash):
    return list(bytes.fromhex(block_hash.removeprefix("0x")))


class LabNode:
    def __init__(self, case, simnode, chain):
        self.simnode, self.chain = simnode, chain
        self.vitals = {"engine": True, "radio": True}
        self.calls = Counter()  # by method
        self.foreign = []  # every request that is not part of the API
        node = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = json.dumps(node.respond(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def send_error(self, *details):
                node.foreign.append(self.requestline)
                super().send_error(*details)

            def log_message(self, *_):
                pass

        class Server(ThreadingHTTPServer):
            request_queue_size = 64

            def handle_error(self, *_):
                pass  # a killed conductor leaves in the middle of a request

        server = Server(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        case.addCleanup(server.server_close)
        case.addCleanup(server.shutdown)
        self.url = local(server.server_port)

    def sim(self, method, *params):
        return rpc(self.simnode.control_url, f"sim_{method}", *params)

    def respond(self, request):
        if isinstance(request, list):
            return [self.respond(one) for one in request]
        method, reply = request["method"], {"jsonrpc": "2.0", "id": request["id"]}
        if not (method.startswith("lab_") and hasattr(self, method)):
            self.foreign.append(method)
            return reply | {"error": {"code": UNKNOWN_METHOD, "message": "no such call in the lab"}}
        self.calls[method] += 1
        try:
            return reply | {"result": getattr(self, method)(*request.get("params", []))}
        except LookupError:
            return reply | {"error": {"code": NO_SUCH_BLOCK, "message": "no such block in the lab"}}
        except (RpcError, OSError):  # without op-node's words, on which nothing may depend
            return reply | {"error": {"code": REFUSED, "message": "the lab refuses"}}

    def lab_run(self, parent):
        if self.lab_running():
            return {"changed": False}
        rpc(self.simnode.node_url, "admin_startSequencer", "0x" + bytes(parent).hex())
        return {"changed": True}

    def lab_halt(self):
        if not self.lab_running():
            return {"changed": False}
        return {"changed": True, "id": id_of(rpc(self.simnode.node_url, "admin_stopSequencer"))}

    def lab_running(self):
        return rpc(self.simnode.node_url, "admin_sequencerActive")

    def lab_guarded(self):
        return rpc(self.simnode.node_url, "admin_conductorEnabled")

    def lab_block(self, height=None):
        block = rpc(self.simnode.engine_url, "eth_getBlockByNumber", "latest" if height is None else hex(height), False)
        if block is None:
            raise LookupError
        return {"height": int(block["number"], 16), "time": int(block["timestamp"], 16),
                "id": id_of(block["hash"]), "previous": id_of(block["parentHash"])}

    def lab_import(self, envelope):
        rpc(self.simnode.node_url, "admin_postUnsafePayload", envelope)
        return {"changed": True}

    def lab_export(self, height):
        if envelope := self.sim("payload", height):
            return envelope
        raise LookupError

    def lab_goSolo(self):
        return rpc(self.simnode.node_url, "admin_overrideLeader")

    def lab_chain(self):
        return self.chain

    def lab_vitals(self):
        return self.vitals
