"""conductorctl doctor finds faults that were planted in real members."""
import concurrent.futures
import contextlib
import json
import re
import subprocess
import time
import unittest

from rig.certificates import Authority
from rig.harness import BIN, LIMIT, SANITIZERS, local, response, until
from rig.hosts import HostsTest, eventually
from rig.rpc_proxy import UNKNOWN_METHOD, RpcProxy


class DoctorTest(HostsTest):
    def run_doctor(self, url, *more):
        return subprocess.run([BIN / "conductorctl", "doctor", "--rpc", url, *more], env=SANITIZERS, capture_output=True, text=True, timeout=LIMIT)

    def doctor(self, url, *more):
        done = self.run_doctor(url, "--output", "json", *more)
        self.findings = json.loads(done.stdout)["findings"]
        for finding in self.findings:
            self.assertEqual(bool(finding["fix"]), finding["result"] in ("warning", "error"), finding)
        return done.returncode

    def lines(self):
        return "\n".join("{check} {member} {result}: {text} -> {fix}".format(**finding) for finding in self.findings)

    def missing(self, patterns):
        return [pattern for pattern in patterns if not re.search("^" + pattern, self.lines(), re.M)]

    def expect(self, *patterns):
        self.assertEqual(self.missing(patterns), [], self.lines())

    def await_findings(self, url, code, *patterns):
        """The members reuse their last result for a while."""
        def found():
            return self.doctor(url) == code and not self.missing(patterns)
        with contextlib.suppress(AssertionError):
            eventually(found)
        self.expect(*patterns)
        self.assertEqual(self.doctor(url), code)

    def lone_member(self, **variables):
        return self.make_hosts(1, PEERS_RPC="", **variables)[1]

    def founder(self, host):
        host.set(RAFT_BOOTSTRAP="true")
        host.start()
        eventually(lambda: host.call("conductor_leader"))
        return host

    def test_two_members_that_lead_to_one_node_are_found(self):
        first, second, third = self.make_hosts().bootstrap().all
        third.stop()
        third.set(NODE_RPC=second.node_url)
        third.start()
        self.await_findings(first.url, 3, "node  warning: seq-2, seq-3 lead to the same node")

    def test_each_problem_of_status_appears_with_its_severity_also_if_no_member_can_be_examined(self):
        hosts = self.make_hosts(node="base")
        for host in hosts.all[1:]:
            host.sim("nestedFork", int(time.time()) + 1800)
        hosts.bootstrap()
        hosts[1].ctl("transfer --to seq-1")
        hosts[3].call("conductor_pause")
        urls = {n: RpcProxy(self, hosts[n].url, conductor_diagnostics=UNKNOWN_METHOD).url for n in (1, 2, 3)}
        cluster = f"-c {hosts.cluster_file(urls=urls)}"

        def shown():
            return json.loads(hosts.laptop.ctl(f"status {cluster} -o json", None).stdout)["problems"]
        eventually(lambda: [(one["code"], one["severity"]) for one in shown()] == [("forks_differ", "critical"), ("paused", "warning")])
        findings = json.loads(hosts.laptop.ctl(f"doctor {cluster} -o json", 3).stdout)["findings"]
        self.assertEqual([(row["text"], row["result"]) for row in findings if row["fix"]][:2],
                         [(one["text"], one["severity"].replace("critical", "error")) for one in shown()])
        self.assertNotIn("could take over", json.dumps(findings))

    def test_a_cluster_passes_until_faults_are_planted(self):
        other_chain = self.make_hosts(1, genesis_seed=2)[1]
        first, second, third = self.make_hosts().bootstrap().all

        def passes():  # except for the disk, which depends on the machine
            code = self.doctor(second.url)
            failed = {finding["check"] for finding in self.findings if finding["result"] != "ok"}
            return failed <= {"disk"} and code == (3 if failed else 0)
        until(passes)
        self.expect("ports seq-3 ok: reaches Raft and RPC of seq-1, seq-2", "network seq-1 ok: .*chain 901", "version  ok", "settings  ok")

        third.stop()
        third.preload("wall_clock", "CONDUCTOR_WALL_CLOCK").write_text("30")
        third.set(RAFT_ALLOW_CIDR="127.0.0.9/32", RAFT_HEARTBEAT_TIMEOUT="7s", STORAGE_RETAIN_BYTES=str(1 << 46), NODE_RPC=other_chain.node_url,
                  PEERS_RPC=f"seq-1={second.url}")
        third.start()
        self.await_findings(first.url, 3,
                    r"ports seq-1 error: The Raft port of seq-3 .* -> Add 127\.[\d.]+ to raft.allow-cidr on seq-3",
                    "ports seq-3 error: seq-3 expects seq-1 .* seq-2 responds",
                    "clock seq-3 warning: .* (29|30)", "clock seq-1 ok", "disk seq-3 .* -> .*storage.retain-bytes",
                    "settings  warning: raft.heartbeat-timeout differs: .* 7s on seq-3",
                    "network seq-3 warning: .* another chain .*genesis_l2_hash")

        second.kill()
        until(lambda: not first.call("conductor_leader"))
        self.await_findings(first.url, 4,
                    "ports seq-1 error: .* cannot reach the Raft port of seq-2 .* -> Start the conductor of seq-2",
                    "ports seq-1 error: .* cannot reach the RPC port of seq-2", "disk seq-2 skipped")

        report = first.call("conductor_status") | {"version": "v9\x1b[2J"}
        text = self.run_doctor(RpcProxy(self, first.url, conductor_status={"result": report}).url).stdout
        self.assertRegex(text, r"\[\d+\] The members run different versions: .*v9.* on seq-1.*\n +Fix: Upgrade")
        self.assertNotIn("\x1b", text)

    def test_certificates_a_wrong_network_and_a_slow_disk(self):
        conductor, soon, good = self.lone_member(NETWORK="op-sepolia"), self.work / "soon.pem", self.certificate("good")
        issued = Authority(self.work).member("soon", days=4, starts_in=-86)
        soon.write_text(issued.key.read_text() + issued.cert.read_text())
        conductor.set(NODE_RPC=RpcProxy(self, conductor.node_url, soon).url.replace("//", "//me:secret@") + "/secret",
                      EXECUTION_RPC=RpcProxy(self, conductor.engine_url, good).url + "/secret")
        conductor.environment["SSL_CERT_FILE"] = str(issued.ca)
        disk = conductor.preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        self.founder(conductor)
        disk.write_text("slow 150")
        self.assertEqual(self.doctor(RpcProxy(self, conductor.url, good).url, "--cert", good), 3)
        self.expect(r"certificates seq-1 warning: .*\(node.rpc of seq-1\) expires in [34] days",
                    r"certificates seq-1 error: .*\(execution.rpc of seq-1\) is not accepted: .*self-signed",
                    "certificates seq-1 ok: .*seen from here, expires in (89|90) days",
                    "network seq-1 warning: .* op-sepolia has the chain_id 11155420, and the node 901",
                    "network seq-1 error: The engine of seq-1 does not report its network", "disk seq-1 .*flushes 1 MiB .* -> .*SSD.*ReadWritePaths=")
        self.assertNotIn("secret", json.dumps(conductor.call("conductor_diagnostics")))

    def test_a_hanging_disk_is_a_finding_and_not_a_hang(self):
        conductor = self.lone_member()
        disk = conductor.preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        conductor.start()
        disk.write_text("hang 600")
        self.doctor(conductor.url)
        self.expect("disk seq-1 error: .*no result within 6s", "ports seq-1 ok")

    def test_a_member_without_a_usable_response_does_not_pass(self):
        conductor = self.founder(self.lone_member())
        self.doctor(RpcProxy(self, conductor.url, conductor_status=UNKNOWN_METHOD, conductor_peerStatus=UNKNOWN_METHOD).url)
        self.expect("ports seq-1 skipped", "clock seq-1 skipped", "settings seq-1 skipped")
        self.doctor(RpcProxy(self, conductor.url, conductor_diagnostics={"result": {"connections": 7}}).url)
        self.expect("cluster seq-1 warning: seq-1 could not examine itself", "disk seq-1 skipped")
        self.assertEqual(self.run_doctor(local(self.port())).returncode, 1)

    def test_callers_share_one_write_test_and_cannot_name_an_address(self):
        conductor = self.founder(self.lone_member())
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            self.assertEqual(len(set(pool.map(lambda _: conductor.call("conductor_diagnostics")["disk"]["flushMicros"], range(30)))), 1)
        self.assertEqual(response(conductor.url, "conductor_diagnostics", local(self.port()))["error"]["code"], -32602)
        conductor.stop()


if __name__ == "__main__":
    unittest.main()
