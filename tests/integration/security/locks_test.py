"""The daemon checks its certificates and credentials, applies them at a reload, and tells doctor about them."""
import json
import ssl
import time
import unittest

from rig.certificates import Authority, bundle
from rig.hosts import eventually
from rig.locked import CREDENTIALS, DAY, TOKENS, LockedTest


class LocksTest(LockedTest):
    def test_bad_files_stop_a_start_and_leave_a_running_member_as_it_was(self):
        host = self.prepare(1)[1]
        good = self.authority.member(host.id, [host.ip])
        expired = self.authority.member(host.id, days=-1)
        faults = [
            (lambda: self.install(host, self.authority.member("seq-9")), r"tls.cert .*names .*seq-9.* OP_CONDUCTOR_RAFT_SERVER_ID is .*seq-1"),
            (lambda: self.install(host, expired), r"tls.cert .*has expired"),
            (lambda: self.install(host, self.authority.member(host.id, starts_in=2)), r"tls.cert .*not (yet valid|valid)"),
            (lambda: self.install(host, Authority(self.work, "other").member(host.id)), r"tls.cert .*ca.pem do not accept it"),
            (lambda: self.install(host, self.authority.client(host.id)), r"tls.cert .*not a member's certificate"),
            (lambda: self.write(host, "member.key", expired.key.read_text()), r"tls.key .*key does not match"),
            ((host.folder / "member.key").unlink, r"tls.key .*member.key: .*[Nn]o such file"),
            (lambda: self.write(host, "ca.pem", "nonsense"), r"tls.ca .*ca.pem: "),
            ((host.folder / "auth").unlink, r"auth.file .*auth: no such file"),
            (lambda: self.write(host, "auth", f"{CREDENTIALS}x king secret-0123456789abcdef\n"), r"auth.file .*auth:5: "),
            (lambda: self.write(host, "auth", f"x monitor {TOKENS['monitor']}\n"), r"auth.file .*would refuse every block"),
        ]

        def repair():
            self.install(host, good)
            self.write(host, "auth", CREDENTIALS)

        def each_fault():
            for plant, pattern in faults:
                plant()
                yield r"security.toml:\d+:\d+: " + pattern
                repair()

        repair()
        self.modes(host, "prefer", "enforce")
        self.assertEqual(self.check_config(host)[0], 0)
        for pattern in each_fault():
            self.assertRegex(host.start(refused=True), pattern)
            code, text = self.check_config(host)
            self.assertEqual(code, 1)
            self.assertRegex(text, pattern)

        self.modes(host, "prefer", "warn")
        host.start()
        self.switch([host], "prefer", "enforce")
        served = self.served_certificate(host)
        # The valid part of a refused reload must not apply either.
        self.modes(host, "require", "enforce")
        for pattern in each_fault():
            earlier = len(host.log())
            self.assertRegex(self.reload(host, "reload_refused"), pattern)
            self.assertEqual(self.served_certificate(host), served)
            self.assertEqual(self.request(host, token=TOKENS["node"])[0], 200)
            self.assertEqual(self.request(host)[0], 401)
            self.assertEqual(self.request(host, "/metrics", tls=False, port=self.metrics_port)[0], 200)
            self.assertNotIn("0123456789abcdef", host.log()[earlier:])

        self.install(host, expired)
        (host.folder / "auth").unlink()
        self.modes(host, "off", "off")
        self.assertRegex(self.reload(host), r"has expired.*event=lock_warning")
        self.assertEqual(self.request(host, tls=False)[0], 200)

    def test_a_mode_names_the_options_that_it_lacks(self):
        host = self.prepare(1, AUTH_MODE="warn")[1]
        code, text = self.check_config(host, "--tls.mode=require", f"--tls.ca={self.authority.cert}")
        self.assertEqual(code, 1)
        self.assertIn("--tls.mode: require needs tls.cert, tls.key", text)
        self.assertIn("OP_CONDUCTOR_AUTH_MODE: warn needs auth.file", text)

        self.write(host, "auth", f"x node {TOKENS['node']}\n")
        code, text = self.check_config(host, "--auth.mode=enforce", f"--auth.file={host.folder}/auth")
        self.assertEqual(code, 0)
        self.assertRegex(text, "no line has the role operator(.|\n)*the members refuse each other")

    def test_a_reload_replaces_tokens_and_certificates(self):
        host = self.prepare(1)[1]
        host.start()
        self.assertEqual(self.gauges(host, "tls_certificate_expiry_timestamp_seconds", tls=False), {})
        self.modes(host, "prefer", "enforce")
        outcome = json.loads(host.ctl("reload --output json").stdout)
        self.assertEqual(outcome["applied"], ["auth.file", "auth.mode", "tls.ca", "tls.cert", "tls.key", "tls.mode"])
        self.assertEqual(outcome["options"], [])
        self.switch([host], "require", "enforce")
        self.assertEqual(self.gauges(host, "lock_mode"), {'mode="require",option="tls.mode"': 1, 'mode="enforce",option="auth.mode"': 1})
        self.assertNotIn("certificate_expires", host.log())

        old, new = TOKENS["monitor"], "second-0123456789abcdef"
        for credentials, statuses in ((CREDENTIALS, [200, 401]), (f"{CREDENTIALS}the-monitor monitor {new}\n", [200, 200]),
                                      (CREDENTIALS.replace(old, new), [401, 200])):
            self.write(host, "auth", credentials)
            self.reload(host)
            self.assertEqual([self.request(host, token=token)[0] for token in (old, new)], statuses)

        self.install(host, self.authority.member(host.id, [host.ip], days=10.5, starts_in=-355))
        self.assertRegex(self.reload(host), r"days_left=10 .*event=certificate_expires(.|\n)*applied=.?tls.cert,tls.key")
        expiry = self.gauges(host, "tls_certificate_expiry_timestamp_seconds")
        self.assertEqual(expiry['certificate="member"'], ssl.cert_time_to_seconds(self.served_certificate(host)["notAfter"]))
        self.assertAlmostEqual(expiry['certificate="member"'], time.time() + 10.5 * DAY, delta=3600)
        self.assertAlmostEqual(expiry['certificate="authority"'], time.time() + 3650 * DAY, delta=3600)

    def test_doctor_names_whom_require_would_lock_out(self):
        hosts = self.prepare(3).bootstrap()
        first, second, third = hosts.all
        code, findings = self.doctor("locks seq-2 ok: open to private addresses: raft on .*rpc on", "locks seq-2 ok: open to everybody: metrics on",
                                     "locks  ok: tls.mode is off.*secure init",
                                     absent=["(?!disk).* (warning|error|skipped): "])
        self.assertEqual(code, 3 if any(finding["result"] != "ok" for finding in findings) else 0)  # the disk depends on the machine

        self.install(first, self.authority.member(first.id, [first.ip], days=10.5, starts_in=-355))
        (second.folder / "member.key").chmod(0o644)
        (second.folder / "auth").chmod(0o604)
        self.switch([first, second], "prefer", "off")
        self.request(first, "/metrics", tls=False, port=self.metrics_port)
        code, _ = self.doctor("locks  warning: tls.mode differs: off on seq-3; prefer on seq-1, seq-2. require locks out seq-3",
                              r"locks seq-1 warning: The certificate of seq-1, or that of its CA, expires in 10 days",
                              r"locks seq-2 warning: Every user .*member.key \(tls.key\)", r"locks seq-2 warning: Every user .*\(auth.file\)",
                              r"locks seq-1 warning: tls.mode=require on seq-1 would lock out: 127[.\d]+ on the metrics port",
                              "ports seq-1 ok", absent=["locks  ok: tls.mode=require", "cluster .* error: "])
        self.assertEqual(code, 3)

        # seq-3 trusts the others, but they do not trust its authority.
        other = Authority(self.work, "other")
        self.install(third, other.member(third.id))
        bundle(third.folder / "ca.pem", self.authority, other)
        self.switch([third], "prefer", "off")
        self.doctor(*(f"locks {a} warning: TLS from {a} to the {port} port of {b} fails" for port in ("raft", "rpc")
                      for a, b in (("seq-1", "seq-3"), ("seq-3", "seq-2"))), "ports seq-3 ok", absent=["locks  ok: tls.mode=require"])
        self.switch([second], "require", "off")
        self.doctor("ports seq-2 error: seq-2 is locked out of the Raft port of seq-3",
                    "ports seq-3 error: The Raft port of seq-2 requires TLS")

        for host in hosts.all:
            self.install(host, self.authority.member(host.id, [host.ip]))
            self.write(host, "auth", CREDENTIALS)
        self.switch(hosts.all, "prefer", "off")
        self.doctor("locks  ok: tls.mode=require would lock out no member", absent=["(locks|ports) .* (warning|error): "])
        self.switch(hosts.all, "require", "off")
        self.doctor(*(f"ports {host.id} ok: reaches Raft and RPC" for host in hosts.all), "locks seq-3 ok: open to members: raft",
                    absent=["locks .* (warning|error): "])
        self.assert_one_growing_chain()

    def test_doctor_names_whom_enforce_would_lock_out(self):
        hosts = self.prepare(3)
        for host in hosts.all:
            self.modes(host, "off", "warn")
        hosts.bootstrap()
        self.request(hosts[2], token=TOKENS["monitor"], tls=False, method="conductor_resume")
        self.doctor(r"locks seq-2 warning: auth.mode=enforce on seq-2 would lock out: .*the-monitor at 127[.\d]+ \(conductor_resume needs operator",
                    r"locks seq-\d warning: auth.mode=enforce on .* 127[.\d]+ \(\S*commit\S* needs node",
                    *(f"locks {host.id} warning: The node of {host.id} has never shown a credential" for host in hosts.all),
                    absent=["locks .*conductor_peerStatus", "locks  ok: auth.mode=enforce"])

        # A follower's node does not call, so a request stands in for it.
        for host in hosts.all:
            host.sim("conductor", host.url.replace("//", f"//node:{TOKENS['node']}@"))
            self.request(host, token=TOKENS["node"], tls=False)
        self.reload(hosts[2])
        self.doctor("locks seq-2 ok", absent=["locks .*never shown", "locks seq-2 .*conductor_resume"])

    def test_members_and_the_status_page_present_their_credentials(self):
        hosts = self.prepare(3).bootstrap()
        for host in hosts.all:
            host.sim("conductor", host.url.replace("//", f"//node:{TOKENS['node']}@"))

        def nobody_is_refused(tls):
            self.reload(hosts[2])
            time.sleep(1.5)  # the others poll once a second
            answer = self.request(hosts[2], token=TOKENS["monitor"], tls=tls, method="conductor_diagnostics")[1]
            return json.loads(answer)["result"]["locks"].get("refusedCallers") == []

        def all_are_shown(tls):
            page = self.request(hosts[2], "/status", TOKENS["monitor"], tls)[1]
            known = self.gauges(hosts[2], "peer_rpc_known", tls)
            return list(known.values()) == [1, 1] and all(host.id in page for host in hosts.all) and "locked" not in page

        # Without TLS only the token proves a member, and then only the certificate.
        for tls, credentials in (("off", CREDENTIALS), ("require", CREDENTIALS.replace("the-member", "#"))):
            for host in hosts.all:
                self.write(host, "auth", credentials)
            self.switch(hosts.all, tls, "enforce")
            self.doctor(*(f"ports {host.id} ok: reaches Raft and RPC" for host in hosts.all), "locks seq-1 ok: open to credentials.*: rpc")
            eventually(lambda tls=tls: all_are_shown(tls != "off") and nobody_is_refused(tls != "off"))
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
