"""Certificates and tokens are renewed on disk, and a change that fails or waits is visible."""
# ctest: COST 240
import contextlib
import http.client
import itertools
import json
import re
import shutil
import socket
import subprocess
import time
import unittest

from rig.certificates import Authority, bundle, client_context
from rig.harness import ROOT, SLOW, fetch
from rig.hosts import PRODUCT, eventually, run_tool
from rig.locked import CREDENTIALS, DAY, TOKENS, LockedTest

LIFE = 20  # seconds
LIFETIMES = 10 if SLOW else 2


class Renewal(LockedTest):
    def swap(self, host, issued, credentials=CREDENTIALS):
        """Replaces all files at once, as the kubelet does with a Secret."""
        version = host.folder / f"..{time.monotonic_ns()}"
        version.mkdir()
        files = {"ca.pem": self.authority.cert.read_text(), "member.pem": issued.cert.read_text(), "member.key": issued.key.read_text(),
                 "auth": credentials}
        for name, text in files.items():
            self.write(host, f"{version.name}/{name}", text)
        (host.folder / "..new").symlink_to(version.name)
        (host.folder / "..new").rename(host.folder / "..data")
        for name in files:
            if not (host.folder / name).is_symlink():
                (host.folder / name).unlink()
                (host.folder / name).symlink_to(f"..data/{name}")

    def short_lived(self, host, seconds=LIFE):
        return self.authority.member(host.id, [host.ip], days=seconds / DAY, starts_in=0)

    def locked_cluster(self, **variables):
        hosts = self.prepare(3, **variables)
        for host in hosts.all:
            self.modes(host, "prefer", "warn")
            self.give_node(host, TOKENS["node"])
        self.switch(hosts.bootstrap().all, "require", "enforce")
        return hosts

    def give_node(self, host, token):
        host.sim("conductor", host.url.replace("//", f"//node:{token}@"))

    def status(self, host):
        return json.loads(host.ctl("status -o json --timeout 20s", None).stdout)

    def gauge(self, host, name):
        return float(re.search(rf"^op_conductor_{name} (\S+)$", self.request(host, "/metrics", port=self.metrics_port)[1], re.M)[1])

    def test_certificates_of_20_seconds_are_renewed_again_and_again(self):
        hosts = self.locked_cluster(block_ms=2000)
        began = time.time()
        self.expect_steady(gap_s=4)
        while time.time() < began + LIFETIMES * LIFE:
            for host in hosts.all:
                self.swap(host, self.short_lived(host))
            time.sleep(LIFE * 0.4)
        for host in hosts.all:
            self.swap(host, self.authority.member(host.id, [host.ip]))
        for host in hosts.all:
            self.assertEqual(host.log().count("event=reloaded"), 1)
            self.assertNotIn("event=renewal_refused", host.log())

    def test_the_thread_that_watches_the_files_can_use_openssl_while_the_daemon_exits(self):
        (host,) = self.prepare(1).all
        self.modes(host, "prefer", "warn")
        computed = host.preload("late_digest", "CONDUCTOR_LATE_DIGEST")
        host.start()
        self.assertFalse(computed.exists())
        host.stop()
        self.assertTrue(computed.exists())

    def test_status_names_an_expiry_first_and_both_ways_out_work(self):
        hosts = self.locked_cluster()

        def expire():
            for host in hosts.all:
                applied = host.log().count("event=locks_applied")
                self.swap(host, self.short_lived(host, 10))
                eventually(lambda host=host, applied=applied: host.log().count("event=locks_applied") > applied)
            eventually(lambda: [(found["code"], found["severity"], found["advice"]["members"]) for found in self.status(hosts[2])["problems"][:1]]
                       == [("certificate_expired", "critical", ["seq-1", "seq-2", "seq-3"])])

        expire()
        for host in hosts.all:
            self.swap(host, self.authority.member(host.id, [host.ip]))
        self.assert_one_growing_chain()
        expire()
        self.assertIn("tls.mode=off", self.status(hosts[2])["problems"][0]["fix"])
        self.switch(hosts.all, "off", "enforce")
        self.assertRegex(hosts[1].log(), "lvl=warn .*option=tls.mode old=require new=off event=lock_lowered")
        self.assert_one_growing_chain()

    def test_with_an_expired_certificate_the_tool_drops_tls_only_for_a_loopback_address(self):
        host = self.prepare(1)[1]
        self.install(host, self.authority.member(host.id, [host.ip], days=-1))
        self.modes(host, "require", "enforce")
        host.preload("name_server", "CONDUCTOR_NAME_SERVER").write_text("127.0.0.")
        host.tool_variables |= host.environment
        for address, is_plain in (("127.0.0.127", True), ("127.test", False)):
            with self.subTest(address), socket.create_server(("127.0.0.127", 0)) as listener:
                listener.settimeout(60)
                host.set(RPC_ADDR=address, RPC_PORT=str(listener.getsockname()[1]))
                host.launch_tool("status", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                with listener.accept()[0] as connection:
                    connection.settimeout(60)
                    self.assertEqual(connection.recv(1), b"P" if is_plain else b"\x16")  # POST, or a TLS handshake

    def test_a_request_does_not_run_if_its_authority_is_dropped_while_its_body_arrives(self):
        host, other = self.prepare(1, PEERS_RPC="")[1], Authority(self.work, "other")
        bundle(host.folder / "ca.pem", self.authority, other)
        self.modes(host, "require", "off")
        host.start()
        client = http.client.HTTPSConnection(host.ip, self.hosts.rpc_port, timeout=60, context=client_context(self.authority.cert, other.client("eve")))
        self.addCleanup(client.close)
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_pause", "params": []}).encode()
        client.request("POST", "/", None, {"Content-Type": "application/json", "Content-Length": len(body), "Expect": "100-continue"})
        self.assertIn(b"100 Continue", client.sock.recv(100))
        bundle(host.folder / "ca.pem", self.authority)
        self.reload(host)
        client.send(body)
        self.assertEqual(client.getresponse().status, 403)
        self.assertIn('"result":false', self.request(host, method="conductor_paused")[1])

    def test_an_authority_does_not_count_as_expiring_beside_its_renewal(self):
        self.authority = Authority(self.work, days=0.01)
        host = self.prepare(1, PEERS_RPC="")[1]
        self.modes(host, "prefer", "off")
        host.start()
        warning = r"\w+ seq-1 (warning|error): .*CA.*expires"
        self.doctor(warning)
        renewed = subprocess.check_output(["openssl", "x509", "-in", self.authority.cert, "-signkey", self.authority.key, "-days", "3650"], text=True)
        self.write(host, "ca.pem", self.authority.cert.read_text() + renewed)
        self.reload(host)
        self.doctor(r"\w+ seq-1 ok", absent=[warning])

    def test_only_the_removal_of_a_member_is_recorded(self):
        leader = self.prepare(3).bootstrap().leader()
        for member in ("nobody", "seq-3", "seq-3"):
            leader.call("conductor_removeServer", member, 0)
        self.assertEqual([event["member"] for event in leader.call("conductor_status")["events"] if event["kind"] == "removed"], ["seq-3"])

    def test_an_unusable_set_is_refused_shown_and_tried_again(self):
        host = self.prepare(1)[1]
        host.start()
        self.switch([host], "prefer", "enforce")
        served = self.served_certificate(host)
        renewed = self.authority.member(host.id, [host.ip])
        self.write(host, "member.pem", renewed.cert.read_text())
        self.assertIn("key does not match", self.problem(host, "reload_refused")["text"])
        self.doctor(".*has refused a change")
        self.assertEqual((self.served_certificate(host), self.gauge(host, "reload_refused")), (served, 1))
        self.write(host, "member.key", renewed.key.read_text())
        eventually(lambda: self.served_certificate(host) != served and self.gauge(host, "reload_refused") == 0)

        # No file changes between the refusal and the success. A mode in the settings waits for a reload.
        self.modes(host, "off", "off")
        served, earlier = self.served_certificate(host), len(host.log())
        self.swap(host, self.authority.member(host.id, [host.ip], starts_in=12 / DAY), CREDENTIALS.replace(TOKENS["monitor"], "x" * 16))
        eventually(lambda: "not yet valid" in host.log()[earlier:])
        self.assertEqual(self.request(host, token=TOKENS["monitor"])[0], 200)
        eventually(lambda: self.served_certificate(host) != served)
        self.assertEqual(self.request(host, token=TOKENS["monitor"])[0], 401)

    def test_a_certificate_must_work_in_a_handshake(self):
        host = self.prepare(1)[1]
        self.modes(host, "prefer", "off")
        for curve in ("secp256k1", "brainpoolP224r1", "P-224"):  # TLS 1.3 has no signature scheme for these
            self.install(host, self.authority.member(host.id, kind=("ec", "-pkeyopt", f"ec_paramgen_curve:{curve}")))
            self.assertRegex("{} {}".format(*self.check_config(host)), r"(?s)^1 .*tls.cert .*a handshake with it fails", curve)
        for kind in (("rsa:2048",), ("ed25519",)):
            self.install(host, good := self.authority.member(host.id, kind=kind))
            self.assertEqual(self.check_config(host)[0], 0, kind)
        self.write(host, "member.pem", good.cert.read_text() + 100 * Authority(self.work, "other").cert.read_text())
        self.assertIn("a handshake with it fails", self.check_config(host)[1])

    def test_the_advice_about_a_certificate_names_its_cause(self):
        self.authority = Authority(self.work, "issuing", parent=self.authority)
        host = self.prepare(1)[1]
        self.write(host, "auth", CREDENTIALS + "batcher batcher batcher-0123456789abcdef\n")
        self.write(host, "token", TOKENS["monitor"])
        host.start()
        self.switch([host], "require", "enforce")
        remote = f"members --rpc {host.url.replace('http', 'https')} --token-file {host.folder}/token --cert "
        self.assertIn("seq-1", run_tool(remote + str(self.authority.cert)).stdout)
        self.assertIn("current CA with --cert", run_tool(remote + str(Authority(self.work, "other").cert), 1).text)
        both_usages = client_context(self.authority.root, self.authority.member("batcher"))
        with contextlib.closing(http.client.HTTPSConnection(host.ip, self.hosts.rpc_port, timeout=60, context=both_usages)) as connection:
            connection.request("POST", "/", '{"jsonrpc":"2.0","id":1,"method":"optimism_syncStatus"}', {"Content-Type": "application/json"})
            self.assertIn("allows serverAuth", connection.getresponse().read().decode())
        self.install(host, self.authority.member("another", [host.ip, host.id], uri=False))
        self.assertIn("URI:conductord:seq-1", self.check_config(host)[1])

    def test_no_part_of_a_file_is_skipped_silently(self):
        host = self.prepare(1)[1]
        self.modes(host, "prefer", "warn")
        own, other = self.authority.cert.read_text(), Authority(self.work, "other").cert.read_text()
        for text, message in ((own + "  " + other, r"line \d+: the block that ends here is not used"),
                              (own + other.replace("CERTIFICATE", "X509 CRL"), r"line \d+: this block is neither")):
            self.write(host, "ca.pem", text)
            self.assertRegex(self.check_config(host)[1], r"tls.ca .*" + message)
        (host.folder / "ca.pem").write_text(own, encoding="utf-16")
        self.assertIn("UTF-16", self.check_config(host)[1])
        self.write(host, "ca.pem", "\ufeff" + (own + "subject=other\n" + other).replace("\n", "\r\n"))
        self.assertNotIn("lock_warning", self.check_config(host)[1])
        self.write(host, "auth", f"{CREDENTIALS}alice operator '{'x' * 16}'\n")
        self.assertIn("the token of alice is in quotes", self.check_config(host)[1])

    def test_a_secret_in_place_of_a_path_is_not_printed(self):
        host = self.prepare(1)[1]
        key = (host.folder / "member.key").read_text()
        secret = key.splitlines()[1]
        for mode, (name, value) in itertools.product(("prefer", "off"), (("TLS_KEY", key), ("TLS_KEY", key.replace("\n", "")),
                                                                         ("AUTH_FILE", CREDENTIALS), ("AUTH_FILE", TOKENS["node"]))):
            self.modes(host, mode, "warn" if mode == "prefer" else mode)
            host.variables[f"OP_CONDUCTOR_{name}"] = value
            texts = [self.check_config(host)[1]]
            if mode == "prefer":
                texts.append(host.start(refused=True))
            texts.append(run_tool(f"status --rpc {host.url}", None, host.variables).text)
            del host.variables[f"OP_CONDUCTOR_{name}"]
            self.assertIn("the path of a file is expected", texts[0])
            self.assertNotRegex("".join(texts), f"{re.escape(secret[-20:])}|0123456789abcdef")
        files = f"--cert {host.folder}/ca.pem --client-cert {host.folder}/member.pem"
        self.assertNotIn(secret, run_tool(f"status --rpc {host.url} {files}", 2, {"CONDUCTORCTL_CLIENT_KEY": key}).text)

    def test_doctor_warns_before_and_after_a_node_loses_its_token(self):
        hosts = self.locked_cluster()
        first, second, _ = hosts.all
        first.ctl("transfer --to seq-2")
        new = "renewed-0123456789abcdef"
        for host in hosts.all:
            self.write(host, "auth", f"{CREDENTIALS}the-node node {new}\n")
        self.doctor(*(f"locks seq-{n} warning: The node of seq-{n} has last shown the older of two tokens" for n in (1, 2)))
        self.give_node(second, new)
        self.doctor("locks seq-1 warning: .*older of two", absent=["locks seq-2 .*older of two"])
        for host in hosts.all:
            self.write(host, "auth", CREDENTIALS.replace(TOKENS["node"], new))
            self.reload(host)
        self.doctor("locks seq-1 error: The node of seq-1 has last shown a token that .* cannot sequence", absent=["locks seq-2 error"])

    def test_doctor_remembers_a_node_without_tls_beyond_a_reload(self):
        hosts = self.prepare(3, network=True)
        for host in hosts.all:
            self.modes(host, "prefer", "off")
        hosts.bootstrap()[1].ctl("transfer --to seq-2")
        self.reload(hosts[1])
        self.doctor("locks seq-1 warning: The node of seq-1 has last called without TLS", absent=["locks  ok: tls.mode=require"])

    def test_the_unit_reports_a_reload_also_after_an_upgrade_of_the_files(self):
        host = self.prepare(1, NETWORK="base-mainnet")[1]
        self.modes(host, "prefer", "off")
        installed = host.folder / "usr"
        shutil.copytree(PRODUCT.parent / "lib/conductord", installed / "lib/conductord")
        (installed / "bin").mkdir()
        host.program = shutil.copy(PRODUCT / "conductord", installed / "bin")
        host.environment["RUNTIME_DIRECTORY"] = str(host.folder)
        host.start()
        version = run_tool("--version").stdout.split()[-1].lstrip("v").encode()
        for file in [file for file in installed.rglob("*") if file.is_file()]:  # as dpkg replaces them by those of another version
            shutil.copy(file, installed / "new").write_bytes(file.read_bytes().replace(version, b"9" + version[1:]))
            (installed / "new").rename(file)

        def reload():
            done = subprocess.run([ROOT / "packaging/systemd/reload", str(host.daemon.pid)], env=host.environment | {"PATH": "/usr/bin:/bin"},
                                  capture_output=True, text=True, timeout=100, check=False)
            return done.returncode, done.stderr

        self.assertEqual(reload(), (0, ""))
        (host.folder / "conductord.toml").write_text("[control]\nretry-mn = '1s'\n")
        self.assertRegex("{} {}".format(*reload()), "^1 .*refused: .*retry-mn")
        self.assertIn("retry-mn", self.problem(host, "reload_refused")["text"])
        (host.folder / "conductord.toml").write_text("[control]\nretry-min = '1s'\n")
        self.assertEqual(reload(), (0, ""))
        self.assertIn("control.retry-min", self.problem(host, "restart_pending")["text"])
        self.doctor(".*waits for a restart", absent=[".*has refused a change"])
        self.assertEqual([self.gauge(host, name) for name in ("reload_refused", "restart_pending")], [0, 1])

    def test_the_journal_gets_the_priority_of_each_line(self):
        host = self.prepare(1)[1]
        ours, theirs = (self.enterContext(end) for end in socket.socketpair())
        script = 'JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/1) exec "$0" --tls.mode=require'
        subprocess.run(["sh", "-c", script, host.program], env=host.variables | {"OP_CONDUCTOR_TYPO": "1"}, stdout=theirs, timeout=60, check=False)
        self.assertEqual({line[:3] for line in ours.recv(1 << 20).decode().splitlines()}, {"<6>", "<4>", "<2>"})

    def test_a_renewal_keeps_further_names_and_advises_only_its_files(self):
        locks = self.work / "locks"
        self.assertRegex(run_tool(f"secure init {locks} seq-1=10.0.0.1 seq-1=seq-leader").text, r"test -e \S+security.toml \|\| ")
        (locks / "hosts/seq-1/member.pem").unlink()
        self.assertRegex(run_tool(f"secure init {locks} seq-1=10.0.0.1").text, r"security member.pem\nThe next steps")
        run_tool(f"secure init {locks}-2 seq-1=10.0.0.1 --replaces {locks}")
        # This folder knows no name, so they come from the running member.
        host = self.prepare(1)[1]
        self.install(host, self.authority.member(host.id, [host.ip, "seq-leader"]))
        self.modes(host, "prefer", "off")
        host.start()
        host.ctl(f"secure init {locks}-3")
        for folder in ("", "-2", "-3"):
            subprocess.run(["openssl", "verify", "-verify_hostname", "seq-leader", "-CAfile", f"{locks}{folder}/ca.pem",
                            f"{locks}{folder}/hosts/seq-1/member.pem"], check=True, capture_output=True)

    def test_the_probe_of_a_rolling_update_waits_for_leader_log_and_node(self):
        hosts = self.make_hosts(network=True)

        def passes(host):
            try:
                return fetch(host.url, "/readyz?caught-up")
            except OSError:
                return False

        def keeps_failing(host):
            eventually(lambda: host.call("conductor_status")["notReady"] == "")
            self.assert_stays(lambda: not passes(host))

        for host in hosts.all:
            host.start()
        eventually(lambda: all(map(passes, hosts.all)))  # in no cluster yet
        hosts[1].ctl("bootstrap")
        member = next(host for host in hosts.all if host is not hosts.leader())
        member.stop()
        hosts.cut(member)
        member.start()
        keeps_failing(member)
        member.sim("insertDelay", 600_000)
        member.sim("lag", True)
        member.sim("sync", False)
        member.restart_node(lost=8)
        hosts.heal()
        eventually(lambda: member.call("conductor_status")["leaderId"])
        keeps_failing(member)
        member.sim("insertDelay", 0)
        member.sim("sync", True)
        member.sim("lag", False)
        member.restart_node()
        eventually(lambda: all(map(passes, hosts.all)))
        for host in hosts.all:
            if host is not member:
                host.kill()
        eventually(lambda: not member.call("conductor_status")["leaderId"])
        self.assertTrue(passes(member))

    def test_the_probe_waits_for_the_log_also_if_the_leader_reports_only_the_head_of_its_node(self):
        """With compat=go it always does. Otherwise it does so while its node imports the newest block."""
        hosts = self.make_hosts(network=True, node_flags=["--payload-bytes=5000"])
        hosts[1].set(COMPAT="go")
        leader, member, _ = hosts.bootstrap().roles()
        member.stop()
        self.await_block_from(leader)
        hosts.router.drop_large(leader.ip, [member.ip])  # heartbeats arrive, but no block does
        member.start()

        def passes():
            with contextlib.suppress(OSError):
                return fetch(member.url, "/readyz?caught-up")

        eventually(lambda: member.call("conductor_status")["leaderId"])
        self.assert_stays(lambda: not passes(), 5)
        hosts.heal()
        eventually(passes)


if __name__ == "__main__":
    unittest.main()
