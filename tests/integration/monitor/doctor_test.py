"""conductorctl doctor finds faults that were planted in real members."""
import concurrent.futures
import json
import os
import re
import subprocess
import time
import unittest

from certificates import Authority
from harness import BIN, LIMIT, SANITIZERS, local, response, until
from processes import Case, Conductor, Node, form_cluster, three_members
from rpc_proxy import UNKNOWN_METHOD, RpcProxy


class DoctorTest(Case):
    def run_doctor(self, url, *more):
        return subprocess.run([BIN / "conductorctl", "doctor", "--rpc", url, *more], env=SANITIZERS, capture_output=True, text=True, timeout=LIMIT)

    def doctor(self, url, *more):
        done = self.run_doctor(url, "--output", "json", *more)
        self.findings = json.loads(done.stdout)["findings"]
        for finding in self.findings:
            self.assertEqual(bool(finding["fix"]), finding["result"] in ("warning", "error"), finding)
        return done.returncode

    def expect(self, *patterns):
        lines = "\n".join("{check} {member} {result}: {text} -> {fix}".format(**finding) for finding in self.findings)
        for pattern in patterns:
            self.assertTrue(re.search("^" + pattern, lines, re.M), f"{pattern} is not in\n{lines}")

    def preload(self, member, fault, text):
        """Runs the member with a library of tests/support. Returns the file that controls it."""
        path = self.work / f"{fault}-{member.id}"
        path.write_text(text)
        member.environment |= {"LD_PRELOAD": os.environ[fault + "_LIBRARY"], "CONDUCTOR_" + fault: str(path),
                               "ASAN_OPTIONS": "verify_asan_link_order=0"}
        return path

    def test_a_cluster_passes_until_faults_are_planted(self):
        members = first, second, third = three_members(self)
        form_cluster(members)

        def passes():  # except for the disk, which depends on the machine
            code = self.doctor(local(second.rpc))
            failed = {finding["check"] for finding in self.findings if finding["result"] != "ok"}
            return failed <= {"disk"} and code == (3 if failed else 0)
        until(passes)
        self.expect("ports seq-3 ok: reaches Raft and RPC of seq-1, seq-2", "network seq-1 ok: .*chain 901", "version  ok", "settings  ok")

        third.stop()
        other_chain = Node(self, "--genesis-seed=2", "--conductor", local(third.rpc))
        self.preload(third, "WALL_CLOCK", "30")
        third.set(raft_allow_cidr="127.0.0.9/32", raft_heartbeat_timeout="3s", storage_retain_bytes=1 << 46, node_rpc=local(other_chain.cl),
                  peers_rpc=f"seq-1={local(second.rpc)}").start()
        time.sleep(2)  # the other members reuse their last result for this long
        self.assertEqual(self.doctor(local(first.rpc)), 3)
        self.expect("ports seq-1 error: The Raft port of seq-3 .* -> Add 127.0.0.1 to raft.allow-cidr on seq-3",
                    "ports seq-3 error: seq-3 expects seq-1 .* seq-2 responds",
                    "clock seq-3 error: .* is (29|30).* ahead", "clock seq-1 ok", "disk seq-3 .* -> .*storage.retain-bytes",
                    "settings  warning: raft.heartbeat-timeout differs: .* 3s on seq-3",
                    "network seq-3 error: .* different genesis blocks", "network  error: The nodes differ in genesis_l2_hash")

        second.kill()
        time.sleep(2)
        until(lambda: not first.call("leader"))
        self.assertEqual(self.doctor(local(first.rpc)), 4)
        self.expect("ports seq-1 error: .* cannot reach the Raft port of seq-2 .* -> Start the conductor of seq-2",
                    "ports seq-1 error: .* cannot reach the RPC port of seq-2", "disk seq-2 skipped")

        report = first.call("status") | {"version": "v9\x1b[2J"}
        text = self.run_doctor(RpcProxy(self, first.rpc, conductor_status={"result": report}).url).stdout
        self.assertRegex(text, r"\[\d+\] The members run different versions: .*v9.* on seq-1.*\n +Fix: Upgrade")
        self.assertNotIn("\x1b", text)

    def test_certificates_a_wrong_network_and_a_slow_disk(self):
        conductor, soon, good = Conductor(self, network="op-sepolia"), self.work / "soon.pem", self.certificate("good")
        issued = Authority(self.work).member("soon", days=4, starts_in=-86)
        soon.write_text(issued.key.read_text() + issued.cert.read_text())
        node = Node(self, "--conductor", local(conductor.rpc))
        conductor.set(node_rpc=RpcProxy(self, node.cl, soon).url.replace("//", "//me:secret@") + "/secret",
                      execution_rpc=RpcProxy(self, node.el, good).url + "/secret")
        conductor.environment["SSL_CERT_FILE"] = str(issued.ca)
        disk = self.preload(conductor, "DISK_FAULTS", "")
        conductor.start()
        until(lambda: conductor.call("leader"))
        disk.write_text("slow 150")
        self.assertEqual(self.doctor(RpcProxy(self, conductor.rpc, good).url, "--cert", good), 3)
        self.expect(r"certificates seq-1 warning: .*\(node.rpc of seq-1\) expires in [34] days",
                    r"certificates seq-1 error: .*\(execution.rpc of seq-1\) is not accepted: .*self-signed",
                    "certificates seq-1 ok: .*seen from here, expires in (89|90) days",
                    "network seq-1 error: The node of seq-1 does not match op-sepolia: chain_id is 901, not 11155420",
                    "network seq-1 error: The engine of seq-1 does not tell its network", "disk seq-1 .*flushes 1 MiB .* -> .*SSD")
        self.assertNotIn("secret", json.dumps(conductor.call("diagnostics")))

    def test_a_hanging_disk_is_a_finding_and_not_a_hang(self):
        conductor = Conductor(self, raft_bootstrap=False)
        disk = self.preload(conductor, "DISK_FAULTS", "")
        conductor.start()
        disk.write_text("hang 600")
        self.doctor(local(conductor.rpc))
        self.expect("disk seq-1 error: .*no result within 6s", "ports seq-1 ok")

    def test_a_member_without_a_usable_response_does_not_pass(self):
        conductor = Conductor(self).start()
        until(lambda: conductor.call("leader"))
        self.doctor(RpcProxy(self, conductor.rpc, conductor_status=UNKNOWN_METHOD, conductor_peerStatus=UNKNOWN_METHOD).url)
        self.expect("ports seq-1 skipped", "clock seq-1 skipped", "settings seq-1 skipped")
        self.doctor(RpcProxy(self, conductor.rpc, conductor_diagnostics={"result": {"connections": 7}}).url)
        self.expect("cluster seq-1 warning: seq-1 could not examine itself", "disk seq-1 skipped")
        self.assertEqual(self.run_doctor(local(self.port())).returncode, 1)

    def test_callers_share_one_write_test_and_cannot_name_an_address(self):
        conductor = Conductor(self).start()
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            self.assertEqual(len(set(pool.map(lambda _: conductor.call("diagnostics")["disk"]["flushMicros"], range(30)))), 1)
        self.assertEqual(response(conductor.rpc, "conductor_diagnostics", local(self.port()))["error"]["code"], -32602)
        self.assertEqual(conductor.stop(), 0)


if __name__ == "__main__":
    unittest.main()
