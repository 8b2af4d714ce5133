"""Follows docs/security.md from top to bottom on a running cluster, and then tries its locks.

bash runs each command as it is written. The test plays systemd, sudo and scp.
"""
# ctest: COST 60
import collections
import contextlib
import http.client
import itertools
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from rig.certificates import Authority
from rig.harness import ROOT, reserve_port, rpc
from rig.hosts import ENVIRONMENT, HostsTest, eventually, run_tool

PARTS = re.split(r"^#{2,} (.*)\n", (ROOT / "docs/security.md").read_text(), flags=re.M)
SECTIONS = dict(zip(PARTS[1::2], PARTS[2::2], strict=True))
BLOCKS = {title: blocks for title, body in SECTIONS.items() if (blocks := re.findall(r"```console\n(.*?)```", body, re.S))}
SHELL = 'set -e -o pipefail; sudo() { "$@"; }; scp() { cp "${@/#laptop:/$LAPTOP/}"; }; '
CURL_UNTRUSTED = 60  # curl's exit code for a certificate of an unknown CA

OPERATOR_ONLY = [f"conductor_{name}" for name in (
    "pause", "resume", "stop", "overrideLeader", "addServerAsVoter", "addServerAsNonvoter", "demoteVoter", "removeServer", "transferLeader",
    "transferLeaderToServer", "callNode", "bootstrap", "waivePeerCheck", "reload", "effectiveConfig", "resetUnsafeHead")]
# Besides the operator.
ROLES_OF = {"conductor_commitUnsafePayload": {"node"}, "miner_setMaxDASize": {"batcher"}, "optimism_syncStatus": {"batcher"},
            "conductor_status": {"monitor", "member"}, "conductor_healthReport": {"monitor"}, "conductor_config": {"monitor"},
            **dict.fromkeys(OPERATOR_ONLY, set())}
# An open Raft port rejects this AppendEntries for its term 0, and says so.
STALE_APPEND = b"\x00\x82\xafProtocolVersion\x03\xa4Term\x00"


def raft_responds(host, context=None):
    address, port = host.raft.split(":")
    with socket.create_connection((address, int(port)), 30) as plain, contextlib.suppress(ssl.SSLError, ConnectionError):
        with context.wrap_socket(plain, server_hostname=address) if context else plain as connection:
            connection.sendall(STALE_APPEND)
            return bool(connection.recv(1))
    return False


@contextlib.contextmanager
def stand_in(host, files=None):
    """Listens at the RPC address of a dead conductor, refuses every call, and yields the credentials that arrive."""
    seen = []

    class Handler(BaseHTTPRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError):
                if files:
                    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                    context.load_cert_chain(*files)
                    with (context.wrap_socket(self.request, server_side=True) as secured,
                          secured.makefile("rb") as self.rfile, secured.makefile("wb") as self.wfile):
                        super().handle()
                elif self.request.recv(1, socket.MSG_PEEK) != b"\x16":
                    super().handle()

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            seen.append(self.headers["Authorization"])
            self.send_error(401)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer((host.ip, host.hosts.rpc_port), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield seen
        finally:
            server.shutdown()


class Security(HostsTest):
    def setUp(self):
        hosts = self.make_hosts(HEALTHCHECK_UNSAFE_INTERVAL="30", RPC_ENABLE_ADMIN="true")
        self.laptop = hosts.folder / "laptop"
        self.laptop.mkdir()
        self.metrics_port = reserve_port(self.enterContext)
        self.unfollowed = list(BLOCKS)
        self.failed_commits = collections.Counter()
        for host in hosts.all:
            (host.folder / "home").mkdir()
            (host.folder / "conductord.toml").touch()
            host.set(CONFIG=str(host.folder / "conductord.toml"), METRICS_PORT=str(self.metrics_port))
            host.tool_variables["OP_CONDUCTOR_CONFIG"] = str(host.folder / "conductord.toml")
        self.leader = hosts.bootstrap().leader()

    def follow(self, title, after_block=lambda: None):
        self.assertEqual(title, self.unfollowed.pop(0))
        for block in BLOCKS[title]:
            steps = re.findall(r"^([\w-]+)\$ (.*)\n((?:(?![\w-]+\$ ).*\n)*)", block, re.M)
            while steps:
                place = steps[0][0]
                count = next((n for n, step in enumerate(steps) if step[0] != place), len(steps))
                for host in self.hosts_of(place):
                    for _, line, output in steps[:count]:
                        self.execute(host, line.replace("seq-1", host.id) if place == "member" else line, output)
                        self.assert_no_commit_is_refused(line)
                del steps[:count]
            self.assert_one_growing_chain()
            after_block()

    def assert_no_commit_is_refused(self, line):
        """Excuses a timeout, which a stall of the machine causes too, and the end of leadership in a handover."""
        excused = "context deadline exceeded" + ("|leader" if re.search("conductorctl (drain|transfer)", line) else "")
        for host in self.hosts.all:
            status = host.sim("status")
            if status["commits_failed"] > self.failed_commits[host.id]:
                self.assertRegex(status["last_commit_error"], excused, f"{host.id} after: {line}")
                print(f"{host.id} after {line}: {status['last_commit_error']}")
                self.failed_commits[host.id] = status["commits_failed"]

    def hosts_of(self, place):
        if place == "member":
            return sorted(self.hosts.all, key=lambda host: host is self.leader)
        return [None if place == "laptop" else self.hosts[int(place.removeprefix("seq-"))]]

    def execute(self, host, line, output):
        if line == "sudo systemctl reload conductord":
            return self.reload(host)
        if line == "sudo systemctl restart op-node":
            url = re.search(r"`OP_NODE_CONDUCTOR_RPC=(\S+)`", SECTIONS["Give each client its token"])[1]
            host.sim("conductor", host.localize(url).replace("127.0.0.1", host.ip).replace("TOKEN", self.token("node")))
            return host.sim("restart", 300)
        command = (host or self.hosts[1]).localize(line).replace("$(systemctl show -P Group conductord)", str(os.getgid()))

        def run():
            done = subprocess.run(["bash", "-c", SHELL + command], cwd=host.folder / "home" if host else self.laptop,
                                  env={**ENVIRONMENT, **(host.tool_variables if host else {}), "LAPTOP": str(self.laptop)},
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200, check=False)
            self.last = done.stdout + done.stderr
            # The disks and clocks of a busy machine give doctor further findings.
            return (done.returncode == 0 or " doctor" in line) and all(part in self.last for part in output.splitlines())

        try:
            # On a busy machine a node may be behind for a moment. These commands then change nothing.
            self.assertTrue(eventually(run) if re.search("conductorctl (status|doctor|drain|transfer)", line) else run())
        except AssertionError:
            self.fail(f"{line}\n{self.last}")
        return None

    def reload(self, host):
        settings = host.folder / "conf.d/security.toml"
        settings.write_text(settings.read_text().replace("/etc/conductord", str(host.folder)))
        earlier = len(host.log())
        host.daemon.send_signal(signal.SIGHUP)
        eventually(lambda: "event=reloaded" in host.log()[earlier:])

    def token(self, role):
        return (self.laptop / "locks/tokens" / role).read_text().strip()

    def context(self, folder="locks-2", certificate=None):
        context = ssl.create_default_context(cafile=self.laptop / folder / "ca.pem")
        if certificate:
            context.load_cert_chain(self.laptop / f"{certificate}.pem", self.laptop / f"{certificate}.key")
        return context

    def request(self, host, path="/", body=None, token=None, context=None, port=None):
        """Returns the status and the body. Without a context the request is plain."""
        address = (host.ip, port or self.hosts.rpc_port)
        opened = http.client.HTTPSConnection(*address, timeout=40, context=context) if context else http.client.HTTPConnection(*address, timeout=40)
        with contextlib.closing(opened) as connection:
            kind = "application/json" if path == "/" else "application/octet-stream"
            connection.request("POST" if body else "GET", path, body, {"Content-Type": kind, **({"Authorization": f"Bearer {token}"} if token else {})})
            reply = connection.getresponse()
            return reply.status, reply.read().decode()

    def permits(self, host, method, token=None, context=None):
        status, body = self.request(host, "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method}), token, context)
        self.assertIn(status, (200, 401), body)
        return status == 200 and "permission denied" not in json.loads(body).get("error", {}).get("message", "")

    def state(self):
        """All that a change of the cluster would show."""
        status = json.loads(self.leader.ctl("status -o json --timeout 20s", None).stdout)
        return (status["leader"], status["configurationVersion"], [host.id for host in self.hosts.active()],
                [(member["term"], member["paused"], member["overridden"]) for member in status["members"]])

    def laptop_tool(self, line, code):
        return run_tool(line, code, cwd=self.laptop)

    def check_new_certificates(self):
        """The exit code of the page's curl command for each member."""
        line = re.search(r"`(curl .*?)`", SECTIONS["Install the new certificates"])[1]
        return [subprocess.run(line.replace("10.0.0.1:8547", f"{host.ip}:{self.hosts.rpc_port}").split(), cwd=self.laptop, env=ENVIRONMENT,
                               capture_output=True, timeout=40, check=False).returncode for host in self.hosts.all]

    def test_the_page_locks_a_running_cluster_and_replaces_its_authority(self):
        self.assert_one_growing_chain()
        self.assertTrue(raft_responds(self.leader))
        before = self.state()
        steady = self.expect_steady(elections=1, gap_s=5)
        self.follow("Make the files")
        self.follow("Prefer TLS, and warn")
        self.assertEqual(self.state(), before)
        eventually(lambda: re.search(r"enforce.*conductor_commitUnsafePayload|conductor_commitUnsafePayload.*enforce",
                                     self.leader.ctl("doctor", None).text))

        self.follow("Give each client its token")
        (self.leader,) = self.hosts.active()
        self.follow("Check")
        handed_over = self.state()
        # The leader was drained once.
        self.assertEqual({term for term, *_ in handed_over[3]}, {before[3][0][0] + 1})
        self.follow("Require and enforce")
        old, valid = self.token("batcher"), []
        self.follow("Rotate a token", lambda: valid.append(
            [self.permits(self.leader, "optimism_syncStatus", token) for token in (old, self.token("batcher"))]))
        self.assertEqual(valid, [[True, True], [False, True]])
        self.follow("Renew a certificate")
        for host in self.hosts.all:
            self.assert_shows(host, f"locks/hosts/{host.id}/member.pem")
        self.follow("Trust both CAs")
        self.assertEqual(self.check_new_certificates(), [CURL_UNTRUSTED] * 3)
        self.follow("Install the new certificates")
        self.assertEqual(self.check_new_certificates(), [0] * 3)
        self.follow("Remove the old CA")
        self.follow("With openssl")
        self.assert_shows(self.hosts[1], "member.pem")
        self.assertEqual(self.unfollowed, [])

        for host in self.hosts.all:
            self.check_strangers_get_nothing(host)
            self.check_roles(host)
        self.assertEqual(self.state(), handed_over)
        self.assert_no_block_is_missing()
        steady.end()
        for host in self.hosts.all:
            for role in ("node", "batcher", "monitor", "member", "operator"):
                self.assertNotIn(self.token(role), host.log())

        self.check_the_tool_says_what_is_missing()
        self.check_the_exporter()
        self.check_only_a_member_gets_the_token()
        self.check_a_locked_member_is_not_down()

    def assert_no_block_is_missing(self):
        blocks = self.hosts.published()
        self.assert_no_commit_is_refused("the last step")
        for one, following in itertools.pairwise(blocks):
            if following["number"] == one["number"] + 1:
                continue
            # If a commit fails although it is stored, the block reaches a node from the log, and is not published.
            self.assertTrue(self.failed_commits[one["node"]], (one, following))
            self.assertEqual(following["number"], one["number"] + 2)
            for host in self.hosts.all:
                between = rpc(host.variables["OP_CONDUCTOR_EXECUTION_RPC"], "eth_getBlockByNumber", hex(one["number"] + 1), False)
                self.assertEqual((between["parentHash"], between["hash"]), (one["hash"], following["parent"]))

    def assert_shows(self, host, name):
        shown = ssl.get_server_certificate((host.ip, self.hosts.rpc_port), timeout=40)
        self.assertEqual(ssl.PEM_cert_to_DER_cert(shown), ssl.PEM_cert_to_DER_cert((self.laptop / name).read_text()))

    def check_strangers_get_nothing(self, host):
        for context in (None, self.context()):
            for token in (None, "0" * 64):
                self.assertEqual([method for method in ROLES_OF if self.permits(host, method, token, context)], [])
                self.assertEqual(self.request(host, "/commit-unsafe-payload", b"block", token, context)[0], 401)
                self.assertEqual(self.request(host, "/status", None, token, context)[0], 401)
            self.assertEqual(self.request(host, "/livez", context=context)[0], 200)
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            self.permits(host, "conductor_pause", context=self.context(certificate="locks/operator"))
        self.assertEqual(self.request(host, "/metrics", port=self.metrics_port)[0], 403)
        self.assertEqual(self.request(host, "/metrics", port=self.metrics_port, context=self.context())[0], 200)
        self.assertFalse(raft_responds(host))
        for certificate in (None, "locks-2/operator", "locks/hosts/seq-2/member"):
            self.assertFalse(raft_responds(host, self.context(certificate=certificate)), certificate)

    def check_roles(self, host):
        for role in ("node", "batcher", "monitor", "member"):
            permitted = {method for method in ROLES_OF if self.permits(host, method, self.token(role), self.context())}
            self.assertEqual(permitted, {method for method, roles in ROLES_OF.items() if role in roles}, role)
        self.assertTrue(self.permits(host, "conductor_effectiveConfig", self.token("operator"), self.context()))
        status, page = self.request(host, "/status", None, self.token("monitor"), self.context())
        self.assertEqual(status, 200)
        self.assertNotIn("cannot be asked", page)

    def check_the_tool_says_what_is_missing(self):
        follower = next(host for host in self.hosts.all if host is not self.leader)
        rpc = f"--rpc {self.leader.url} --timeout 20s"
        everybody = "--rpc " + ",".join(host.url for host in self.hosts.all)
        for line, code, *parts in (
                (f"status {rpc}", 1, "401", "sudo", "--token-file"),
                (f"status {everybody} --timeout 20s", 3, "locked", "--token-file"),
                (f"status {rpc} --cert locks/ca.pem", 1, "tls: "),
                (f"status {rpc} --token-file locks/tokens/operator", 3, f"{follower.id} runs, but cannot be asked", "It got no token"),
                (f"status {rpc} --cert locks-2/ca.pem --token-file locks/tokens/node", 1, "permission denied", "role"),
                (f"pause {follower.id} {rpc} --cert locks-2/ca.pem --token-file locks/tokens/monitor", 1, "permission denied"),
                (f"status {rpc} --token-file absent", 2, "--token-file: no such file"),
                (f"status {rpc} --token-file locks/hosts/seq-1/auth", 2, "must be one token"),
                (f"status {rpc} --client-cert locks-2/operator.pem", 2, "--cert"),
                (f"status {rpc} --cert locks-2/ca.pem --client-cert locks-2/operator.pem --client-key locks/operator.key", 2, "--client-key")):
            done = self.laptop_tool(line, code)
            self.assert_prints(done, *parts)
            self.assertNotRegex(done.text, "Start the conductor|unreachable|chain has stopped|override on|" + self.token("operator"))
        access = "--cert locks-2/ca.pem --client-cert locks-2/operator.pem --client-key locks-2/operator.key"
        self.laptop_tool(f"pause {follower.id} {rpc} {access}", 0)
        self.laptop_tool(f"resume {follower.id} {rpc} {access}", 0)
        eventually(lambda: self.laptop_tool(f"__complete --rpc {self.leader.url} {access} drain seq", 0).stdout.split() == ["seq-1", "seq-2", "seq-3"])

        credentials = follower.folder / "security/auth"
        hidden = credentials.rename(follower.folder / "hidden")
        self.assert_prints(follower.ctl(f"pause {follower.id}", 1), f"cannot use the local daemon's credentials: auth.file: open {credentials}")
        hidden.rename(credentials)

    def check_the_exporter(self):
        port = reserve_port(self.enterContext)
        (self.laptop / "monitor.yaml").write_text(f"metrics: {{enabled: true, host: {self.leader.ip}, port: {port}}}\npoll_interval: 1s\n"
                                                  f"nodes: {{one: {{rpc_address: '{self.leader.url}'}}}}\n")
        exporter = self.hosts.laptop.launch_tool("monitor laptop/monitor.yaml --cert laptop/locks-2/ca.pem --token-file laptop/locks/tokens/monitor",
                                                 stdout=subprocess.DEVNULL)
        eventually(lambda: re.search(r'state="leader".* 1$', self.request(self.leader, "/metrics", port=port)[1], re.M))
        exporter.kill()

    def check_only_a_member_gets_the_token(self):
        dead, other = (host for host in self.hosts.all if host is not self.leader)
        dead.kill()
        foreign = Authority(self.laptop).member(dead.id, hosts=[dead.ip])

        def files(stem):
            return self.laptop / f"{stem}.pem", self.laptop / f"{stem}.key"

        line = f"status --rpc {self.leader.url} --cert locks-2/ca.pem --token-file locks/tokens/operator --timeout 20s"
        for shown in (None, (foreign.cert, foreign.key), files("locks-2/operator"), files(f"locks-2/hosts/{other.id}/member")):
            with stand_in(dead, shown) as seen:
                self.laptop_tool(line, 3)
                self.assertEqual(set(seen), set() if shown else {None}, shown)
        with stand_in(dead, files(f"locks-2/hosts/{dead.id}/member")) as seen:
            self.laptop_tool(line, 3)
            self.assertIn(f"Bearer {self.token('operator')}", seen)

    def check_a_locked_member_is_not_down(self):
        survivor, locked, _ = sorted(self.hosts.all, key=lambda host: (host is not self.leader, not host.runs()))
        locked.kill()
        eventually(lambda: "no_quorum" in survivor.ctl("status -o json", None).stdout)
        with stand_in(locked) as seen:
            done = survivor.ctl("status --timeout 20s", 3)
            self.assert_prints(done, f"{locked.id} runs, but cannot be asked")
            self.assertNotRegex(done.text, "override on|conductorctl recover")
            self.assert_prints(survivor.ctl(f"override on {survivor.id} --i-fenced-the-others --timeout 20s", 1), f"{locked.id} runs and may")
            survivor.stop()
            self.assert_prints(survivor.ctl("recover --i-fenced-the-others", 1), f"old members still respond: {locked.id}")
            self.assertEqual(seen, [])  # under `require`, even an address of peers.rpc gets no plain call


if __name__ == "__main__":
    unittest.main()
