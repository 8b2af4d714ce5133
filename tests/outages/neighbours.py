"""What a conductor depends on, and how each is taken away.

Each function prepares one host before its start. It returns a function that takes "refusal", "hang", or "" for the return.
"""
import contextlib
import http.server
import signal
import threading

from rig.hosts import eventually
from rig.namespaces import ip


class Service:
    """An HTTP server that can close its port, or hold its responses back."""

    def __init__(self, case):
        self.port, self.server, self.answers = case.port(), None, threading.Event()
        self.url = f"http://127.0.0.1:{self.port}"
        self.switch("")
        case.addCleanup(self.switch, "refusal")

    def switch(self, way):
        self.answers.clear() if way == "hang" else self.answers.set()
        if way == "refusal" and self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None
        elif not way and not self.server:
            self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Healthy)
            self.server.answers = self.answers
            threading.Thread(target=self.server.serve_forever, daemon=True).start()


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with contextlib.suppress(ConnectionError):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.answers.wait()
            self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"rollup_boost_health":"Healthy"}')

    do_POST = do_GET

    def log_message(self, *_):
        pass


def configure(host, tables):
    (host.folder / "conf.d/neighbour.toml").write_text(tables)


def program(host, port):
    return lambda way: host.sim("program", port, {"refusal": "dead", "hang": "frozen", "": "running"}[way])


def node(_, host):
    return program(host, "cl")


def engine(_, host):
    return program(host, "el")


def builder(case, host):
    service = Service(case)
    host.set(ROLLUP_BOOST_NEXT_ENABLED="true", ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=service.url)
    return service.switch


def peers(case, host):
    def switch(way):
        if way == "hang":
            case.hosts.cut(host)
        elif way:
            for one, other in (pair for a, b in case.hosts.pairs(host, None) for pair in ((a, b), (b, a))):
                with one.inside():
                    ip(f"route replace prohibit {other.ip}")
        else:
            case.hosts.heal()
            for one in case.hosts.all:
                with one.inside():
                    ip("route flush type prohibit")
    return switch


def names(case, host):
    hosts, control = case.hosts, host.preload("name_server", "CONDUCTOR_NAME_SERVER")
    host.set(CONSENSUS_ADVERTISED=f"{host.id[-1]}.test:{hosts.raft_port}")
    control.write_text(hosts.subnet)
    return lambda way: control.write_text({"refusal": "down", "hang": "slow", "": hosts.subnet}[way])


def node_names(_, host):
    control = host.preload("name_server", "CONDUCTOR_NAME_SERVER")
    host.set(NODE_RPC=host.node_url.replace("127.0.0.1", "1.test"), EXECUTION_RPC=host.engine_url.replace("127.0.0.1", "1.test"))
    control.write_text("127.0.0.")
    return lambda way: control.write_text({"refusal": "down", "hang": "slow", "": "127.0.0."}[way])


def server(case, host):
    service = Service(case)
    configure(host, f'endpoints.own.url = "{service.url}"\n[[health]]\nname = "own"\nplugin = "io.conductord.http"\noptions.endpoint = "own"\n')
    return service.switch


def script(_, host):
    body = host.folder / "script"
    body.touch()
    configure(host, f'[[health]]\nname = "own"\nplugin = "io.conductord.exec"\noptions.command = ["/bin/sh", "{body}"]\n')
    return lambda way: body.write_text({"refusal": "exit 127", "hang": "sleep 1000", "": ""}[way])


def webhook(case, host):
    service = Service(case)
    configure(host, f'endpoints.chat.url = "{service.url}"\n[[observers]]\nname = "chat"\nplugin = "io.conductord.webhook"\noptions.endpoint = "chat"\n')

    def switch(way):
        service.switch(way)
        if way and host.runs():  # events to deliver
            host.call("conductor_pause")
            host.call("conductor_resume")
    return switch


def processor(_, host):
    """With "hang" the node hangs first, so that the conductor stops within its calls."""
    def switch(way):
        if way == "hang":
            node(None, host)(way)
        if way and not host.runs():
            earlier = len(host.log())
            host.launch()
            eventually(lambda: "starting OpConductor" in host.log()[earlier:])
        threading.Timer(2 if way == "hang" else 0, host.daemon.send_signal, [signal.SIGSTOP if way else signal.SIGCONT]).start()
        if not way:
            node(None, host)(way)
    return switch


def library(case, host):
    """A check's library does not load, as from a cold disk."""
    hold = host.folder / "hold"
    case.install(case.built / "late.so")
    host.environment["HOLD"] = str(hold)
    configure(host, '[[health]]\nname = "own"\nplugin = "org.example.late"\n')
    return lambda way: hold.touch() if way else hold.unlink()


NEIGHBOURS = {each.__name__: each for each in (node, engine, builder, peers, names, node_names, server, script, webhook, processor, library)}
