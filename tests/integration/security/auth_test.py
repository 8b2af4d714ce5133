#!/usr/bin/env python3
"""Who may call what on the RPC port, and what a client can do to the log."""
import base64
import collections
import contextlib
import http.client
import json
import re
import secrets
import signal
import socket
import unittest

from rig.certificates import Authority, client_context
from rig.harness import ROOT, reserve_port
from rig.hosts import HostsTest, eventually, run_tool

NAMES = {"node": "op-node", "batcher": "op-batcher", "monitor": "grafana", "member": "members", "operator": "alice"}
TOKENS = {role: secrets.token_hex(16) for role in NAMES}
CREDENTIALS = "".join(f"{NAMES[role]} {role} {TOKENS[role]}\n" for role in NAMES)
DENIED = -32001
JSON_COMMIT = (ROOT / "tests/data/commit/okx-ecotone-json-000032-1c8fdc.json").read_bytes()
BINARY_COMMIT = (ROOT / "tests/data/commit/base-ecotone-ssz-000020-54cac5.ssz").read_bytes()
BINARY = {"path": "/commit-unsafe-payload", "fields": {"Content-Type": "application/octet-stream"}}

Reply = collections.namedtuple("Reply", "status text fields")


def documented_roles():
    """Method -> roles, from the table in the manual."""
    section = (ROOT / "docs/rpc.md").read_text().split("\n## Roles")[1].split("\n## ")[0]
    table = {}
    for methods, roles in re.findall(r"^\| (`\w+_\w+`[^|]*) \| ([^|]*) \|$", section, re.M):
        for method in re.findall(r"`(\w+_\w+)`", methods):
            table[method] = set(re.findall(r"`(\w+)`", roles)) | {"operator"}
    return table


def call(method, *params):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}


def basic(pair):
    return {"Authorization": "Basic " + base64.b64encode(pair.encode()).decode()}


def connect(host, port=None, tls=None):
    port = port or host.hosts.rpc_port
    if tls:
        return http.client.HTTPSConnection(host.ip, port, timeout=40, context=tls)
    return http.client.HTTPConnection(host.ip, port, timeout=40)


def exchange(connection, body=None, role=None, path="/", fields=None, verb=None):
    fields = {"Content-Type": "application/json", **(fields or {})}
    if role:
        fields["Authorization"] = f"Bearer {TOKENS[role]}"
    connection.request(verb or ("POST" if body else "GET"), path, json.dumps(body) if isinstance(body, (dict, list)) else body, fields)
    reply = connection.getresponse()
    return Reply(reply.status, reply.read().decode(), reply.headers)


def send(host, body=None, role=None, port=None, tls=None, **details):
    with contextlib.closing(connect(host, port, tls)) as connection:
        return exchange(connection, body, role, **details)


def answer(host, role, method, *params, **details):
    return json.loads(send(host, call(method, *params), role, **details).text)


def code_of(document):
    return document.get("error", {}).get("code")


def announce(host, size, role=None, path="/"):
    """Sends only the head, and returns the status."""
    with socket.create_connection((host.ip, host.hosts.rpc_port), 20) as client:
        token = f"Authorization: Bearer {TOKENS[role]}\r\n" if role else ""
        kind = "application/json" if path == "/" else "application/octet-stream"
        client.sendall(f"POST {path} HTTP/1.1\r\nHost: h\r\nContent-Type: {kind}\r\nContent-Length: {size}\r\n"
                       f"Expect: 100-continue\r\n{token}\r\n".encode())
        return int(client.recv(4096).split()[1])


def lock(host, mode, credentials=CREDENTIALS, more=""):
    """Applies the settings by a reload."""
    (host.folder / "tokens").write_text(credentials)
    (host.folder / "tokens").chmod(0o600)
    (host.folder / "security.toml").write_text(f'auth.mode = "{mode}"\nauth.file = "{host.folder}/tokens"\n{more}')
    reloads = host.log().count("configuration read again")
    host.daemon.send_signal(signal.SIGHUP)
    eventually(lambda: host.log().count("configuration read again") > reloads or "reload refused" in host.log())
    assert "reload refused" not in host.log(), host.log()


class AuthTest(HostsTest):
    def prepare(self, count, **variables):
        hosts = self.make_hosts(count, **variables)
        self.metrics_port = reserve_port(hosts.resources.enter_context)
        for host in hosts.all:
            (host.folder / "security.toml").touch()
            host.set(CONFIG=str(host.folder / "security.toml"), METRICS_PORT=str(self.metrics_port))
        return hosts

    def lone_host(self, **variables):
        """A conductor outside a cluster, whose node calls nobody."""
        host = self.prepare(1, **variables)[1]
        host.sim("conductor", "")
        host.start()
        return host

    def scrape(self, host, **details):
        return send(host, port=self.metrics_port, path="/metrics", **details).text

    def refusals(self, host, **details):
        """(port, caller, missing, enforced) -> count"""
        rows = re.findall(r'^op_conductor_access_refusals_total{caller="(.*)",enforced="(.*)",missing="(.*)",port="(.*)"} (\d+)$',
                          self.scrape(host, **details), re.M)
        return {(port, caller, missing, enforced): int(count) for caller, enforced, missing, port, count in rows}

    def test_each_method_serves_exactly_the_roles_of_the_manual(self):
        host = self.lone_host(RPC_ENABLE_ADMIN="true")
        lock(host, "enforce")
        methods = set(re.findall(r'rpc_server_requests_total{method="(\w+_\w+)"', self.scrape(host)))
        table = documented_roles()
        self.assertEqual(methods, set(table))
        for method in methods:
            request = {**call(method), "params": {}}  # no method accepts an object, so none has an effect
            with self.subTest(method):
                self.assertEqual(send(host, request).status, 401)
                codes = {role: code_of(json.loads(send(host, request, role).text)) for role in NAMES}
                self.assertEqual(codes, {role: -32602 if role in table[method] else DENIED for role in NAMES})

    def test_a_method_of_proxy_methods_is_for_the_batcher(self):
        host = self.lone_host(PROXY_METHODS="net_peerCount")
        lock(host, "enforce")
        self.assertEqual({role for role in NAMES if code_of(answer(host, role, "net_peerCount")) != DENIED}, {"batcher", "operator"})

    def test_enforce_decides_from_the_head_and_leaves_the_probes_open(self):
        host = self.lone_host()
        lock(host, "enforce")
        leader = call("conductor_leader")
        for fields, why in (({}, "has no credential"), (basic("user:" + "0" * 32), "not in auth.file"),
                            (basic(TOKENS["node"] + ":password"), "not in auth.file"), ({"Authorization": TOKENS["node"]}, "neither")):
            for details in ({"body": leader}, {"path": "/status"}, {"path": BINARY["path"], "body": BINARY_COMMIT}):
                reply = send(host, fields=fields, **details)
                self.assertEqual((reply.status, reply.fields["WWW-Authenticate"]), (401, 'Basic realm="conductord"'))
                self.assertIn(why, reply.text)
        for pair in ("anyone:{}", ":{}", "{}:"):
            self.assertEqual(send(host, leader, fields=basic(pair.format(TOKENS["node"]))).status, 200)
        for verb in ("GET", "OPTIONS", "PATCH"):  # the server treats these as POST
            self.assertEqual(send(host, leader, verb=verb).status, 401)

        for role in (None, *NAMES):
            commits = 401 if role is None else 100 if role in ("node", "operator") else 403
            self.assertEqual(announce(host, (1 << 20) + 1, role), commits, role)
            self.assertEqual(announce(host, 100, role, BINARY["path"]), commits, role)
            self.assertEqual(announce(host, 1 << 20, role), 100 if role else 401, role)
        self.assertEqual({role for role in NAMES if send(host, role=role, path="/status").status != 403}, {"monitor", "operator"})
        in_chunks = iter([b" " * (1 << 20), json.dumps(leader).encode()])
        self.assertNotIn("result", send(host, in_chunks, "monitor").text)

        self.assertEqual([send(host, path=path).status for path in ("/", "/healthz", "/livez", "/readyz", "/leaderz")], [200, 200, 200, 503, 503])
        preflight = {"Origin": "http://page", "Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "authorization"}
        self.assertEqual(send(host, verb="OPTIONS", fields=preflight).status, 204)
        self.assertFalse([token for token in TOKENS.values() if token in host.log() + self.scrape(host)])

    def test_commits_batches_and_open_connections_are_checked(self):
        host = self.lone_host()
        lock(host, "enforce")
        self.assertEqual(json.loads(send(host, JSON_COMMIT, "batcher").text)["error"]["message"],
                         "permission denied: conductor_commitUnsafePayload needs the role node or operator, and op-batcher has only batcher")
        self.assertIn("failed to apply payload envelope", send(host, JSON_COMMIT, "node").text)
        self.assertIn("failed to apply payload envelope", send(host, BINARY_COMMIT, "node", **BINARY).text)

        notification = {"jsonrpc": "2.0", "method": "conductor_overrideLeader", "params": [True]}
        batch = [call("conductor_leader"), call("conductor_stop"), notification, call("conductor_leaderOverridden")]
        replies = json.loads(send(host, batch, "monitor").text)
        self.assertEqual([reply.get("result", code_of(reply)) for reply in replies], [False, DENIED, False])
        self.assertRegex(host.log(), r'method=conductor_stop .* caller=grafana outcome="permission denied.* event=audit')

        with contextlib.closing(connect(host)) as connection:
            self.assertEqual(exchange(connection, call("conductor_leader"), "monitor").status, 200)
            lock(host, "enforce", CREDENTIALS.replace(TOKENS["monitor"], secrets.token_hex(16)))
            self.assertEqual(exchange(connection, call("conductor_leader"), "monitor").status, 401)

    def test_warn_serves_everything_and_counts_by_caller(self):
        host = self.lone_host()
        lock(host, "warn")
        for _ in range(30):
            self.assertIs(answer(host, None, "conductor_leader")["result"], False)
            self.assertIs(answer(host, "batcher", "conductor_leader")["result"], False)
            self.assertIs(answer(host, "node", "conductor_leader")["result"], False)
        self.assertIn("failed to apply payload envelope", send(host, JSON_COMMIT).text)
        self.assertIn("failed to apply payload envelope", send(host, BINARY_COMMIT, **BINARY).text)
        self.assertEqual(self.refusals(host), {("rpc", "127.0.0.1", "credential", "false"): 32, ("rpc", "op-batcher", "role", "false"): 30})
        self.assertRegex(host.log(), "would refuse this call.* caller=op-batcher address=127.0.0.1 method=conductor_leader .*event=auth_refused")
        self.assertLess(host.log().count("event=auth_refused"), 12)

    def test_a_locked_cluster_produces_and_a_node_only_repeats_an_override(self):
        hosts = self.prepare(3, node="kona", RPC_ENABLE_ADMIN="true").bootstrap()
        for host in hosts.all:
            host.sim("conductor", host.url.replace("//", f"//op-node:{TOKENS['node']}@"))
            lock(host, "warn")
        for host in hosts.all:
            lock(host, "enforce")
        self.assert_one_growing_chain()
        eventually(lambda: len(re.findall(r">\s*follower", send(hosts[1], role="monitor", path="/status").text)) == 2)

        (hosts.folder / "token").write_text(TOKENS["monitor"] + "\n")
        (hosts.folder / "token").chmod(0o600)
        monitor = f"--rpc {','.join(host.url for host in hosts.all)} --token-file {hosts.folder}/token"
        eventually(lambda: run_tool(f"{monitor} status", None).returncode == 0)
        for command in ("health", "members", "log", "doctor"):
            eventually(lambda command=command: run_tool(f"{monitor} {command}", None).returncode in (0, 3))
        for host in hosts.all:
            self.assertEqual([key for key in self.refusals(host) if key[2] == "role"], [])
        self.assert_prints(run_tool(f"{monitor} pause seq-1", 1), "needs the role operator")

        host = hosts[3]
        for params in ((), (True,), (True, 60), (False,)):
            self.assertEqual(code_of(answer(host, "node", "conductor_overrideLeader", *params)), DENIED)
        self.assertIs(answer(host, "monitor", "conductor_leaderOverridden")["result"], False)
        self.assertIsNone(code_of(answer(host, "operator", "conductor_pause")))
        self.assertIsNone(code_of(answer(host, "operator", "conductor_overrideLeader", True)))
        self.assertIsNone(code_of(answer(host, "operator", "conductor_callNode", "admin_overrideLeader")))
        self.assertRegex(host.log(), r"method=conductor_overrideLeader .* caller=op-node outcome=done event=audit")
        for params in ((True, 60), (False,)):
            self.assertEqual(code_of(answer(host, "node", "conductor_overrideLeader", *params)), DENIED)
        self.assertRegex(answer(host, "monitor", "conductor_status")["result"]["pause"]["by"], r"^alice@127\.0\.0\.1:\d+$")
        self.assertRegex(host.log(), r"by=alice@\S+ .*event=override_set")

    def test_certificates_give_roles_and_require_refuses_plain_clients(self):
        host = self.lone_host(network=True)
        authority = Authority(host.folder / "authority")
        own = authority.member(host.id, hosts=[host.ip])
        files = f'tls.ca = "{own.ca}"\ntls.cert = "{own.cert}"\ntls.key = "{own.key}"\n'
        anonymous = client_context(own.ca)
        leader = call("conductor_leader")

        lock(host, "enforce", more=files + 'tls.mode = "prefer"\n')
        self.assertEqual(send(host, leader, "node").status, 200)
        self.assertRegex(host.log(), r"tls.mode=require would refuse this client.* port=rpc address=10\.\S+ event=plain_client")
        self.assertEqual({(key[0], *key[2:]) for key in self.refusals(host)}, {("rpc", "tls", "false"), ("metrics", "tls", "false")})

        lock(host, "enforce", more=files + 'tls.mode = "require"\n')
        for reply in (send(host, leader, "operator"), send(host, role="operator", path="/status"),
                      send(host, BINARY_COMMIT, "node", **BINARY), send(host, port=self.metrics_port)):
            self.assertEqual((reply.status, reply.fields["Connection"]), (403, "close"))
            self.assertRegex(reply.text, "^TLS required.*https://")
        self.assertEqual([send(host, path=path).status for path in ("/", "/healthz", "/livez")], [200] * 3)
        self.assertIn(("metrics", "tls", "true"), {(key[0], *key[2:]) for key in self.refusals(host, tls=anonymous)})

        self.assertEqual(send(host, leader, tls=anonymous).status, 401)
        self.assertEqual(send(host, leader, "node", tls=anonymous).status, 200)
        self.assertIn("certificate's name bob", send(host, leader, tls=client_context(own.ca, authority.client("bob"))).text)
        member_alice, client_alice = (client_context(own.ca, make("alice")) for make in (authority.member, authority.client))
        self.assertIsNone(code_of(answer(host, None, "conductor_peerStatus", tls=member_alice)))
        self.assertEqual(code_of(answer(host, None, "conductor_pause", 1, tls=member_alice)), DENIED)
        self.assertEqual(code_of(answer(host, None, "conductor_pause", 1, tls=client_alice)), -32602)
        self.assertEqual(code_of(answer(host, "operator", "conductor_pause", 1, tls=member_alice)), -32602)

    def test_require_leaves_loopback_plain_on_the_rpc_port_only(self):
        host = self.lone_host()
        own = Authority(host.folder / "authority").member(host.id)
        lock(host, "off", more=f'tls.ca = "{own.ca}"\ntls.cert = "{own.cert}"\ntls.key = "{own.key}"\ntls.mode = "require"\n')
        self.assertEqual(send(host, call("conductor_leader")).status, 200)
        self.assertEqual(send(host, port=self.metrics_port).status, 403)

    def test_a_client_can_neither_flood_nor_forge_the_log_nor_hide_a_change(self):
        host = self.lone_host(LOG_FORMAT="terminal")
        before = len(host.log())
        send(host, call("x\nCRIT [01-01|00:00:00.000] storage failed"))
        self.assertNotRegex(host.log(), "(?m)^CRIT")
        send(host, [1] * 10_000)
        send(host, call("conductor_transferLeaderToServer", "x" * 500_000, ""))
        send(host, [call("conductor_transferLeader")] * 2000)
        for _ in range(200):
            self.assertEqual(announce(host, 1 << 30), 413)
        self.assertLess(len(host.log()) - before, 100_000)
        self.assertLess(host.log().count("request body refused"), 100)
        send(host, [call("conductor_overrideLeader", False)] * 50)
        self.assertEqual(len(re.findall(r"method=conductor_overrideLeader .*outcome=done", host.log())), 50)


if __name__ == "__main__":
    unittest.main()
