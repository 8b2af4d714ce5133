"""A secret in a URL appears in no output. Every secret here contains the word Zq9, at both ends."""
import base64
import html
import http.server
import json
import shlex
import socketserver
import subprocess
import threading
import unittest
import urllib.parse

from rig.harness import fetch, post
from rig.hosts import ENVIRONMENT, PRODUCT, HostsTest, eventually, run_tool

MARK = "Zq9"
PUNCTUATION = [",", "'", '"', "=", "==", "&", ";", "!*()", "+", ":", "%2F", "\\", "/", "?", "#", " ", "@"]


def secret(middle=""):
    return f"{MARK}left{middle}right{MARK}"


def planted(place, middle="", scheme="http"):
    """A valid URL with a secret in each part."""
    key = secret(middle)
    return f"{scheme}://{MARK}user:{key}@{place}/v2/{key}?key={key}&{key}"


class Echo(http.server.BaseHTTPRequestHandler):
    """Repeats the request in an error, in turn in each of the forms that servers use."""
    turn = 0

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        credentials = base64.b64decode(self.headers.get("Authorization", " ").split(" ")[1]).decode()
        told = f"{self.path} for {credentials}"
        Echo.turn += 1
        status, body = [
            (404, f"<pre>Cannot POST {html.escape(told)}</pre>"),
            (200, json.dumps({"jsonrpc": "2.0", "id": 1, "error": {"code": -32000, "message": told, "data": told}})),
            (200, "." * 230 + told),
            (401, f"unknown key {urllib.parse.quote(told, safe='')}"),
            (None, self.requestline),
        ][Echo.turn % 5]
        if status:
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
        self.wfile.write(body.encode() + (b"" if status else b"\r\n"))

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Secrets(HostsTest):
    def echo(self):
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Echo)
        server.handle_error = lambda *_: None
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def assert_clean(self, source, text):
        self.assertTrue(text, source)
        self.assertEqual([line for line in text.splitlines() if MARK in line][:3], [], source)

    def test_no_output_of_a_running_cluster_has_a_secret(self):
        place = self.echo()
        hosts = self.make_hosts(2, LOG_LEVEL="trace", RPC_ENABLE_ADMIN="true", PEERS_RPC="")
        host = hosts[1]
        config = host.folder / "conductord.toml"
        config.write_text(f"""
            [[peers.rpc]]
            id = "seq-2"
            url = {json.dumps(planted(place, ","))}
            [endpoints.page]
            url = {json.dumps(planted(place, '"'))}
            [[health]]
            name = "page"
            plugin = "io.conductord.http"
            role = "advice"
            options = {{ endpoint = "page" }}""")
        host.set(CONFIG=str(config), EXECUTION_RPC=planted(place, "'"), METRICS_PORT=str(hosts.raft_port),
                 METRICS_ADDR=hosts.laptop.ip, ROLLUPBOOST_WS_URL=planted(place, "=", "ws"), WEBSOCKET_SERVER_PORT="0",
                 WEBSOCKET_ADDR=host.ip, NODE_RPC=host.node_url.replace("//", f"//{MARK}user:{secret(',')}@"),
                 HEALTHCHECK_EXECUTION_P2P_ENABLED="true", HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT="1",
                 HEALTHCHECK_EXECUTION_P2P_RPC_URL=planted(place, "&"), ROLLUP_BOOST_NEXT_ENABLED="true",
                 ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=planted(place, ";"), RAFT_BOOTSTRAP="true", COMPAT="go")
        host.start()
        hosts[2].start()
        eventually(lambda: host.call("conductor_leader"))
        host.call("conductor_addServerAsNonvoter", "seq-2", hosts[2].raft, 0)
        eventually(lambda: "HTTP status" in json.dumps(host.call("conductor_healthReport")))

        for method in ["conductor_status", "conductor_peers", "conductor_peerStatus", "conductor_healthReport",
                       "conductor_plugins", "conductor_diagnostics", "conductor_effectiveConfig", "conductor_reload",
                       *["eth_getBlockByNumber"] * 10]:
            request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": ["latest", False] * method.startswith("eth")}
            self.assert_clean(method, str(post(host.url, request)))
        self.assert_clean("/status", str(fetch(host.url, "/status")))
        self.assert_clean("/metrics", str(fetch(f"http://{hosts.laptop.ip}:{hosts.raft_port}", "/metrics")))
        cluster = hosts.folder / "cluster.toml"
        cluster.write_text(f"[sequencers.seq-1]\nconductor_rpc_url = '{host.url}'\nnode_rpc_url = '{planted(place)}'\n"
                           f"[sequencers.seq-2]\nconductor_rpc_url = '{planted(place, ',')}'\n")
        for line in ["status", "members -o json", "health", "doctor", "pause seq-2", f"status --cluster {cluster}"]:
            self.assert_clean(line, host.ctl(line, None).text)
        self.assert_clean("log", host.log())

        # Without the local configuration, the tool cannot know the path.
        self.assert_clean("status through Raft", run_tool(f"status --rpc {host.url}", None).text)
        self.assert_clean("conductor_clusterStatus", str(host.call("conductor_clusterStatus")))
        self.assert_prints(run_tool(f"pause seq-2 --rpc {host.url}", 1), "its URL has a path", "--cluster FILE")

    def test_the_tool_and_the_monitor_show_no_secret(self):
        place = self.echo()
        for middle in PUNCTUATION[:12]:
            url = planted(place, middle)
            for line in [["status", "--rpc", f"{url},{url}2"], ["status", "-o", "json", "--rpc", url.removeprefix("http://")],
                         ["status", url], [url], ["status", "--timeout", url], ["status", "--cluster", url],
                         ["status", "--env-file", url]]:
                self.assert_clean(line, run_tool(shlex.join(line), None).text)
        folder = self.make_hosts(0).folder
        (folder / "m.yaml").write_text(f"log_level: trace\npoll_interval: 10ms\nnodes:\n  a:\n    rpc_address: {planted(place, ',')}\n")
        with open(folder / "log", "w", encoding="utf-8") as log:
            monitor = subprocess.Popen([PRODUCT / "conductorctl", "monitor", folder / "m.yaml"], env=ENVIRONMENT, stdout=log, stderr=log)
        self.addCleanup(monitor.wait)
        self.addCleanup(monitor.kill)
        first = Echo.turn
        eventually(lambda: Echo.turn > first + 50 and "HTTP status" in (folder / "log").read_text())
        self.assert_clean("monitor", (folder / "log").read_text())

    def test_a_refused_configuration_shows_no_secret(self):
        folder = self.make_hosts(0).folder
        for middle in PUNCTUATION:
            key = secret(middle)
            # An `@` in a path would make the text after it the host.
            target = secret() if middle == "@" else key
            urls = [f"http://user:{key}@node:0/", f"http://node:99999/v2/{target}", f"ftp://node/?{target}",
                    f"user:{key}@node/{secret()}", f"http:/node/?k={target}", f"'http://node/{target}' # note",
                    f"http://user:{secret()}"]
            for url in urls:
                (folder / "c.toml").write_text(
                    f"execution.rpc = {json.dumps(url)}\nraft.lease-timeout = {json.dumps(planted('h', middle))}\n"
                    f"[endpoints.e]\nurl = {json.dumps(url)}\n")
                variables = {"NODE_RPC": url, "PEERS_RPC": f"a=http://a,b={url},c=http://c", "ROLLUPBOOST_WS_URL": f"ws://a,{url}",
                             "ROLLUP_CONFIG": planted("h", middle), "CONFIG": str(folder / "c.toml")}
                self.assert_refused_cleanly(variables)
            self.assert_refused_cleanly({"PEERS_RPC": planted("h:1", middle)}, planted("h", middle))
            self.assert_refused_cleanly({"RPC_PORT": planted("h", middle)}, f"--metrics.port={planted('h', middle)}")

    def assert_refused_cleanly(self, variables, *words):
        environment = ENVIRONMENT | {f"OP_CONDUCTOR_{name}": value for name, value in variables.items()}
        done = subprocess.run([PRODUCT / "conductord", "--check-config", *words], env=environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assert_clean(variables, done.stdout)


if __name__ == "__main__":
    unittest.main()
