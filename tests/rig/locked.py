"""What the tests of the locks share: hosts with certificates and tokens, reloads, and the findings of doctor."""
import contextlib
import http.client
import json
import re
import signal
import socket
import subprocess
import time

from rig.certificates import Authority, client_context
from rig.harness import reserve_port, until
from rig.hosts import ENVIRONMENT, HostsTest

DAY = 86400
TOKENS = {role: f"{role}-0123456789abcdef" for role in ("node", "monitor", "member", "operator")}
CREDENTIALS = "".join(f"the-{role} {role} {token}\n" for role, token in TOKENS.items())


class LockedTest(HostsTest):
    def setUp(self):
        self.authority = Authority(self.work)

    def prepare(self, count, **variables):
        hosts = self.make_hosts(count, RPC_ENABLE_ADMIN="true", **variables)
        self.metrics_port = reserve_port(self.enterContext)
        for host in hosts.all:
            (host.folder / "conf.d").mkdir()
            (host.folder / "conductord.toml").touch()
            host.set(CONFIG=str(host.folder / "conductord.toml"), METRICS_PORT=str(self.metrics_port))
            host.tool_variables["OP_CONDUCTOR_CONFIG"] = host.variables["OP_CONDUCTOR_CONFIG"]
            self.install(host, self.authority.member(host.id, [host.ip]))
            self.write(host, "auth", CREDENTIALS)
        return hosts

    def write(self, host, name, text):
        (host.folder / name).write_text(text)
        (host.folder / name).chmod(0o600)

    def install(self, host, issued):
        self.write(host, "ca.pem", self.authority.cert.read_text())
        self.write(host, "member.pem", issued.cert.read_text())
        self.write(host, "member.key", issued.key.read_text())

    def modes(self, host, tls, auth):
        (host.folder / "conf.d/security.toml").write_text(
            f'[tls]\nmode = "{tls}"\nca = "{host.folder}/ca.pem"\ncert = "{host.folder}/member.pem"\nkey = "{host.folder}/member.key"\n'
            f'[auth]\nmode = "{auth}"\nfile = "{host.folder}/auth"\n')

    def reload(self, host, event="reloaded"):
        """Returns what the reload has logged."""
        earlier = len(host.log())
        host.daemon.send_signal(signal.SIGHUP)
        until(lambda: re.search(r"event=reload(ed|_refused)\b", host.log()[earlier:]))
        self.assertIn(f"event={event}", host.log()[earlier:])
        return host.log()[earlier:]

    def switch(self, hosts, tls, auth):
        for host in hosts:
            self.modes(host, tls, auth)
            self.reload(host)

    def request(self, host, path="/", token=None, tls=True, port=None, method="conductor_leader"):
        """Returns status and body. Any other path than / is a GET."""
        address = (host.ip, port or self.hosts.rpc_port)
        connection = (http.client.HTTPSConnection(*address, timeout=60, context=client_context(self.authority.cert))
                      if tls else http.client.HTTPConnection(*address, timeout=60))
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": []}) if path == "/" else None
        with contextlib.closing(connection):
            connection.request("POST" if body else "GET", path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def served_certificate(self, host):
        with socket.create_connection((host.ip, self.hosts.rpc_port), 60) as plain, \
                client_context(self.authority.cert).wrap_socket(plain, server_hostname=host.ip) as secured:
            return secured.getpeercert()

    def gauges(self, host, name, tls=True):
        text = self.request(host, "/metrics", tls=tls, port=self.metrics_port)[1]
        return {labels: float(value) for labels, value in re.findall(rf"^op_conductor_{name}{{(.*)}} (\S+)$", text, re.M)}

    def check_config(self, host, *flags):
        done = subprocess.run([host.program, "--check-config", *flags], env={**ENVIRONMENT, **host.variables},
                              capture_output=True, text=True, timeout=120, check=False)
        return done.returncode, done.stdout + done.stderr

    def doctor(self, *patterns, absent=()):
        """Waits until each pattern begins a finding, and none of `absent` does. Returns the exit code and the findings."""
        deadline = time.monotonic() + 60
        while True:
            done = self.hosts[1].ctl("doctor --output json", code=None)
            findings = json.loads(done.stdout).get("findings", []) if done.stdout.startswith("{") else []
            lines = "\n".join("{check} {member} {result}: {text} -> {fix}".format(**finding) for finding in findings)
            wrong = ([pattern for pattern in patterns if not re.search("^" + pattern, lines, re.M)]
                     + [pattern for pattern in absent if re.search("^" + pattern, lines, re.M)])
            if not wrong:
                for token in TOKENS.values():
                    self.assertNotIn(token, done.text)
                return done.returncode, findings
            self.assertLess(time.monotonic(), deadline, f"{wrong} in\n{lines or done.text}")
            time.sleep(0.3)
