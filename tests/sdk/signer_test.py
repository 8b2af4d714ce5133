"""The bundled HTTP check watches servers that demand a client certificate or a token, while an agent renews these."""
import json
import re
import shutil
import ssl
import unittest

from rig.certificates import Authority
from rig.harness import ROOT
from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest
from rig.servers import Handler, Server

TABLES = re.search(r"```toml\n(\[endpoints\.signer\].*?)```", (ROOT / "docs/plugins.md").read_text(), re.S)[1]


class Guarded(Handler):
    """As op-signer, it keeps connections open, and verifies a certificate only in the handshake, which also succeeds without one."""
    protocol_version = "HTTP/1.1"

    def setup(self):
        super().setup()
        subject = (self.connection.getpeercert() or {}).get("subject")
        self.name = subject and subject[0][0][1]
        self.expired = self.name in self.server.expired  # in place of a real clock

    def reply(self, error):
        caller = self.name or self.headers["Authorization"]
        self.server.paths.append(caller)
        if self.expired:
            self.close_connection = True
            return
        listed = caller in self.server.admitted
        message = error if listed else f"Forbidden: client '{caller}' is not authorized to use any keys"
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "error": {"code": -32012 if listed else -32000, "message": message}}).encode()
        self.send_response(200 if caller else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.reply("")

    def do_POST(self):
        [arguments] = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["params"]
        assert "payloadHash" not in arguments and arguments["senderAddress"]
        self.reply("payloadHash not specified" if "chainId" in arguments else "chainId not specified")


class Signer(PluginHostsTest):
    def start_signer(self, *admitted, interval="100ms"):
        self.authority = Authority(self.hosts.folder / "authority")
        own = self.authority.member("signer")
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=own.ca)
        context.load_cert_chain(own.cert, own.key)
        context.verify_mode = ssl.CERT_OPTIONAL
        self.signer = Server(self, handler=Guarded, tls=context)
        self.signer.admitted, self.signer.expired = set(admitted), set()
        return TABLES.replace("https://signer.example.org:8080", self.signer.url).replace('interval = "10s"', f'interval = "{interval}"')

    def give(self, host, issued, *parts):
        (host.folder / "signer").mkdir(exist_ok=True)
        for source, name in ((issued.ca, "ca.crt"), (issued.cert, "tls.crt"), (issued.key, "tls.key")):
            if not parts or name in parts:
                shutil.copyfile(source, host.folder / "signer" / name)

    def await_verdict(self, host, verdict):
        eventually(lambda: self.check(host, "signer")["verdict"] == verdict)

    def await_caller(self, caller):
        seen = len(self.signer.paths)
        eventually(lambda: self.signer.paths[seen:].count(caller) > 2)

    def test_no_failover_chooses_the_member_that_the_signer_refuses(self):
        hosts = self.prepare(3).bootstrap()
        tables = self.start_signer(*(host.id for host in hosts.all))
        for host in hosts.all:
            self.give(host, self.authority.client(host.id))
            self.reload(host, tables)
            self.await_verdict(host, "healthy")
        leader, refused, sound = hosts.roles()
        self.signer.admitted.remove(refused.id)
        eventually(lambda: {peer["id"]: peer["health"] for peer in leader.call("conductor_peers")}[refused.id] == "unhealthy")
        self.signer.admitted.remove(leader.id)
        self.await_block_from(sound)
        self.assertEqual(refused.sim("produced", 0), [])

    def test_the_leader_stays_if_all_certificates_expire_together(self):
        hosts = self.prepare(3).bootstrap()
        tables = self.start_signer(*(host.id for host in hosts.all), interval="4s")
        leader, renewed, _ = hosts.roles()
        for host in hosts.all:
            self.give(host, self.authority.client(host.id))
            self.reload(host, tables.replace('"4s"', '"100ms"') if host is leader else tables)
            self.await_verdict(host, "healthy")
        self.signer.expired = {host.id for host in hosts.all}
        for host in hosts.all:
            self.await_verdict(host, "unhealthy")
        self.assertEqual(hosts.active(), [leader])
        self.signer.expired.remove(renewed.id)
        self.await_block_from(renewed)

    def test_a_check_without_a_body_notices_an_expiry_too(self):
        host = self.alone()
        tables = self.start_signer("mine")
        self.give(host, self.authority.client("mine"))
        self.reload(host, tables.split("body =")[0])
        self.await_verdict(host, "healthy")
        self.signer.expired.add("mine")
        self.await_verdict(host, "unhealthy")

    def test_a_renewed_certificate_needs_no_reload_and_half_of_one_fails_no_check(self):
        host = self.alone()
        tables = self.start_signer("old", "new")
        self.give(host, self.authority.client("expired", days=-1))
        self.reload(host, tables)
        self.await_verdict(host, "unhealthy")
        self.give(host, self.authority.client("old"))
        self.await_verdict(host, "healthy")
        renewed = self.authority.client("new")
        self.give(host, renewed, "tls.crt")
        self.await_caller("old")
        self.assertEqual(self.check(host, "signer")["verdict"], "healthy")
        self.assertIn("does not match", self.reload(host, tables, "event=reload_refused"))
        self.give(host, renewed, "tls.key")
        self.await_caller("new")
        for wrong, error in ((tables.replace("https:", "http:").replace("ca =", "#"), "no certificate can be presented"),
                             (tables.replace("cert =", "#"), "key needs cert")):
            self.assertIn(error, self.reload(host, wrong, "event=reload_refused"))

    def test_a_renewed_token_needs_no_reload(self):
        host = self.alone()
        tables = self.start_signer("Bearer first-0123456789", "Bearer second-0123456789")
        self.give(host, self.authority.client("unused"))
        token = host.folder / "token"
        token.write_text("first-0123456789\n")
        self.reload(host, re.sub("cert = .*\nkey = .*", f'token_file = "{token}"', tables))
        self.await_verdict(host, "healthy")
        token.write_text("")
        self.await_caller("Bearer first-0123456789")
        token.write_text("second-0123456789\n")
        self.await_caller("Bearer second-0123456789")


if __name__ == "__main__":
    unittest.main()
